// One row's part of PPO's objective (algorithms/ppo/ppo_loss.hpp has the equations), scalar, for the processor and a GPU.
#pragma once

#include "core/numerics/host_device.hpp"

namespace prl {

struct PpoLossSetting {
  float clip = 0.2F;
  float value_coefficient = 0.5F;
  float entropy_coefficient = 0.0F;
  bool clip_value = false;
  float clip_range_vf = 0.0F;  // above 0, it takes the place of clip_value
};

struct Surrogate {
  float loss = 0.0F;
  float d_log_prob = 0.0F;  // d loss / d log pi
  bool clipped = false;
};

// -min(r A, clip(r, 1 - eps, 1 + eps) A); the derivative is that of the smaller branch, of r A where both are equal.
PRL_HOST_DEVICE inline Surrogate clipped_surrogate(float ratio, float advantage, float clip) {
  const float low = 1.0F - clip;
  const float high = 1.0F + clip;
  const float bounded = ratio < low ? low : (ratio > high ? high : ratio);
  const float free = ratio * advantage;
  const float held = bounded * advantage;
  // Not `if`: a branch would keep a loop over rows from being vectorised.
  const bool counts = free <= held;
  return {counts ? -free : -held, counts ? -free : 0.0F, static_cast<bool>(!counts | (bounded != ratio))};
}

struct ValueError {
  float loss = 0.0F;
  float d_value = 0.0F;
};

// (V - R)^2. clip_range_vf holds V near the behaviour policy's value, as Stable-Baselines3 does. clip_value takes the
// larger of the held and the free error, as CleanRL does.
PRL_HOST_DEVICE inline ValueError value_error(float value, float old_value, float target,
                                              const PpoLossSetting& setting) {
  const float error = value - target;
  const bool always_held = setting.clip_range_vf > 0.0F;
  if (!setting.clip_value && !always_held) return {error * error, 2.0F * error};
  const float range = always_held ? setting.clip_range_vf : setting.clip;
  const float moved = value - old_value;
  const float change = moved < -range ? -range : (moved > range ? range : moved);
  const float held_error = old_value + change - target;
  if (!always_held && error * error >= held_error * held_error) return {error * error, 2.0F * error};
  return {held_error * held_error, change == moved ? 2.0F * held_error : 0.0F};
}

}  // namespace prl
