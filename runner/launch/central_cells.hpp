// The factories of the modes with a central learner. Each starts or joins the rollout workers, and calls `learner_main` on
// worker 0.
#pragma once

#include "runner/launch/cell_parts.hpp"

namespace prl {

// The workers run the policy, and the learner takes whole rounds.
void learn_serially(const CellParts& parts, const LearnerMain& learner_main);
void learn_from_threads(const CellParts& parts, const LearnerMain& learner_main);
void learn_from_processes(const CellParts& parts, const LearnerMain& learner_main);
void learn_from_ranks(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main);
void learn_from_gpu(const CellParts& parts, const LearnerMain& learner_main);
// The value of --gpu-learner that learn_from_gpu() follows, with "auto" resolved.
std::string_view name_of_gpu_learner(const RunConfiguration& configuration);

// The learner runs the policy, and the workers only step their environments.
void infer_for_processes(const CellParts& parts, const LearnerMain& learner_main);
void infer_for_ranks(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main);

// The workers are asynchronous actors, and the learner takes their rollouts as they arrive.
void learn_beside_actors(const CellParts& parts, const LearnerMain& learner_main);
void learn_beside_actor_ranks(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main);

}  // namespace prl
