"""The options of `prl reproduce`, and the task that they describe."""

from __future__ import annotations

import argparse
import math
import os
import sys
import time
from contextlib import chdir
from dataclasses import replace
from pathlib import Path

from prl.advice.command import seconds_of
from prl.advice.problem import Budget
from prl.modes import worker_counts
from prl.options import typed
from prl.study.command.cell import has_workers
from prl.study.command.request import CommandRequest
from prl.study.machine.build import describe_build
from prl.study.machine.hosts import Host, find_hosts
from prl.study.planning.configuration import STOPWATCH
from prl.study.planning.profile import load_profile, profile_names
from prl.study.planning.quick import QUICK, measuring_seconds, studies_of_profile
from prl.study.planning.runner_check import checked, with_default_options, with_replay_check
from prl.study.planning.study import Study, load_studies, load_study
from prl.study.planning.study_file import nearest_name
from prl.study.planning.study_name import released_names
from prl.study.planning.task import Task, chosen_names
from prl.study.planning.worker_counts import worker_counts as counts_for_cores
from prl.study.problem.design import REPORT_SECONDS
from prl.study.problem.request import FILE_NAME, Request, earlier_groups
from prl.study.problem.study_text import options_of
from prl.study.running import optimum
from prl.study.running.freshness import write_whole
from prl.study.running.output_folder import check_output, name_in
from prl.suite import SUITE

_BUDGET = "10m"
_DESCRIPTION = "Measures speedup, convergence and communication of the built-in studies, or of your problem or trainer."
_EXAMPLES = """With --env, all other options are those of prl train. Examples:
  prl reproduce --profile quick
  prl reproduce --profile smoke --only workers
  prl reproduce --study my_study.toml --output out
  prl reproduce --env py:my_env.py:MyEnv --preset cleanrl --target-return 200 --output out
  prl reproduce --command 'python ppo.py --num-envs {workers} --seed {seed}' --workers 1,2,4

A command prints lines like {"steps": 4096, "return": -310.5} or Stable-Baselines3's tables,
or writes TensorBoard events or a CSV file below its working folder or {output}, which is a
new folder for each run. Give the options from --return-tag to --log-file once for all
commands, or once for each."""
_READING = {
    "return_tag": ("TAG", "the TensorBoard tag, column or JSON key of a command's returns"),
    "steps_tag": ("TAG", "the tag, column or key whose values are the environment steps of all workers"),
    "steps_factor": ("N", "the environment steps for each count in the log, such as 1, 1/4 or {24*workers}"),
    "pattern": ("REGEX", r"read printed lines, as with 'step (?P<steps>\d+) reward (?P<return>\S+)'"),
    "seconds_tag": ("TAG", "the column of a progress file that has the seconds of training so far"),
    "log_file": ("NAME", "read only this progress or event file, such as train.csv or 'train/*'"),
}


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("prl reproduce", description=_DESCRIPTION, epilog=_EXAMPLES)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    add = parser.add_argument_group("what to measure").add_argument
    add("--profile", default="default", help=f"one of {', '.join(profile_names())} (default: default)")
    add("--env", metavar="NAME", help="write a study of this environment into the output folder, and run it")
    add("--command", action="append", help="the same for any trainer, with {workers}, {seed} and {output}; repeatable")
    add("--study", type=Path, metavar="FILE", help="run only the study in this TOML file")
    add("--only", default="", metavar="NAME,...", help="run only these studies, or groups as STUDY.GROUP")
    add("--list", action="store_true", help="list the studies; run nothing")
    add = parser.add_argument_group("how to run it").add_argument
    add("--budget", metavar="TIME", help=f"the time for --env or --command (default: {_BUDGET}), or for --study")
    add("--workers", metavar="N,...", help="with --env or --command: the worker counts (default: chosen for you)")
    add(
        "--target-return",
        "--target_return",
        type=float,
        metavar="X",
        help="with --env or --command: the return to reach",
    )
    add("--output", type=Path, help="folder of records and report (default: results/PROFILE or results/studies/NAME)")
    add("--dry-run", action="store_true", help="say what would be run and how long it takes; write nothing")
    add("--hostfile", type=Path, metavar="FILE", help="MPI rows span these hosts (default: a Slurm allocation's)")
    add("--prl", type=Path, default=SUITE / "build" / "prl", help="the runner (default: build/prl)")
    add = parser.add_argument_group("reading the logs of a --command").add_argument
    add("--name", action="append", help="the name of each --command, in their order (default: its script's)")
    for key, (metavar, meaning) in _READING.items():
        add(f"--{key.replace('_', '-')}", action="append", metavar=metavar, help=meaning)
    add = parser.add_argument_group("maintaining studies").add_argument
    add("--tune-learning-rates", action="store_true", help="only search the learning rates of cells with tuning_seeds")
    add("--store-digests", action="store_true", help="only renew the digests that the quick profile's runs must have")
    add("--store-steps", action="store_true", help="only train the seeds that the grid's steps to a target still lack")
    add("--results", type=Path, default=SUITE / "results", help=argparse.SUPPRESS)
    return parser


