// How much of the variance of the returns R the value function V explains: 1 is perfect, 0 no better than a constant.
//
//   1 - Var[R - V] / Var[R]
//
// This is the quantity that Stable-Baselines3 and CleanRL log under the same name.
#pragma once

#include <optional>

namespace prl {

class ExplainedVariance {
 public:
  void add(float target, float value) {
    count_ += 1.0;
    returns_.add(static_cast<double>(target));
    errors_.add(static_cast<double>(target) - static_cast<double>(value));
  }

  void add(const float* returns, const float* values, int rows) {
    for (int row = 0; row < rows; ++row) add(returns[row], values[row]);
  }

  // The explained variance, or nothing if the returns are all the same within rounding.
  std::optional<double> value() const {
    if (count_ == 0.0 || returns_.spread(count_) <= 1e-12 * returns_.squares) return std::nullopt;
    return 1.0 - errors_.spread(count_) / returns_.spread(count_);
  }

 private:
  struct Sums {
    double sum = 0.0;
    double squares = 0.0;

    void add(double value) {
      sum += value;
      squares += value * value;
    }
    double spread(double count) const { return squares - sum * sum / count; }
  };

  double count_ = 0.0;
  Sums returns_;
  Sums errors_;
};

}  // namespace prl
