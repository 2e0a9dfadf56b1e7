// Solves (F + damping I) x = b, one product with F at a time.
//
//   alpha = r.r / p.Ap,   x <- x + alpha p,   r' = r - alpha Ap,   p <- r' + (r'.r' / r.r) p
//
// Source: Hestenes and Stiefel, "Methods of conjugate gradients for solving linear systems" (1952). It starts at x = 0.
#pragma once

#include <algorithm>
#include <numeric>
#include <span>
#include <vector>

namespace prl {

class ConjugateGradient {
 public:
  ConjugateGradient(std::size_t size, double damping)
      : damping_(damping), b_(size), x_(size), r_(size), product_(size), p_(size) {}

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
    for (std::size_t i = 0; i < p_.size(); ++i)
      product_[i] = static_cast<double>(product[i]) + damping_ * static_cast<double>(p_[i]);
    const double curvature = std::inner_product(p_.begin(), p_.end(), product_.begin(), 0.0);
    if (!(curvature > 0.0)) {
      residual_ = 0.0;
      return;
    }
    const double alpha = residual_ / curvature;
    for (std::size_t i = 0; i < p_.size(); ++i) {
      x_[i] += alpha * static_cast<double>(p_[i]);
      r_[i] -= alpha * product_[i];
    }
    const double residual = dot(r_, r_);
    for (std::size_t i = 0; i < p_.size(); ++i)
      p_[i] = static_cast<float>(r_[i] + residual / residual_ * static_cast<double>(p_[i]));
    residual_ = residual;
  }

  std::span<const double> solution() const { return x_; }
  // Returns x.Ax for A = F + damping I. It needs no further product, since Ax = b - r.
  double curvature() const { return dot(x_, b_) - dot(x_, r_); }

 private:
  static double dot(const std::vector<double>& a, const std::vector<double>& b) {
    return std::inner_product(a.begin(), a.end(), b.begin(), 0.0);
  }

  double damping_;
  std::vector<double> b_;
  std::vector<double> x_;
  std::vector<double> r_;
  std::vector<double> product_;
  std::vector<float> p_;
  double residual_ = 0.0;  // r.r
};

}  // namespace prl
