// Asynchronous pairs (pair_averaging.hpp has the equations and their source) whose copies lie with the ranks of an MPI
// job. Beside each rank's worker a thread answers for its copy, so that others average with it while the worker
// computes.
//
// An average holds the locks of both copies, the lower member's first, so no two members wait for each other:
//
//   a member calls a higher one   it locks its own copy and sends it; the other's thread averages and sends the mean back
//   a member calls a lower one    the other's thread locks its copy and sends it; the member averages and sends the mean back
//
// So averages follow one another on each copy as in shared memory, and the copies' sum changes by what was learned
// alone.
//
// What is counted, for S bytes of parameters, an average: 2 S of weights, S each way, and a call of control, by the
// member that calls.
#pragma once

#include <atomic>
#include <cstdint>
#include <exception>
#include <functional>
#include <mutex>
#include <span>
#include <thread>

#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/gossip/member_average.hpp"
#include "parallel/agree/gossip/pair_member.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

enum class PairRequest : std::int32_t {
  kAverage,  // the caller's copy follows: average with it
  kLend,     // send the copy, and take the mean in its place
  kLook      // send the copy, and how often its member has met others
};

// All members' copies, as one of them sees them.
struct PairView {
  double disagreement = 0.0;   // how far they are apart (member_average.hpp)
  std::uint64_t meetings = 0;  // calls of meet() so far, by all members
};

template <typename Scalar>
class MpiPairAveraging final : public PairMember<Scalar> {
 public:
  // Of all ranks of `session`, which must allow calls from several threads and outlive it. `initial`: what the members
  // start from, and their copies too. The thread also calls `poll_others`, if there is one, which takes a message of
  // another kind and returns whether there was one. Throws what PairMember() throws.
  MpiPairAveraging(const MpiSession& session, GossipTopology topology, std::span<const Scalar> initial,
                   std::uint64_t seed, std::function<bool()> poll_others = {});
  // After leave(), or where the job ends. The same ranks may make the next one once all have destroyed this one.
  ~MpiPairAveraging() override;
  MpiPairAveraging(const MpiPairAveraging&) = delete;
  MpiPairAveraging& operator=(const MpiPairAveraging&) = delete;

  Meeting meet(std::span<Scalar> parameters) override;
  Meeting publish(std::span<Scalar> parameters) override;

  // By one member: writes the average of all copies, each as it is when it is sent. Nothing is counted.
  PairView average_copies(std::span<Scalar> to, UnmeasuredRange unmeasured = {});
  // After the last meeting. Collective: returns once no member calls any more.
  void leave();

 private:
  // Under the lock: adds what was learned. Returns the averages by others since the copy was taken.
  Meeting add_learned_to_copy(std::span<Scalar> parameters);

  void call(int member, PairRequest request) const;
  template <typename Value>
  void send(int member, int tag, std::span<const Value> values) const;
  template <typename Value>
  void receive(int member, int tag, std::span<Value> values) const;
  template <typename Done>
  void wait_until(const Done& done) const;

  // The thread's.
  void answer_calls();
  bool answer_call();

  const MpiSession& session_;
  std::function<bool()> poll_others_;
  std::mutex mutex_;  // of the next three
  AlignedBuffer<Scalar> copy_;
  std::uint64_t meetings_ = 0;
  std::uint64_t averages_ = 0;  // that others have made with the copy
  std::uint64_t averages_seen_ = 0;
  AlignedBuffer<Scalar> taken_;
  AlignedBuffer<Scalar> others_;   // a copy that the worker has received
  AlignedBuffer<Scalar> callers_;  // one that the thread has
  std::atomic<bool> ending_{false};
  std::atomic<bool> failed_{false};
  std::exception_ptr failure_;  // the thread's
  std::thread thread_;
};

}  // namespace prl
