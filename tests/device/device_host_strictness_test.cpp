// The host forms must fail on what fails on a device.
#include <array>
#include <cstddef>
#include <vector>

#include "device/networks/dense_tile.hpp"
#include "device/platform/host_place.hpp"
#include "tests/support/catch2.hpp"

namespace {

// Thread 0 of each block notes what its first word of shared memory holds.
struct ReadsUnwritten {
  struct Own {};
  std::vector<float>* seen;
  std::vector<int>* blocks;

  template <typename Block>
  void run(Block& block) const {
    block.phase([&](const prl::ThreadIndex& index, Own&) {
      if (index.thread != 0) return;
      seen->push_back(*static_cast<float*>(block.shared()));
      blocks->push_back(index.block);
    });
  }
};

}  // namespace

TEST_CASE("Blocks run in either order, on memory that is not zeroed and no larger than a T4's") {
  std::vector<float> seen;
  std::vector<int> blocks;
  const ReadsUnwritten body{&seen, &blocks};
  constexpr std::size_t kOfT4 = 65'536;
  prl::HostPlace(prl::ThreadOrder::kForwards).for_blocks(2, kOfT4, body);
  prl::HostPlace(prl::ThreadOrder::kBackwards).for_blocks(2, kOfT4, body);
  CHECK(blocks == std::vector{0, 1, 1, 0});
  for (const float word : seen) CHECK_FALSE(word < 1e6F);
  CHECK_THROWS_AS(prl::HostPlace(prl::ThreadOrder::kForwards).for_blocks(1, kOfT4 + 1, body), prl::SharedMemoryError);
}

TEST_CASE("Four floats are moved only at a multiple of 16 bytes") {
  alignas(16) std::array<float, 8> memory{};
  std::array<float, 4> quad{};
  CHECK_NOTHROW(prl::load_quad(memory.data() + 4, quad.data()));
  CHECK_THROWS_AS(prl::load_quad(memory.data() + 1, quad.data()), prl::DeviceError);
  CHECK_THROWS_AS(prl::store_quad(quad.data(), memory.data() + 2), prl::DeviceError);
}
