// The options that `prl train --resume FILE` takes from the file.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "runner/io/run_record.hpp"

namespace prl {

// The algorithm of the run that wrote `header`.
std::string resumed_algorithm(const Json& header);

// Words like --seed=3 that complete the `typed` options (name to value) to the run that wrote `header`.
//
// Settings that define the result or end the run are always taken.
// The parallel mode and injected costs are taken unless the command gives --collect or repeats a setting that defines the
// result, and so describes the run itself. A checkpoint is untrusted data: it never supplies a file name, an interpreter,
// a Python environment or a text argument. Throws UsageError and nlohmann::json::exception.
std::vector<std::string> resumed_options(const Json& header, const std::map<std::string, std::string>& typed);

}  // namespace prl
