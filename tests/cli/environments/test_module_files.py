"""prl keeps an environment's logs whole, and saves what a later start of the environment would erase."""

import contextlib
import sqlite3
from pathlib import Path

import pytest
from module_task import OPTION, SHORT, attempt, write_task
from program import read_json, run, train
from workloads import PROCESSES, training_words

pytestmark = pytest.mark.preloaded("gymnasium")

EPISODES = 40
EVALUATE = ["evaluate", "p", "--env", "py:task.py:Env", "--episodes", "2"]
APPEND = "with open('log', 'a') as file:\n    print('episode', file=file)"
LOGS = {
    "appended": ("LOG = open('log', 'a')", "", "print('episode', 9000 * 'x', file=LOG)"),
    "logging": ("logging.basicConfig(filename='log', filemode='w')", "", "logging.error('episode')"),
    "constructor": ("", "logging.basicConfig(filename='log', filemode='w')", "logging.error('episode')"),
    "header": ("open('log', 'w').close()", "", APPEND),
    "delayed": (
        "logging.root.addHandler(logging.FileHandler('log', 'w', delay=True))",
        "",
        "logging.error('episode')",
    ),
    "truncated": ("LOG = open('log', 'a')\nLOG.truncate(0)", "", "print('episode', file=LOG)"),
    "moved": (
        "os.path.exists('log') and os.replace('log', 'log.old')\nLOG = open('log', 'w')",
        "",
        "print('episode', file=LOG)",
    ),
    "program": (
        "from subprocess import PIPE, Popen",
        "self.log = open('log', 'w')\nself.cat = Popen('cat', stdin=PIPE, stdout=self.log)\n"
        "self.close = self.cat.communicate",
        "self.cat.stdin.write(b'episode\\n')",
    ),
    "first reset": (
        "",
        "self.reset = lambda **_: hasattr(self, 'log') or setattr(self, 'log', open('log', 'w'))\n"
        "self.reset = lambda begin=self.reset, **_: (begin(), Env.reset(self))[1]",
        "print('episode', file=self.log)",
    ),
    "removed": ("os.path.exists('log') and os.remove('log')\nLOG = open('log', 'a')", "", "print('episode', file=LOG)"),
}


@pytest.mark.parametrize("options", ["", f"{OPTION} 4", PROCESSES])
@pytest.mark.parametrize("name", LOGS)
def test_a_log_keeps_all_lines_of_training_and_evaluation(tmp_path: Path, name: str, options: str) -> None:
    write_task(tmp_path, *LOGS[name])
    train(tmp_path, SHORT, options, "--final-episodes 2 --evaluation-envs 2")
    lines = (tmp_path / "log").read_text().splitlines()
    assert len(lines) == EPISODES + 2 and len(set(lines)) == 1
    assert not list(tmp_path.glob("log.*"))


@pytest.mark.parametrize(
    ("task", "options"),
    [
        (LOGS["logging"], ""),
        (("", "self.log = open('log', 'w')", "print('episode', file=self.log)"), ""),
        (("print(uuid.uuid4(), file=open('log', 'w'))", "", APPEND), f"{OPTION} 4"),
    ],
)
def test_a_later_evaluation_keeps_the_log_too(tmp_path: Path, task: tuple[str, ...], options: str) -> None:
    write_task(tmp_path, *task)
    train(tmp_path, SHORT, options, "--save-policy p")
    assert run(EVALUATE, tmp_path).status == 0
    assert (tmp_path / "log").read_text().count("episode") == EPISODES + 2


@pytest.mark.parametrize("name", ["logging", "constructor", "header", "removed"])
def test_a_resumed_run_continues_the_log(tmp_path: Path, name: str) -> None:
    write_task(tmp_path, *LOGS[name])
    train(tmp_path, SHORT, "--rounds 2 --stop-after 1 --checkpoint c")
    assert run(["train", "--env", "py:task.py:Env", "--resume", "c"], tmp_path).status == 0
    assert (tmp_path / "log").read_text().count("episode") == 2 * EPISODES


@pytest.mark.parametrize("is_later_command", [False, True])
def test_what_a_constructor_empties_and_closes_stays_beside_the_file(tmp_path: Path, is_later_command: bool) -> None:
    header = "with open('log', 'w') as file:\n    print('# run', 'header', sep=os.linesep, file=file)"
    write_task(tmp_path, "", header, APPEND)
    train_and_evaluate(tmp_path, is_later_command)
    (kept,) = tmp_path.glob("log.*")
    assert kept.read_text().count("episode") == EPISODES
    assert (tmp_path / "log").read_text().count("episode") == 2


