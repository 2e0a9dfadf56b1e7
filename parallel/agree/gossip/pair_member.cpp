#include "parallel/agree/gossip/pair_member.hpp"

#include <stdexcept>

#include "core/numerics/random.hpp"

namespace prl {
namespace {

// Of the streams that shuffle: above those of minibatches' shards.
constexpr std::uint32_t kPairStreams = 0x80000000;

std::vector<int> neighbours_of(int member, int members, GossipTopology topology, std::uint64_t seed) {
  if (!is_symmetric(topology)) throw std::invalid_argument("pairwise averaging needs an undirected graph");
  std::vector<int> neighbours;
  if (topology == GossipTopology::kRandomPairs) {
    for (int other = 0; other < members; ++other) {
      if (other != member) neighbours.push_back(other);
    }
  } else {
    const GossipGraph graph(topology, members, seed);
    neighbours.assign(graph.receivers(member).begin(), graph.receivers(member).end());
  }
  return neighbours;
}

}  // namespace

template <typename Scalar>
PairMember<Scalar>::PairMember(GossipTopology topology, int member, int members, std::uint64_t seed)
    : member_(member), seed_(seed), neighbours_(neighbours_of(member, members, topology, seed)) {}

template <typename Scalar>
int PairMember<Scalar>::draw_neighbour() {
  Rng rng(seed_, RandomPurpose::kShuffle, kPairStreams + static_cast<std::uint32_t>(member_), meetings_++);
  return neighbours_[rng.below(static_cast<std::uint32_t>(neighbours_.size()))];
}

template class PairMember<float>;
template class PairMember<double>;

}  // namespace prl
