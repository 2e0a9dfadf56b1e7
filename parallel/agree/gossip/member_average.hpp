// The average of all members' parameters and how far the members are from it: what is looked at where every member has a
// copy of its own. A measurement, not a part of the agreement: its messages are not counted.
//
//   average       mean over i of x_i
//   disagreement  sqrt(mean over i of |x_i - average|^2)
#pragma once

#include <cstdint>
#include <span>

#include "core/numerics/aligned_buffer.hpp"
#include "parallel/transport/transport.hpp"

namespace prl {

struct MemberAverage {
  double disagreement = 0.0;
  std::uint64_t bytes = 0;  // of weights that all members together have sent since their ledgers were reset
};

// Values in [begin, end) are averaged, but are no part of the disagreement. A normaliser's statistics lie among the
// parameters, and their count of samples alone would outweigh all weights.
struct UnmeasuredRange {
  std::size_t begin = 0;
  std::size_t end = 0;
};

// Writes the average of the copies, each as long as `average`, added up in member order. Returns the disagreement.
template <typename Scalar>
double average_copies(std::span<const Scalar* const> copies, std::span<Scalar> average,
                      UnmeasuredRange unmeasured = {});

// Of copies that lie with the members of a transport.
template <typename Scalar>
class AverageOfMembers {
 public:
  // `transport` must outlive it.
  AverageOfMembers(Transport& transport, std::size_t parameter_count, UnmeasuredRange unmeasured = {});

  // All members call it, each with the bytes of weights that it had sent before its ledger began; member 0 gets the
  // answer, and the average in average(), added up in member order. Throws WorkerDied or std::runtime_error.
  MemberAverage measure(std::span<const Scalar> parameters, std::uint64_t bytes_before = 0);
  std::span<Scalar> average() { return average_.span(); }

 private:
  MemberAverage add_up(std::span<const Scalar> own, std::uint64_t own_bytes);

  Transport& transport_;
  AlignedBuffer<Scalar> average_;
  AlignedBuffer<std::byte> messages_;  // member 0: of the others, a stride apart; else the own one
  std::size_t stride_;
  UnmeasuredRange unmeasured_;
};

}  // namespace prl
