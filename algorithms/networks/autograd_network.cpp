#include "algorithms/networks/autograd_network.hpp"

#include <torch/torch.h>

#include <optional>

#include "algorithms/tensor/network_device.hpp"
#include "algorithms/tensor/tensor_network.hpp"

namespace prl {

struct AutogradNetwork::Graph {
  explicit Graph(const NetworkLayout& network_layout) : layout(network_layout), device(layout) {}

  NetworkLayout layout;
  NetworkDevice device;
  std::optional<TensorNetwork> network;  // on the parameters of the last forward pass
  TensorNetwork::Outputs outputs;
  const Sequences* sequences = nullptr;
};

AutogradNetwork::AutogradNetwork(const NetworkLayout& layout) : graph_(std::make_unique<Graph>(layout)) {}
AutogradNetwork::~AutogradNetwork() = default;

void AutogradNetwork::set_sequences(int /*part*/, const Sequences& sequences) { graph_->sequences = &sequences; }

void AutogradNetwork::copy_state_after(int row, float* state) const {
  copy_out(CopyPurpose::kTrajectories, graph_->outputs.states[row], state);
}

void AutogradNetwork::forward_part(int /*part*/, const float* parameters, const float* observations, int rows,
                                   float* heads, float* values) {
  Graph& graph = *graph_;
  NetworkDevice::run([&] {
    graph.network.emplace(graph.layout, graph.device.load(parameters), graph.device.device());
    const torch::Tensor on_host = view_of(observations, {rows, graph.layout.spec.value_inputs()});
    const torch::Tensor on_device = moved_to(CopyPurpose::kTrajectories, on_host, graph.device.device());
    graph.outputs = graph.network->forward(graph.network->inputs(on_device), graph.sequences);
    copy_out(CopyPurpose::kTrajectories, graph.outputs.heads, heads);
    copy_out(CopyPurpose::kTrajectories, graph.outputs.values, values);
  });
}

void AutogradNetwork::backward_part(int /*part*/, const float* /*parameters*/, const float* d_heads,
                                    const float* d_values, std::span<float> gradient) {
  NetworkDevice::run([&] {
    const auto& [heads, values, states, log_stds] = graph_->outputs;
    const auto beside = [](const torch::Tensor& outputs, const float* derivatives) {
      return moved_to(CopyPurpose::kGradients, view_of(derivatives, outputs.sizes()), outputs.device());
    };
    torch::autograd::backward({heads, values}, {beside(heads, d_heads), beside(values, d_values)});
    copy_gradients(graph_->network->layers(), gradient.data());
  });
}

}  // namespace prl
