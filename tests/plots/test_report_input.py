"""What the report takes in: a result folder, records with wrong fields, and nothing of a user's matplotlibrc."""

import json
import shutil
from functools import reduce
from operator import getitem

import matplotlib
import pytest
from matplotlib import pyplot as plt
from plots.verdicts.material import gather
from program import ROOT

from plots import report
from prl.report.figures.drawing import style, svg_bytes
from prl.report.records.archive import unpacked
from prl.row_tables import read_with_tables

RELEASED = ROOT / "tests/stored/4d877aed"
RUN = "workers.native-serial.1-*"


def test_a_result_folder_of_the_fourth_release_opens_whole():
    records = gather(RELEASED).records
    with unpacked(RELEASED / "records") as folder:
        stored = [run for run in records.plan["runs"] if (folder / run["record"]).is_file()]
    assert stored and all(run["replicate"] in records.runs[run["cell"]] for run in stored)
    assert records.stale == {}


@pytest.mark.parametrize(
    ("file", "field", "value"),
    [
        (RUN, ["steps_per_second"], None),
        (RUN, ["steps_per_second"], float("nan")),
        (RUN, ["configuration", "workers"], True),
        (RUN, ["seconds", "rounds", -1, "learn"], "0.1"),
        (RUN, ["communication", "weights"], []),
        (RUN, ["machine"], None),
        ("calibration.json", ["step_cost_seconds"], None),
        ("plan.json", ["runs"], None),
    ],
)
def test_a_wrong_field_is_named_with_its_file(tmp_path, capsys, file, field, value):
    with unpacked(RELEASED / "records") as folder:
        shutil.copytree(folder, tmp_path / "records")
    (path,) = tmp_path.glob(f"records/{file}")
    record = read_with_tables(path.read_text())
    reduce(getitem, field[:-1], record)[field[-1]] = value
    path.write_text(json.dumps(record))
    assert report.main(["--records", str(tmp_path), "--output", str(tmp_path)]) == 2
    error = capsys.readouterr().err
    assert path.name in error and field[-1] in error


def test_a_matplotlibrc_changes_no_byte(tmp_path):
    def draw():
        with style("line"):
            drawing, axes = plt.subplots()
            axes.plot([1, 2])
            return svg_bytes(drawing)

    settings = tmp_path / "matplotlibrc"
    settings.write_text("text.usetex: True\naxes.facecolor: red\nsavefig.transparent: True\n")
    expected = draw()
    with matplotlib.rc_context(fname=settings):
        assert draw() == expected
