// SAC, TRPO, gSDE, multi-agent PPO, masks, images and LSTMs against LibTorch's autograd in double precision. One program, because LibTorch's
// headers take long to compile.
// clang-format off
#include <torch/torch.h>
#include "algorithms/dqn/dqn_loss.hpp"
#include "tests/support/torch_reference.hpp"
// clang-format on

#include <numbers>

#include "algorithms/sac/sac_loss.hpp"
#include "algorithms/trpo/trust_region.hpp"
#include "core/rollouts/observation_fields.hpp"
#include "envs/pendulum.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/owned_learner.hpp"

namespace {

using namespace prl;
using namespace prl::test;

using torch::Tensor;

constexpr int kRows = 37;
constexpr double kClose = 2e-4;

Tensor matrix(const float* values, int rows, int columns) { return tensor_of(values, rows, columns, torch::kFloat64); }
Tensor column(const float* values, std::size_t count) { return matrix(values, 1, static_cast<int>(count)).squeeze(0); }

Tensor part(const Tensor& theta, std::size_t offset, std::size_t count) {
  return theta.narrow(0, static_cast<std::int64_t>(offset), static_cast<std::int64_t>(count));
}

Tensor dense(const Tensor& theta, const DenseLayer& layer, const Tensor& x) {
  return x.matmul(part(theta, layer.weight_offset, layer.weight_count()).view({layer.inputs, layer.outputs})) +
         part(theta, layer.bias_offset, area(layer.outputs, 1));
}

Tensor features(const Tensor& theta, const NetworkLayout& layout, const std::vector<DenseLayer>& stack, Tensor x) {
  for (const DenseLayer& layer : stack) {
    x = dense(theta, layer, x);
    x = layout.spec.activation == Activation::kTanh ? x.tanh() : x.relu();
  }
  return x;
}

Tensor values_of(const Tensor& theta, const NetworkLayout& layout, const Tensor& x) {
  return dense(theta, layout.value_head, features(theta, layout, layout.stacks.back(), x)).squeeze(1);
}

Tensor sde_deviations(const Tensor& theta, const NetworkLayout& layout, const Tensor& f) {
  const Tensor sigma = part(theta, layout.log_std_offset, layout.log_std_count).view({f.size(1), -1}).exp();
  return (f.square().matmul(sigma.square()) + 1e-6).sqrt();
}

Tensor normal_log_density(const Tensor& x, const Tensor& mean, const Tensor& deviation) {
  return (-0.5 * ((x - mean) / deviation).square() - deviation.log() - 0.5 * std::log(2 * std::numbers::pi)).sum(1);
}

Tensor gradient_of(const Tensor& loss, const Tensor& theta, bool again = false) {
  return torch::autograd::grad({loss}, {theta}, {}, true, again).front();
}

double distance(std::span<const float> ours, const Tensor& theirs) {
  return ((column(ours.data(), ours.size()) - theirs).norm() / theirs.norm()).item<double>();
}

// A Gaussian or categorical policy at some observations.
struct Distribution {
  Distribution(const Tensor& theta, const NetworkLayout& layout, const Tensor& x)
      : discrete(layout.spec.action_kind == ActionKind::kDiscrete) {
    const Tensor f = features(theta, layout, layout.stacks.front(), x.narrow(1, 0, layout.spec.observation_size));
    heads = dense(theta, layout.policy_head, f);
    if (layout.spec.masked) heads = heads.masked_fill(x.narrow(1, -heads.size(1), heads.size(1)).eq(0), -1e30);
    deviations = layout.spec.sde ? sde_deviations(theta, layout, f.detach())
                                 : part(theta, layout.log_std_offset, layout.log_std_count).exp().unsqueeze(0);
  }

  Tensor log_probs(const Tensor& actions) const {
    if (!discrete) return normal_log_density(actions, heads, deviations);
    return heads.log_softmax(1).gather(1, actions.to(torch::kLong)).squeeze(1);
  }

  // Up to a constant.
  Tensor entropy() const {
    return discrete ? -(heads.softmax(1) * heads.log_softmax(1)).sum(1).mean() : deviations.log().sum(1).mean();
  }

