#include "runner/config/cell_matrix.hpp"

#include "algorithms/descriptor.hpp"

namespace prl {
namespace {

// Empty if one kernel can collect the rounds.
std::string why_not_gpu(const ParallelMode& mode) {
  if (mode.inference == InferencePlace::kLearner) {
    return "the kernel steps the environments with the policy inside; use --inference workers";
  }
  if (mode.agreement != Agreement::kNone) {
    return "GPU collection has one learner; use --agreement none";
  }
  if (mode.schedule == Schedule::kFreeRunning) {
    return "a launch collects a whole round of all environments; use --schedule sync or pipelined";
  }
  return "";
}

// Empty if the rule can learn from what the kernel collects.
std::string why_not_gpu(const RuleSetting& rule) {
  if (const std::string_view reason = descriptor_of(rule).capabilities.why_not_gpu_rollouts; !reason.empty()) {
    return std::string(reason) + "; use --collect threads";
  }
  if (needs_of(rule).episodes > 0) {
    return "the kernel takes a fixed number of steps, not whole episodes; use --collect threads";
  }
  if (exploration_of(rule, 1).kind != Exploration::kSampled) {
    return "the kernel draws actions from a distribution, not by action values; use --collect threads";
  }
  return "";
}

// Empty if free-running actors make sense.
std::string why_not_free(const ParallelMode& mode) {
  if (mode.collect == CollectMode::kSerial)
    return "an asynchronous schedule needs rollout workers beside the learner; use threads, processes or mpi";
  if (mode.inference == InferencePlace::kLearner) {
    return "central inference is synchronous; use --inference workers";
  }
  if (mode.agreement == Agreement::kAllReduce) {
    return "all-reduce is synchronous; use --agreement none or hogwild";
  }
  return "";
}

// Empty if a learner and its workers can work on two rounds at the same time.
std::string why_not_pipelined(const ParallelMode& mode) {
  if (mode.collect == CollectMode::kSerial) {
    return "a pipeline needs rollout workers beside the learner; use threads, processes or mpi";
  }
  if (mode.agreement != Agreement::kNone) {
    return "a pipeline needs a central learner; use --agreement none";
  }
  return "";
}

// Empty if parameters can be shared without locks.
std::string why_not_hogwild(const ParallelMode& mode) {
  if (mode.collect == CollectMode::kSerial) {
    return "Hogwild needs several workers; use threads or processes";
  }
  if (mode.collect == CollectMode::kMpi) return "Hogwild needs shared memory; use threads or processes";
  if (mode.inference == InferencePlace::kLearner) {
    return "data-parallel learners run the policy themselves; use --inference workers";
  }
  if (mode.schedule != Schedule::kFreeRunning) {
    return "Hogwild is asynchronous; use --schedule async";
  }
  return "";
}

// Empty if workers can learn by themselves and meet on parameters, at a server or with neighbours in a graph.
std::string why_not_meeting(const ParallelMode& mode) {
  if (mode.collect == CollectMode::kSerial) {
    return "synchronisation needs several workers; use threads, processes or mpi";
  }
  if (mode.inference == InferencePlace::kLearner) {
    return "data-parallel learners run the policy themselves; use --inference workers";
  }
  return "";
}

// Empty if rounds of whole episodes can be collected in that way.
std::string why_not_whole_episodes(const ParallelMode& mode) {
  if (mode.inference == InferencePlace::kLearner) {
    return "central inference does not collect whole episodes; use --inference workers";
  }
  if (mode.schedule == Schedule::kFreeRunning) {
    return "an update takes all episodes of a round, played by one policy; use --schedule sync";
  }
  return "";
}

// Empty if the combination makes sense.
std::string why_not(const ParallelMode& mode) {
  if (mode.collect == CollectMode::kGpu) return why_not_gpu(mode);
  const bool one_process = mode.collect == CollectMode::kSerial || mode.collect == CollectMode::kThreads;
  if (mode.inference == InferencePlace::kLearner && one_process) {
    return "central inference needs workers in other processes; use processes or mpi";
  }
  if (mode.agreement == Agreement::kAllReduce && mode.collect == CollectMode::kSerial) {
    return "synchronisation needs several workers; use threads, processes or mpi";
  }
  if (mode.agreement == Agreement::kAllReduce && mode.inference == InferencePlace::kLearner) {
    return "data-parallel learners run the policy themselves; use --inference workers";
  }
  if (mode.agreement == Agreement::kHogwild) return why_not_hogwild(mode);
  if (mode.schedule == Schedule::kPipelined) return why_not_pipelined(mode);
  if (mode.agreement == Agreement::kServer || mode.agreement == Agreement::kGossip) return why_not_meeting(mode);
  return mode.schedule == Schedule::kFreeRunning ? why_not_free(mode) : "";
}

}  // namespace

std::string term_of(Schedule schedule) {
  return schedule == Schedule::kLockStep ? "sync" : schedule == Schedule::kPipelined ? "pipelined" : "async";
}

Cell find_cell(const std::string& algorithm, const ParallelMode& mode) {
  Cell cell{algorithm, mode, true, why_not(mode)};
  const RuleSetting rule = default_setting(algorithm);
  const Capabilities can = descriptor_of(rule).capabilities;
  if (cell.reason.empty() && mode.agreement == Agreement::kHogwild && !can.why_not_shared_parameters.empty()) {
    cell.reason = std::string(can.why_not_shared_parameters) + "; use --agreement none";
  }
  const bool averages = mode.agreement == Agreement::kServer || mode.agreement == Agreement::kGossip;
  if (cell.reason.empty() && averages && !can.why_not_averaged.empty()) {
    cell.reason = std::string(can.why_not_averaged) + "; use --agreement none or all-reduce";
  }
  if (cell.reason.empty() && mode.collect == CollectMode::kGpu) cell.reason = why_not_gpu(rule);
  if (cell.reason.empty() && needs_of(rule).episodes > 0) cell.reason = why_not_whole_episodes(mode);
  cell.available = cell.reason.empty();
  return cell;
}

std::vector<Cell> all_cells() {
  std::vector<Cell> cells;
  for (const std::string_view algorithm : rule_names()) {
    for (const CollectMode collect : kCollectModes) {
      for (const auto inference : {InferencePlace::kWorkers, InferencePlace::kLearner}) {
        for (const auto agreement :
             {Agreement::kNone, Agreement::kAllReduce, Agreement::kHogwild, Agreement::kServer, Agreement::kGossip}) {
          for (const auto schedule : {Schedule::kLockStep, Schedule::kPipelined, Schedule::kFreeRunning}) {
            cells.push_back(find_cell(std::string(algorithm), {collect, inference, agreement, schedule}));
          }
        }
      }
    }
  }
  return cells;
}

}  // namespace prl
