#include "core/accounting/cpu_history.hpp"

#include <algorithm>
#include <ctime>
#include <span>

namespace prl {
namespace {

double cpu_seconds_of_this_thread() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + 1e-9 * static_cast<double>(used.tv_nsec);
}

}  // namespace

CpuHistory::CpuHistory(double moment) : last_reading_(cpu_seconds_of_this_thread()) { add_entry(moment); }

void CpuHistory::read(double moment) {
  const double reading = cpu_seconds_of_this_thread();
  seconds_ += reading - last_reading_;
  last_reading_ = reading;
  add_entry(moment);
}

void CpuHistory::skip_to(double moment) {
  last_reading_ = cpu_seconds_of_this_thread();
  add_entry(moment);
}

void CpuHistory::add_entry(double moment) {
  while (used_ == kEntries) thin_entries();
  entries_[used_++] = {moment, seconds_};
  next_reading_at_ = moment + spacing_seconds_;
}

// An entry is dropped if the gap that it leaves is no wider than the new spacing.
void CpuHistory::thin_entries() {
  spacing_seconds_ *= 2.0;
  std::size_t kept = 1;
  for (std::size_t i = 1; i < used_; ++i) {
    const bool is_last = i + 1 == used_;
    if (is_last || entries_[i + 1].moment - entries_[kept - 1].moment > spacing_seconds_)
      entries_[kept++] = entries_[i];
  }
  used_ = kept;
}

double CpuHistory::seconds_at(double moment) const {
  const std::span<const Entry> entries(entries_.data(), used_);
  const auto after = std::ranges::find_if(entries, [moment](const Entry& entry) { return entry.moment > moment; });
  if (after == entries.begin()) return 0.0;
  if (after == entries.end()) return seconds_;
  const Entry& before = *(after - 1);
  const double share = (moment - before.moment) / (after->moment - before.moment);
  return before.seconds + share * (after->seconds - before.seconds);
}

}  // namespace prl
