// Warnings go to standard error. One that cannot be shown, as after the terminal has hung up, must not end a run.
#pragma once

#include <cstdio>
#include <string>

namespace prl {

inline void print_warning(const std::string& text) { std::fputs(("prl: warning: " + text + "\n").c_str(), stderr); }

}  // namespace prl
