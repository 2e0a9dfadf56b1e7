#include "core/acting_policy.hpp"

#include "core/policies/agents_policy.hpp"
#include "core/policies/mlp_policy.hpp"
#include "core/policies/squashed_policy.hpp"
#include "core/policies/table_policy.hpp"

namespace prl {

std::unique_ptr<ActingPolicy> make_policy(const NetworkLayout& layout, std::uint64_t seed, int max_rows,
                                          const ExplorationSetting& exploration) {
  if (layout.spec.is_table()) return std::make_unique<TablePolicy>(layout, seed, exploration);
  if (layout.spec.agents > 0) return std::make_unique<AgentsPolicy>(layout, seed, max_rows);
  if (layout.spec.squashed) return std::make_unique<SquashedPolicy>(layout, seed, max_rows, exploration);
  return std::make_unique<MlpPolicy>(layout, seed, max_rows, exploration);
}

}  // namespace prl
