// Solves (F + damping I) x = b, one product with F at a time.
//
//   alpha = r.r / p.Ap,   x <- x + alpha p,   r' = r - alpha Ap,   p <- r' + (r'.r' / r.r) p
//
// Source: Hestenes and Stiefel, "Methods of conjugate gradients for solving linear systems" (1952). It starts at x = 0.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "core/learner.hpp"

namespace prl {

class ConjugateGradient {
 public:
  // Within `zeros`, b and every product are 0. Skipping them shortens the sums, which threads cannot divide.
  ConjugateGradient(std::size_t size, double damping, ParameterRange zeros = {})
      : damping_(damping), zeros_(zeros), b_(size), x_(size), r_(size), product_(size), p_(size) {}

  void start(const float* b) {
    std::copy_n(b, p_.size(), p_.begin());
    std::copy(p_.begin(), p_.end(), b_.begin());
    r_ = b_;
    std::fill(x_.begin(), x_.end(), 0.0);
    residual_ = dot(r_, r_);
  }

  // The search direction p, which the caller multiplies by F next.
  const float* direction() const { return p_.data(); }
  bool converged() const { return !(residual_ > 1e-10); }

  // Does one iteration, given the product F p.
  void step(const float* product) {
    double curvature = 0.0;
    for_each_unknown([&](std::size_t i) {
      product_[i] = static_cast<double>(product[i]) + damping_ * static_cast<double>(p_[i]);
      curvature += static_cast<double>(p_[i]) * product_[i];
    });
    if (!(curvature > 0.0)) {
      residual_ = 0.0;
      return;
    }
    const double alpha = residual_ / curvature;
    double residual = 0.0;
    for_each_unknown([&](std::size_t i) {
      x_[i] += alpha * static_cast<double>(p_[i]);
      r_[i] -= alpha * product_[i];
      residual += r_[i] * r_[i];
    });
    const double beta = residual / residual_;
    for_each_unknown([&](std::size_t i) { p_[i] = static_cast<float>(r_[i] + beta * static_cast<double>(p_[i])); });
    residual_ = residual;
  }

  std::span<const double> solution() const { return x_; }
  // Returns x.Ax for A = F + damping I. It needs no further product, since Ax = b - r.
  double curvature() const { return dot(x_, b_) - dot(x_, r_); }

 private:
  template <typename Body>
  void for_each_unknown(const Body& body) const {
    for (std::size_t i = 0; i < zeros_.begin; ++i) body(i);
    for (std::size_t i = zeros_.end; i < p_.size(); ++i) body(i);
  }

  double dot(const std::vector<double>& a, const std::vector<double>& b) const {
    double sum = 0.0;
    for_each_unknown([&](std::size_t i) { sum += a[i] * b[i]; });
    return sum;
  }

  double damping_;
  ParameterRange zeros_;
  std::vector<double> b_;
  std::vector<double> x_;
  std::vector<double> r_;
  std::vector<double> product_;
  std::vector<float> p_;
  double residual_ = 0.0;  // r.r
};

}  // namespace prl
