// Proximal policy optimisation (PPO) with generalised advantage estimation (GAE):
//
//   delta_t = r_t + gamma V(s_{t+1}) - V(s_t),   A_t = delta_t + gamma lambda A_{t+1},   R_t = A_t + V(s_t)
//   L = mean[ -min(q A, clip(q, 1 - eps, 1 + eps) A) + c (V - R)^2 ],   q = pi(a|s) / pi_old(a|s)
//
// Source: Schulman et al., "Proximal policy optimization algorithms" (2017), equations 7, 9 and 11.
// The settings are those of `prl train --env Pendulum-v1 --preset d4-faithful --value-hidden 256`.
#include "ppo.hpp"

#include <torch/torch.h>

#include <stdexcept>

using torch::Tensor;

constexpr int kEpochs = 10;
constexpr int kMinibatch = 64;
constexpr double kLearningRate = 3e-4;
constexpr double kGamma = 0.99;
constexpr double kLambda = 0.95;
constexpr double kClip = 0.2;
constexpr double kValueCoefficient = 0.5;
constexpr double kMaxGradientNorm = 0.5;

// A Gaussian policy and a value function, which share two layers.
struct Network : torch::nn::Module {
  Tensor log_deviation = register_parameter("log_deviation", torch::zeros(1));
  torch::nn::Linear first = register_module("first", torch::nn::Linear(3, kWidth));
  torch::nn::Linear second = register_module("second", torch::nn::Linear(kWidth, kWidth));
  torch::nn::Linear mean = register_module("mean", torch::nn::Linear(kWidth, 1));
  torch::nn::Linear value_hidden = register_module("value_hidden", torch::nn::Linear(kWidth, kWidth));
  torch::nn::Linear value_head = register_module("value_head", torch::nn::Linear(kWidth, 1));

  Tensor features(const Tensor& observations) { return second(first(observations).relu_()).relu_(); }
  Tensor value(const Tensor& features) { return value_head(value_hidden(features).relu_()).squeeze(-1); }

  // This omits the Gaussian's constant term, which cancels in PPO's ratio.
  Tensor log_probability(const Tensor& features, const Tensor& actions) {
    const Tensor noise = (actions - mean(features).squeeze(-1)) / log_deviation.exp();
    return -0.5 * noise.square() - log_deviation;
  }

  // The small gain of the mean makes the first policy nearly the same in all states.
  void initialise() {
    const double relu_gain = std::sqrt(2.0);
    for (const auto& [layer, gain] : {std::pair{first, relu_gain},
                                      {second, relu_gain},
                                      {mean, 0.01},
                                      {value_hidden, relu_gain},
                                      {value_head, 1.0}}) {
      torch::nn::init::orthogonal_(layer->weight, gain);
      torch::nn::init::zeros_(layer->bias);
    }
  }
};

Policy::Policy() {
  // The workers are the parallelism. LibTorch's own threads would compete with them, and would not survive a fork.
  torch::set_num_threads(1);
  network_ = std::make_shared<Network>();
}

void Policy::load(std::span<const float> weights) {
  at::init_num_threads();  // Each thread that collects has to take over that limit.
  for (const Tensor& parameter : network_->parameters()) {
    const auto count = static_cast<std::size_t>(parameter.numel());
    std::ranges::copy(weights.first(count), parameter.data_ptr<float>());
    weights = weights.subspan(count);
  }
}

float Policy::act(Observation observation, float noise) const {
  const torch::InferenceMode without_autograd;
  // A matrix product may round differently at another address. The clone is aligned alike in every worker.
  const Tensor input = torch::from_blob(observation.data(), {1, 3}).clone();
  const auto mean = network_->mean(network_->features(input)).item<float>();
  return mean + std::exp(network_->log_deviation.item<float>()) * noise;
}

struct Learner::State {
  torch::Device device = torch::kCPU;
  Network network;
  torch::optim::Adam adam{network.parameters(), torch::optim::AdamOptions(kLearningRate).eps(1e-5)};
  // reward_scale() keeps each environment's discounted return here, and the sums for the variance of all returns.
  std::array<double, kEnvironments> discounted_return{};
  double count = 0.0;
  double sum = 0.0;
  double square_sum = 0.0;

