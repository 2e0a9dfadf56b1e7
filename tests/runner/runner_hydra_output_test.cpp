#include <string>

#include "runner/launch/mpirun_process.hpp"
#include "tests/support/catch2.hpp"

namespace {

prl::MpirunEnd end_with(const std::string& codes) {
  prl::HydraOutput output;
  output.read("=   EXIT CODE: 9\n[mpiexec@a] Exit codes: " + codes + "\n");
  return output.end(9);
}

}  // namespace

TEST_CASE("a rank that Hydra may have killed itself is not blamed") {
  CHECK(end_with("[a] 0,9,0").killed_by.starts_with("rank 1 "));
  CHECK(end_with("[a] 9,9,0").killed_by.starts_with("a rank "));
  CHECK(end_with("[a] 0,0[b] 9").killed_by.starts_with("a rank "));
  CHECK(end_with("[a] 9,0,11").killed_by.starts_with("rank 2 "));
  CHECK(end_with("[a] 9,0,11").status == 128 + 11);
  CHECK(end_with("[a] 9,768").killed_by.empty());
  CHECK(end_with("[a] 9,768").status == 3);
}

TEST_CASE("the ranks' output passes Hydra's exit codes whole") {
  prl::HydraOutput output;
  std::string shown = output.read("a line\nno end[mpiexec@a] Exit");
  shown += output.read(" codes: [a] 0,0\nmore");
  CHECK(shown + output.rest() == "a line\nno endmore");
}
