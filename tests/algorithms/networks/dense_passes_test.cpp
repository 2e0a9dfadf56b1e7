// A layer's backward pass against one chain of multiply-adds an element, whichever operand it transposes.
#include "algorithms/networks/dense_passes.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/numerics/float_math.hpp"
#include "core/numerics/random.hpp"
#include "tests/support/catch2.hpp"

namespace {

using prl::Activation;
using prl::area;

std::vector<float> random_floats(std::size_t count, std::uint32_t stream) {
  prl::Rng rng(3, prl::RandomPurpose::kAction, stream, 0);
  std::vector<float> values(count);
  for (float& value : values) value = rng.normal();
  return values;
}

float through_activation(Activation activation, float h, float derivative) {
  if (activation == Activation::kTanh) return derivative * (1.0F - h * h);
  return h > 0.0F ? derivative : 0.0F;
}

}  // namespace

TEST_CASE("The derivative by a layer's inputs has the same bits for any number of rows") {
  const Activation activation = GENERATE(Activation::kRelu, Activation::kTanh);
  const int rows = GENERATE(20, 96, 140);
  const bool stops_at_inputs = GENERATE(false, true);
  CAPTURE(activation, rows, stops_at_inputs);
  constexpr int kInputs = 150;
  constexpr int kOutputs = 131;
  const std::vector<float> weights = random_floats(area(kInputs, kOutputs), 1);
  const std::vector<float> inputs = random_floats(area(rows, kInputs), 2);
  std::vector<float> d_outputs = random_floats(area(rows, kOutputs), 3);
  for (float& value : d_outputs) value = std::max(value, 0.0F);

  std::vector<float> d_inputs(area(rows, kInputs));
  prl::AlignedBuffer<float> scratch(2 * d_inputs.size());
  const prl::Activated activated{activation, stops_at_inputs ? nullptr : inputs.data()};
  prl::pass_back_layer({kInputs, kOutputs, 0, 0}, weights.data(), rows, d_outputs.data(), activated, d_inputs.data(),
                       scratch.data());

  int wrong = 0;
  for (int row = 0; row < rows; ++row) {
    for (int input = 0; input < kInputs; ++input) {
      float expected = 0.0F;
      for (std::size_t k = 0; k < kOutputs; ++k) {
        expected = prl::multiply_add(d_outputs[area(row, kOutputs) + k], weights[area(input, kOutputs) + k], expected);
      }
      const std::size_t index = area(row, kInputs) + static_cast<std::size_t>(input);
      if (!stops_at_inputs) expected = through_activation(activation, inputs[index], expected);
      if (d_inputs[index] != expected) ++wrong;
    }
  }
  REQUIRE(wrong == 0);
}
