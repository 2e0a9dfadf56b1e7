#include <unistd.h>

#include <cmath>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "benchmarks/micro/support/harness.hpp"
#include "tests/support/catch2.hpp"

namespace {

void ten_milliseconds(benchmark::State& state) {
  while (state.KeepRunning()) state.SetIterationTime(0.01);
  prl::set_rate(state, "steps/s", static_cast<double>(state.iterations()));
}

BENCHMARK(ten_milliseconds)->Threads(4)->Iterations(3)->Repetitions(2)->UseManualTime();

}  // namespace

TEST_CASE("four threads with steps of 10 ms make 400 steps/s in every version of Google Benchmark") {
  const std::string file = std::filesystem::temp_directory_path() / ("prl-timing-" + std::to_string(getpid()));
  std::string flag = "--benchmark_out=" + file;
  std::string name = "test";
  std::array<char*, 3> arguments = {name.data(), flag.data(), nullptr};
  REQUIRE(prl::run_benchmarks(2, arguments.data()) == 0);
  const auto rows = nlohmann::json::parse(std::ifstream(file)).at("benchmarks");
  std::filesystem::remove(file);
  for (const auto& row : {rows.at(0), rows.at(2)}) {  // a repetition and the mean
    CHECK(std::abs(row.at("real_time").get<double>() - 2.5e6) < 1.0);
    CHECK(std::abs(row.at("steps/s").get<double>() - 400.0) < 1e-6);
  }
}
