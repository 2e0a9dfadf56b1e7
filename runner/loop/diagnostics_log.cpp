#include "runner/loop/diagnostics_log.hpp"

#include <fmt/format.h>

#include <array>
#include <cmath>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <utility>

namespace prl {
namespace {

constexpr std::array kFields = {std::pair{"policy_loss", &Diagnostics::policy_loss},
                                std::pair{"value_loss", &Diagnostics::value_loss},
                                std::pair{"entropy", &Diagnostics::entropy},
                                std::pair{"approximate_kl", &Diagnostics::approximate_kl},
                                std::pair{"clip_fraction", &Diagnostics::clip_fraction},
                                std::pair{"explained_variance", &Diagnostics::explained_variance},
                                std::pair{"temperature", &Diagnostics::temperature}};

// The terms are computed in float32, so further digits would only lengthen the record.
double six_digits(double value) { return std::strtod(fmt::format("{:.6g}", value).c_str(), nullptr); }

}  // namespace

DiagnosticsLog::DiagnosticsLog(const nlohmann::ordered_json& json) {
  for (const auto& entry : json) {
    Diagnostics diagnostics;
    for (const auto& [name, field] : kFields) {
      if (entry.contains(name)) diagnostics.*field = entry.at(name).get<double>();
    }
    add(entry.at("round").get<long>(), entry.at("steps").get<long>(), diagnostics);
  }
}

void DiagnosticsLog::add(long round, long steps, const Diagnostics& diagnostics) {
  if (diagnostics.policy_loss || diagnostics.value_loss) points_.push_back({round, steps, diagnostics});
}

nlohmann::ordered_json DiagnosticsLog::Point::json() const {
  nlohmann::ordered_json entry = {{"round", round}, {"steps", steps}};
  for (const auto& [name, field] : kFields) {
    const std::optional<double> value = diagnostics.*field;
    if (value && std::isfinite(*value)) entry[name] = six_digits(*value);
  }
  return entry;
}

nlohmann::ordered_json DiagnosticsLog::json() const {
  auto json = nlohmann::ordered_json::array();
  for (const Point& point : points_) json.push_back(point.json());
  return json;
}

}  // namespace prl
