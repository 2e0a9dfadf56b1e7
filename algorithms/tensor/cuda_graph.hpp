// LibTorch's at::cuda::CUDAGraph, which keeps the memory of a captured graph's tensors from other uses.
//
// Its header needs a CUDA toolkit, and its library is loaded only for a GPU, so its functions are looked up by name.
// They are the same in LibTorch 2.11 and 2.16. The portable at::accelerator::Graph is missing from the former.
#pragma once

#include <functional>
#include <memory>

namespace prl {

class CudaGraph {
 public:
  // Captures what `work` launches on the current stream, which must not be the default one. None of it is run. Throws
  // std::exception if LibTorch has no graphs, or if the work cannot be captured.
  explicit CudaGraph(const std::function<void()>& work);
  ~CudaGraph();
  CudaGraph(const CudaGraph&) = delete;
  CudaGraph& operator=(const CudaGraph&) = delete;

  // Launches the work on the current stream.
  void replay();

 private:
  struct Room;
  std::unique_ptr<Room> graph_;
  void (*destroy_)(void* graph);
};

}  // namespace prl
