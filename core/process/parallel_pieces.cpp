#include "core/process/parallel_pieces.hpp"

#include <limits>

namespace prl {

int pieces_worth_dividing(double cost) {
  // A hand-over takes about a microsecond, and a piece of this cost takes about three.
  constexpr double kLeastCostOfPiece = 1e5;
  constexpr double kMostPieces = std::numeric_limits<int>::max();
  return static_cast<int>(std::clamp(cost / kLeastCostOfPiece, 1.0, kMostPieces));
}

}  // namespace prl
