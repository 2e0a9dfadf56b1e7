"""The parallel reinforcement learning benchmark suite: train, and open what a run has written.

record = prl.train(env="CartPole-v1", preset="fast", save_policy="cartpole.policy")
action = prl.load_policy("cartpole.policy").predict(observation)
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from prl.env_host.padding import PaddedAgents
    from prl.errors import Error
    from prl.policy import Policy, load_policy
    from prl.records import load_record
    from prl.training import advise, train

__all__ = ["Error", "PaddedAgents", "Policy", "advise", "load_policy", "load_record", "train"]
_MODULES = {
    "Error": "errors",
    "PaddedAgents": "env_host.padding",
    "Policy": "policy",
    "advise": "training",
    "load_policy": "policy",
    "load_record": "records",
    "train": "training",
}


def __getattr__(name: str) -> Any:
    # Names are imported lazily, since the `prl` command and every environment's interpreter import this package.
    if name not in _MODULES:
        raise AttributeError(f"module 'prl' has no attribute {name!r}")
    return getattr(import_module(f"prl.{_MODULES[name]}"), name)
