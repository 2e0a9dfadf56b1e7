"""prl asks what state in a module means, and forks only after a harmless import."""

import re
from pathlib import Path

import pytest
from module_task import OPTION, SHORT, attempt, write_task
from program import run, train
from workloads import MPI, PROCESSES, THREADS, training_words

pytestmark = pytest.mark.preloaded("gymnasium")

SHARED = {
    "LEVELS": ("LEVELS = itertools.cycle(range(4))", "self.pay = next(LEVELS)", "pass"),
    "MAPPED": ("MAPPED = map(float, itertools.count())", "self.pay = next(MAPPED)", "pass"),
    "YIELDS": ("YIELDS = (level for level in [1, 2, 3] * 99)", "", "self.pay = next(YIELDS)"),
    "RNG": ("RNG = np.random.default_rng(0)", "self.pay = RNG.random()", "pass"),
    "draw": ("draw = random.Random(0).random", "", "self.pay = draw()"),
    "numpy.random": ("np.random.seed(0)", "self.pay = np.random.rand()", "pass"),
    "Env.count": ("", "Env.count += 1", "pass"),
    "Env.late": ("", "Env.late = getattr(Env, 'late', 0) + 1", "pass"),
    "FREE": ("FREE = list(range(999))", "self.pay = FREE.pop()", "pass"),
    "TOTALS": ("TOTALS = {}", "", "TOTALS['all'] = TOTALS.get('all', 0) + 1"),
    "VISITS": ("VISITS = np.zeros(3)", "", "VISITS[1] += 1"),
    "RETURNS": ("RETURNS = []", "", "RETURNS.append(1)"),
    "BY_NUMBER": ("BY_NUMBER = {}\natexit.register(len, BY_NUMBER)", "", "BY_NUMBER[len(BY_NUMBER)] = 1"),
    "deal": ("def deal(dealt=[]):\n    dealt.append(1)\n    return len(dealt)", "self.pay = deal()", "pass"),
    "USED": ("USED = [False] * 9", "self.pay = USED.index(False)\nUSED[self.pay] = True", "pass"),
    "OWNERS": ("OWNERS = {}", "self.pay = len(OWNERS)\nOWNERS[id(self)] = self", "pass"),
    "LIVING": ("import weakref\nLIVING = weakref.WeakSet()", "self.pay = len(LIVING)\nLIVING.add(self)", "pass"),
    "Env.is_first": ("", "self.pay = getattr(Env, 'is_first', True)\nEnv.is_first = False", "pass"),
    "Deck.__init__": ("class Deck:\n    def __init__(self, seen=[]):\n        seen.append(1)", "Deck()", "pass"),
    "Dice.__init__": (
        "def define():\n    class Dice:\n        def __init__(self, rng=random.Random(0)):\n"
        "            self.side = rng.random()\n    return Dice\nKINDS = [define()]",
        "",
        "self.pay = KINDS[0]().side",
    ),
    "SEEN": ("SEEN = []", "", "self.pay = len(SEEN)\nSEEN[:] = range(min(len(SEEN) + 1, 9))"),
    "POOL": ("class Pool: n = 0\nPOOL = Pool()\nPOOL.out = os.sys.stderr", "self.pay = POOL.n = POOL.n + 1", "pass"),
    "LINES": ("import io\nLINES = io.StringIO('1\\n2\\n3')", "self.pay = int(LINES.readline())", "pass"),
    "QUEUE": ("import queue\nQUEUE = queue.SimpleQueue()", "QUEUE.put(1)", "pass"),
    "LEFT": ("LEFT = dict.fromkeys(range(999))", "LEFT.popitem()", "pass"),
    "LARGE": ("LARGE = np.zeros(99999)", "self.pay = LARGE[7]\nLARGE[7] += 1", "pass"),
    "environ": ("", "self.pay = os.environ['NEXT'] = os.environ.get('NEXT', '') + '1'", "pass"),
    "compiled": ("LIBRARY = ctypes.CDLL(None)", "self.pay = LIBRARY.rand() % 100", "pass"),
}


@pytest.mark.parametrize("name", SHARED)
def test_shared_state_is_named_with_the_question(tmp_path: Path, name: str) -> None:
    write_task(tmp_path, *SHARED[name])
    outcome = attempt(tmp_path)
    assert outcome.status == 1 and name in outcome.errors and f"{OPTION} 1" in outcome.errors
    assert "Traceback" not in outcome.errors


@pytest.mark.parametrize("mode", [THREADS, PROCESSES, MPI, "--collect threads --workers 4"])
def test_every_mode_asks_about_a_change_in_a_step(tmp_path: Path, mode: str) -> None:
    write_task(tmp_path, *SHARED["RETURNS"])
    outcome = attempt(tmp_path, mode)
    assert outcome.status != 0 and "RETURNS" in outcome.errors


