#include "core/accounting/part_history.hpp"

#include <algorithm>

namespace prl {

void PartHistory::add_entry(TimePart part, double until) {
  while (used_ == kEntries) thin_entries();
  entries_[used_++] = {since_, until, part, totals_.values};
  next_entry_at_ = until + spacing_seconds_;
}

void PartHistory::thin_entries() {
  spacing_seconds_ *= 2.0;
  std::size_t kept = 1;
  for (std::size_t i = 1; i < used_; ++i) {
    if (entries_[i].end >= entries_[kept - 1].end + spacing_seconds_) entries_[kept++] = entries_[i];
  }
  used_ = kept;
}

PartSeconds PartHistory::totals_at(double moment, TimePart current) const {
  if (moment <= start_) return {};
  Entry before{start_, start_, current, {}};
  Entry after{since_, since_, current, totals_.values};
  for (std::size_t i = 0; i < used_; ++i) {
    if (entries_[i].end >= moment) {
      after = entries_[i];
      break;
    }
    before = entries_[i];
  }
  PartSeconds totals{after.totals};
  totals[after.part] += std::max(moment, after.begin) - after.end;
  if (moment >= after.begin) return totals;
  const double passed = (moment - before.end) / (after.begin - before.end);
  for (std::size_t part = 0; part < kTimeParts; ++part) {
    totals.values[part] = before.totals[part] + passed * (totals.values[part] - before.totals[part]);
  }
  return totals;
}

PartSeconds PartHistory::between(double begin, double end, TimePart current) const {
  const PartSeconds first = totals_at(begin, current);
  PartSeconds seconds = totals_at(end, current);
  for (std::size_t part = 0; part < kTimeParts; ++part) {
    seconds.values[part] = std::max(0.0, seconds.values[part] - first.values[part]);
  }
  return seconds;
}

}  // namespace prl
