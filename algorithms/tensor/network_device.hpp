// The device that a network computes on, and its copy of the flat parameters. On the CPU there is no copy.
#pragma once

#include <c10/core/AutogradState.h>
#include <torch/torch.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>

#include "algorithms/tensor/tensor_device.hpp"
#include "algorithms/tensor/tensor_network.hpp"

namespace prl {

// Turns LibTorch's intra-op threads off, since the workers already use the cores. The setting is per thread, but
// changing it touches shared state, which the mutex guards.
inline void use_this_thread_alone() {
  static std::mutex mutex;
  thread_local bool done = false;
  if (std::exchange(done, true)) return;
  // A GPU's backward passes would otherwise run in one thread of LibTorch's. All learners would queue for it, and cuBLAS
  // would warn that it has no CUDA context.
  c10::AutogradState::get_tls_state().set_multithreading_enabled(false);
  const std::lock_guard lock(mutex);
  at::set_num_threads(1);
}

class NetworkDevice {
 public:
  explicit NetworkDevice(const NetworkLayout& layout)
      : kind_(layout.spec.device), count_(static_cast<std::int64_t>(layout.acting_count)) {}

  torch::Device device() const { return kind_ == Device::kCuda ? torch_gpu_device() : torch::kCPU; }

  // Returns the device's copy of `parameters`, without any critics Q(s, a). All networks that load one buffer share
  // the copy, which is sent again only if the buffer differs from it. `unchanged` saves that comparison.
  const float* load(const float* parameters, bool unchanged = false);

  // Runs `work` in this thread alone. LibTorch's errors, which come with a backtrace, become one line.
  template <typename Work>
  static void run(const Work& work) {
    use_this_thread_alone();
    try {
      work();
    } catch (const c10::OutOfMemoryError&) {
      throw std::runtime_error(
          "LibTorch ran out of memory: give a smaller --minibatch, --batch, --steps-per-round or --replay-capacity");
    } catch (const c10::Error& error) {
      const std::string text = error.what_without_backtrace();
      throw std::runtime_error("LibTorch: " + text.substr(0, text.find('\n')));
    }
  }

 private:
  struct Upload;
  std::shared_ptr<Upload> upload_of(const float* parameters) const;

  Device kind_;
  std::int64_t count_;
  torch::Tensor copy_;
  // Two uploads are kept alive, because DQN alternates between its weights and its target network's.
  std::shared_ptr<Upload> last_upload_;
  std::shared_ptr<Upload> earlier_upload_;
};

}  // namespace prl
