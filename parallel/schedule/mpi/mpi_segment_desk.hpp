// Who works on which segment, of workers of an MPI job that each collect, learn and go on by themselves: the tickets of
// segment_tickets.hpp where no memory is shared. Who has nothing else to do for long hands them out, the first rank
// that serves parameters or a thread beside worker 0; workers say there that they would like to begin, and with that
// that they are at none.
#pragma once

#include <cstdint>
#include <vector>

#include "parallel/agree/server/mpi_server_messages.hpp"
#include "parallel/schedule/share_bound.hpp"
#include "parallel/transport/exchange_gate.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

enum class SegmentRequest : std::int32_t {
  kBegin,  // a worker is at no segment and asks for one
  kOpen,   // worker 0: segments below the limit may be begun
  kPause,  // worker 0: none may; answer once no other worker is at one
  kEnd     // worker 0: none may ever
};

struct SegmentCall {
  SegmentRequest request = SegmentRequest::kBegin;
  std::int32_t charged = 1;  // with an opening: whether steps pay their cost from then on
  std::uint64_t limit = 0;   // with an opening
};

// To a worker that asked for a segment, or for a pause.
struct SegmentAnswer {
  std::int32_t granted = 0;  // 0: the segments have ended
  std::int32_t charged = 1;
  std::uint64_t segment = 0;  // its number, from 0, of those that all workers begin
};

class MpiSegmentDesk {
 public:
  // `session` and `gate` must outlive it.
  MpiSegmentDesk(const MpiSession& session, const MpiServerRanks& ranks, const ExchangeGate& gate, double min_share);

  // Takes one call if one has come. Returns whether it did.
  bool poll();
  // Whether worker 0 has said so.
  bool ended() const { return ended_; }

 private:
  char& works(int worker) { return works_[static_cast<std::size_t>(worker)]; }
  void answer(int worker, MpiServerTag tag, bool granted, std::uint64_t segment = 0) const;
  bool begin_if_open(int worker);
  void begin_whoever_may();
  void end_pause();

  const MpiSession& session_;
  std::vector<char> works_;  // by worker: whether it is at a segment, or has yet to ask for its first
  std::vector<int> queue_;   // workers that ask for one, the first to ask first
  std::vector<std::uint64_t> begun_;  // segments, by worker
  const ExchangeGate& gate_;
  ShareBound shares_;
  std::uint64_t tickets_ = 0;
  std::uint64_t limit_ = 0;
  bool charged_ = true;
  bool pausing_ = false;
  bool ended_ = false;
};

}  // namespace prl
