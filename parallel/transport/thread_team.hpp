// A fixed set of threads that do one piece of work at a time together. Each keeps its number, so that it finds its own
// data in its core's cache, and between two pieces they wait as their Waiter says.
//
// The hand-over is a TurnGate. The caller writes the work before it starts the turn, and a thread reads it after it has
// seen the turn. A thread writes its results and its error before it reports, and the caller reads them after the last
// report. The gate's operations are sequentially consistent, so both pairs are ordered and need no lock.
#pragma once

#include <exception>
#include <optional>
#include <thread>
#include <vector>

#include "core/process/parallel_for.hpp"
#include "parallel/transport/turn_gate.hpp"

namespace prl {

class ThreadTeam {
 public:
  // Starts threads - 1 threads, since thread 0 is the caller of run(). Throws std::system_error where threads cannot be had.
  ThreadTeam(int threads, Waiter waiter);
  ~ThreadTeam();
  ThreadTeam(const ThreadTeam&) = delete;
  ThreadTeam& operator=(const ThreadTeam&) = delete;

  int size() const { return static_cast<int>(errors_.size()); }

  // Calls work(thread) in every thread, and returns once all have finished. Then it rethrows the error of the first thread
  // that had one. Only one thread at a time may call it, and not from within `work`.
  template <typename Work>
  void run(const Work& work) {
    run_turn(IndexedWork(&work));
  }

 private:
  void run_turn(IndexedWork work);
  void take_part(int thread, IndexedWork work);
  void serve(int thread);
  void dismiss();

  TurnGate turns_;
  Waiter waiter_;
  std::optional<IndexedWork> work_;         // a turn without work ends the threads
  std::vector<std::exception_ptr> errors_;  // by thread
  std::vector<std::thread> followers_;
};

}  // namespace prl
