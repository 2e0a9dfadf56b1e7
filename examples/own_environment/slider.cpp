// A point on a line is to be pushed to the origin. core/environment.hpp says what an environment must have.
//
//   x <- x + 0.1 clip(a, -1, 1),   reward = -x^2
#include <string_view>

#include "envs/built_in_entry.hpp"
#include "runner/program.hpp"

namespace {

struct Slider {
  using Scalar = float;
  static constexpr std::string_view kName = "Slider-v0";
  static constexpr bool kDiscrete = false;
  static constexpr int kStateSize = 1;
  static constexpr int kObservationSize = 1;
  static constexpr int kActionSize = 1;
  static constexpr int kActionCount = 0;
  static constexpr int kTimeLimit = 50;
  static constexpr bool kTerminates = false;
  static constexpr float kActionBound = 1.0F;

  struct State {
    float position;
  };

  struct Outcome {
    float reward;
    bool terminated;
  };

  static void reset(State& state, prl::Rng& rng) { state.position = rng.uniform(-1.0F, 1.0F); }

  static Outcome step(State& state, const float* action) {
    state.position += 0.1F * prl::clip(action[0], -kActionBound, kActionBound);
    return {-state.position * state.position, false};
  }

  static void observe(const State& state, float* observation) { observation[0] = state.position; }
};

}  // namespace

int main(int argc, char** argv) {
  static const prl::BuiltInEntry<Slider> slider(/*solved_return=*/-2.0);
  prl::add_environment(slider);
  return prl::run_program(argc, argv);
}
