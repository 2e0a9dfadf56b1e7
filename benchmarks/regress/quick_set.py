"""What is timed where no filter is given: every algorithm, collector, synchronisation strategy and schedule.

Whole rounds cover each of them once. A part that takes little of a round also has a row in which it dominates.
Left out for what they would cost or scatter: replays beyond the caches, autograd (LibTorch's speed, not ours), more
workers than two, streams between threads (the cores' distance decides), and single table updates (where their memory lies
decides). MPI has few rows, since each needs a launch of its own.
"""

from __future__ import annotations

import re

from benchmarks.regress.footprint import START_UP

ROWS_OF_PROGRAM = {
    "environment_stepping": (
        "environment/step/CartPole-v1/float/environments:64",
        "environment/step/Acrobot-v1/float/environments:64",
        "environment/step/Pendulum-v1/float/environments:1024",
    ),
    "simulator_stepping": (
        "simulator/step/gym:CartPole-v1/environments:8/workers:1/sync:1",
        "simulator/collect/draws:both/environments:8",
    ),
    "policy_inference": ("policy/forward/d4/kernel/batch:1", "policy/forward/d4/kernel/batch:16"),
    "policy_update": ("a2c/update/tuned/flat", "vtrace/update/tuned/flat", "reinforce/update/baseline/flat"),
    "ppo_update": ("ppo/update/d4/divided/threads:2",),
    "dqn_update": ("dqn/update/tuned/flat/batch:64",),
    "round_update": ("sac/update/fast", "trpo/update/zoo", "ippo/update/tuned", "mappo/update/tuned"),
    "images": ("image/gradient/batch:32",),
    "returns": ("returns/gae/1024", "returns/vtrace/1024"),
    "replay": (
        "replay/add/prioritised/capacity:10000",
        "replay/sample/prioritised/capacity:10000/batch:512",
        "replay/feedback/prioritised/capacity:10000/batch:512",
    ),
    "shared_steps": ("step/own/adam",),
    "tabular_updates": ("tabular/serial/model", "tabular/agents/serial/workers:1"),
    "codecs": ("codecs/encode/int8/10000", "codecs/encode/top-k:0.01/10000", "codecs/decode/int8/10000"),
    "transport": ("transport/round_trip/threads/bytes:4096", "transport/round_trip/mpi/bytes:65536/ranks:2"),
    "collection": (
        "collection/weights/unchanged/processes/workers:2",
        "collection/rollouts/threads/workers:2",
        "collection/rollouts/threads_pipelined/workers:1",
    ),
    "agreement": (
        "agreement/all_reduce/threads/members:2",
        "agreement/all_reduce/processes/members:2",
        "agreement/all_reduce/mpi/members:2",
    ),
    "parameter_meetings": ("meeting/server/threads/members:2", "meeting/ring/threads/members:2"),
    "training_round": (
        "ppo/end_to_end/fast/environments:16/cores:1",
        "ppo/end_to_end/fast/environments:16/cores:2",
        "ppo/busy_neighbour/learner_threads",
        "ppo/busy_neighbour/processes_split",
        "a2c/round/processes/workers:2",
        "a2c/round/processes_remote/workers:2",
        "a2c/round/processes_split/workers:2",
        "a2c/round/processes_server_free/workers:2",
        "a2c/round/threads_gossip_free/workers:2",
        "a2c/round/threads_hogwild_free/workers:2",
        "a2c/round/mpi/workers:2",
        "a2c/round/mpi_split/workers:2",
        "a2c/round/gpu/workers:1",
        "a2c/round/gpu/workers:1/kernels:host",
        "vtrace/round/threads_pipelined/workers:2",
        "vtrace/round/processes_free/workers:2",
        "sarsa/round/threads_agents_shared/workers:2",
        "sarsa/round/processes_agents_server/workers:2",
        "sarsa/round/threads_rollouts/workers:2",
        "q-learning/round/threads_model_partition/workers:2",
        "q-learning/round/threads_model_experience/workers:2",
        "q-learning/round/threads_model_gradients/workers:2",
    ),
}
QUICK_SET = tuple(row for rows in ROWS_OF_PROGRAM.values() for row in rows)
TIMED_ROWS = (*QUICK_SET, *START_UP)
GATED_PROGRAMS = tuple(f"benchmarks/{program}" for program in ROWS_OF_PROGRAM)


def is_timed(name: str) -> bool:
    """An algorithm without a chosen row is timed by its serial round, which training_round makes from its descriptor."""
    if name in TIMED_ROWS:
        return True
    serial_round = re.fullmatch(r"([^/]+/)round/serial/workers:1", name)
    return serial_round is not None and not any(row.startswith(serial_round[1]) for row in QUICK_SET)
