// The stand-in for libtorch_cuda.so. It gives a LibTorch for CPUs a device called cuda, whose operators are the CPU's.
//
// As on a GPU, an operator refuses a mixture of the host's tensors and the device's, and the host cannot read the
// device's memory. A graph replays its operators with the captured arguments, and a capture refuses whatever makes the
// host wait. It says nothing of the order between streams, of races, of rounding or of speed.
#include <ATen/EmptyTensor.h>
#include <ATen/core/LegacyTypeDispatch.h>
#include <ATen/detail/CUDAHooksInterface.h>
#include <ATen/native/CPUFallback.h>
#include <ATen/ops/_reshape_alias_native.h>
#include <ATen/ops/as_strided_native.h>
#include <ATen/ops/from_blob.h>
#include <ATen/ops/view_native.h>
#include <c10/core/CachingDeviceAllocator.h>
#include <c10/core/impl/DeviceGuardImplInterface.h>
#include <torch/library.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <cstring>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "tests/stand_in/driver.hpp"

namespace prl::stand_in {
namespace {

using at::Tensor;

// The default wheel of the pinned torch is built for this version.
constexpr int kCudaVersion = 13000;

// The product hides all GPUs but the one that it has chosen, so it only ever uses the first.
c10::Device the_gpu() { return {c10::kCUDA, 0}; }

// Blocks of the host's memory, which are filled with NaNs since a GPU's memory is not cleared.
class Blocks {
 public:
  void* allocate(std::size_t bytes) {
    visible_gpus();
    constexpr std::size_t kAlignment = 64;
    void* const block = std::aligned_alloc(kAlignment, (bytes / kAlignment + 1) * kAlignment);
    TORCH_CHECK_WITH(OutOfMemoryError, block != nullptr, "the stand-in GPU is out of memory");
    std::memset(block, 0xFF, bytes);
    const std::lock_guard lock(mutex_);
    sizes_[block] = bytes;
    held_bytes_ += bytes;
    peak_bytes_ = std::max(peak_bytes_, held_bytes_);
    return block;
  }

  void release(void* block) {
    const std::lock_guard lock(mutex_);
    held_bytes_ -= sizes_.extract(block).mapped();
    std::free(block);
  }

  bool holds(const void* block) {
    const std::lock_guard lock(mutex_);
    return sizes_.contains(block);
  }

  std::size_t peak_bytes() {
    const std::lock_guard lock(mutex_);
    return peak_bytes_;
  }

 private:
  std::mutex mutex_;
  std::map<const void*, std::size_t> sizes_;
  std::size_t held_bytes_ = 0;
  std::size_t peak_bytes_ = 0;
};

// NOLINTBEGIN(bugprone-throwing-static-initialization): LibTorch finds a device through static objects.

// Tensors may be freed after static objects, so these are never destroyed.
Blocks& device_blocks = *new Blocks;
Blocks& pinned_blocks = *new Blocks;

struct GpuAllocator final : c10::DeviceAllocator {
  c10::DataPtr allocate(std::size_t bytes) override {
    void* const block = device_blocks.allocate(bytes);
    return {device_address(block), block, [](void* freed) { device_blocks.release(freed); }, the_gpu()};
  }
  void copy_data(void* to, const void* from, std::size_t bytes) const override {
    std::memcpy(host_address(to), host_address(from), bytes);
  }
  c10::CachingDeviceAllocator::DeviceStats getDeviceStats(c10::DeviceIndex /*device*/) override {
    c10::CachingDeviceAllocator::DeviceStats statistics;
    statistics.reserved_bytes.front().peak = static_cast<std::int64_t>(device_blocks.peak_bytes());
    return statistics;
  }
  bool initialized() override { return device_blocks.peak_bytes() > 0; }
  void emptyCache(c10::MempoolId_t /*pool*/) override {}
  void recordStream(const c10::DataPtr& /*data*/, c10::Stream /*stream*/) override {}
  void resetAccumulatedStats(c10::DeviceIndex /*device*/) override {}
  void resetPeakStats(c10::DeviceIndex /*device*/) override {}
} gpu_allocator;

struct PinnedAllocator final : c10::Allocator {
  c10::DataPtr allocate(std::size_t bytes) override {
    void* const block = pinned_blocks.allocate(bytes);
    return {block, block, [](void* freed) { pinned_blocks.release(freed); }, c10::kCPU};
  }
  void copy_data(void* to, const void* from, std::size_t bytes) const override { std::memcpy(to, from, bytes); }
} pinned_allocator;

thread_local c10::StreamId current_stream = 0;

void refuse_in_capture(std::string_view what) {
  TORCH_CHECK(captured_launches() == nullptr, what, " is not permitted when the stand-in GPU's stream is capturing");
}

c10::Stream stream_of(c10::StreamId id) { return c10::Stream(c10::Stream::UNSAFE, the_gpu(), id); }

struct Guard final : c10::impl::NoOpDeviceGuardImpl<c10::kCUDA> {
  c10::Device exchangeDevice(c10::Device /*device*/) const override { return the_gpu(); }
  c10::Device getDevice() const override { return the_gpu(); }
  c10::Stream getStream(c10::Device /*device*/) const noexcept override { return stream_of(current_stream); }
  c10::Stream getDefaultStream(c10::Device /*device*/) const override { return stream_of(0); }
  c10::Stream getNewStream(c10::Device /*device*/, int /*priority*/) const override {
    static std::atomic<c10::StreamId> last = 0;
    return stream_of(++last);
  }
  c10::Stream exchangeStream(c10::Stream stream) const noexcept override {
    return stream_of(std::exchange(current_stream, stream.id()));
  }
  void synchronizeStream(const c10::Stream& /*stream*/) const override { refuse_in_capture("waiting for a stream"); }