@pytest.mark.parametrize(("answer", "returns"), [(1, [0, 0, 0, 0]), (4, [0, 2, 4, 6])])
def test_each_answer_has_its_meaning(tmp_path: Path, answer: int, returns: list[int]) -> None:
    write_task(tmp_path, *SHARED["LEVELS"])
    record = train(tmp_path, SHORT, f"{OPTION} {answer} --final-episodes 4")
    assert record["final_evaluation"]["returns"] == returns


HARMLESS = {
    "cached function": ("load = functools.lru_cache(2)(lambda key: [key])", "load(0)", "load(random.random())"),
    "dictionary": ("KNOWN = {}", "KNOWN.setdefault('a', [1, 2])", "KNOWN.setdefault(random.random(), 1)"),
    "lazy list": ("ROWS = []", "ROWS or ROWS.extend(range(9))", "pass"),
    "lazy class": ("", "if not Env.count:\n    Env.count = 7", "pass"),
    "late list": ("ROWS = []", "", "ROWS or ROWS.extend(range(9))"),
    "memo": ("SQUARES = [0]", "", "SQUARES.extend(n * n for n in range(len(SQUARES), random.randrange(999)))"),
    "late number": ("", "", "Env.count = 7"),
    "late array": ("ROWS = np.zeros(4)", "", "ROWS[:] = 1"),
    "own logger": ("class Log:\n    n = 0\n    def info(self): self.n += 1\nLOG = Log()", "LOG.info()", "LOG.info()"),
    "unread registry": ("OWNERS = {}", "OWNERS[id(self)] = self", "pass"),
    "random level": ("KNOWN = {}", "KNOWN['a'] = 1\nself.pay = np.random.default_rng().random()", "pass"),
    "flag": ("", "", "Env.has_told = True"),
    "named cache": ("CACHE = []", "", "CACHE.append(1)"),
    "logger": ("LOG = logging.getLogger('task')", "LOG.addHandler(logging.NullHandler())", "LOG.error('ended')"),
    "registry": ("", "gymnasium.register(f'Own{id(self)}-v0', Env)\nwarnings.simplefilter('ignore')", "pass"),
    "own seed": ("np.random.seed(0)", "np.random.seed(0)\nself.pay = np.random.rand()", "pass"),
    "unseeded": ("RNG = np.random.default_rng()", "", "self.pay = RNG.random()"),
    "compiled": ("LIBRARY = ctypes.CDLL(None)", "self.pay = LIBRARY.abs(-3) + int.from_bytes(os.urandom(2))", "pass"),
    "ignored children": ("signal.signal(signal.SIGCHLD, signal.SIG_IGN)", "", "pass"),
    "exit handler": ("SCRATCH = tempfile.mkdtemp(dir='.')\natexit.register(shutil.rmtree, SCRATCH)", "", "pass"),
}


@pytest.mark.parametrize("name", HARMLESS)
def test_caches_and_loggers_are_no_reason_to_ask(tmp_path: Path, name: str) -> None:
    write_task(tmp_path, *HARMLESS[name])
    outcome = attempt(tmp_path, "--final-episodes 2")
    assert outcome.status == 0 and "Traceback" not in outcome.errors, outcome.errors


@pytest.mark.parametrize(("ended", "asks"), [("Env.count += 1", False), ("Env.count += 1\nself.pay = Env.count", True)])
def test_an_installed_package_is_judged_by_its_episodes(tmp_path: Path, ended: str, asks: bool) -> None:
    packages = tmp_path / "site-packages"
    packages.mkdir()
    write_task(packages, ended=ended)
    words = training_words(SHORT.replace("task.py", "task"))
    assert (run(words, tmp_path, environment={"PYTHONPATH": str(packages)}).status != 0) == asks


@pytest.mark.parametrize(
    ("source", "top", "made"),
    [
        ("RNG = random.Random(0)\ndraw = lambda: RNG.random()", "", "import dice"),
        ("draw = (lambda rng: lambda: rng.random())(random.Random(0))", "import dice", "pass"),
    ],
)
def test_a_librarys_seeded_generator_is_asked_about(tmp_path: Path, source: str, top: str, made: str) -> None:
    packages = tmp_path / "site-packages"
    packages.mkdir()
    (packages / "dice.py").write_text(f"import random\n{source}")
    write_task(tmp_path, top, made, "import dice\nself.pay = dice.draw()")
    outcome = run(training_words(SHORT), tmp_path, environment={"PYTHONPATH": str(packages)})
    assert outcome.status != 0 and OPTION in outcome.errors


