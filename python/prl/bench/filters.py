"""Which benchmarks a filter selects, and which names come nearest when it selects none."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from difflib import SequenceMatcher

from prl.bench.parts import rows as parts
from prl.bench.programs import Benchmark
from prl.bench.results import short_name
from prl.launcher import BenchmarkError
from prl.modes import flags_and_benchmarks

_SUGGESTIONS = 8
# Published methods that are an algorithm in a parallel mode here. Their rows also answer to the method's name.
_METHODS = {
    "impala": r"^vtrace(?=/round/[a-z]+_free/|/update/)",
    "a3c": r"^a2c(?=/round/[a-z]+_hogwild_free/)",
    "apex": r"^dqn(?=/round/[a-z]+_free/|/update/apex/)",
}
_MODE_WORDS = {
    "async(hronous)?|free-running": "free",
    "all-reduce": "(?:split|all_reduce)",
    "MPI": "mpi",
    "GPU": "gpu",
}
_COSTLY = r"/(?:HalfCheetah-v5|busy:\w+)"
# The endings of the rows that have the sizes for which people use a GPU, and what the picture calls them.
LARGE_SIZES = {
    "hidden:256x256": "256x256, batch 256",
    "cnn:Pong-v5": "CNN on Pong",
    "environments:4096": "4,096 environments",
}
LARGE = rf"/(?:{'|'.join(LARGE_SIZES)})"
_CPU_MODE = (
    r"(?:threads|processes|mpi)(?:_agents_shared|_model_experience|_rollouts(?=/workers:\d+/busy))?|mpi_agents_server"
)
_MAIN_MODE = rf"(?:{_CPU_MODE})/workers:2|gpu(?:_learner|_agents_shared|_model_shared)?/workers:1|auto(?:_rollouts)?"
_ANY_WORKERS = re.compile(rf"(?P<stem>[^/]+/round/(?:{_CPU_MODE})/workers:(\d+)(?:{_COSTLY})?)(?:/environments:\d+)?")
# The rows of the manual's two pictures on every machine, by the word that selects them.
PICTURES = {
    "five-modes": rf"^[^/]+/round/(?:{_MAIN_MODE})(?:{_COSTLY}|{LARGE})?$",
    "variants": rf"^[^/]+/round/(?!(?:{_MAIN_MODE})$|serial(?:_[a-z]+)?/)\w+/workers:[12](?:/ranks:3)?$",
}


def _with_most_workers(names: Iterable[str]) -> set[str]:
    """The rows of the five modes that have a worker for each core, which is where the program's rows end."""
    matches = [match for match in map(_ANY_WORKERS.fullmatch, sorted(names)) if match]
    # PPO has rows with four workers on any machine.
    most = max((int(match[2]) for match in matches if not match[0].startswith("ppo/")), default=2)
    # A row whose workers share their environments evenly sorts after the row that it replaces.
    by_stem = {match["stem"]: match[0] for match in matches if int(match[2]) == most}
    return set(by_stem.values())


def names_in_picture(names: Sequence[str], picture: str) -> set[str]:
    """The short names that one of PICTURES shows."""
    shown = set(filter(re.compile(PICTURES[picture]).search, names))
    if picture == "five-modes":
        shown |= _with_most_workers(names)
    return shown


def _in_benchmark_words(pattern: str) -> str:
    """The pattern, with the modes' names and their flags' words spelled as the benchmarks' names spell them."""
    variants = {name: benchmark for name, (_, benchmark) in flags_and_benchmarks().items() if " " in name}
    for name in sorted(variants, key=len, reverse=True):
        rows = variants[name].removeprefix("ppo/round/")  # for every algorithm
        pattern = re.sub(name.replace(" ", "[ -]"), f"(?:{rows}(?:/|$))" if rows else name, pattern, flags=re.I)
    for word, spelling in _MODE_WORDS.items():
        pattern = re.sub(word, spelling, pattern)
    return pattern


def _names(row: Benchmark, pattern: str, with_clock: bool) -> list[str]:
    names = [short_name(row.name)]
    if with_clock:
        names.append(f"{row.name}/manual_time" if row.ranks else row.name)
    for method, algorithm in _METHODS.items():
        if method in pattern:
            names += [re.sub(algorithm, method, name) for name in names]
    return names


def _search(rows: Sequence[Benchmark], pattern: str, with_clock: bool) -> list[Benchmark]:
    regex = re.compile(pattern)
    return [row for row in rows if any(map(regex.search, _names(row, pattern, with_clock)))]


def matching(rows: Sequence[Benchmark], pattern: str) -> list[Benchmark]:
    """The rows that the filter selects. `all` selects everything, and a leading minus excludes.

    Raises BenchmarkError if the filter is no regular expression.
    """
    if pattern == "all":
        return list(rows)
    if pattern.startswith("-"):
        excluded = set(matching(rows, pattern[1:]))
        return [row for row in rows if row not in excluded]
    if pattern == parts.FILTER:
        names = parts.all_names()
        return [row for row in rows if short_name(row.name) in names]
    if pattern in PICTURES:
        shown = names_in_picture([short_name(row.name) for row in rows], pattern)
        return [row for row in rows if short_name(row.name) in shown]
    spelled = re.sub(r"(?i)impala|a3c|ape-?x", lambda method: method[0].lower().replace("-", ""), pattern)
    spelled = _in_benchmark_words(spelled)
    # MPI rows have /iterations:N in their names only under mpirun.
    without_iterations = re.sub(r"(?<=\w)/iterations:\d+", "", spelled)
    try:
        found = _search(rows, without_iterations, with_clock="_time" in spelled)
        return found or _search(rows, spelled, with_clock=True)
    except re.error as error:
        raise BenchmarkError(f"--filter '{pattern}' is no regular expression: {error}") from error


def _words(text: str) -> list[str]:
    return re.findall(r"[a-z0-9]+", text.lower())


def nearest_names(rows: Sequence[Benchmark], pattern: str) -> list[str]:
    """The few names whose words are most like the pattern's, in the order of `rows`. Shorter names win a tie."""
    words_by_name = {name: _words(name) for name in (short_name(row.name) for row in rows)}
    vocabulary = set().union(*words_by_name.values())
    scores = dict.fromkeys(words_by_name, 0.0)
    for typed in _words(pattern):
        likeness = {word: SequenceMatcher(None, typed, word).ratio() for word in vocabulary}
        for name, words in words_by_name.items():
            scores[name] += max(likeness[word] for word in words)
    best = sorted(scores, key=lambda name: (-scores[name], len(name)))[:_SUGGESTIONS]
    return [name for name in scores if name in best]


def select(rows: Sequence[Benchmark], pattern: str) -> list[Benchmark]:
    """As `matching`, but raises BenchmarkError, which suggests the nearest names, where nothing matches."""
    chosen = matching(rows, pattern)
    if not chosen:
        names = "\n  ".join(nearest_names(rows, pattern))
        raise BenchmarkError(f"--filter '{pattern}' matches none of the benchmarks. The nearest names are:\n  {names}")
    return chosen
