"""The study `architectures`: its bytes against theory, its search, and its stored run."""

import pytest
from program import ROUND_STEPS, train

from plots.studies.architectures import step_bytes_of_all_workers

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
