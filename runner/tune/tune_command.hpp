// `prl tune`.
#pragma once

#include <string>
#include <vector>

#include "runner/cli/command_line.hpp"

namespace prl {

inline constexpr Command kTuneCommand = {
    "tune", "Search hyperparameters with parallel training runs.",
    "Examples:\n"
    "  prl tune --study study.toml --trials 16 --workers 2 --output found\n"
    "  prl tune --study study.toml --trials 27 --search asha --output found\n"
    "  prl tune --study study.toml --trials 8 --search pbt --place mpi --workers 4 \\\n"
    "           --output found\n"
    "Ctrl-C stops a study and saves its finished trials; --resume continues it.\n"
    "docs/tuning.md has the file's form."};

// `arguments`: the command line after the program's name. Returns the exit status: 0 also where trials failed, unless all
// have.
int run_tune(const std::vector<std::string>& arguments);

}  // namespace prl
