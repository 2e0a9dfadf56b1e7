// The counted loops of one thread, apart from whole learning phases.
#include <memory>
#include <string>

#include "algorithms/tabular/transition_source.hpp"
#include "benchmarks/loops/codecs.hpp"
#include "benchmarks/loops/inference.hpp"
#include "benchmarks/loops/made_up_trajectory.hpp"
#include "benchmarks/loops/optimiser_step.hpp"
#include "benchmarks/loops/random_steps.hpp"
#include "benchmarks/loops/replay.hpp"
#include "benchmarks/loops/tables.hpp"
#include "benchmarks/steady/steady_loop.hpp"
#include "envs/acrobot.hpp"
#include "envs/cartpole.hpp"
#include "envs/mountain_car.hpp"
#include "envs/mountain_car_continuous.hpp"
#include "envs/pendulum.hpp"

namespace prl {
namespace {

template <Environment E>
SteadyLoop stepping() {
  return serial_loop<RandomStepLoop<E, 1>>("environment/step/" + std::string(E::kName), 0, 64);
}

template <typename Loop>
SteadyLoop coding(const std::string& codec) {
  const auto loop = std::make_shared<Loop>(parse_codec(codec), kCountedFloats, 1);
  const auto once = [loop] {
    loop->encode();
    loop->decode();
  };
  return {"codecs/" + codec, once};
}

const TransitionTable& small_table() {
  static const TransitionTable table = random_table(256);
  return table;
}

template <typename Cells>
SteadyLoop updating(const std::string& cells) {
  using Source = ModelSource<TransitionTable>;
  const auto loop = std::make_shared<TableUpdateLoop<Source, Cells>>(small_table(), Source(small_table(), 1));
  return {"tabular/update/" + cells, [loop, next = std::uint64_t{0}]() mutable { loop->update(next++); }};
}

}  // namespace

std::vector<SteadyLoop> serial_loops() {
  const auto trajectory = std::make_shared<MadeUpTrajectory>(1024);
  const auto uniform = std::make_shared<FullReplay>(1000, false);
  const auto prioritised = std::make_shared<FullReplay>(1000, true);
  const auto batch = std::make_shared<DrawnBatch>(32);
  const TabularAgentSetting agent = agent_setting(TabularRule::kQLearning, 100);
  std::vector<SteadyLoop> loops = {stepping<CartPole<float>>(),
                                   stepping<Acrobot<float>>(),
                                   stepping<MountainCar<float>>(),
                                   stepping<MountainCarContinuous<float>>(),
                                   stepping<Pendulum<float>>(),
                                   serial_loop<InferenceLoop>("policy/forward/sb3/batch:1", "sb3", 1),
                                   serial_loop<InferenceLoop>("policy/forward/sb3/batch:16", "sb3", 16),
                                   {"returns/gae", [trajectory] { trajectory->compute_gae(); }},
                                   {"returns/vtrace", [trajectory] { trajectory->compute_vtrace(); }},
                                   {"returns/discounted", [trajectory] { trajectory->compute_discounted(); }},
                                   serial_loop<OptimiserLoop>("step/adam", OptimiserKind::kAdam, kCountedFloats),
                                   serial_loop<OptimiserLoop>("step/rmsprop", OptimiserKind::kRmsProp, kCountedFloats),
                                   {"replay/add", [prioritised] { prioritised->add(); }},
                                   {"replay/sample/uniform", [uniform, batch] { uniform->sample(*batch); }},
                                   {"replay/sample/prioritised", [prioritised, batch] { prioritised->sample(*batch); }},
                                   {"replay/feedback", [prioritised, batch] { prioritised->feed_back(batch->slots); }},
                                   coding<PowerSgdLoop>("power-sgd:4"),
                                   updating<PlainCells>("plain"),
                                   updating<RelaxedCells>("relaxed"),
                                   serial_loop<TableAgentLoop<RelaxedCells>>("tabular/agent", small_table(), agent)};
  for (const std::string& codec : codec_examples()) {
    if (!parse_codec(codec).sums_factors()) loops.push_back(coding<CodecLoop>(codec));
  }
  return loops;
}

}  // namespace prl
