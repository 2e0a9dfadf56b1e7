// What a pause of asynchronous workers, as for an evaluation, adds to the timed window.
//
// A pause begins with a wait for the segments that are under way. Timing the whole wait would charge all workers for the
// slowest one, and timing none of it would count steps that took no time. If worker i finishes r_i segments a second and
// does the share f_i of a segment during the wait, all workers together would have done that work in
//
//   T = sum_i f_i / sum_i r_i
//
// Workers that share cores get faster as the others come to rest, so T is multiplied by the workers for each core.
// The pauses never cost more than their waits took. A worker that is too slow for --min-share spares the others a wait
// by finishing during a pause, so the whole wait for it is charged.
//
// A run that takes turns (runner/process/turns.hpp) pauses every few rounds, so T would be much of its window. Such a run
// is timed to be compared with others, and pays its whole waits, as a pipeline does.
#pragma once

#include <utility>
#include <vector>

namespace prl {

class PauseCharge {
 public:
  PauseCharge(int workers, int cores, double min_share = 0.0);

  // Forgets the segments and waits so far, as those of a warm-up.
  void reset();
  void add_wait(double seconds) { uncharged_seconds_ += seconds; }
  // Counts a segment that took `seconds`, and returns what its `seconds_in_pause` add to the window.
  double add_segment(int worker, double seconds, double seconds_in_pause);
  // Returns all of the waits that is still uncharged, for a run that takes turns, or in which the slowest worker holds
  // up the others.
  double charge_in_full() { return std::exchange(uncharged_seconds_, 0.0); }

 private:
  struct Pace {
    double segments = 0.0;
    double seconds = 0.0;

    double rate() const { return seconds > 0.0 ? segments / seconds : 0.0; }
  };

  std::vector<Pace> paces_;  // by worker
  double workers_per_core_;
  double least_share_of_all_;
  double uncharged_seconds_ = 0.0;
};

}  // namespace prl
