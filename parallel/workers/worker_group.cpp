#include "parallel/workers/worker_group.hpp"

#include <stdexcept>
#include <string>
#include <system_error>
#include <utility>

namespace prl {

WorkerGroup::WorkerGroup(WorkerPlace place, int workers, const std::function<void(int worker)>& work,
                         std::function<void()> tell_to_stop, const ForkServer::Recover& recover)
    : tell_to_stop_(std::move(tell_to_stop)) {
  const std::function<void(int)> work_until_dismissed = [work](int worker) {
    try {
      work(worker);
    } catch (const WorkerDismissed&) {
      return;  // Worker 0 reports the cause.
    }
  };
  if (place == WorkerPlace::kThreads) {
    start_threads(workers, work_until_dismissed);
  } else if (recover) {
    fork_server_ = std::make_unique<ForkServer>(workers, work_until_dismissed, tell_to_stop_, recover);
  } else {
    processes_ = std::make_unique<ProcessGroup>(workers, work_until_dismissed, tell_to_stop_);
  }
}

void WorkerGroup::start_threads(int workers, const std::function<void(int worker)>& work) {
  try {
    for (int worker = 1; worker < workers; ++worker) {
      threads_.emplace_back([this, worker, work] { run_thread(worker, work); });
    }
  } catch (const std::system_error& error) {
    join();
    throw std::runtime_error("no more than " + std::to_string(threads_.size() + 1) +
                             " threads can be started: " + error.what() + "; use fewer workers");
  } catch (...) {
    join();
    throw;
  }
}

WorkerGroup::~WorkerGroup() { join(); }

void WorkerGroup::join() {
  if (processes_ != nullptr || fork_server_ != nullptr) return;  // their destructors do it
  tell_to_stop_();
  for (std::thread& thread : threads_) thread.join();
}

void WorkerGroup::run_thread(int worker, const std::function<void(int worker)>& work) {
  try {
    work(worker);
  } catch (...) {
    const std::lock_guard lock(error_mutex_);
    if (!error_) error_ = std::current_exception();
    failed_.store(true);
  }
}

void WorkerGroup::check() {
  if (processes_ != nullptr) processes_->check_alive();
  if (fork_server_ != nullptr) fork_server_->check();
  if (!failed_.load()) return;
  const std::lock_guard lock(error_mutex_);
  std::rethrow_exception(error_);
}

std::optional<FaultCounts> WorkerGroup::faults() const {
  if (fork_server_ == nullptr) return std::nullopt;
  return fork_server_->counts();
}

}  // namespace prl
