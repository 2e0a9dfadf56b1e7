"""A program that uses the C++ names of every release still compiles (tests/released/*/cpp_names.txt)."""

import os
import subprocess

from program import ROOT

from tools.release_names import includes_of

START = """
template <typename T> T a();
template <typename Old, typename New>
constexpr bool gives = std::is_void_v<Old> || std::is_convertible_v<New, Old> ||
                       std::is_same_v<std::remove_cvref_t<New>, std::remove_cvref_t<Old>>;
"""
# These were plain values in one release and optional in the next. A whole TabularOptions would need the library.
MAIN = """
#line 1 "main"
int main() {
  struct {
    decltype(prl::TabularOptions::steps) steps;
    decltype(prl::TabularOptions::epsilon) epsilon;
  } options;
  const long steps = options.steps;
  const std::string_view epsilon = options.epsilon;
  const std::optional<long> given = options.steps;
  const bool unset = !given && !options.steps && options.epsilon == std::nullopt && options.steps.value_or(1) == 1;
  options.steps *= 2;
  if (!(unset && steps == 100000 && epsilon == "constant:0.1" && *options.steps == 200000)) return 1;

  options.steps.value() = 4;
  options.steps *= 1.5;
  ++options.steps;
  if (static_cast<long>(options.steps) != 7 || options.steps + 1 != 8) return 2;
  if (options.epsilon + "x" != "constant:0.1x" || "x" + options.epsilon != "xconstant:0.1") return 3;
  if (options.epsilon.substr(0, options.epsilon.find(':')) != "constant") return 4;
  options.epsilon.emplace(2, 'a');
  options.epsilon->append("b");
  return std::string(options.epsilon) == "aab" && options.epsilon + options.epsilon == "aabaab" ? 0 : 5;
}
"""


def test_a_program_with_the_names_of_all_releases_compiles_and_runs(tmp_path):
    program = [includes_of(ROOT), START]
    for path in sorted(ROOT.glob("tests/released/*/cpp_names.txt")):
        program.append(f'#line 1 "{path}"')
        for line in path.read_text().splitlines():
            kind, _, use = line.partition(";")
            program.append("" if line.startswith("#") else f"static_assert(gives<{kind}, decltype(({use}))>);")
    (tmp_path / "all.cpp").write_text("\n".join([*program, MAIN]))
    command = [os.environ.get("CXX", "c++"), "-std=c++20", "-w", f"-I{ROOT}", "all.cpp"]
    compiled = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert compiled.returncode == 0, "\n".join(line for line in compiled.stderr.splitlines() if "error" in line)
    subprocess.run([tmp_path / "a.out"], check=True)
