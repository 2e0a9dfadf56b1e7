#include "runner/io/tensorboard_log.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "core/process/warning.hpp"
#include "runner/io/checkpoint.hpp"

namespace prl {
namespace {

double wall_seconds() {
  return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
}

template <typename Number>
std::string bytes_of(Number number) {
  const auto bytes = std::bit_cast<std::array<char, sizeof(Number)>>(number);
  return {bytes.begin(), bytes.end()};
}

std::string varint(std::uint64_t value) {
  std::string bytes;
  for (; value >= 0x80; value >>= 7U) bytes += static_cast<char>(value | 0x80U);
  return bytes + static_cast<char>(value);
}

enum Wire : std::uint8_t { kVarint = 0, kFixed64 = 1, kLength = 2, kFixed32 = 5 };

std::string field(unsigned number, Wire wire, const std::string& value) {
  return varint(number << 3U | wire) + (wire == kLength ? varint(value.size()) : "") + value;
}

std::string with_checksum(const std::string& bytes) {
  std::uint32_t crc = ~0U;
  for (const char byte : bytes) {
    crc ^= static_cast<unsigned char>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1U) ^ ((crc & 1U) != 0 ? 0x82f63b78U : 0U);
  }
  return bytes + bytes_of(std::rotr(~crc, 15) + 0xa282ead8U);
}

}  // namespace

EventFile::EventFile(const std::filesystem::path& folder)
    : path_(folder / fmt::format("events.out.tfevents.{:.0f}.prl.{}", wall_seconds(), getpid())) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  file_.open(path_, std::ios::binary | std::ios::app);
  if (!file_)
    throw std::runtime_error(fmt::format("--tensorboard {} is no folder that can be written", folder.string()));
  write_event(field(3, kLength, "brain.Event:2"));
}

void EventFile::write(long step, const Scalars& scalars) {
  std::string summary;
  for (const auto& [tag, value] : scalars)
    summary += field(1, kLength, field(1, kLength, tag) + field(2, kFixed32, bytes_of(static_cast<float>(value))));
  write_event(field(2, kVarint, varint(static_cast<std::uint64_t>(step))) + field(5, kLength, summary));
}

void EventFile::mark_restart(long step) {
  // TensorBoard takes the first SessionLog.START of a folder for the beginning, and later ones for restarts.
  const std::string start = field(7, kLength, field(1, kVarint, varint(1)));
  for (int i = 0; i < 2; ++i) write_event(field(2, kVarint, varint(static_cast<std::uint64_t>(step))) + start);
}

void EventFile::write_event(const std::string& fields) {
  if (!file_) return;
  const std::string event = field(1, kFixed64, bytes_of(wall_seconds())) + fields;
  file_ << with_checksum(bytes_of(std::uint64_t{event.size()})) << with_checksum(event) << std::flush;
  if (!file_) print_warning(path_.string() + " cannot be written; the run goes on without it");
}

TensorBoardLog::TensorBoardLog(const std::filesystem::path& folder, const RunConfiguration& configuration)
    : file_(folder), rounds_(configuration.fewest_rounds()) {
  if (!configuration.checkpoint.resumed) return;
  const TrainingResult& before = configuration.checkpoint.resumed->reached().so_far;
  file_.mark_restart(before.warmup_steps + before.environment_steps + 1);
}

void TensorBoardLog::after_round(const TrainingResult& so_far, const Trainer& rounds) {
  if (so_far.curve.empty()) return;
  const CurvePoint& now = so_far.curve.back();
  // A resumed run has written its earlier rounds to another file.
  if (written_round_ < 0) written_round_ = now.round - 1;
  if (!now.evaluation && !DiagnosticsLog::due(now.round, rounds_)) return;
  long episodes = 0;
  double returns = 0.0;
  auto before = so_far.curve.rbegin();
  for (; before != so_far.curve.rend() && before->round > written_round_; ++before) {
    episodes += before->training_episodes;
    returns += before->training_return_sum;
  }
  written_round_ = now.round;
  const bool first = before == so_far.curve.rend();
  const long steps = now.steps - (first ? so_far.warmup_steps : before->steps);
  const double seconds = now.seconds - (first ? 0.0 : before->seconds);
  EventFile::Scalars scalars = {{"time/steps_per_second", static_cast<double>(steps) / seconds}};
  if (episodes > 0) scalars.emplace_back("return/training", returns / static_cast<double>(episodes));
  if (now.evaluation) {
    scalars.emplace_back("return/evaluation", now.evaluation->mean());
    for (const auto& [key, mean] : now.evaluation->info) scalars.emplace_back("info/" + key, mean);
  }
  DiagnosticsLog log;
  log.add(now.round, now.steps, rounds.diagnostics());
  for (const auto& point : log.json()) {
    for (const auto& entry : point.items()) {
      if (entry.value().is_number_float()) scalars.emplace_back("train/" + entry.key(), entry.value().get<double>());
    }
  }
  file_.write(now.steps, scalars);
}

}  // namespace prl
