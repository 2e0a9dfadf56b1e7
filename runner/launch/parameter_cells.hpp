// Puts the cells together in which every worker learns by itself and meets the others on parameters.
#pragma once

#include <atomic>
#include <memory>

#include "core/actor.hpp"
#include "parallel/collect/collection_plan.hpp"
#include "parallel/transport/transport.hpp"
#include "runner/launch/cell_assembly.hpp"
#include "runner/launch/cell_parts.hpp"

namespace prl {

// In threads or forked processes beside the caller, which is worker 0, as the configuration says. Throws WorkerDied,
// std::runtime_error.
void meet_beside_companions(const RunConfiguration& configuration, const NetworkLayout& layout,
                            const ActorFactory& actors, const LearnerMain& learner_main);

// One of the members of `transport`, whose rank 0 runs `learner_main`.
void meet_as_member(const RunConfiguration& configuration, const NetworkLayout& layout, Transport& transport,
                    std::unique_ptr<Actor> actor, std::atomic<bool>& shared_stop, const LearnerMain& learner_main);

// The factories of a synchronous server and of synchronous gossip.
void synchronise_replicas(const CellParts& parts, const LearnerMain& learner_main);
void synchronise_replicas_as_rank(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main);

// The factory of asynchronous learners in shared memory.
void learn_freely(const CellParts& parts, const LearnerMain& learner_main);

}  // namespace prl
