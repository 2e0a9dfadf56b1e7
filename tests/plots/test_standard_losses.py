"""The overheads on the standard page, from scripted records."""

import math
import random

import pytest
from scripted_accounting import accounting, thread
from standard_study import SWEEP, change, estimates_of, files_of, group_of, model_records, printed, study_of, values

from prl.report.estimates.losses import LOSS_COMPARISONS
from prl.report.standard import losses
from prl.report.standard.tables import COMMUNICATION, OVERHEADS

TWO = 'groups.g.cells = { serial = {}, two = { collect = "threads", workers = 2 } }'


def accounted(source=SWEEP, noise=0.0):
    """Only a central learner keeps the other workers idle."""
    records = model_records(source)
    generator = random.Random(1)
    for run in (run for runs in records.runs.values() for run in runs.values()):
        workers = run["configuration"]["workers"]
        seconds = run["seconds"]
        idle = (workers - 1) * seconds["learn"] if run["configuration"]["agreement"] == "none" else 0.0
        idle *= 1 - noise * generator.random()
        run["accounting"] = accounting(workers, seconds["collect"] + seconds["learn"], serial=idle)
        run["steps_per_second"] *= 1 - noise * generator.random()
        seconds["start_up"] = 0.25
    return records


def largest(records, cell):
    group = group_of(records)
    return losses.largest(group, group.known[f"mine.g-{cell}"])


def test_the_table_gives_amdahls_loss_and_its_option_and_the_answer_names_the_largest():
    records = accounted()
    table = OVERHEADS.table(group_of(records))
    assert table.column("largest") == ["serial work"] * 6 + ["slower work"] * 6
    amdahl = [workers - workers / (1 + 0.1 * (workers - 1)) for workers in (2, 4, 8, 16, 32, 64)]
    assert values(table, "serial work")[:6] == pytest.approx(amdahl, rel=1e-4)
    assert table.column("what may help")[0].endswith("--agreement all-reduce")
    assert "slower work" in " ".join(printed(records).split())


@pytest.mark.parametrize(("learner_waits", "waiting"), [(0.5, "the learner"), (0.1, "the actors")])
def test_the_table_says_who_waits(learner_waits, waiting):
    records = accounted(TWO)
    threads = [thread("learner", waiting=learner_waits), thread("actor", waiting=0.3)]
    for run in records.runs["mine.g-two"].values():
        run["configuration"]["schedule"] = "free-running"
        run["accounting"] = accounting(3, 1.0, threads, uneven=1.0)
    assert OVERHEADS.table(group_of(records)).column("who waits")[0].startswith(waiting)


def test_in_a_pipeline_with_a_slow_actor_all_wait_for_it():
    records = accounted(TWO.replace("= 2", "= 4"))
    threads = [thread("learner", waiting=0.99), thread("actor"), *[thread("actor", waiting=0.6)] * 3]
    for run in records.runs["mine.g-two"].values():
        run["configuration"]["schedule"] = "pipelined"
        run["accounting"] = accounting(5, 1.0, threads, uneven=2.79)
    table = OVERHEADS.table(group_of(records))
    assert table.column("who waits")[0].startswith("all") and "--schedule async" in table.column("what may help")[0]


def test_the_hand_over_to_a_module_has_its_own_name_and_option():
    records = accounted(TWO)
    change(records, "two", accounting=accounting(2, 1.0, transfer=1.0) | {"hand_over_share": 0.5})
    assert list(largest(records, "two")) == ["module hand-over"]
    assert "--envs" in losses.remedy_for(group_of(records).cells[1])


def test_two_overheads_are_named_where_the_pairs_disagree():
    records = accounted()
    for replicate, run in records.runs["mine.g-threads-2"].items():
        run["accounting"] = accounting(2, 1.0, serial=0.1, uneven=0.05 if replicate % 3 else 0.15)
    assert list(largest(records, "threads-2")) == ["serial work", "uneven work"]
    assert list(largest(records, "threads-4")) == ["serial work"]


def test_transfer_that_the_serial_run_has_too_is_no_loss():
    records = accounted(TWO)
    change(records, "serial", accounting=accounting(1, 1.0, transfer=0.2))
    change(records, "two", accounting=accounting(2, 0.55, serial=0.1, transfer=0.2))
    estimates = estimates_of(records, "two")
    assert (estimates["transfer_loss"].value, estimates["slower_work_loss"].value) == pytest.approx((0, 0))


def test_two_unlike_runs_give_no_impossible_ends():
    records = accounted(TWO)
    for runs in records.runs.values():
        for replicate in list(runs)[2:]:
            del runs[replicate]
    first, second = records.runs["mine.g-two"].values()
    first["accounting"] = accounting(2, 1.0, uneven=0.3, synchronisation=0.001)
    second["accounting"] = accounting(2, 1.0, uneven=0.5, synchronisation=0.1, transfer=0.1)
    second["seconds"]["learn"] *= 30
    estimates = estimates_of(records, "two")
    for loss in (estimates[name] for name in ("uneven_loss", "synchronisation_loss", "transfer_loss")):
        assert 0 <= loss.low < loss.value < loss.high <= 2
    assert math.isinf(estimates["learning_microseconds"].high)


def test_the_exported_losses_of_noisy_runs_add_up_to_the_ideal():
    study = study_of(accounted(noise=0.3))
    for workers in (2, 64):
        parts = [study.by_id(f"{name}:g-threads-{workers}/g-serial") for name in LOSS_COMPARISONS]
        assert sum(part.value for part in parts) == pytest.approx(workers, abs=1e-12)
        assert all(part.low <= part.value <= part.high for part in parts)


def test_a_configuration_with_a_record_without_accounting_has_no_losses():
    records = accounted(TWO)
    del records.runs["mine.g-two"][3]["accounting"]
    assert not OVERHEADS.table(group_of(records))


def test_a_study_may_have_its_own_comparison_with_the_id_of_a_loss():
    files = files_of(accounted(SWEEP + '[[comparison]]\nid = "transfer_loss"\nquantity = "updates"\nsubjects = "g-*"'))
    assert "tables/mine/comparison.transfer_loss.csv" in files and "tables/mine/g.overheads.csv" not in files


def test_a_loss_without_its_pairs_is_refused():
    with pytest.raises(ValueError, match="of_pairs"):
        model_records(SWEEP + '[[comparison]]\nid = "a"\nquantity = "serial_loss"\nsubjects = "g-*"\n')


def test_gradients_between_threads_have_their_own_columns():
    records = accounted(TWO)
    shares = accounting(2, 1.0, transfer=0.1, synchronisation=0.3)
    change(records, "two", accounting=shares | {"thread_gradient_bytes": 50_000})
    table = COMMUNICATION.table(group_of(records))
    assert (values(table, "kB of thread gradients"), values(table, "time exchanging them")) == ([5000], [0.2])
