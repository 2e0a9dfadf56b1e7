// Texts that options take, checked while the command line is read.
#pragma once

#include <stdexcept>
#include <optional>
#include <string>
#include <vector>

#include "runner/config/run_configuration.hpp"

namespace CLI {
class Validator;
}

namespace prl {

// Not empty.
CLI::Validator file_name();

// Takes the zeros before a whole number away: CLI11 would read 010 as 8.
CLI::Validator decimal_number();

// A whole number from 0 to 2^64 - 1; CLI11 itself lets numbers outside of that wrap round.
CLI::Validator seed_number();

// Turns cuda:N into cuda, and sets `number` to N. Any other device empties it.
CLI::Validator gpu_number_into(std::optional<int>& number);

// "256,256" as {256, 256}. Throws UsageError unless every part is a whole number of at least 1.
std::vector<int> parse_widths(const std::string& text, const std::string& option = "--hidden");

// "1,50,100" as {1, 50, 100}. Throws UsageError unless every part is a whole number of at least 1 and above the one before.
std::vector<int> parse_rounds(const std::string& text);

// parse(text), for a parser that knows no options. Its std::invalid_argument becomes a UsageError that names this one.
template <typename Parser>
auto parse_option(const std::string& option, const std::string& text, const Parser& parse) {
  try {
    return parse(text);
  } catch (const std::invalid_argument& error) {
    throw UsageError(option + ": " + error.what());
  }
}

}  // namespace prl
