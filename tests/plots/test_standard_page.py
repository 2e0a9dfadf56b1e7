"""The standard page, on records of a model machine whose speedups follow Amdahl's law."""

import csv
import math
import re
from dataclasses import asdict, replace
from pathlib import Path
from unittest import mock

import pytest
import synthetic
from matplotlib.text import Text
from traced_intervals import formatted_intervals, untraced

from experiments.criteria.documents import load_documents
from experiments.criteria.quantities import QUANTITIES
from experiments.machine.build import Build
from experiments.planning.study import load_study, study_named
from plots.estimates.export import declared_estimates, estimates_document
from plots.figures.drawing import figure_options
from plots.pages.chosen import page_for_terminal
from plots.pages.standard import figures, page
from plots.pages.standard.answer import answer
from plots.pages.standard.curves import scaling_curves
from plots.pages.standard.groups import groups_of
from plots.pages.standard.tables import final_tables, speed_table
from plots.pages.study import commands_table
from plots.records import RecordSet
from plots.render.blocks import Answer, Bullets, Caveat, Paragraph, Table
from plots.render.cells import Bounds
from plots.render.data import table_csv
from plots.render.files import figure_and_table_files
from plots.render.formats import interval
from plots.render.html import render_html
from plots.render.markdown import render_markdown
from plots.render.terminal import WIDTH, render_table
from plots.render.text import plain, spans
from plots.studies.ppo.communication_tables import communication_tables
from plots.studies.ppo.speed_tables import speed_tables
from plots.studies.ppo.timing import Timing

MACHINE = synthetic.MACHINE | {"usable_cores": 64, "physical_cores": 64}
COLLECT_SECONDS = 9e-5
LEARN_SECONDS = 1e-5
STEPS = 10_000
SWEEP = """
target_return = 5
[groups.g]
options = { workers = "{workers}" }
cells.serial = {}
cells."threads-{workers}" = { collect = "threads" }
cells."mpi-{workers}" = { collect = "mpi", agreement = "all-reduce" }
"""


def curve(returns):
    return [{"steps": 1000 * at, "seconds": at, "evaluation_return": value} for at, value in enumerate(returns, 1)]


def model_record(cell, seed):
    workers = cell["workers"]
    collect = STEPS * COLLECT_SECONDS / workers
    learn = STEPS * LEARN_SECONDS / (workers**0.9 if cell["agreement"] == "all-reduce" else 1)
    configuration = {key: cell[key] for key in ("collect", "workers", "agreement", "environment")}
    configuration |= {"environments": cell.get("environments", 64), "step_cost": "none", "seed": seed}
    configuration["hyperparameters"] = {"epochs": cell["options"].get("n-epochs")}
    traffic = {"bytes": 40_000 * (workers - 1), "transfer_seconds": collect / 10, "waiting_seconds": 0.0}
    return {
        "configuration": configuration,
        "machine": MACHINE,
        "counts": {"rounds": 10, "environment_steps": STEPS, "updates": 100},
        "steps_per_second": STEPS / (collect + learn),
        "seconds": {"collect": collect, "learn": learn},
        "communication": {"weights": traffic, "gradients": traffic},
        "curve": curve(range(1, 11)),
    }


def study_and_records(source, seeds=6):
    study = load_study(Path("mine.toml"), outside=True, source=source)
    cells = {cell.name: cell.as_dict() for cell in study.cells_on(Build(Path("prl"), synthetic.BUILD, MACHINE, ()))}
    plan = {"cells": cells, "machine": MACHINE, "comparisons": list(map(asdict, study.comparisons))}
    plan["studies"] = {"mine": {"source": source, "left_out": ["No time for gossip."]}}
    runs = {name: {seed: model_record(cell, seed) for seed in range(1, seeds + 1)} for name, cell in cells.items()}
    return study, RecordSet(plan, {}, runs, {}, None)


def change(records, cell, **fields):
    for run in records.runs[f"mine.g-{cell}"].values():
        run.update(fields)


