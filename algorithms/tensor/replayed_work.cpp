#include "algorithms/tensor/replayed_work.hpp"

#include <atomic>
#include <exception>
#include <utility>

#include "core/process/warning.hpp"

namespace prl {
namespace {

// The second check has other inputs than the capture had.
constexpr int kChecks = 2;

std::atomic<long> graph_replays = 0;
std::atomic<long> graph_fallbacks = 0;

// NaNs count as equal too, so that a run that diverges blames no graph.
bool has_same_bits(const torch::Tensor& first, const torch::Tensor& second) {
  return torch::equal(first.flatten().view(torch::kInt32), second.flatten().view(torch::kInt32));
}

}  // namespace

ReplayedWork::ReplayedWork(std::string name, std::function<void()> work, NamedTensors written)
    : name_(std::move(name)),
      work_(std::move(work)),
      written_(std::move(written)),
      checks_left_(!written_.empty() && written_.front().tensor.is_cuda() ? kChecks : 0) {}

void ReplayedWork::run() {
  if (checks_left_ > 0) {
    run_both_ways();
  } else if (is_sound_) {
    graph_->replay();
    ++graph_replays;
  } else {
    work_();
  }
}

// The eager run comes first, since cuBLAS, cuDNN and the kernels' modules must have started before a capture.
void ReplayedWork::run_both_ways() {
  --checks_left_;
  const std::vector<torch::Tensor> before = snapshot();
  work_();
  const std::vector<torch::Tensor> expected = snapshot();
  const std::string fault = replay_from(before, expected);
  is_sound_ = fault.empty();
  if (is_sound_) return;
  restore(before);
  work_();
  checks_left_ = 0;
  ++graph_fallbacks;
  print_warning(name_ + " runs without a CUDA graph, and so more slowly: " + fault);
}

std::string ReplayedWork::replay_from(const std::vector<torch::Tensor>& before,
                                      const std::vector<torch::Tensor>& expected) {
  try {
    if (graph_ == nullptr) graph_ = std::make_unique<CudaGraph>(work_);
  } catch (const std::exception& error) {
    const std::string text = error.what();
    return "the capture failed: " + text.substr(0, text.find('\n'));
  }
  restore(before);
  graph_->replay();
  for (std::size_t i = 0; i < written_.size(); ++i) {
    const auto& [name, tensor] = written_[i];
    if (has_same_bits(tensor, expected[i])) continue;
    const auto difference = (tensor - expected[i]).abs().max().item<double>();
    return c10::str("a replay gave other values for '", name, "', by up to ", difference);
  }
  return "";
}

std::vector<torch::Tensor> ReplayedWork::snapshot() const {
  std::vector<torch::Tensor> values;
  values.reserve(written_.size());
  for (const NamedTensor& written : written_) values.push_back(written.tensor.clone());
  return values;
}

void ReplayedWork::restore(const std::vector<torch::Tensor>& values) const {
  for (std::size_t i = 0; i < written_.size(); ++i) written_[i].tensor.copy_(values[i]);
}

GraphCounts graph_counts() { return {graph_replays.load(), graph_fallbacks.load()}; }

}  // namespace prl
