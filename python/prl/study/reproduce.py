"""Regenerates the documents' tables and claims: runs what has no fresh record, then writes the report.

    python -m prl.study.reproduce --profile quick|smoke|default|full
    python -m prl.study.reproduce --study FILE
    python -m prl.study.reproduce --env NAME [OPTIONS OF prl train]
    python -m prl.study.reproduce --command 'PROGRAM ... {workers} {seed}'

Exit status: 0, 1 if a planned run failed (its row reads 'not run') or a run ended with other parameters than
expected, 2 on bad input, 130 after Ctrl-C.
"""

from __future__ import annotations

import fcntl
import io
import json
import os
import subprocess
import sys
import textwrap
import time
from collections.abc import Callable, Iterator
from contextlib import chdir, contextmanager, redirect_stdout
from dataclasses import replace
from pathlib import Path
from typing import Any

from prl.study.command_line import load_task as load_task
from prl.study.command_line import parse_arguments as parse_arguments
from prl.study.costs import calibration
from prl.study.running import optimum, packing
from prl.study.machine.build import BuildError
from prl.study.machine.hosts import check_hosts, hostfile_warnings
from prl.study.documents import load_documents
from prl.study.planning.estimate import slowness, wall_seconds
from prl.study.running.digest_check import DigestCheck, check_digests
from prl.study.running.earlier_plan import EarlierPlan
from prl.study.running.endings import endings_of
from prl.study.running.execution import Execution, budget_key
from prl.study.running.expected_digests import store_digests
from prl.study.running.freshness import RecordError, is_fresh, read_json, read_measurement, read_run_record, write_json
from prl.study.planning.quick import studies_of_profile
from prl.study.planning.runs import Run, Stage
from prl.study.running.plan_file import plan_of, postponed_text
from prl.study.running.progress import Progress, clock, warn
from prl.study.running.sittings import expected_repeats
from prl.study.running.settling import BUDGET_SECONDS, RESERVE, USUAL_CLOSE_VERDICTS, OpenClaims, Settling
from prl.study.running.stored_steps import store_steps
from prl.study.running.tuning import tune_learning_rates
from prl.study.planning.study import load_studies, load_study
from prl.study.planning.task import Costs, Task, chosen_names
from prl.suite.experiments.subjects.local_ray import namespace_warning
from prl.errors import Error
from prl.launcher import Child, stop_by_signals
from prl.measuring.estimates import FEWEST
from prl.modes import with_usual_spelling
from prl.redaction import redacted
from prl.text_table import line_width
from prl.suite import SUITE

_WIDTH = 100
_REPORT = "writing the report"
# On the reference machine, with the records of the default profile.
_REPORT_SECONDS = 60.0
_JUDGING_SECONDS = 60.0  # for all the times that the claims are judged between further runs


@contextmanager
def sole_user(folder: Path) -> Iterator[None]:
    """Holds the folder for this process. Raises ValueError if another one has it."""
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / ".lock").open("w", encoding="utf-8") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError as error:
            raise ValueError(f"another reproduce works on {folder}: wait for it, or stop it") from error
        yield


def run_calibration(run: Run, execution: Execution) -> None:
    """Raises ValueError if it fails."""
    if not execution.due(run):
        return
    print("calibration of the step cost", flush=True)
    progress = Progress({run.record: ("calibration", run.estimate_seconds)})
    execution.run_stage(Stage("calibration", 1, (run,)), {run.record}, progress)
    progress.close()
    if execution.failures:
        raise ValueError(f"the calibration run failed: {execution.failures[run.record]}")


