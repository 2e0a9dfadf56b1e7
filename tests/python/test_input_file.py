"""Every reader refuses a file beyond its limits in one line, and within a cap on memory."""

import json
import lzma
import os
import resource
import subprocess
import sys
import tarfile
from contextlib import contextmanager
from pathlib import Path

import pytest

from benchmarks.regress import counts, history, intended, record
from prl import input_file, options, plot, zoo
from prl.errors import Error
from prl.input_file import MIB, SETTINGS, LimitError
from prl.own_files import ForeignFileError, check_own
from prl.policy_file import read_policy_file
from prl.records import load_record
from prl.report.figures.user_style import read_style
from prl.study.machine import gpu
from prl.study.machine.hosts import read_hostfile
from prl.study.planning.study import load_study, stored_study
from prl.study.problem.request import earlier_groups
from prl.study.records import load_records
from prl.study.running import archive_file
from prl.study.running.freshness import read_measurement
from prl.study.running.inputs import Inputs

ROOT = Path(__file__).resolve().parents[2]
HUGE = 5 << 30
# For each kind of file: its name, its reader, and its limit in MiB.
READERS = {
    "record": ("run.json", load_record, 512),
    "trace": ("trace.json", lambda path: plot.main([str(path), "--output", f"{path}.svg"]), 512),
    "plan": ("plan.json", lambda path: load_records(path.parent), 512),
    "gpu": (gpu.FILE_NAME, lambda path: gpu.read_kernels(path.parent), 512),
    "regress record": ("base.json", record.read_base, 512),
    "counts": ("counts.json", counts.read_expected, 512),
    "history": ("machine.jsonl", history.read_history, 512),
    "policy": ("agent.policy", read_policy_file, 4),
    "study": ("study.toml", load_study, 4),
    "earlier study": ("study.toml", lambda path: earlier_groups("", path), 4),
    "config": ("run.toml", lambda path: options.given(["--config", str(path)]), 1),
    "a study's config": ("run.toml", lambda path: Inputs().digest([], ["--config", str(path)]), 1),
    "intended": (intended.FILE, lambda path: intended.read_intended(path.parents[2]), 1),
    "zoo": ("ppo.yml", lambda path: zoo.expanded(["--zoo", str(path)]), 1),
    "hostfile": ("hosts", lambda path: read_hostfile(path, 1), 1),
    "style": ("paper.mplstyle", read_style, 1),
}
JSON_KINDS = ("record", "trace", "plan", "gpu", "regress record", "counts", "history", "policy")
TOML_KINDS = ("study", "config", "a study's config", "intended")


