// The pool of normalisation statistics (core/statistics_pool.hpp) at one rank of an MPI job. A learner sends the
// statistics of a rollout, or an empty message if it only looks, and the answer has those of all rollouts.
#pragma once

#include <algorithm>
#include <vector>

#include "core/statistics_pool.hpp"
#include "parallel/agree/server/mpi_server_messages.hpp"
#include "parallel/transport/exchange_gate.hpp"
#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {

class MpiStatisticsServer {
 public:
  // `session` must outlive the server.
  MpiStatisticsServer(const MpiSession& session, std::span<const float> initial)
      : session_(session), values_(initial.begin(), initial.end()), batch_(initial.size()), answer_(initial.size()) {}

  // Answers one call if one has come, and returns whether it did. Workers are heard in the gate's order.
  bool poll(ExchangeGate& gate) {
    const int source = gate.whose_turn().value_or(MPI_ANY_SOURCE);
    const MpiChannel<double> calls(session_, kStatisticsCallTag);
    const std::optional<int> caller = calls.probe(source);
    if (!caller) return false;
    if (calls.receive(*caller, batch_) > 0) {
      pool_statistics(values_, batch_);
      gate.pass_turn(*caller, true);
    }
    std::ranges::transform(values_, answer_.begin(), [](double value) { return static_cast<float>(value); });
    MpiChannel<float>(session_, kStatisticsAnswerTag).send(*caller, answer_);
    return true;
  }

 private:
  const MpiSession& session_;
  std::vector<double> values_;
  std::vector<double> batch_;
  std::vector<float> answer_;
};

class MpiStatisticsMember final : public StatisticsPool {
 public:
  // `session` must outlive the member.
  MpiStatisticsMember(const MpiSession& session, int server) : session_(session), server_(server) {}

  void add(std::span<const double> batch, std::span<float> all) override {
    MpiChannel<double>(session_, kStatisticsCallTag).send(server_, batch);
    MpiChannel<float>(session_, kStatisticsAnswerTag).receive(server_, all);
  }
  void load(std::span<float> all) override { add({}, all); }

 private:
  const MpiSession& session_;
  int server_;
};

}  // namespace prl
