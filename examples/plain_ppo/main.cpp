// PPO on Pendulum in five modes, with LibTorch, oneTBB and MPI, and without any code of prl.
// examples/README.md shows how to run it.
#include <fmt/format.h>
#include <mpi.h>

#include <CLI/CLI.hpp>
#include <string_view>

#include "training.hpp"

// Prints a line for each round, and the digest after the last one.
struct Report {
  int last_round = 0;
  int number = 0;
  std::array<double, kEnvironments> running_returns{};

  void operator()(const Round& round) {
    double sum = 0.0;
    int episodes = 0;
    for (std::size_t index = 0; index < round.rollout.size(); ++index) {
      double& running_return = running_returns[index / kRolloutSteps];
      running_return += static_cast<double>(round.rollout[index].reward);
      if (round.rollout[index].is_last == 0) continue;
      sum += std::exchange(running_return, 0.0);
      ++episodes;
    }
    // An episode is longer than a rollout, so in some rounds none ends.
    const std::string mean_return = episodes > 0 ? fmt::format("{:.1f}", sum / episodes) : "-";
    if (number == 0) fmt::print("round  mean return  collecting, s  learning, s  communicating, s\n");
    ++number;
    fmt::print("{:5}  {:>11}  {:13.3f}  {:11.3f}  {:16.6f}\n", number, mean_return, round.collecting_seconds,
               round.learning_seconds, round.communicating_seconds);
    if (number == last_round) {
      const std::string_view bytes(reinterpret_cast<const char*>(round.weights.data()), round.weights.size_bytes());
      fmt::print("digest of the weights: {:016x}\n", std::hash<std::string_view>()(bytes));
    }
    std::fflush(stdout);
  }
};

void run_as_rank(Settings settings, bool has_workers_option) {
  MPI_Init(nullptr, nullptr);
  int ranks = 0;
  MPI_Comm_size(MPI_COMM_WORLD, &ranks);
  const bool ranks_fit = ranks <= kEnvironments && (!has_workers_option || ranks == settings.workers);
  settings.workers = ranks;
  if (ranks_fit) train_with_mpi(settings);
  MPI_Finalize();
  if (!ranks_fit) throw std::invalid_argument("start mpirun -n N with one rank for each worker, and at most 16");
}

int main(int argc, char** argv) try {
  Settings settings;
  std::string mode = "serial";
  double step_milliseconds = 0.0;
  double step_cpu_milliseconds = 0.0;
  CLI::App app("Trains PPO on Pendulum. All modes on the CPU end with the same weights.");
  app.option_defaults()->always_capture_default();
  app.add_option("--mode", mode, "where the workers run; gpu has threads, and learns on a CUDA device")
      ->check(CLI::IsMember({"serial", "threads", "processes", "mpi", "gpu"}));
  app.add_option("--workers", settings.workers, "rollout workers")->check(CLI::Range(1, kEnvironments));
  app.add_option("--rounds", settings.rounds, "rounds of 2,048 steps")->check(CLI::Range(1, 1'000'000));
  app.add_option("--seed", settings.seed, "seeds the weights and the environments");
  app.add_option("--step-ms", step_milliseconds, "milliseconds that each step sleeps")->check(CLI::Range(0.0, 1e3));
  app.add_option("--step-cpu-ms", step_cpu_milliseconds, "milliseconds that each step computes")
      ->check(CLI::Range(0.0, 1e3));
  CLI11_PARSE(app, argc, argv);
  if (std::isnan(step_milliseconds)) throw std::invalid_argument("--step-ms needs a number");
  if (std::isnan(step_cpu_milliseconds)) throw std::invalid_argument("--step-cpu-ms needs a number");
  if (mode == "serial" && settings.workers > 1) throw std::invalid_argument("several workers need another --mode");
  const bool is_rank = std::getenv("OMPI_COMM_WORLD_SIZE") != nullptr || std::getenv("PMI_SIZE") != nullptr;
  if (is_rank && mode != "mpi") throw std::invalid_argument("under mpirun, give --mode mpi");
  settings.step_seconds = step_milliseconds / 1000;
  settings.step_cpu_seconds = step_cpu_milliseconds / 1000;
  settings.learns_on_gpu = mode == "gpu";
  settings.after_round = Report{.last_round = settings.rounds};

  if (mode == "serial") train_serially(settings);
  if (mode == "threads" || mode == "gpu") train_with_threads(settings);
  if (mode == "processes") train_with_processes(settings);
  if (mode == "mpi") run_as_rank(settings, app.count("--workers") > 0);
  return 0;
} catch (const std::exception& error) {
  std::fprintf(stderr, "plain_ppo: %s\n", error.what());
  return 1;
}
