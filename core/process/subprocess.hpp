// Starts other programs, in a child process or in place of this one.
#pragma once

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <span>
#include <string>
#include <system_error>
#include <vector>

namespace prl {

// The null-terminated array that exec and posix_spawn take. The words must outlive it.
inline std::vector<char*> pointers_to(std::span<const std::string> words) {
  std::vector<char*> pointers(words.size() + 1, nullptr);
  for (std::size_t i = 0; i < words.size(); ++i) pointers[i] = const_cast<char*>(words[i].c_str());
  return pointers;
}

// The variables of this process, each as NAME=VALUE.
inline std::vector<std::string> own_variables() {
  std::vector<std::string> variables;
  for (char** variable = environ; *variable != nullptr; ++variable) variables.emplace_back(*variable);
  return variables;
}

// Replaces this process by the command, which is looked up on the PATH. Returns only if that fails, with errno set.
inline void replace_process(std::span<const std::string> command) {
  const std::vector<char*> words = pointers_to(command);
  ::execvp(words.front(), words.data());
}

// A pipe that started programs do not inherit.
class Pipe {
 public:
  // Throws std::system_error.
  Pipe() {
    if (::pipe2(ends_.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::generic_category());
  }
  ~Pipe() {
    ::close(reading());
    close_writing();
  }
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;

  int reading() const { return ends_[0]; }
  int writing() const { return ends_[1]; }

  void close_writing() {
    if (ends_[1] >= 0) ::close(ends_[1]);
    ends_[1] = -1;
  }

 private:
  std::array<int, 2> ends_{-1, -1};
};

struct Subprocess {
  std::string program;                 // looked up on the PATH
  std::vector<std::string> words;      // the first is the name that the process shows
  std::vector<std::string> variables;  // NAME=VALUE
  int orphan_signal = 0;               // the kernel sends it to the child when the starting thread ends

  // Forks, calls `prepare` in the child, and starts the program there. `prepare` may only do what a forked process may.
  // Returns the child, which the caller must reap. Throws std::system_error if the program could not be started.
  template <typename Prepare>
  pid_t start(const Prepare& prepare) const {
    const std::vector<char*> word_pointers = pointers_to(words);
    const std::vector<char*> variable_pointers = pointers_to(variables);
    Pipe failure;
    const pid_t parent = ::getpid();
    const pid_t child = ::fork();
    if (child < 0) throw std::system_error(errno, std::generic_category());
    if (child == 0) {
      ::prctl(PR_SET_PDEATHSIG, orphan_signal);
      if (::getppid() != parent) ::_exit(1);  // the parent ended before the signal was set
      prepare();
      ::execvpe(program.c_str(), word_pointers.data(), variable_pointers.data());
      const int error = errno;
      ::_exit(::write(failure.writing(), &error, sizeof error) < 0 ? 2 : 1);
    }
    failure.close_writing();
    int error = 0;
    if (::read(failure.reading(), &error, sizeof error) <= 0) return child;
    ::waitpid(child, nullptr, 0);
    throw std::system_error(error, std::generic_category());
  }
};

}  // namespace prl
