// The Nature CNN and the replay of images, at Pong's sizes.
//
//   image/forward/rows|whole/batch:B   inference; the two names are the same work
//   image/gradient/batch:B             the forward and the backward pass
//   image/gradient/dict/batch:32       the same for two such images and a vector
//   image/replay/add                   a transition with one new frame, into a full replay
//   image/replay/sample/batch:32       a batch drawn and gathered
#include <algorithm>
#include <cmath>
#include <cstring>
#include <numeric>
#include <string>
#include <vector>

#include "algorithms/networks/backpropagation.hpp"
#include "algorithms/networks/initialisation.hpp"
#include "algorithms/replay/replay_buffer.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "core/learner.hpp"
#include "core/policies/policy_kernel.hpp"

namespace prl {
namespace {

constexpr int kFrameFloats = 84 * 84 / 4;
constexpr int kCapacity = 20'000;
constexpr int kBatch = 32;

NetworkSpec pong_network() {
  return {.observation_size = 4 * kFrameFloats,
          .head_size = 6,
          .action_kind = ActionKind::kDiscrete,
          .hidden = {512},
          .activation = Activation::kRelu,
          .uniform_initialisation = true,
          .image = {.shape = {4, 84, 84}, .stack = 4}};
}

NetworkSpec dict_network() {
  NetworkSpec spec = pong_network();
  spec.image.nested = true;
  spec.further_images = {spec.image};
  spec.observation_size = 2 * spec.observation_size + 16;
  return spec;
}

AlignedBuffer<float> random_frames(int count) {
  AlignedBuffer<float> frames(area(count, kFrameFloats));
  Rng rng(1, RandomPurpose::kReset, 0, 0);
  std::generate_n(NetworkLayout(pong_network()).fields.images.front().of(frames.data()), frames.size() * sizeof(float),
                  [&rng] { return static_cast<std::uint8_t>(rng.next_word()); });
  return frames;
}

struct Pass {
  explicit Pass(int rows, const NetworkSpec& spec = pong_network())
      : layout(spec),
        images(random_frames(spec.observation_size * rows / kFrameFloats + 1)),
        heads(area(rows, layout.spec.head_size)),
        values(area(rows, 1)) {
    for (int row = 0; row < rows; ++row)
      std::fill_n(layout.fields.vector.of(images.data(), row), spec.vector_size(), 0.5F);
    initialise_parameters(layout, 1, parameters.span());
  }

  NetworkLayout layout;
  AlignedBuffer<float> parameters{layout.parameter_count};
  AlignedBuffer<float> images;
  AlignedBuffer<float> heads;
  AlignedBuffer<float> values;
};

void forward(benchmark::State& state, Batching batching, int rows) {
  Pass pass(rows);
  PolicyKernel kernel(pass.layout, rows, batching);
  const auto run = [&] {
    kernel.forward(pass.parameters.data(), pass.images.data(), rows, pass.heads.data(), pass.values.data());
  };
  run();
  while (state.KeepRunning()) run();
  set_rate(state, "images/s", static_cast<double>(state.iterations()) * rows);
  require(state, {.flops = rows * forward_flops(pass.layout)});
}

// The loss is half the sum of the squared outputs. Scaling all parameters must change it as the gradient predicts.
bool predicts_the_loss(DifferentiableNetwork& network, Pass& pass, int rows, std::span<const float> gradient) {
  constexpr float kScale = 1.001F;
  const auto loss = [&] {
    network.forward(pass.parameters.data(), pass.images.data(), rows, pass.heads.data(), pass.values.data());
    return (square_sum(pass.heads.span()) + square_sum(pass.values.span())) / 2;
  };
  const double before = loss();
  const double change =
      (kScale - 1) * std::inner_product(gradient.begin(), gradient.end(), pass.parameters.data(), 0.0);
  for (float& parameter : pass.parameters.span()) parameter *= kScale;
  return std::abs((loss() - before) / change - 1) < 0.02;
}

void gradient(benchmark::State& state, int rows, const NetworkSpec& spec) {
  Pass pass(rows, spec);
  const auto network = make_network(Backpropagation::kFlat, pass.layout, rows);
  AlignedBuffer<float> sum(pass.layout.parameter_count);
  const auto run = [&] {
    network->forward(pass.parameters.data(), pass.images.data(), rows, pass.heads.data(), pass.values.data());
    network->backward(pass.parameters.data(), pass.heads.data(), pass.values.data(), sum.span());
  };
  run();
  std::ranges::fill(sum.span(), 0.0F);
  while (state.KeepRunning()) run();
  if (!predicts_the_loss(*network, pass, rows, sum.span())) state.SkipWithError("the gradient is wrong");
  set_rate(state, "images/s", static_cast<double>(state.iterations()) * rows);
  require(state, {.flops = rows * gradient_flops(pass.layout)});
}

class FullReplay {
 public:
  FullReplay() {
    for (int i = 0; i < kCapacity; ++i) add();
  }