  void record(void** /*event*/, const c10::Stream& /*stream*/, c10::DeviceIndex /*device*/,
              c10::EventFlag /*flag*/) const override {}
  void block(void* /*event*/, const c10::Stream& /*stream*/) const override {}
  bool queryEvent(void* /*event*/) const override { return true; }
  void synchronizeEvent(void* /*event*/) const override { refuse_in_capture("waiting for an event"); }
  double elapsedTime(void* /*begin*/, void* /*end*/, c10::DeviceIndex /*device*/) const override { return 1e-3; }
};

struct Hooks final : at::CUDAHooksInterface {
  explicit Hooks(at::CUDAHooksArgs /*arguments*/) {}

  // A driver runs the programs of every toolkit up to its own major version.
  c10::DeviceIndex deviceCount() const override {
    return static_cast<c10::DeviceIndex>(driver_version() / 1000 >= kCudaVersion / 1000 ? visible_gpus() : 0);
  }
  int getNumGPUs() const override { return deviceCount(); }
  bool hasCUDA() const override { return deviceCount() > 0; }
  bool isAvailable() const override { return hasCUDA(); }
  bool isBuilt() const override { return true; }
  void init() const override { TORCH_CHECK(hasCUDA(), "there is no stand-in GPU"); }
  bool hasCUDART() const override { return true; }
  long versionCUDART() const override { return kCudaVersion; }
  bool hasPrimaryContext(c10::DeviceIndex /*device*/) const override { return true; }
  c10::DeviceIndex getCurrentDevice() const override { return 0; }
  void deviceSynchronize(c10::DeviceIndex /*device*/) const override {}
  c10::Allocator* getPinnedMemoryAllocator() const override { return &pinned_allocator; }
  bool isPinnedPtr(const void* address) const override { return pinned_blocks.holds(address); }
  c10::Device getDeviceFromPtr(void* address) const override {
    TORCH_CHECK(is_on_device(address), "a tensor of the stand-in GPU was given an address of the host");
    return the_gpu();
  }
};

Tensor empty(at::IntArrayRef sizes, std::optional<at::ScalarType> type, std::optional<at::Layout> /*layout*/,
             std::optional<at::Device> /*device*/, std::optional<bool> /*pinned*/,
             std::optional<at::MemoryFormat> format) {
  const c10::DispatchKeySet keys(c10::DispatchKey::CUDA);
  return at::detail::empty_generic(sizes, &gpu_allocator, keys, c10::dtype_or_default(type), format);
}

Tensor empty_strided(at::IntArrayRef sizes, at::IntArrayRef strides, std::optional<at::ScalarType> type,
                     std::optional<at::Layout> /*layout*/, std::optional<at::Device> /*device*/,
                     std::optional<bool> /*pinned*/) {
  const c10::DispatchKeySet keys(c10::DispatchKey::CUDA);
  return at::detail::empty_strided_generic(sizes, strides, &gpu_allocator, keys, c10::dtype_or_default(type));
}

// NOLINTBEGIN(bugprone-return-const-ref-from-parameter): the dispatcher prescribes this signature.
const Tensor& resize(const Tensor& tensor, at::IntArrayRef sizes, std::optional<at::MemoryFormat> /*format*/) {
  if (tensor.sizes() == sizes) return tensor;
  tensor.unsafeGetTensorImpl()->set_sizes_contiguous(sizes);
  const std::size_t bytes = static_cast<std::size_t>(tensor.storage_offset() + tensor.numel()) * tensor.itemsize();
  const c10::Storage& storage = tensor.storage();
  if (bytes <= storage.nbytes()) return tensor;
  c10::DataPtr larger = gpu_allocator.allocate(bytes);
  if (storage.nbytes() > 0) gpu_allocator.copy_data(larger.get(), storage.data(), storage.nbytes());
  storage.set_data_ptr_noswap(std::move(larger));
  storage.set_nbytes(bytes);
  return tensor;
}
// NOLINTEND(bugprone-return-const-ref-from-parameter)

// An operator's own copies to the CPU's kernel and back are none that a GPU would make.
thread_local bool in_operator = false;

Tensor readable(const Tensor& tensor) {
  if (tensor.is_cpu()) return tensor;
  return at::from_blob(host_address(tensor.data_ptr()), tensor.sizes(), tensor.strides(), tensor.scalar_type());
}

// CUDA gives a thread its context at the first copy or launch. cuBLAS does not, and LibTorch warns if it comes first.
thread_local bool has_context = false;

// The same memory, as a graph keeps it: without the history of autograd, and with the sizes that it has now.
Tensor kept(const Tensor& tensor) { return tensor.defined() && tensor.is_cuda() ? tensor.tensor_data() : tensor; }

Tensor& copy(Tensor& to, const Tensor& from, bool /*non_blocking*/) {
  has_context = true;
  if (to.numel() == 0) return to;
  if (!in_operator && to.is_cuda() && from.is_cuda()) {
    launch(current_stream, [to = kept(to), from = kept(from)] { readable(to).copy_(readable(from)); });
    return to;
  }
  readable(to).copy_(readable(from));
  if (in_operator) return to;
  refuse_in_capture("a copy to or from the host");
  if (to.is_cpu()) log_copy("to-host", to.nbytes());
  if (from.is_cpu())
    log_copy(pinned_blocks.holds(from.storage().data()) ? "from-pinned" : "from-pageable", to.nbytes());
  return to;
}

Tensor resize_and_copy(const Tensor& from, const Tensor& to) {
  Tensor resized = to.resize_(from.sizes());
  return copy(resized, from, false);
}

template <typename Work>
void as_operator(const Work& work) {
  in_operator = true;
  try {
    work();
  } catch (...) {
    in_operator = false;
    throw;
  }
  in_operator = false;
}

torch::jit::Stack kept_values(c10::ArrayRef<c10::IValue> values) {
  torch::jit::Stack stack(values.begin(), values.end());
  for (c10::IValue& value : stack) {
    if (value.isTensor()) value = kept(value.toTensor());
    if (!value.isTensorList()) continue;
    std::vector<Tensor> tensors = value.toTensorVector();
    for (Tensor& tensor : tensors) tensor = kept(tensor);
    value = tensors;
  }
  return stack;
}

void replay_operator(const c10::OperatorHandle& operation, torch::jit::Stack stack, const torch::jit::Stack& results) {
  as_operator([&] { at::native::cpu_fallback(operation, &stack, true); });
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (!results[i].isTensor() || !results[i].toTensor().defined()) continue;
    const Tensor result = readable(results[i].toTensor());
    if (results[i].toTensor().data_ptr() != stack[i].toTensor().data_ptr()) result.copy_(readable(stack[i].toTensor()));
  }
}

void capture_operator(const c10::OperatorHandle& operation, torch::jit::Stack* stack) {
  const c10::FunctionSchema& schema = operation.schema();
  // These return a number, or a tensor whose size depends on the data.
  for (const char* name : {"_local_scalar_dense", "equal", "nonzero", "masked_select", "_unique2"}) {
    if (schema.name() == std::string("aten::") + name) refuse_in_capture(schema.name());
  }
  TORCH_CHECK(current_stream != 0, "the stand-in GPU's default stream was used during a capture");
  const torch::jit::Stack arguments = torch::jit::last(*stack, schema.arguments().size()).vec();
  as_operator([&] { at::native::cpu_fallback(operation, stack, true); });
  captured_launches()->emplace_back([operation, arguments = kept_values(arguments),
                                     results = kept_values(torch::jit::last(*stack, schema.returns().size()))] {
    replay_operator(operation, arguments, results);
  });
}

// LibTorch's own fallback would accept the host's tensors. A GPU accepts only those without dimensions.
void compute_on_cpu(const c10::OperatorHandle& operation, torch::jit::Stack* stack) {
  const auto require_on_device = [&](const Tensor& tensor) {
    TORCH_CHECK(!tensor.defined() || tensor.is_cuda() || tensor.dim() == 0, operation.schema().name(),
                " got tensors of the host and of the stand-in GPU");
  };
  for (const c10::IValue& argument : torch::jit::last(*stack, operation.schema().arguments().size())) {
    if (argument.isTensor()) require_on_device(argument.toTensor());
    if (argument.isTensorList()) std::ranges::for_each(argument.toTensorVector(), require_on_device);
  }
  if (!has_context && operation.schema().name() == "aten::mm") {
    TORCH_WARN_ONCE("this thread has no CUDA context");
  }
  if (captured_launches() != nullptr) return capture_operator(operation, stack);
  as_operator([&] { at::native::cpu_fallback(operation, stack, true); });
}

const c10::AllocatorRegisterer<c10::kCUDA> kAllocatorRegistration(&gpu_allocator);
const c10::impl::DeviceGuardImplRegistrar kGuardRegistration(c10::kCUDA, new Guard);
const at::RegistererCUDAHooksRegistry kHooksRegistration("CUDAHooks", at::CUDAHooksRegistry(),
                                                         at::RegistererCUDAHooksRegistry::DefaultCreator<Hooks>);
// NOLINTEND(bugprone-throwing-static-initialization)

TORCH_LIBRARY_IMPL(aten, CUDA, library) {
  library.impl("empty.memory_format", empty);
  library.impl("empty_strided", empty_strided);
  library.impl("resize_", resize);
  library.impl("copy_", copy);
  library.impl("_copy_from_and_resize", resize_and_copy);
  library.impl("as_strided", at::native::as_strided_tensorimpl);
  library.impl("view", at::native::view);
  library.impl("_reshape_alias", at::native::_reshape_alias);
  // These have a kernel for all devices, which would look for cuDNN.
  for (const char* name : {"convolution", "convolution_backward"}) {
    library.impl(name, torch::CppFunction::makeFromBoxedFunction<compute_on_cpu>());
  }
}

TORCH_LIBRARY_IMPL(_, CUDA, library) { library.fallback(torch::CppFunction::makeFromBoxedFunction<compute_on_cpu>()); }

}  // namespace
}  // namespace prl::stand_in