def estimates_of(records, cell):
    return groups_of(records, "mine")[0].known[f"mine.g-{cell}"].estimates


def named_as_best(records):
    (group,) = groups_of(records, "mine")
    return [text for style, text in spans(answer([group])[0]) if style == "bold"]


def blocks_of(study, records):
    with mock.patch("matplotlib.figure.Figure.savefig"):
        return page.blocks(study, None, records, None)


def page_of(study, records):
    """Its text, and its tables by id."""
    blocks = blocks_of(study, records)
    texts = [block.text for block in blocks if isinstance(block, Paragraph)]
    texts += [item for block in blocks if isinstance(block, Bullets) for item in block.items]
    return plain(" ".join(texts)), {block.id: block for block in blocks if isinstance(block, Table)}


def test_strong_scaling_follows_amdahls_law_and_is_exported():
    _, records = study_and_records(SWEEP)
    exported = declared_estimates(records, ["mine"])
    threads, _ = scaling_curves(records)
    assert [point.workers for point in threads.points] == [2, 4, 8, 16, 32, 64]
    for point in threads.points:
        assert point.speedup.value == pytest.approx(1 / (0.1 + 0.9 / point.workers))
        assert point.efficiency.value == pytest.approx(point.speedup.value / point.workers)
        assert point.speedup.bound == point.workers
        assert point.speedup in exported and point.efficiency in exported
    assert not any(row.faults for row in exported)
    assert estimates_of(records, "threads-4")["weights_bytes"].value == 12_000


def test_all_reduce_threads_count_once_although_their_records_also_call_them_learner_threads():
    _, records = study_and_records(SWEEP, seeds=1)
    records.runs["mine.g-threads-4"][1]["configuration"] |= {"agreement": "all-reduce", "learner_threads": 4}
    estimates = estimates_of(records, "threads-4")
    assert estimates["speedup"].bound == 4
    assert estimates["efficiency"].value == pytest.approx(estimates["speedup"].value / 4)


def test_the_interval_of_a_share_ends_at_the_whole_time():
    _, records = study_and_records(SWEEP, seeds=2)
    records.runs["mine.g-mpi-2"][1]["communication"]["weights"]["transfer_seconds"] /= 100
    assert estimates_of(records, "mpi-2")["transfer_share"].high == 1


def test_weak_scaling_has_a_bound_only_where_the_environments_grow_in_proportion():
    source = SWEEP.replace("options = {", 'scaling = "weak"\noptions = { envs = "{4*workers}",')
    _, records = study_and_records(source + 'cells.more = { collect = "threads", workers = 2, envs = 64 }', seeds=1)
    speedup = estimates_of(records, "threads-8")["speedup"]
    assert (speedup.bound, speedup.faults) == (8, ())
    assert estimates_of(records, "more")["speedup"].bound is None


def test_a_speedup_above_its_bound_fails_unless_the_mode_saves_updates():
    _, records = study_and_records(SWEEP, seeds=3)
    change(records, "threads-2", steps_per_second=1e7, seconds={})
    assert estimates_of(records, "threads-2")["speedup"].faults
    assert "64" in named_as_best(records)[0]
    change(records, "threads-2", counts={"environment_steps": STEPS, "updates": 25})
    assert not estimates_of(records, "threads-2")["speedup"].faults
    assert "0.25" in answer(groups_of(records, "mine"))[0]


def test_oversubscribed_rows_and_single_runs_are_never_the_fastest():
    _, records = study_and_records(SWEEP, seeds=3)
    change(records, "mpi-64", oversubscribed=True)
    assert "32" in named_as_best(records)[0]
    change(records, "serial", steps_per_second=1e7, seconds={})
    assert named_as_best(records) == ["serial"]
    assert not named_as_best(study_and_records(SWEEP, seeds=1)[1])


