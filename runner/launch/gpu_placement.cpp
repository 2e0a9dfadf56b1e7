#include "runner/launch/gpu_placement.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <sstream>

#include "algorithms/tensor/torch_library.hpp"
#include "core/process/warning.hpp"
#include "device/platform/cuda_device.hpp"
#include "device/platform/cuda_driver.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/process/child_answer.hpp"
#include "runner/process/mpi_job.hpp"

namespace prl {
namespace {

constexpr const char* kTrialPlace = "PRL_TRIAL_PLACE";
constexpr const char* kVisibleDevices = "CUDA_VISIBLE_DEVICES";
// A training has no use without its GPU, so it waits even for a very slow disk.
constexpr std::chrono::minutes kGpuAnswerLimit{15};

// A process among those of its host that want a GPU.
struct LocalRank {
  int index = 0;
  int count = 1;
};

int ranks_on_this_host() {
  return std::max(1, static_cast<int>(std::lround(share_of_ranks_on_host() * launched_ranks())));
}

LocalRank place_of_trial() {
  const char* const text = std::getenv(kTrialPlace);
  LocalRank trial;
  std::istringstream words(text != nullptr ? text : "");
  const bool sound = (words >> trial.index >> trial.count) && trial.index >= 0 && trial.index < trial.count;
  return sound ? trial : LocalRank{};
}

LocalRank local_rank_of(const RunConfiguration& c, const ModeDescriptor& mode) {
  const LocalRank trial = place_of_trial();
  if (mode.central_learner || launched_ranks() == 0) return trial;
  const int learners = std::min(ranks_on_this_host(), c.workers);
  return {trial.index * learners + launched_rank_on_host(), trial.count * learners};
}

int count_visible_gpus() {
  const auto question = [] { return std::to_string(ask_cuda_driver().gpus.size()); };
  return std::stoi(answer_of_child("the NVIDIA driver", kGpuAnswerLimit, question));
}

// A list that the user or Slurm has set may hold numbers or UUIDs.
void show_only_gpu(int number) {
  std::string entry = std::to_string(number);
  if (const char* const visible = std::getenv(kVisibleDevices)) {
    std::istringstream list(visible);
    for (int read = 0; read <= number; ++read) std::getline(list, entry, ',');
  }
  setenv(kVisibleDevices, entry.c_str(), 1);
}

void warn_of_sharing(RunConfiguration& c, int learners, int gpus) {
  std::string warning;
  if (c.gpu_number && learners > 1) {
    warning = fmt::format("{} learners on one host share cuda:{}: give --device cuda, so that each takes its own",
                          learners, *c.gpu_number);
  } else if (learners > gpus) {
    warning = fmt::format(
        "{} learners on one host see {} GPU{}, so some share one unless the launcher shows each its own: start at most "
        "one learner for each GPU",
        learners, gpus, gpus == 1 ? "" : "s");
  }
  if (warning.empty()) return;
  if (launched_rank() == 0) {
    c.warnings.push_back(warning);
  } else if (launched_rank_on_host() == 0) {
    print_warning(warning);
  }
}

void choose_gpu(RunConfiguration& c, const ModeDescriptor& mode, bool starts_ranks) {
  const LocalRank rank = local_rank_of(c, mode);
  if (!c.gpu_number && rank.count == 1) return;
  const int gpus = count_visible_gpus();
  // The checks that follow say why there is none.
  if (gpus == 0) return;
  if (c.gpu_number && *c.gpu_number >= gpus) {
    throw UsageError(
        fmt::format("--device cuda:{}: the last GPU that this process sees is cuda:{}; prl list shows them",
                    *c.gpu_number, gpus - 1));
  }
  if (starts_ranks) return;
  warn_of_sharing(c, rank.count, gpus);
  c.gpu_number = c.gpu_number.value_or(rank.index % gpus);
  show_only_gpu(*c.gpu_number);
}

void require_kernels_on_gpu() {
  const CudaDeviceAnswer answer = find_cuda_device();
  if (!answer.device) throw DeviceError(answer.reason + "; --gpu-kernels host runs the same code on the CPU");
}

std::string why_no_visible_gpu() { return ask_cuda_driver().reason; }

// A module's interpreter has a PyTorch of its own, and checks that by itself.
void require_learner_on_gpu(const RunConfiguration& c, bool forks_later) {
  const auto question = c.network.module != nullptr ? why_no_visible_gpu : why_no_torch_gpu;
  const std::string obstacle = forks_later ? answer_of_child("the learner", kGpuAnswerLimit, question) : question();
  if (obstacle.empty()) return;
  const char* const remedy =
      c.checkpoint.resume.empty() ? "" : "; to resume a GPU's checkpoint on the CPU, give --device cpu";
  throw DeviceError("--device cuda: " + obstacle + remedy);
}

}  // namespace

bool learns_in_this_rank(const RunConfiguration& c) {
  if (launched_rank() == 0) return c.spawn.place.empty();
  const ModeDescriptor& mode = c.mode;
  return !mode.central_learner && launched_rank() < mode.ranks - mode.serving_ranks;
}

void take_gpu(RunConfiguration& c) {
  const ModeDescriptor& mode = c.mode;
  if (!learns_in_this_rank(c)) return;
  // A missing library is then reported once, before any worker starts.
  if (c.network.device == Device::kEmulated && c.network.module == nullptr) torch_library();
  if (!mode.needs_gpu && c.network.device != Device::kCuda) return;
  const bool starts_ranks = mode.uses_mpi && !c.spawn.actors && launched_ranks() == 0;
  choose_gpu(c, mode, starts_ranks);
  if (mode.needs_gpu) {
    require_kernels_on_gpu();
  } else {
    require_learner_on_gpu(c, mode.forks_workers || starts_ranks);
  }
}

std::string variable_of_trial(int worker, int workers) {
  return fmt::format("{}={} {}", kTrialPlace, launched_rank_on_host() * workers + worker,
                     ranks_on_this_host() * workers);
}

}  // namespace prl
