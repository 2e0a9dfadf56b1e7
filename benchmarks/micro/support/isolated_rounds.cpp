#include "benchmarks/micro/support/isolated_rounds.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <stdexcept>

#include "parallel/transport/shared_region.hpp"

namespace prl {
namespace {

constexpr std::size_t kMessageBytes = 512;

int wait_for(pid_t child) {
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

// Forks a child that runs `work`, exits with its result, and does not outlive this process.
pid_t start_child(const std::function<int()>& work) {
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) throw std::runtime_error(std::string("a process cannot be forked: ") + std::strerror(errno));
  if (child > 0) return child;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  ::_exit(work());
}

// The measuring process exits without destructors, and its interpreters die with it. Unless they are adopted and
// awaited, their CPU time counts as that of other programs, and an idle machine is called busy.
int run_and_await_orphans(const std::function<int()>& work) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const int status = wait_for(start_child(work));
  while (::wait(nullptr) > 0 || errno == EINTR) {
  }
  return status == 0 ? 0 : 1;
}

// Returns what `work` returns, or 1 if it throws. The exception's text is then in `message`.
int catching(const std::function<int()>& work, std::span<char> message) {
  try {
    return work();
  } catch (const std::exception& error) {
    std::strncpy(message.data(), error.what(), message.size() - 1);
    return 1;
  }
}

}  // namespace

void measure_in_child(std::size_t rounds, const std::function<void(RoundMeasurements&)>& measure,
                      const std::function<void(const RoundMeasurements&)>& take) {
  SharedRegion region("measurements", SharedRegion::bytes_for<double>(rounds) +
                                          SharedRegion::bytes_for<RoundMeasurements>(1) +
                                          SharedRegion::bytes_for<char>(kMessageBytes));
  auto& measurements = region.make<RoundMeasurements>();
  measurements.seconds = region.carve<double>(rounds);
  const std::span<char> message = region.carve<char>(kMessageBytes);
  std::fflush(nullptr);
  const auto measure_all = [&] {
    measure(measurements);
    return 0;
  };
  const auto measuring = [&] { return catching(measure_all, message); };
  const auto adopting = [&] { return run_and_await_orphans(measuring); };
  const pid_t child = start_child([&] { return catching(adopting, message); });
  if (wait_for(child) != 0) {
    throw std::runtime_error(message[0] != '\0' ? message.data() : "the measuring process was ended by a signal");
  }
  take(measurements);
}

}  // namespace prl