def test_a_target_is_held_and_seeds_that_miss_it_count():
    _, records = study_and_records("target_return = 5\ngroups.g.cells.serial = {}")
    assert estimates_of(records, "serial")["held_steps"].value == 5000
    for seed in (1, 2, 3, 4):
        records.runs["mine.g-serial"][seed]["curve"] = curve([9, 0] * 5)
    estimates = estimates_of(records, "serial")
    assert estimates["held_share"].value == pytest.approx(2 / 6)
    assert (estimates["held_steps"].value, estimates["held_steps"].n) == (math.inf, 6)
    change(records, "serial", curve=curve([9, 9]))
    assert "held_share" not in estimates_of(records, "serial")


def test_each_cell_gets_the_serial_run_of_its_own_problem_or_else_the_fewest_workers():
    _, records = study_and_records("""
        [groups.g.cells]
        long = { n-epochs = 8 }
        short = { n-epochs = 2 }
        short-threads = { n-epochs = 2, collect = "threads", workers = 2 }
        eight = { env = "Acrobot-v1", collect = "threads", workers = 8 }
        two = { env = "Acrobot-v1", collect = "threads", workers = 2 }
    """)
    for cell, baseline, bound in (("short", "long", None), ("short-threads", "short", 2), ("eight", "two", None)):
        speedup = estimates_of(records, cell)["speedup"]
        assert (speedup.baseline, speedup.bound, speedup.faults) == (f"mine.g-{baseline}", bound, ())
    assert estimates_of(records, "eight")["efficiency"].value == pytest.approx(speedup.value / 4)


def test_hosts_get_a_column_a_curve_and_a_bound_from_all_their_cores():
    study, records = study_and_records(SWEEP + 'cells.far = { collect = "mpi", workers = 128, hosts = 2 }', seeds=3)
    ranks = [{"host": host, "cpus": [cpu]} for host in "ab" for cpu in range(64)]
    change(records, "far", hosts=["a", "b"], ranks=ranks, machine=MACHINE | {"usable_cores": 1})
    (point,) = scaling_curves(records)[-1].points
    assert (point.hosts, point.speedup.bound, point.speedup.faults) == (2, 128, ())
    for table in page_of(study, records)[1].values():
        if table.data:
            assert table.rows[-1].cells[table.columns.index("hosts")] == "2"
        assert max(map(len, render_table(table).splitlines())) <= WIDTH


def test_a_sweep_that_takes_more_hosts_as_it_grows_is_one_curve():
    _, records = study_and_records(SWEEP, seeds=1)
    for workers in (2, 4, 8, 16, 32, 64):
        change(records, f"mpi-{workers}", hosts=list("abcdefgh")[:workers])
    assert [point.hosts for point in scaling_curves(records)[-1].points] == [2, 4, 8, 8, 8, 8]


def test_own_entries_and_missing_runs_reach_the_page_as_text():
    study, records = study_and_records("""
        groups.g.cells = { serial = {}, "`a` $b$" = { n-epochs = 2 } }
        comparison = [{ id = "rate", quantity = "steps_per_second", subjects = "g-*" }]
        experiment = [{ id = "mine.c1", quantity = "speed", line = "above **2**", setting = "any" }]
    """)
    del records.runs["mine.g-serial"]
    records.missing["mine.g-serial"] = "the simulator crashed"
    text, tables = page_of(study, records)
    for part in ("`a` $b$", "above **2**", "No time for gossip."):
        assert part in text
    assert "the simulator crashed" in tables["mine.g.remarks"].rows[0].cells[-1]
    assert tables["no_estimate"].rows[0].cells[:2] == ("rate", "g-serial")
    assert "10,000" in tables["mine.rate"].rows[0].cells
    assert "speedup" not in tables["mine.g.speedup"].columns


