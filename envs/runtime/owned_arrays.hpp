// The arrays of a simulator that lives in this process.
#pragma once

#include "core/numerics/aligned_buffer.hpp"
#include "core/simulator.hpp"

namespace prl {

struct OwnedArrays {
  OwnedArrays(int count, int observation_size, int action_size)
      : commands(area(count, 1)),
        seeds(area(count, 1)),
        actions(area(count, action_size)),
        observations(area(count, observation_size)),
        final_observations(observations.size()),
        rewards(area(count, 1)),
        ends(area(count, 1)) {}

  SimulatorArrays view() {
    return {commands.data(),           seeds.data(),   actions.data(), observations.data(),
            final_observations.data(), rewards.data(), ends.data()};
  }

  AlignedBuffer<SimulatorCommand> commands;
  AlignedBuffer<std::uint64_t> seeds;
  AlignedBuffer<float> actions;
  AlignedBuffer<float> observations;
  AlignedBuffer<float> final_observations;
  AlignedBuffer<float> rewards;
  AlignedBuffer<std::uint8_t> ends;
};

}  // namespace prl
