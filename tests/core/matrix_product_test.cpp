// The matrix product against one chain of multiply-adds an element, bit for bit, in every shape of tile and tail.
#include "core/numerics/matrix_product.hpp"

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/numerics/aligned_buffer.hpp"
#include "core/numerics/float_math.hpp"
#include "core/numerics/random.hpp"
#include "tests/support/catch2.hpp"

namespace {

using prl::MatrixProduct;

constexpr float kUntouched = -123.0F;

std::vector<float> random_floats(std::size_t count, std::uint32_t stream) {
  prl::Rng rng(3, prl::RandomPurpose::kAction, stream, 0);
  std::vector<float> values(count);
  for (float& value : values) value = rng.normal();
  return values;
}

// Element (row, column) as the header defines it.
float chain(const MatrixProduct& p, int row, int column) {
  float sum = p.bias != nullptr ? p.bias[column] : 0.0F;
  for (int k = 0; k < p.depth; ++k) {
    sum = prl::multiply_add(p.a[row * p.a_row_stride + k * p.a_depth_stride], p.b[k * p.b_stride + column], sum);
  }
  return sum;
}

struct Shape {
  int rows, columns, depth;
};

// Rows of A, B and C lie apart by more than their length, and each starts `offset` floats after a vector's address.
// Compares every element with its chain and sees that nothing between the rows of C is written.
void check_product(const Shape& shape, bool transposed, bool with_bias, std::size_t offset, bool sparse = false) {
  const auto [rows, columns, depth] = shape;
  CAPTURE(rows, columns, depth, transposed, with_bias, offset, sparse);
  const std::ptrdiff_t a_length = (transposed ? rows : depth) + 1;
  const std::ptrdiff_t b_stride = columns + 3;
  const std::ptrdiff_t c_stride = columns + 2;
  const auto a_floats = static_cast<std::size_t>(a_length * (transposed ? depth : rows));
  std::vector<float> a = random_floats(a_floats + offset, 1);
  for (float& value : a) value = sparse && value < 0.0F ? 0.0F : value;
  const std::vector<float> b = random_floats(static_cast<std::size_t>(depth * b_stride) + offset, 2);
  const std::vector<float> bias = random_floats(static_cast<std::size_t>(columns) + offset, 3);
  std::vector<float> c(static_cast<std::size_t>(rows * c_stride) + offset, kUntouched);
  const MatrixProduct product{.rows = rows,
                              .columns = columns,
                              .depth = depth,
                              .a = a.data() + offset,
                              .a_row_stride = transposed ? 1 : a_length,
                              .a_depth_stride = transposed ? a_length : 1,
                              .b = b.data() + offset,
                              .b_stride = b_stride,
                              .bias = with_bias ? bias.data() + offset : nullptr,
                              .c = c.data() + offset,
                              .c_stride = c_stride};
  prl::multiply(product);
  int wrong = 0;
  for (int r = 0; r < rows; ++r) {
    for (int j = 0; j < c_stride; ++j) {
      wrong += product.c[r * c_stride + j] != (j < columns ? chain(product, r, j) : kUntouched);
    }
  }
  for (std::size_t i = 0; i < offset; ++i) wrong += c[i] != kUntouched;
  REQUIRE(wrong == 0);
}

}  // namespace

TEST_CASE("Every element is one chain of multiply-adds in the order of depth, whatever tile or tail it falls in") {
  const bool transposed = GENERATE(false, true);
  const bool with_bias = GENERATE(false, true);
  for (int rows = 1; rows <= 19; ++rows) {
    for (const int columns : {1, 2, 3, 4, 5, 7, 8, 9, 15, 16, 17, 31, 32, 33, 48, 63, 64, 65, 127, 128, 130, 145}) {
      for (const int depth : {1, 2, 5, 33}) check_product({rows, columns, depth}, transposed, with_bias, 0);
    }
  }
}

TEST_CASE("Many rows take copies of B's panels, and more terms than a panel has go on from the sums so far") {
  const bool transposed = GENERATE(false, true);
  const bool with_bias = GENERATE(false, true);
  for (const int rows : {18, 23, 24, 29, 64}) {
    for (const int columns : {1, 12, 32, 39, 75}) {
      for (const int depth : {3, 128, 257, 520, 1030}) check_product({rows, columns, depth}, transposed, with_bias, 1);
    }
  }
}

TEST_CASE("A large weight gradient, a packed panel and a narrow layer have the same chains") {
  check_product({1031, 512, 300}, true, false, 1);
  for (const bool transposed : {false, true}) {
    check_product({41, 200, 130}, transposed, true, 1);
    check_product({100, 32, 96}, transposed, true, 1);
    check_product({100, 29, 255}, transposed, true, 1);
  }
}

