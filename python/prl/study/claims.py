"""Claims as data: each is a few limits on estimates. docs/writing-a-study.md has an example."""

from __future__ import annotations

import fnmatch
import re
from collections.abc import Collection, Mapping
from functools import cache
from typing import Annotated, Any, Self

from pydantic import BaseModel, BeforeValidator, ConfigDict, FiniteFloat, ValidationError, model_validator

from prl.input_file import load_toml
from prl.study.planning.comparison import match
from prl.suite import SUITE

FILE = SUITE / "experiments" / "claims.toml"
Texts = Annotated[list[str], BeforeValidator(lambda value: [value] if isinstance(value, str) else value)]


class _Keys(BaseModel):
    model_config = ConfigDict(extra="forbid", frozen=True, strict=True)


class Part(_Keys):
    """A limit that the intervals of some estimates must keep. An id may have * for any text."""

    what: str = ""
    of: Texts = []  # alternatives, of which the first that can decide does so with every estimate that it matches
    any: Texts = []  # settings, of which one that keeps the limit is enough
    above: FiniteFloat | None = None
    below: FiniteFloat | None = None
    reported: FiniteFloat | None = None  # an effect that is not shown is refuted if the interval excludes this one
    optional: bool = False  # whether the other parts decide if this one cannot
    oversubscribed: bool = False  # whether timings with more busy workers than cores may decide

    @model_validator(mode="after")
    def _check(self) -> Self:
        if bool(self.of) == bool(self.any):
            raise ValueError("give either 'of' or 'any', with the id of an estimate")
        limits = [limit for limit in (self.above, self.below) if limit is not None]
        if not limits:
            raise ValueError("give 'above', 'below' or both")
        if len(limits) == 2 and limits[0] >= limits[1]:
            raise ValueError("'above' must be less than 'below'")
        if len(limits) == 2 and self.reported is not None:
            raise ValueError("'reported' goes with either 'above' or 'below'")
        return self

    @property
    def ids(self) -> list[str]:
        return self.of or self.any


class Claim(_Keys):
    summary: str
    text: str = ""  # a paraphrase of the source, which adds nothing
    section: str = ""
    note: str = ""
    study: str = ""
    parts: list[Part] = []
    only_if: list[Part] = []  # limits that the set-up must keep to be comparable with the source's
    profiles: Texts = []  # the only profiles whose runs are long enough to decide it
    emulated: bool = False  # whether timings with an added delay may decide
    findings: Texts = []  # sentences with estimates, of which the first whose figures the run has is shown
    needs: str = ""  # why a run may be unable to test it
    instead: Texts = []  # the findings of such a run
    command: str = ""  # runs the method that it describes
    proposal: bool = False
    amended: str = ""  # what was changed after data had been seen

    @model_validator(mode="after")
    def _check(self) -> Self:
        if not (self.parts or self.needs or self.command or self.proposal):
            raise ValueError("give 'parts', the limits that decide it")
        return self


def claims_of(data: Mapping[str, Any]) -> dict[str, Claim]:
    """The [claim.ID] tables of a parsed file by id. Raises ValueError, which names the key."""
    claims = {}
    for name, keys in data.get("claim", {}).items():
        if not re.fullmatch(r"[\w.-]+", name):
            raise ValueError(f"claim {name!r}: its id names a file, so it takes only letters, digits, '.', '-' and '_'")
        try:
            claims[name] = Claim.model_validate(keys)
        except ValidationError as error:
            fault = error.errors()[-1]
            place = ".".join(
                str(step + 1 if isinstance(step, int) else step) for step in ("claim", name, *fault["loc"])
            )
            message = fault["msg"].removeprefix("Value error, ")
            if fault["type"] == "extra_forbidden":
                known = (Claim if len(fault["loc"]) == 1 else Part).model_fields
                message = f"this key is unknown; give one of {', '.join(known)}"
            raise ValueError(f"{place}: {message}") from None
    return claims


def check_ids(claims: Mapping[str, Claim], comparisons: Collection[str]) -> None:
    """Raises ValueError for a limit on an estimate that none of these comparisons makes."""
    for name, claim in claims.items():
        for pattern in (pattern for part in (*claim.only_if, *claim.parts) for pattern in part.ids):
            comparison, colon, _ = pattern.partition(":")
            if not (colon and fnmatch.filter(comparisons, comparison)):
                known = ", ".join(sorted(comparisons))
                raise ValueError(f"claim.{name}: '{pattern}' is no COMPARISON:SUBJECT/BASELINE with one of {known}")


def check_cells(claims: Mapping[str, Claim], cells: Collection[str]) -> None:
    """Raises ValueError for a limit on a configuration that is none of `cells`, whose names may have {workers}."""
    for name, claim in claims.items():
        for pattern in (pattern for part in (*claim.only_if, *claim.parts) for pattern in part.ids):
            for side in pattern.partition(":")[2].split("/"):
                if side != "fastest" and not any(match(cell, side) or match(side, cell) for cell in cells):
                    raise ValueError(f"claim.{name}: '{side}' is no configuration: give one of {', '.join(cells)}")


@cache
def documents_claims() -> dict[str, Claim]:
    """The claims of the five source documents."""
    try:
        return claims_of(load_toml(FILE))
    except ValueError as error:
        raise ValueError(f"{FILE}: {error}") from error
