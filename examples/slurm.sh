#!/usr/bin/env bash
# A training run that survives pre-emption and the time limit: sbatch examples/slurm.sh [options of prl train]
#
# For learners on GPUs, give prl --device cuda, and give sbatch as many --gpus-per-node as --ntasks-per-node.
# With --gpus-per-task, a rank cannot tell that the others have their own GPU, and warns. With a central learner, only
# the first node needs a GPU. No job with GPUs has run on a real cluster.
#SBATCH --ntasks=4
#SBATCH --time=01:00:00
#SBATCH --requeue
#SBATCH --signal=B:USR1@120
#SBATCH --open-mode=append
set -u

run=run-$SLURM_JOB_ID # a requeued job keeps its id
resume=()
[[ -e $run.checkpoint ]] && resume=(--resume "$run.checkpoint")

# The periodic checkpoints are for a job that is killed without warning.
"${PRL:-build/prl}" train --collect mpi --workers "$SLURM_NTASKS" --progress plain \
  --checkpoint "$run.checkpoint" --checkpoint-every 100 --record "$run.json" --save-policy "$run.policy" \
  "${resume[@]}" "$@" &
trainer=$!

# USR1 warns of the time limit, after which Slurm requeues no job by itself. TERM comes from scancel, which means it, or
# from pre-emption, which Slurm requeues.
trap 'trap "" TERM USR1; kill -TERM $trainer; wait $trainer || scontrol requeue "$SLURM_JOB_ID"; exit' USR1
trap 'trap "" TERM USR1; kill -TERM $trainer; wait $trainer; exit' TERM
wait $trainer
