// Where trials run: workers that each run one at a time. A trial is a whole `prl train` with its own record. As a process
// of its own one that fails, is killed or takes too much memory loses only itself; on a thread, one that fails.
#pragma once

#include <sys/types.h>

#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

struct TrialJob {
  std::vector<std::string> arguments;  // of prl
  std::filesystem::path log;           // what it prints
};

struct TrialEnd {
  int worker = 0;
  std::string error;  // one line; empty: it ended with exit status 0
};

class TrialPlace {
 public:
  virtual ~TrialPlace() = default;

  virtual int workers() const = 0;

  // A worker that runs nothing, the lowest.
  virtual std::optional<int> free_worker() const = 0;

  // Starts a trial on a free worker. Throws std::runtime_error where no process can be had.
  virtual void start(int worker, const TrialJob& job) = 0;

  // Waits until a trial ends, at most `seconds`. Returns those that have ended.
  virtual std::vector<TrialEnd> await(double seconds) = 0;

  // Ends all that run, within a few seconds. They are not reported.
  virtual void stop() = 0;
};

// Trials in child processes of this one. They are ended by the kernel when this process ends, however it ends.

class TrialProcesses final : public TrialPlace {
 public:
  // `share_cores`: where each worker can have cores of its own, it keeps its trials to them
  // (parallel/transport/core_share.hpp); else all have those of this process. Trials that are told to stop are killed
  // after `patience_seconds`.
  TrialProcesses(int workers, bool share_cores, double patience_seconds = 2.0);
  // Kills what still runs.
  ~TrialProcesses() override;
  TrialProcesses(const TrialProcesses&) = delete;
  TrialProcesses& operator=(const TrialProcesses&) = delete;

  int workers() const override { return static_cast<int>(slots_.size()); }
  std::optional<int> free_worker() const override;
  void start(int worker, const TrialJob& job) override;
  std::vector<TrialEnd> await(double seconds) override;
  void stop() override;

 private:
  struct Slot {
    pid_t pid = -1;
    int descriptor = -1;  // becomes readable when the process ends (pidfd)
    std::filesystem::path log;
  };

  // Ends of slots whose process has ended; the slots are free then.
  std::vector<TrialEnd> reap();
  void signal_all(int signal);

  std::vector<Slot> slots_;
  std::filesystem::path program_;  // this one
  bool share_cores_;
  double patience_seconds_;
};

// Trials on MPI ranks: rank 0 hands them out, and each rank, rank 0 too, runs one at a time in a child process. Ranks of
// other hosts need the study's folder and the program at the same paths.
//
// Messages are texts. To a rank: the log's path and prl's words, each ended by a zero, or nothing: stop what runs. From a
// rank: the error of its trial, empty if there is none.

class TrialRanks final : public TrialPlace {
 public:
  // On rank 0. `session` must outlive it.
  explicit TrialRanks(MpiSession& session);
  // Tells the other ranks to return from serve_trials().
  ~TrialRanks() override;
  TrialRanks(const TrialRanks&) = delete;
  TrialRanks& operator=(const TrialRanks&) = delete;

  int workers() const override { return session_.size(); }
  std::optional<int> free_worker() const override;
  void start(int worker, const TrialJob& job) override;
  std::vector<TrialEnd> await(double seconds) override;
  void stop() override;

 private:
  bool some_run() const;

  MpiSession& session_;
  TrialProcesses own_;
  std::vector<bool> busy_;  // by rank; rank 0's is own_'s
};

// What the other ranks do until rank 0's place is destroyed.
void serve_trials(MpiSession& session);

// Trials on threads of this process: no process to start, LibTorch loaded once. What ends a trial with an error loses that
// trial alone, but what ends the process (a signal, memory that runs out) ends all that run; --resume runs them again.
//
// A trial collects serially: the number of threads of oneTBB is the whole process's, and a process that has threads must
// not fork workers.

class TrialThreads final : public TrialPlace {
 public:
  // Where each worker can have cores of its own, it keeps its trials to them (parallel/transport/core_share.hpp).
  explicit TrialThreads(int workers) : slots_(static_cast<std::size_t>(workers)) {}
  // Has all that still run end after their round.
  ~TrialThreads() override;
  TrialThreads(const TrialThreads&) = delete;
  TrialThreads& operator=(const TrialThreads&) = delete;

  int workers() const override { return static_cast<int>(slots_.size()); }
  std::optional<int> free_worker() const override;
  void start(int worker, const TrialJob& job) override;
  std::vector<TrialEnd> await(double seconds) override;
  // Trials look at the same flag as Ctrl-C sets (runner/process/interrupt.hpp), and end after their round.
  void stop() override;

 private:
  struct Slot {
    std::thread thread;
    bool ended = false;  // and `error`: under mutex_
    std::string error;
  };

  std::vector<Slot> slots_;
  std::mutex mutex_;
  std::condition_variable some_ended_;
};

}  // namespace prl
