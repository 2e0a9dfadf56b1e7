// Reads how the program was started: Google Benchmark's flags, which the library does not expose, and the MPI rank.
#pragma once

#include <benchmark/benchmark.h>

#include <cctype>
#include <cstdlib>
#include <string>
#include <vector>

namespace prl {

// The value of the last --benchmark_NAME=..., or else of the variable BENCHMARK_NAME. Empty if neither is given.
inline std::string benchmark_flag(const std::vector<std::string>& arguments, const std::string& name) {
  std::string variable = "BENCHMARK_";
  for (const char letter : name) variable += static_cast<char>(std::toupper(letter));
  const char* preset = std::getenv(variable.c_str());
  std::string value = preset != nullptr ? preset : "";
  const std::string prefix = "--benchmark_" + name + "=";
  for (const std::string& argument : arguments) {
    if (argument.starts_with(prefix)) value = argument.substr(prefix.size());
  }
  return value;
}

// The minimum-time flag as this version of the library spells it. Versions before 1.8 refuse the suffix 's'. Later ones
// warn without it, and Open MPI 5 mixes that warning into the results on standard output.
template <typename State = benchmark::State>
std::string min_time_flag(const std::vector<std::string>& arguments) {
  constexpr bool kWantsUnit = requires(State & state) { state.skipped(); };
  std::string value = benchmark_flag(arguments, "min_time");
  if (value.empty()) value = "0.5";  // the library's default
  if (value.ends_with('s')) value.pop_back();
  if (kWantsUnit && !value.ends_with('x')) value += 's';
  return "--benchmark_min_time=" + value;
}

// Whether this is MPI rank 0, or runs without a launcher. It reads variables, since most programs do not link MPI.
inline bool is_first_rank() {
  for (const char* name : {"OMPI_COMM_WORLD_RANK", "PMI_RANK", "MV2_COMM_WORLD_RANK", "PMIX_RANK"}) {
    if (const char* rank = std::getenv(name)) return std::string(rank) == "0";
  }
  return true;
}

}  // namespace prl