def parse_arguments(arguments: list[str] | None) -> argparse.Namespace:
    """Parses the command line. The result's `problem` holds the options of `prl train`."""
    words = list(sys.argv[1:] if arguments is None else arguments)
    if "--target-return" in words[:-1]:
        # argparse would take a number like -1e3 for an option.
        index = words.index("--target-return")
        words[index : index + 2] = [f"--target-return={words[index + 1]}"]
    parser = _parser()
    has_problem = bool(typed(words).keys() & {"--env", "--config"})
    parser.allow_abbrev = not has_problem
    options, problem = parser.parse_known_args(words)
    names = [f"--{name.replace('_', '-')}" for name in vars(options) if name not in ("env", "tune_learning_rates")]
    for word in typed(problem):
        if nearest := nearest_name(word, names, 0.85):
            parser.error(f"{word} is unknown; the nearest is {nearest}")
    if options.command and (has_problem or problem or options.study):
        parser.error("--command takes a whole command in quotes, and no --env, --study or options of prl train")
    options.reading = {key: getattr(options, key) for key in _READING if getattr(options, key)}
    if not options.command and (options.name or options.reading):
        parser.error(f"--name, {', '.join('--' + key.replace('_', '-') for key in _READING)} need --command")
    # Unless each of several commands has its own tag of returns, the last one holds for all.
    if options.return_tag and not 1 < len(options.return_tag) == len(options.command):
        options.return_tag = options.reading.pop("return_tag")[-1]
    else:
        options.return_tag = None
    if options.command and options.workers and not any(map(has_workers, options.command)):
        parser.error("--workers needs {workers} in a --command")
    has_problem = has_problem or bool(options.command)
    if not has_problem and problem and problem[0].endswith(".toml"):
        parser.error(f"to run a study's file, give --study {problem[0]}")
    if not has_problem and problem:
        parser.error(f"unrecognized arguments: {' '.join(problem)}; options of prl train need --env")
    if not has_problem and (options.workers or options.target_return is not None):
        parser.error(
            "--target-return and --workers need --env or --command; a study has target_return and worker_counts"
        )
    if has_problem and options.study:
        parser.error("--env writes a study and --study runs yours: give one of them")
    if options.budget and not (has_problem or options.study):
        parser.error("--budget needs --env, --command or --study; --profile sets the length of the built-in studies")
    if options.tune_learning_rates and (has_problem or options.budget or options.dry_run):
        parser.error("--tune-learning-rates cannot be combined with --env, --command, --budget or --dry-run")
    others = has_problem or options.study or options.only or options.dry_run or options.tune_learning_rates
    if options.store_digests and (options.profile != QUICK or others):
        parser.error(f"--store-digests needs --profile {QUICK}, and no option that chooses other work")
    if options.store_steps and (options.profile != QUICK or others or options.store_digests):
        parser.error(f"--store-steps needs --profile {QUICK}, and no option that chooses other work")
    if not math.isfinite(options.target_return or 0):
        parser.error("--target-return must be a finite number")
    options.problem = problem if options.env is None else ["--env", options.env, *problem]
    return options


def load_task(options: argparse.Namespace) -> Task:
    """The task that the options describe. Raises ValueError, BuildError or prl's Error."""
    options = argparse.Namespace(**(vars(parse_arguments([])) | vars(options)))
    profile = load_profile(options.profile)
    build = describe_build(options.prl)
    hosts = find_hosts(build, options.hostfile)
    folder = profile.name
    if "real_cores" in build.machine:
        folder += f"-as-{build.usable_cores}-cores"
    output = options.output or options.results / folder
    task = Task(profile, build, output, build.program.with_name(optimum.PROGRAM))
    if options.problem or options.command:
        return _problem_task(task, options, hosts)
    if options.study:
        return _study_task(task, options, hosts)
    return _suite_task(task, options, hosts)


