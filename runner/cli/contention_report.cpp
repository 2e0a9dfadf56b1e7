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
constexpr const char* kFreeTheCores = "run fewer programs at a time, or give this one more cores";

// The ranks of a host are children of their launcher.
int root_of_run(bool uses_mpi) { return uses_mpi && launched_ranks() > 0 ? getppid() : getpid(); }

}  // namespace

ContentionReport::ContentionReport(int workers, bool uses_mpi)
    : watch_(root_of_run(uses_mpi)),
      remedy_(workers > 1 ? "give fewer --workers, or let them move to free cores with PRL_CORES=unpinned"
                          : kFreeTheCores) {}

ContentionReport::ContentionReport(const RunConfiguration& c) : ContentionReport(1, mode_of(c).uses_mpi) {
  if (c.auto_workers || core_demand_of(c).shares == 1) return;
  remedy_ = "try --workers auto in place of this mode, or PRL_CORES=unpinned if other cores are free";
}

void ContentionReport::read_if_due() {
  // A run that takes turns is stopped while the others work.
  if (rounds_of_a_turn() == 0) watch_.read_if_due(monotonic_seconds(), job_affinity());
}

std::string ContentionReport::finding() const {
  const Contention& total = watch_.total();
  if (total.seconds < kShortestJudgedSeconds || total.lost_share() < kNotableLostShare) return "";
  return fmt::format("the run's threads lost {:.0f} % of their time to other programs", 100 * total.lost_share());
}

void ContentionReport::add_to(Json& record) const {
  const Contention& total = watch_.total();
  Json& entry = record["contention"];
  if (total.seconds == 0.0) return;
  entry = {{"measured_seconds", total.seconds},
           {"lost_share", total.lost_share()},
           {"cores_of_others", total.others_seconds / total.seconds}};
  if (!finding().empty()) entry["warning"] = finding() + ": " + remedy_;
}

void ContentionReport::print() const {
  if (!finding().empty()) fmt::print("  contention  {}:\n              {}\n", finding(), remedy_);
}

}  // namespace prl
