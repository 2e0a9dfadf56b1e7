// Another program that wants one of the benchmark's cores all the time.
#pragma once

#include <sched.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <system_error>

namespace prl {

// While this object lives, a process spins on that CPU.
class BusyNeighbour {
 public:
  explicit BusyNeighbour(std::size_t cpu) {
    const pid_t parent = ::getpid();
    process_ = ::fork();
    if (process_ < 0) throw std::system_error(errno, std::generic_category(), "cannot start a busy neighbour");
    if (process_ > 0) return;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(0);
    cpu_set_t mask{};
    CPU_SET(cpu, &mask);
    sched_setaffinity(0, sizeof(mask), &mask);
    // An endless loop without a side effect would be undefined.
    for (std::atomic<unsigned> turns{0};;) ++turns;
  }
  ~BusyNeighbour() {
    ::kill(process_, SIGKILL);
    ::waitpid(process_, nullptr, 0);
  }
  BusyNeighbour(const BusyNeighbour&) = delete;
  BusyNeighbour& operator=(const BusyNeighbour&) = delete;

 private:
  pid_t process_;
};

}  // namespace prl
