// What the hot kernels compute, as JSON: {"kernels": {NAME: {"digest": "...", "values": [...]}}}. Compiled once for each
// level of the processor (tests/CMakeLists.txt); tests/cli/modes/test_processor_levels.py holds the results against each
// other. Exit status: 0, 3 where the processor is not of the level.
#include <algorithm>
#include <array>
#include <cstdio>
#include <span>
#include <string>
#include <string_view>

#include "algorithms/networks/flat_network.hpp"
#include "algorithms/optimisers/adam.hpp"
#include "core/learner.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/numerics/lanes.hpp"
#include "core/numerics/matrix_product.hpp"
#include "core/numerics/random.hpp"
#include "core/policies/policy_kernel.hpp"
#include "core/stepping/vector_env.hpp"
#include "envs/acrobot.hpp"
#include "envs/cartpole.hpp"
#include "envs/mountain_car.hpp"
#include "envs/mountain_car_continuous.hpp"
#include "envs/pendulum.hpp"
#include "parallel/transport/codec/half_codec.hpp"

namespace prl {
namespace {

#if defined(PRL_KERNEL_LEVEL)
constexpr std::string_view kLevel = PRL_KERNEL_LEVEL;
static_assert((kLaneCount == 16) == (kLevel == "x86-64-v4") && (kLaneCount == 8) == (kLevel == "x86-64-v3"),
              "compiled for another level than its own");
#endif

// One line of all kernels' object.
void print(std::string_view name, std::span<const float> results) {
  static const char* separator = "";
  std::uint64_t digest = 14695981039346656037u;  // FNV-1a
  for (const std::byte byte : std::as_bytes(results))
    digest = (digest ^ std::to_integer<unsigned>(byte)) * 1099511628211u;
  std::printf("%s\n\"%.*s\": {\"digest\": \"%016llx\", \"values\": [", separator, static_cast<int>(name.size()),
              name.data(), static_cast<unsigned long long>(digest));
  const std::size_t shown = std::min<std::size_t>(results.size(), 400);
  for (std::size_t i = 0; i < shown; ++i) std::printf("%s%.9g", i == 0 ? "" : ", ", static_cast<double>(results[i]));
  std::printf("]}");
  separator = ",";
}

AlignedBuffer<float> random_floats(std::size_t count, std::uint32_t stream) {
  AlignedBuffer<float> floats(count);
  Rng rng(1, RandomPurpose::kAction, stream, 0);
  for (float& x : floats.span()) x = rng.uniform(-1.0F, 1.0F);
  return floats;
}

// `rows` x `depth` times `depth` x `columns`.
void multiply_matrices(int rows, int depth, int columns) {
  const auto size = [](int height, int width) {
    return static_cast<std::size_t>(height) * static_cast<std::size_t>(width);
  };
  const AlignedBuffer<float> a = random_floats(size(rows, depth), 1);
  const AlignedBuffer<float> b = random_floats(size(depth, columns), 2);
  const AlignedBuffer<float> bias = random_floats(size(1, columns), 3);
  AlignedBuffer<float> c(size(rows, columns));
  MatrixProduct product;
  product.rows = rows;
  product.columns = columns;
  product.depth = depth;
  product.a = a.data();
  product.a_row_stride = depth;
  product.a_depth_stride = 1;
  product.b = b.data();
  product.b_stride = columns;
  product.bias = bias.data();
  product.c = c.data();
  product.c_stride = columns;
  multiply(product);
  print("product " + std::to_string(rows) + "x" + std::to_string(depth) + "x" + std::to_string(columns), c.span());
}

constexpr int kRows = 37;

NetworkLayout network_of(int width, Activation activation) {
  NetworkSpec spec;
  spec.observation_size = 3;
  spec.head_size = 1;
  spec.hidden = {width, width};
  spec.activation = activation;
  return NetworkLayout(spec);
}

void apply_policy(std::string_view name, int width, Activation activation) {
  const NetworkLayout layout = network_of(width, activation);
  const AlignedBuffer<float> parameters = random_floats(layout.parameter_count, 4);
  const AlignedBuffer<float> observations = random_floats(kRows * 3, 5);
  AlignedBuffer<float> outputs(2 * kRows);
  PolicyKernel kernel(layout, kRows);
  kernel.forward(parameters.data(), observations.data(), kRows, outputs.data(), outputs.data() + kRows);
  print(name, outputs.span());
}

void pass_back(std::string_view name, int width, Activation activation) {
  const NetworkLayout layout = network_of(width, activation);
  const AlignedBuffer<float> parameters = random_floats(layout.parameter_count, 4);
  const AlignedBuffer<float> observations = random_floats(kRows * 3, 5);
  const AlignedBuffer<float> derivatives = random_floats(2 * kRows, 13);
  AlignedBuffer<float> outputs(2 * kRows);
  AlignedBuffer<float> gradient(layout.parameter_count);
  FlatNetwork network(layout, kRows);
  network.forward(parameters.data(), observations.data(), kRows, outputs.data(), outputs.data() + kRows);
  network.backward(parameters.data(), derivatives.data(), derivatives.data() + kRows, gradient.span());
  print(name, gradient.span());
}

// States after a few steps of random actions; with as many environments, some are at the limit of their episode.
template <Environment E>
void step_environments() {
  constexpr int kEnvironments = 100;
  constexpr int kSteps = 40;
  VectorEnv<E> environments(1, 0, kEnvironments);
  AlignedBuffer<float> results(kEnvironments * (E::kObservationSize + 1));
  for (int t = 0; t < kSteps; ++t) {
    AlignedBuffer<float> actions(kEnvironments);
    Rng rng(1, RandomPurpose::kAction, 6, static_cast<std::uint64_t>(t));
    for (float& action : actions.span()) {
      action = E::kDiscrete ? static_cast<float>(rng.below(E::kActionCount)) : rng.uniform(-2.0F, 2.0F);
    }
    environments.step(actions.data());
    for (int i = 0; i < kEnvironments; ++i) results[static_cast<std::size_t>(i)] += environments.rewards()[i];
  }
  environments.observe(results.data() + kEnvironments);
  print(E::kName, results.span());
}

void add_squares() {
  double rest = square_sum(random_floats(5003, 14).span());
  // All bits of a double, as floats that add up to it.
  std::array<float, 3> parts{};
  for (float& part : parts) {
    part = static_cast<float>(rest);
    rest -= static_cast<double>(part);
  }
  print("square sum", parts);
}

void step_adam() {
  constexpr std::size_t kCount = 1003;
  AlignedBuffer<float> parameters = random_floats(kCount, 7);
  Adam adam(kCount, {});
  for (std::uint32_t update = 0; update < 3; ++update) {
    const AlignedBuffer<float> gradient = random_floats(kCount, 8 + update);
    adam.step({0, kCount}, parameters.span(), gradient.span(), 0.7F, 1e-2F);
    adam.finish_update();
  }
  print("adam", parameters.span());
}

void encode_halves() {
  constexpr std::size_t kCount = 1003;
  const AlignedBuffer<float> values = random_floats(kCount, 11);
  AlignedBuffer<std::byte> bytes(2 * kCount);
  AlignedBuffer<float> sum = random_floats(kCount, 12);
  HalfCodec codec(kCount);
  codec.encode(values.span(), 0, bytes.span());
  codec.decode_add(bytes.span(), 0, -1.0F, sum.span());
  print("fp16", sum.span());
}

}  // namespace
}  // namespace prl

int main() {
#if defined(PRL_KERNEL_LEVEL)
  if (!__builtin_cpu_supports(PRL_KERNEL_LEVEL)) return 3;
#endif
  std::printf("{\"kernels\": {");
  prl::multiply_matrices(5, 3, 70);
  prl::multiply_matrices(67, 130, 65);
  prl::apply_policy("policy, tanh", 64, prl::Activation::kTanh);
  prl::apply_policy("policy, relu", 96, prl::Activation::kRelu);
  prl::pass_back("backward pass, tanh", 64, prl::Activation::kTanh);
  prl::pass_back("backward pass, relu", 96, prl::Activation::kRelu);
  prl::step_environments<prl::CartPole<float>>();
  prl::step_environments<prl::Acrobot<float>>();
  prl::step_environments<prl::MountainCar<float>>();
  prl::step_environments<prl::MountainCarContinuous<float>>();
  prl::step_environments<prl::Pendulum<float>>();
  prl::add_squares();
  prl::step_adam();
  prl::encode_halves();
  std::printf("\n}}\n");
}
