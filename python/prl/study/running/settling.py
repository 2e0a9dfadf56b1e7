"""Further pairs or seeds for the rows that decide a claim, for as long as its verdict is close.

After the planned runs the claims are judged. The runs of each claim's open rows (plots/verdicts/) are then doubled,
a few times at most and within a budget. The batches are noted beside the records, so that a resumed call ends where an
uninterrupted one would have.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from prl.study.planning.estimate import wall_seconds
from prl.study.planning.runs import Run, Stage
from prl.study.running.execution import Execution
from prl.study.running.freshness import SCHEMA_VERSION, read_json, write_json
from prl.study.running.progress import Progress

FILE_NAME = "further_runs.json"
# The budget of each claim in the default profile, counted in the cells' planned seconds.
BUDGET_SECONDS = 30.0
# The countdown reserves time under this key, for as many close verdicts as a whole default run usually has.
RESERVE = "further runs for close verdicts"
USUAL_CLOSE_VERDICTS = 7
_MOST_BATCHES = 3

Batch = dict[str, Any]  # a claim, and its runs as (cell, replicate, record)
OpenClaims = Mapping[str, Sequence[str]]  # by claim, the cells of which further runs might change its verdict


class Settling:
    def __init__(
        self, execution: Execution, stages: Sequence[Stage], progress: Progress | None = None, slower: float = 1.0
    ):
        """Reads the note of earlier batches. Raises RecordError if it is damaged."""
        self._execution = execution
        self._stages = stages
        self._progress = progress or Progress({})
        self._slower = slower
        self._cells = {run.cell.name: (stage, run.cell) for stage in stages if stage.further for run in stage.runs}
        self._path = execution.records / FILE_NAME
        noted = read_json(self._path, "further_runs").get("batches", []) if self._path.exists() else []
        self._batches: list[Batch] = [batch for batch in noted if self._is_current(batch)]

    def with_further_runs(self, stage: Stage) -> Stage:
        """The stage with the finished further runs that its questions and its claims have got."""
        execution = self._execution
        runs = {run.record: run for run in execution.with_further_runs(stage).runs}
        for run in self._noted_runs(stage):
            if run.record in execution.failures or (execution.records / run.record).is_file():
                runs.setdefault(run.record, run)
        return replace(stage, runs=tuple(runs.values()))

    def settle(self, chosen: Sequence[Stage], budget_seconds: float, open_claims: Callable[[], OpenClaims]) -> None:
        """Runs further batches for close verdicts. `open_claims` judges the records that are there."""
        self._run_what_is_due(chosen)
        for _ in range(_MOST_BATCHES):
            runs = [run for stage in self._stages for run in self.with_further_runs(stage).runs]
            usable = {run.cell.name for stage in chosen for run in stage.runs} - self._execution.failed_cells.keys()
            claims = {claim: cells for claim, cells in open_claims().items() if cells and usable.issuperset(cells)}
            batches = [self._next_batch(claim, cells, runs, budget_seconds) for claim, cells in claims.items()]
            batches = [batch for batch in batches if batch["runs"]]
            if not batches:
                return
            self._batches += batches
            write_json(self._path, {"schema_version": SCHEMA_VERSION, "kind": "further_runs", "batches": self._batches})
            self._progress.say(f"{RESERVE}: {', '.join(batch['claim'] for batch in batches)}")
            self._run_what_is_due(chosen)

    def _run(self, name: str, replicate: int) -> Run:
        stage, cell = self._cells[name]
        assert stage.further
        return stage.further(cell, replicate)

    def _seconds(self, cell: str) -> float:
        return wall_seconds(self._cells[cell][0], self._run(cell, 1), 1.0)

    def _is_current(self, batch: Batch) -> bool:
        """Whether a batch still applies. After a change of the code or the options, its records have other names."""
        return all(
            cell in self._cells and self._run(cell, replicate).record == record
            for cell, replicate, record in batch["runs"]
        )

    def _noted_runs(self, stage: Stage) -> list[Run]:
        cells = {run.cell.name for run in stage.runs}
        noted = {(replicate, cell) for batch in self._batches for cell, replicate, _ in batch["runs"] if cell in cells}
        return [self._run(cell, replicate) for replicate, cell in sorted(noted)]

    def _next_batch(self, claim: str, cells: Sequence[str], runs: list[Run], budget_seconds: float) -> Batch:
        earlier = [batch for batch in self._batches if batch["claim"] == claim]
        if len(earlier) >= _MOST_BATCHES:
            return {"claim": claim, "runs": []}
        spent = sum(self._seconds(cell) for batch in earlier for cell, _, _ in batch["runs"])
        passes = min(sum(run.cell.name == cell for run in runs) for cell in cells)
        more = min(passes, int((budget_seconds - spent) / max(1e-3, sum(map(self._seconds, cells)))))
        # Runs with one number are a pair, so the new ones get numbers that no earlier run of the study has.
        studies = {self._cells[cell][0].study for cell in cells}
        last = max(run.replicate for run in runs if self._cells[run.cell.name][0].study in studies)
        further = [self._run(cell, last + 1 + index) for index in range(more) for cell in cells]
        return {"claim": claim, "runs": [(run.cell.name, run.replicate, run.record) for run in further]}

    def _run_what_is_due(self, chosen: Sequence[Stage]) -> None:
        stages = []
        for stage in chosen:
            runs = [run for run in self._noted_runs(stage) if run.record not in self._execution.failures]
            if due := tuple(filter(self._execution.due, runs)):
                stages.append(replace(stage, runs=due, budget_seconds=0.0))
        seconds = {run.record: wall_seconds(stage, run, self._slower) for stage in stages for run in stage.runs}
        for record, guess in seconds.items():
            self._progress.added(record, guess, RESERVE)
        self._execution.run_stages(stages, set(seconds), self._progress)
