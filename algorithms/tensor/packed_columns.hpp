// The columns of a replay's batch in one buffer, so that they reach the device in one copy.
#pragma once

#include <torch/torch.h>

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <numeric>
#include <vector>

#include "algorithms/tensor/tensor_device.hpp"

namespace prl {

class PackedColumns {
 public:
  // A column of width 0 is absent.
  PackedColumns(std::int64_t rows, std::initializer_list<int> widths, torch::Device device) {
    const std::int64_t size = rows * std::reduce(widths.begin(), widths.end());
    on_host_ = torch::empty({size}, torch::dtype(torch::kFloat32).pinned_memory(device.is_cuda()));
    on_device_ = torch::empty({size}, torch::dtype(torch::kFloat32).device(device));
    std::int64_t first = 0;
    for (const int width : widths) {
      columns_.push_back(on_device_.narrow(0, first, rows * width).view({rows, width}));
      first += rows * width;
    }
  }

  // `sources` are in the host's memory, in the order of the widths.
  void send(std::initializer_list<const float*> sources) {
    auto* next = on_host_.data_ptr<float>();
    auto column = columns_.begin();
    for (const float* source : sources) next = std::copy_n(source, (column++)->numel(), next);
    counted_copy(CopyPurpose::kTrajectories, on_host_, on_device_);
  }

  // [rows][width], on the device.
  const torch::Tensor& operator[](std::size_t column) const { return columns_[column]; }

 private:
  torch::Tensor on_host_;
  torch::Tensor on_device_;
  std::vector<torch::Tensor> columns_;
};

}  // namespace prl
