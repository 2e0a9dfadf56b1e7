#include "runner/io/checkpoint_file.hpp"

#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <fstream>
#include <span>
#include <sstream>
#include <stdexcept>
#include <system_error>
#include <utility>
#include <vector>

#include "core/numerics/digest.hpp"
#include "runner/io/atomic_file.hpp"
#include "runner/io/migrate.hpp"
#include "runner/io/redaction.hpp"
#include "runner/io/saved_arguments.hpp"

namespace prl {
namespace {

static_assert(std::endian::native == std::endian::little, "checkpoints are little-endian");

constexpr std::size_t kLongestFirstLine = 128;
constexpr std::size_t kLargestCheckpointHeader = 1 << 28;

std::string_view text_of(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::string checksum_of(std::span<const std::string_view> parts) {
  uLong checksum = 0;
  for (const std::string_view part : parts) {
    // zlib starts anew for a null pointer, which an empty part may have.
    if (!part.empty()) checksum = crc32_z(checksum, reinterpret_cast<const Bytef*>(part.data()), part.size());
  }
  return fmt::format("{:08x}", checksum);
}

// An item put together from its pieces.
struct WrittenItem {
  std::string name;
  std::size_t whole = 0;
  std::vector<const RunState::Piece*> pieces;
  std::vector<std::string_view> parts;  // what is written: all but the zeros at the end

  std::size_t stored() const {
    std::size_t bytes = 0;
    for (const std::string_view part : parts) bytes += part.size();
    return bytes;
  }

  // Of what several workers hold alike, the first is taken. Throws std::logic_error where a part is missing.
  void join() {
    std::stable_sort(pieces.begin(), pieces.end(), [](const auto* a, const auto* b) { return a->offset < b->offset; });
    std::size_t end = 0;
    for (const RunState::Piece* piece : pieces) {
      if (piece->whole != whole) throw std::logic_error("a checkpoint's " + name + " has two lengths");
      if (piece->offset < end || piece->bytes.empty()) continue;
      if (piece->offset != end) break;
      parts.push_back(text_of(piece->bytes));
      end += piece->bytes.size();
    }
    if (end != whole) throw std::logic_error("a checkpoint's " + name + " lacks a part");
    while (!parts.empty()) {
      const std::size_t last = parts.back().find_last_not_of('\0');
      if (last != std::string_view::npos) {
        parts.back() = parts.back().substr(0, last + 1);
        return;
      }
      parts.pop_back();
    }
  }
};

std::vector<WrittenItem> items_of(const RunState& state) {
  std::vector<WrittenItem> items;
  std::map<std::string_view, std::size_t> places;
  for (const RunState::Piece& piece : state.pieces()) {
    const auto [place, added] = places.try_emplace(piece.name, items.size());
    if (added) items.push_back({piece.name, piece.whole, {}, {}});
    items[place->second].pieces.push_back(&piece);
  }
  for (WrittenItem& item : items) item.join();
  return items;
}

// Flat settings have an entry for each element of a list, as "/hidden/0". Here a list is one entry, so that lists of
// different lengths differ.
Json with_whole_lists(const Json& flat) {
  Json settings = Json::object();
  for (const auto& [name, value] : flat.items()) {
    const std::size_t slash = name.rfind('/');
    if (slash == name.find_last_not_of("0123456789")) {
      settings[name.substr(0, slash)].push_back(value);
    } else {
      settings[name] = value;
    }
  }
  return settings;
}

// "hidden" for "/hyperparameters/hidden", and "evaluation episodes" for "/evaluation/episodes".
std::string setting_in_words(const std::string& name) {
  std::string words = name.substr(name.starts_with("/hyperparameters/") ? name.rfind('/') + 1 : 1);
  std::ranges::replace(words, '/', ' ');
  return words;
}

std::string value_in_words(const Json& value) { return value.is_null() ? "none" : value.dump(); }

}  // namespace

void write_checkpoint(const std::filesystem::path& path, Json header, const RunState& state, const GrowingLists& lists) {
  const std::vector<WrittenItem> items = items_of(state);
  header["items"] = Json::array();
  for (const WrittenItem& item : items) header["items"].push_back({item.name, item.whole, item.stored()});
  std::string measured = header.at("measured").dump();
  header.erase("measured");
  std::string others = header.dump();
  // Both objects stay open, for the lists that follow.
  others.pop_back();
  measured.pop_back();
  std::vector<std::string_view> parts = {"", others, R"(,"measured":)", measured};
  for (const auto& [key, list] : lists) parts.insert(parts.end(), {",\"", key, "\":", list.text()});
  parts.emplace_back("}}");
  std::size_t header_bytes = 0;
  for (const std::string_view part : parts) header_bytes += part.size();
  for (const WrittenItem& item : items) parts.insert(parts.end(), item.parts.begin(), item.parts.end());
  const std::string line = fmt::format("{} {} {}\n", kCheckpointFormat, header_bytes, checksum_of(parts));
  parts.front() = line;
  write_file_atomically(path, parts);
}

CheckpointWatch::CheckpointWatch(std::filesystem::path path) : path_(std::move(path)), written_before_(written()) {}

std::filesystem::file_time_type CheckpointWatch::written() const {
  std::error_code error;
  return std::filesystem::last_write_time(path_, error);
}

std::string CheckpointWatch::way_to_go_on() const {
  if (written() == written_before_) return "";
  std::string reached;
  try {
    const CheckpointFile file("--resume", path_);
    file.read_header([&](const Json& header) { reached = header.at("reached").get<std::string>(); });
  } catch (const UsageError&) {
    return "";
  }
  return fmt::format("; --resume {} continues after {}", shell_word(path_.string()), reached);
}

CheckpointFile::CheckpointFile(const std::string& option, const std::filesystem::path& path)
    : source_(fmt::format("{} {}", option, path.string())) {
  std::error_code error;
  const bool ordinary = std::filesystem::is_regular_file(path, error);
  std::ifstream file;
  if (ordinary) file.open(path, std::ios::binary | std::ios::ate);
  if (!file.is_open()) refuse("cannot be read");
  const auto file_bytes = static_cast<std::size_t>(file.tellg());

  std::string line(std::min(file_bytes, kLongestFirstLine), '\0');
  read(file, 0, line);
  const std::size_t line_end = line.find('\n');
  if (!line.starts_with("prl-checkpoint-") || line_end == std::string::npos) refuse("is no checkpoint");
  std::string format;
  std::size_t header_bytes = 0;
  std::string digest;
  std::istringstream(line.substr(0, line_end)) >> format >> header_bytes >> digest;
  if (!is_checkpoint_format(format)) refuse("is of another version of prl");
  const std::size_t body_begin = line_end + 1;
  if (header_bytes > file_bytes - body_begin) refuse("is damaged or cut short");
  if (header_bytes > kLargestCheckpointHeader) refuse("has a header of more than 256 MiB");

  std::size_t end = body_begin + header_bytes;
  std::string header_text(header_bytes, '\0');
  read(file, body_begin, header_text);
  // Copying and printing JSON recurse.
  const auto shallow = [this](int depth, Json::parse_event_t, const Json&) {
    if (depth > 32) refuse("is nested too deeply");
    return true;
  };
  header_ = Json::parse(header_text, shallow, false);
  if (!header_.contains("items")) refuse("is damaged or cut short");
  read_header([&](const Json& header) {
    for (const Json& item : header.at("items")) {
      const auto stored = item.at(2).get<std::size_t>();
      if (stored > file_bytes - end) refuse("is damaged or cut short");
      items_[item.at(0).get<std::string>()] = {item.at(1).get<std::size_t>(), end, stored};
      end += stored;
    }
  });
  if (end != file_bytes) refuse("is damaged or cut short");
  if (static_cast<double>(file_bytes) > memory_bytes()) refuse("is larger than this machine's memory");

  content_ = HugePageArray<char>(file_bytes);
  read(file, 0, content_.span());
  const std::string_view body = content().substr(body_begin);
  const std::string computed = has_fnv_digest(format) ? digest_of_bytes({&body, 1}) : checksum_of({&body, 1});
  if (digest != computed) refuse("is damaged or cut short");
  try {
    read_header([&](const Json&) { migrate_checkpoint(format, header_); });
  } catch (const std::invalid_argument&) {
    refuse("is of another version of prl");
  }
  // A resumed run may save itself under another name, and would then never clean up beside this one.
  remove_abandoned_parts(path);
}

void CheckpointFile::read(std::istream& file, std::size_t begin, std::span<char> bytes) const {
  file.seekg(static_cast<std::streamoff>(begin));
  if (!file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()))) refuse("cannot be read");
}

