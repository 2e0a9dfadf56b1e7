// The expected undiscounted return of an episode that is cut after `horizon` steps, by backward induction:
//
//   V_0 = 0,   V_n(s) = sum over outcomes  p (r + [not terminated] V_{n-1}(s'))   for the best or the given action in s
//
// Source: Puterman, "Markov decision processes" (1994), chapter 4.
#pragma once

#include <span>

#include "envs/tabular/transition_table.hpp"

namespace prl {

// No policy earns more. The best one may depend on the steps that are left, which a table does not see.
double optimal_return(const TransitionTable& table, int horizon);

// The return of the policy that takes the first action with the largest `q`, which is [states, actions].
double greedy_return(const TransitionTable& table, std::span<const float> q, int horizon);

}  // namespace prl
