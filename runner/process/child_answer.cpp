#include "runner/process/child_answer.hpp"

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <exception>
#include <optional>
#include <thread>

#include "device/platform/cuda_device.hpp"

namespace prl {
namespace {

// Unlike a pipe, this file never makes its writer wait.
class MemoryFile {
 public:
  MemoryFile() : descriptor_(memfd_create("prl-answer", MFD_CLOEXEC)) {}
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;
  ~MemoryFile() { close(descriptor_); }

  int descriptor() const { return descriptor_; }
  bool append(std::string_view text) const { return write(descriptor_, text.data(), text.size()) == std::ssize(text); }

  std::string text() const {
    std::string text(static_cast<std::size_t>(lseek(descriptor_, 0, SEEK_END)), '\0');
    return pread(descriptor_, text.data(), text.size(), 0) == std::ssize(text) ? text : "";
  }

 private:
  int descriptor_;
};

// This is not 0, because a driver may end the process with that status before it has answered.
constexpr int kAnswered = 77;

[[noreturn]] void answer_and_exit(const std::function<std::string()>& question, const MemoryFile& answer,
                                  const MemoryFile& output) {
  // A child that hangs in the driver cannot be killed, and must not keep the pipes of the program's caller open.
  dup2(output.descriptor(), STDOUT_FILENO);
  dup2(output.descriptor(), STDERR_FILENO);
  try {
    _exit(answer.append(question()) ? kAnswered : 1);
  } catch (const std::exception& error) {
    output.append(fmt::format("\n{}", error.what()));
    _exit(1);
  }
}

// The child's wait status, or nothing if it is still running after `limit`.
std::optional<int> status_within(pid_t child, std::chrono::milliseconds limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  int status = 0;
  while (waitpid(child, &status, WNOHANG) == 0) {
    if (std::chrono::steady_clock::now() > deadline) return std::nullopt;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return status;
}

std::string last_line_of(std::string text) {
  text.erase(text.find_last_not_of('\n') + 1);
  // A crash may print any bytes, which JSON would refuse.
  std::erase_if(text, [](char letter) { return static_cast<unsigned char>(letter) > 127; });
  return text.substr(text.rfind('\n') + 1);
}

}  // namespace

std::string answer_of_child(std::string_view subject, std::chrono::milliseconds limit,
                            const std::function<std::string()>& question) {
  const MemoryFile answer;
  const MemoryFile output;
  const pid_t child = answer.descriptor() >= 0 && output.descriptor() >= 0 ? fork() : -1;
  if (child < 0) throw DeviceError(fmt::format("no process could be started to look for a GPU: {}", strerror(errno)));
  if (child == 0) answer_and_exit(question, answer, output);

  const std::optional<int> status = status_within(child, limit);
  if (!status) {
    kill(child, SIGKILL);
    throw DeviceError(fmt::format("{} gave no answer about the GPU within {:g} s: check nvidia-smi, and try again",
                                  subject, std::chrono::duration<double>(limit).count()));
  }
  if (WIFEXITED(*status) && WEXITSTATUS(*status) == kAnswered) return answer.text();
  std::string cause = WIFSIGNALED(*status) ? strsignal(WTERMSIG(*status)) : "an error";
  if (const std::string line = last_line_of(output.text()); !line.empty()) cause += ": " + line;
  throw DeviceError(fmt::format("{} failed while it looked for the GPU ({}): check nvidia-smi", subject, cause));
}

}  // namespace prl
