#include "parallel/transport/thread_team.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>

namespace prl {

ThreadTeam::ThreadTeam(int threads, Waiter waiter)
    : turns_(threads - 1), waiter_(std::move(waiter)), errors_(static_cast<std::size_t>(threads)) {
  try {
    for (int thread = 1; thread < threads; ++thread) followers_.emplace_back([this, thread] { serve(thread); });
  } catch (...) {
    dismiss();
    throw;
  }
}

ThreadTeam::~ThreadTeam() { dismiss(); }

void ThreadTeam::dismiss() {
  work_.reset();
  turns_.start();
  for (std::thread& follower : followers_) follower.join();
}

void ThreadTeam::run_turn(IndexedWork work) {
  work_ = work;
  turns_.start();
  take_part(0, work);
  turns_.await_followers(waiter_);
  std::exception_ptr first_error;
  for (std::exception_ptr& error : errors_) {
    if (!error) continue;
    if (!first_error) first_error = error;
    error = nullptr;
  }
  if (first_error) std::rethrow_exception(first_error);
}

void ThreadTeam::take_part(int thread, IndexedWork work) {
  try {
    work(thread);
  } catch (...) {
    errors_[static_cast<std::size_t>(thread)] = std::current_exception();
  }
}

void ThreadTeam::serve(int thread) {
  for (std::uint32_t turn = 0;;) {
    turn = turns_.await_turn(turn, waiter_);
    if (!work_) return;
    take_part(thread, *work_);
    turns_.report();
  }
}

}  // namespace prl
