// One worker's view of MPI ranks that learn without waiting for each other: what a TeamMember (worker_team.hpp) sees in
// shared memory comes by message here. Worker 0 tells each of the others once whether to stop before its last step: as
// soon as it is asked to, or, that it need not, when its own part is over.
#pragma once

#include <atomic>

#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {

class MpiFreeMember {
 public:
  // The ranks below `workers` have part in it. `outer_stop` is the caller's request to stop, which worker 0 passes on.
  // Both must outlive it.
  MpiFreeMember(const MpiSession& session, int workers, const std::atomic<bool>& outer_stop);

  int worker() const { return session_.rank(); }
  int workers() const { return workers_; }
  // A rank that dies ends the job.
  bool stands_in() const { return false; }
  void check_others() const {}

  // Before each step. The others look for a message at every 64th.
  bool stopping();
  // By worker 0.
  void request_stop();
  // After the last step. Returns, on other workers, once worker 0 has said that it stops or is done.
  void finish();

 private:
  void tell(bool stop);
  // Whether worker 0's word has come, which is then taken.
  bool hear();

  const MpiSession& session_;
  int workers_;
  const std::atomic<bool>& outer_stop_;
  unsigned looks_ = 0;
  bool told_ = false;  // or heard
  bool stops_ = false;
};

}  // namespace prl
