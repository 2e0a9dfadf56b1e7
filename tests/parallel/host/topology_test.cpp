#include "parallel/host/topology.hpp"

#include <set>

#include "tests/support/catch2.hpp"

namespace {

cpu_set_t mask_of(const std::set<int>& cpus) {
  cpu_set_t mask{};
  for (const int cpu : cpus) CPU_SET(cpu, &mask);
  return mask;
}

bool holds(const cpu_set_t& mask, const std::set<int>& cpus) {
  const cpu_set_t expected = mask_of(cpus);
  return CPU_EQUAL(&mask, &expected);
}

// As Linux numbers them on x86: CPUs n and n + 4 are one core.
constexpr const char* kInterleaved = "package:2 core:2 pu:2(indexes=0,4,1,5,2,6,3,7)";

}  // namespace

TEST_CASE("hardware threads of a core count once") {
  const prl::Topology topology(kInterleaved);
  CHECK(topology.physical_cores(mask_of({0, 1, 2, 3, 4, 5, 6, 7})) == 4);
  CHECK(topology.physical_cores(mask_of({0, 4})) == 1);
  CHECK(topology.physical_cores(mask_of({0, 1, 40})) == 3);
}

TEST_CASE("workers share a core only when there are more of them than cores") {
  const prl::Topology topology(kInterleaved);
  const cpu_set_t all = mask_of({0, 1, 2, 3, 4, 5, 6, 7});
  CHECK(holds(topology.share(all, 0, 2), {0, 4, 1, 5}));
  CHECK(holds(topology.share(all, 1, 3), {1, 5}));
  CHECK(holds(topology.share(all, 1, 8), {4}));
  CHECK(holds(topology.share(mask_of({0, 4, 5}), 1, 2), {5}));
  CHECK(holds(prl::Topology("core:3 pu:2").share(mask_of({0, 1, 2, 3, 4, 5}), 0, 2), {0, 1}));
}

TEST_CASE("on two sockets with hyperthreads, every worker gets whole cores of one socket") {
  // 64 cores, of which CPUs n and n + 64 are one; the first 32 are on the first socket.
  const prl::Topology topology("package:2 core:32 pu:2(indexes=2*64:1*2)");
  cpu_set_t all{};
  for (int cpu = 0; cpu < 128; ++cpu) CPU_SET(cpu, &all);
  REQUIRE(topology.physical_cores(all) == 64);
  for (const int workers : {2, 4, 6, 16, 64}) {
    std::multiset<int> given;
    for (int worker = 0; worker < workers; ++worker) {
      const cpu_set_t share = topology.share(all, worker, workers);
      for (int core = 0; core < 64; ++core) {
        if (!CPU_ISSET(core, &share)) continue;
        given.insert(core);
        CHECK(CPU_ISSET(core + 64, &share));
        CHECK(core / 32 == 2 * worker / workers);
      }
    }
    CHECK(given.size() == 64);
    CHECK(std::set(given.begin(), given.end()).size() == 64);
  }
}
