#include "runner/cli/contention_report.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "parallel/transport/usable_cores.hpp"
#include "runner/config/core_demand.hpp"
#include "runner/process/mpi_job.hpp"
#include "runner/process/turns.hpp"

namespace prl {
namespace {

constexpr double kNotableLostShare = 0.1;
constexpr double kShortestJudgedSeconds = 0.5;

std::string remedy_for_contention(int threads, bool could_adapt) {
  if (threads == 1) return "run fewer programs at a time, or give this one more cores";
  std::string remedy = could_adapt ? "try --workers auto in place of this mode" : "give fewer --workers";
  if (core_policy() != CorePolicy::kUnpinned) remedy += ", or PRL_CORES=unpinned if other cores are free";
  return remedy;
}

}  // namespace

ContentionReport::ContentionReport(int threads, bool uses_mpi, bool could_adapt)
    : watch_(uses_mpi && launched_ranks() > 0 ? launcher_of_this_rank() : getpid()),
      remedy_(remedy_for_contention(threads, could_adapt)) {
  read_if_due();
}

ContentionReport::ContentionReport(const RunConfiguration& c)
    : ContentionReport(c.auto_workers ? 1 : core_demand_of(c).shares, c.mode.uses_mpi, !c.mode.asynchronous) {
  waits_for_slowest_ = !c.mode.asynchronous && core_demand_of(c).shares > 1;
}

void ContentionReport::advise_no_fewer_threads() { remedy_ = remedy_for_contention(1, false); }

void ContentionReport::read_if_due() {
  // A run that takes turns is stopped while the others work.
  if (rounds_of_a_turn() == 0) watch_.read_if_due(monotonic_seconds(), job_affinity());
}

std::string ContentionReport::finding() const {
  const Contention& total = watch_.total();
  if (total.seconds < kShortestJudgedSeconds) return "";
  if (total.lost_share() >= kNotableLostShare) {
    return fmt::format("the run's threads lost {:.0f} % of their time to other programs", 100 * total.lost_share());
  }
  if (!waits_for_slowest_ || total.largest_lost_share() < kNotableLostShare) return "";
  return fmt::format("the run's slowest thread lost {:.0f} % of its time to other programs",
                     100 * total.largest_lost_share());
}

void ContentionReport::add_to(Json& record) const {
  const Contention& total = watch_.total();
  Json& entry = record["contention"];
  if (total.seconds == 0.0) return;
  entry = {{"measured_seconds", total.seconds},
           {"lost_share", total.lost_share()},
           {"cores_of_others", total.others_seconds / total.seconds},
           {"largest_lost_share", total.largest_lost_share()}};
  if (!finding().empty()) entry["warning"] = finding() + ": " + remedy_;
}

void ContentionReport::print() const {
  if (!finding().empty()) fmt::print("  contention  {}:\n              {}\n", finding(), remedy_);
}

}  // namespace prl