  // Returns the deviation of the discounted return. Rewards are divided by it, which keeps the values near 1.
  double reward_scale(std::span<const Step> rollout) {
    const std::size_t steps = rollout.size() / kEnvironments;
    for (std::size_t index = 0; index < rollout.size(); ++index) {
      double& value = discounted_return[index / steps];
      value = kGamma * value + static_cast<double>(rollout[index].reward);
      count += 1;
      sum += value;
      square_sum += value * value;
      if (rollout[index].is_last == 1) value = 0;
    }
    return std::sqrt(square_sum / count - std::pow(sum / count, 2) + 1e-8);
  }

  void take_gradient_step(const Tensor& observations, const Tensor& actions, const Tensor& old_log_probabilities,
                          const Tensor& raw_advantages, const Tensor& returns) {
    const Tensor features = network.features(observations);
    const Tensor advantages = (raw_advantages - raw_advantages.mean()) / (raw_advantages.std() + 1e-8);
    const Tensor ratio = (network.log_probability(features, actions) - old_log_probabilities).exp();
    // Clipping removes the gain of moving the policy far from the one that collected the data.
    const Tensor clipped = ratio.clamp(1 - kClip, 1 + kClip);
    const Tensor policy_loss = -torch::min(ratio * advantages, clipped * advantages).mean();
    const Tensor value_loss = torch::mse_loss(network.value(features), returns);
    adam.zero_grad();
    (policy_loss + kValueCoefficient * value_loss).backward();
    torch::nn::utils::clip_grad_norm_(network.parameters(), kMaxGradientNorm);
    adam.step();
  }
};

Learner::Learner(int seed, bool on_gpu) : state_(std::make_shared<State>()) {
  if (on_gpu && !torch::cuda::is_available()) {
    throw std::runtime_error("LibTorch finds no CUDA device; choose another --mode, or see docs/hardware.md");
  }
  torch::manual_seed(static_cast<std::uint64_t>(seed));
  state_->network.initialise();
  if (on_gpu) state_->device = torch::kCUDA;
  state_->network.to(state_->device);
}

void Learner::update(std::span<const Step> rollout) {
  Network& network = state_->network;
  // The rollout becomes a table with a row for each step, whose columns are the members of Step.
  Tensor table = torch::empty({std::ssize(rollout), sizeof(Step) / sizeof(float)});
  std::memcpy(table.data_ptr(), rollout.data(), rollout.size_bytes());
  table = table.to(state_->device);
  const std::vector<Tensor> columns = table.split_with_sizes({3, 1, 1, 3, 1}, 1);
  const Tensor observations = columns[0].contiguous();
  const Tensor actions = columns[1].flatten();
  const Tensor rewards = (columns[2].flatten() / state_->reward_scale(rollout)).clamp(-10, 10);
  const Tensor goes_on = 1 - columns[4].reshape({kEnvironments, -1});

  // The network still has the weights that collected the rollout, so workers need not send values or probabilities.
  torch::GradMode::set_enabled(false);
  const Tensor features = network.features(observations);
  const Tensor old_log_probabilities = network.log_probability(features, actions);
  const Tensor values = network.value(features);
  // An episode of Pendulum only ever runs out of time, so its last step has a next value too.
  const Tensor next_values = network.value(network.features(columns[3]));
  const Tensor advantages = rewards + kGamma * next_values - values;
  const Tensor by_environment = advantages.view({kEnvironments, -1});
  for (std::int64_t t = by_environment.size(1) - 2; t >= 0; --t) {
    by_environment.select(1, t) += kGamma * kLambda * goes_on.select(1, t) * by_environment.select(1, t + 1);
  }
  const Tensor returns = advantages + values;
  torch::GradMode::set_enabled(true);

  // Adam's averages for inactive units decay into denormal numbers, on which a CPU is slow.
  at::globalContext().setFlushDenormal(true);
  for (int epoch = 0; epoch < kEpochs; ++epoch) {
    const Tensor order = torch::randperm(table.size(0), torch::kInt64).to(state_->device);
    for (const Tensor& rows : order.split(kMinibatch)) {
      const auto batch = [&rows](const Tensor& all) { return all.index_select(0, rows); };
      state_->take_gradient_step(batch(observations), batch(actions), batch(old_log_probabilities), batch(advantages),
                                 batch(returns));
    }
  }
  at::globalContext().setFlushDenormal(false);
}

std::vector<float> Learner::weights() const {
  const Tensor flat = torch::nn::utils::parameters_to_vector(state_->network.parameters()).detach().cpu();
  return {flat.data_ptr<float>(), flat.data_ptr<float>() + flat.numel()};
}
