#include "runner/trainers/asynchronous_rounds.hpp"

#include <algorithm>

#include "runner/io/checkpoint.hpp"
#include "runner/trainers/free_learner_plan.hpp"

namespace prl {

AsynchronousRounds::AsynchronousRounds(const RunConfiguration& configuration)
    : configuration_(configuration),
      evaluates_average_(mode_of(configuration).evaluates_average),
      first_round_(static_cast<std::uint64_t>(rounds_done_before(configuration))),
      round_(first_round_),
      statistics_(statistics_range(NetworkLayout(configuration.network))) {}

void AsynchronousRounds::begin_with(const Learner& learner, std::span<const float> parameters) {
  learner_ = &learner;
  const Purpose pushed = mode_of(configuration_).local_parameters ? Purpose::kWeights : Purpose::kGradients;
  counts_ =
      std::make_unique<SegmentCounts>(configuration_.workers, parameters.size_bytes(), pushed, learner.replay_counts());
  seen_ = AlignedBuffer<float>(parameters.size());
  std::copy(parameters.begin(), parameters.end(), seen_.data());
}

bool AsynchronousRounds::run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) {
  clock_.start();
  counts_->begin_round(outcome);
  open_until(segments_open_in(configuration_, round_, first_round_));
  for (int taken = 0; taken < configuration_.workers;) {
    if (SegmentReport report; take(report, counts_->ledger())) {
      counts_->take(outcome, report);
      ++taken;
    } else if (stop.load() || failed()) {
      // The other workers leave, so that the parameters stay as they are.
      end();
      rest_and_average();
      return false;
    } else {
      outcome.seconds.learn += work(stop);
    }
  }
  ++round_;
  outcome.seconds.collect = clock_.lap() - outcome.seconds.learn;
  if (evaluates_average_ && configuration_.looks_after(static_cast<long>(round_) - 1)) {
    // The average includes all finished segments, but the bytes only those whose reports were taken.
    outcome.members = {rest_and_average(),
                       weight_bytes_before(configuration_) + counts_->ledger().of(Purpose::kWeights).bytes};
  }
  return true;
}

void AsynchronousRounds::pause() {
  await_rest();
  clock_.stop();
}

double AsynchronousRounds::rest_and_average() {
  pause();
  return evaluates_average_ ? average_copies() : 0.0;
}

void AsynchronousRounds::add_state(RunState& state) {
  rest_and_average();
  state.add(kKeptParameters, parameters());
}

}  // namespace prl
