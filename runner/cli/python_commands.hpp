// The commands that python/prl/commands.py implements.
#pragma once

#include <array>
#include <string>
#include <vector>

namespace prl {

struct PythonCommand {
  const char* name;
  const char* description;
};

inline constexpr std::array<PythonCommand, 8> kPythonCommands = {{
    {"advise", "Find the fastest parallel mode for your problem on this machine."},
    {"diagnose", "Find out why your own training script is slow."},
    {"plot", "Draw learning curves of records, or the timeline of a trace."},
    {"export", "Write a saved policy as safetensors."},
    {"reproduce", "Run the suite's studies, or make the tables for your --env or --study."},
    {"report", "Redraw a report, also as PDF and LaTeX, or compare several machines."},
    {"difference", "Compare the verdicts and figures of two results folders."},
    {"bench", "Run the benchmarks that a regular expression selects."},
}};

// Replaces this process by Python if `arguments` name such a command, or a --zoo file for it to read.
// Throws std::runtime_error.
void hand_over_to_python(const std::vector<std::string>& arguments);

}  // namespace prl
