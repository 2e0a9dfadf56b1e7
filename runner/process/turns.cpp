#include "runner/process/turns.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <tuple>

#include "core/accounting/time_account.hpp"
#include "core/process/interval_clock.hpp"
#include "runner/process/interrupt.hpp"

namespace prl {
namespace {

// A worker that is stopped before it has begun to wait would account for the whole pause as work.
constexpr std::chrono::milliseconds kTimeToComeToRest{1};
// A stop signal may go to another thread, so the wait for a turn looks at the flag this often.
constexpr int kStopCheckMilliseconds = 100;

std::string folder_of_turns() {
  const char* const folder = std::getenv("PRL_TURNS");
  return folder == nullptr ? "" : folder;
}

long read_rounds_of_a_turn() {
  const char* const text = std::getenv("PRL_TURN_ROUNDS");
  if (text == nullptr || folder_of_turns().empty()) return 0;
  const char* const end = text + std::strlen(text);
  long rounds = 0;
  if (std::from_chars(text, end, rounds).ptr != end || rounds < 1) {
    throw std::invalid_argument("PRL_TURN_ROUNDS must be a whole number from 1");
  }
  return rounds;
}

int open_pipe_of_turns(const char* name, int access) {
  const std::string path = folder_of_turns() + "/" + name;
  const unsigned flags = static_cast<unsigned>(access) | unsigned{O_NONBLOCK} | unsigned{O_CLOEXEC};
  const int descriptor = ::open(path.c_str(), static_cast<int>(flags));
  if (descriptor < 0) throw std::system_error(errno, std::generic_category(), "PRL_TURNS: cannot open " + path);
  return descriptor;
}

// Returns false if the pipe has no writer any more, or the run is to stop.
bool await_job(int jobs) {
  while (!stop_requested().load()) {
    char letter = 0;
    const ssize_t count = ::read(jobs, &letter, 1);
    if (count == 0) return false;
    if (letter == '\n') return true;
    pollfd readable{jobs, POLLIN, 0};
    if (count < 0) ::poll(&readable, 1, kStopCheckMilliseconds);
  }
  return false;
}

// Writes the moments at which the run last paused and last resumed. Without the file, the parent has only its own clock.
void note_moments(double paused_at, double resumed_at) {
  static const int file = ::open((folder_of_turns() + "/moments").c_str(), O_WRONLY | O_CLOEXEC);
  const std::array moments{paused_at, resumed_at};
  if (file >= 0) std::ignore = ::pwrite(file, moments.data(), sizeof(moments), 0);
}

void pause_until_turn(Rounds rounds) {
  const UntimedScope untimed;
  static double resumed_at = 0.0;
  const double paused_at = monotonic_seconds();
  note_moments(paused_at, resumed_at);
  static const int jobs = open_pipe_of_turns("jobs", O_RDONLY);
  static const int answers = open_pipe_of_turns("answers", O_WRONLY);
  std::this_thread::sleep_for(kTimeToComeToRest);
  const std::string_view answer = rounds == Rounds::kFinished ? "\"finished\"\n" : "\"paused\"\n";
  const bool has_turn = ::write(answers, answer.data(), answer.size()) > 0 && await_job(jobs);
  if (!has_turn && rounds == Rounds::kRemain) stop_requested().store(true);
  resumed_at = monotonic_seconds();
  note_moments(paused_at, resumed_at);
}

}  // namespace

long rounds_of_a_turn() {
  static const long rounds = read_rounds_of_a_turn();
  return rounds;
}

bool turn_begins_at(long round, long warmup_rounds) {
  const long rounds = rounds_of_a_turn();
  if (rounds == 0) return false;
  return round == 0 || (round > warmup_rounds && (round - warmup_rounds) % rounds == 0);
}

void end_with_giver_of_turns() {
  if (rounds_of_a_turn() > 0) ::prctl(PR_SET_PDEATHSIG, SIGKILL);
}

void await_turn(Rounds rounds) {
  if (rounds_of_a_turn() > 0) pause_until_turn(rounds);
}

void await_turn_of_benchmark(Rounds rounds) {
  if (folder_of_turns().empty()) return;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  pause_until_turn(rounds);
}

}  // namespace prl