@contextmanager
def capped(more_bytes=200 * MIB):
    before = resource.getrlimit(resource.RLIMIT_AS)
    used = int(Path("/proc/self/statm").read_text().split()[0]) * resource.getpagesize()
    resource.setrlimit(resource.RLIMIT_AS, (used + more_bytes, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_AS, before)


def refusal(read, path):
    with capped(), pytest.raises((Error, ValueError)) as raised:
        read(path)
    message = str(raised.value)
    assert str(path) in message and "\n" not in message
    return message.replace(str(path), "")


def written(folder, kind, text="", size=None):
    path = folder / READERS[kind][0]
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    if size:
        os.truncate(path, size)
    return path


def nested(depth):
    return "[" * depth + "]" * depth


@pytest.mark.parametrize("kind", READERS)
def test_a_huge_file_is_refused(tmp_path, kind):
    _, read, mebibytes = READERS[kind]
    assert f" {mebibytes} MiB" in refusal(read, written(tmp_path, kind, size=HUGE))


@pytest.mark.parametrize("kind", ["policy", "study", "config", "zoo", "hostfile", "style"])
def test_an_endless_device_is_refused(kind):
    _, read, mebibytes = READERS[kind]
    assert f" {mebibytes} MiB" in refusal(read, Path("/dev/zero"))


@pytest.mark.parametrize("depth", [101, 100_000])
@pytest.mark.parametrize("kind", JSON_KINDS)
def test_deep_json_is_refused(tmp_path, kind, depth):
    limit = 32 if kind == "policy" else 100
    assert f" {limit} deep" in refusal(READERS[kind][1], written(tmp_path, kind, nested(depth)))


@pytest.mark.parametrize(
    "text",
    [
        f"title = {nested(33)}",
        f"title = {nested(1000)}",
        "title = " + "{a = " * 1000 + "1" + "}" * 1000,
        "a." * 30_000 + "a = 1",
        "[" + '"=" . ' * 30_000 + "a]",
        "title = {" + "'#'." * 30_000 + "a = 1}",
        "# <omitted>\ntitle = '''a''''\n" + "a." * 30_000 + "a = 1",
    ],
    ids=["just above", "arrays", "tables", "dotted key", "header", "inline key", "after a string"],
)
@pytest.mark.parametrize("kind", TOML_KINDS)
def test_deep_toml_is_refused(tmp_path, kind, text):
    assert " 32 deep" in refusal(READERS[kind][1], written(tmp_path, kind, text))


def test_a_stored_study_has_the_limits_of_a_file():
    with capped(), pytest.raises(LimitError, match=r"plan\.json.* 32 deep"):
        stored_study("mine", "a." * 30_000 + "a = 1")


@pytest.mark.parametrize(
    ("text", "limit"),
    [
        (f"a: {nested(40)}", " 32 deep"),
        ("- " * 20_000 + "a", " 32 deep"),
        ("a: &a [*a]", " 32 deep"),
        (
            "k0: &k0 {a: 1}\n" + "".join(f"k{n + 1}: &k{n + 1} {{<<: [{f'*k{n}, ' * 30}]}}\n" for n in range(9)),
            "1,000,000",
        ),
    ],
    ids=["just above", "far above", "itself", "aliases"],
)
def test_deep_or_repeating_yaml_is_refused(tmp_path, text, limit):
    assert limit in refusal(READERS["zoo"][1], written(tmp_path, "zoo", text))


def test_input_at_the_limits_is_read(tmp_path):
    dots = "a." * 3000
    text = f'deep = {nested(32)}\n{"a." * 31}a = 1.5\ntext = """\\"""{dots}"""  # {dots}\nrates = [{"0.5," * 3000}]\n#'
    path = written(tmp_path, "config", text.ljust(MIB))
    assert options.given(["--config", str(path)])["--text"] == f'"""{dots}'
    assert input_file.parse_json(nested(100), "deep") == json.loads(nested(100))
    with pytest.raises(LimitError):
        input_file.read_bytes(written(tmp_path, "config", size=MIB + 1), SETTINGS)


def test_a_file_within_the_limit_but_beyond_the_memory_is_refused(tmp_path):
    path = written(tmp_path, "record", size=100 * MIB)
    with capped(20 * MIB), pytest.raises(LimitError, match="memory"):
        load_record(path)


def test_a_record_is_plotted_from_a_pipe(tmp_path):
    curve = [{"steps": steps, "evaluation_return": 1.0} for steps in (1, 2)]
    reading, writing = os.pipe()
    with open(reading), open(writing, "w") as pipe:
        json.dump({"kind": "train", "schema_version": 1, "configuration": {}, "curve": curve}, pipe)
        pipe.close()
        assert plot.main([f"/dev/fd/{reading}", "--output", str(tmp_path / "curve.svg")]) == 0


@pytest.mark.parametrize("name", ["plan.json", "report.html"])
def test_a_huge_file_in_place_of_an_output_is_the_users(tmp_path, name):
    path = tmp_path / name
    path.touch()
    os.truncate(path, HUGE)
    with capped(), pytest.raises(ForeignFileError):
        check_own(path)


@pytest.mark.parametrize(("size", "cause"), [(HUGE, " 1,024 MiB"), (500 * MIB, "no tar archive")])
def test_a_file_of_zeros_is_no_archive(tmp_path, size, cause):
    assert cause in refusal(load_records, written(tmp_path, "record", size=size).rename(tmp_path / "packed.tar.xz"))


def header(size, kind=tarfile.REGTYPE):
    member = tarfile.TarInfo("plan.json")
    member.size = size
    member.type = kind
    return member.tobuf(tarfile.GNU_FORMAT)


@pytest.mark.parametrize(
    ("content", "limit"),
    [
        (header(HUGE), " 512 MiB"),
        (header(HUGE, tarfile.XHDTYPE), " 1 MiB"),
        (header(HUGE, tarfile.GNUTYPE_LONGNAME), " 1 MiB"),
    ],
    ids=["member", "extended header", "name"],
)
def test_an_archive_is_refused_by_the_sizes_that_it_states(tmp_path, content, limit):
    path = tmp_path / "packed.tar.xz"
    path.write_bytes(lzma.compress(content, preset=0))
    assert limit in refusal(load_records, path)


@pytest.mark.parametrize(
    ("content", "limit"),
    [
        ((header(MIB) + bytes(MIB)) * 3, " 2 MiB"),
        (header(0) + bytes(4 * MIB), " 2 MiB"),
        (header(0) * 11 + bytes(1024), " 10 files"),
    ],
    ids=["members together", "after the last member", "many members"],
)
def test_an_archive_is_refused_by_its_whole_content(tmp_path, monkeypatch, content, limit):
    monkeypatch.setattr(archive_file, "_CONTENT", input_file.Limit("an archive", 2))
    monkeypatch.setattr(archive_file, "_MOST_MEMBERS", 10)
    path = tmp_path / "packed.tar.xz"
    path.write_bytes(lzma.compress(content, preset=0))
    assert limit in refusal(load_records, path)


@pytest.mark.parametrize(
    "command",
    [
        "prl reproduce --study",
        "prl train --zoo",
        "benchmarks.regress.history_figure --history",
    ],
)
def test_a_command_ends_with_one_line(tmp_path, command):
    path = written(tmp_path, "record", size=HUGE)
    outcome = subprocess.run(
        [sys.executable, "-m", *command.split(), str(path)],
        cwd=tmp_path,
        env=os.environ | {"PYTHONPATH": f"{ROOT / 'python'}:{ROOT}", "OPENBLAS_NUM_THREADS": "1"},
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (2 << 30, 2 << 30)),
        capture_output=True,
        text=True,
        check=False,
    )
    assert outcome.returncode == 2
    (line,) = outcome.stderr.splitlines()
    assert str(path) in line and "MiB" in line


def test_a_pipe_in_a_results_folder_is_not_waited_for(tmp_path):
    os.mkfifo(tmp_path / "run.json")
    assert "pipe" in refusal(lambda path: read_measurement(path, "train"), tmp_path / "run.json")
