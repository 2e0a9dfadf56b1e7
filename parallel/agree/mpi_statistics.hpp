// The pool of normalisation statistics (core/statistics_pool.hpp) at one rank of an MPI job. A learner sends the
// statistics of a rollout, or an empty message if it only looks, and the answer has those of all rollouts.
#pragma once

#include <algorithm>
#include <vector>

#include "core/statistics_pool.hpp"
#include "parallel/agree/server/mpi_server_messages.hpp"
#include "parallel/transport/mpi/mpi_blocking.hpp"
#include "parallel/transport/rotation.hpp"

namespace prl {

class MpiStatisticsServer {
 public:
  // `session` must outlive the server.
  MpiStatisticsServer(const MpiSession& session, std::span<const float> initial)
      : session_(session), values_(initial.begin(), initial.end()), batch_(initial.size()), answer_(initial.size()) {}

  // Answers one call if one has come, and returns whether it did. With a rotation, only the turn's worker is heard.
  bool poll(Rotation* rotation = nullptr) {
    const int source = rotation != nullptr ? rotation->whose_turn() : MPI_ANY_SOURCE;
    const Envelope call = look_for_message(session_, source, kStatisticsCallTag);
    if (!call.arrived) return false;
    receive_values(session_, call.source, kStatisticsCallTag, std::span(batch_));
    if (call.bytes > 0) pool_statistics(values_, batch_);
    if (call.bytes > 0 && rotation != nullptr) rotation->pass_turn(call.source);
    std::ranges::transform(values_, answer_.begin(), [](double value) { return static_cast<float>(value); });
    send_values<float>(session_, call.source, kStatisticsAnswerTag, answer_);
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
    send_values(session_, server_, kStatisticsCallTag, batch);
    receive_values(session_, server_, kStatisticsAnswerTag, all);
  }
  void load(std::span<float> all) override { add({}, all); }

 private:
  const MpiSession& session_;
  int server_;
};

}  // namespace prl
