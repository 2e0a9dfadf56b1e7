"""Random command lines of `prl train`, made of what `--help-all` and `prl list` say that the program has."""

import functools
import random
import re
import subprocess
from dataclasses import dataclass

from program import PRL, ROOT, environments_of, listed

from prl.modes import option_value

# By the type that the help gives an option. Choices list their own values, and any other type takes its example.
VALUES = {
    "N": ["0", "1", "2", "2", "3", "4", "7", "24"],
    "X": ["0", "0.01", "0.3", "0.5", "0.9", "1", "-1"],
    "WIDTHS": ["none", "1", "5", "16", "17,3", "4,33,2"],
    "COST": ["busy:1us", "wait:1us", "busy:1us:pareto:2", "busy:1us:lognormal:1"],
    "CODEC": ["fp16", "bf16", "int8", "top-k:0.1", "random-k:0.01", "power-sgd:1", "power-sgd:9"],
    "SCHEDULE": ["constant:0.5", "power:0.6", "vanishing", "linear:1:0:50"],
    "ROUNDS": ["1", "2,3"],
    "CLASS": ["MlpPolicy", "MlpLstmPolicy", "CnnPolicy"],
    "": [""],
}
# The test gives these itself, or they need a file, a program or a time limit that suits the machine.
NOT_DRAWN = {
    *("--algorithm", "--env", "--steps", "--rounds", "--stop-after", "--record", "--checkpoint", "--save-policy"),
    *("--resume", "--initial-policy", "--learner-from", "--config", "--zoo", "--help-all"),
    *("--python", "--env-arg", "--env-timeout", "--gpu-kernels"),
}
TINY = {
    "--hidden": "8",
    "--envs": "6",
    "--steps-per-round": "48",
    "--episodes": "6",
    "--epochs": "2",
    "--minibatch": "24",
    "--batch": "12",
    "--replay-capacity": "96",
    "--learning-starts": "12",
    "--train-every": "8",
    "--updates-per-step": "0.1",
    "--evaluation-episodes": "2",
    "--look-every": "120",
    "--pool": "300",
}
# These start MPI or load LibTorch, which takes as long as dozens of other runs. So do Python environments.
COSTLY_VALUES = {"mpi", "autograd", "cuda", "libtorch", "gpu"}
SHARE_OF_COSTLY_VALUES = 0.12
SHARE_OF_PYTHON = 0.02
SHARE_OF_TABLES = 0.12
IN_THE_HELP = {"async": "asynchronous", "sync": "synchronous", "threads": "thread", "processes": "process"}

DISCRETE = ["CartPole-v1", "CartPole-v1", "Acrobot-v1", "MountainCar-v0"]
CONTINUOUS = ["Pendulum-v1", "Pendulum-v1", "MountainCarContinuous-v0", "Hopper-v5"]
TABLES = ["FrozenLake-v1", "CliffWalking-v1", "RandomMdp-S7-A3"]
OF_PYTHON = [
    "gym:Pendulum-v1",
    *(f"py:{ROOT}/tests/support/typed_envs.py:{name}" for name in ("wrapped_doors", "Cameras", "Recall", "vector")),
    f"py:{ROOT}/examples/catch.py:Catch",
]


@dataclass(frozen=True)
class Option:
    name: str
    group: str
    description: str
    values: list[str]
    algorithms: set[str]  # empty if all have it


def _values(name, kind, description):
    if name == "--learning-rate":
        return ["0", "0.001", "0.01", "-1"]  # larger ones diverge, which rightly fails a run
    if "|" in kind:
        return kind.split("|")
    if kind in ("FILE", "DIR"):
        return [name.removeprefix("--")]
    return VALUES.get(kind) or re.findall(r"(?:like |\[)([^\s\]]+)", description) or ["1"]


@functools.cache
def table_of_options(tabular):
    text = subprocess.check_output(
        [PRL, "train", "--algorithm", "sarsa" if tabular else "ppo", "--help-all"], text=True
    )
    algorithms = {cell["algorithm"] for cell in listed()["cells"]}
    options = {}
    for section in re.sub(r"\|\n +", "|", text).split("\n\n"):
        group, *entries = re.split(r"\n  (?=--)", section)
        for entry in entries:
            name, kind, description = re.fullmatch(r"(\S+) ?(\S*)(.*)", entry, re.DOTALL).groups()
            description = " ".join(description.split())
            remark = re.search(r"\(([^()]*)\)$", description)
            having = set(remark[1].split(", ")) & algorithms if remark else set()
            options[name] = Option(name, group.partition(":")[0], description, _values(name, kind, description), having)
    return options


