// The learner's diagnostics over a run, as records and checkpoints hold them.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "core/diagnostics.hpp"

namespace prl {

class DiagnosticsLog {
 public:
  // A run of more rounds than this logs evenly spaced rounds, and its last one.
  static constexpr long kMostPoints = 500;

  struct Point {
    long round = 0;
    long steps = 0;
    Diagnostics diagnostics;

    nlohmann::ordered_json json() const;
  };

  DiagnosticsLog() = default;
  explicit DiagnosticsLog(const nlohmann::ordered_json& json);

  // Whether this round, counted from 1, is logged in a run of `rounds` rounds.
  static bool due(long round, long rounds) { return (rounds - round) % ((rounds - 1) / kMostPoints + 1) == 0; }

  // Rounds without an update are left out.
  void add(long round, long steps, const Diagnostics& diagnostics);

  const std::vector<Point>& points() const { return points_; }
  nlohmann::ordered_json json() const;

 private:
  std::vector<Point> points_;
};

}  // namespace prl
