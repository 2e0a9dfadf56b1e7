#include "parallel/schedule/segment_tickets.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace prl {

std::size_t SegmentTickets::bytes_for(int workers, std::uint64_t most_open) {
  return SharedRegion::bytes_for<Seat>(static_cast<std::size_t>(workers)) + SharedRegion::bytes_for<Slot>(most_open) +
         SharedRegion::bytes_for<Words>(1);
}

SegmentTickets::SegmentTickets(SharedRegion& region, int workers, std::uint64_t most_open, const ExchangeGate& gate,
                               double min_share)
    : seats_(region.carve<Seat>(static_cast<std::size_t>(workers))),
      slots_(region.carve<Slot>(most_open)),
      words_(region.make<Words>()),
      gate_(gate),
      shares_(workers, min_share) {}

void SegmentTickets::draw(Seat& own, const Waiter& waiter) {
  const SharedLockHold held(words_.lock, waiter);
  const auto worker = static_cast<int>(&own - seats_.data());
  own.ticket.store(gate_.next_segment(worker, own.finished.load(), words_.tickets.load()));
  own.has_ticket.store(true);
  words_.tickets.store(own.ticket.load() + 1);
}

bool SegmentTickets::begin(int worker, const Waiter& waiter) {
  Seat& own = seat(worker);
  shares_.join(worker);
  if (!own.has_ticket.load()) {
    if (shares_.holds_back(worker)) return false;
    draw(own, waiter);
  }
  // Sequentially consistent, like the limit and the look at `working` in pause(): one of the two sees the other.
  own.working.store(true);
  if (own.ticket.load() < words_.limit.load() && !words_.ended.load()) {
    own.begun.fetch_add(1);
    return true;
  }
  give_up(worker);
  return false;
}

void SegmentTickets::finish(int worker, const SegmentReport& report, const Waiter& waiter) {
  Seat& own = seat(worker);
  {
    const SharedLockHold held(words_.lock, waiter);
    const std::uint64_t number = gate_.next_segment(worker, own.finished.load(), words_.finished.load());
    own.finished_after = own.finished.load() + 1;
    own.reporting.store(number + 1);
    Slot& next = slot(number);
    next.report = report;
    shares_.count(worker);
    next.number.store(number + 1);
    count_report(own);
  }
  words_.opened.ring();
  give_up(worker);
}

// Under the lock, after the report was written. The same once or twice.
void SegmentTickets::count_report(Seat& reporter) {
  words_.finished.store(reporter.reporting.load());
  reporter.finished.store(reporter.finished_after);
  reporter.has_ticket.store(false);
  reporter.reporting.store(0);
}

bool SegmentTickets::recover(int worker) {
  Seat& dead = seat(worker);
  if (words_.lock.is_held_by(worker)) {
    if (dead.has_ticket.load() && dead.ticket.load() == words_.tickets.load()) words_.tickets.fetch_add(1);
    const std::uint64_t number = dead.reporting.load();
    if (number > 0 && slot(number - 1).number.load() == number) count_report(dead);
    dead.reporting.store(0);
  }
  words_.lock.unlock_after(worker);
  const std::uint64_t finished = dead.finished.load();
  dead.lost.store(dead.begun.load() - finished);
  dead.starts.fetch_add(1);
  shares_.leave(worker);
  words_.opened.ring();
  give_up(worker);
  return std::exchange(dead.finished_before, finished) < finished;
}

FaultCounts SegmentTickets::counts() const {
  FaultCounts counts;
  for (const Seat& seat : seats_) {
    counts.segments_begun += static_cast<long>(seat.begun.load());
    counts.segments_lost += static_cast<long>(seat.lost.load());
  }
  return counts;
}

void SegmentTickets::give_up(int worker) {
  seat(worker).working.store(false);
  words_.reported.ring();
}

bool SegmentTickets::may_try_again(int worker) const {
  const Seat& own = seat(worker);
  if (words_.ended.load()) return true;
  return own.has_ticket.load() ? own.ticket.load() < words_.limit.load() : !shares_.holds_back(worker);
}

bool SegmentTickets::await_begin(int worker, const Waiter& waiter) {
  while (!begin(worker, waiter)) {
    if (words_.ended.load()) return false;
    words_.opened.wait([&] { return may_try_again(worker); }, waiter);
  }
  return true;
}

void SegmentTickets::await_workers(const Waiter& waiter) {
  const auto has_asked = [](const Seat& other) { return other.has_ticket.load(); };
  words_.reported.wait([&] { return std::ranges::all_of(seats_.subspan(1), has_asked) || words_.ended.load(); }, waiter);
}

void SegmentTickets::open_until(std::uint64_t limit) {
  if (limit > taken_ + slots_.size()) throw std::logic_error("more segments were opened than reports are kept");
  words_.limit.store(limit);
  words_.opened.ring();
}

bool SegmentTickets::take(SegmentReport& report) {
  if (!has_report()) return false;
  report = slot(taken_).report;
  ++taken_;
  return true;
}

void SegmentTickets::await_report(const Waiter& waiter) {
  words_.reported.wait([this] { return has_report() || words_.ended.load(); }, waiter);
}

void SegmentTickets::await_report_or_segment(const Waiter& waiter) {
  words_.reported.wait([this] { return has_report() || may_try_again(0); }, waiter);
}

void SegmentTickets::pause(const Waiter& waiter) {
  pause(waiter, [] {});
}

void SegmentTickets::pause(const Waiter& waiter, const std::function<void()>& meanwhile) {
  words_.limit.store(0);
  const auto resting = [](const Seat& other) { return !other.working.load(); };
  const auto all_rest = [&] {
    meanwhile();
    return std::ranges::all_of(seats_, resting);
  };
  words_.reported.wait(all_rest, waiter);
}

void SegmentTickets::end() {
  words_.ended.store(true);
  words_.opened.ring();
  words_.reported.ring();
}

}  // namespace prl