def calibrate(task: Task, execution: Execution) -> Costs:
    """Measured unless there are fresh records of them. Raises ValueError if they can't be had."""
    if not task.calibrates:
        return Costs()
    run = task.calibration_run()
    run_calibration(run, execution)
    path = task.records / run.record
    target = calibration.target_steps_per_second(load_documents())
    document = calibration.calibrate(read_run_record(path), path, target)
    if trial := task.design_calibration_run():
        run_calibration(trial, execution)
        record = read_measurement(task.records / trial.record, "subject")
        document |= {"design_record": trial.record, "design_step_cost_seconds": calibration.design_step_cost(record, target)}
    write_json(task.records / calibration.FILE_NAME, document)
    of_reinforce: dict[str, Any] = {}
    if task.calibrates_reinforce:
        run = task.reinforce_calibration_run()
        run_calibration(run, execution)
        of_reinforce = task.reinforce_calibration(run)
    return Costs(calibration.step_costs(document), of_reinforce)


def run_optimum(task: Task, execution: Execution, progress: Progress) -> None:
    final = task.optimum_record()
    written = execution.running / final.name
    progress.say(f"{optimum.TITLE}: dynamic programming")
    reason = f"{task.optimum_program.name} is not built"
    started = time.monotonic()
    if task.optimum_program.is_file():
        command = [str(task.optimum_program), *task.optimum_arguments(), "--output", str(written)]
        with Child(command, optimum.TIMEOUT_SECONDS) as child:
            failed = child.finish(lambda: progress.running([f"{optimum.TITLE} ({child.seconds:.0f} s)"]))
            reason = child.reason() if failed else ""
    if reason:
        execution.failures[final.name] = reason
    else:
        written.replace(final)
        for other in final.parent.glob(f"{optimum.PROGRAM}-*.json"):
            if other != final:
                other.unlink()
    progress.finished(final.name, optimum.TITLE, time.monotonic() - started, 1.0, f"failed: {reason}" if reason else "")


def describe_plan(task: Task, stages: list[Stage], due: set[str], progress: Progress) -> None:
    stages = [stage for stage in stages if task.chosen(stage)]
    runs = [run for stage in stages for run in stage.runs]
    machine = task.build.machine
    repeats = expected_repeats(stages, due, task.records) if task.outside or task.is_quick else {}
    for run, seconds in repeats.items():
        progress.added(run.record, seconds, "repeats")
    due = due | {run.record for run in repeats}
    unknown = {run.record for run in runs if run.record in due and not run.estimate_seconds}
    to_go = "the first runs will tell how long it takes" if unknown else f"about {clock(progress.seconds_left())} to go"
    where = f"profile {task.profile.name} on {machine['cpu']}, {machine['usable_cores']} usable cores"
    columns = line_width(_WIDTH)
    amount = f"{len(runs)} runs, {sum(run.record not in due for run in runs)} up to date, {to_go}"
    print(f"{where}: {amount}" if len(f"{where}: {amount}") <= columns else f"{where}:\n  {amount}")
    if len(task.hosts) > 1 or any(host.hostfile for host in task.hosts):
        hosts = ", ".join(f"{host.name} ({host.cores} cores)" for host in task.hosts)
        print(f"hosts: {hosts}; {sum(bool(run.hosts) for run in runs)} runs span several, and the others stay on the first")
        for warning in hostfile_warnings(task.hosts, task.build):
            warn(warning)
    if repeats:
        print(f"up to {len(repeats)} finished runs are repeated, so that the runs of each pair are timed together")
    width = max((len(stage.title) for stage in stages), default=0)
    for stage in stages:
        to_do = [run for run in stage.runs if run.record in due]
        seconds = progress.seconds_left({budget_key(stage), *(run.record for run in to_do)})
        more = ", with further runs for open questions" * bool(to_do and stage.budget_seconds)
        duration = "" if any(run.record in unknown for run in to_do) else f", about {clock(seconds)}"
        print(f"  {stage.title:{width}} {len(stage.runs):4} runs, {len(to_do):4} to do{duration}{more}")
    if not task.outside:
        if task.build.driver_failed or (task.build.gpus and task.build.cuda_reason):
            warn(f"the rows that learn on the GPU are not run: {task.build.cuda_reason}")
        named = {name.partition(".")[0] for name in task.only}
        for study in (study for study in task.studies if study.name in named):
            for reason in dict.fromkeys(study.reasons(task.build).values()):
                print(f"  some rows of {study.name} are left out: {reason}")
    if task.outside and (reasons := task.outside.reasons(task.build)):
        cell, reason = next(iter(reasons.items()))
        others = f" (and {len(reasons) - 1} more rows are not run)" * (len(reasons) > 1)
        print(textwrap.fill(f"{cell} is not run: {reason}{others}", _WIDTH, initial_indent="  ", subsequent_indent="  "))
    for phase in (RESERVE, _REPORT):
        if seconds := progress.seconds_left({phase}):
            print(f"  {phase}: about {clock(seconds)}")
    sys.stdout.flush()