TEST_CASE("Leaving out the zeros behind a ReLU changes no element, also of a product in parts") {
  const bool transposed = GENERATE(false, true);
  const int length = GENERATE(1, 33, 64, 150);
  const int rows = transposed ? 64 : length;
  const int depth = transposed ? length : 64;
  const auto floats = static_cast<std::size_t>(64 * length);
  std::vector<float> a = random_floats(floats, 1);
  for (float& value : a) value = value > 0.3F ? value : 0.0F;
  const std::vector<float> b = random_floats(static_cast<std::size_t>(64 * depth), 2);
  const std::vector<float> bias = random_floats(64, 3);
  std::vector<float> c(static_cast<std::size_t>(64 * rows));
  MatrixProduct product{rows, 64, depth, a.data(), transposed ? 1 : 64, transposed ? 64 : 1, b.data(), 64, bias.data(), c.data(), 64};
  prl::multiply(product);
  for (int i = 0; i < 64 * rows; ++i) REQUIRE(product.c[i] == chain(product, i / 64, i % 64));
  const std::vector<float> first = c;
  product.adds = true;
  prl::multiply(product);
  for (int i = 0; i < 64 * rows; ++i) {
    product.bias = first.data() + i / 64 * 64;
    REQUIRE(product.c[i] == chain(product, i / 64, i % 64));
  }
}

TEST_CASE("Leaving out the zeros of a wide layer changes no element, in its blocks or at its edges") {
  const bool transposed = GENERATE(false, true);
  const bool with_bias = GENERATE(false, true);
  for (const int rows : {18, 64, 323}) {
    for (const int columns : {64, 139, 200, 256}) {
      for (const int depth : {5, 64, 128, 131}) check_product({rows, columns, depth}, transposed, with_bias, 1, true);
    }
  }
  // A's lines are 1,024 floats apart, at which a transposed A is copied too.
  check_product({1023, 64, 70}, transposed, with_bias, 1, true);
}

TEST_CASE("An epilogue is applied once, to the finished sum, whichever kernel takes the product") {
  using prl::Epilogue;
  const Epilogue epilogue = GENERATE(Epilogue::kRelu, Epilogue::kReluDerivative, Epilogue::kTanhDerivative);
  const bool sparse = GENERATE(false, true);
  const bool transposed = GENERATE(false, true);
  for (const Shape& shape : {Shape{7, 64, 1}, Shape{7, 128, 4}, Shape{11, 37, 5}, Shape{64, 64, 64}, Shape{20, 33, 150},
                             Shape{300, 19, 530}, Shape{2, 600, 500}, Shape{260, 128, 128}, Shape{19, 139, 131}}) {
    CAPTURE(epilogue, sparse, transposed, shape.rows, shape.columns, shape.depth);
    std::vector<float> a = random_floats(prl::area(shape.rows, shape.depth), 1);
    for (float& value : a) value = sparse && value < 0.0F ? 0.0F : value;
    const std::vector<float> b = random_floats(prl::area(shape.depth, shape.columns), 2);
    const std::vector<float> h = random_floats(prl::area(shape.rows, shape.columns), 3);
    std::vector<float> c(h.size());
    const MatrixProduct product{.rows = shape.rows,
                                .columns = shape.columns,
                                .depth = shape.depth,
                                .a = a.data(),
                                .a_row_stride = transposed ? 1 : shape.depth,
                                .a_depth_stride = transposed ? shape.rows : 1,
                                .b = b.data(),
                                .b_stride = shape.columns,
                                .c = c.data(),
                                .c_stride = shape.columns,
                                .epilogue = epilogue,
                                .activations = epilogue == Epilogue::kRelu ? nullptr : h.data()};
    prl::multiply(product);
    int wrong = 0;
    for (int i = 0; i < shape.rows * shape.columns; ++i) {
      const float sum = chain(product, i / shape.columns, i % shape.columns);
      const float gate = epilogue == Epilogue::kRelu ? sum : product.activations[i];
      const float rectified = gate > 0.0F ? sum : 0.0F;
      wrong += product.c[i] != (epilogue == Epilogue::kTanhDerivative ? sum * (1.0F - gate * gate) : rectified);
    }
    REQUIRE(wrong == 0);
  }
}

TEST_CASE("Every term counts once, and only a zero's terms count as skipped") {
  constexpr int kRows = 70;
  constexpr int kDepth = 130;
  constexpr int kColumns = 200;
  const bool sparse = GENERATE(false, true);
  std::vector<float> a = random_floats(prl::area(kRows, kDepth), 1);
  for (float& value : a) value = sparse && value < 0.3F ? 0.0F : value;
  const std::vector<float> b = random_floats(prl::area(kDepth, kColumns), 2);
  std::vector<float> c(prl::area(kRows, kColumns));
  prl::terms_of_thread = {};
  prl::multiply_whole(kRows, kDepth, kColumns, a.data(), b.data(), c.data());
  CHECK(prl::terms_of_thread.computed + prl::terms_of_thread.skipped == kRows * kDepth * kColumns);
  CHECK(prl::terms_of_thread.skipped <= std::ranges::count(a, 0.0F) * kColumns);
}