  Tensor divergence_from(const Distribution& old) const {
    if (discrete) return (old.heads.softmax(1) * (old.heads.log_softmax(1) - heads.log_softmax(1))).sum(1).mean();
    const Tensor squares = old.deviations.square() + (old.heads - heads).square();
    return ((deviations / old.deviations).log() + squares / (2 * deviations.square()) - 0.5).sum(1).mean();
  }

  bool discrete;
  Tensor heads;
  Tensor deviations;
};

struct SquashedSample {
  SquashedSample(const Tensor& theta, const NetworkLayout& layout, const Tensor& x, const Tensor& noise) {
    const Tensor f = features(theta, layout, layout.stacks.front(), x);
    const Tensor heads = dense(theta, layout.policy_head, f);
    const bool sde = layout.spec.sde;
    const Tensor mean = sde ? heads.clamp(-2, 2) : heads.chunk(2, 1)[0];
    const Tensor deviation = sde ? sde_deviations(theta, layout, f) : heads.chunk(2, 1)[1].clamp(-20, 2).exp();
    const Tensor u = mean + deviation * noise;
    actions = u.tanh();
    log_probs = normal_log_density(u, mean, deviation) + 2 * u.cosh().log().sum(1);
  }

  Tensor actions;
  Tensor log_probs;
};

Tensor action_values(const Tensor& theta, const NetworkLayout& layout, const Tensor& x, const Tensor& actions) {
  std::vector<Tensor> both;
  both.reserve(layout.critics.size());
  for (const MlpLayout& critic : layout.critics)
    both.push_back(dense(theta, critic.head, features(theta, layout, critic.hidden, torch::cat({x, actions}, 1))));
  return torch::cat(both, 1);
}

RuleSetting setting_with(std::string_view rule, const std::map<std::string, float>& values) {
  RuleSetting setting = default_setting(rule);
  for (const SettingField& field : fields_of(setting)) {
    const auto given = values.find(std::string(field.name));
    if (given == values.end()) continue;
    if (auto* const* number = std::get_if<float*>(&field.value)) **number = given->second;
    if (auto* const* count = std::get_if<int*>(&field.value)) **count = static_cast<int>(given->second);
    if (auto* const* truth = std::get_if<bool*>(&field.value)) **truth = given->second != 0.0F;
  }
  return setting;
}

// One unclipped minibatch, whose advantages are one-step errors.
RuleSetting plain(std::string_view rule, float gamma, int samples) {
  return setting_with(rule, {{"gamma", gamma},
                             {"gae_lambda", 0.0F},
                             {"epochs", 1.0F},
                             {"minibatch", static_cast<float>(samples)},
                             {"clip", 1e3F},
                             {"normalise_advantages", 0.0F},
                             {"value_coefficient", 0.01F},
                             {"entropy_coefficient", 0.5F}});
}

// What the hidden layers get of `rows` observations: each image's features, and the vector.
Tensor encoded(const Tensor& theta, const NetworkLayout& layout, float* observations, int rows) {
  const Tensor words = torch::from_blob(observations, {rows, layout.spec.step_observation_size()});
  std::vector<Tensor> parts;
  auto layer = layout.convolutions.begin();
  int word = 0;
  for (const ImageShape& image : layout.spec.images()) {
    Tensor x = words.view(torch::kUInt8).narrow(1, 4L * word, static_cast<std::int64_t>(image.bytes()));
    x = x.reshape({rows, image.channels(), image.height(), image.width()}).to(torch::kFloat64) / 255;
    for (int left = layout.convolutions_of_image[parts.size()]; left > 0; --left, ++layer) {
      const DenseLayer& filters = layer->filters;
      const Tensor weights = part(theta, filters.weight_offset, filters.weight_count());
      x = torch::conv2d(x, weights.view({filters.outputs, -1, layer->kernel, layer->kernel}),
                        part(theta, filters.bias_offset, area(filters.outputs, 1)), layer->stride)
              .relu();
    }
    parts.push_back(x.flatten(1));
    word += image.words();
  }
  parts.push_back(words.narrow(1, word, layout.spec.observation_size - word).to(torch::kFloat64));
  return torch::cat(parts, 1);
}

// The features of one stack, after PyTorch's own LSTM cell where the network has one.
Tensor remembered(const Tensor& theta, const NetworkLayout& layout, std::size_t stack, const Tensor& x,
                  const TrajectoryView& steps) {
  Tensor inputs = features(theta, layout, layout.stacks[stack], x);
  if (!layout.spec.recurrent) return inputs;
  const LstmLayer& core = layout.cores[stack];
  const auto weights = [&](const DenseLayer& of) {
    return part(theta, of.weight_offset, of.weight_count()).view({of.inputs, -1}).t();
  };
  const auto bias = [&](const DenseLayer& of) { return part(theta, of.bias_offset, area(of.outputs, 1)); };
  std::vector<Tensor> state = matrix(steps.first_state + stack * area(2, core.width()), 2, core.width()).split(1);
  std::vector<Tensor> outputs;
  for (int t = 0; t < x.size(0); ++t) {
    const auto [h, c] = torch::lstm_cell(inputs.narrow(0, t, 1), state, weights(core.input), weights(core.hidden),
                                         bias(core.input), bias(core.hidden));
    outputs.push_back(h);
    const double goes_on = steps.ends[t] == 0 ? 1.0 : 0.0;
    state = {goes_on * h, goes_on * c};
  }
  return torch::cat(outputs);
}

// Random observations, states and rewards. Action t % 4 is taken, and the one after it is masked.
void fill_at_random(const NetworkLayout& layout, const TrajectoryView& steps, int count, std::uint32_t stream) {
  const NetworkSpec& spec = layout.spec;
  std::ranges::copy(random_normals(area(count, spec.step_observation_size()), stream).span(), steps.observations);
  std::ranges::copy(random_normals(area(spec.state_size(), 1), stream + 1, 0.5F).span(), steps.first_state);
  std::ranges::copy(random_normals(area(count, 1), stream + 2).span(), steps.rewards);
  for (int t = 0; t < count; ++t) {
    steps.actions[t] = static_cast<float>(t % 4);
    steps.ends[t] = (area(t, 1) + stream) % 5 == 0 ? kTerminated : 0;
    for (int k = 0; k < spec.mask_size(); ++k)
      layout.fields.mask.of(steps.observations, t)[k] = k == (t + 1) % 4 ? 0.0F : 1.0F;
  }
}

}  // namespace

