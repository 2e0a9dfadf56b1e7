#include "parallel/transport/codec/codec_setting.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <stdexcept>
#include <system_error>

#include "parallel/transport/codec/error_feedback.hpp"
#include "parallel/transport/codec/half_codec.hpp"
#include "parallel/transport/codec/int8_codec.hpp"
#include "parallel/transport/codec/random_k_codec.hpp"
#include "parallel/transport/codec/top_k_codec.hpp"

namespace prl {
namespace {

// The number that follows a codec's name and a colon.
enum class CodecNumber { kNone, kFraction, kRank };

struct CodecInputs {
  std::size_t count = 0;  // values of a vector
  std::size_t kept = 0;   // values that a codec with a fraction sends
  std::uint64_t seed = 0;
  int member = 0;
};

using CodecPointer = std::unique_ptr<Codec>;

struct CodecRow {
  std::string_view name;
  CodecNumber number = CodecNumber::kNone;
  bool error_feedback = false;  // the sender adds what was lost to its next vector (error_feedback.hpp)
  bool linear = false;          // CodecSetting::is_linear()
  CodecPointer (*make)(const CodecInputs&) = nullptr;
};

// The table of codecs. The option, its help, `prl list` and the benchmarks follow from it.
constexpr CodecRow kCodecs[] = {
    {.name = "none"},
    {.name = "fp16",
     .make = [](const CodecInputs& in) -> CodecPointer { return std::make_unique<HalfCodec>(in.count); }},
    {.name = "bf16",
     .make = [](const CodecInputs& in) -> CodecPointer { return std::make_unique<Bfloat16Codec>(in.count); }},
    {.name = "int8",
     .make = [](const CodecInputs& in) -> CodecPointer {
       return std::make_unique<Int8Codec>(in.count, in.seed, in.member);
     }},
    {.name = "top-k",
     .number = CodecNumber::kFraction,
     .error_feedback = true,
     .make = [](const CodecInputs& in) -> CodecPointer { return std::make_unique<TopKCodec>(in.count, in.kept); }},
    {.name = "random-k",
     .number = CodecNumber::kFraction,
     .error_feedback = true,
     .linear = true,
     .make = [](const CodecInputs& in) -> CodecPointer {
       return std::make_unique<RandomKCodec>(in.count, in.kept, in.seed);
     }},
    {.name = "power-sgd", .number = CodecNumber::kRank},
};

template <typename Number>
bool parse_whole(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size();
}

[[noreturn]] void refuse(std::string_view text) {
  throw std::invalid_argument("'" + std::string(text) + "' is unknown: give " + codec_usage());
}

const CodecRow& row_of(std::string_view text) {
  const CodecRow* const row = std::ranges::find(kCodecs, text.substr(0, text.find(':')), &CodecRow::name);
  if (row == std::end(kCodecs)) refuse(text);
  return *row;
}

}  // namespace

bool CodecSetting::sums_factors() const { return row_of(name).number == CodecNumber::kRank; }

bool CodecSetting::has_error_feedback() const { return row_of(name).error_feedback; }

bool CodecSetting::is_linear() const { return row_of(name).linear; }

CodecSetting parse_codec(std::string_view text) {
  const CodecRow& row = row_of(text);
  CodecSetting setting{.name = row.name};
  const std::size_t colon = text.find(':');
  const bool takes_number = row.number != CodecNumber::kNone;
  if (takes_number != (colon != std::string_view::npos)) refuse(text);
  if (!takes_number) return setting;
  const std::string_view number = text.substr(colon + 1);
  const bool read =
      row.number == CodecNumber::kFraction ? parse_whole(number, setting.fraction) : parse_whole(number, setting.rank);
  // A fraction that is not a number is above nothing.
  if (!read || !(setting.fraction > 0.0) || setting.fraction > 1.0 || setting.rank < 1) refuse(text);
  return setting;
}

std::string to_string(const CodecSetting& setting) {
  std::string text(setting.name);
  std::array<char, 32> number;
  const auto write = [&](auto value) {
    const auto end = std::to_chars(number.data(), number.data() + number.size(), value).ptr;
    return text + ":" + std::string(number.data(), end);
  };
  const CodecNumber kind = row_of(setting.name).number;
  if (kind == CodecNumber::kFraction) return write(setting.fraction);
  if (kind == CodecNumber::kRank) return write(setting.rank);
  return text;
}

std::vector<std::string> codec_forms() {
  std::vector<std::string> forms;
  for (const CodecRow& row : kCodecs) {
    std::string& form = forms.emplace_back(row.name);
    if (row.number == CodecNumber::kFraction) form += ":F";
    if (row.number == CodecNumber::kRank) form += ":R";
  }
  return forms;
}

std::string codec_usage() {
  std::string usage;
  for (const std::string& form : codec_forms()) {
    if (!usage.empty()) usage += ", ";
    usage += form;
  }
  return usage + " (F is the fraction of the values that is sent, above 0 and at most 1; R is a rank from 1)";
}

std::vector<std::string> codec_examples() {
  std::vector<std::string> examples;
  for (const CodecRow& row : kCodecs) {
    if (row.number == CodecNumber::kRank) {
      for (const int rank : {1, 4}) examples.push_back(to_string({.name = row.name, .rank = rank}));
    } else if (row.make != nullptr) {
      examples.push_back(to_string({.name = row.name, .fraction = 0.01}));
    }
  }
  return examples;
}

std::size_t kept_values(const CodecSetting& setting, std::size_t count) {
  const auto kept = static_cast<std::size_t>(std::ceil(setting.fraction * static_cast<double>(count)));
  return std::clamp<std::size_t>(kept, 1, count);
}

std::unique_ptr<Codec> make_codec(const CodecSetting& setting, std::size_t count, std::uint64_t seed, int member) {
  const CodecRow& row = row_of(setting.name);
  if (row.make == nullptr) throw std::invalid_argument(to_string(setting) + " cannot compress single messages");
  const std::size_t kept = row.number == CodecNumber::kFraction ? kept_values(setting, count) : count;
  std::unique_ptr<Codec> codec = row.make({.count = count, .kept = kept, .seed = seed, .member = member});
  if (!row.error_feedback) return codec;
  return std::make_unique<ErrorFeedback>(count, std::move(codec));
}

}  // namespace prl
