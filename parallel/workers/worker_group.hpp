// Starts, watches and replaces the workers beside the caller, which is worker 0. They are threads or forked processes.
//
// The workers begin at once. The destructor tells them to stop and waits for them. check() notices one that has failed.
#pragma once

#include <atomic>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "parallel/workers/fork_server.hpp"

namespace prl {

enum class WorkerPlace : std::uint8_t { kThreads, kProcesses };

// A worker's watch throws this to end a wait once worker 0 is leaving. The worker then ends without an error.
// It is no std::exception, so that no handler of errors takes it for one.
struct WorkerDismissed {};

class WorkerGroup {
 public:
  // Starts workers 1 .. workers - 1. `tell_to_stop` must make every `work` return soon. With `recover` a process that
  // dies is replaced (parallel/workers/fork_server.hpp). Throws std::runtime_error where threads or processes
  // cannot be had.
  WorkerGroup(WorkerPlace place, int workers, const std::function<void(int worker)>& work,
              std::function<void()> tell_to_stop, const ForkServer::Recover& recover = {});
  ~WorkerGroup();
  WorkerGroup(const WorkerGroup&) = delete;
  WorkerGroup& operator=(const WorkerGroup&) = delete;

  // Throws WorkerDied if a process has ended and is not replaced, and what the work of a thread has thrown.
  void check();
  // The counts of worker processes that have died and been replaced.
  std::optional<FaultCounts> faults() const;

 private:
  void start_threads(int workers, const std::function<void(int worker)>& work);
  void run_thread(int worker, const std::function<void(int worker)>& work);
  void join();

  std::function<void()> tell_to_stop_;
  std::unique_ptr<ProcessGroup> processes_;
  std::unique_ptr<ForkServer> fork_server_;
  std::vector<std::thread> threads_;
  std::atomic<bool> failed_{false};
  std::mutex error_mutex_;
  std::exception_ptr error_;
};

}  // namespace prl
