// For tests/cli/algorithms/test_convolutions.py: a saved policy's outputs and gradient for the images in a file.
//
//   convolution_passes POLICY IMAGES ROWS cpu|emulated > FLOATS
//
// It writes heads and values three times: of an actor's kernel, of a learner's kernel, and of the differentiable network.
// Then follows the gradient of half the sum of the outputs' squares.
#include <cstdio>
#include <fstream>
#include <string>

#include "algorithms/networks/backpropagation.hpp"
#include "core/policies/policy_kernel.hpp"
#include "runner/io/policy_file.hpp"

namespace prl {
namespace {

void write(std::span<const float> values) { std::fwrite(values.data(), sizeof(float), values.size(), stdout); }

void run(Policy policy, const char* file, int rows, bool emulated) {
  policy.network.device = emulated ? Device::kEmulated : Device::kCpu;
  const NetworkLayout layout(policy.network);
  const float* parameters = policy.parameters.data();
  AlignedBuffer<float> images(area(rows, layout.spec.observation_size));
  std::ifstream(file, std::ios::binary)
      .read(reinterpret_cast<char*>(images.data()), static_cast<std::streamsize>(images.span().size_bytes()));
  AlignedBuffer<float> outputs(area(rows, layout.spec.head_size + 1));
  float* const values = outputs.data() + area(rows, layout.spec.head_size);
  for (const Batching batching : {Batching::kIndependentRows, Batching::kWholeBatch}) {
    PolicyKernel(layout, rows, batching).forward(parameters, images.data(), rows, outputs.data(), values);
    write(outputs.span());
  }
  const auto network = make_network(Backpropagation::kFlat, layout, rows);
  network->forward(parameters, images.data(), rows, outputs.data(), values);
  write(outputs.span());
  AlignedBuffer<float> gradient(layout.parameter_count);
  network->backward(parameters, outputs.data(), values, gradient.span());
  write(gradient.span());
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) try {
  if (argc != 5) return 2;
  prl::run(prl::load_policy(argv[1]), argv[2], std::stoi(argv[3]), std::string(argv[4]) == "emulated");
  return 0;
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 1;
}
