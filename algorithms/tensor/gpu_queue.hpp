// The streams of one learner on a GPU: one for its work, one for side branches of that, and one for its copies.
//
// None of them is the default stream, which cannot be captured. Copies are timed by events, which the host reads once
// it has waited for them anyway. Where the CPU takes the GPU's place, everything is done at once and nothing is counted.
#pragma once

#include <c10/core/Event.h>
#include <c10/core/StreamGuard.h>
#include <torch/torch.h>

#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "algorithms/tensor/network_device.hpp"
#include "core/accounting/device_copies.hpp"
#include "core/rollouts/resident_rollouts.hpp"

namespace prl {

class GpuQueue {
 public:
  // Pinned memory for one copy at a time.
  struct Transfer {
    CopyPurpose purpose;
    torch::Tensor pinned;
    c10::Event begin;
    c10::Event end;
    std::size_t bytes = 0;  // of the last copy, until it has been counted
  };

  explicit GpuQueue(torch::Device device);

  torch::Device device() const { return device_; }
  torch::TensorOptions floats() const { return torch::dtype(torch::kFloat32).device(device_); }
  const c10::Stream& stream() const { return stream_; }
  // The same stream, for prl's own kernels. Call it within run().
  DeviceStream native_stream() const;

  // All tensors of the learner are made and used within this. It throws std::runtime_error with one line.
  template <typename Work>
  void run(const Work& work) const {
    NetworkDevice::run([&] {
      const c10::StreamGuard guard(stream_);
      work();
    });
  }

  // Runs `work` after all that has been launched, and beside what is launched until join(). What both streams use must
  // live until then.
  template <typename Work>
  void fork(const Work& work) {
    order(stream_, side_stream_);
    const c10::StreamGuard guard(side_stream_);
    work();
  }
  void join() { order(side_stream_, stream_); }

  // The result lives as long as the queue.
  Transfer& add_transfer(CopyPurpose purpose, std::int64_t words);
  // Copies the first words of the pinned memory once `free` has happened. Later work waits for them, and the host does not.
  void upload(Transfer& transfer, const torch::Tensor& to, const c10::Event& free);
  // Waits for all work and copies. The result lies in the pinned memory.
  std::span<const float> download(const torch::Tensor& from, Transfer& transfer);
  // Waits for the last copy of `transfer`, and counts it.
  static void finish(Transfer& transfer);

  static void record(c10::Event& event, const c10::Stream& stream);

 private:
  // What `later` gets from now on follows what `earlier` has.
  void order(const c10::Stream& earlier, const c10::Stream& later);
  void copy(Transfer& transfer, const torch::Tensor& from, const torch::Tensor& to);

  torch::Device device_;
  c10::Stream stream_;
  c10::Stream side_stream_;
  c10::Stream copy_stream_;
  c10::Event ordering_;
  std::deque<Transfer> transfers_;
};

// Words that the host writes again and again for the device. With two buffers, the next are written and copied while
// the device works with the last.
class Uploads {
 public:
  Uploads(GpuQueue& queue, CopyPurpose purpose, std::int64_t words, int buffers);

  // Where to write the next words. It waits until the copy that last read this memory has ended.
  float* next();
  // Sends the first `words`, and returns them on the device. They stay until this buffer is sent again.
  torch::Tensor send(std::int64_t words);
  // All words on the device, of the buffer that is sent next.
  const torch::Tensor& on_device() const { return buffers_[next_].on_device; }

 private:
  struct Buffer {
    GpuQueue::Transfer* transfer;
    torch::Tensor on_device;
    c10::Event free;  // follows the last work that reads on_device
  };

  GpuQueue& queue_;
  std::vector<Buffer> buffers_;
  std::size_t next_ = 0;
};

}  // namespace prl
