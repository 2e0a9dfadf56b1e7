// The factories of the four trainers, among which the table of modes chooses. Each is defined beside its trainer.
//
// A factory starts or joins the workers, and calls `learner_main` with the trainer on worker 0. All ranks of an MPI job
// call the factory that takes a session. They throw WorkerDied and std::runtime_error.
#pragma once

#include "runner/trainers/trainer_inputs.hpp"

namespace prl {

// CentralTrainer, whose rollout workers run the policy.
void learn_serially(const TrainerInputs& inputs, const LearnerMain& learner_main);
void learn_from_threads(const TrainerInputs& inputs, const LearnerMain& learner_main);
void learn_from_processes(const TrainerInputs& inputs, const LearnerMain& learner_main);
void learn_from_ranks(const TrainerInputs& inputs, MpiSession& session, const LearnerMain& learner_main);

// CentralTrainer with central inference: the workers only step their environments.
void infer_for_processes(const TrainerInputs& inputs, const LearnerMain& learner_main);
void infer_for_ranks(const TrainerInputs& inputs, MpiSession& session, const LearnerMain& learner_main);

// ActorLearnerTrainer.
void learn_beside_actors(const TrainerInputs& inputs, const LearnerMain& learner_main);
void learn_beside_actor_ranks(const TrainerInputs& inputs, MpiSession& session, const LearnerMain& learner_main);

// DataParallelTrainer, whose learners sum their gradients.
void all_reduce_in_processes(const TrainerInputs& inputs, const LearnerMain& learner_main);
void all_reduce_as_rank(const TrainerInputs& inputs, MpiSession& session, const LearnerMain& learner_main);

// DataParallelTrainer, whose learners synchronise their parameters.
void synchronise_replicas(const TrainerInputs& inputs, const LearnerMain& learner_main);
void synchronise_replicas_as_rank(const TrainerInputs& inputs, MpiSession& session, const LearnerMain& learner_main);

// AsyncLearnersTrainer.
void learn_asynchronously(const TrainerInputs& inputs, const LearnerMain& learner_main);
void learn_asynchronously_as_rank(const TrainerInputs& inputs, MpiSession& session, const LearnerMain& learner_main);

// CentralTrainer, whose rollouts come from a GPU's kernel.
void learn_from_gpu(const TrainerInputs& inputs, const LearnerMain& learner_main);

}  // namespace prl
