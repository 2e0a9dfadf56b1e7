#include "parallel/agree/thread_update.hpp"

#include <algorithm>
#include <numeric>
#include <stdexcept>
#include <string>
#include <utility>

#include "core/accounting/time_account.hpp"
#include "core/accounting/update_parts.hpp"
#include "core/process/parallel_pieces.hpp"
#include "parallel/agree/gradient_agreement.hpp"
#include "parallel/agree/gradient_reduction.hpp"
#include "parallel/transport/core_share.hpp"

namespace prl {
namespace {

int checked(int threads, int shards, int parts) {
  if (threads >= 1 && threads_of_a_part(threads, parts) <= shards) return threads;
  throw std::invalid_argument(std::to_string(threads) + " learner threads for " + std::to_string(shards) +
                              " gradient shards of " + std::to_string(parts) + " parts: use 1 to " +
                              std::to_string(shards * parts) + " threads, a multiple of the parts, or more shards");
}

void add_range(std::vector<ParameterRange>& ranges, ParameterRange range) {
  if (!ranges.empty() && ranges.back().end == range.begin) {
    ranges.back().end = range.end;
  } else {
    ranges.push_back(range);
  }
}

int blocks_of(std::size_t parameters) { return static_cast<int>((parameters + kSquareSumBlock - 1) / kSquareSumBlock); }

// The sums are cheaper than the optimiser step, but are divided alike, so that a gradient stays in one core's cache.
int pieces_of_parameters(std::size_t parameters) {
  constexpr double kCostOfStep = 32.0;
  return pieces_for(blocks_of(parameters), kCostOfStep * kSquareSumBlock);
}

}  // namespace

int threads_of_a_part(int threads, int parts) { return threads / std::gcd(threads, parts); }

ThreadUpdate::ThreadUpdate(Learner& learner, int shards, int threads, ThreadTeam* team)
    : ThreadUpdate(learner, shards, UpdateThreads{threads, threads}, team) {}

ThreadUpdate::ThreadUpdate(Learner& learner, int shards, UpdateThreads threads, ThreadTeam* team)
    : learner_(learner),
      shards_(shards),
      threads_(threads.threads),
      groups_(checked(threads.groups, shards, learner.gradient_parts())),
      rows_(threads_of_a_part(groups_, learner.gradient_parts())),
      one_barrier_(groups_ > 1 && groups_ == learner.gradient_parts() && learner.finishes_updates_late()),
      sum_(shards == 1 && !one_barrier_ ? 0 : learner.parameters().size()),
      shares_(static_cast<std::size_t>(groups_)),
      barrier_(groups_),
      waiter_(waiter_for(threads_)),
      team_(team) {
  if (threads_ < groups_) throw std::invalid_argument("a group of learner threads needs at least one thread");
  divide_blocks();
  if (one_barrier_) divide_by_parts();
  for (Share& share : shares_) {
    const int group_size = share.threads.end - share.threads.begin;
    share.gradients = AlignedBuffer<const float*>(area(shards_, group_size));
    for (const ParameterRange range : share.ranges) share.parameters += range.size();
    if (group_size > 1) share.group = std::make_unique<ForkJoinGroup>(group_size, waiter_);
  }
  exchanged_bytes_ = count_exchanged_bytes();
  if (team_ == nullptr || team_->size() != threads_) team_ = &started_team_.emplace(threads_, waiter_);
}

ThreadUpdate::~ThreadUpdate() {
  if (threads_ > 1) leave_core_share();
}

void ThreadUpdate::divide_blocks() {
  const int parts = learner_.gradient_parts();
  const int columns = groups_ / rows_;
  for (int group = 0; group < groups_; ++group) {
    Share& share = shares_[static_cast<std::size_t>(group)];
    const int column = group / rows_;
    const int row = group % rows_;
    share.threads = {group * threads_ / groups_, (group + 1) * threads_ / groups_};
    share.parts = {column * parts / columns, (column + 1) * parts / columns};
    share.shards = {row * shards_ / rows_, (row + 1) * shards_ / rows_};
  }
  const std::size_t count = learner_.parameters().size();
  std::vector<std::vector<std::size_t>> blocks_of_column(static_cast<std::size_t>(columns));
  const auto column_of = [&](std::size_t parameter) { return learner_.part_of_parameter(parameter) * columns / parts; };
  for (int shard = 0; shard < shards_; ++shard) {
    const ParameterRange range = range_of(shard, shards_, count);
    for (std::size_t begin = range.begin; begin < range.end; begin += kSquareSumBlock) {
      const ParameterRange block{begin, std::min(begin + kSquareSumBlock, range.end)};
      const int column = column_of(begin);
      bool joint = false;
      for (std::size_t i = block.begin; i < block.end; ++i) joint = joint || column_of(i) != column;
      if (joint) joint_blocks_.push_back(blocks_.size());
      blocks_of_column[static_cast<std::size_t>(column)].push_back(blocks_.size());
      blocks_.push_back(block);
    }
    range_ends_.push_back(blocks_.size());
  }
  block_square_sums_.resize(blocks_.size());
  for (int column = 0; column < columns; ++column) {
    const auto& own = blocks_of_column[static_cast<std::size_t>(column)];
    for (std::size_t k = 0; k < own.size(); ++k) {
      const auto row = static_cast<int>(k * static_cast<std::size_t>(rows_) / own.size());
      const bool joint = std::binary_search(joint_blocks_.begin(), joint_blocks_.end(), own[k]);
      Share& share = shares_[static_cast<std::size_t>(column * rows_ + row)];
      if (!joint) share.blocks.push_back(own[k]);
      if (joint && rows_ > 1) share.joint_blocks.push_back(own[k]);
      if (!one_barrier_) add_range(share.ranges, blocks_[own[k]]);
    }
  }
}

void ThreadUpdate::divide_by_parts() {
  const auto share_of = [this](std::size_t parameter) -> Share& {
    return shares_[static_cast<std::size_t>(learner_.part_of_parameter(parameter))];
  };
  for (std::size_t i = 0; i < sum_.size(); ++i) add_range(share_of(i).ranges, {i, i + 1});
  for (const std::size_t block : joint_blocks_) {
    for (std::size_t i = blocks_[block].begin; i < blocks_[block].end; ++i) add_range(share_of(i).pieces, {i, i + 1});
  }
  // Neighbours would otherwise reach the lines in which their parts meet at the same moment, and pass them back and forth.
  for (std::size_t thread = 1; thread < shares_.size(); thread += 2) {
    std::ranges::reverse(shares_[thread].ranges);
  }
}

std::size_t ThreadUpdate::count_exchanged_bytes() const {
  if (threads_ == 1) return 0;
  std::size_t floats = 0;
  for (const Share& share : shares_) {
    const auto foreign_shards = static_cast<std::size_t>(shards_ - (share.shards.end - share.shards.begin));
    for (const std::size_t block : share.blocks) floats += blocks_[block].size() * foreign_shards;
    const int readers = rows_ * (share.threads.end - share.threads.begin);
    floats += share.parameters * static_cast<std::size_t>(readers - 1);
  }
  // Any thread may be the one that reads a joint block, so those count whole.
  const std::size_t copies = one_barrier_ ? 1 : static_cast<std::size_t>(shards_);
  for (const std::size_t block : joint_blocks_) floats += blocks_[block].size() * copies;
  return floats * sizeof(float) + blocks_.size() * sizeof(double);
}

void ThreadUpdate::enter_as_learner(int thread) const {
  take_role(ThreadRole::kLearner);
  if (threads_ > 1) keep_to_core_share(thread, threads_);  // one thread stays where its caller has it
}

void ThreadUpdate::ingest(const SegmentView& segment) {
  const LoopThreadsScope lending(threads_ > 1 ? this : nullptr);
  learner_.ingest(segment);
}

// Contiguous ranges give a thread the shards whose environments it has stepped, if it is a rollout worker too.
void ThreadUpdate::divide(int count, IndexedWork body) {
  team_->run([&](int thread) {
    enter_as_learner(thread);
    const PartScope working(TimePart::kOther);
    const auto first_of = [&](long number) { return static_cast<int>(number * count / threads_); };
    for (int index = first_of(thread); index < first_of(thread + 1); ++index) body(index);
  });
}

void ThreadUpdate::run() {
  if (one_barrier_) learner_.separate_parts();
  team_->run([this](int thread) { take_part(thread); });
  if (one_barrier_) learner_.join_parts();
  if (one_barrier_ && learner_.updates_due() > 0) finish_update();
  if (!error_) return;
  failed_.store(false);
  leave_ = false;
  std::rethrow_exception(std::exchange(error_, nullptr));
}

template <typename Phase>
void ThreadUpdate::guard(const Phase& phase) {
  if (failed_.load(std::memory_order_relaxed)) return;
  try {
    phase();
  } catch (...) {
    const std::lock_guard lock(error_mutex_);
    if (!error_) error_ = std::current_exception();
    failed_.store(true);
  }
}

void ThreadUpdate::take_part(int thread) {
  enter_as_learner(thread);
  Share& share = *std::ranges::find_if(shares_, [thread](const Share& each) { return thread < each.threads.end; });
  if (const int member = thread - share.threads.begin; member > 0) return share.group->serve(member);
  const LoopThreadsScope lending(share.group.get());
  run_updates(share);
  if (share.group != nullptr) share.group->dismiss();
}

void ThreadUpdate::run_updates(Share& share) {
  const PartScope learning(TimePart::kOther);
  const std::span<const float> gradient = summed_gradient(share);
  const bool shares_common_work = groups_ > rows_ && learner_.has_common_work();
  for (int update = 0; update < learner_.updates_due() && !leave_; ++update) {
    switch_to_gradients();
    if (shares_common_work) {
      guard([&] { do_common_work(share); });
      barrier_.arrive_and_wait(waiter_);
    }
    guard([&] { compute_gradients(update, share); });
    // Threads of one column read each other's gradients.
    if (rows_ > 1) {
      switch_to(TimePart::kTransfer);
      barrier_.arrive_and_wait(waiter_);
    } else {
      switch_to_optimiser();
    }
    guard([&] { sum_share(share); });
    switch_to_optimiser();
    barrier_.arrive_and_wait(waiter_, [&] {
      guard([&] { finish_sums(share); });
      if (one_barrier_ && update > 0) finish_update();
    });
    guard([&] { step_share(share, gradient); });
    if (!one_barrier_) barrier_.arrive_and_wait(waiter_, [this] { finish_update(); });
  }
}

void ThreadUpdate::do_common_work(const Share& share) {
  for (int shard = share.shards.begin; shard < share.shards.end; ++shard) {
    for (int part = share.parts.begin; part < share.parts.end; ++part) learner_.do_common_work(shard, part);
  }
}

void ThreadUpdate::compute_gradients(int update, const Share& share) {
  const bool whole = share.parts.end - share.parts.begin == learner_.gradient_parts();
  for (int shard = share.shards.begin; shard < share.shards.end; ++shard) {
    if (whole) {
      learner_.compute_gradient(update, shard);
      continue;
    }
    for (int part = share.parts.begin; part < share.parts.end; ++part) {
      learner_.compute_gradient_part(update, shard, part);
    }
  }
}

std::span<const float> ThreadUpdate::summed_gradient(const Share& share) {
  return shards_ == 1 ? learner_.gradient_of_part(0, share.parts.begin) : sum_.span();
}

void ThreadUpdate::sum_range(ParameterRange range, Share& share, int piece) {
  const std::span<const float*> gradients = share.gradients.span().subspan(area(piece, shards_), area(shards_, 1));
  for (int shard = 0; shard < shards_; ++shard) {
    const std::span<const float> gradient = learner_.gradient_of_part(shard, share.parts.begin);
    gradients[static_cast<std::size_t>(shard)] = gradient.data() + range.begin;
  }
  sum_gradients(gradients, range.size(), sum_.data() + range.begin);
}

void ThreadUpdate::sum_block(std::size_t block, Share& share, int piece) {
  const ParameterRange range = blocks_[block];
  if (shards_ > 1) sum_range(range, share, piece);
  block_square_sums_[block] = square_sum(summed_gradient(share).subspan(range.begin, range.size()));
}

void ThreadUpdate::sum_share(Share& share) {
  for (const ParameterRange piece : share.pieces) sum_range(piece, share);
  parallel_pieces(pieces_of_parameters(share.parameters), [&](Piece piece) {
    const IndexSpan own = piece.share_of(static_cast<int>(share.blocks.size()));
    for (int k = own.first; k < own.end(); ++k) sum_block(share.blocks[area(k, 1)], share, piece.index);
  });
  for (const std::size_t block : share.joint_blocks) sum_block(block, share);
}

void ThreadUpdate::step_share(const Share& share, std::span<const float> gradient) {
  parallel_pieces(pieces_of_parameters(share.parameters), [&](Piece piece) {
    // The piece's borders count the parameters of all ranges, one range after the other.
    const IndexSpan own = piece.share_of(blocks_of(share.parameters));
    const std::size_t own_begin = area(own.first, kSquareSumBlock);
    const std::size_t own_end = area(own.end(), kSquareSumBlock);
    std::size_t before = 0;
    for (const ParameterRange range : share.ranges) {
      const std::size_t begin = std::clamp(own_begin, before, before + range.size()) - before;
      const std::size_t end = std::clamp(own_end, before, before + range.size()) - before;
      if (begin < end)
        learner_.apply_gradient({range.begin + begin, range.begin + end}, gradient, gradient_square_sum_);
      before += range.size();
    }
  });
}

void ThreadUpdate::sum_joint_blocks(Share& share) {
  const std::span<const float> gradient = one_barrier_ ? sum_.span() : summed_gradient(share);
  if (shards_ > 1 && !one_barrier_ && !joint_blocks_.empty()) {
    // A joint block holds gradients of other threads.
    const PartScope transfer(TimePart::kTransfer);
    for (const std::size_t block : joint_blocks_) sum_range(blocks_[block], share);
  }
  for (const std::size_t block : joint_blocks_) {
    const ParameterRange range = blocks_[block];
    block_square_sums_[block] = square_sum(gradient.subspan(range.begin, range.size()));
  }
}

void ThreadUpdate::finish_sums(Share& share) {
  // With one row no barrier precedes the threads' sums, so the joint blocks were not complete before this one.
  if (rows_ == 1) sum_joint_blocks(share);
  gradient_square_sum_ = 0.0;
  std::size_t block = 0;
  for (const std::size_t end : range_ends_) {
    double range_sum = 0.0;
    for (; block < end; ++block) range_sum += block_square_sums_[block];
    gradient_square_sum_ += range_sum;
  }
}

void ThreadUpdate::finish_update() {
  guard([this] { learner_.finish_update(); });
  if (failed_.load()) leave_ = true;
}

}  // namespace prl