TEST_CASE("With masks, images in a Dict or an LSTM, the gradients of PPO, A2C and V-trace are autograd's") {
  constexpr int kSteps = 9;
  constexpr int kEnvironments = 3;
  const std::string rule = GENERATE("ppo", "a2c", "vtrace");
  NetworkSpec spec = network_spec(3, 4, ActionKind::kDiscrete, {9, 11}, GENERATE(false, true), Activation::kTanh);
  spec.masked = true;
  spec.recurrent = GENERATE(false, true);
  const int form = GENERATE(0, 1, 2, 3);  // flat passes and autograd, and both with images
  if (form >= 2) {
    spec.image = {.shape = {2, 37, 45}, .nested = true};
    spec.further_images = {{.shape = {1, 5, 5}, .nested = true}};
    spec.observation_size += spec.image.words() + spec.further_images.front().words();
  }
  CAPTURE(rule, spec.shared_trunk, spec.recurrent, form);
  RuleSetting setting = plain(rule, 0.0F, kEnvironments * kSteps);
  for (const SettingField& field : fields_of(setting)) {
    if (field.name == "backpropagation") std::get<ChoiceField>(field.value).choose(area(form % 2, 1));
  }
  OwnedRule owned(spec, setting, {{}, kEnvironments, kSteps, kRunSeed, 1, 1});
  const NetworkLayout& layout = owned.layout();
  const Blocks blocks({.steps = kSteps,
                       .observation_size = spec.step_observation_size(),
                       .action_size = 1,
                       .cut_rows = 1,
                       .recurrent_size = spec.state_size()},
                      kEnvironments);

  const Tensor theta = column(owned.parameters(), layout.parameter_count).requires_grad_();
  Tensor loss = torch::zeros({}, torch::kFloat64);
  for (int i = 0; i < kEnvironments; ++i) {
    const TrajectoryView steps = blocks.view().trajectory(i);
    fill_at_random(layout, steps, kSteps, 3 * static_cast<std::uint32_t>(i));
    const Tensor x = encoded(theta, layout, steps.observations, kSteps);
    const Tensor illegal = matrix(steps.observations, kSteps, spec.step_observation_size()).narrow(1, -4, 4).eq(0);
    const Tensor logs = dense(theta, layout.policy_head, remembered(theta, layout, 0, x, steps))
                            .masked_fill(illegal, -1e30)
                            .log_softmax(1);
    const Tensor values =
        dense(theta, layout.value_head, remembered(theta, layout, layout.value_stack(), x, steps)).squeeze(1);
    const Tensor log_probs = logs.gather(1, matrix(steps.actions, kSteps, 1).to(torch::kLong)).squeeze(1);
    for (int t = 0; t < kSteps; ++t) {
      steps.log_probs[t] = log_probs[t].item<float>();
      steps.values[t] = values[t].item<float>();
    }
    const Tensor errors = column(steps.rewards, kSteps) - values;
    loss = loss - (errors.detach() * log_probs).sum() + 0.01 * errors.square().sum() + 0.5 * (logs.exp() * logs).sum();
  }
  owned.learner().ingest(blocks.view());
  const std::span<const float> ours = owned.summed_gradient(0);
  const Tensor theirs = gradient_of(loss / (kEnvironments * kSteps), theta);
  CHECK(distance(ours, theirs) < kClose);
  // The first layers' gradients are small beside the heads'.
  const std::size_t first = layout.stacks.front().front().bias_offset;
  CHECK(distance(ours.first(first), part(theirs, 0, first)) < 10 * kClose);
}

