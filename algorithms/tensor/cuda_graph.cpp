#include "algorithms/tensor/cuda_graph.hpp"

#include <array>
#include <cstddef>
#include <exception>
#include <stdexcept>
#include <string>
#include <utility>

#include "algorithms/tensor/cuda_libraries.hpp"

namespace prl {
namespace {

// Other threads may go on using the GPU, as central inference does.
constexpr int kRelaxedCapture = 2;  // cudaStreamCaptureModeRelaxed

using MemoryPool = std::pair<unsigned long long, unsigned long long>;

template <typename... Arguments>
auto graph_function(const char* mangled_name) {
  void* const function = torch_cuda_symbol(mangled_name);
  if (function == nullptr) throw std::runtime_error(std::string("this LibTorch has no ") + mangled_name);
  return reinterpret_cast<void (*)(void* graph, Arguments...)>(function);
}

// A mangled name has the arguments' types, so a function that has changed is not found.
struct GraphFunctions {
  void (*construct)(void*, bool) = graph_function<bool>("_ZN2at4cuda9CUDAGraphC1Eb");
  void (*destroy)(void*) = graph_function<>("_ZN2at4cuda9CUDAGraphD1Ev");
  void (*begin_capture)(void*, MemoryPool, int) =
      graph_function<MemoryPool, int>("_ZN2at4cuda9CUDAGraph13capture_beginESt4pairIyyE21cudaStreamCaptureMode");
  void (*end_capture)(void*) = graph_function<>("_ZN2at4cuda9CUDAGraph11capture_endEv");
  void (*replay)(void*) = graph_function<>("_ZN2at4cuda9CUDAGraph6replayEv");
};

const GraphFunctions& graph_functions() {
  static const GraphFunctions functions;
  return functions;
}

// Returns the error of `work`, or null.
std::exception_ptr error_of(const std::function<void()>& work) {
  try {
    work();
  } catch (const std::exception&) {
    return std::current_exception();
  }
  return nullptr;
}

}  // namespace

// LibTorch's object has less than a tenth of this size.
struct CudaGraph::Room {
  alignas(std::max_align_t) std::array<std::byte, 16384> bytes;
};

CudaGraph::CudaGraph(const std::function<void()>& work)
    : graph_(std::make_unique<Room>()), destroy_(graph_functions().destroy) {
  const GraphFunctions& functions = graph_functions();
  // After a failed capture, LibTorch's allocator may still refer to the graph. It is therefore never freed.
  Room* const graph = graph_.release();
  functions.construct(graph, /*keep_graph=*/false);
  functions.begin_capture(graph, MemoryPool{0, 0}, kRelaxedCapture);
  const std::exception_ptr of_work = error_of(work);
  const std::exception_ptr of_end = error_of([&] { functions.end_capture(graph); });
  if (of_work || of_end) std::rethrow_exception(of_work ? of_work : of_end);
  graph_.reset(graph);
}

CudaGraph::~CudaGraph() { destroy_(graph_.get()); }

void CudaGraph::replay() { graph_functions().replay(graph_.get()); }

}  // namespace prl
