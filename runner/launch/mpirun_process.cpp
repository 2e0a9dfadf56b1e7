#include "runner/launch/mpirun_process.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "core/process/subprocess.hpp"
#include "parallel/transport/stop_signals.hpp"
#include "runner/launch/mpi_launcher.hpp"

namespace prl {
namespace {

constexpr int kEndsMpirun = SIGINT;
constexpr int kStoppedStatus = 128 + SIGINT;

// A process group of its own keeps a terminal's Ctrl-C away, which mpirun would get twice: the second time it ends the
// ranks before they can keep anything. Slurm sends SIGTERM to every process of a job, and mpirun would then kill its
// ranks within a second, so it never sees that signal, and kEndsMpirun stands in for it.
void prepare_mpirun(const sigset_t& mask, bool hydra, const Pipe& notices) {
  ::setpgid(0, 0);
  sigset_t blocked = mask;
  ::sigaddset(&blocked, SIGTERM);
  ::sigprocmask(SIG_SETMASK, &blocked, nullptr);
  ::dup2(notices.writing(), hydra ? STDOUT_FILENO : STDERR_FILENO);
  // Hydra reads its input for rank 0, which a process outside of the terminal's foreground group must not do.
  if (hydra && ::isatty(STDIN_FILENO) != 0) ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
}

void write_whole(int to, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(to, text.data(), text.size());
    if (written < 0 && errno != EINTR && errno != EAGAIN) return;  // nobody reads it any more
    if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
  }
}

pid_t parent_of(pid_t process) {
  pid_t parent = 0;
  std::ifstream status(fmt::format("/proc/{}/status", process));
  for (std::string word; status >> word;) {
    if (word == "PPid:") status >> parent;
  }
  return parent;
}

// Rank 0, if it is a child of mpirun or of Hydra's proxy, and handles the signal by now; otherwise 0.
pid_t rank_to_signal(pid_t mpirun, bool hydra, unsigned signal) {
  std::error_code error;
  for (const auto& process : std::filesystem::directory_iterator("/proc", error)) {
    const pid_t pid = std::atoi(process.path().filename().c_str());
    if (pid <= 0) continue;
    pid_t parent = 0;
    std::uint64_t caught = 0;
    std::ifstream status(process.path() / "status");
    for (std::string word; status >> word;) {
      if (word == "PPid:") status >> parent;
      if (word == "SigCgt:") status >> std::hex >> caught;
    }
    if (hydra) parent = parent_of(parent);
    if (parent != mpirun || (caught >> (signal - 1) & 1) == 0) continue;
    std::ifstream variables(process.path() / "environ");
    for (std::string variable; std::getline(variables, variable, '\0');) {
      if (variable == "OMPI_COMM_WORLD_RANK=0" || variable == "PMI_RANK=0") return pid;
    }
  }
  return 0;
}

struct Notices {
  bool hydra = false;
  MpirunOutput of_open_mpi;
  HydraOutput of_hydra;
};

// Returns false once there is nothing more.
bool pass_on(int from, Notices& notice) {
  std::array<char, 4096> buffer;
  const ssize_t count = ::read(from, buffer.data(), buffer.size());
  if (count <= 0) return count < 0 && errno == EINTR;
  const std::string_view text(buffer.data(), static_cast<std::size_t>(count));
  if (notice.hydra) {
    write_whole(STDOUT_FILENO, notice.of_hydra.read(text));
  } else {
    write_whole(STDERR_FILENO, notice.of_open_mpi.read(text));
  }
  return true;
}

int exit_status_of(int status) { return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status); }

// Until mpirun has ended.
MpirunEnd attend(pid_t mpirun, bool hydra, int signals, int errors) {
  Notices notice{hydra, {}, {}};
  std::array<pollfd, 2> sources{{{signals, POLLIN, 0}, {errors, POLLIN, 0}}};
  int status = 0;
  bool stopping = false;
  bool signalled_mpirun = false;
  while (::waitpid(mpirun, &status, WNOHANG) == 0) {
    ::poll(sources.data(), sources.size(), -1);
    if (sources[1].revents != 0 && !pass_on(errors, notice)) sources[1].fd = -1;
    signalfd_siginfo signal;
    if ((sources[0].revents & POLLIN) != 0 && ::read(signals, &signal, sizeof signal) > 0 &&
        signal.ssi_signo != SIGCHLD) {
      // A signalled mpirun gives its ranks a second to save the run, and none after another signal. So rank 0 is told
      // directly, and only a second Ctrl-C is passed on.
      if (std::exchange(stopping, true) && signal.ssi_signo != SIGINT) continue;
      const int passed = signal.ssi_signo == SIGINT ? SIGINT : SIGTERM;
      const pid_t rank = rank_to_signal(mpirun, hydra, static_cast<unsigned>(passed));
      ::kill(rank > 0 ? rank : mpirun, rank > 0 ? passed : kEndsMpirun);
      if (rank == 0) signalled_mpirun = true;
      notice.of_open_mpi.hide_notices();
    }
  }
  // What it has said last; a process that it has left behind may hold the pipe open.
  ::fcntl(errors, F_SETFL, O_NONBLOCK);
  while (sources[1].fd >= 0 && pass_on(errors, notice)) {
  }
  write_whole(STDOUT_FILENO, notice.of_hydra.rest());
  MpirunEnd end{exit_status_of(status), notice.of_open_mpi.killed_by()};
  if (hydra) end = notice.of_hydra.end(end.status);
  // A signalled mpirun has a status of its own. If rank 0 was told, another status says that the run could not be saved.
  if (stopping && status != 0) end.status = signalled_mpirun || end.status == kStoppedStatus ? kStoppedStatus : 1;
  return end;
}

}  // namespace