EMPTIED = {
    "shell in the import": ("os.system(': > log')\nos.getpid()", "", APPEND),
    "shell in the constructor": ("", "os.system('rm -f log')", APPEND),
    "compiled code": ("LIBRARY = ctypes.CDLL(None)", "LIBRARY.truncate(b'log', 0)", APPEND),
    "reset": (
        "def begin(reset):\n    os.truncate('log', 0)\n    return reset",
        "self.reset = lambda **_: vars(self).pop('reset') and begin(self.reset)()\nopen('log', 'a').close()",
        APPEND,
    ),
}


def train_and_evaluate(folder: Path, is_later_command: bool, options: str = "") -> None:
    train(folder, SHORT, options, "--save-policy p --final-episodes", "0" if is_later_command else "2")
    if is_later_command:
        assert run(EVALUATE, folder).status == 0


@pytest.mark.parametrize("is_later_command", [False, True])
@pytest.mark.parametrize("name", EMPTIED)
def test_a_log_stays_beside_its_file_whatever_empties_it(tmp_path: Path, name: str, is_later_command: bool) -> None:
    write_task(tmp_path, *EMPTIED[name])
    train_and_evaluate(tmp_path, is_later_command)
    (kept,) = tmp_path.glob("log.*")
    assert kept.read_text().count("episode") == EPISODES


@pytest.mark.parametrize(("is_later_command", "journal"), [(False, "wal"), (True, "delete")])
def test_a_dropped_table_stays_beside_its_database(tmp_path: Path, is_later_command: bool, journal: str) -> None:
    script = f"pragma journal_mode = {journal}; drop table if exists t; create table t (n)"
    top = f"import sqlite3\nDB = sqlite3.connect('rows', isolation_level=None)\nDB.executescript({script!r})"
    write_task(tmp_path, top, "", "DB.execute('insert into t values (1)')")
    train_and_evaluate(tmp_path, is_later_command)
    (kept,) = tmp_path.glob("rows.*.old")
    with contextlib.closing(sqlite3.connect(kept)) as database:
        assert database.execute("select count(*) from t").fetchone() == (EPISODES,)


def test_what_close_writes_survives_an_evaluation(tmp_path: Path) -> None:
    made = "self.rows = []\nself.close = lambda: open('rows.csv', 'w').writelines(self.rows)"
    write_task(tmp_path, "", made, "self.rows.append('episode\\n')")
    train_and_evaluate(tmp_path, False, "--envs 1 --evaluation-envs 1")
    assert [file.read_text().count("episode") for file in sorted(tmp_path.glob("rows*"))] == [2, EPISODES]


def test_a_librarys_log_gets_its_header_once(tmp_path: Path) -> None:
    packages = tmp_path / "site-packages"
    packages.mkdir()
    (packages / "monitor.py").write_text("def start():\n    return open('monitor.csv', 'wt')")
    made = "self.log = monitor.start()\nprint(f'#{os.getpid():09}', 'r,l', sep=os.linesep, file=self.log)"
    write_task(tmp_path, "import monitor", made, "print('1,2', file=self.log)")
    words = training_words(SHORT, "--final-episodes 2")
    assert run(words, tmp_path, environment={"PYTHONPATH": str(packages)}).status == 0
    assert (tmp_path / "monitor.csv").read_text().split()[1:] == ["r,l"] + ["1,2"] * (EPISODES + 2)


@pytest.mark.parametrize(
    ("name", "count"),
    [("levels", "int(os.popen('wc -l < levels').read())"), ("levels.csv", "len([*open('levels.csv')])")],
)
def test_an_evaluation_reads_a_list_that_was_cut_short(tmp_path: Path, name: str, count: str) -> None:
    top = "with open({!r}, 'w') as file:\n    file.write({} * 'level\\n')"
    write_task(tmp_path, top.format(name, 5), f"self.pay = {count}")
    train(tmp_path, SHORT, "--save-policy p")
    write_task(tmp_path, top.format(name, 3), f"self.pay = {count}")
    assert run([*EVALUATE, "--record", "e.json"], tmp_path).status == 0
    assert read_json(tmp_path / "e.json")["returns"] == [6, 6]


def test_scratch_space_of_varying_size_is_not_copied(tmp_path: Path) -> None:
    write = "with open('scratch', 'w') as file:\n    print({}, 0, sep=os.linesep, file=file)"
    write_task(tmp_path, "", write.format(1), write.format(10**9))
    train_and_evaluate(tmp_path, False, "--evaluation-envs 1")
    assert not list(tmp_path.glob("scratch.*"))


@pytest.mark.parametrize("read", ["open('level').read()", "np.loadtxt('level')"])
def test_a_shared_file_that_is_written_and_read_is_asked_about(tmp_path: Path, read: str) -> None:
    ended = f"print(1, file=KEPT, flush=True)\ntry:\n    {read}\nexcept Exception:\n    pass"
    write_task(tmp_path, "KEPT = open('level', 'w')", "", ended)
    outcome = attempt(tmp_path)
    assert outcome.status != 0 and "level" in outcome.errors and "Traceback" not in outcome.errors
    write_task(tmp_path, "KEPT = open('level', 'a')", "", ended)
    assert attempt(tmp_path).status == 0


