// Messages between two workers, over any transport.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "benchmarks/micro/support/checksum.hpp"
#include "benchmarks/micro/support/sample_parameters.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "parallel/transport/transport.hpp"

namespace prl {

// One iteration: `messages` messages of `message_bytes`, then one of `answer_bytes` back.
struct MessagePattern {
  std::size_t message_bytes;
  int messages;
  std::size_t answer_bytes;

  std::size_t bytes() const { return message_bytes * static_cast<std::size_t>(messages) + answer_bytes; }
};

// A buffer for a series of messages, in which every byte of a message is that message's number, modulo 256.
class Payload {
 public:
  explicit Payload(std::size_t size) : bytes_(size) {
    std::ranges::fill(span(), std::byte{1});
    checksum_of_ones_ = checksum(span());
  }

  std::span<std::byte> span() { return bytes_.span(); }
  void write_next() { std::ranges::fill(span(), std::byte{++written_}); }
  void read_next() { differences_ |= checksum(span()) ^ (++read_ * checksum_of_ones_); }
  bool was_always_right() const { return differences_ == 0; }

 private:
  AlignedBuffer<std::byte> bytes_;
  std::uint32_t checksum_of_ones_ = 0;
  std::uint32_t differences_ = 0;
  std::uint8_t written_ = 1;
  std::uint8_t read_ = 1;
};

// One worker's half of an iteration; worker 0 sends the messages.
class MessageLoop {
 public:
  MessageLoop(const MessagePattern& pattern, Transport& transport)
      : pattern_(pattern), transport_(transport), message_(pattern.message_bytes), answer_(pattern.answer_bytes) {}

  void once() { transport_.rank() == 0 ? call() : answer(); }

  bool was_always_right() const { return answer_.was_always_right(); }

 private:
  void call() {
    for (int m = 0; m < pattern_.messages; ++m) {
      message_.write_next();
      transport_.send(1, message_.span(), Purpose::kControl);
    }
    transport_.receive(1, answer_.span(), Purpose::kControl);
    answer_.read_next();
  }
  void answer() {
    for (int m = 0; m < pattern_.messages; ++m) {
      transport_.receive(0, message_.span(), Purpose::kControl);
      message_.read_next();
    }
    // A stale answer tells worker 0 that a message was wrong.
    if (message_.was_always_right()) answer_.write_next();
    transport_.send(0, answer_.span(), Purpose::kControl);
  }

  MessagePattern pattern_;
  Transport& transport_;
  Payload message_;
  Payload answer_;
};

// Both workers send and receive at once, floats that nobody writes or reads.
class ExchangeLoop {
 public:
  ExchangeLoop(Transport& transport, std::size_t floats)
      : transport_(transport), sent_(sample_parameters(floats, transport.rank())), received_(floats) {}

  void once() {
    const int other = 1 - transport_.rank();
    transport_.exchange(other, std::as_bytes(sent_.span()), other, std::as_writable_bytes(received_.span()),
                        Purpose::kWeights);
  }

 private:
  Transport& transport_;
  AlignedBuffer<float> sent_;
  AlignedBuffer<float> received_;
};

}  // namespace prl