MpirunEnd run_mpirun(const std::vector<std::string>& words) {
  sigset_t passed_on;
  ::sigemptyset(&passed_on);
  ::sigaddset(&passed_on, SIGCHLD);
  for (const int signal : kStopSignals) {
    if (stops_the_run(signal)) ::sigaddset(&passed_on, signal);
  }
  sigset_t mask;
  ::sigprocmask(SIG_BLOCK, &passed_on, &mask);
  const int signals = ::signalfd(-1, &passed_on, SFD_CLOEXEC);
  const bool hydra = launches_with_hydra();
  Pipe errors;
  // Hydra only passes other signals on, and would wait for ranks that are stuck or stopped.
  const Subprocess launcher{words.front(), words, own_variables(), hydra ? SIGKILL : kEndsMpirun};
  const pid_t mpirun = launcher.start([&] { prepare_mpirun(mask, hydra, errors); });
  errors.close_writing();
  MpirunEnd end = attend(mpirun, hydra, signals, errors.reading());
  ::close(signals);
  return end;
}

std::string MpirunOutput::read(std::string_view text) {
  static const std::regex death(R"(noticed that process (rank \d+) .{1,300} exited on\s(signal \d+ \([^)]{1,80}\)))");
  std::string shown;
  for (const char character : text) {
    line_ += character;
    if (character != '\n' && character != '\r') continue;
    const bool dashes = line_.starts_with("----------------");
    if (!dashes && !in_notice_) shown += line_;
    in_notice_ = in_notice_ != dashes;
    // Open MPI 5 wraps the sentence.
    const std::string both = previous_ + line_;
    if (std::smatch parts; std::regex_search(both, parts, death)) {
      killed_by_ = fmt::format("{} was killed by {}", parts[1].str(), parts[2].str());
    }
    previous_ = std::exchange(line_, "");
  }
  return hiding_ ? shown : std::string(text);
}

std::string HydraOutput::read(std::string_view text) {
  std::string shown;
  for (const char character : text) {
    line_ += character;
    if (character == '\n' || character == '\r') shown += shown_part(std::exchange(line_, ""));
  }
  return shown;
}

std::string HydraOutput::shown_part(const std::string& line) {
  // An example is "[mpiexec@a] Exit codes: [a] 0,9 [b] 0". It may follow a rank's unfinished line.
  constexpr std::string_view kCodes = "] Exit codes: ";
  const std::size_t start = line.find("[mpiexec@");
  if (const std::size_t codes = line.find(kCodes, start); codes != std::string::npos) {
    std::string list = line.substr(codes + kCodes.size());
    std::ranges::replace(list, ',', ' ');
    std::istringstream words(list);
    for (std::string host; words >> host; words.clear()) {
      ++hosts_;
      for (int status = 0; words >> status;) statuses_.push_back(status);
    }
    return line.substr(0, start);
  }
  constexpr std::string_view kCode = "=   EXIT CODE:";
  if (line.starts_with(kCode) && noticed_ == 0) std::istringstream(line.substr(kCode.size())) >> noticed_;
  return line;
}

MpirunEnd HydraOutput::end(int status) const {
  if (status == 0) return {};
  auto cause = std::ranges::find_if(statuses_, [](int own) { return own != 0 && own != SIGKILL; });
  if (cause == statuses_.end() && std::ranges::count(statuses_, SIGKILL) == 1) {
    cause = std::ranges::find(statuses_, SIGKILL);
  }
  const bool is_known = cause != statuses_.end();
  const int ending = is_known ? *cause : noticed_;
  if (ending == 0) return {status, ""};
  if (WIFEXITED(ending)) return {WEXITSTATUS(ending), ""};
  const std::string who = is_known && hosts_ == 1 ? fmt::format("rank {}", cause - statuses_.begin()) : "a rank";
  const int signal = WTERMSIG(ending);
  return {128 + signal, fmt::format("{} was killed by signal {} ({})", who, signal, ::strsignal(signal))};
}

}  // namespace prl
