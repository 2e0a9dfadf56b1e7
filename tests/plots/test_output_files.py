"""A report replaces and removes its own files, and never a user's."""

import json
import zlib

import pytest

from prl.report.output import EARLIER_FOLDER, LIST_NAME, REPORT, write_parts

FIRST = {"report.md": b"1", "figures/a.svg": b"a", "tables/report/t.csv": b"t"}


def write(output, files, page="report", whole=True):
    write_parts(output, {REPORT + page: files}, whole_report=whole)


def put(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


def files_in(folder):
    paths = [path for path in folder.rglob("*") if path.is_file() and path.name != LIST_NAME]
    return {str(path.relative_to(folder)): path.read_bytes() for path in paths}


@pytest.mark.parametrize("name", FIRST)
def test_a_users_file_stops_the_writing(tmp_path, name):
    put(tmp_path, {name: b"mine"})
    with pytest.raises(ValueError, match="not prl's"):
        write(tmp_path, FIRST)
    assert files_in(tmp_path) == {name: b"mine"}


def test_a_redrawing_removes_what_it_no_longer_writes_unless_the_user_changed_it(tmp_path):
    write(tmp_path, FIRST)
    write(tmp_path, {"studies/gone.md": b"s"}, "studies/gone", whole=False)
    write_parts(tmp_path, {"machines": {"machines.md": b"m"}})
    mine = {"figures/a.svg": b"edited", "figures/mine.svg": b"mine"}
    put(tmp_path, mine)
    write(tmp_path, {"report.md": b"2"})
    assert files_in(tmp_path) == {"report.md": b"2", "machines.md": b"m"} | mine


def test_a_redrawing_keeps_every_edit_of_a_file_that_it_replaces(tmp_path):
    write(tmp_path, FIRST)
    edits = [b"first edit", b"second edit", b"third edit"]
    for edit in edits:
        put(tmp_path, {"report.md": edit})
        write(tmp_path, FIRST | {"figures/a.svg": b"redrawn after " + edit})
        assert (tmp_path / "report.md").read_bytes() == FIRST["report.md"]
    assert sorted(files_in(tmp_path / EARLIER_FOLDER).values()) == edits


def test_a_file_that_one_page_has_redrawn_for_two_is_no_edit(tmp_path):
    write(tmp_path, FIRST)
    write(tmp_path, {"figures/a.svg": b"a"}, "studies/s", whole=False)
    write(tmp_path, {"figures/a.svg": b"b"}, whole=False)
    write(tmp_path, FIRST)
    assert files_in(tmp_path) == FIRST


def test_one_page_leaves_the_others_and_the_files_that_they_share(tmp_path):
    write(tmp_path, FIRST)
    write(tmp_path, {"studies/s.md": b"1", "figures/a.svg": b"a", "figures/b.svg": b"b"}, "studies/s", whole=False)
    write(tmp_path, {"studies/s.md": b"2"}, "studies/s", whole=False)
    assert files_in(tmp_path) == FIRST | {"studies/s.md": b"2"}


def test_a_pdf_stays_until_its_figure_changes(tmp_path):
    write(tmp_path, FIRST | {"figures/a.pdf": b"p"})
    write(tmp_path, FIRST)
    assert (tmp_path / "figures/a.pdf").exists()
    write(tmp_path, FIRST | {"figures/a.svg": b"other"})
    assert not (tmp_path / "figures/a.pdf").exists()


def test_a_report_without_a_list_is_set_aside_whole(tmp_path):
    older = {"report.md": b"old", "report.html": b"--confirmed-bg", "figures/a.svg": b"Matplotlib"}
    older |= {"amendments.md": b"old", "amendments.html": b"--confirmed-bg", "tables/report/D0-3.csv": b"old"}
    mine = {"notes.md": b"mine", "figures/mine.svg": b"Matplotlib <dc:date>"}
    put(tmp_path, older | mine)
    write(tmp_path, FIRST)
    assert files_in(tmp_path) == FIRST | mine | {f"{EARLIER_FOLDER}/{name}": older[name] for name in older}


@pytest.mark.parametrize("name", ["../outside", "link/outside", "records/run.json"])
def test_a_list_removes_no_record_and_nothing_outside_its_folder(tmp_path, name):
    output = tmp_path / "output"
    put(tmp_path, {"outside": b"x", "output/records/run.json": b"x"})
    (output / "link").symlink_to(tmp_path)
    listed = {"kind": "written files", "schema_version": 1, "parts": {f"{REPORT}report": {name: zlib.crc32(b"x")}}}
    (output / LIST_NAME).write_text(json.dumps(listed))
    write(output, FIRST)
    assert (output / name).exists()
