"""The verdict for GitHub Actions."""

from dataclasses import replace
from urllib.parse import unquote

import pytest

from benchmarks.regress.__main__ import parse_arguments, request_of
from benchmarks.regress.check import finish
from benchmarks.regress.counts import CountRow
from benchmarks.regress.outcome import Outcome
from benchmarks.regress.record import Check
from benchmarks.regress.report import verdict_annotation
from benchmarks.regress.verdicts import Finding

NAME = "row%0A\r\n::stop-commands::x"


@pytest.mark.parametrize(
    ("verdict", "strict", "level"),
    [
        ("slower", False, "error"),
        ("failed", False, "error"),
        ("undecided", False, "warning"),
        ("undecided", True, "error"),
    ],
)
def test_a_row_is_named_with_its_figure_in_one_command(verdict, strict, level):
    outcome = Outcome(None, 0.1, [], 0, [Finding(NAME, verdict, "+31.0 %")], strict=strict)
    (line,) = verdict_annotation(outcome).splitlines()
    assert line.startswith(f"::{level} ")
    assert NAME in unquote(line) and "+31.0 %" in unquote(line)


@pytest.mark.parametrize("options", [[], ["--annotate"]])
def test_a_changed_count_is_annotated_on_request_and_a_sound_check_never(tmp_path, capsys, options):
    request = request_of(parse_arguments([*options, f"--output={tmp_path}"]))
    sound = Outcome(None, 0.1, [], 1, [Finding("row", "not slower")])
    finish(request, sound, Check({}, {}, {}))
    assert "::" not in capsys.readouterr().out
    finish(request, replace(sound, counts=[CountRow("bytes", 1, 2, True, "grew")]), Check({}, {}, {}))
    assert ("\n::error " in capsys.readouterr().out) == bool(options)
