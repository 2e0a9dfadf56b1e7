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

// Whether prl handles the signal. One that the parent set to be ignored stays ignored, as nohup expects. SIGINT and
// SIGTERM are always handled; a shell ignores SIGINT for every background job.
inline bool stops_the_run(int signal) {
  struct sigaction now {};
  ::sigaction(signal, nullptr, &now);
  return signal == SIGINT || signal == SIGTERM || now.sa_handler != SIG_IGN;
}

}  // namespace prl
