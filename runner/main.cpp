#include "runner/cli/program.hpp"
#include "runner/launch/processor_level.hpp"

int main(int argc, char** argv) {
  prl::go_on_at_best_level(argv);
  return prl::run_program(argc, argv);
}
