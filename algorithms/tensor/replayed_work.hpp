// Work for a GPU that is captured once as a CUDA graph, and then replayed with one launch.
//
// A replay repeats the kernels with their arguments. So whatever changes, such as a learning rate, a counter or a
// shuffle, must lie in device memory. To prove that it does, the first two runs are made both eagerly and by the graph,
// from the same state. If their results differ in a bit, or the capture fails, the work stays eager and a warning says so.
#pragma once

#include <torch/torch.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "algorithms/tensor/cuda_graph.hpp"

namespace prl {

struct NamedTensor {
  std::string name;
  torch::Tensor tensor;
};
using NamedTensors = std::vector<NamedTensor>;

class ReplayedWork {
 public:
  // `written` are the results that are compared, among them all tensors that `work` both reads and writes. They are
  // contiguous. On the CPU, or without any, the work is eager.
  ReplayedWork(std::string name, std::function<void()> work, NamedTensors written);

  void run();

 private:
  void run_both_ways();
  // Returns why the graph cannot take the work's place, or "".
  std::string replay_from(const std::vector<torch::Tensor>& before, const std::vector<torch::Tensor>& expected);
  std::vector<torch::Tensor> snapshot() const;
  void restore(const std::vector<torch::Tensor>& values) const;

  std::string name_;
  std::function<void()> work_;
  NamedTensors written_;
  // A faulty graph is kept too, since freeing it may free cuBLAS's workspace under the stream's other graphs.
  std::unique_ptr<CudaGraph> graph_;
  bool is_sound_ = false;
  int checks_left_;
};

// The counts of all replayed work in this process.
struct GraphCounts {
  long replays = 0;    // beside those that were checks
  long fallbacks = 0;  // work that has stayed eager on a GPU
};
GraphCounts graph_counts();

}  // namespace prl
