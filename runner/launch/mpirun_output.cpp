#include "runner/launch/mpirun_output.hpp"

#include <fmt/format.h>

#include <regex>
#include <utility>

namespace prl {

std::string MpirunOutput::read(std::string_view text) {
  static const std::regex death(R"(noticed that process (rank \d+) .{1,300} exited on\s(signal \d+ \([^)]{1,80}\)))");
  std::string shown;
  for (const char character : text) {
    line_ += character;
    if (character != '\n' && character != '\r') continue;
    const bool dashes = line_.starts_with("----------------");
    if (!dashes && !in_notice_) shown += line_;
    in_notice_ = in_notice_ != dashes;
    // Open MPI 5 wraps the sentence.
    const std::string both = previous_ + line_;
    if (std::smatch parts; std::regex_search(both, parts, death)) {
      killed_by_ = fmt::format("{} was killed by {}", parts[1].str(), parts[2].str());
    }
    previous_ = std::exchange(line_, "");
  }
  return hiding_ ? shown : std::string(text);
}

}  // namespace prl
