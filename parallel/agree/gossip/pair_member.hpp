// A member that averages with one neighbour at a time whenever it likes, without asking it, as its worker sees it,
// wherever the copies lie. The equations and their source: pair_averaging.hpp.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "parallel/agree/gossip/gossip_graph.hpp"
#include "parallel/agree/parameter_sync.hpp"

namespace prl {

template <typename Scalar>
class PairMember : public ParameterSync<Scalar> {
 public:
  // Neighbours are drawn from `seed`, the member and the meeting; in which order members meet, their speeds decide.
  // Throws std::invalid_argument for a graph that is not symmetric.
  PairMember(GossipTopology topology, int member, int members, std::uint64_t seed);

  // Adds what was learned to the own copy and goes on from it, without averaging; meet() averages with a neighbour's as
  // well, and without any does the same. Nothing is counted.
  virtual Meeting publish(std::span<Scalar> parameters) = 0;
  bool has_neighbours() const { return !neighbours_.empty(); }
  CommunicationLedger& ledger() override { return ledger_; }

 protected:
  int member() const { return member_; }
  int draw_neighbour();

 private:
  int member_;
  std::uint64_t seed_;
  std::vector<int> neighbours_;
  std::uint64_t meetings_ = 0;
  CommunicationLedger ledger_;
};

// copy <- copy + (parameters - taken), and both others as well. Where nobody has changed the copy, it becomes the
// parameters bit by bit.
template <typename Scalar>
void add_learned(std::span<Scalar> copy, std::span<Scalar> taken, std::span<Scalar> parameters) {
  for (std::size_t k = 0; k < copy.size(); ++k) {
    const Scalar sum = copy[k] == taken[k] ? parameters[k] : copy[k] + (parameters[k] - taken[k]);
    copy[k] = sum;
    taken[k] = sum;
    parameters[k] = sum;
  }
}

}  // namespace prl
