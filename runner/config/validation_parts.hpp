// The parts that the check of a configuration (runner/config/run_validation.cpp) is divided into.
#pragma once

#include <string>

#include "runner/config/run_configuration.hpp"

namespace prl {

// The way on for whatever prl cannot train. python/prl/errors.py has the same words.
inline constexpr const char* kMeasureOwnTrainer = "measure your own trainer with prl reproduce --command";

// Throws UsageError(message) unless `holds`.
inline void require(bool holds, const std::string& message) {
  if (!holds) throw UsageError(message);
}

// Runs `work`, and turns the std::invalid_argument of a library that knows no options into a UsageError.
template <typename Work>
void as_usage_error(const Work& work) {
  try {
    work();
  } catch (const std::invalid_argument& error) {
    throw UsageError(error.what());
  }
}

// parse(text), for a parser that knows no options. Its std::invalid_argument becomes a UsageError that names this one.
template <typename Parser>
auto parse_option(const std::string& option, const std::string& text, const Parser& parse) {
  try {
    return parse(text);
  } catch (const std::invalid_argument& error) {
    throw UsageError(option + ": " + error.what());
  }
}

// Tabular algorithms share these two checks, which throw UsageError.
void require_undirected(GossipTopology graph);
void require_merge_rate(double rate);

// Whether a step or a reset costs something beside its own time.
bool costs_something(const RunConfiguration& configuration);

// What steps cost, and what is done about workers that they slow down. Throws UsageError.
void validate_stragglers(const RunConfiguration& configuration);

// What the environment and the network's inputs rule out (runner/config/environment_validation.cpp).
void validate_environment(const RunConfiguration& configuration);
// The network must be valid.
void validate_round_size(const RunConfiguration& configuration);

// Why the run cannot have --stagger-resets, and what to do; empty if it can.
std::string why_not_staggered(const RunConfiguration& configuration);

}  // namespace prl
