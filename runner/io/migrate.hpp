// Brings the headers of stored policies and checkpoints to the present formats.
//
// A key that is written only where it applies, such as a policy's "masked", needs no step when it is introduced.
#pragma once

#include <string_view>

#include "runner/io/run_record.hpp"

namespace prl {

inline constexpr std::string_view kPolicyFormat = "prl-policy-8";
inline constexpr std::string_view kCheckpointFormat = "prl-checkpoint-6";

bool is_policy_format(std::string_view format);
bool is_checkpoint_format(std::string_view format);

// Both throw nlohmann::json::exception or std::invalid_argument for a header that no release wrote.
void migrate_policy(Json& header);
void migrate_checkpoint(std::string_view format, Json& header);

}  // namespace prl
