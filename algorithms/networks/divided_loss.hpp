// Lets lent threads divide a policy's loss by rows (core/process/parallel_pieces.hpp).
//
// A loss has two sums over its rows: its value, and its derivative by the log standard deviations. The threads store the
// terms of both, and the caller adds them up in order. The sums therefore do not depend on the number of threads.
#pragma once

#include <algorithm>
#include <vector>

#include "algorithms/networks/policy_rows.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/process/parallel_pieces.hpp"

namespace prl {

// `Terms` holds the values that a loss reports, and has operator+=.
template <typename Terms>
class DividedLoss {
 public:
  DividedLoss(const NetworkSpec& spec, int max_rows)
      : shared_log_stds_(spec.action_kind == ActionKind::kContinuous && !spec.sde ? spec.head_size : 0),
        chunk_cost_(kCostOfOutput * kChunkRows * (spec.head_size + 1)),
        terms_(area(chunks_of(max_rows), 1)),
        log_std_terms_(area(max_rows, shared_log_stds_)) {}

  // Adds up loss(span, log_std_terms) over spans of the rows. The second argument is for PolicyRows::backward(). Where it
  // is null, the loss adds to `d_log_std` itself.
  template <typename Loss>
  Terms sum(int rows, float* d_log_std, const Loss& loss) {
    const int chunks = chunks_of(rows);
    const int pieces = pieces_for(chunks, chunk_cost_);
    const bool stores_terms = pieces > 1 && shared_log_stds_ > 0;
    parallel_pieces(pieces, [&](Piece piece) {
      const IndexSpan own = piece.share_of(chunks);
      for (int chunk = own.first; chunk < own.end(); ++chunk) {
        const int first = chunk * kChunkRows;
        float* const log_std_terms = stores_terms ? log_std_terms_.data() + area(first, shared_log_stds_) : nullptr;
        terms_[area(chunk, 1)] = loss(IndexSpan{first, std::min(kChunkRows, rows - first)}, log_std_terms);
      }
    });
    for (int row = 0; stores_terms && row < rows; ++row) {
      const float* const of_row = log_std_terms_.data() + area(row, shared_log_stds_);
      for (int d = 0; d < shared_log_stds_; ++d) d_log_std[d] += of_row[d];
    }
    Terms total;
    for (int chunk = 0; chunk < chunks; ++chunk) total += terms_[area(chunk, 1)];
    return total;
  }

 private:
  static constexpr int kChunkRows = PolicyRows::kMost;
  static constexpr double kCostOfOutput = 250.0;

  static int chunks_of(int rows) { return (rows + kChunkRows - 1) / kChunkRows; }

  int shared_log_stds_;  // those that all rows have in common
  double chunk_cost_;
  std::vector<Terms> terms_;            // by chunk
  AlignedBuffer<float> log_std_terms_;  // [rows][shared_log_stds_]
};

}  // namespace prl
