// The stand-in for libtorch_cuda.so. It gives a LibTorch for CPUs a device called cuda, whose operators are the CPU's.
//
// As on a GPU, an operator refuses a mixture of the host's tensors and the device's, and the host cannot read the
// device's memory. It says nothing of streams, races, rounding or speed.
#include <ATen/EmptyTensor.h>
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
#include <cstdlib>
#include <cstring>
#include <map>
#include <mutex>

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

struct Guard final : c10::impl::NoOpDeviceGuardImpl<c10::kCUDA> {
  c10::Device exchangeDevice(c10::Device /*device*/) const override { return the_gpu(); }
  c10::Device getDevice() const override { return the_gpu(); }
  c10::Stream getStream(c10::Device /*device*/) const noexcept override {
    return c10::Stream(c10::Stream::DEFAULT, the_gpu());
  }
  c10::Stream getDefaultStream(c10::Device device) const override { return getStream(device); }
  c10::Stream exchangeStream(c10::Stream /*stream*/) const noexcept override { return getStream(the_gpu()); }
  void record(void** /*event*/, const c10::Stream& /*stream*/, c10::DeviceIndex /*device*/,
              c10::EventFlag /*flag*/) const override {}
  void block(void* /*event*/, const c10::Stream& /*stream*/) const override {}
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

Tensor& copy(Tensor& to, const Tensor& from, bool /*non_blocking*/) {
  has_context = true;
  if (to.numel() == 0) return to;
  readable(to).copy_(readable(from));
  if (in_operator) return to;
  if (to.is_cpu()) log_copy("to-host", to.nbytes());
  if (from.is_cpu())
    log_copy(pinned_blocks.holds(from.storage().data()) ? "from-pinned" : "from-pageable", to.nbytes());
  return to;
}

Tensor resize_and_copy(const Tensor& from, const Tensor& to) {
  Tensor resized = to.resize_(from.sizes());
  return copy(resized, from, false);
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
  in_operator = true;
  try {
    at::native::cpu_fallback(operation, stack, true);
  } catch (...) {
    in_operator = false;
    throw;
  }
  in_operator = false;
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
