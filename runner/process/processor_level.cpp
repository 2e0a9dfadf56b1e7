#include "runner/process/processor_level.hpp"

#include <unistd.h>

#include <cstdlib>

namespace prl {
namespace {

constexpr const char* kGeneralProgram = "PRL_GENERAL_PROGRAM";

std::filesystem::path this_program() { return std::filesystem::read_symlink("/proc/self/exe"); }

}  // namespace

// The levels compile this file again, and must not start each other.
#if defined(PRL_CHOOSES_LEVEL) && !defined(__AVX2__)

void go_on_at_best_level(char** arguments) {
  const char* level = nullptr;
  if (__builtin_cpu_supports("x86-64-v3")) level = "x86-64-v3";
  if (__builtin_cpu_supports("x86-64-v4")) level = "x86-64-v4";
  if (level == nullptr) return;
  ::setenv(kGeneralProgram, this_program().c_str(), 1);
  // The folder lib lies beside the program in a build, and beside the program's folder where it is installed.
  const std::filesystem::path folder = this_program().parent_path();
  for (const std::filesystem::path& root : {folder, folder.parent_path()}) {
    ::execv((root / "lib" / level / "prl").c_str(), arguments);
  }
}

#else

void go_on_at_best_level(char** /*arguments*/) {}

#endif

std::string instruction_set_of_build() {
#if defined(__AVX512F__)
  return "AVX-512";
#elif defined(__AVX2__)
  return "AVX2";
#elif defined(__x86_64__)
  return "SSE2";
#elif defined(__aarch64__)
  return "NEON";
#else
  return "portable";
#endif
}

std::filesystem::path general_program() {
  const char* const program = std::getenv(kGeneralProgram);
  return program != nullptr ? program : this_program();
}

}  // namespace prl