void CheckpointFile::copy_to(const std::filesystem::path& path) const { write_file_atomically(path, content()); }

void CheckpointFile::refuse(const std::string& why) const {
  throw UsageError(fmt::format("{} {}: give a file that 'prl train --checkpoint' wrote", source_, why));
}

void CheckpointFile::read_header(const std::function<void(const Json& header)>& read) const {
  try {
    read(header_);
  } catch (const nlohmann::json::exception&) {
    refuse("is of another version of prl");
  }
}

void CheckpointFile::check_settings(const Json& settings,
                                    const std::function<bool(const std::string& name)>& may_differ) const {
  read_header([&](const Json& header) {
    const Json of_file = with_whole_lists(header.at("settings"));
    const Json of_run = with_whole_lists(settings);
    for (const auto& [name, value] : of_run.items()) {
      // Evaluations have their own environments and random numbers, so they change nothing that is learned.
      if (name.starts_with("/evaluation/") || may_differ(name)) continue;
      // A switch, number or choice that was added after the file was written is off, 0 or none in it.
      const Json off = value.is_boolean()                     ? Json(false)
                       : value.is_number()                    ? Json(0)
                       : value == "none" && name != "/images" ? value
                                                              : Json(nullptr);
      const Json there = of_file.value(name, off);
      if (there == value) continue;
      const char* more = name == "/steps" ? ", or more --steps than it planned" : "";
      if (name.ends_with("_arg") && there.dump().find(kOmitted) != std::string::npos) {
        more = ", or --allow-changed-args true if only a path or an address has changed";
      }
      throw UsageError(
          fmt::format("{} is of another run: its {} is {}, not {}: give the options that it was written with{}", source_,
                      setting_in_words(name), value_in_words(there), value_in_words(value), more));
    }
  });
}

std::size_t CheckpointFile::size_of(const std::string& item) const {
  const auto found = items_.find(item);
  return found == items_.end() ? 0 : found->second.whole;
}

void CheckpointFile::restore(const RunState& state) const {
  for (const RunState::Piece& piece : state.pieces()) restore(piece);
}

void CheckpointFile::restore(const RunState::Piece& piece) const {
  const auto found = items_.find(piece.name);
  if (found == items_.end() || found->second.whole != piece.whole) refuse("is of another version of prl");
  const std::string_view stored = content().substr(found->second.begin, found->second.stored);
  const std::string_view from = stored.substr(std::min(piece.offset, stored.size()), piece.bytes.size());
  if (!from.empty()) std::memcpy(piece.bytes.data(), from.data(), from.size());
  std::fill(piece.bytes.begin() + static_cast<std::ptrdiff_t>(from.size()), piece.bytes.end(), std::byte{0});
}

}  // namespace prl
