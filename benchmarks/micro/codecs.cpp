// Encoding and decoding gradients, by codec and length:
//
//   codecs/encode/CODEC/N     one member's gradient of N floats to bytes, its memory brought up to date
//   codecs/decode/CODEC/N     one member's bytes added to the sum
//
// For PowerSGD encoding is both factors and the memory, for matrices of at most 256 x 256; decoding is the product, once
// for all members. GB/s are of the floats, 4 N bytes, whatever they become.
#include <string>

#include "benchmarks/loops/codecs.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"

namespace prl {
namespace {

constexpr int kGradients = 4;

// Encoding reads every float, whatever is remembered of it, and writes the bytes.
void require_encoding(benchmark::State& state, std::size_t count, std::size_t encoded_bytes) {
  const double float_bytes = sizeof(float) * static_cast<double>(count);
  const auto written_bytes = static_cast<double>(encoded_bytes);
  require(state,
          {.read_bytes = float_bytes, .written_bytes = written_bytes, .span_bytes = float_bytes + written_bytes});
}

// Decoding reads the bytes, and reads and writes the sums that they are added to.
void require_decoding(benchmark::State& state, std::size_t changed, std::size_t encoded_bytes) {
  const double sum_bytes = sizeof(float) * static_cast<double>(changed);
  const double read_bytes = static_cast<double>(encoded_bytes) + sum_bytes;
  require(state, {.read_bytes = read_bytes, .written_bytes = sum_bytes, .span_bytes = read_bytes});
}

void count_floats(benchmark::State& state, std::size_t count) {
  set_rate(state, "GB/s", static_cast<double>(state.iterations()) * 4e-9 * static_cast<double>(count));
}

template <typename Loop>
void encode(benchmark::State& state, const CodecSetting& setting, std::size_t count) {
  Loop loop(setting, count, kGradients);
  for (auto _ : state) {
    loop.encode();
    benchmark::ClobberMemory();
  }
  state.counters["encoded_bytes"] = static_cast<double>(loop.encoded_bytes());
  require_encoding(state, count, loop.encoded_bytes());
  count_floats(state, count);
}

template <typename Loop>
void decode(benchmark::State& state, const CodecSetting& setting, std::size_t count) {
  Loop loop(setting, count, kGradients);
  loop.encode();
  for (auto _ : state) {
    loop.decode();
    benchmark::ClobberMemory();
  }
  // Each of two members decodes both gradients, or only their sum if the codec's factors or values can be added.
  state.counters["decodings"] = setting.sums_factors() || setting.is_linear() ? 1.0 : 2.0;
  require_decoding(state, kept_values(setting, count), loop.encoded_bytes());
  count_floats(state, count);
}

template <typename Loop>
void register_codec(const std::string& name) {
  const CodecSetting setting = parse_codec(name);
  for (const std::size_t count : {10000, 135000, 1000000}) {
    const std::string end = name + "/" + std::to_string(count);
    benchmark::RegisterBenchmark(("codecs/encode/" + end).c_str(), encode<Loop>, setting, count);
    benchmark::RegisterBenchmark(("codecs/decode/" + end).c_str(), decode<Loop>, setting, count);
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const std::string& name : prl::codec_examples()) {
    if (prl::parse_codec(name).sums_factors()) {
      prl::register_codec<prl::PowerSgdLoop>(name);
    } else {
      prl::register_codec<prl::CodecLoop>(name);
    }
  }
  return prl::run_benchmarks(argc, argv);
}
