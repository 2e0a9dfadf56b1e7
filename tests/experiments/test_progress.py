"""How long it will take, by what was guessed and what runs then took."""

from __future__ import annotations

import io

from experiments.running.progress import Progress, clock


def test_guesses_are_corrected_by_what_runs_of_the_same_kind_took() -> None:
    said = io.StringIO()
    progress = Progress({"a": ("speed", 1.0), "b": ("speed", 2.0), "c": ("curves", 5.0), "d": ("curves", 5.0)}, said)
    assert progress.seconds_left() == 13.0
    progress.finished("a", "first", 6.0, share=0.5)  # beside another run: half of the machine for 6 s
    assert progress.seconds_left() == 2 * 3.0 + 10.0
    progress.dropped("d")
    assert progress.seconds_left() == 2 * 3.0 + 5.0
    progress.finished("c", "second", 5.0, note="failed: no core")
    first, second = said.getvalue().splitlines()
    assert first.startswith("[1/4] ") and first.endswith(" 0:16 left  first: 6.0 s")
    assert second.startswith("[2/3] ") and second.endswith(" 0:06 left  second: failed: no core")


def test_a_clock_has_hours_where_there_are_some() -> None:
    assert [clock(seconds) for seconds in (-1.0, 59.6, 3599, 3725)] == ["0:00", "1:00", "59:59", "1:02:05"]


def test_runs_that_have_not_begun_follow_the_pace_of_most_others() -> None:
    progress = Progress({kind: (kind, 10.0) for kind in "abcd"}, io.StringIO())
    for kind, seconds in {"a": 15.0, "b": 15.0, "c": 90.0}.items():
        progress.finished(kind, kind, seconds)
    assert progress.seconds_left() == 15.0
