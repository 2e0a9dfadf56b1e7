"""Runs one of CleanRL's scripts unchanged, and prints what it did as JSON: cleanrl_observer.py SCRIPT OPTION...

Start it with the interpreter that `make .venv-peers/cleanrl_scripts.stamp` sets up.
"""

import json
import runpy
import sys
from importlib.resources import files
from pathlib import Path
from types import ModuleType
from unittest.mock import Mock

# That environment lies inside the one of the other peers, and takes its PyTorch and Stable-Baselines3.
sys.path += map(str, Path(sys.prefix).parent.glob("lib/python3*/site-packages"))

import torch
from torch.optim.optimizer import register_optimizer_step_post_hook


def observe(script, options):
    torch.set_num_threads(1)
    tensorboard = ModuleType("torch.utils.tensorboard")
    tensorboard.SummaryWriter = Mock()
    sys.modules[tensorboard.__name__] = tensorboard
    updates = []
    register_optimizer_step_post_hook(lambda *_: updates.append(None))
    sys.argv = [script, *options, "--cuda", "False"]
    variables = runpy.run_path(str(files("cleanrl") / script), run_name="__main__")
    seen = {"arguments": vars(variables["args"]), "updates": len(updates)}
    if script.startswith("ppo"):
        # The share of the last loss that the values made, over their mean squared error.
        of_values = variables["loss"] - variables["pg_loss"] + variables["args"].ent_coef * variables["entropy_loss"]
        errors = variables["newvalue"] - variables["b_returns"][variables["mb_inds"]]
        seen["weight_of_squared_error"] = (of_values / errors.square().mean()).item()
    else:
        seen["last_epsilon"] = variables["epsilon"]
    return seen


if __name__ == "__main__":
    print(json.dumps(observe(sys.argv[1], sys.argv[2:])))
