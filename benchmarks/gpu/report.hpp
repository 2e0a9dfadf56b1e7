// The document that gpu_kernels prints, in the form of Google Benchmark's, and what its lines are made of.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace prl::gpu {

// Every row is also written to the standard error when it is there, so that those before a failure or a time limit remain.
class Report {
 public:
  // A row; `rate` is its unit a second, e.g. "steps/s", of `amount` in `seconds`. `label`: what else it must say, such
  // as the arithmetic.
  void time(const std::string& name, double seconds, const std::string& rate, double amount,
            const std::string& label = "");

  // `difference`: 0 where the bits are the processor's.
  void check(const std::string& name, bool good, double difference);

  // To the standard output. Returns whether every check was good.
  bool print(const std::string& context) const;

 private:
  void add(std::string line);

  std::vector<std::string> lines_;
  bool all_good_ = true;
};

// Of the seconds that `launch` returns; a first launch does not count.
double median_of(int launches, const std::function<double()>& launch);

// max |a - b|, NaN where one is.
double largest_difference(const std::vector<float>& a, const std::vector<float>& b);

}  // namespace prl::gpu
