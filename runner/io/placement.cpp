#include "runner/io/placement.hpp"

#include <algorithm>
#include <map>

#include "parallel/transport/mpi/mpi_rank_places.hpp"

namespace prl {
namespace {

std::vector<std::string> hosts_of_ranks() {
  std::vector<std::string> hosts;
  for (const RankPlace& place : rank_places()) {
    const std::string host = place.host.data();
    if (std::ranges::find(hosts, host) == hosts.end()) hosts.push_back(host);
  }
  return hosts;
}

Json cpus_json(const cpu_set_t& cpus) {
  Json numbers = Json::array();
  for (std::size_t cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
    if (CPU_ISSET(cpu, &cpus)) numbers.push_back(cpu);
  }
  return numbers;
}

}  // namespace

void add_placement(Json& record, bool with_ranks) {
  const auto alias = [](std::ptrdiff_t number) { return "host" + std::to_string(number); };
  record["hosts"] = Json::array({alias(0)});
  if (!with_ranks) return;
  const std::vector<std::string> hosts = hosts_of_ranks();
  for (std::ptrdiff_t number = 1; number < std::ssize(hosts); ++number) record["hosts"].push_back(alias(number));
  Json ranks = Json::array();
  for (const RankPlace& place : rank_places()) {
    const std::ptrdiff_t number = std::ranges::find(hosts, place.host.data()) - hosts.begin();
    ranks.push_back({{"rank", ranks.size()}, {"host", alias(number)}, {"cpus", cpus_json(place.cpus)}});
  }
  record["ranks"] = ranks;
}

bool ranks_span_hosts() { return hosts_of_ranks().size() > 1; }

bool overloads_a_host(const std::function<int(int rank)>& busy_threads) {
  const int assumed = assumed_cores();
  std::map<std::string, int> threads_by_host;
  int rank = 0;
  for (const RankPlace& place : rank_places()) {
    int& threads = threads_by_host[place.host.data()];
    threads += busy_threads(rank++);
    if (threads > (assumed > 0 ? assumed : place.cores_of_host)) return true;
  }
  return false;
}

bool RunConfiguration::oversubscribed(const Machine& machine) const {
  const ModeDescriptor mode = mode_of(*this);
  const bool workers_wait = step_cost.kind == StepCost::Kind::kWait && reset_cost.kind != StepCost::Kind::kBusy;
  if (learner_threads > machine.cores_of_process) return true;
  // --workers auto has more workers than cores only where it has measured that their steps block.
  if ((workers_wait && mode.central_learner) || auto_workers) return false;
  const int beside = mode.learner_beside_workers ? 1 : 0;
  const int threads = workers_wait ? 1 : threads_per_worker;
  if (!ranks_span_hosts()) return workers * threads + beside > machine.cores_of_job;
  return overloads_a_host([&](int rank) {
    if (rank < mode.first_acting_rank) return 1;
    if (rank == 0) return threads + beside;
    return rank < mode.ranks - mode.serving_ranks ? threads : 0;
  });
}

}  // namespace prl
