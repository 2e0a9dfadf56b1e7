"""The study `architectures`: its bytes against theory, and its page from known speedups."""

from unittest import mock

import pytest
from program import ROUND_STEPS, train

from plots import architectures
from plots.architectures import speedup_with_a_core_each, step_bytes_of_all_workers
from prl.report.estimates.measured import Measured
from prl.report.records import RecordSet
from prl.study.documents import load_documents
from prl.study.planning.study import study_named

WORKERS = 4
# Two minibatches make a round of a synchronous run. Each value is the number of parameter vectors that a round sends.
VECTORS_IN_A_ROUND = {
    "--agreement all-reduce --all-reduce auto": 2 * 2 * (WORKERS - 1),
    "--agreement server": 2 * (WORKERS - 1),
    "--agreement gossip --graph ring": 2 * WORKERS,
    "--agreement server --schedule async": 2 * WORKERS,
    "--agreement hogwild --schedule async": 2 * WORKERS,
}


@pytest.mark.parametrize(("options", "vectors"), VECTORS_IN_A_ROUND.items())
def test_the_bytes_are_those_that_all_workers_send(options, vectors, tmp_path):
    sizes = f"--rounds 4 --minibatch {ROUND_STEPS // 2} --value-hidden 256"
    record = train(tmp_path, sizes, f"--collect processes --workers {WORKERS}", options)
    vector_bytes = 4 * record["counts"]["parameters"]
    assert step_bytes_of_all_workers(record) * ROUND_STEPS == pytest.approx(vectors * vector_bytes, rel=0.02)


def test_the_page_keeps_the_tables_order_and_names_only_rows_that_are_clear_of_the_control():
    values = {"ppo-synchronous-2": 1.1, "ppo-all-reduce-2": 1.9, "ppo-hogwild-2": 1.5, "ppo-control-2": 1.2}
    speedups = {cell: Measured(value, value - 0.2, value + 0.2, 20) for cell, value in values.items()}
    with (
        mock.patch.object(architectures.Estimates, "of", lambda self, comparison, cell, serial: speedups.get(cell)),
        mock.patch.object(architectures, "dots_figure") as draw,
    ):
        records = RecordSet({"cells": {}}, {}, {}, {}, None)
        answer, _ = architectures.special_blocks(study_named("architectures"), load_documents(), records)
    (dots,) = draw.call_args.args[1].values()
    assert [dot.estimate.value for dot in dots] == list(values.values())
    text = " ".join(answer.items)
    assert "all-reduce" in text and "many_workers" in text
    assert "Hogwild" not in text


def test_workers_that_lack_cores_get_no_speedup():
    rules = mock.Mock(oversubscribed=lambda cell: "eight" in cell)
    assert speedup_with_a_core_each(rules, {"cell": "ppo-eight-all-reduce"}) is None
    assert speedup_with_a_core_each(rules, {"cell": "ppo-all-reduce-2"}) is not None
