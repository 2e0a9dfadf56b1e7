"""Imports the user's environment, and makes a batch of its instances in this process."""

from __future__ import annotations

import contextlib
import dataclasses
import importlib
from collections.abc import Sequence
from typing import Any, NamedTuple

import gymnasium

from prl.env_host import ending, forking, global_random
from prl.env_host.atari import AtariBatch
from prl.env_host.batch import Batch
from prl.env_host.connection import answer, tell_limit
from prl.env_host.constructor_seeds import ConstructorSeeds
from prl.env_host.errors import ContractError
from prl.env_host.instance_check import instance_warnings
from prl.env_host.loading import Factory, is_vector, keywords_of
from prl.env_host.numbering import advice_if_failing, base_warnings, may_count_from_zero
from prl.env_host.setting import split_words
from prl.env_host.unseeded_generators import start_noting, start_noting_spaces, watch_global_seeds
from prl.env_host.vector_batch import VectorBatch
from prl.env_host.warn import layers_of

# The environments of these packages keep all their state in their instances.
_OWN_PACKAGES = ("gymnasium", "ale_py")
_NOT_DIVIDED = "--instances-per-process is for single environments, and prl does not divide {}: omit it"
_IMPORTS_ANEW = (
    "; each instance's process imports the module anew, because the import starts threads or opens files. If it can be "
    "imported only once, give --instances-per-process as large as --envs"
)


class Hosted(NamedTuple):
    batch: Any
    first: Any = None  # the batch's first environment, or its vector environment


def _import_registered(source: str) -> None:
    """Does the imports of gymnasium.make(source)."""
    module, _, identifier = source.rpartition(":")
    if module:
        importlib.import_module(module)
    entry_point = getattr(gymnasium.registry.get(identifier), "entry_point", None)
    if isinstance(entry_point, str):
        importlib.import_module(entry_point.partition(":")[0])


class Maker:
    def __init__(self, name: str, words: Sequence[str], closing: contextlib.ExitStack) -> None:
        self.name = name
        self.setting, self.arguments = split_words(words)
        self.options = words[: len(words) - len(self.arguments)]
        self._closing = closing
        self._seeding = ConstructorSeeds(self.setting.seed)
        self._factory: Factory | None = None
        self._import_survives_fork = True
        self._module_generators: dict[Any, int] = {}
        self.written_files: set[str] = set()  # those that the import has opened, and does not append to

    def load(self) -> Factory:
        """Imports the user's module, unless this process has done so or was forked from one that had."""
        if self._factory is not None:
            return self._factory
        start_noting()
        start_noting_spaces()
        watch_global_seeds()
        before = forking.unforkable_resources()
        written_before = forking.rewritten_files()
        answer("P" + (_IMPORTS_ANEW if self.setting.hosting == "imported" else ""))
        with self._seeding.importing():
            self._factory = Factory(self.name, self.arguments, self.setting.rescale, self.setting.order)
            if self.name.startswith("gym:"):
                _import_registered(self.name.removeprefix("gym:"))
        self._module_generators = global_random.find_module_generators()
        self.written_files = forking.rewritten_files() - written_before
        self._import_survives_fork = forking.unforkable_resources() <= before
        return self._factory

    def hosting(self, hosted: Hosted) -> str:
        """How the workers are to hold this environment's instances, as a value of Setting.hosting."""
        if not isinstance(hosted.batch, Batch):
            return "shared"
        packages = {type(layer).__module__.partition(".")[0] for layer in layers_of(hosted.first)}
        is_own = self.name.startswith("gym:") and packages.issubset(_OWN_PACKAGES)
        if is_own and not self.setting.instances_per_process:
            return "shared"
        return "forked" if self._import_survives_fork else "imported"

    def host(self, rows: range) -> Hosted:
        """Makes the instances of these rows of the interpreter's batch."""
        setting = self.setting
        if self.name.startswith("ALE/"):
            return self._host_atari(len(rows))
        factory = self.load()
        environments: list[Any] = []
        self._closing.callback(tell_limit, setting.close_seconds)  # for the interpreter's exit, which comes last
        for row in rows:
            made = self._construct(setting.first_index + row, 0 if environments else len(rows))
            if is_vector(made):
                return self._host_vector(made, len(rows))
            environments.append(made)
            self._close_later(made, 1)
        if setting.autoreset != "auto":
            raise ContractError("--autoreset is for a vector environment, and prl resets this one itself: omit it")
        global_random.module_generators.update(self._module_generators)
        batch = Batch(environments, setting)
        if setting.replay_check and not setting.described:
            batch.warnings = instance_warnings(environments[0], factory, self._seeding, setting, lambda: answer("P"))
        batch.warnings += base_warnings(factory, setting)
        return Hosted(batch, environments[0])

    def another(self, offset: int) -> Batch | VectorBatch:
        """A batch of one further instance, whose number is higher than the first's by `offset`."""
        index = self.setting.first_index + offset
        with self._seeding.constructing(index):
            made = self.load().first(index, 1)
        self._close_later(made, 1)
        return VectorBatch(made, self.setting, None) if is_vector(made) else Batch([made], self.setting)

    def _construct(self, index: int, vector_size: int) -> Any:
        """With a `vector_size` above 0, the factory may return a vector environment of that size."""
        factory = self.load()
        constructing = "Z" if may_count_from_zero(factory, self.setting) else "P"
        answer(constructing + advice_if_failing(factory, self.setting, index))
        try:
            with self._seeding.constructing(index):
                made = factory.first(index, vector_size) if vector_size else factory.single(factory.call(index))
        except LookupError:
            answer(constructing + advice_if_failing(factory, self.setting, index, may_be_scarce=False))
            raise
        answer("P")
        return made

    def _close_later(self, made: Any, instances: int) -> None:
        self._closing.callback(ending.close_within, made, instances * self.setting.close_seconds, tell_limit)

    def _host_atari(self, count: int) -> Hosted:
        setting = self.setting
        if setting.info_keys or setting.ignored or setting.images == "none":
            raise ContractError("--log-info, --ignore-keys and --images none are for gym: and py: environments")
        if setting.instances_per_process:
            raise ContractError(_NOT_DIVIDED.format("ale-py's batch of games"))
        return Hosted(AtariBatch(self.name, count, keywords_of(self.arguments), setting.rescale))

    def _host_vector(self, made: Any, count: int) -> Hosted:
        factory = self.load()
        if self.setting.instances_per_process:
            self._close_later(made, count)
            raise ContractError(_NOT_DIVIDED.format("a vector environment"))

        def remake(seeds: Any) -> Any:
            return factory.call(self.setting.first_index, num_envs=count, seed=seeds)

        vector = VectorBatch(made, self.setting, remake if factory.takes("seed") else None)
        self._close_later(vector, count)
        warnings = vector.description.warnings + base_warnings(factory, self.setting)
        vector.description = dataclasses.replace(vector.description, warnings=warnings)
        return Hosted(vector, made)