  // Both observations are windows of the same five frames. A counter makes the last of them new.
  void add() {
    std::memmove(frames_.data(), frames_.data() + kFrameFloats, sizeof(float) * area(4, kFrameFloats));
    ++steps_;
    std::memcpy(frames_.data() + area(4, kFrameFloats), &steps_, sizeof(steps_));
    const float action = 0.0F;
    replay_.add({frames_.data(), &action, 0.0F, 0.99F, frames_.data() + kFrameFloats});
  }

  const ReplayBuffer& replay() const { return replay_; }

 private:
  ReplayBuffer replay_{pong_network(), kCapacity};
  AlignedBuffer<float> frames_ = random_frames(5);
  std::uint64_t steps_ = 0;
};

FullReplay& full_replay() {
  static FullReplay kept;
  return kept;
}

constexpr double kFrameBytes = sizeof(float) * kFrameFloats;

void add(benchmark::State& state) {
  FullReplay& full = full_replay();
  while (state.KeepRunning()) full.add();
  set_rate(state, "adds/s", static_cast<double>(state.iterations()));
  require(state, {.written_bytes = kFrameBytes, .span_bytes = kFrameBytes * kCapacity});
}

void sample(benchmark::State& state) {
  const ReplayBuffer& replay = full_replay().replay();
  TransitionColumns batch(pong_network(), kBatch);
  std::vector<int> slots(kBatch);
  Rng rng(1, RandomPurpose::kReplay, 0, 0);
  while (state.KeepRunning()) {
    replay.sample(rng, slots);
    replay.gather(slots, batch);
    benchmark::ClobberMemory();
  }
  set_rate(state, "samples/s", static_cast<double>(state.iterations()) * kBatch);
  require(state, {.read_bytes = 5 * kFrameBytes * kBatch, .span_bytes = kFrameBytes * kCapacity});
}

void register_all() {
  for (const int rows : {1, 8, 32}) {
    const std::string batch = "/batch:" + std::to_string(rows);
    benchmark::RegisterBenchmark(("image/forward/rows" + batch).c_str(), forward, Batching::kIndependentRows, rows);
    benchmark::RegisterBenchmark(("image/forward/whole" + batch).c_str(), forward, Batching::kWholeBatch, rows);
  }
  for (const int rows : {32, 256})
    benchmark::RegisterBenchmark(("image/gradient/batch:" + std::to_string(rows)).c_str(), gradient, rows,
                                 pong_network());
  benchmark::RegisterBenchmark("image/gradient/dict/batch:32", gradient, kBatch, dict_network());
  benchmark::RegisterBenchmark("image/replay/add", add);
  benchmark::RegisterBenchmark("image/replay/sample/batch:32", sample);
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  prl::register_all();
  return prl::run_benchmarks(argc, argv);
}
