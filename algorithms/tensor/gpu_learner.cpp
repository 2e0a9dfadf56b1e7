#include "algorithms/tensor/gpu_learner.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "algorithms/tensor/tensor_device.hpp"

namespace prl {

GpuLearner::GpuLearner(const GpuLearnerParts& parts, std::unique_ptr<GpuQueue> queue, const OptimiserSetting& optimiser,
                       torch::IntArrayRef sums)
    : queue_(std::move(queue)),
      layout_(parts.layout),
      plan_(parts.plan),
      storage_(parts.storage),
      only_gradient_(parts.only_gradient_of.has_value()),
      host_has_statistics_(parts.kernels.rollouts == nullptr),
      before_waiting_(parts.before_waiting),
      parameters_(torch::zeros({static_cast<std::int64_t>(layout_.parameter_count)}, queue_->floats())),
      gradient_(torch::zeros_like(parameters_)),
      sums_(torch::zeros(sums, queue_->floats())),
      optimiser_(parameters_, gradient_, optimiser),
      download_(
          queue_->add_transfer(only_gradient_ ? CopyPurpose::kGradients : CopyPurpose::kWeights, parameters_.numel())) {
  if (!only_gradient_) kept_ = optimiser_.averages();
}

void GpuLearner::ingest(const SegmentView& segment) {
  round_updates_ = 0;
  queue_->run([&] { take(segment); });
}

void GpuLearner::compute_gradient(int update, int shard) {
  queue_->run([&] {
    load_state();
    if (update == 0) sums_.zero_();
    launch(update);
    if (!only_gradient_) return;
    const std::span<float> to = storage_.gradients[static_cast<std::size_t>(shard)];
    std::ranges::copy(queue_->download(gradient_, download_), to.begin());
    // The caller changes the state.
    is_loaded_ = false;
  });
}

void GpuLearner::finish_update() {
  const bool is_last = ++round_updates_ == updates_due();
  if (is_last) before_waiting_();
  queue_->run([&] {
    count_update(is_last);
    if (is_last) fetch_parameters();
  });
}

void GpuLearner::fetch_parameters() {
  const std::span<const float> fetched = queue_->download(parameters_, download_);
  const std::size_t begin = layout_.buffers.offset;
  const std::size_t end = host_has_statistics_ ? begin + layout_.buffers.size() : begin;
  std::ranges::copy(fetched.first(begin), parameters().data());
  std::ranges::copy(fetched.subspan(end), parameters().data() + end);
}

void GpuLearner::keep(std::string name, torch::Tensor tensor) { kept_.push_back({std::move(name), std::move(tensor)}); }

void GpuLearner::for_kept(const std::function<void(const torch::Tensor&, const torch::Tensor&)>& visit) {
  RunState state;
  add_host_state(state);
  for (const auto& [name, tensor] : kept_) {
    const auto piece = std::ranges::find(state.pieces(), name, &RunState::Piece::name);
    if (piece == state.pieces().end() || piece->bytes.size() != tensor.nbytes()) {
      throw std::logic_error("the host has no copy of the GPU's " + name);
    }
    visit(torch::from_blob(piece->bytes.data(), tensor.sizes(), tensor.scalar_type()), tensor);
  }
}

void GpuLearner::load_state() {
  if (std::exchange(is_loaded_, true)) return;
  counted_copy(CopyPurpose::kWeights, view_of(parameters().data(), parameters_.sizes()), parameters_);
  const CopyPurpose purpose = only_gradient_ ? CopyPurpose::kWeights : CopyPurpose::kControl;
  for_kept([&](const torch::Tensor& on_host, const torch::Tensor& kept) { counted_copy(purpose, on_host, kept); });
}

void GpuLearner::add_state(RunState& state) {
  if (is_loaded_) {
    queue_->run(
        [&] { for_kept([](const torch::Tensor& on_host, const torch::Tensor& kept) { on_host.copy_(kept); }); });
  }
  add_host_state(state);
}

ReplayedWork GpuLearner::replayed(std::string name, std::function<void()> work, NamedTensors others) const {
  // Many shards would share LibTorch's few streams, and one would then capture another's work.
  if (only_gradient_) return {std::move(name), std::move(work), {}};
  others.insert(others.end(), kept_.begin(), kept_.end());
  others.push_back({"parameters", parameters_});
  others.push_back({"diagnostics", sums_});
  return {std::move(name), std::move(work), std::move(others)};
}

Diagnostics GpuLearner::diagnostics() const {
  Diagnostics diagnostics;
  const bool has_updated = only_gradient_ ? updates_due() > 0 : round_updates_ > 0;
  if (has_updated) queue_->run([&] { diagnostics = diagnostics_of(sums_.cpu().to(torch::kFloat64)); });
  return diagnostics;
}

}  // namespace prl
