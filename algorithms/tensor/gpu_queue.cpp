#include "algorithms/tensor/gpu_queue.hpp"

#include <c10/core/impl/VirtualGuardImpl.h>

#include <stdexcept>
#include <utility>

#include "algorithms/tensor/cuda_libraries.hpp"
#include "algorithms/tensor/tensor_device.hpp"

namespace prl {
namespace {

c10::Stream new_stream(torch::Device device) {
  if (!device.is_cuda()) return c10::Stream(c10::Stream::DEFAULT, device);
  // The first tensor starts LibTorch on the device.
  const torch::Tensor first = torch::empty({1}, torch::device(device));
  return c10::impl::VirtualGuardImpl(device.type()).getNewStream(device, 0);
}

// LibTorch has renamed the flag of an event that has a time.
template <typename Flag>
constexpr Flag flag_for_timing() {
  if constexpr (requires { Flag::TIMING; }) {
    return Flag::TIMING;
  } else {
    return Flag::BACKEND_DEFAULT;
  }
}

}  // namespace

GpuQueue::GpuQueue(torch::Device device)
    : device_(device),
      stream_(new_stream(device)),
      side_stream_(new_stream(device)),
      copy_stream_(new_stream(device)),
      ordering_(device.type()) {}

DeviceStream GpuQueue::native_stream() const {
  if (!device_.is_cuda()) return nullptr;
  using CurrentStream = std::int32_t (*)(std::int32_t device, void** stream);
  static const auto current = reinterpret_cast<CurrentStream>(torch_cuda_symbol("aoti_torch_get_current_cuda_stream"));
  void* stream = nullptr;
  if (current == nullptr || current(device_.index(), &stream) != 0) {
    throw std::runtime_error("this LibTorch does not reveal its streams: install a newer torch");
  }
  return stream;
}

void GpuQueue::record(c10::Event& event, const c10::Stream& stream) {
  // An event that was never recorded holds nobody up.
  if (stream.device().is_cuda()) event.record(stream);
}

void GpuQueue::order(const c10::Stream& earlier, const c10::Stream& later) {
  record(ordering_, earlier);
  ordering_.block(later);
}

GpuQueue::Transfer& GpuQueue::add_transfer(CopyPurpose purpose, std::int64_t words) {
  constexpr auto kWithTiming = flag_for_timing<c10::EventFlag>();
  torch::Tensor pinned = torch::empty({words}, torch::dtype(torch::kFloat32).pinned_memory(device_.is_cuda())).zero_();
  transfers_.push_back(
      {purpose, std::move(pinned), c10::Event(device_.type(), kWithTiming), c10::Event(device_.type(), kWithTiming)});
  return transfers_.back();
}

void GpuQueue::copy(Transfer& transfer, const torch::Tensor& from, const torch::Tensor& to) {
  const c10::StreamGuard guard(copy_stream_);
  record(transfer.begin, copy_stream_);
  to.copy_(from, /*non_blocking=*/true);
  record(transfer.end, copy_stream_);
  if (device_.is_cuda()) transfer.bytes = to.nbytes();
}

void GpuQueue::upload(Transfer& transfer, const torch::Tensor& to, const c10::Event& free) {
  free.block(copy_stream_);
  copy(transfer, transfer.pinned.narrow(0, 0, to.numel()), to);
  transfer.end.block(stream_);
}

std::span<const float> GpuQueue::download(const torch::Tensor& from, Transfer& transfer) {
  order(stream_, copy_stream_);
  copy(transfer, from, transfer.pinned.narrow(0, 0, from.numel()));
  finish(transfer);
  for (Transfer& earlier : transfers_) finish(earlier);
  return {transfer.pinned.const_data_ptr<float>(), static_cast<std::size_t>(from.numel())};
}

void GpuQueue::finish(Transfer& transfer) {
  if (transfer.bytes == 0) return;
  transfer.end.synchronize();
  const double milliseconds = transfer.begin.elapsedTime(transfer.end);
  count_copy(transfer.purpose, std::exchange(transfer.bytes, 0), 1e-3 * milliseconds);
}

Uploads::Uploads(GpuQueue& queue, CopyPurpose purpose, std::int64_t words, int buffers) : queue_(queue) {
  for (int buffer = 0; buffer < buffers; ++buffer) {
    buffers_.push_back({&queue.add_transfer(purpose, words), torch::zeros({words}, queue.floats()),
                        c10::Event(queue.device().type())});
    GpuQueue::record(buffers_.back().free, queue.stream());
  }
}

float* Uploads::next() {
  GpuQueue::Transfer& transfer = *buffers_[next_].transfer;
  GpuQueue::finish(transfer);
  return transfer.pinned.data_ptr<float>();
}

torch::Tensor Uploads::send(std::int64_t words) {
  // All work on the words before these has been launched by now.
  Buffer& last = buffers_[(next_ + buffers_.size() - 1) % buffers_.size()];
  GpuQueue::record(last.free, queue_.stream());
  Buffer& buffer = buffers_[next_];
  next_ = (next_ + 1) % buffers_.size();
  torch::Tensor sent = buffer.on_device.narrow(0, 0, words);
  queue_.upload(*buffer.transfer, sent, buffer.free);
  return sent;
}

}  // namespace prl
