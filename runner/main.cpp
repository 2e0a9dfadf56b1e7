#include <csignal>

#include "runner/process/processor_level.hpp"
#include "runner/program.hpp"

namespace {

// UCX, which some MPI libraries link, handles SIGHUP from the moment it is loaded, and so undoes nohup. Only a function of
// .preinit_array runs early enough to see what the program was started with.
struct sigaction inherited_hang_up;
void remember_hang_up(int /*argc*/, char** /*argv*/, char** /*environment*/) {
  ::sigaction(SIGHUP, nullptr, &inherited_hang_up);
}
[[gnu::used, gnu::section(".preinit_array")]] const auto kBeforeLibraries = &remember_hang_up;

}  // namespace

int main(int argc, char** argv) {
  ::sigaction(SIGHUP, &inherited_hang_up, nullptr);
  prl::go_on_at_best_level(argv);
  return prl::run_program(argc, argv);
}
