#include "runner/process/rank_reports.hpp"

#include <array>
#include <string>
#include <vector>

#include "parallel/transport/mpi/mpi_collectives.hpp"

namespace prl {

void quieten_later_ranks(EnvironmentWarnings& warnings, int rank, int first_actor) {
  warnings.set_quiet(rank > first_actor);
}

void gather_warnings(EnvironmentWarnings& warnings, const MpiSession& session, int first_actor) {
  using Texts = std::array<std::array<char, EnvironmentWarnings::kLongest>, kWarningKinds>;
  Texts own{};
  for (std::size_t kind = 0; kind < kWarningKinds; ++kind) {
    warnings.text_of(static_cast<WarningKind>(kind)).copy(own[kind].data(), own[kind].size());
  }
  const auto all = gather_on_rank_0<Texts>(session, {&own, 1});
  for (std::size_t rank = 1; rank < all.size(); ++rank) {
    warnings.set_quiet(static_cast<int>(rank) == first_actor);
    for (std::size_t kind = 0; kind < kWarningKinds; ++kind) {
      const auto& text = all[rank].front()[kind];
      if (text.front() != '\0') warnings.raise(static_cast<WarningKind>(kind), text.data());
    }
  }
}

void send_warnings_to_learner(EnvironmentWarnings& warnings, const LifelineCall& line) {
  warnings.forward_to([line](WarningKind kind, const std::string& text) {
    line.send_text(std::to_string(static_cast<int>(kind)) + " " + text);
  });
}

TextHandler receiver_of_warnings(EnvironmentWarnings& warnings) {
  return [&warnings](const std::string& message) {
    std::size_t digits = 0;
    const auto kind = static_cast<WarningKind>(std::stoi(message, &digits));
    warnings.raise(kind, message.substr(digits + 1));
  };
}

}  // namespace prl
