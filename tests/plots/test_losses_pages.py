"""Losses on the standard page and on the quick page, from scripted records."""

import csv
import json
import math
import random
import re
import shutil
from unittest import mock

import pytest
from model_study import SWEEP, blocks_of, estimates_of, page_of, study_and_records
from plots.pages import quick
from plots.pages.grid_losses import main_loss
from plots.render.blocks import Answer, Figure, Table
from plots.render.data import table_csv
from plots.render.terminal import WIDTH, render_table
from scripted_accounting import SHARES, WORK, accounting, thread

from plots import report
from prl.losses import LOSS_NAMES, remedy
from prl.report.estimates.export import declared_estimates
from prl.report.estimates.losses import LOSS_COMPARISONS
from prl.row_tables import read_with_tables
from prl.study.running import packing


def accounted(source=SWEEP, noise=0.0):
    """Only a central learner keeps the other workers idle."""
    study, records = study_and_records(source)
    generator = random.Random(1)
    for run in (run for runs in records.runs.values() for run in runs.values()):
        workers = run["configuration"]["workers"]
        seconds = run["seconds"]
        idle = (workers - 1) * seconds["learn"] if run["configuration"]["agreement"] == "none" else 0.0
        idle *= 1 - noise * generator.random()
        run["accounting"] = accounting(workers, seconds["collect"] + seconds["learn"], serial=idle)
        run["steps_per_second"] *= 1 - noise * generator.random()
        seconds["start_up"] = 0.25
    return study, records


def csv_rows(table):
    return list(csv.DictReader(table_csv(table).splitlines()))


def test_the_table_gives_amdahls_loss_and_its_option():
    rows = csv_rows(page_of(*accounted())[1]["mine.g.losses"])
    assert {row["configuration"]: row["largest_loss"] for row in rows} == {
        "threads": "serial work",
        "MPI + all-reduce": "slower work",
    }
    for row in (row for row in rows if row["configuration"] == "threads"):
        workers = int(row["ideal_speedup"])
        assert float(row["serial_loss"]) == pytest.approx(workers - workers / (1 + 0.1 * (workers - 1)), rel=1e-4)
        assert row["option"].endswith("--agreement all-reduce") and row["option"][0].isalpha()
        assert float(row["start_up_seconds"]) == 0.25


@pytest.mark.parametrize(("learner_waits", "order"), [(0.5, "learner.* for .*actors"), (0.1, "actors.* for .*learner")])
def test_the_answer_says_who_waits_for_whom(learner_waits, order):
    study, records = accounted('groups.g.cells = { serial = {}, two = { collect = "threads", workers = 2 } }')
    threads = [thread("learner", waiting=learner_waits), thread("actor", waiting=0.3)]
    for run in records.runs["mine.g-two"].values():
        run["configuration"]["schedule"] = "free-running"
        run["accounting"] = accounting(3, 1.0, threads, uneven=1.0)
    (sentences,) = (block.items for block in blocks_of(study, records) if isinstance(block, Answer))
    assert any(re.search(order, sentence) for sentence in sentences)
    table = page_of(study, records)[1]["mine.g.losses"]
    assert any(re.search(order, cell) for cell in table.rows[0].cells)
    assert max(map(len, render_table(table).splitlines())) <= WIDTH


def test_the_hand_over_to_a_module_has_its_own_name_and_option():
    study, records = accounted()
    for run in records.runs["mine.g-threads-2"].values():
        run["accounting"] = accounting(2, 1.0, transfer=1.0) | {"hand_over_share": 0.5}
    assert "hand-over" in main_loss(records, estimates_of(records, "threads-2")["speedup"])
    table = page_of(study, records)[1]["mine.g.losses"]
    (row,) = (row for row in csv_rows(table) if "hand-over" in row["largest_loss"])
    assert "--envs" in row["option"]


def test_both_tables_with_transfer_say_whether_it_includes_the_hand_over():
    study, records = accounted()
    for run in records.runs["mine.g-threads-2"].values():
        run["configuration"]["network"] = "py:net.py:Net"
    tables = page_of(study, records)[1]
    assert "hand-over" in tables["mine.g.loss_sizes"].title
    assert "hand-over" in tables["mine.g.communication"].title


