// One program for all processors: a portable build has prl once more for each level of x86-64 that brings vector
// instructions (cmake/ProcessorLevels.cmake), and starts the one for the processor that it finds.
//
//   x86-64      any processor of the architecture: no fused multiply-add, so other bits by rounding
//   x86-64-v3   AVX2 and FMA
//   x86-64-v4   AVX-512; the same bits as v3
//
// Source: x86-64 psABI 1.0, section 3.1.1 (levels). Whole programs rather than single functions: what is inlined from
// headers into functions of two levels is one function to the linker, and may be that of the higher one.
#pragma once

#include <filesystem>
#include <string>

namespace prl {

// Replaces this process by the same command at the highest level that the processor has, if this build has one above its
// own; returns otherwise. `arguments` ends with null, as main's do.
void go_on_at_best_level(char** arguments);

// The widest one that the hot code of this program uses.
std::string instruction_set_of_build();

// What to start on another host, whose processor may be another: the program that chooses its level.
std::filesystem::path general_program();

}  // namespace prl
