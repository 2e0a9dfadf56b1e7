"""What is measured where no filter is given: a few benchmarks of each subject that are quick and repeat well.

Chosen by `python -m benchmarks.regress.power`. Left out for what they would cost or
scatter: replays beyond the caches, autograd (LibTorch's speed, not ours), more workers than two, streams between
threads (the cores' distance decides), single table updates (where their memory lies decides), and rounds that wait. There
are two rows of MPI, a message and a whole round, since a launch takes a second.
"""

from __future__ import annotations

QUICK_SET = (
    "environment/step/CartPole-v1/float/environments:64",
    "environment/step/Acrobot-v1/float/environments:64",
    "environment/step/Pendulum-v1/float/environments:1024",
    "policy/forward/d4/kernel/batch:1",
    "policy/forward/d4/kernel/batch:16",
    "a2c/update/tuned/flat",
    "vtrace/update/tuned/flat",
    "reinforce/update/baseline/flat",
    "dqn/update/tuned/flat/batch:64",
    "returns/gae/1024",
    "returns/vtrace/1024",
    "replay/add/prioritised/capacity:10000",
    "replay/sample/prioritised/capacity:10000/batch:512",
    "replay/feedback/prioritised/capacity:10000/batch:512",
    "step/own/adam",
    "tabular/serial/model",
    "tabular/agents/serial/workers:1",
    "transport/round_trip/threads/bytes:4096",
    "agreement/all_reduce/threads/members:2",
    "codecs/encode/int8/10000",
    "codecs/encode/top-k:0.01/10000",
    "codecs/decode/int8/10000",
    "ppo/end_to_end/fast/environments:16/cores:1",
    "a2c/round/processes/workers:2",
    "collection/weights/unchanged/processes/workers:2",
    "transport/round_trip/mpi/bytes:65536/ranks:2",
    "ppo/round/mpi/workers:2",
    "simulator/step/gym:CartPole-v1/environments:8/workers:1/sync:1",
    "image/gradient/batch:32",
)
