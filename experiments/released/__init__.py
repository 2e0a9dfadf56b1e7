"""The cell classes and planners of the first release, for programs that import them.

Each is a view of a `Study`, which does all the planning. The suite itself uses none of them.
"""

from __future__ import annotations

import tomllib
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass, fields, replace
from functools import cache
from pathlib import Path
from typing import Any, ClassVar, Self

from experiments.planning.study import Study, StudyCell, study_named

built_in = cache(study_named)


def options_of(words: list[str]) -> dict[str, str]:
    return {key.removeprefix("--"): value for key, value in zip(words[::2], words[1::2], strict=True)}


def entries(path: Path) -> Iterator[tuple[str, str, dict[str, Any], dict[str, Any]]]:
    """Yields each cell of a user's cells file: its section, its name, the section's settings and its own."""
    for section, shared in tomllib.loads(path.read_text(encoding="utf-8")).items():
        for name, own in shared.pop("cells").items():
            yield section, name, shared, own


@dataclass(frozen=True)
class View:
    study: ClassVar[str]
    name: str

    def as_dict(self) -> dict[str, Any]:
        return asdict(self)

    def as_study_cell(self) -> StudyCell:
        raise NotImplementedError

    def like(self, group: str, options: dict[str, Any]) -> StudyCell:
        """The study's cell of this name, or else the group's first one, with these options."""
        cells = [cell for cell in built_in(self.study).cells if cell.group == group]
        model = next((cell for cell in cells if cell.name == self.name), cells[0])
        merged = {**dict(model.options), **{key: str(value) for key, value in options.items()}}
        return replace(model, name=self.name, options=tuple(merged.items()))

    @property
    def near_cores(self) -> bool:
        return self.as_study_cell().near_cores

    def oversubscribed(self, usable_cores: int) -> bool:
        return self.as_study_cell().oversubscribed(usable_cores)

    @classmethod
    def all(cls) -> list[Self]:
        cells = [{**cell.as_dict(), "options": cell.options} for cell in built_in(cls.study).cells if not cell.program]
        return [cls(**{field.name: cell[field.name] for field in fields(cls)}) for cell in cells]

    @classmethod
    def as_study(cls, views: Iterable[View]) -> Study:
        return replace(built_in(cls.study), cells=tuple(view.as_study_cell() for view in views))
