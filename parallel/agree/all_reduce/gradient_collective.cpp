#include "parallel/agree/all_reduce/gradient_collective.hpp"

#include <stdexcept>

#include "parallel/agree/all_reduce/direct_collective.hpp"
#include "parallel/agree/all_reduce/halving_doubling_collective.hpp"
#include "parallel/agree/all_reduce/ring_collective.hpp"

namespace prl {

std::unique_ptr<GradientCollective> make_collective(AllReduce kind, Transport& transport, std::size_t parameter_count) {
  switch (kind) {
    case AllReduce::kRing:
      return std::make_unique<RingCollective>(transport, parameter_count);
    case AllReduce::kHalvingDoubling:
      return std::make_unique<HalvingDoublingCollective>(transport, parameter_count);
    case AllReduce::kDirect:
    case AllReduce::kAuto:
      return std::make_unique<DirectCollective>(transport, parameter_count);
    case AllReduce::kLibrary:
    case AllReduce::kSharedMemory:
    case AllReduce::kOneBarrier:
      break;
  }
  throw std::invalid_argument("not a collective of messages: make an MpiLibraryCollective or SharedGradients");
}

}  // namespace prl