def with_alternating_losses():
    study, records = accounted()
    for replicate, run in records.runs["mine.g-threads-2"].items():
        run["accounting"] = accounting(2, 1.0, serial=0.1, uneven=0.05 if replicate % 3 else 0.15)
    return study, records


def test_a_row_has_a_main_loss_only_if_its_pairs_agree():
    _, records = with_alternating_losses()
    assert main_loss(records, estimates_of(records, "threads-2")["speedup"]) == ""
    assert main_loss(records, estimates_of(records, "threads-4")["speedup"]) == LOSS_NAMES["serial"]


def test_the_table_gives_two_sizes_where_the_pairs_disagree_and_no_untried_option():
    table = page_of(*with_alternating_losses())[1]["mine.g.losses"]
    two, four, *_ = ("".join(row.cells) for row in table.rows)
    assert all(part in two for part in (LOSS_NAMES["serial"], "0.10", LOSS_NAMES["uneven"], "0.05"))
    assert LOSS_NAMES["serial"] in four and LOSS_NAMES["uneven"] not in four
    assert "--" not in two + four
    assert max(map(len, render_table(table).splitlines())) <= WIDTH


def test_transfer_that_the_serial_run_has_too_is_no_loss():
    _, records = accounted()
    for cell, workers, window, idle in (("serial", 1, 1.0, 0.0), ("threads-2", 2, 0.55, 0.1)):
        for run in records.runs[f"mine.g-{cell}"].values():
            run["accounting"] = accounting(workers, window, serial=idle, transfer=0.2)
    estimates = estimates_of(records, "threads-2")
    assert (estimates["transfer_loss"].value, estimates["slower_work_loss"].value) == pytest.approx((0, 0))


def test_a_pipeline_with_a_slow_actor_says_that_all_wait_for_it():
    study, records = accounted('groups.g.cells = { serial = {}, four = { collect = "threads", workers = 4 } }')
    threads = [thread("learner", waiting=0.99), thread("actor"), *[thread("actor", waiting=0.6)] * 3]
    for run in records.runs["mine.g-four"].values():
        run["configuration"]["schedule"] = "pipelined"
        run["accounting"] = accounting(5, 1.0, threads, uneven=2.79)
    (sentences,) = (block.items for block in blocks_of(study, records) if isinstance(block, Answer))
    assert any("slowest actor" in sentence for sentence in sentences)
    table = page_of(study, records)[1]["mine.g.losses"]
    assert "--schedule async" in csv_rows(table)[0]["option"]
    assert max(map(len, render_table(table).splitlines())) <= WIDTH


def test_two_unlike_runs_give_no_impossible_ends():
    study, records = accounted('groups.g.cells = { serial = {}, two = { collect = "threads", workers = 2 } }')
    for runs in records.runs.values():
        for replicate in list(runs)[2:]:
            del runs[replicate]
    first, second = records.runs["mine.g-two"].values()
    first["accounting"] = accounting(2, 1.0, uneven=0.3, synchronisation=0.001)
    second["accounting"] = accounting(2, 1.0, uneven=0.5, synchronisation=0.1, transfer=0.1)
    second["seconds"]["learn"] *= 30
    tables = page_of(study, records)[1]
    (row,) = csv_rows(tables["mine.g.losses"])
    for loss in ("uneven_loss", "synchronisation_loss", "transfer_loss"):
        assert 0 <= float(row[f"{loss}_low"]) < float(row[loss]) < float(row[f"{loss}_high"]) <= 2
    assert math.isinf(float(csv_rows(tables["mine.g.time"])[1]["learning_microseconds_high"]))


def test_the_exported_losses_of_noisy_runs_add_up_to_the_ideal():
    _, records = accounted(noise=0.3)
    exported = {estimate.id: estimate for estimate in declared_estimates(records, ["mine"])}
    for workers in (2, 64):
        parts = [exported[f"mine.{name}:g-threads-{workers}/g-serial"] for name in LOSS_COMPARISONS]
        assert sum(part.value for part in parts) == pytest.approx(workers, abs=1e-12)
        assert all(part.low <= part.value <= part.high for part in parts)


