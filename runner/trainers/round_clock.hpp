// The clock of rounds whose workers do not wait for worker 0. It also runs between two rounds, since they work then too,
// and stands still only while they are paused.
#pragma once

#include <utility>

#include "parallel/transport/communication.hpp"

namespace prl {

class RoundClock {
 public:
  // Starts the clock before the workers may begin. Does nothing if the clock is running.
  void start() {
    advance();
    running_ = true;
  }

  // Stops the clock once no worker is busy. The time since the last lap goes to the next lap.
  void stop() {
    advance();
    running_ = false;
  }

  // The seconds for which the clock has run since the last lap.
  double lap() {
    advance();
    return std::exchange(lap_seconds_, 0.0);
  }

 private:
  void advance() {
    const double now = monotonic_seconds();
    if (running_) lap_seconds_ += now - read_at_seconds_;
    read_at_seconds_ = now;
  }

  bool running_ = false;
  double read_at_seconds_ = 0.0;
  double lap_seconds_ = 0.0;
};

}  // namespace prl