// What algorithms/tensor/cuda_graph.cpp and gpu_queue.cpp look up, under LibTorch's names.
// NOLINTBEGIN(readability-identifier-naming, performance-no-int-to-ptr, performance-enum-size)
enum cudaStreamCaptureMode : int {};

extern "C" std::int32_t aoti_torch_get_current_cuda_stream(std::int32_t /*device*/, void** stream) {
  *stream = reinterpret_cast<void*>(prl::stand_in::current_stream);
  return 0;
}

namespace at::cuda {

struct CUDAGraph {
  explicit CUDAGraph(bool keep_graph);
  ~CUDAGraph();
  void capture_begin(std::pair<unsigned long long, unsigned long long> pool, cudaStreamCaptureMode mode);
  void capture_end();
  void replay();

  prl::stand_in::Launches launches;
  int replays = 0;
};

CUDAGraph::CUDAGraph(bool /*keep_graph*/) {}
CUDAGraph::~CUDAGraph() = default;

void CUDAGraph::capture_begin(std::pair<unsigned long long, unsigned long long> /*pool*/,
                              cudaStreamCaptureMode /*mode*/) {
  TORCH_CHECK(prl::stand_in::current_stream != 0, "CUDA graphs must be captured on a non-default stream");
  prl::stand_in::captured_launches() = &launches;
}

void CUDAGraph::capture_end() {
  prl::stand_in::captured_launches() = nullptr;
  TORCH_CHECK(prl::stand_in::graph_fault() != 1, "the stand-in GPU cannot capture");
}

void CUDAGraph::replay() {
  const at::AutoDispatchBelowADInplaceOrView no_autograd;
  const bool skips = prl::stand_in::graph_fault() == 2 && ++replays > 1;
  for (std::size_t i = 0; i < (skips ? launches.size() / 2 : launches.size()); ++i) launches[i]();
}

}  // namespace at::cuda
// NOLINTEND(readability-identifier-naming, performance-no-int-to-ptr, performance-enum-size)
