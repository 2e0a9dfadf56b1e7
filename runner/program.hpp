// The whole command line of prl, for its own main() and for programs that add environments (examples/own_environment).
#pragma once

namespace prl {

// Runs the command that the arguments name, prints its errors and returns the exit status.
int run_program(int argc, char** argv);

}  // namespace prl