TEST_CASE("Operands need no alignment") {
  for (std::size_t offset = 1; offset < 16; ++offset) {
    for (const Shape& shape : {Shape{1, 17, 3}, Shape{6, 40, 5}, Shape{9, 33, 16}, Shape{16, 256, 7}}) {
      check_product(shape, false, true, offset);
      check_product(shape, true, false, offset);
    }
  }
}

TEST_CASE("The shapes of the networks in use") {
  for (const Shape& shape : {Shape{64, 256, 256}, Shape{1, 256, 3}, Shape{64, 1, 256}, Shape{64, 64, 64}}) {
    check_product(shape, false, true, 0);
    check_product(shape, true, false, 0);
  }
}

TEST_CASE("A product of depth 0 is the bias, or zero") {
  const std::vector<float> bias = {1.0F, 2.0F, 3.0F};
  for (const int rows : {2, 50}) {
    std::vector<float> c(static_cast<std::size_t>(rows) * 3, kUntouched);
    MatrixProduct product{.rows = rows, .columns = 3, .b_stride = 3, .bias = bias.data(), .c = c.data(), .c_stride = 3};
    prl::multiply(product);
    for (std::size_t i = 0; i < c.size(); ++i) REQUIRE(c[i] == bias[i % 3]);
    product.bias = nullptr;
    prl::multiply(product);
    CHECK(c == std::vector<float>(c.size(), 0.0F));
  }
}

TEST_CASE("A product agrees with double precision within the rounding of its terms") {
  const int depth = 256;
  const std::vector<float> a = random_floats(static_cast<std::size_t>(depth), 4);
  const std::vector<float> b = random_floats(static_cast<std::size_t>(depth) * 20, 5);
  std::vector<float> c(20);
  prl::multiply({.rows = 1,
                 .columns = 20,
                 .depth = depth,
                 .a = a.data(),
                 .a_row_stride = depth,
                 .a_depth_stride = 1,
                 .b = b.data(),
                 .b_stride = 20,
                 .c = c.data(),
                 .c_stride = 20});
  for (std::size_t j = 0; j < 20; ++j) {
    double sum = 0.0;
    double size = 0.0;
    for (std::size_t k = 0; k < a.size(); ++k) {
      const double term = static_cast<double>(a[k]) * static_cast<double>(b[k * 20 + j]);
      sum += term;
      size += std::abs(term);
    }
    CHECK(std::abs(static_cast<double>(c[j]) - sum) < depth * 0x1p-24 * size);
  }
}

TEST_CASE("An indirect product has the elements of the product of its unrolled rows") {
  const int rows = GENERATE(1, 5, 8, 13);
  const int columns = GENERATE(3, 16, 32, 75);
  const int depth = GENERATE(0, 1, 12, 401);
  const bool adds = GENERATE(false, true);
  CAPTURE(rows, columns, depth, adds);
  std::vector<int> row_offsets;
  std::vector<int> depth_offsets;
  for (int r = 0; r < rows; ++r) row_offsets.push_back(r * 7 % 10);
  for (int k = 0; k < depth; ++k) depth_offsets.push_back(k * 37 % 91);
  const std::vector<float> pixels = random_floats(100, 1);
  std::vector<float> unrolled;
  for (const int row : row_offsets) {
    for (const int term : depth_offsets) unrolled.push_back(pixels.at(static_cast<std::size_t>(row + term)));
  }
  const std::vector<float> b = random_floats(prl::area(depth + 1, columns), 2);
  const std::vector<float> bias = random_floats(prl::area(1, columns), 3);
  std::vector<float> expected = random_floats(prl::area(rows, columns), 4);
  std::vector<float> computed = expected;
  MatrixProduct product{.rows = rows,
                        .columns = columns,
                        .depth = depth,
                        .a = unrolled.data(),
                        .a_row_stride = depth,
                        .b = b.data(),
                        .b_stride = columns,
                        .bias = bias.data(),
                        .c = expected.data(),
                        .c_stride = columns,
                        .adds = adds,
                        .epilogue = prl::Epilogue::kRelu};
  prl::multiply(product);
  product.a = pixels.data();
  product.c = computed.data();
  prl::multiply_indirect({product, row_offsets.data(), depth_offsets.data()});
  REQUIRE(computed == expected);
}
