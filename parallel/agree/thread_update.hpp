// The updates of a round by several threads of one process, for one learner that holds all shards: each thread computes
// its share of the gradients, sums its range of them, and takes the optimiser step on it.
//
// Threads stand in a grid, one column for each part of the gradient (Learner::gradient_parts()) as far as their number
// allows, with the shards divided among the rows of a column. A thread that has a part to itself, on all shards, sums and
// steps what it has computed and will read again: then no gradients and no parameters cross between cores but the few of
// blocks in which two parts meet. Threads of one column exchange gradients and parameters, so there is a barrier more.
// Columns also meet after the work that their parts have in common (Learner::has_common_work()).
//
// An update ends with a barrier, at which finish_update() is called. Where each thread has one whole part and the learner
// finishes_updates_late(), that barrier is left out: a thread steps exactly its part's parameters and goes on to their next
// gradient. The threads then meet once an update, for the norm. The learner's parts are separate meanwhile, and a thread
// hands over a copy of its pieces of the joint blocks, so that no other core touches what it computes with.
//
//   T threads, P parts:   gcd(T, P) columns of T / gcd(T, P) rows, at most one row a shard
//
// Each place of that grid may be a group of threads. Its leader does what is said above, and lends the others to the loops
// of the gradient, the sums and the optimiser step (core/process/parallel_pieces.hpp).
//
// Sums are over shards in order and the norm is over blocks in order (square_sum()), so the parameters' bits depend on the
// number of shards and not on the number of threads.
#pragma once

#include <atomic>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "core/learner.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/process/parallel_for.hpp"
#include "parallel/transport/fork_join_group.hpp"
#include "parallel/transport/shared_barrier.hpp"
#include "parallel/transport/thread_team.hpp"

namespace prl {

// Threads that share one part's shards, for that many threads and parts.
int threads_of_a_part(int threads, int parts);

// How threads share an update. Where they cannot be divided evenly, later groups are larger.
struct UpdateThreads {
  int threads = 1;
  int groups = 1;  // each has its own parts and shards, whose loops its threads divide
};

class ThreadUpdate : private LoopThreads {
 public:
  // `learner` holds `shards` shards and must outlive this. Works with `team` if that has `threads` threads, and starts
  // threads - 1 otherwise; thread 0 is the caller of run(). `team` must outlive this, and be idle during the calls below.
  // Throws std::invalid_argument where threads would have nothing to do, std::system_error where threads cannot be had.
  ThreadUpdate(Learner& learner, int shards, int threads, ThreadTeam* team = nullptr);
  ThreadUpdate(Learner& learner, int shards, UpdateThreads threads, ThreadTeam* team = nullptr);
  ~ThreadUpdate() override;
  ThreadUpdate(const ThreadUpdate&) = delete;
  ThreadUpdate& operator=(const ThreadUpdate&) = delete;

  // The learner's ingest(), whose parallel_for() loops the threads divide among them.
  void ingest(const SegmentView& segment);

  // All updates_due() of the round, each with finish_update(). finish_round() is left to the caller. Rethrows what the
  // learner throws in any thread; the learner is then not to be used any more.
  void run();

  int threads() const { return threads_; }

  // The bytes that threads read of what other threads wrote in one update: gradients, their square sums and parameters.
  // It leaves out the activations and gradients that pass between the threads of a group.
  std::size_t exchanged_bytes() const { return exchanged_bytes_; }

 private:
  struct IndexRange {
    int begin = 0;
    int end = 0;
  };

  // What a group does of an update.
  struct Share {
    IndexRange threads;
    IndexRange parts;
    IndexRange shards;
    std::vector<std::size_t> blocks;        // whose sums it makes
    std::vector<std::size_t> joint_blocks;  // whose sums it makes too, where all gradients are complete by then
    std::vector<ParameterRange> ranges;     // that it steps
    std::vector<ParameterRange> pieces;     // of joint blocks, which it sums where there is one barrier
    AlignedBuffer<const float*> gradients;  // scratch, one a shard for each of the group's threads
    std::size_t parameters = 0;             // in `ranges`
    std::unique_ptr<ForkJoinGroup> group;   // null for a group of one thread
  };

  void divide_blocks();
  void divide_by_parts();
  std::size_t count_exchanged_bytes() const;
  void divide(int count, IndexedWork body) override;
  int size() const override { return threads_; }
  void enter_as_learner(int thread) const;
  void take_part(int thread);
  void run_updates(Share& share);
  void do_common_work(const Share& share);
  void compute_gradients(int update, const Share& share);
  void sum_share(Share& share);
  void sum_block(std::size_t block, Share& share, int piece = 0);
  void sum_range(ParameterRange range, Share& share, int piece = 0);
  void step_share(const Share& share, std::span<const float> gradient);
  std::span<const float> summed_gradient(const Share& share);
  // By one thread, while the others wait at the barrier.
  void finish_sums(Share& share);
  void sum_joint_blocks(Share& share);
  void finish_update();
  // Runs one phase of a thread's update; a phase that throws makes all threads leave at the end of the update.
  template <typename Phase>
  void guard(const Phase& phase);

  Learner& learner_;
  int shards_;
  int threads_;
  int groups_;
  int rows_;  // groups that share a part
  bool one_barrier_;
  std::size_t exchanged_bytes_ = 0;
  AlignedBuffer<float> sum_;
  std::vector<ParameterRange> blocks_;     // of all shards' ranges, in order
  std::vector<double> block_square_sums_;  // by block
  std::vector<std::size_t> range_ends_;    // by shard: the first block after its range's
  std::vector<std::size_t> joint_blocks_;  // in which parts meet
  std::vector<Share> shares_;              // by group
  alignas(kCacheLineBytes) double gradient_square_sum_ = 0.0;
  SharedBarrier barrier_;
  Waiter waiter_;
  std::atomic<bool> failed_{false};
  bool leave_ = false;  // written by the last thread at an update's last barrier
  std::mutex error_mutex_;
  std::exception_ptr error_;
  std::optional<ThreadTeam> started_team_;  // where none was lent
  ThreadTeam* team_;
};

}  // namespace prl
