// The serial mode: one worker has all environments, and takes turns with the learner. Nothing is sent.
#include "training.hpp"

void train_serially(const Settings& settings) {
  Worker worker(settings, 0);
  train(settings, [&](std::span<float> weights, std::span<Step> rollout) {
    worker.collect(weights, rollout);
    return 0.0;
  });
}
