#include "algorithms/replay/frame_store.hpp"

#include <cstring>
#include <deque>
#include <set>

#include "algorithms/dqn/dqn.hpp"
#include "algorithms/replay/n_step_assembler.hpp"
#include "algorithms/replay/replay_buffer.hpp"
#include "tests/support/catch2.hpp"
#include "tests/support/owned_dqn.hpp"

namespace {

using namespace prl;
using namespace prl::test;

constexpr int kPlane = 5 * 3;
constexpr int kFloats = kPlane;  // of four planes
using Row = std::array<float, kFloats>;

NetworkSpec network() {
  return {.observation_size = kFloats,
          .head_size = 2,
          .action_kind = ActionKind::kDiscrete,
          .hidden = {8},
          .image = {.shape = {4, 5, 3}, .stack = 4}};
}

std::string bytes_of(const float* row) {
  return row == nullptr ? std::string(sizeof(Row), '\0') : std::string(reinterpret_cast<const char*>(row), sizeof(Row));
}

// Pushes `count` random frames into a stack.
void push_frames(float* row, int count, Rng& rng) {
  std::uint8_t* pixels = TypedField<std::uint8_t>().of(row);
  std::memmove(pixels, pixels + area(count, kPlane), area(4 - count, kPlane));
  std::generate_n(pixels + area(4 - count, kPlane), area(count, kPlane),
                  [&] { return static_cast<std::uint8_t>(rng.next_word()); });
}

// Three environments with random episodes, whose steps have `fresh` new frames. Returns how many frames they showed.
template <typename Store>
std::uint64_t play(int steps, int n, int fresh, const Store& store) {
  Rng rng(3, RandomPurpose::kReset, 0, 0);
  std::array<Row, 3> rows{};
  std::array assemblers = {NStepAssembler(network(), n, 0.9F), NStepAssembler(network(), n, 0.9F),
                           NStepAssembler(network(), n, 0.9F)};
  std::uint64_t frames = 1;  // the padding
  for (int t = 0; t < steps; ++t) {
    const std::size_t e = rng.below(3);
    Row next = rows[e];
    push_frames(next.data(), fresh, rng);
    const auto action = static_cast<float>(t);
    const auto ends = static_cast<std::uint8_t>(rng.below(50) == 0 ? 1 + rng.below(2) : 0);
    assemblers[e].take({rows[e].data(), &action, 1.0F, ends, next.data()}, store);
    frames += area(fresh, 1) + (ends == kTruncated ? 1 : 0);
    if (ends != 0) push_frames((next = {}).data(), 1, rng);
    rows[e] = next;
  }
  return frames;
}

TEST_CASE("a replay of images returns every transition that it holds, byte for byte") {
  constexpr int kCapacity = 3000;
  const int n = GENERATE(1, 3, 7);
  const int fresh = GENERATE(1, 4);
  ReplayBuffer replay(network(), 4 * kCapacity);
  TransitionColumns batch(network(), 1);
  std::deque<std::tuple<std::string, std::string, float>> added;
  const auto is_whole = [&](int age) {
    replay.gather(std::array{replay.slot_of_age(age)}, batch);
    return added[area(age, 1)] ==
           std::tuple(bytes_of(batch.observations.data()), bytes_of(batch.next_observations.data()), batch.actions[0]);
  };
  int broken = 0;
  play(10 * kCapacity, n, fresh, [&](const Transition& transition) {
    replay.add(transition);
    added.emplace_front(bytes_of(transition.observation), bytes_of(transition.next_observation), *transition.action);
    broken += is_whole(replay.size() - 1) ? 0 : 1;
  });
  for (int age = 0; age < replay.size(); ++age) broken += is_whole(age) ? 0 : 1;
  CHECK(broken == 0);
  CHECK((replay.size() == replay.capacity()) == (fresh == 1));

  std::set<int> held;
  for (int age = 0; age < replay.size(); ++age) held.insert(replay.slot_of_age(age));
  std::vector<int> slots(1000);
  Rng rng(1, RandomPurpose::kReplay, 0, 0);
  replay.sample(rng, slots);
  CHECK(std::ranges::all_of(slots, [&](int slot) { return held.contains(slot); }));
}

TEST_CASE("each frame is stored once, whatever the length of the returns") {
  FrameStore store(network().image, 5000);
  const std::uint64_t frames =
      play(5000, GENERATE(1, 3, 7), 1, [&](const Transition& transition) { store.add(0, transition); });
  // Two frames with the same hash may cost a second copy.
  CHECK(static_cast<double>(store.planes_written()) == Approx(static_cast<double>(frames)).epsilon(0.01));
}

TEST_CASE("a million transitions of Atari fit in 8 GB") {
  const double bytes = FrameStore::bytes_for({.shape = {4, 84, 84}, .stack = 4}, 1'000'000);
  CHECK(bytes > 1e6 * 84 * 84);
  CHECK(bytes < 7.9e9);
}

TEST_CASE("a transition whose frames are gone has no priority") {
  DqnCase c{.network = network(), .setting = {}, .environments = 1, .steps = 500};
  c.setting.replay = ReplayKind::kPrioritised;
  c.setting.replay_capacity = 10'000;
  OwnedDqn dqn(c);
  Blocks blocks(segment_layout(c.network, c.steps), 1);
  Rng rng(5, RandomPurpose::kReset, 0, 0);
  for (int round = 0; round < 30; ++round) {
    for (int t = 0; t < c.steps; ++t) push_frames(blocks.view().trajectory(0).observations + area(t, kFloats), 4, rng);
    dqn.learner().ingest(blocks.view());
  }
  const ReplayBuffer& replay = dqn.learner().replay(0);
  REQUIRE(replay.size() < replay.capacity());
  int wrong = 0;
  for (int age = 0; age < replay.capacity(); ++age)
    wrong += (dqn.learner().priorities(0)->probability(replay.slot_of_age(age)) > 0.0) == (age < replay.size()) ? 0 : 1;
  CHECK(wrong == 0);
}

}  // namespace
