"""The Python that single studies need beside their files (python/prl/study/planning/study.py), a module each.

A module may define these functions. The rest of plots/ knows a study only through them.

    judge(study, documents, records)             the verdicts on its claims
    special_blocks(study, documents, records)    its figures, and the tables that cannot be declared
    derived_estimates(study, records)            estimates for estimates.json that no comparison can express
    quotable_figures(study, records)             summaries that a sentence of the README may quote
    blocks(study, documents, records, stated)    a whole section, if its file has no [page]

`stated` renders what an experiment said before its runs. These add to the report's other pages:

    opening_sentences(records), overview_section(records, figures), run_section(records), readme_tables(records)
    document_tables(experiments, documents, records), document_figures(experiments, documents, records)
    table_figures(experiments, documents, records)
"""

from __future__ import annotations

import importlib.util
from collections.abc import Callable
from typing import Any

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.study import EARLIER_FOLDER, Study
from prl.report.records import RecordSet
from plots.render.blocks import Block
from plots.verdicts.evidence import Judged

Stated = Callable[[Experiment], Block]


class StoredStudy(Study):
    """A study from outside the tree. The report knows it only from the plan, so it has no cells or experiments here."""


def own_function(study: Study, name: str) -> Any:
    """The function of this name that the study's module defines, or None."""
    module = f"plots.studies.{study.name}"
    if study.path and study.path.parent == EARLIER_FOLDER:
        module = f"plots.studies.earlier.{study.name}"
    if isinstance(study, StoredStudy):
        return None
    spec = importlib.util.find_spec(module)
    # A folder without __init__.py, such as one that holds only stale bytecode, has no location.
    is_own = spec and spec.has_location
    return vars(importlib.import_module(module)).get(name) if is_own else None


def claims_of(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    judge = own_function(study, "judge")
    return list(judge(study, documents, records)) if judge else []
