#include "runner/io/record_sections.hpp"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include "algorithms/tensor/torch_gpu.hpp"
#include "device/platform/cuda_driver.hpp"
#include "device/platform/device_memory.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "envs/external/python_module.hpp"
#include "parallel/host/topology.hpp"
#include "parallel/transport/mpi/mpi_rank_places.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "runner/config/learner_choice.hpp"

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

Json without_device() {
  Json json;
  for (const char* field : {"device", "capability", "driver", "number", "tf32", "deterministic", "peak_memory_bytes"}) {
    json[field] = nullptr;
  }
  return json;
}

void add_device(const RunConfiguration& c, bool with_torch, Json& json) {
  const CudaDriver driver = ask_cuda_driver();
  if (driver.gpus.empty()) return;
  json["device"] = driver.gpus.front().name;
  json["capability"] = driver.gpus.front().capability;
  json["driver"] = driver.version;
  json["number"] = c.gpu_number.value_or(0);
  // Our own kernels never round to TF32, and use no cuDNN.
  json["tf32"] = false;
  if (const PythonModule* const module = python_module_of(c.network)) {
    // python/prl/env_host/network/gpu.py sets both in every interpreter.
    json["deterministic"] = true;
    if (module->peak_gpu_bytes() > 0) json["peak_memory_bytes"] = module->peak_gpu_bytes();
    return;
  }
  std::size_t peak_bytes = memory_of_kernels().peak_bytes();
  if (with_torch) {
    const TorchGpu torch = ask_torch_for_gpu();
    json["tf32"] = torch.tf32;
    json["deterministic"] = torch.deterministic;
    json["graph_replays"] = torch.graph_replays;
    json["graph_fallbacks"] = torch.graph_fallbacks;
    if (torch.peak_bytes == 0) return;
    peak_bytes += torch.peak_bytes;
  }
  json["peak_memory_bytes"] = peak_bytes;
}

const char* role_name(const ThreadTimes& thread) {
  if (thread.has(ThreadRole::kProgress)) return "progress";
  if (!thread.has(ThreadRole::kActor)) return "learner";
  return thread.has(ThreadRole::kLearner) ? "both" : "actor";
}

Json thread_json(const ThreadTimes& thread) {
  const PartSeconds& seconds = thread.seconds;
  return {{"rank", thread.rank},
          {"process", thread.process},
          {"role", role_name(thread)},
          {"environments", seconds[TimePart::kEnvironments]},
          {"resets", seconds[TimePart::kResets]},
          {"inference", seconds[TimePart::kInference]},
          {"gradients", seconds[TimePart::kGradients]},
          {"optimiser", seconds[TimePart::kOptimiser]},
          {"other", seconds[TimePart::kOther]},
          {"transfer", seconds[TimePart::kTransfer] + seconds[TimePart::kHandOver]},
          {"waiting", seconds[TimePart::kWaiting]}};
}

Json step_seconds_json(const StepCounts& counts) {
  return {{"count", counts.steps},
          {"mean", counts.times.mean()},
          {"median", counts.times.quantile(0.5)},
          {"p99", counts.times.quantile(0.99)},
          {"max", counts.times.max()}};
}

}  // namespace

void add_core_layout(Json& machine) {
  std::set<int> sockets;
  std::set<int> caches;
  for (const PhysicalCore& core : host_topology().cores_of(job_affinity())) {
    sockets.insert(core.place.socket);
    caches.insert(core.place.cache);
  }
  machine["sockets"] = sockets.size();
  machine["cache_groups"] = caches.size();
  machine["cores_by_kind"] = host_topology().cores_by_kind(job_affinity());

  std::ostringstream membership;
  membership << std::ifstream("/proc/self/cgroup").rdbuf();
  const double quota = control_group_cores(membership.str(), "/sys/fs/cgroup");
  if (std::isfinite(quota)) machine["cpu_quota"] = quota;
}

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

Json gpu_record_json(const RunConfiguration& c, const TrainingResult& result) {
  const bool collects = c.mode.collects_on_gpu;
  const LearnerChoice learner = collects ? learner_of_gpu_rollouts(c) : learner_on_device(c);
  Json json = without_device();
  if (c.gpu_kernels == GpuKernels::kDevice) add_device(c, !collects || learner.name != "processor", json);
  if (collects) {
    json["arithmetic"] = rollout_arithmetic(c.network.hidden.front());
    json["kernel_seconds"] = result.kernel_seconds;
  }
  json["learner"] = learner.name;
  json["learner_reason"] = learner.reason;
  return json;
}

Json table_gpu_record_json(GpuKernels kernels) {
  Json json = without_device();
  if (kernels == GpuKernels::kDevice) add_device(RunConfiguration(), false, json);
  return json;
}

Json accounting_json(const Accounting& accounting) {
  const TimeShares& shares = accounting.shares;
  Json json = {{"window_seconds", accounting.window.seconds},
               {"rounds", accounting.window.rounds},
               {"environment_steps", accounting.window.environment_steps},
               {"ideal_speedup", accounting.ideal_speedup},
               {"shares",
                {{"work", shares.work},
                 {"transfer", shares.transfer},
                 {"serial", shares.serial},
                 {"uneven", shares.uneven},
                 {"synchronisation", shares.synchronisation}}}};
  if (shares.hand_over > 0.0) json["hand_over_share"] = shares.hand_over;
  json["threads"] = Json::array();
  for (const ThreadTimes& thread : accounting.threads) json["threads"].push_back(thread_json(thread));
  json["cpu_seconds"] = accounting.cpu_seconds.empty() ? Json(nullptr) : Json(accounting.cpu_seconds);
  json["merged"] = accounting.merged;
  json["step_seconds"] = accounting.counts ? step_seconds_json(*accounting.counts) : Json(nullptr);
  json["resets"] = accounting.counts ? Json(accounting.counts->resets) : Json(nullptr);
  json["thread_gradient_bytes"] = accounting.window.thread_gradient_bytes;
  return json;
}

}  // namespace prl