class Draw:
    """A tiny run that must train, in `base`, and the options that are `drawn` on top of it."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.tabular = self.random.random() < SHARE_OF_TABLES
        self.avoided = set() if self.random.random() < SHARE_OF_COSTLY_VALUES else COSTLY_VALUES
        self.table = table_of_options(self.tabular)
        self.advised = set()
        self.base = self._mode()
        self.algorithm = self.base["--algorithm"]
        self.base["--env"] = self._environment()
        self.base |= {name: value for name, value in TINY.items() if self._has(name)}
        if "--episodes" in self.base:
            del self.base["--steps-per-round"]
        if self.base["--collect"] == "gpu" and not self.tabular:
            self.base["--hidden"] = "64"  # the narrowest that its kernels have
        self.drawn = self._options()

    @property
    def options(self):
        options = self.base | self.drawn
        if options["--collect"] == "gpu" or options.get("--device") == "cuda":
            options["--gpu-kernels"] = "host"
        if self.tabular and options.get("--preset") == "tuned":
            # Its own schedule follows --steps, which a resumed table raises.
            options.setdefault("--epsilon", "total:1:0.1:500")
        return options

    def react_to(self, refusal):
        """As a user would: takes the message's advice, or omits an option. False if nothing is left to change."""
        advice = {}
        for name, value in re.findall(r"(--[a-z-]+) ?(\w[\w-]*)?", refusal.partition("give ")[2]):
            if not self._may_draw(name) or name in self.advised:
                continue
            values = self._values(self.table[name])
            if value in values:
                advice[name] = value
            elif name not in self.options:
                advice[name] = self.random.choice(values)
        if advice and self.random.random() < 0.6:
            self.advised |= advice.keys()
            self.drawn |= advice
            return True
        if not self.drawn:
            return False
        named = [name for name in re.findall(r"--[a-z-]+", refusal) if name in self.drawn]
        if "--env" in self.drawn and self.drawn["--env"] in refusal:
            named.append("--env")
        del self.drawn[named[0] if named else self.random.choice(list(self.drawn))]
        return True

    def _has(self, name):
        option = self.table.get(name)
        return option is not None and (not option.algorithms or self.algorithm in option.algorithms)

    def _may_draw(self, name):
        return name in self.table and name not in NOT_DRAWN

    def _values(self, option):
        if option.name == "--preset" and self.tabular:
            return re.findall(r"(\w+) is \d+ steps", option.description)
        if option.name == "--preset":
            return sorted({preset["name"] for preset in listed()["presets"] if preset["algorithm"] == self.algorithm})
        return [value for value in option.values if value not in self.avoided]

    def _mode(self):
        cells = listed()["tabular_cells" if self.tabular else "cells"]
        cells = [cell for cell in cells if cell["available"] and cell["collect"] not in self.avoided]
        # Serial and GPU collection have few modes, and would be rare among all.
        collect = self.random.choice(sorted({cell["collect"] for cell in cells}))
        cell = self.random.choice([cell for cell in cells if cell["collect"] == collect])
        mode = {f"--{key}": option_value(value) for key, value in cell.items() if f"--{key}" in self.table}
        mode["--workers"] = "1" if collect in ("serial", "gpu") else self.random.choice("223")
        return mode

    def _environment(self):
        if self.tabular:
            return self.random.choice(TABLES)
        takes = environments_of(self.algorithm)
        names = [name for kind in (DISCRETE, CONTINUOUS) if kind[0] in takes for name in kind]
        if self.algorithm in ("ippo", "mappo"):
            names = [self.random.choice(names), "simple_spread_v4"]
        if self.base["--collect"] == "gpu":
            names = [name for name in names if name != "Hopper-v5"]
        return self.random.choice(names)

    def _chance(self, option, of_section, in_python):
        """High where the help says that the option is for this kind of run, so that most drawn options can stay."""
        if not self._has(option.name):
            return 0.001
        if option.name == "--preset":
            return 0.5
        if "Python" in option.description or "Dict" in option.description:
            return 0.15 if in_python else 0.01
        if "Stable-Baselines3" in option.group:
            return of_section / 4
        if "Parallel" not in option.group:
            return of_section + 0.15 if option.algorithms else of_section
        mode = [self.base.get(name) for name in ("--collect", "--agreement", "--schedule")]
        words = [IN_THE_HELP.get(value, value) for value in mode if value not in (None, "none")]
        is_for_mode = any(re.search(rf"\b{word}", option.description, re.IGNORECASE) for word in words)
        return 0.2 if is_for_mode and option.name not in self.base else of_section / 3

    def _options(self):
        """Some sections of the help get many, so that the options of one part of the program meet each other."""
        drawn = {}
        if not self.tabular and self.random.random() < SHARE_OF_PYTHON:
            drawn["--env"] = self.random.choice(OF_PYTHON)
        sections = {option.group: self.random.choice([0.0, 0.05, 0.1, 0.3]) for option in self.table.values()}
        for name, option in self.table.items():
            chance = self._chance(option, sections[option.group], "--env" in drawn)
            if self._may_draw(name) and self.random.random() < chance:
                drawn[name] = self.random.choice(self._values(option))
        return drawn


def words_of(options):
    return [word for pair in options.items() for word in pair if word]
