"""Runs the parts of experiments/gpu.sh once that script has built them: the kernels, LibTorch's learner and the study.

Only the study needs packages beyond the standard library.
"""

from __future__ import annotations

import argparse
import json
import signal
import subprocess
import sys
import threading
from pathlib import Path

from prl.study.running.gpu_result import FILE_NAME, STUDY, GpuResult, comparison_lines, row_line

_KERNELS = "the kernels"
_LEARNER = "LibTorch's learner"
_STUDY = "the study"
_NO_DEVICE = 3  # the exit status of gpu_kernels and gpu_learning
_TIMED_OUT = 124
_INTERRUPTED = 130


def _warn(text: str) -> None:
    print(f"gpu.sh: {text}", file=sys.stderr)


def _take_line(line: str, result: GpuResult) -> None:
    """A program's standard error has its context, its rows and its messages, a line each."""
    try:
        entry = json.loads(line) if line.startswith("{") else None
    except ValueError:
        entry = None
    if entry is None:
        print(line.rstrip())
    elif "context" in entry:
        result.describe_device(entry["context"])
        print(", ".join(f"{key}: {value}" for key, value in entry["context"].items()))
    else:
        result.add(entry)
        print(row_line(entry, result.context))


def _run_rows(program: Path, options: argparse.Namespace, result: GpuResult) -> int:
    """Adds the program's rows to the result as they come, and returns its exit status."""
    command = [str(program), "host"] if options.host else [str(program)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as child:
        timed_out = threading.Event()

        def end_child() -> None:
            timed_out.set()
            child.kill()

        limit = threading.Timer(options.seconds, end_child)
        limit.start()
        try:
            for line in child.stderr or ():
                _take_line(line, result)
            status = child.wait()
        finally:
            limit.cancel()
            child.kill()
    return _TIMED_OUT if timed_out.is_set() and status < 0 else status


def _note_ending(part: str, status: int, seconds: int, result: GpuResult) -> bool:
    """Returns whether the part ran to its end. With status 1 it did, and one of its checks or runs failed."""
    if status in (0, 1):
        result.finish(part)
        return True
    if status == _TIMED_OUT:
        _warn(f"the time limit of {seconds} s cut off {part}; GPU_SECONDS sets it")
    else:
        _warn(f"status {status} cut off {part}")
    return False


def _can_run_study(program: Path) -> bool:
    from prl.study.machine.build import BuildError, describe_build

    try:
        reason = describe_build(program).gpu_reason
    except BuildError as error:
        reason = str(error)
    if reason:
        _warn(f"left out: the study of whole trainings with {program}: {reason}")
    return not reason


def _run_study(options: argparse.Namespace, result: GpuResult) -> bool:
    """Returns whether all runs succeeded. Those that did are packed in any case, and the next call keeps them."""
    from prl.study.running.packing import pack

    records = result.output / "records"
    records.mkdir(exist_ok=True)
    # The study writes its page from this copy when it has finished.
    (records / FILE_NAME).write_text(result.shared_text(taken_as_finished=_STUDY), encoding="utf-8")
    command = [sys.executable, "-u", "-m", "prl", "reproduce", "--only", STUDY, "--profile", options.profile]
    command += [f"--prl={options.prl}", f"--output={result.output}"]
    child = subprocess.Popen(command)
    status = _INTERRUPTED
    try:
        status = child.wait(options.seconds)
    except subprocess.TimeoutExpired:
        status = _TIMED_OUT
    finally:
        child.terminate()
        child.wait()
        _note_ending(_STUDY, status, options.seconds, result)
        (records / FILE_NAME).write_text(result.shared_text(), encoding="utf-8")
        if (records / "plan.json").is_file():
            pack(records, result.archive, STUDY)
    return status == 0


def _run_parts(options: argparse.Namespace, result: GpuResult) -> int:
    status = _run_rows(options.kernels or options.learner, options, result)
    if status == _NO_DEVICE:
        return 0
    is_complete = _note_ending(_KERNELS if options.kernels else _LEARNER, status, options.seconds, result)
    if not result.rows:
        return 1
    # A LibTorch that does not work is no fault of the kernels, whose figures stand by themselves.
    if options.kernels and options.learner:
        _note_ending(_LEARNER, _run_rows(options.learner, options, result), options.seconds, result)
    if options.prl and not _run_study(options, result):
        is_complete = False
    failing = [row["name"] for row in result.rows if row.get("error_occurred")]
    if failing:
        _warn(f"a result differs from the CPU, or a training did not reach its return: {', '.join(failing)}")
    return 0 if is_complete and not failing else 1


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("--results", "--output"):
        parser.add_argument(name, type=Path, required=True)
    parser.add_argument("--kernels", type=Path)
    parser.add_argument("--learner", type=Path)
    parser.add_argument("--prl", type=Path)
    parser.add_argument("--profile", default="default")
    parser.add_argument("--seconds", type=int, required=True)
    parser.add_argument("--commit", required=True)
    parser.add_argument("--host", action="store_true")
    options = parser.parse_args()
    if not options.kernels and not options.learner:
        parser.error("give --kernels, --learner or both")
    return options


def main() -> int:
    options = _parse_arguments()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    if options.prl and not _can_run_study(options.prl):
        options.prl = None
    programs = {_KERNELS: options.kernels, _LEARNER: options.learner, _STUDY: options.prl}
    parts = [part for part, program in programs.items() if program]
    result = GpuResult(options.results, options.output, options.commit, parts)
    try:
        result.check_own_files()
        status = _run_parts(options, result)
    except KeyboardInterrupt:
        _warn("stopped; the finished rows are kept")
        status = _INTERRUPTED
    except (OSError, ValueError) as error:
        _warn(str(error))
        return 1
    if result.rows:
        print("", *comparison_lines(result.document), "", sep="\n")
        print(f"figures: {result.file}")
        purpose = "packed, but of no GPU" if result.context["stand_in"] else "packed to send in"
        print(f"{purpose}: {result.archive}")
    return status


if __name__ == "__main__":
    sys.exit(main())
