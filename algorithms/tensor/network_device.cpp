#include "algorithms/tensor/network_device.hpp"

#include <cstring>
#include <map>
#include <tuple>
#include <utility>

namespace prl {

// What was last sent from one buffer of the host.
struct NetworkDevice::Upload {
  std::mutex mutex;
  torch::Tensor on_host;
  torch::Tensor on_device;
};

std::shared_ptr<NetworkDevice::Upload> NetworkDevice::upload_of(const float* parameters) const {
  static std::mutex mutex;
  static std::map<std::tuple<const float*, std::int64_t, Device>, std::weak_ptr<Upload>> uploads;
  const std::lock_guard lock(mutex);
  std::erase_if(uploads, [](const auto& entry) { return entry.second.expired(); });
  std::weak_ptr<Upload>& known = uploads[{parameters, count_, kind_}];
  std::shared_ptr<Upload> upload = known.lock();
  if (upload == nullptr) upload = std::make_shared<Upload>();
  known = upload;
  return upload;
}

const float* NetworkDevice::load(const float* parameters, bool unchanged) {
  if (kind_ == Device::kCpu) return parameters;
  if (unchanged && copy_.defined()) return copy_.const_data_ptr<float>();
  const std::shared_ptr<Upload> upload = upload_of(parameters);
  if (upload != last_upload_) earlier_upload_ = std::exchange(last_upload_, upload);
  const std::lock_guard lock(upload->mutex);
  torch::Tensor& sent = upload->on_host;
  if (!sent.defined()) sent = torch::empty({count_}, torch::dtype(torch::kFloat32).pinned_memory(device().is_cuda()));
  if (!upload->on_device.defined() || std::memcmp(sent.const_data_ptr(), parameters, sent.nbytes()) != 0) {
    // The tensor is a new one, since another network's backward pass may still need the old weights.
    upload->on_device = torch::empty({count_}, torch::dtype(torch::kFloat32).device(device()));
    std::memcpy(sent.data_ptr(), parameters, sent.nbytes());
    counted_copy(CopyPurpose::kWeights, sent, upload->on_device);
  }
  copy_ = upload->on_device;
  return copy_.const_data_ptr<float>();
}

}  // namespace prl
