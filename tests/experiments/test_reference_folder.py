"""Commands and scripts find the reference run under its earlier names."""

from pathlib import Path

import pytest
from program import ROOT

from experiments import reference, reference_folder
from experiments.reference_folder import EARLIER_NAMES, REFERENCE, current_path
from plots import difference
from plots.pages.report_options import parse_options


@pytest.fixture
def stored(tmp_path, monkeypatch):
    """A checkout's results/reference, whose run has no links."""
    folder = tmp_path / "results/reference"
    (folder / "default/records").mkdir(parents=True)
    monkeypatch.setattr(reference_folder, "REFERENCE", folder / "default")
    return folder


@pytest.mark.parametrize("name", EARLIER_NAMES)
@pytest.mark.parametrize("is_linked", [False, True])
@pytest.mark.parametrize("inside", ["", "records/ppo.tar.xz"])
def test_an_earlier_path_leads_to_the_current_one_with_a_notice(stored, monkeypatch, capsys, name, is_linked, inside):
    if is_linked:
        (stored / name).symlink_to("default")
    assert current_path(f"{stored}/{name}/{inside}") == stored / "default" / inside
    assert str(stored / "default") in capsys.readouterr().err
    monkeypatch.chdir(stored)
    assert current_path(f"{name}/{inside}") == Path("default", inside)


def test_a_users_own_folder_of_that_name_is_read_as_it_is(stored, capsys):
    (stored / EARLIER_NAMES[0]).mkdir()
    (stored.parent / "default").mkdir()
    for path in (stored / EARLIER_NAMES[0] / "records", stored.parent / EARLIER_NAMES[0], stored / "zoo"):
        assert current_path(str(path)) == path
    assert capsys.readouterr().err == ""


def test_the_commands_take_an_earlier_path(stored, tmp_path, capsys):
    earlier = str(stored / EARLIER_NAMES[1])
    options = parse_options([earlier], tmp_path)
    assert options.records == options.output == stored / "default"
    assert parse_options(["--records", f"{earlier}/records"], tmp_path).records == stored / "default/records"
    for main, words in (
        (difference.main, [earlier, earlier]),
        (reference.main, ["--records", f"{earlier}/records", "--output", str(tmp_path)]),
    ):
        main(words)
        # The folder is empty, so the error shows where the command looked.
        assert "default/records/plan.json" in capsys.readouterr().err


@pytest.mark.parametrize("name", EARLIER_NAMES)
def test_a_script_opens_the_files_under_an_earlier_name(name):
    assert (ROOT / "results/reference" / name / "verdicts.json").samefile(REFERENCE / "verdicts.json")
