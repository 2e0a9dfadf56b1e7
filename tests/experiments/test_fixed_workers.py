"""A cell with a fixed number of workers gives that number to its placeholders."""

from prl.study.planning.study import load_study

STUDY = """
title = "t"
[groups.g]
options = { envs = "{4*workers}", rounds = "{10 / workers}", epochs = "{one_worker_less}" }
cells.three = { collect = "threads", workers = 3 }
"""


def test_sizes_follow_a_cells_own_number_of_workers(tmp_path):
    (tmp_path / "mine.toml").write_text(STUDY)
    (cell,) = load_study(tmp_path / "mine.toml").cells
    assert (cell.option("envs"), cell.option("rounds"), cell.option("epochs")) == ("12", "4", "2")
