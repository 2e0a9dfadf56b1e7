#include <vector>

#include "parallel/transport/exchange_gate.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

TEST_CASE("a round-robin gate finishes every worker's round before the next one begins") {
  const auto gate = make_gate(ExchangeOrder::kRoundRobin, 3);
  std::vector<int> exchanges_left = {2, 1, 2};
  std::vector<int> turns;
  for (int turn = 0; turn < 5; ++turn) {
    const int worker = gate->whose_turn().value_or(0);
    turns.push_back(worker);
    int& left = exchanges_left[static_cast<std::size_t>(worker)];
    --left;
    gate->pass_turn(worker, left == 0);
  }
  CHECK(turns == std::vector{0, 1, 2, 0, 2});
  CHECK(gate->whose_turn() == 0);
  CHECK(gate->round_of(2) == 1U);
}

TEST_CASE("segments are numbered by their workers in round-robin order, and otherwise as they come") {
  const auto gate = make_gate(ExchangeOrder::kRoundRobin, 3);
  CHECK(gate->next_segment(2, 4, 9) == 14);
  CHECK(gate->worker_of(14) == 2);
  CHECK(arrival_gate().next_segment(2, 4, 9) == 9);
  CHECK(!arrival_gate().worker_of(14));
}