@pytest.mark.parametrize(
    ("place", "places"),
    [("tempfile.mkdtemp(dir='.')", 5), ("uuid.uuid4()", 5), ("os.getpid()", 5), ("random.random()", 1)],
)
def test_what_an_import_makes_for_its_process_is_each_instances_own(tmp_path: Path, place: str, places: int) -> None:
    write_task(tmp_path, f"PLACE = {place}", "with open('places', 'a') as file:\n    print(PLACE, file=file)")
    train(tmp_path, SHORT, THREADS)
    assert len(set((tmp_path / "places").read_text().split())) == places


LOAD = "def load():\n    print('loading')\n    return np.ones(5_000_000)\n"


@pytest.mark.parametrize("mode", [THREADS, PROCESSES])
@pytest.mark.parametrize(
    ("top", "made"),
    [("DATA = load(), warnings.warn('!'), np.random.default_rng()", ""), ("load = functools.cache(load)", "load()")],
)
def test_data_is_loaded_once_for_all_workers_and_evaluations(tmp_path: Path, top: str, made: str, mode: str) -> None:
    write_task(tmp_path, LOAD + top, f"{made}\nprint('making')")
    outcome = attempt(tmp_path, mode, "--final-episodes 2")
    assert (outcome.output.count("loading"), outcome.output.count("making")) == (1, 1 + 4 + 2)


def test_a_constructor_that_changes_cached_data_is_asked_about(tmp_path: Path) -> None:
    write_task(tmp_path, LOAD + "load = functools.cache(load)", "load()[:] *= 2")
    assert "task.load" in attempt(tmp_path).errors


@pytest.mark.preloaded(None)  # a preloaded interpreter is no descendant of prl
def test_the_summary_counts_the_memory_of_the_instances(tmp_path: Path) -> None:
    write_task(tmp_path, LOAD, "self.data = load()")
    outcome = run(f"train {SHORT} --final-episodes 0".split(), tmp_path)
    assert 4 * 38 < int(re.findall(r"memory +(\d+) MiB", outcome.output)[0]) < 4 * 38 + 300


@pytest.mark.parametrize("mode", ["", PROCESSES, MPI])
def test_a_warning_of_python_is_printed_once(tmp_path: Path, mode: str) -> None:
    write_task(tmp_path, "", "warnings.warn('old' + 'fashioned')")
    assert attempt(tmp_path, mode, "--final-episodes 2").errors.count("oldfashioned") == 1


def test_a_warning_about_the_import_reaches_the_record(tmp_path: Path) -> None:
    write_task(tmp_path, "SCALE = random.random()")
    assert any("importing" in warning for warning in train(tmp_path, SHORT)["warnings"])


def test_a_later_process_that_fails_at_its_first_reset_names_the_option(tmp_path: Path) -> None:
    write_task(tmp_path, "", "self.reset = lambda seed, reset=self.reset: (seed and os.mkdir('taken')) or reset()")
    outcome = attempt(tmp_path)
    assert "FileExistsError" in outcome.errors and OPTION in outcome.errors


def test_a_name_that_the_seed_repeats_is_explained(tmp_path: Path) -> None:
    write_task(tmp_path, "", "os.mkdir(str(random.random()))")
    train(tmp_path, SHORT)
    assert "seeds" in attempt(tmp_path).errors


@pytest.mark.preloaded(None)
@pytest.mark.parametrize("method", ["forkserver", "spawn"])
def test_a_modules_own_processes_know_what_it_registers(tmp_path: Path, method: str) -> None:
    factory = f"gymnasium.vector.AsyncVectorEnv([lambda: gymnasium.make('Own-v0')] * num_envs, context={method!r})"
    write_task(tmp_path, f"gymnasium.register('Own-v0', lambda: Env())\nmake = lambda num_envs: {factory}")
    train(tmp_path, SHORT.replace(":Env", ":make"), "--envs 2")


def test_vector_members_without_shared_memory_play_the_same_evaluation(tmp_path: Path) -> None:
    (tmp_path / "task.py").write_text(
        "import gymnasium\n"
        "def Env(num_envs, shared):\n"
        "    members = [lambda: gymnasium.make('CartPole-v1')] * num_envs\n"
        "    return gymnasium.vector.AsyncVectorEnv(members, shared_memory=shared, context='fork')\n"
    )
    records = [train(tmp_path, SHORT, f"--env-arg shared={shared} --final-episodes 40") for shared in (True, False)]
    assert records[0]["final_evaluation"]["returns"] == records[1]["final_evaluation"]["returns"]