TEST_CASE("DQN's targets and dueling gradient leave out masked actions, as autograd's do") {
  const NetworkSpec spec = network_spec(3, 4, ActionKind::kDiscrete, {9}, true, Activation::kTanh);
  const DqnLossSetting setting{.loss = TdLoss::kSquared, .double_q = GENERATE(false, true), .dueling = true};
  auto heads = random_normals(area(kRows, 4), 1);
  const auto values = random_normals(kRows, 2);
  const auto rewards = random_normals(kRows, 3);
  const Tensor advantages = matrix(heads.data(), kRows, 4).requires_grad_();
  std::vector<float> actions(kRows);
  for (std::size_t r = 0; r < kRows; ++r) {
    actions[r] = static_cast<float>(r % 4);
    heads[4 * r + (r + 1) % 4] = kMaskedLogit;
  }
  const std::vector<float> discounts(kRows, 0.5F);
  AlignedBuffer<float> targets(kRows);
  AlignedBuffer<float> d_heads(heads.size());
  AlignedBuffer<float> d_values(kRows);
  AlignedBuffer<float> errors(kRows);
  const NetworkOutputs outputs{heads.data(), values.data()};
  td_targets(spec, setting, kRows, rewards.data(), discounts.data(), outputs, outputs, targets.data());
  dqn_loss(spec, setting, {kRows, kRows, outputs, actions.data(), targets.data()}, d_heads.data(), d_values.data(),
           errors.data());

  const Tensor legal = matrix(heads.data(), kRows, 4).isfinite();
  const Tensor q = matrix(values.data(), kRows, 1) + advantages - (advantages * legal).sum(1, true) / 3;
  const Tensor y = column(rewards.data(), kRows) + 0.5 * q.detach().masked_fill(~legal, -1e30).amax(1);
  const Tensor taken = q.gather(1, matrix(actions.data(), kRows, 1).to(torch::kLong)).squeeze(1);
  CHECK(distance(d_heads.span(), gradient_of((y - taken).square().mean(), advantages).flatten()) < kClose);
}

