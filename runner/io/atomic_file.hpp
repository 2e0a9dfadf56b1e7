// Files that appear whole or not at all: written under a temporary name beside the target, flushed, then renamed.
#pragma once

#include <filesystem>
#include <functional>
#include <span>
#include <string_view>

namespace prl {

// Replaces `path`, or the file it is a link to, by `content`, and keeps its mode. Throws std::runtime_error with one line
// (disk full, folder missing, no permission) and leaves neither a temporary file nor a changed target.
void write_file_atomically(const std::filesystem::path& path, std::string_view content);

// The parts one after the other.
void write_file_atomically(const std::filesystem::path& path, std::span<const std::string_view> parts);

// FILE.previous for FILE.
std::filesystem::path previous_of(const std::filesystem::path& path);

// Calls `write`, which replaces `path`, and keeps the file that was there as previous_of(path). That name changes only
// after the write has succeeded, since the run may have resumed from it. Throws std::runtime_error.
void write_keeping_previous(const std::filesystem::path& path, const std::function<void()>& write);

// Throws the same errors early, and one for what is no ordinary file: creates and removes a temporary file beside `path`.
// For runs that take long.
void check_writable(const std::filesystem::path& path);

// Removes what processes that were killed while they wrote `path` have left beside it. Every write does so too.
void remove_abandoned_parts(const std::filesystem::path& path);

}  // namespace prl
