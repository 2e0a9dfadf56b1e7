// Encoding gradients, handing bytes from thread to thread, and agreeing on an update.
#include <atomic>
#include <cmath>
#include <cstddef>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "benchmarks/micro/support/flat_learner.hpp"
#include "benchmarks/steady/steady_loop.hpp"
#include "core/numerics/random.hpp"
#include "parallel/agree/thread_update.hpp"
#include "parallel/transport/codec/codec_setting.hpp"
#include "parallel/transport/codec/power_sgd.hpp"
#include "parallel/transport/shared_memory_transport.hpp"

namespace prl {
namespace {

constexpr std::size_t kFloats = 10'000;

std::vector<float> some_gradient() {
  std::vector<float> gradient(kFloats);
  Rng rng(1, RandomPurpose::kAction, 0, 0);
  for (float& value : gradient) value = rng.normal();
  return gradient;
}

SteadyLoop encoding(const std::string& name) {
  struct Encoded {
    std::unique_ptr<Codec> codec;
    std::vector<float> gradient = some_gradient();
    std::vector<float> sum = std::vector<float>(kFloats);
    std::vector<std::byte> bytes = std::vector<std::byte>(codec->encoded_bytes());
    std::uint64_t update = 0;
  };
  const auto encoded = std::make_shared<Encoded>(Encoded{make_codec(parse_codec(name), kFloats, 1, 0)});
  return {"codecs/" + name, [encoded] {
            encoded->codec->encode(encoded->gradient, encoded->update, encoded->bytes);
            encoded->codec->decode_add(encoded->bytes, encoded->update, 1.0F, encoded->sum);
            ++encoded->update;
          }};
}

SteadyLoop factoring() {
  struct Factored {
    PowerSgd codec{std::vector<MatrixBlock>{{0, 100, 100}}, kFloats, 4, 1};
    std::vector<float> gradient = some_gradient();
    std::vector<float> sum = std::vector<float>(kFloats);
    std::vector<float> left = std::vector<float>(codec.left_count());
    std::vector<float> right = std::vector<float>(codec.right_count());
  };
  const auto factored = std::make_shared<Factored>();
  return {"codecs/power-sgd:4", [factored] {
            factored->codec.write_left(factored->gradient, factored->left);
            factored->codec.write_right(factored->left, factored->right);
            factored->codec.decode(factored->left, factored->right, factored->sum);
          }};
}

// A message to another thread and one back, through rings in shared memory. An empty first byte ends the other thread.
class Echo {
 public:
  Echo() : other_([this] { answer(); }) { message_[0] = std::byte{1}; }
  ~Echo() {
    message_[0] = std::byte{0};
    transport_.send(1, message_, Purpose::kControl);
  }

  void once() {
    transport_.send(1, message_, Purpose::kControl);
    transport_.receive(1, answer_, Purpose::kControl);
  }

 private:
  void answer() {
    SharedMemoryTransport transport(mailboxes_, 1);
    std::vector<std::byte> bytes(message_.size());
    while (true) {
      transport.receive(0, bytes, Purpose::kControl);
      if (bytes[0] == std::byte{0}) return;
      transport.send(0, bytes, Purpose::kControl);
    }
  }

  std::vector<std::byte> message_ = std::vector<std::byte>(4096);
  std::vector<std::byte> answer_ = std::vector<std::byte>(4096);
  SharedMailboxes mailboxes_{2};
  SharedMemoryTransport transport_{mailboxes_, 0};
  std::jthread other_;
};

// The updates of a round by two learner threads: gradients summed, a step on a range each.
struct Agreed {
  static constexpr int kThreads = 2;
  AlignedBuffer<float> parameters{kFloats};
  std::vector<AlignedBuffer<float>> gradients = buffers();
  FlatLearner learner{{parameters.span(), {gradients[0].span(), gradients[1].span()}}, Application::kAdam, 8};
  ThreadUpdate updates{learner, kThreads, kThreads};

  static std::vector<AlignedBuffer<float>> buffers() {
    std::vector<AlignedBuffer<float>> made;
    for (int shard = 0; shard < kThreads; ++shard) made.emplace_back(kFloats);
    return made;
  }
};

}  // namespace

std::vector<SteadyLoop> communication_loops() {
  std::vector<SteadyLoop> loops;
  for (const std::string& name : codec_examples()) {
    if (!parse_codec(name).sums_factors()) loops.push_back(encoding(name));
  }
  loops.push_back(factoring());
  return loops;
}

std::vector<SteadyLoop> threaded_loops() {
  const auto echo = std::make_shared<Echo>();
  const auto agreed = std::make_shared<Agreed>();
  return {{"transport/round_trip/threads", [echo] { echo->once(); }, true},
          {"agreement/update/threads", [agreed] { agreed->updates.run(); }, true}};
}

}  // namespace prl