@pytest.mark.parametrize("hosts", [1, 2])
def test_the_ppo_tables_count_the_cores_of_all_hosts_and_keep_their_columns_on_one(hosts):
    cell = {"workers": 4, "agreement": "none", "hosts": hosts, "cores_of_hosts": 2 * hosts}
    records = RecordSet(
        {"cells": {"as_is.mpi-4": cell}, "machine": synthetic.MACHINE}, {"step_cost_seconds": 1}, {}, {}, None
    )
    experiments = study_named("ppo").by_id
    documents = load_documents()
    scaling = speed_tables(experiments["D4.scaling"], documents, records)[0]
    for table in (scaling, *communication_tables(experiments["D4.communication"], documents, records)[:2]):
        assert dict(zip(table.columns, table.rows[0].cells, strict=True)).get("hosts") == {2: "2"}.get(hosts)
    assert Timing(records, "as_is").oversubscribed("mpi-4") == (hosts == 1)


def test_a_standard_id_cannot_get_another_meaning():
    with pytest.raises(ValueError, match="speedup"):
        study_and_records(SWEEP + '[[comparison]]\nid = "speedup"\nquantity = "wall_seconds"\nsubjects = "g-*"')


PAIR = """
target_return = 5
[groups.g.cells]
serial = {}
threads = { collect = "threads", workers = 2 }
mpi = { collect = "mpi", agreement = "all-reduce", workers = 2 }
"""


def noisy_study(seeds):
    study, records = study_and_records(PAIR, seeds)
    for seed, run in records.runs["mine.g-serial"].items():
        run["steps_per_second"] *= 1 + seed / 50
        run["seconds"] = {}
    return study, records


def test_a_row_whose_pairs_did_not_take_turns_is_marked_and_never_the_fastest():
    study, records = study_and_records(PAIR, seeds=4)
    for place, runs in enumerate(records.runs.values()):
        for seed, run in runs.items():
            run["started_at"] = 10 * seed + place * (-1) ** seed
    assert "MPI" in named_as_best(records)[0]
    for run in records.runs["mine.g-mpi"].values():
        run["started_at"] += 300
    assert "threads" in named_as_best(records)[0]
    text, tables = page_of(study, records)
    assert "not take turns" in text and "not take turns" in tables["mine.g.speedup"].title


def test_the_terminal_tells_of_a_busy_machine_and_of_too_few_evaluations():
    study, records = study_and_records(PAIR, seeds=1)
    change(records, "serial", other_load=0.63, curve=curve([9, 9]))
    with mock.patch("matplotlib.figure.Figure.savefig"):
        printed = " ".join(page_for_terminal(page.blocks(study, None, records, None)).split())
    assert "63 %" in printed and "5 evaluations" in printed


@pytest.mark.parametrize("seeds", [3, 6])
def test_the_answer_quotes_the_speedup_of_the_table(seeds):
    (group,) = groups_of(noisy_study(seeds)[1], "mine")
    assert interval(group.known["mine.g-mpi"].estimates["speedup"]) in answer([group])[0]
    assert "2 comparisons" in final_tables(group)[0].title


def test_headings_give_the_true_confidence_and_csv_columns_stay_the_same():
    tables = [speed_table(groups_of(noisy_study(seeds)[1], "mine")[0])[0] for seeds in (1, 3, 5)]
    rows = [list(csv.DictReader(table_csv(table).splitlines()))[-1] for table in tables]
    assert list(rows[0]) == list(rows[1]) == list(rows[2])
    assert [row["speedup_confidence"] for row in rows] == ["", "rough", str(1 - 2 / 2**5)]
    bounds = tables[2].rows[-1].cells[tables[2].columns.index("94 % interval")]
    assert isinstance(bounds, Bounds) and bounds.endswith("]") and bounds.estimate.confidence == 1 - 2 / 2**5


def test_no_target_is_held_before_the_first_evaluation():
    _, records = study_and_records(PAIR, seeds=3)
    for seed in (1, 2):
        records.runs["mine.g-serial"][seed]["curve"] = curve([9] * 10)
    assert estimates_of(records, "serial")["held_steps"].low == 1000


