#include "runner/io/atomic_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <stdexcept>
#include <string>
#include <system_error>

namespace prl {
namespace {

// A rank that was killed together with its mpirun stays a zombie until init collects it, which in a container may be never.
bool has_ended(pid_t process) {
  std::string status;
  std::getline(std::ifstream(fmt::format("/proc/{}/stat", process)), status);
  const std::size_t end_of_name = status.rfind(')');
  if (end_of_name != std::string::npos) return status.compare(end_of_name, 3, ") Z") == 0;
  return ::kill(process, 0) != 0 && errno == ESRCH;
}

// A writer on another host has no process here, but it holds a lock where the file system has locks.
bool is_locked(const std::filesystem::path& part) {
  const int descriptor = ::open(part.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (descriptor < 0) return false;
  const bool locked = ::flock(descriptor, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  ::close(descriptor);
  return locked;
}

class TemporaryFile {
 public:
  explicit TemporaryFile(const std::filesystem::path& target)
      : target_(target), path_(target.string() + fmt::format(".{}.part", ::getpid())) {
    remove_abandoned_parts(target);
    struct stat replaced = {};
    const bool replaces = ::stat(target.c_str(), &replaced) == 0;
    descriptor_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, replaces ? 0600 : 0644);
    if (descriptor_ < 0) fail("create");
    if (replaces) {
      // Only a member may give a file to a group, and some file systems have neither groups nor modes.
      [[maybe_unused]] const int refused = ::fchown(descriptor_, static_cast<uid_t>(-1), replaced.st_gid);
      ::fchmod(descriptor_, replaced.st_mode & ACCESSPERMS);
    }
    ::flock(descriptor_, LOCK_EX | LOCK_NB);
  }
  TemporaryFile(const TemporaryFile&) = delete;
  TemporaryFile& operator=(const TemporaryFile&) = delete;
  ~TemporaryFile() {
    if (descriptor_ >= 0) ::close(descriptor_);
    if (!renamed_) ::unlink(path_.c_str());
  }

  void write(std::string_view content) {
    while (!content.empty()) {
      const ssize_t written = ::write(descriptor_, content.data(), content.size());
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) fail("write");
      content.remove_prefix(static_cast<std::size_t>(written));
    }
  }

  void rename_to_target() {
    if (::fsync(descriptor_) != 0) fail("write");
    if (std::rename(path_.c_str(), target_.c_str()) != 0) fail("rename");
    renamed_ = true;
  }

 private:
  [[noreturn]] void fail(const char* action) const {
    const int error = errno;
    throw std::runtime_error(fmt::format("cannot {} {}: {}; give a path in an existing folder with room and permission",
                                         action, target_.string(), std::strerror(error)));
  }

  std::filesystem::path target_;
  std::string path_;
  int descriptor_ = -1;
  bool renamed_ = false;
};

// Where a link leads, so that it is the file there that is replaced and not the link.
std::filesystem::path target_of(const std::filesystem::path& path) {
  std::error_code error;
  const std::filesystem::path target = std::filesystem::canonical(path, error);
  return error ? path : target;
}

}  // namespace

void remove_abandoned_parts(const std::filesystem::path& path) {
  const std::filesystem::path target = target_of(path);
  const std::string prefix = target.filename().string() + '.';
  std::error_code ignored;
  std::filesystem::directory_iterator entry(target.has_parent_path() ? target.parent_path() : ".", ignored);
  for (; entry != std::filesystem::directory_iterator(); entry.increment(ignored)) {
    const std::string name = entry->path().filename().string();
    if (!name.starts_with(prefix)) continue;
    pid_t writer = 0;
    const char* const rest = std::from_chars(name.data() + prefix.size(), name.data() + name.size(), writer).ptr;
    if (writer > 0 && std::string_view(rest) == ".part" && has_ended(writer) && !is_locked(entry->path())) {
      std::filesystem::remove(entry->path(), ignored);
    }
  }
}

void write_file_atomically(const std::filesystem::path& path, std::string_view content) {
  write_file_atomically(path, {&content, 1});
}

void write_file_atomically(const std::filesystem::path& path, std::span<const std::string_view> parts) {
  TemporaryFile file(target_of(path));
  for (const std::string_view part : parts) file.write(part);
  file.rename_to_target();
}

std::filesystem::path previous_of(const std::filesystem::path& path) { return path.string() + ".previous"; }

void write_keeping_previous(const std::filesystem::path& path, const std::function<void()>& write) {
  if (!std::filesystem::exists(path)) return write();
  const std::filesystem::path kept = previous_of(path) += ".new";
  std::filesystem::remove(kept);
  // A second name needs no room on the disk, but not every file system has hard links.
  std::error_code error;
  std::filesystem::create_hard_link(target_of(path), kept, error);
  try {
    if (error) std::filesystem::copy_file(path, kept);
    write();
  } catch (...) {
    std::filesystem::remove(kept, error);
    throw;
  }
  std::filesystem::rename(kept, previous_of(path));
  std::filesystem::remove(kept);  // Renaming does nothing if both are names of one file.
}

void check_writable(const std::filesystem::path& path) {
  // A device or a pipe would be replaced by a file.
  std::error_code error;
  const std::filesystem::file_status status = std::filesystem::status(path, error);
  if (std::filesystem::exists(status) && !std::filesystem::is_regular_file(status)) {
    throw std::runtime_error(fmt::format("cannot write {}: it is {}; give a file name", path.string(),
                                         std::filesystem::is_directory(status) ? "a folder" : "no ordinary file"));
  }
  TemporaryFile probe(target_of(path));
}

}  // namespace prl