def _suite_task(task: Task, options: argparse.Namespace, hosts: tuple[Host, ...]) -> Task:
    planned = studies_of_profile(load_studies(), task.profile.name, task.build.physical_cores)
    studies = [replace(study, hosts=hosts) for study in planned]
    only = chosen_names(options.only, studies)
    check_output(task.output, None, task.is_quick)
    if task.is_quick:
        with_gpu = bool(task.build.gpus) and not task.build.cuda_reason
        task = replace(task, deadline=time.monotonic() + measuring_seconds(task.build.physical_cores, with_gpu))
    for index, study in enumerate(studies):
        counts = (cell.count(amounts, sys.maxsize) for cell in study.cells for amounts in study.amounts.values())
        if study.name in only and not any(counts):
            raise ValueError(f"{study.path} plans no run: it has no cell with replicates in any profile")
        study.check_size(task.profile, task.build)
        uses_defaults = study.standard and not all(cell.seconds for cell in study.cells)
        if uses_defaults:
            studies[index] = with_default_options(study, task.profile, task.build)
        if uses_defaults or (options.dry_run and study.name in only) or _may_be_refused(study, task, only):
            studies[index] = checked(studies[index], task.profile, task.build, task.records)
    return replace(task, studies=tuple(studies), only=only)


def _may_be_refused(study: Study, task: Task, only: tuple[str, ...]) -> bool:
    """Whether this call runs a stopwatch with more than two workers. Its presets have sizes that not all counts fit."""
    if only:
        used = [group for other in task.studies if other.name in only for group in other.uses]
        is_chosen = study.name in {name.partition(".")[0] for name in (*only, *used)}
    else:
        is_chosen = task.profile.name not in study.on_request_in
    return is_chosen and any(STOPWATCH in cell.shows and cell.workers > 2 for cell in study.cells_on(task.build))


def _running_seconds(budget_seconds: float) -> float:
    return budget_seconds - min(REPORT_SECONDS, budget_seconds / 4)


def _study_task(task: Task, options: argparse.Namespace, hosts: tuple[Host, ...]) -> Task:
    if options.budget:
        task = replace(task, deadline=time.monotonic() + _running_seconds(seconds_of("--budget", options.budget)))
    path = options.study.expanduser().absolute()
    # The study keeps the name that an earlier release gave it, in its folder or in a script's --only.
    selected = {name.partition(".")[0] for name in options.only.replace(",", " ").split()}
    names = sorted(released_names(path), key=lambda name: name not in selected)
    defaults = [options.results / "studies" / name for name in names]
    output = options.output or next(
        (folder for folder in (path.parent, *defaults) if name_in(folder, path)), defaults[0]
    )
    study = replace(load_study(path, outside=True, name=name_in(output, path) or names[0]), hosts=hosts)
    return _with_study(replace(task, output=output.resolve()), study, options.only)


def _problem_task(task: Task, options: argparse.Namespace, hosts: tuple[Host, ...]) -> Task:
    seconds = seconds_of("--budget", options.budget or _BUDGET)
    budget = Budget(_running_seconds(seconds))
    counts = [] if options.workers is None else worker_counts(options.workers, fewest=1 if options.command else 2)
    request: Request | CommandRequest
    if options.command:
        counts = counts or [1, *counts_for_cores(task.build.physical_cores)]
        names = options.name or ()
        request = CommandRequest(
            options.command, names, seconds, options.target_return, counts, options.return_tag, options.reading
        )
    else:
        request = Request(options_of(options.problem), seconds, options.target_return, counts, hosts)
    request.check()
    output = (options.output or options.results / "studies" / request.folder_name).resolve()
    task = replace(task, output=output, deadline=time.monotonic() + budget.left())
    path = output / FILE_NAME
    check_output(output, load_study(path, source=""))
    earlier = earlier_groups(request.line, path) if path.exists() else None
    if path.exists() and earlier is None:
        print(f"resuming {path} as it stands, with any edits")
        return _with_study(
            task, replace(load_study(path, outside=True, given=request.given), hosts=hosts), options.only
        )
    text = request.text(task.build, output, budget, earlier)
    study = replace(load_study(path, outside=True, source=text, given=request.given), hosts=hosts)
    task = replace(task, studies=(study,), only=chosen_names(options.only, [study]))
    if options.dry_run:
        print(f"{path} would be:\n\n{text}")
    else:
        output.mkdir(parents=True, exist_ok=True)
        write_whole(path, text)
        print(f"{'extended' if earlier else 'wrote'} {path}, which you may edit")
    if options.command:
        return _with_study(task, study, options.only)
    return replace(task, studies=(with_replay_check(study, task.profile, task.build),))


def _with_study(task: Task, study: Study, only: str) -> Task:
    study.check_size(task.profile, task.build)
    names = chosen_names(only, [study])
    check_output(task.output, study)
    # The runs start in the study's folder, and must find the same modules there.
    paths = [os.path.abspath(path) for path in os.environ.get("PYTHONPATH", "").split(os.pathsep) if path]
    if paths:
        os.environ["PYTHONPATH"] = os.pathsep.join(paths)
    print(f"checking the options in {study.path}", flush=True)
    with chdir(study.directory or "."):
        study = with_default_options(study, task.profile, task.build)
        study = checked(study, task.profile, task.build, task.records)
    return replace(task, studies=(study,), only=names)