def test_latex_captions_and_labels_name_the_environment():
    _, records = study_and_records('groups.g.cells.serial = { env = "Acrobot-v1" }')
    files = figure_and_table_files("mine", speed_table(groups_of(records, "mine")[0]), latex=True)
    assert re.search(r"caption\{[A-Z].*Acrobot.*label\{.*Acrobot", files["tables/mine/mine.g.speedup.tex"])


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


def test_the_commands_of_an_outside_study_need_no_checkout():
    study, records = study_and_records(PAIR, seeds=1)
    records.plan["runs"] = [{"cell": "mine.g-serial", "replicate": 1, "record": "a", "command": "build/prl train"}]
    assert commands_table(mock.Mock(records=records), study).rows[0].cells[-1] == "prl train"


def test_seconds_to_a_target_from_different_sittings_are_marked():
    _, records = study_and_records(PAIR + '[groups.g]\nshows = ["convergence"]', seeds=3)
    change(records, "mpi", sitting="later")
    assert [cell.name for cell in groups_of(records, "mine")[0].cells if cell.out_of_turn] == ["mine.g-mpi"]


def test_a_kind_without_bytes_keeps_its_transfer_time():
    record = {"counts": {"rounds": 4}, "communication": {"control": {"bytes": 0, "transfer_seconds": 0.002}}}
    assert QUANTITIES["control_milliseconds"](record) == pytest.approx(0.5)
    assert math.isnan(QUANTITIES["control_bytes"](record))


def test_only_a_speedup_above_its_bound_is_marked():
    _, records = study_and_records(SWEEP)
    for seed, run in records.runs["mine.g-threads-2"].items():
        run["steps_per_second"] = 10_000 * (1.7 + 0.2 * seed)
        run["seconds"]["collect"] = STEPS / run["steps_per_second"] - run["seconds"]["learn"]
    assert not estimates_of(records, "threads-2")["speedup"].faults
    (table,) = speed_table(groups_of(records, "mine")[0])
    assert [row.cells[:2] for row in table.rows if "(b" in row.cells[0]] == [("threads (b)", "2")]


def test_many_groups_get_three_sentences_with_one_on_learning_and_every_table_marks_its_winner():
    source = "target_return = 5" + "".join(
        PAIR.partition("= 5")[2].replace("groups.g", f"groups.{name}") for name in "abcd"
    )
    study, records = study_and_records(source)
    (sentences,) = (block.items for block in blocks_of(study, records) if isinstance(block, Answer))
    assert len(sentences) == 3 and "6 of 6" in sentences[-1]
    assert not any(". " in sentence for sentence in sentences)
    rows = page_of(study, records)[1]["mine.d.speedup"].rows
    assert [row.cells[0] for row in rows if "(f)" in row.cells[0]] == ["MPI + all-reduce (f)"]


def test_rivals_that_tie_are_named_together_and_none_is_named_while_the_baseline_is_unbeaten():
    _, records = study_and_records(PAIR)
    for cell in ("threads", "mpi"):
        change(records, cell, steps_per_second=18_000, seconds={})
    assert len(named_as_best(records)) == 2
    change(records, "serial", steps_per_second=18_000, seconds={})
    assert named_as_best(records) == []


@pytest.mark.parametrize(
    ("fields", "remark"),
    [
        ({"counts": {"rounds": 10, "environment_steps": STEPS, "updates": 0}}, "no update"),
        ({"curve": curve([0] * 10)}, "seeds missed the target"),
        ({"curve": []}, "no return"),
        ({"configuration": {"collect": "threads", "workers": 2, "seed": 1}}, "repeated seed"),
    ],
)
def test_a_warning_appears_when_it_applies_and_a_table_names_the_configuration(fields, remark):
    study, records = study_and_records(PAIR, seeds=2)
    before = [block for block in blocks_of(study, records) if isinstance(block, Caveat)]
    assert len(before) == 1  # what the study left out
    change(records, "threads", **fields)
    blocks = blocks_of(study, records)
    assert sum(isinstance(block, Caveat) for block in blocks) > len(before)
    ((row,),) = (block.rows for block in blocks if isinstance(block, Table) and block.id == "mine.g.remarks")
    assert row.cells[0].startswith("threads") and remark in row.cells[-1]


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