def test_close_may_read_the_log(tmp_path: Path) -> None:
    write_task(
        tmp_path, "LOG = open('log', 'w')", "self.close = lambda: print(open('log').read())", "LOG.write('!\\n')"
    )
    assert attempt(tmp_path).output.count("!") >= EPISODES


def test_a_file_of_progress_is_overwritten_after_a_seek(tmp_path: Path) -> None:
    write_task(tmp_path, "STATE = open('state', 'w')", "", "STATE.seek(0)\nprint('busy', file=STATE, flush=True)")
    train(tmp_path, SHORT)
    assert (tmp_path / "state").read_text() == "busy\n"


def test_an_import_reads_what_it_has_just_written(tmp_path: Path) -> None:
    top = "with open('setting', 'w') as file:\n    file.write('{}')\nPAY = int(open('setting').read())"
    write_task(tmp_path, top.format(1), "self.pay = PAY")
    train(tmp_path, SHORT, f"{OPTION} 4 --save-policy p")
    write_task(tmp_path, top.format(7), "self.pay = PAY")
    assert run([*EVALUATE, "--record", "e.json"], tmp_path).status == 0
    assert read_json(tmp_path / "e.json")["returns"] == [14, 14]


@pytest.mark.parametrize("place", ["top", "made"])
def test_an_evaluation_reads_its_own_setting_from_a_file_that_stays_open(tmp_path: Path, place: str) -> None:
    def write_with(pay: int) -> None:
        code = f"KEPT = os.kept = open('setting', 'w')\nprint({pay}, {pay}, sep=os.linesep, file=KEPT, flush=True)"
        write_task(tmp_path, **{place: code}, ended="self.pay = sum(map(int, open('setting')))")

    write_with(1)
    train(tmp_path, SHORT, "--save-policy p")
    write_with(7)
    assert run([*EVALUATE, "--record", "e.json"], tmp_path).status == 0
    assert read_json(tmp_path / "e.json")["returns"] == [1 + 7 + 7] * 2
    (kept,) = tmp_path.glob("setting.*")
    assert kept.read_text().split() == ["1", "1"]


@pytest.mark.parametrize(("name", "lines_in_files"), [("run.log", [EPISODES + 2]), ("rows", [2, EPISODES])])
@pytest.mark.parametrize("end", ["os.linesep", "''"])
def test_no_line_is_lost_if_each_start_writes_another_header(
    tmp_path: Path, name: str, lines_in_files: list[int], end: str
) -> None:
    top = f"LOG = open({name!r}, 'w')\nLOG.write(uuid.uuid4().hex[:8] + {end})"
    write_task(tmp_path, top, "", f"LOG.write('!' + {end})")
    train(tmp_path, SHORT, "--save-policy p")
    assert run(EVALUATE, tmp_path).status == 0
    assert [file.read_text().count("!") for file in sorted(tmp_path.glob(f"{name}*"))] == lines_in_files


def test_an_import_may_clear_a_stale_lock_and_renew_its_scratch_folder(tmp_path: Path) -> None:
    renew = "shutil.rmtree('scratch', ignore_errors=True)\nos.makedirs('scratch')\nopen('scratch/ready', 'x').close()"
    write_task(tmp_path, f"os.path.exists('lock') and os.remove('lock')\n{renew}", "assert not os.path.exists('lock')")
    train(tmp_path, SHORT, "--final-episodes 2 --save-policy p")
    (tmp_path / "lock").write_text("1\n")
    assert run(EVALUATE, tmp_path).status == 0


def test_what_another_program_changes_during_a_start_stays_changed(tmp_path: Path) -> None:
    write_task(tmp_path)
    train(tmp_path, SHORT, "--save-policy p")
    (tmp_path / "notes").write_text("one\ntwo\nthree\n")
    (tmp_path / "private").write_text("one\ntwo\n")
    write_task(tmp_path, "", "os.system('echo one > notes; rm -f private')")
    assert run(EVALUATE, tmp_path).status == 0
    assert (tmp_path / "notes").read_text() == "one\n"
    assert not list(tmp_path.glob("private*"))


def test_a_log_that_an_instance_leaves_open_is_written(tmp_path: Path) -> None:
    write_task(tmp_path, "", "Env.log = open(f'{os.getpid()}.rows', 'w')", "Env.log.write('.')")
    train(tmp_path, SHORT)
    assert sum(len(file.read_text()) for file in tmp_path.glob("*.rows")) == EPISODES
