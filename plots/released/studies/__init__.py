"""A study's section as one object, and wrappers that build declared tables for the functions of earlier releases."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from inspect import Parameter, Signature
from types import SimpleNamespace
from typing import Any, Protocol, cast

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from experiments.planning.table import Values, tables_of
from plots.estimates.declared import built_in_studies, built_in_table
from plots.pages.section import section_blocks
from plots.records import RecordSet
from plots.render.blocks import Block, FilesOnly, Table, all_blocks
from plots.studies import Stated, claims_of
from plots.tables.declared import filled_table
from plots.verdicts.evidence import Judged

judge = claims_of


class Section(Protocol):
    def blocks(self, study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]: ...
    def judge(self, study: Study, documents: Documents, records: RecordSet) -> list[Judged]: ...


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    """The study's whole section, also the tables that its page omits."""
    return list(all_blocks(section_blocks(study, documents, records, stated), FilesOnly))


def section_of(study: Study) -> Section:
    return cast(Section, SimpleNamespace(blocks=blocks, judge=judge))


def declared_table(
    study: str, table: str, experiment: Experiment | None, records: RecordSet, rows: Iterable[Values] | None = None
) -> Table:
    """The study's declared table of this id, with the caller's `rows`, or with those of the caller's `experiment`."""
    view = built_in_table(study, table)
    if experiment is not None:
        cells = {*records.runs, *(cell.name for cell in built_in_studies()[study].cells)}
        view = next(made for made in tables_of(study, view.entry, experiment.parameters, cells) if made.id == table)
    return filled_table(view, records, rows)


def front(study: str, table: str, runs: str = "rules") -> Callable[..., Table]:
    """Returns a function of two arguments that builds the declared table.

    The first is `experiment`. The second has the name in `runs`, and takes an object that has `records`.
    """
    signature = Signature([Parameter(name, Parameter.POSITIONAL_OR_KEYWORD) for name in ("experiment", runs)])

    def function(*arguments: Any, **keywords: Any) -> Table:
        experiment, given = signature.bind(*arguments, **keywords).args
        return declared_table(study, table, experiment, given.records)

    vars(function)["__signature__"] = signature
    return function