TABLE = """
[[table]]
id = "mine.paper"
title = "For the <paper>"
rows = [{ cell = "g-serial", label = "**one** <b>`x`" }, { cell = "g-threads", label = "=two | 2" }]
columns = [
  { heading = "mode", text = "{label}" },
  { heading = "speedup", comparison = "speedup", interval = "column" },
  { heading = "steps/s", quantity = "steps_per_second", format = "whole", interval = "inline" },
]
"""


def test_a_table_of_a_users_study_is_shown_with_its_labels_as_text_and_its_intervals_exported():
    study, records = study_and_records(PAIR + TABLE)
    with formatted_intervals() as seen:
        blocks = blocks_of(study, records)
    file = figure_and_table_files("studies/mine", blocks, latex=False)["tables/mine/mine.paper.csv"]
    serial, threads = csv.DictReader(file.splitlines())
    assert (serial["mode"], serial["steps/s"], threads["mode"]) == ("**one** <b>`x`", "10000", "'=two | 2")
    assert float(threads["speedup"]) == pytest.approx(1 / (0.1 + 0.9 / 2), abs=0.005)
    assert "**one** &lt;b&gt;`x`" in render_html("", blocks)
    assert "For the <paper>" in page_for_terminal(blocks)
    records.plan["build"] = synthetic.BUILD
    records.plan["profile"] = {"name": "default"}
    document = estimates_document(records, declared_estimates(records, ["mine"]))
    assert seen and untraced(render_markdown(blocks), seen, document) == []


def test_a_function_in_the_table_of_a_stored_study_is_refused():
    study, records = study_and_records(PAIR + TABLE)
    records.plan["studies"]["mine"]["source"] = PAIR + TABLE.replace('comparison = "speedup"', 'function = "math:sqrt"')
    with pytest.raises(ValueError, match="module:function"):
        blocks_of(study, records)


def test_the_legend_of_communication_has_a_kind_that_takes_time_but_no_bytes():
    _, records = study_and_records(PAIR, seeds=1)
    control = {"bytes": 0, "transfer_seconds": 0.002, "waiting_seconds": 0.0}
    records.runs["mine.g-threads"][1]["communication"]["control"] = control
    with mock.patch("matplotlib.figure.Figure.savefig", autospec=True) as save:
        figures.communication_figure(groups_of(records, "mine")[0])
    (legend,) = save.call_args.args[0].legends
    assert [text.get_text() for text in legend.get_texts()] == ["weights", "gradients", "control"]


def printed(study, records):
    return " ".join(page_for_terminal(blocks_of(study, records)).split())


def caveats(study, records):
    return plain(" ".join(block.text for block in blocks_of(study, records) if isinstance(block, Caveat)))


def column(table, heading):
    return [row.cells[table.columns.index(heading)] for row in table.rows]


def test_each_distinct_warning_of_the_runs_is_shown_once_with_its_configurations():
    study, records = study_and_records(PAIR, seeds=2)
    assert "warnings" not in caveats(study, records)
    change(records, "mpi", warnings=["2 workers on 1 usable cores: no verdict on scaling", "**noise** has no seed"])
    for seed, run in records.runs["mine.g-serial"].items():
        run["warnings"] = ["**noise** has no seed", f"a reward of {seed}e+09 is huge"]
    assert "warnings" in caveats(study, records)
    text = printed(study, records)
    assert (text.count("**noise** has no seed"), text.count("is huge"), text.count("no verdict")) == (1, 1, 0)
    assert column(page_of(study, records)[1]["mine.warnings"], "configurations") == ["g-serial and g-mpi", "g-serial"]