def estimates(task: Task, stages: list[Stage], due: set[str], slower: float = 1.0) -> dict[str, tuple[str, float]]:
    left = {
        run.record: (stage.title, wall_seconds(stage, run, slower))
        for stage in stages
        for run in stage.runs
        if run.record in due
    }
    for stage in stages:
        if stage.budget_seconds and any(run.record in due for run in stage.runs):
            left[budget_key(stage)] = (stage.title, stage.budget_seconds * slower)
    if task.optimum_due():
        left[task.optimum_record().name] = (optimum.TITLE, optimum.ESTIMATE_SECONDS * slower)
    return left


def _countdown(task: Task, stages: list[Stage], due: set[str], slower: float) -> Progress:
    """The progress of the planned runs and of the phases after them. Fewer runs leave fewer verdicts close."""
    left = estimates(task, stages, due, slower)
    if due and task.profile.budget_factor and not task.outside:
        whole_run = filter(replace(task, only=()).chosen, stages)
        share = len(due) / max(len(due), sum(len(stage.runs) for stage in whole_run))
        further = USUAL_CLOSE_VERDICTS * BUDGET_SECONDS * task.profile.budget_factor + _JUDGING_SECONDS
        left[RESERVE] = (RESERVE, share * further * slower)
        left[_REPORT] = (_REPORT, _REPORT_SECONDS * slower)
    return Progress(left, by_stage=not task.outside)


def _check_launchers(task: Task, due: list[Run]) -> None:
    """Raises ValueError if the hosts cannot be used."""
    if any(run.hosts for run in due):
        check_hosts(task.hosts, task.build)
    if any({"ray", "ray-vector"} & set(run.arguments) for run in due) and (warning := namespace_warning()):
        print(warning, file=sys.stderr)


def _deciding_passes(stages: list[Stage]) -> list[Stage]:
    """The fewest passes that can name a mode. They come first, so that other groups cannot use up a short budget."""
    in_turns = [stage for stage in stages if any(run.turn_rounds for run in stage.runs)]
    return [replace(stage, runs=tuple(run for run in stage.runs if run.replicate <= FEWEST)) for stage in in_turns[:1]]


