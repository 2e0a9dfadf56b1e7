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

void AutogradNetwork::copy_state_after(int row, float* state) const { copy_out(graph_->outputs.states[row], state); }

void AutogradNetwork::forward_part(int /*part*/, const float* parameters, const float* observations, int rows,
                                   float* heads, float* values) {
  Graph& graph = *graph_;
  NetworkDevice::run([&] {
    graph.network.emplace(graph.layout, graph.device.load(parameters), graph.device.device());
    graph.outputs = graph.network->forward(graph.network->inputs(observations, rows), graph.sequences);
    copy_out(graph.outputs.heads, heads);
    copy_out(graph.outputs.values, values);
  });
}

void AutogradNetwork::backward_part(int /*part*/, const float* /*parameters*/, const float* d_heads,
                                    const float* d_values, std::span<float> gradient) {
  NetworkDevice::run([&] {
    const auto& [heads, values, states] = graph_->outputs;
    torch::autograd::backward({heads, values}, {view_of(d_heads, heads.sizes()).to(heads.device()),
                                                view_of(d_values, values.sizes()).to(values.device())});
    for (const TensorNetwork::Layer& layer : graph_->network->layers()) {
      copy_out(layer.weight.grad(), gradient.data() + layer.place.weight_offset);
      copy_out(layer.bias.grad(), gradient.data() + layer.place.bias_offset);
    }
  });
}

}  // namespace prl
