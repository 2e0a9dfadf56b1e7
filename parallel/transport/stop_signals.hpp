// The signals by which terminals and schedulers end a job. They reach all of its processes, and worker 0 alone decides
// when the run stops.
#pragma once

#include <array>
#include <csignal>

namespace prl {

inline constexpr std::array kStopSignals = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGXCPU};

inline void ignore_stop_signals() {
  for (const int signal : kStopSignals) std::signal(signal, SIG_IGN);
}

// What the starter has set to be ignored stays so, as nohup expects. A shell ignores SIGINT for every background job.
inline bool stops_the_run(int signal) {
  struct sigaction now {};
  ::sigaction(signal, nullptr, &now);
  return signal == SIGINT || signal == SIGTERM || now.sa_handler != SIG_IGN;
}

}  // namespace prl