def execute(
    task: Task,
    show_headline: Callable[[Task], None] | None = None,
    open_claims: Callable[[Task], OpenClaims] | None = None,
    show_verdicts: Callable[[Task], None] | None = None,
) -> dict[str, str]:
    """Runs all that is due and writes plan.json. Returns the failures.

    The PPO document's tables come first, then the claims, and last the rows that serve no claim. `show_headline` and
    `show_verdicts` are called between these parts, where they disturb no timing. The claims that `open_claims` names get
    further runs. A profile without a budget for those decides little, and runs the last two parts as one.
    """
    earlier = EarlierPlan(task.records)
    execution = Execution(task.build, task.records, kept=earlier.records, trusts_estimates=not task.outside)
    execution.prepare()
    optimum.remove_if_torn(task.optimum_record())
    costs = calibrate(task, execution)
    execution.deadline = task.deadline
    execution.repeats_passes = bool(task.outside) or task.is_quick
    stages = task.stages(costs)
    due = {run.record for stage in stages for run in stage.runs if task.chosen(stage) and execution.due(run)}
    progress = _countdown(task, stages, due, slowness(costs))
    describe_plan(task, stages, due, progress)
    _check_launchers(task, [run for stage in stages for run in stage.runs if run.record in due])
    settling = Settling(execution, stages, progress, slowness(costs))
    claim_budget = 0.0 if task.outside else BUDGET_SECONDS * task.profile.budget_factor

    def write_plan() -> None:
        measured = list(map(settling.with_further_runs, stages))
        endings = [ending for pair in zip(stages, measured, strict=True) for ending in endings_of(*pair, task.records)]
        plan = plan_of(task, measured, execution, costs) | {"endings": endings}
        # The built-in studies have nothing private, and are large.
        private = {key: plan[key] for key in plan if task.outside or key not in ("cells", "comparisons", "runs")}
        earlier.replace_by(plan | redacted(private, [host.name for host in task.hosts]))

    def judged() -> OpenClaims:
        write_plan()
        return open_claims(task) if open_claims else {}

    write_plan()
    headline = {study.name for study in task.studies if study.headline}

    def early(stage: Stage) -> Stage:
        runs = [run for run in stage.runs if (most := getattr(run.cell, "headline_replicates", None)) is None or run.replicate <= most]
        # A question's further pairs come later, so their baseline's runs must wait for them.
        asked = [sum(run.cell.name == cell for run in stage.runs) for question in stage.questions for cell in question.cells]
        if stage.budget_seconds:
            runs = [run for run in runs if run.replicate <= min(asked)]
        return replace(stage, runs=tuple(runs), budget_seconds=0.0)

    chosen = list(filter(task.chosen, stages))
    first = [early(stage) for stage in chosen if stage.study in headline or stage.control]
    later = due - {run.record for stage in first for run in stage.runs}
    for_claims = task.serving_claims(chosen)
    if not claim_budget or all(stage.control for stage in for_claims):
        for_claims = chosen
    context = [stage for stage in chosen if stage not in for_claims]

    def has_due_runs(part: list[Stage]) -> bool:
        return any(run.record in due for stage in part for run in stage.runs if not stage.control)

    announced = progress.seconds_left() - progress.seconds_left({_REPORT})
    started = time.monotonic()
    try:
        if tables_are_due := has_due_runs(first):
            execution.run_stages(first, due, progress)
        if task.optimum_due():
            run_optimum(task, execution, progress)
        if show_headline and tables_are_due and later and not task.is_quick:
            write_plan()
            progress.close()
            show_headline(task)
        if task.outside:
            execution.run_stages(_deciding_passes(chosen), due, progress)
        execution.run_stages(for_claims, due, progress)
        if claim_budget:
            settling.settle(for_claims, claim_budget, judged)
            progress.dropped(RESERVE)
        if show_verdicts and has_due_runs(for_claims) and has_due_runs(context):
            write_plan()
            progress.close()
            show_verdicts(task)
        if context:
            execution.run_stages(context, due, progress)
        progress.close()
        if execution.postponed and not task.is_quick:
            print(postponed_text(execution))
        if due:
            known = all(run.estimate_seconds for stage in chosen for run in stage.runs)
            estimate = f"; the estimate was {clock(announced)}" if known else ""
            print(f"the runs took {clock(time.monotonic() - started)}{estimate}\n", flush=True)
    finally:
        progress.close()
        write_plan()
        execution.prepare()  # Unfinished records have not been redacted.
    return execution.failures


def _is_up_to_date(task: Task, run: Run) -> bool:
    """Unlike Execution.due, it leaves a damaged record where it is."""
    try:
        return is_fresh(task.records / run.record, task.build.identity(), run.record_kind)
    except RecordError:
        return False


