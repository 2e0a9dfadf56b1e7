// Waiting for child processes, also where pidfd_open is missing (Linux before 5.3) or forbidden (some containers).
#pragma once

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <span>

namespace prl {

// A descriptor that becomes readable when the process ends, or -1.
inline int watch_process(pid_t pid) {
  constexpr long kPidfdOpen = 434;  // on every architecture; old kernel headers lack the name
  return static_cast<int>(syscall(kPidfdOpen, pid, 0));
}

// Calls poll() on descriptors of watch_process(). Returns early if one is -1, so that the caller can ask waitpid().
inline int poll_processes(std::span<pollfd> processes, int milliseconds) {
  constexpr int kInterval = 5;
  const bool blind = std::any_of(processes.begin(), processes.end(), [](const pollfd& one) { return one.fd < 0; });
  return poll(processes.data(), processes.size(), blind ? kInterval : milliseconds);
}

}  // namespace prl