TEST_CASE("SAC's three gradients and its log-probabilities are autograd's, also where actions saturate") {
  NetworkSpec spec = network_spec(5, 3, ActionKind::kContinuous, {19, 33}, false, Activation::kRelu);
  spec.squashed = true;
  spec.sde = GENERATE(false, true);
  spec.action_low = {-1, -2, 0};
  spec.action_high = {1, 2, 3};
  const float shift = GENERATE(0.0F, 30.0F);
  CAPTURE(spec.sde, shift);
  const NetworkLayout layout(spec);
  auto parameters = random_normals(layout.parameter_count, 1, 0.2F);
  parameters[layout.policy_head.bias_offset] += shift;
  const auto targets = random_normals(layout.parameter_count, 2, 0.2F);
  const auto noise = random_normals(area(kRows, 3), 3);
  TransitionColumns batch(spec, kRows);
  batch.observations = random_normals(area(kRows, 5), 4);
  batch.next_observations = random_normals(area(kRows, 5), 5);
  batch.actions = random_normals(area(kRows, 3), 6, 0.4F);
  batch.rewards = random_normals(kRows, 7);
  for (std::size_t r = 0; r < kRows; ++r) batch.discounts[r] = r % 5 == 0 ? 0.0F : 0.9F;
  SacLoss loss(layout, {.batch = kRows, .temperature = 0.25F}, kRows);
  AlignedBuffer<float> of_critics(layout.parameter_count);
  AlignedBuffer<float> of_policy(layout.parameter_count);
  AlignedBuffer<float> returns(kRows);
  for (const IndexSpan rows : {IndexSpan{0, 3}, IndexSpan{3, kRows - 3}}) {
    loss.returns(parameters.data(), targets.data(), batch, noise.data(), rows, returns.data());
  }
  loss.critics(parameters.data(), batch, returns.data(), of_critics.span());
  const SacTerms terms = loss.policy(parameters.data(), batch, noise.data(), of_policy.span());

  const Tensor theta = column(parameters.data(), parameters.size()).requires_grad_();
  const Tensor log_alpha = part(theta, layout.log_temperature_offset, 1);
  const Tensor alpha = 0.25 * log_alpha.detach().exp();
  const Tensor z = matrix(noise.data(), kRows, 3);
  const Tensor x = matrix(batch.observations.data(), kRows, 5);
  const Tensor next_x = matrix(batch.next_observations.data(), kRows, 5);
  const SquashedSample next(theta.detach(), layout, next_x, z);
  const Tensor next_values =
      action_values(column(targets.data(), targets.size()), layout, next_x, next.actions).amin(1);
  const Tensor y = column(batch.rewards.data(), kRows) +
                   column(batch.discounts.data(), kRows) * (next_values - alpha * next.log_probs);
  const Tensor errors = action_values(theta, layout, x, matrix(batch.actions.data(), kRows, 3)) - y.unsqueeze(1);
  CHECK(distance(of_critics.span(), gradient_of(0.5 * errors.square().mean(0).sum(), theta)) < kClose);
  const SquashedSample now(theta, layout, x, z);
  const Tensor policy = (alpha * now.log_probs - action_values(theta.detach(), layout, x, now.actions).amin(1)).mean();
  const Tensor temperature = -(log_alpha * (now.log_probs.detach().mean() - 3)).sum();
  CHECK(distance(of_policy.span().first(layout.acting_count),
                 part(gradient_of(policy, theta), 0, layout.acting_count)) < kClose);
  CHECK(distance(of_policy.span(), gradient_of(policy + temperature, theta)) < kClose);
  CHECK(terms.entropy == Approx(-now.log_probs.mean().item<double>()).epsilon(kClose));
}

