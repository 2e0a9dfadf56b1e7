// A question in a child process, which answers, throws or hangs.
#include <unistd.h>

#include "device/platform/cuda_device.hpp"
#include "runner/process/child_answer.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

TEST_CASE("a child's answer may be larger than a pipe") {
  const std::string answer(1'000'000, 'a');
  CHECK((answer_of_child("a library", std::chrono::minutes(5), [&answer] { return std::string(answer); }) == answer));
}

TEST_CASE("a child's exception becomes the reason of its failure") {
  std::string reason;
  try {
    answer_of_child("a library", std::chrono::minutes(5), []() -> std::string { throw DeviceError("no memory"); });
  } catch (const DeviceError& error) {
    reason = error.what();
  }
  CHECK(reason.find("no memory") != std::string::npos);
}

TEST_CASE("a child that hangs is given up") {
  const auto hang = []() -> std::string {
    while (true) pause();
  };
  CHECK_THROWS_AS(answer_of_child("a library", std::chrono::milliseconds(10), hang), DeviceError);
}
