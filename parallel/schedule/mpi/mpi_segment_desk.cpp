#include "parallel/schedule/mpi/mpi_segment_desk.hpp"

#include <algorithm>

#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {

MpiSegmentDesk::MpiSegmentDesk(const MpiSession& session, const MpiServerRanks& ranks, const ExchangeGate& gate,
                               double min_share)
    : session_(session),
      works_(static_cast<std::size_t>(ranks.workers), 1),
      begun_(works_.size(), 0),
      gate_(gate),
      shares_(ranks.workers, min_share) {
  queue_.reserve(works_.size());
}

bool MpiSegmentDesk::poll() {
  const MpiChannel<SegmentCall> calls(session_, kSegmentCallTag);
  const std::optional<int> caller = calls.probe();
  if (!caller) return false;
  const int worker = *caller;
  const SegmentCall call = calls.take(worker);
  switch (call.request) {
    case SegmentRequest::kBegin:
      shares_.join(worker);
      if (begun_[static_cast<std::size_t>(worker)] > 0) shares_.count(worker);
      works(worker) = 0;
      queue_.push_back(worker);
      break;
    case SegmentRequest::kOpen:
      limit_ = call.limit;
      charged_ = call.charged != 0;
      break;
    case SegmentRequest::kPause:
      limit_ = 0;
      pausing_ = true;
      break;
    case SegmentRequest::kEnd:
      ended_ = true;
      break;
  }
  begin_whoever_may();
  end_pause();
  return true;
}

// Returns whether the worker got an answer, which is a refusal once the segments have ended.
bool MpiSegmentDesk::begin_if_open(int worker) {
  std::uint64_t& begun = begun_[static_cast<std::size_t>(worker)];
  const std::uint64_t ticket = gate_.next_segment(worker, begun, tickets_);
  if (!ended_ && (ticket >= limit_ || shares_.holds_back(worker))) return false;
  answer(worker, kSegmentAnswerTag, !ended_, ticket);
  if (ended_) return true;
  ++tickets_;
  ++begun;
  works(worker) = 1;
  return true;
}

void MpiSegmentDesk::begin_whoever_may() {
  std::erase_if(queue_, [this](int worker) { return begin_if_open(worker); });
}

void MpiSegmentDesk::end_pause() {
  if (!pausing_ || std::any_of(works_.begin() + 1, works_.end(), [](char works) { return works != 0; })) return;
  pausing_ = false;
  answer(0, kSegmentPauseTag, false);
}

void MpiSegmentDesk::answer(int worker, MpiServerTag tag, bool granted, std::uint64_t segment) const {
  const SegmentAnswer answer{granted ? 1 : 0, charged_ ? 1 : 0, segment};
  MpiChannel<SegmentAnswer>(session_, tag).post(worker, answer);
}

}  // namespace prl