TEST_CASE("TRPO's gradient is autograd's, and its Fisher product is that with the divergence's explicit Hessian") {
  const int form = GENERATE(0, 1, 2, 3);
  const ActionKind kind = form % 3 == 0 ? ActionKind::kDiscrete : ActionKind::kContinuous;
  NetworkSpec spec = network_spec(4, 3, kind, {7, 5}, false, GENERATE(Activation::kTanh, Activation::kRelu));
  spec.sde = form == 2;
  spec.masked = form == 3;
  CAPTURE(form, describe(spec));
  const NetworkLayout layout(spec);
  const auto parameters = random_parameters(layout);
  SampleColumns samples(spec, kRows);
  samples.observations = random_normals(area(kRows, spec.sample_size()), 2);
  for (int r = 0; spec.masked && r < kRows; ++r)
    layout.fields.mask.of(samples.observations.data(), r)[(r + 1) % 3] = 0.0F;
  samples.advantages = random_normals(kRows, 3);
  const Tensor theta = column(parameters.data(), parameters.size()).requires_grad_();
  const Tensor x = matrix(samples.observations.data(), kRows, spec.sample_size());
  const Distribution old(theta.detach(), layout, x);
  const Tensor drawn = form % 3 == 0 ? torch::arange(kRows).remainder(3) : (old.heads + 0.7 * old.deviations).flatten();
  for (int i = 0; i < drawn.size(0); ++i) samples.actions[area(i, 1)] = drawn[i].item<float>();
  std::fill_n(samples.log_probs.data(), kRows, -1.5F);
  const auto surrogate = [&](const Distribution& policy) {
    const Tensor ratios = (policy.log_probs(matrix(samples.actions.data(), kRows, spec.action_size())) + 1.5).exp();
    return (ratios * column(samples.advantages.data(), kRows)).mean();
  };
  TrustRegion region(layout, samples, kRows, kRows);
  const Tensor inputs = x.narrow(1, 0, 4).to(torch::kFloat32).contiguous();
  region.use_inputs(inputs.data_ptr<float>());
  AlignedBuffer<float> result(layout.parameter_count);
  region.gradient(parameters.data(), result.span());
  const Distribution now(theta, layout, x);
  CHECK(distance(result.span(), gradient_of(surrogate(now), theta)) < kClose);

  const Tensor slope = gradient_of(now.divergence_from(old), theta, true);
  const Tensor fisher = torch::zeros({theta.size(0), theta.size(0)}, torch::kFloat64);
  for (int i = 0; i < theta.size(0); ++i) fisher[i] = gradient_of(slope[i], theta);
  auto v = random_normals(layout.parameter_count, 5, 0.05F);
  region.fisher_product(parameters.data(), v.data(), result.span());
  CHECK(distance(result.span(), fisher.mv(column(v.data(), v.size()))) < kClose);

  for (std::size_t i = 0; i < v.size(); ++i) v[i] += parameters[i];
  const Distribution moved(column(v.data(), v.size()), layout, x);
  const TrustRegion::Trial trial = region.trial(v.data());
  CHECK(trial.divergence == Approx(moved.divergence_from(old).item<double>()).epsilon(1e-3));
  CHECK(trial.improvement == Approx((surrogate(moved) - surrogate(old)).item<double>()).epsilon(1e-3));
}

TEST_CASE("TRPO's steps stay within the KL bound and use a good part of it") {
  constexpr int kSteps = 256;
  NetworkSpec spec = network_for<Pendulum<float>>({16}, false, Activation::kTanh);
  spec.sde = GENERATE(false, true);
  // Without damping the first trial often lies beyond the larger bound.
  const float bound = GENERATE(0.01F, 0.5F);
  CAPTURE(spec.sde, bound);
  OwnedRule trpo(spec, TrpoSetting{.target_kl = bound, .cg_damping = 1e-4F}, {{2, 0, 2}, 1, kSteps, kRunSeed, 1});
  SerialRun<Pendulum<float>> run(spec, 1, kSteps);
  double largest = 0.0;
  for (int round = 0; round < 10; ++round) {
    const SegmentView& segment = run.collect(trpo.parameters());
    const Tensor x = matrix(segment.trajectory(0).observations, kSteps, 3);
    const auto policy = [&] {
      return Distribution(column(trpo.parameters(), trpo.layout().parameter_count), trpo.layout(), x);
    };
    const Distribution before = policy();
    trpo.learn(segment);
    const auto share = policy().divergence_from(before).item<double>() / static_cast<double>(bound);
    CHECK(share <= 1.001);
    largest = std::max(largest, share);
  }
  CHECK(largest > 0.5);
}

TEST_CASE("With gSDE, actors' log-probabilities and the gradients of PPO and A2C are autograd's") {
  const std::string rule = GENERATE("ppo", "a2c");
  NetworkSpec spec = network_for<Pendulum<float>>({9, 17}, GENERATE(false, true), Activation::kTanh);
  spec.sde = true;
  spec.sde_interval = 4;
  CAPTURE(rule, spec.shared_trunk);
  OwnedRule owned(spec, plain(rule, 0.0F, kRows), {{}, 1, kRows, kRunSeed, 1});
  SerialRun<Pendulum<float>> run(spec, 1, kRows);
  const SegmentView& segment = run.collect(owned.parameters());
  const TrajectoryView steps = segment.trajectory(0);
  owned.learner().ingest(segment);

  const Tensor theta = column(owned.parameters(), owned.layout().parameter_count).requires_grad_();
  const Tensor x = matrix(steps.observations, kRows, 3);
  const Distribution policy(theta, owned.layout(), x);
  const Tensor log_probs = policy.log_probs(matrix(steps.actions, kRows, 1));
  CHECK(distance({steps.log_probs, kRows}, log_probs) < kClose);
  const Tensor errors = column(steps.rewards, kRows) - values_of(theta, owned.layout(), x);
  const Tensor loss = -(errors.detach() * log_probs).mean() + 0.01 * errors.square().mean() - 0.5 * policy.entropy();
  CHECK(distance(owned.summed_gradient(0), gradient_of(loss, theta)) < kClose);
}

