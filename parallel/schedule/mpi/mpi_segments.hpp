// Segments as a worker of an MPI job sees them: it asks the desk (mpi_segment_desk.hpp) for one at a time, and sends a
// report of each that it has learned from to worker 0, which counts rounds by the reports, in the gate's order.
//
// What is counted of a segment: a call, an answer and a report of control.
#pragma once

#include <cstdint>
#include <functional>

#include "parallel/agree/server/mpi_server_messages.hpp"
#include "parallel/schedule/async_worker.hpp"
#include "parallel/schedule/mpi/mpi_segment_desk.hpp"
#include "parallel/schedule/segment_tickets.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

class MpiSegments {
 public:
  static constexpr std::size_t kBytesOfSegment = sizeof(SegmentCall) + sizeof(SegmentAnswer) + sizeof(SegmentReport);
  static constexpr int kMessagesOfSegment = 3;

  // `session` and `gate` must outlive it.
  MpiSegments(const MpiSession& session, const MpiServerRanks& ranks, const ExchangeGate& gate);

  // Asks for a segment, unless one is asked for, and returns whether it may be begun. If not, it may later, or never.
  bool begin();
  // The same, waiting until it may begin. Returns false once the segments have ended.
  bool await_begin();
  // The same, calling `meanwhile` whenever a message may have come.
  bool await_begin(const std::function<void()>& meanwhile);
  // Of the segment that may be begun: whether steps pay their cost, and its number among those of all workers.
  bool charged() const { return answer_.charged != 0; }
  std::uint64_t segment() const { return answer_.segment; }
  void finish(const SegmentReport& report) const;
  // Tells the servers that this worker takes no further turn, so that they serve whoever calls. Every
  // worker must call it before it leaves. Further calls do nothing.
  void end_turns();

  // Worker 0: the segments below `limit` may be begun, by all together; their steps pay their cost or do not.
  void open_until(std::uint64_t limit, bool charge) const;
  // The report of a segment, if there is one.
  bool take(SegmentReport& report);
  // Returns once there is a report, a segment may be begun, or done() says so.
  template <typename Done>
  void await_news(const Done& done) {
    session_.waiting().until([&] { return has_answer() || has_report() || done(); });
  }
  // Returns once the desk has answered the request for a segment.
  void await_answer() {
    session_.waiting().until([this] { return has_answer(); });
  }
  // Reports taken so far.
  std::uint64_t taken() const { return taken_; }
  // Lets none begin any more and returns once all other workers ask for one. open_until() goes on.
  void pause() const;
  // The same, calling `meanwhile` whenever a report may have come.
  void pause(const std::function<void()>& meanwhile) const;
  // Lets none ever begin any more; what this worker has asked for is taken back.
  void end();

 private:
  void call(const SegmentCall& call) const;
  bool has_answer();
  int next_reporter() const;
  bool has_report() const;

  const MpiSession& session_;
  MpiServerRanks ranks_;
  int desk_;  // its rank
  const ExchangeGate& gate_;
  bool ended_turns_ = false;
  bool asked_ = false;
  bool answered_ = false;
  SegmentAnswer answer_;
  std::uint64_t taken_ = 0;  // worker 0's
};

// Segment after segment, until they end. `stop` gives a segment up before any update. `while_resting` is called while
// the worker waits for its next segment.
void serve_segments(
    MpiSegments& segments, AsyncWorker& worker, Actor& actor, const std::atomic<bool>& stop,
    const std::function<void()>& while_resting = [] {});

}  // namespace prl
