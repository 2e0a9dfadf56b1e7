"""The figures of the standard page."""

import re
from dataclasses import replace
from unittest import mock

import pytest
from matplotlib.text import Text
from model_study import (
    PAIR,
    SWEEP,
    change,
    column,
    page_of,
    study_and_records,
)
from plots.pages.standard import figures
from plots.pages.standard.groups import groups_of

from prl.modes import flags_and_benchmarks
from prl.report.figures.drawing import MODE_COLOURS, OTHER_COLOURS, figure_options, mode_colour


@pytest.mark.parametrize("draw", [figures.learning_figure, figures.communication_figure])
def test_figures_fit_the_width_of_a_style(draw):
    (group,) = groups_of(study_and_records(PAIR, seeds=1)[1], "mine")
    with figure_options({"figure.figsize": (3.3, 2.2), "font.size": 8}):
        (figure,) = draw(group)
    assert 3 < float(re.search(rb'width="([\d.]+)pt', figure.svg)[1]) / 72 <= 3.3


@pytest.mark.parametrize(("high", "is_cut"), [(2.05, False), (500, True)])
def test_an_interval_is_drawn_whole_or_ends_in_an_arrowhead(high, is_cut):
    (group,) = groups_of(study_and_records(PAIR)[1], "mine")
    for cell in group.having("speedup"):
        cell.estimates["speedup"] = replace(cell.estimates["speedup"], value=0.7, low=0.3, high=high)
    with mock.patch("matplotlib.figure.Figure.savefig", autospec=True) as save:
        figures.speed_figure(group)
    (axes,) = save.call_args.args[0].axes
    assert (axes.get_xlim()[1] < high) == any(line.get_marker() == ">" for line in axes.lines) == is_cut


@pytest.mark.parametrize("source", [PAIR, SWEEP])
def test_the_speed_figure_names_its_baseline_its_intervals_and_its_caveats(source):
    _, records = study_and_records(source.replace('"threads"', '"threads", step-cost = "wait:1ms"'), seeds=5)
    for seed, run in records.runs["mine.g-serial"].items():
        run["steps_per_second"] *= 1 + seed / 50
        run["seconds"] = {}
    change(records, "mpi" if source == PAIR else "mpi-64", oversubscribed=True)
    with mock.patch("matplotlib.figure.Figure.savefig", autospec=True) as save:
        figures.speed_figure(groups_of(records, "mine")[0])
    texts = " ".join(text.get_text() for text in save.call_args.args[0].findobj(Text))
    for part in ("over serial", "94 % intervals", "emulated", "oversubscribed"):
        assert part in texts


def test_the_legend_of_communication_has_a_kind_that_takes_time_but_no_bytes():
    _, records = study_and_records(PAIR, seeds=1)
    control = {"bytes": 0, "transfer_seconds": 0.002, "waiting_seconds": 0.0}
    records.runs["mine.g-threads"][1]["communication"]["control"] = control
    with mock.patch("matplotlib.figure.Figure.savefig", autospec=True) as save:
        figures.communication_figure(groups_of(records, "mine")[0])
    (legend,) = save.call_args.args[0].legends
    assert [text.get_text() for text in legend.get_texts()] == ["weights", "gradients", "control"]


def drawn_learning_curves(records):
    with mock.patch("matplotlib.figure.Figure.savefig", autospec=True) as save:
        figures.learning_figure(groups_of(records, "mine")[0])
    return save.call_args.args[0].axes


def test_table_and_figure_tell_of_unequal_seeds():
    study, records = study_and_records(PAIR, seeds=4)
    assert "pairs" not in page_of(study, records)[1]["mine.g.final_return"].columns
    for cell in ("serial", "mpi"):
        del records.runs[f"mine.g-{cell}"][4]
    table = page_of(study, records)[1]["mine.g.final_return"]
    assert ["(s)" in name for name in column(table, "configuration")] == [False, True, False]
    assert (column(table, "n"), column(table, "pairs")[1:]) == (["3", "4", "3"], ["3", "3"])
    serial, threads, *_ = (text.get_text() for text in drawn_learning_curves(records)[-1].get_legend().get_texts())
    assert "n = 3" in serial and "n = 4" in threads and "other seeds" in threads


def test_seeds_whose_seconds_do_not_overlap_keep_their_whole_curves():
    _, records = study_and_records("groups.g.cells.serial = {}", seeds=2)
    for point in records.runs["mine.g-serial"][2]["curve"]:
        point["seconds"] *= 20
    by_steps, by_seconds = drawn_learning_curves(records)
    assert len(by_steps.lines) == 1
    assert [(line.get_xdata()[0], line.get_xdata()[-1]) for line in by_seconds.lines] == [(1, 10), (20, 200)]


def test_a_mode_has_one_colour_in_the_scaling_and_the_learning_curves():
    source = f"""{SWEEP}
[groups.trained.cells]
serial = {{}}
mpi = {{ collect = "mpi", agreement = "all-reduce", workers = 2 }}
"""
    groups = groups_of(study_and_records(source, seeds=1)[1], "mine")
    with mock.patch("matplotlib.figure.Figure.savefig", autospec=True) as save:
        figures.speed_figure(groups[0])
        figures.learning_figure(groups[1])
    scaling, learning = (
        {line.get_label().split()[0]: line.get_color() for line in call.args[0].axes[0].lines}
        for call in save.call_args_list
    )
    assert scaling["all-reduce"] == learning["all-reduce"] != scaling["threads"]
    assert learning["serial"] not in (scaling["all-reduce"], scaling["threads"])


def test_the_learning_curves_of_one_mode_with_other_workers_share_a_colour_and_differ_in_their_markers():
    source = PAIR + 'more = { collect = "threads", workers = 4 }\n'
    lines = drawn_learning_curves(study_and_records(source, seeds=1)[1])[0].lines
    assert [line.get_color() for line in lines].count(MODE_COLOURS["threads"]) == 2
    assert len({(line.get_color(), line.get_marker()) for line in lines}) == len(lines) > 3


@pytest.mark.parametrize(
    ("options", "mode"),
    [
        ('collect = "processes"', "processes"),
        ('collect = "mpi"', "MPI"),
        ('collect = "mpi", agreement = "all-reduce"', "all-reduce"),
        ('collect = "threads", schedule = "pipelined"', "pipelined"),
        ('collect = "threads", schedule = "free-running"', "asynchronous"),
    ],
)
def test_a_mode_has_its_colour_whatever_a_study_calls_it(options, mode):
    source = f"[groups.g.cells]\nserial = {{}}\nmine = {{ {options}, workers = 2 }}"
    lines = drawn_learning_curves(study_and_records(source, seeds=1)[1])[0].lines
    assert [line.get_color() for line in lines] == [MODE_COLOURS["serial"], MODE_COLOURS[mode]]


def test_every_mode_has_a_colour_and_no_colour_has_two_meanings():
    assert all(map(mode_colour, flags_and_benchmarks()))
    colours = [*MODE_COLOURS.values(), *OTHER_COLOURS]
    assert len(set(colours)) == len(colours)
