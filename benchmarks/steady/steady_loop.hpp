// The hot loops at the sizes at which they are counted and not timed: allocations, of which there must be none once a
// loop is warm, and instructions. Those that Google Benchmark times as well are defined in benchmarks/loops/.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace prl {

// The length of the counted gradients and parameters.
inline constexpr std::size_t kCountedFloats = 10'000;

struct SteadyLoop {
  std::string name;              // as Google Benchmark's names are made, subject first
  std::function<void()> once;    // one iteration; owns what it works on
  bool several_threads = false;  // then its instructions depend on who waits for whom, and are not counted
};

// An iteration is the once() of a Loop that is made of `arguments`.
template <typename Loop, typename... Arguments>
SteadyLoop serial_loop(const std::string& name, Arguments&&... arguments) {
  const auto loop = std::make_shared<Loop>(std::forward<Arguments>(arguments)...);
  return {name, [loop] { loop->once(); }};
}

// The same for a Loop that waits for other threads or ranks.
template <typename Loop, typename... Arguments>
SteadyLoop parallel_loop(const std::string& name, Arguments&&... arguments) {
  SteadyLoop loop = serial_loop<Loop>(name, std::forward<Arguments>(arguments)...);
  loop.several_threads = true;
  return loop;
}

// Valgrind emulates each fused multiply-add, so the presets' whole updates would take it minutes.
enum class Updates { kWhole, kBrief };

// Making a loop allocates; calling it should not.
std::vector<SteadyLoop> serial_loops();
std::vector<SteadyLoop> learning_loops(Updates updates);
std::vector<SteadyLoop> thread_loops();  // each has threads of its own, which wait between iterations

// Of an MPI job of two ranks, which all take every iteration.
class MpiSession;
std::vector<SteadyLoop> rank_loops(MpiSession& session);

}  // namespace prl
