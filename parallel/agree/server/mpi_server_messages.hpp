// Messages between the workers of an MPI job and the ranks that serve parameters to them: the workers come first, then the
// servers, which hold a range of the parameters each.
//
//   worker -> server   a call; with a merge or a gradient the values of the server's range, in pieces; with changes of
//                      cells those of them that lie in it, in one message
//   server -> worker   an answer; with a merge, a pull or changes of cells the parameters of its range, in pieces
//
// A long range crosses in pieces, so that a server works on one while the next is on its way in and the last on its way
// back. How long they are both ends know.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "parallel/agree/gradient_agreement.hpp"

namespace prl {

struct MpiServerRanks {
  int workers = 1;
  int servers = 1;
  std::size_t parameter_count = 0;

  int size() const { return workers + servers; }
  int rank_of(int server) const { return workers + server; }
  // The rank that hands segments out (parallel/schedule/mpi/mpi_segment_desk.hpp); without servers worker 0's.
  int desk() const { return servers > 0 ? rank_of(0) : 0; }
  ParameterRange range_of_server(int server) const { return range_of(server, servers, parameter_count); }
};

// Apart from the tags of transport and collectors.
enum MpiServerTag : int {
  kServerCallTag = 300,
  kServerPieceTag = 301,
  kServerAnswerTag = 302,
  kSegmentCallTag = 303,
  kSegmentAnswerTag = 304,
  kSegmentPauseTag = 305,
  kSegmentReportTag = 306,
  kStatisticsCallTag = 307,
  kStatisticsAnswerTag = 308,
  kTurnsEndTag = 309,
  kLocalParametersTag = 310
};

enum class ServerRequest : std::int32_t {
  kMerge,  // values are the worker's parameters: merge them and send back what came of it
  kPull,   // send the parameters
  kPush,   // a gradient, or changes of cells: step by it
  kLook,   // send the parameters to one that does not learn from them
  kLeave   // the worker's last
};

struct ServerCall {
  ServerRequest request = ServerRequest::kLeave;
  std::int32_t segment_ends = 0;     // with a push: 1 if it is its segment's last
  double gradient_square_sum = 0.0;  // with a push: over all servers' ranges
};

struct ServerAnswer {
  // Merges, or pushes, by others since the worker received the parameters; to one that only looks, all so far.
  std::int64_t changes = 0;
};

// What is to become of one cell of a table: what the number means, the two ends know.
struct CellChange {
  std::uint64_t cell = 0;
  double change = 0.0;
};

inline constexpr std::size_t kValuesOfPiece = 32768;

inline std::size_t pieces_of(const ParameterRange& range) {
  return (range.size() + kValuesOfPiece - 1) / kValuesOfPiece;
}

inline ParameterRange piece_of(const ParameterRange& range, std::size_t piece) {
  const std::size_t begin = range.begin + piece * kValuesOfPiece;
  return {begin, std::min(begin + kValuesOfPiece, range.end)};
}

}  // namespace prl