@pytest.mark.parametrize(
    ("fields", "settings", "episodes", "is_marked"),
    [
        ({"simulator": "Python 3.11"}, {}, 0, True),
        ({"simulator": "Python 3.11"}, {}, 63, True),
        ({"simulator": "Python 3.11"}, {}, 64, False),
        ({"simulator": "Python 3.11"}, {"stagger_resets": True}, 5, False),
        ({"simulator": "Python 3.11", "accounting": {"resets": 0}}, {}, 64, True),
        ({}, {"reset_cost": "wait:1s"}, 0, True),
        ({}, {}, 0, False),
    ],
)
def test_a_timing_without_its_share_of_resets_is_marked(fields, settings, episodes, is_marked):
    study, records = study_and_records(PAIR, seeds=1)
    run = records.runs["mine.g-serial"][1]
    run.update(fields)
    run["configuration"].update(settings)
    run["counts"]["episodes"] = episodes
    table = page_of(study, records)[1]["mine.g.speedup"]
    assert ("(r)" in table.rows[0].cells[0]) == ("resets" in table.title) == is_marked
    assert ("resets" in caveats(study, records)) == is_marked


def test_an_interval_ends_with_the_runs_and_no_comma_has_two_meanings():
    study, records = study_and_records("target_return = 5\ngroups.g.cells.serial = {}", seeds=2)
    records.runs["mine.g-serial"][1]["curve"] = curve([9] * 10)
    records.runs["mine.g-serial"][1]["steps_per_second"] *= 1.01
    text, tables = page_of(study, records)
    assert column(tables["mine.g.steps_to_target"], "rough interval") == ["[1,000 to ∞]"]
    assert re.search(r"\[[\d,]+ to [\d,]+\] \(rough\) steps/s", text)
    (row,) = csv.DictReader(table_csv(tables["mine.g.steps_to_target"]).splitlines())
    assert (float(row["held_steps_low"]), float(row["held_steps_high"])) == (1000, math.inf)


@pytest.mark.parametrize(("steps", "is_marked"), [(10_240, False), (40_000, True)])
def test_the_table_and_its_latex_caption_tell_of_trainings_of_another_length(steps, is_marked):
    study, records = study_and_records(PAIR, seeds=2)
    change(records, "threads", counts={"rounds": 10, "environment_steps": steps, "updates": steps / 100})
    table = page_of(study, records)[1]["mine.g.final_return"]
    latex = figure_and_table_files("mine", [table], latex=True)["tables/mine/mine.g.final_return.tex"]
    assert ("threads (l)" in latex) == ("another length" in latex) == ("40,000" in latex) == is_marked
    assert ("length" in caveats(study, records)) == is_marked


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


@pytest.mark.parametrize(("keys", "is_warned"), [("", True), ('scaling = "weak"\n', False)])
def test_a_problem_that_grows_is_not_called_strong_scaling(keys, is_warned):
    cells = 'cells = { serial = { envs = 4 }, two = { collect = "threads", workers = 2, envs = 8 } }'
    assert ("not strong scaling" in caveats(*study_and_records(f"[groups.g]\n{keys}{cells}", seeds=1))) == is_warned


@pytest.mark.parametrize(("mean", "is_named"), [(1.1e-4, False), (1.1e-3, True)])
def test_uneven_steps_are_named_with_their_percentiles(mean, is_named):
    study, records = study_and_records(PAIR, seeds=1)
    times = {"count": STEPS, "mean": mean, "median": 1e-4, "p99": 0.02, "max": 0.1}
    change(records, "serial", accounting={"step_seconds": times})
    assert ("uneven" in caveats(study, records)) == ("20.0 ms" in printed(study, records)) == is_named


def test_the_answer_names_a_higher_speedup_that_is_not_ranked():
    _, records = study_and_records(PAIR, seeds=3)
    change(records, "threads", steps_per_second=9_250, seconds={})
    change(records, "mpi", steps_per_second=10_500, seconds={}, oversubscribed=True)
    sentence = answer(groups_of(records, "mine"))[0]
    assert all(part in sentence for part in ("0.925", "1.05", "cores"))
    change(records, "mpi", steps_per_second=9_000)
    assert "MPI" not in answer(groups_of(records, "mine"))[0]