def test_a_configuration_with_a_record_without_accounting_has_no_losses():
    study, records = accounted()
    del records.runs["mine.g-threads-2"][3]["accounting"]
    rows = csv_rows(page_of(study, records)[1]["mine.g.losses"])
    assert [row["configuration"] for row in rows if row["workers"] == "2"] == ["MPI + all-reduce"]
    assert "mine.g.losses" not in page_of(*study_and_records(SWEEP))[1]


def test_a_study_may_have_its_own_comparison_with_the_id_of_a_loss():
    own = '[[comparison]]\nid = "transfer_loss"\nquantity = "updates"\nsubjects = "g-*"\n'
    _, tables = page_of(*accounted(SWEEP + own))
    assert "mine.transfer_loss" in tables and "mine.g.losses" not in tables


def test_a_loss_without_its_pairs_is_refused():
    with pytest.raises(ValueError, match="of_pairs"):
        study_and_records(SWEEP + '[[comparison]]\nid = "a"\nquantity = "serial_loss"\nsubjects = "g-*"\n')


def test_gradients_between_threads_have_their_own_columns():
    study, records = accounted()
    for run in records.runs["mine.g-threads-2"].values():
        run["accounting"] = accounting(2, 1.0, transfer=0.1, synchronisation=0.3) | {"thread_gradient_bytes": 50_000}
    table = page_of(study, records)[1]["mine.g.communication"]
    (row,) = [row for row in csv_rows(table) if row["thread_gradient_bytes"]]
    assert (float(row["thread_gradient_bytes"]), float(row["thread_exchange_share"])) == (5000, 0.2)
    assert max(map(len, render_table(table).splitlines())) <= WIDTH


def random_accounting(configuration, generator):
    """Of a machine with 64 cores."""
    if configuration["collect"] == "serial":
        return accounting(1, 1.0)
    roles = ["learner", *["actor"] * 63]
    threads = [thread(role, **{part: generator.random() for part in (*WORK, "transfer", "waiting")}) for role in roles]
    return accounting(64, 1.0, threads, **{share: 15 * generator.random() for share in SHARES[1:]})


def quick_blocks(folder):
    with mock.patch("matplotlib.figure.Figure.savefig"):
        return list(quick.result_blocks(quick.quick_material(folder)))


def test_a_packed_run_of_64_cores_is_small_and_keeps_the_losses_of_the_whole_grid(tmp_path):
    with report.unpacked(quick.REFERENCE) as stored:
        records = shutil.copytree(stored, tmp_path / "records")
    generator = random.Random(1)
    for path in records.glob("*.json"):
        record = read_with_tables(path.read_text())
        if record["kind"] == "train":
            record["accounting"] = random_accounting(record["configuration"], generator)
        elif record["kind"] == "plan":
            record["comparisons"] = []
        path.write_text(json.dumps(record))
    packed = tmp_path / packing.FILE_NAME
    packing.pack(records, packed)
    assert packed.stat().st_size <= 300e3
    with report.unpacked(packed) as kept:
        grid_runs = list(kept.glob("workers.*.json"))
        assert grid_runs
        for path in grid_runs:
            short, whole = (read_with_tables((folder / path.name).read_text()) for folder in (kept, records))
            assert all(remedy(loss, [short]) == remedy(loss, [whole]) for loss in LOSS_NAMES)

    blocks = quick_blocks(packed)
    tables = {block.id: block for block in blocks if isinstance(block, Table)}
    assert tables["losses"] in quick_blocks(records)
    assert "losses" in [block.name for block in blocks if isinstance(block, Figure)]
    rows = csv_rows(tables["losses"])
    speedups = {(row["task"], row["speedup"]) for row in csv_rows(tables["grid"])}
    assert {(row["task"], row["speedup"]) for row in rows} == speedups
    for row in rows:
        assert bool(row["waiting_side"]) == row["mode"].startswith(("pipeline", "asynchronous"))
