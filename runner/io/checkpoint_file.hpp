// The file that keeps a run, whatever it learns: a header, and named items of bytes (core/run_state.hpp).
//
// It is one line "FORMAT HEADER_BYTES DIGEST", a header of JSON, then the items' bytes, in order, each without the
// zeros that it ends with: a replay takes the room of what is in it. DIGEST is the CRC-32 of all bytes after the line.
// Numbers are little-endian. Of the header this file knows "settings", what defines the run's bits, "reached", after
// what the run goes on, in words, and "items", names and sizes. migrate.hpp names the format, and reads the older ones.
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <iosfwd>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "core/process/huge_page_array.hpp"
#include "core/run_state.hpp"
#include "runner/io/growing_list.hpp"
#include "runner/io/run_record.hpp"

namespace prl {

// Replaces `path`; adds "items" to the header, and `lists` to its "measured". Of what several pieces hold alike, the first
// is taken. Throws std::runtime_error, and std::logic_error where an item lacks a part.
void write_checkpoint(const std::filesystem::path& path, Json header, const RunState& state, const GrowingLists& lists);

// For a run that may end early: whether it has kept itself in `path`, which may be empty, since this was made.
class CheckpointWatch {
 public:
  explicit CheckpointWatch(std::filesystem::path path);

  // What a message about the run's end is to close with: "; --resume FILE goes on after .."; empty if nothing was kept.
  std::string way_to_go_on() const;

 private:
  std::filesystem::file_time_type written() const;

  std::filesystem::path path_;
  std::filesystem::file_time_type written_before_;
};

class CheckpointFile {
 public:
  // `option` has named the file. Throws UsageError where it cannot be read, is damaged or of another format.
  // The items are read only if the header accounts for the file's size, and the memory can hold them.
  CheckpointFile(const std::string& option, const std::filesystem::path& path);
  CheckpointFile(const CheckpointFile&) = delete;
  CheckpointFile& operator=(const CheckpointFile&) = delete;

  // Calls read(header). Throws UsageError where that throws nlohmann::json::exception.
  void read_header(const std::function<void(const Json& header)>& read) const;
  // Throws UsageError where one of `settings`, which are flat, is another in the file, unless may_differ(name).
  void check_settings(const Json& settings, const std::function<bool(const std::string& name)>& may_differ) const;

  // The bytes of an item; 0 if there is none.
  std::size_t size_of(const std::string& item) const;
  // Overwrites what the pieces are of. Throws UsageError if the file has no such items.
  void restore(const RunState& state) const;
  void restore(const RunState::Piece& piece) const;

  // The option and the file, for messages.
  const std::string& source() const { return source_; }
  [[noreturn]] void refuse(const std::string& why) const;
  void copy_to(const std::filesystem::path& path) const;

 private:
  struct Item {
    std::size_t whole = 0;
    std::size_t begin = 0;   // in content_
    std::size_t stored = 0;  // zeros follow
  };

  void read(std::istream& file, std::size_t begin, std::span<char> bytes) const;
  std::string_view content() const { return {content_.span().data(), content_.span().size()}; }

  std::string source_;
  HugePageArray<char> content_;
  Json header_;
  std::map<std::string, Item> items_;
};

}  // namespace prl
