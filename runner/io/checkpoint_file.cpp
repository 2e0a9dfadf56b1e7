#include "runner/io/checkpoint_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstring>
#include <fstream>
#include <span>
#include <stdexcept>
#include <system_error>
#include <utility>
#include <vector>

#include "runner/io/atomic_file.hpp"

namespace prl {
namespace {

static_assert(std::endian::native == std::endian::little, "checkpoints are little-endian");

constexpr std::string_view kFormat = "prl-checkpoint-3";
constexpr std::string_view kFormatWithModule = "prl-checkpoint-4";
constexpr std::string_view kFormatWithRawColumns = "prl-checkpoint-5";
constexpr std::string_view kAnyFormat = kFormat.substr(0, kFormat.size() - 1);

std::string_view checkpoint_format_of(const Json& header) {
  if (!header.contains("network")) return kFormat;
  return header.at("network").value("raw_columns", Json()).empty() ? kFormatWithModule : kFormatWithRawColumns;
}

std::string_view text_of(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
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

std::string digest_of_bytes(std::span<const std::string_view> parts) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  for (const std::string_view part : parts) {
    for (const char byte : part) {
      hash ^= static_cast<unsigned char>(byte);
      hash *= 0x100000001b3ULL;
    }
  }
  return fmt::format("{:016x}", hash);
}

void write_checkpoint(const std::filesystem::path& path, Json header, const RunState& state) {
  const std::vector<WrittenItem> items = items_of(state);
  header["items"] = Json::array();
  for (const WrittenItem& item : items) header["items"].push_back({item.name, item.whole, item.stored()});
  const std::string header_text = header.dump();
  std::vector<std::string_view> parts = {"", header_text};
  for (const WrittenItem& item : items) parts.insert(parts.end(), item.parts.begin(), item.parts.end());
  const std::string_view format = checkpoint_format_of(header);
  const std::string line = fmt::format("{} {} {}\n", format, header_text.size(), digest_of_bytes(parts));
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
  return fmt::format("; --resume {} continues after {}", path_.string(), reached);
}

CheckpointFile::CheckpointFile(const std::string& option, const std::filesystem::path& path)
    : source_(fmt::format("{} {}", option, path.string())) {
  std::error_code error;
  const bool ordinary = std::filesystem::is_regular_file(path, error);
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  if (!ordinary || !file) refuse("cannot be read");
  content_.resize(static_cast<std::size_t>(file.tellg()));
  file.seekg(0);
  if (!file.read(content_.data(), static_cast<std::streamsize>(content_.size()))) refuse("cannot be read");
  std::size_t next = 0;
  const std::size_t header_bytes = read_first_line(next);
  if (header_bytes > content_.size() - next) refuse("contradicts itself about its size");
  const auto read_items = [&](const Json& header) {
    for (const Json& item : header.at("items")) {
      const auto stored = item.at(2).get<std::size_t>();
      if (stored > content_.size() - next) refuse("contradicts itself about its size");
      items_[item.at(0).get<std::string>()] = {item.at(1).get<std::size_t>(),
                                               std::string_view(content_).substr(next, stored)};
      next += stored;
    }
  };
  // Copying and printing JSON recurse.
  const auto shallow = [this](int depth, Json::parse_event_t, const Json&) {
    if (depth > 32) refuse("is nested too deeply");
    return true;
  };
  header_ = Json::parse(std::string_view(content_).substr(next, header_bytes), shallow, false);
  next += header_bytes;
  read_header(read_items);
  if (next != content_.size()) refuse("contradicts itself about its size");
  // A resumed run may save itself under another name, and would then never clean up beside this one.
  remove_abandoned_parts(path);
}

// The header's bytes; where the line ends, in `end`.
std::size_t CheckpointFile::read_first_line(std::size_t& end) const {
  const std::string_view content = content_;
  end = content.find('\n');
  if (!content.starts_with(kAnyFormat) || end == std::string_view::npos) refuse("is no checkpoint");
  if (!content.starts_with(kFormat) && !content.starts_with(kFormatWithModule) &&
      !content.starts_with(kFormatWithRawColumns)) {
    refuse("is of another version of prl");
  }
  const std::string_view line = content.substr(0, end);
  ++end;
  std::size_t bytes = 0;
  const char* number = line.data() + kFormat.size() + 1;
  const auto [after, error] = std::from_chars(number, line.data() + line.size(), bytes);
  const bool whole = error == std::errc{} && after < line.data() + line.size();
  const std::string_view digest = whole ? line.substr(static_cast<std::size_t>(after + 1 - line.data())) : "";
  const std::string_view body = content.substr(end);
  if (digest != digest_of_bytes({&body, 1})) refuse("is damaged or cut short");
  return bytes;
}

void CheckpointFile::copy_to(const std::filesystem::path& path) const { write_file_atomically(path, content_); }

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
      if (may_differ(name)) continue;
      // A switch, number or choice that was added after the file was written is off, 0 or none in it.
      const Json off = value.is_boolean()                     ? Json(false)
                       : value.is_number()                    ? Json(0)
                       : value == "none" && name != "/images" ? value
                                                              : Json(nullptr);
      const Json there = of_file.value(name, off);
      if (there == value) continue;
      const char* const more = name == "/steps" ? ", or more --steps than it planned" : "";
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
  const std::string_view stored = found->second.stored;
  const std::string_view from = stored.substr(std::min(piece.offset, stored.size()), piece.bytes.size());
  if (!from.empty()) std::memcpy(piece.bytes.data(), from.data(), from.size());
  std::fill(piece.bytes.begin() + static_cast<std::ptrdiff_t>(from.size()), piece.bytes.end(), std::byte{0});
}

}  // namespace prl
