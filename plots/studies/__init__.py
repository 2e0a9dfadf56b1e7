"""The report's sections of studies (experiments/planning/study.py), a module each.

A module has

    blocks(study, documents, records, stated) -> list[Block]     the section below its heading
    judge(study, documents, records) -> list[Judged]             the claims that it judges, none if there are none

`stated` renders what an experiment said before its runs. A study without a module gets the standard page.
"""

from __future__ import annotations

import importlib.util
from collections.abc import Callable
from typing import Protocol, cast

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.verdicts.evidence import Judged
from plots.records import RecordSet
from plots.render.blocks import Block

Stated = Callable[[Experiment], Block]


class Section(Protocol):
    def blocks(self, study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]: ...
    def judge(self, study: Study, documents: Documents, records: RecordSet) -> list[Judged]: ...


class StoredStudy(Study):
    """A study from outside the tree. The report knows it only from the plan, so it has no cells or experiments here."""


def section_of(study: Study) -> Section:
    module = f"plots.studies.{study.name}"
    if isinstance(study, StoredStudy) or not importlib.util.find_spec(module):
        module = "plots.pages.standard.page"
    return cast(Section, importlib.import_module(module))