def dry_run(task: Task) -> None:
    execution = Execution(task.build, task.records)
    path = task.records / calibration.FILE_NAME
    costs = Costs()
    run = task.calibration_run()
    if path.is_file() and (task.records / run.record).is_file():
        target = calibration.target_steps_per_second(load_documents())
        record = read_run_record(task.records / run.record)
        costs = Costs(calibration.step_costs(read_json(path, "calibration") | calibration.calibrate(record, path, target)))
    if task.calibrates_reinforce and (task.records / (run := task.reinforce_calibration_run()).record).is_file():
        costs = replace(costs, reinforce=task.reinforce_calibration(run))
    stages = task.stages(costs)
    chosen = [run for stage in stages for run in stage.runs if task.chosen(stage)]
    due = {run.record for run in chosen if not _is_up_to_date(task, run)}
    describe_plan(task, stages, due, _countdown(task, stages, due, slowness(costs)))
    if task.outside:
        for cell, reason in list(task.outside.reasons(task.build).items())[1:]:
            print(f"  {cell} is not run: {reason}")
    for stage in stages:
        for run in stage.runs:
            if run.record in due:
                where = f", on {len(run.hosts)} hosts" if run.hosts else ""
                if copies := getattr(run.cell, "copies", 0):
                    where = f", {copies} at once"
                print(f"  {run.title}{where}: {with_usual_spelling(run.shown(task.build.program, sys.executable))}")


def failed_cells(failures: dict[str, str]) -> dict[str, str]:
    """One reason a cell, from reasons by record (CELL.REPLICATE-HASH.json)."""
    return {record.rpartition("-")[0].rpartition(".")[0] or optimum.PROGRAM: why for record, why in failures.items()}


def report(task: Task) -> None:
    """Writes the pages from the records, and prints their summary."""
    from prl.report.writing import write_report  # imported here, so that the runs start sooner

    print(write_report(task.records, task.output, printed=() if task.outside else task.only), flush=True)


def _name_failures(failures: dict[str, str]) -> None:
    for cell, reason in failed_cells(failures).items():
        print(f"reproduce: {cell} failed: {reason}", file=sys.stderr)


def _finish_quick(task: Task, failures: dict[str, str]) -> int:
    """Returns the exit status. The report comes last, since its last line says whether the run reproduced."""
    archive = task.output / packing.FILE_NAME
    packing.pack(task.records, archive)
    print(f"packed for sharing: {archive}\n", flush=True)
    _name_failures(failures)
    report(task)
    return 0 if check_digests(task.records).passed else 1


def main(arguments: list[str] | None = None) -> int:
    options = parse_arguments(arguments)
    stop_by_signals()
    has_other_parameters = False
    try:
        if options.list:
            if options.study:
                studies = [load_study(options.study, outside=True)]
            else:
                studies = studies_of_profile(load_studies(), options.profile, cores=1)
            chosen_names("" if options.problem else options.only, studies)
            print("\n".join(f"{study.name:18} {study.title}" for study in studies))
            return 0
        task = load_task(options)
        directory = task.outside.directory if task.outside else None
        with chdir(directory or "."):
            if options.dry_run:
                dry_run(task)
                return 0
            if options.store_digests:
                store_digests(task.profile, task.build)
                return 0
            if options.store_steps:
                store_steps(task.build)
                return 0
            with sole_user(task.records):
                if options.tune_learning_rates:
                    tune_learning_rates(task)
                    return 0
                failures = execute(task)
                if task.is_quick:
                    return _finish_quick(task, failures)
                report(task)
                check = DigestCheck() if task.outside else check_digests(task.records)
                if task.only and (check.matched or check.excused):
                    print(f"{check.matched} runs ended with the expected parameters.", *check.excuses, sep="\n")
                for mismatch in check.first_mismatches:
                    print(f"reproduce: {mismatch.sentence}", file=sys.stderr)
                    has_other_parameters = True
    except (ValueError, BuildError, RecordError, Error) as error:
        print(f"reproduce: {error}", file=sys.stderr)
        return 2
    except BrokenPipeError:
        return 1  # whoever read the output has left
    except OSError as error:
        print(f"reproduce: {error.filename or 'writing'}: {error.strerror or error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("\nreproduce: stopped; finished runs are kept, the next call goes on from here", file=sys.stderr)
        return 130
    _name_failures(failures)
    return 1 if failures or has_other_parameters else 0


if __name__ == "__main__":
    sys.exit(main())