TEST_CASE("The gradients of IPPO and MAPPO are autograd's, with masked actions and an agent that leaves") {
  constexpr int kSteps = 6;
  constexpr int kLeavesAfter = 2;
  const bool central = GENERATE(false, true);
  const std::uint8_t end = GENERATE(kTerminated, kTruncated);
  CAPTURE(central, int{end});
  NetworkSpec spec = network_spec(3, 4, ActionKind::kDiscrete, {9}, false, Activation::kTanh);
  spec.agents = 2;
  spec.central_critic = central;
  constexpr int kWorldSize = 20;
  REQUIRE(spec.step_observation_size() == kWorldSize);
  const Blocks blocks({.steps = kSteps, .observation_size = kWorldSize, .action_size = 2, .cut_rows = 1, .agents = 2},
                      1);
  const TrajectoryView world = blocks.view().trajectory(0);
  std::array<float, std::size_t{kSteps + 1} * kWorldSize> slots{};
  std::ranges::copy(random_normals(slots.size(), 2).span(), slots.begin());
  for (int n = 0; n < 2 * (kSteps + 1); ++n) {
    const int t = n / 2;
    float* slot = slots.data() + area(n, kWorldSize / 2);
    for (int k = 0; k < 4; ++k) slot[3 + k] = k == n % 3 ? 0.0F : 1.0F;
    slot[8] = n == 2 * kLeavesAfter + 1 ? static_cast<float>(end) : 0.0F;
    slot[9] = n % 2 == 0 || t < kLeavesAfter ? 1.0F : 0.0F;
    if (t == kSteps) continue;
    world.actions[n] = static_cast<float>(n % 3 + 1);
    world.log_probs[n] = -1.0F;
  }
  std::copy_n(slots.data(), area(kSteps, kWorldSize), world.observations);
  std::copy_n(slots.data() + area(kSteps, kWorldSize), kWorldSize, world.cut_observations);
  OwnedRule owned(spec, plain(central ? "mappo" : "ippo", 0.5F, 2 * kSteps), {{}, 1, kSteps, kRunSeed, 1, 1});
  owned.learner().ingest(blocks.view());

  const Tensor theta = column(owned.parameters(), owned.layout().parameter_count).requires_grad_();
  const Tensor all = matrix(slots.data(), kSteps + 1, kWorldSize).view({kSteps + 1, 2, -1});
  Tensor loss = torch::zeros({}, torch::kFloat64);
  for (const int agent : {0, 1}) {
    const int taken = agent == 0 ? kSteps : kLeavesAfter;
    const Tensor own = all.select(1, agent).narrow(0, 0, taken + 1);
    const Tensor x = own.narrow(1, 0, 3);
    const Tensor other = all.select(1, 1 - agent).narrow(0, 0, taken + 1).narrow(1, 0, 3);
    const Tensor values = values_of(theta, owned.layout(), central ? torch::cat({x, other}, 1) : x);
    const Tensor targets = own.select(1, 7) + 0.5 * values.detach() * own.select(1, 8).ne(kTerminated);
    // What an agent is paid after it has left counts for its last step.
    targets[taken] += all.select(1, agent).select(1, 7).narrow(0, taken + 1, kSteps - taken).sum();
    const Tensor errors = targets.narrow(0, 1, taken) - values.narrow(0, 0, taken);
    Distribution policy(theta, owned.layout(), x.narrow(0, 0, taken));
    policy.heads = policy.heads.masked_fill(own.narrow(0, 0, taken).narrow(1, 3, 4).eq(0), -1e30);
    const Tensor actions = matrix(world.actions, kSteps, 2).narrow(0, 0, taken).narrow(1, agent, 1);
    const Tensor ratios = (policy.log_probs(actions) + 1).exp();
    loss = loss - (errors.detach() * ratios).sum() + 0.01 * errors.square().sum() - 0.5 * taken * policy.entropy();
  }
  CHECK(distance(owned.summed_gradient(0), gradient_of(loss / (kSteps + kLeavesAfter), theta)) < kClose);
}
