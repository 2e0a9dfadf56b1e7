"""What is measured where no filter is given: a few benchmarks of each subject that are quick and repeat well.

Chosen by `python -m benchmarks.regress.power`. Left out for what they would cost or
scatter: replays beyond the caches, autograd (LibTorch's speed, not ours), more workers than two, streams between
threads (the cores' distance decides), single table updates (where their memory lies decides), MPI (a launch takes a
second; its bytes and messages are counted instead), and rounds that wait.
"""

from __future__ import annotations

QUICK_SET = (
    "environment/step/CartPole-v1/float/environments:64",
    "environment/step/Acrobot-v1/float/environments:64",
    "environment/step/MountainCar-v0/float/environments:64",
    "environment/step/Pendulum-v1/float/environments:64",
    "environment/step/Pendulum-v1/float/environments:1024",
    "policy/forward/d4/kernel/batch:1",
    "policy/forward/d4/kernel/batch:16",
    "policy/forward/sb3/kernel/batch:16",
    "a2c/update/tuned/flat",
    "vtrace/update/tuned/flat",
    "reinforce/update/baseline/flat",
    "ppo/update/d4/flat/threads:1",
    "dqn/update/tuned/flat/batch:64",
    "returns/gae/1024",
    "returns/vtrace/1024",
    "returns/discounted/1024",
    "replay/add/prioritised/capacity:10000",
    "replay/sample/uniform/capacity:10000/batch:512",
    "replay/sample/prioritised/capacity:10000/batch:512",
    "replay/feedback/prioritised/capacity:10000/batch:512",
    "step/own/adam",
    "step/own/rmsprop",
    "tabular/serial/model",
    "tabular/agents/serial/workers:1",
    "transport/round_trip/threads/bytes:4096",
    "agreement/all_reduce/threads/members:2",
    "codecs/encode/fp16/10000",
    "codecs/encode/int8/10000",
    "codecs/encode/top-k:0.01/10000",
    "codecs/decode/int8/10000",
)
