// Joins the sources of a command's options. The command line overrides --config files, which override a checkpoint.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace prl {

// Whether `arguments` ask `prl train` for a tabular algorithm, which has options of its own. Throws UsageError.
bool asks_for_table(const std::vector<std::string>& arguments);

// Whether such an algorithm learns from rollouts, as the others do. A Python environment and --workers auto imply that.
bool asks_for_rollouts(const std::vector<std::string>& arguments);

// Whether such a run learns from rollouts only because of --workers auto.
bool auto_implies_rollouts(const std::vector<std::string>& arguments);

// Whether the parsed words that a spawned actor has from its learner name a tabular algorithm. It opens no file.
bool names_table(const std::vector<std::string>& parsed_words);

// The command's name and the options of all sources, spelt as in `options`. Throws UsageError.
std::vector<std::string> from_all_sources(const std::vector<std::string>& arguments,
                                          const std::vector<std::string>& options);

// The options of the command line and its --config files under the names that the user chose, in lower case and with
// hyphens. They tell --vf-coef from --value-coefficient, which are one option to the parser. Throws UsageError.
std::set<std::string> written_names(const std::vector<std::string>& arguments);

}  // namespace prl
