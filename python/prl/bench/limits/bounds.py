"""The least time that an iteration of a benchmark can take on this machine: its work divided by measured rates.

The programs say what work their subject cannot do without (benchmarks/micro/support/required_work.hpp), from the presets' own shapes.
What a core may do at the same time overlaps at best, so the longest of it counts; what has to wait for something is
added:

  bound = max(flops / rate, bytes in order / rate, cache lines / rate, bytes from other workers / rate, overlapped waiting)
          + hand-overs + waiting for environments

A share of the limit is bound / time. It is below 1 by what the bound leaves out, which RULES says for each family.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from prl.bench.limits.rates import Rates
from prl.bench.results import short_name, wall_seconds

Result = Mapping[str, Any]


def _work(result: Result, part: str) -> float:
    return float(result.get(f"work_{part}", 0.0))


def _in_order_seconds(result: Result, rates: Rates, cores: int) -> float:
    """Bytes are written where as many were read, at best while the others are read."""
    span, read, written = (_work(result, part) for part in ("span_bytes", "read_bytes", "written_bytes"))
    changing = written / rates.changed_bytes(span, cores) if written else 0.0
    return max(changing, read / rates.read_bytes(span, cores) if read else 0.0)


def required(result: Result, rates: Rates) -> float:
    cores = max(1, round(_work(result, "cores")))
    by_mpi = "/mpi" in str(result["name"])
    flops, lines, crossing = (_work(result, part) for part in ("flops", "random_lines", "crossing_bytes"))
    overlapping = [_in_order_seconds(result, rates, cores), _work(result, "overlapped_waiting_seconds")]
    if flops:
        overlapping.append(flops / rates.flops(cores))
    if lines:
        overlapping.append(lines / rates.random_lines(_work(result, "span_bytes"), cores))
    if crossing:
        overlapping.append(crossing / rates.crossing_bytes(by_mpi))
    hand_overs = _work(result, "hand_overs")
    waiting = hand_overs * rates.hand_over_seconds(by_mpi) if hand_overs else 0.0
    return max(overlapping) + waiting + _work(result, "waiting_seconds")


def sent_anew(result: Result, rates: Rates) -> float:
    return max(required(result, rates), _work(result, "crossing_bytes") / rates.new_message_bytes())


def stepped(result: Result, rates: Rates) -> float:
    name = short_name(str(result["name"]))
    _, _, environment, scalar, *_ = name.split("/")
    sharing = re.search(r"/threads:(\d+)$", name)
    threads = int(sharing[1]) if sharing else 1
    # A register holds half as many doubles.
    rate = threads * rates.steps(environment, threads) / (2 if scalar == "double" else 1)
    return wall_seconds(result) * float(result["steps/s"]) / rate


@dataclass(frozen=True)
class Rule:
    family: str  # regular expression for how names begin
    reason: str  # for the bound
    seconds: Callable[[Result, Rates], float] | None  # None: the machine's rates give no bound


# The first that fits counts.
RULES = (
    Rule(
        "environment/",
        "the dynamics alone in a vectorised loop; rewards, ends, resets and observations come on top",
        stepped,
    ),
    Rule(
        "policy/forward/",
        "two flops a weight and row by multiply-adds from registers, or all weights read once; activations come on top",
        required,
    ),
    Rule("team/|plain_ppo/|[^/]+/step_cost/", "it is compared with the rows beside it", None),
    Rule(
        r"(?!agreement/|tabular/)[^/]+/update/",
        "flops of forward and backward pass by multiply-adds from registers; targets, loss and optimiser come on top",
        required,
    ),
    Rule("gpu/|[^/]+/round/gpu", "`make limits` measures no GPU", None),
    Rule(
        "(?!ppo/)[^/]+/round/|ppo/round/(auto|.*/HalfCheetah|.*/preset:|.*/environments:4096)",
        "its parts have rows with limits of their own",
        None,
    ),
    Rule(
        "ppo/(round|end_to_end|busy_neighbour)/",
        "flops of acting and learning by multiply-adds from registers, and the steps' own waiting; moving data is on top",
        required,
    ),
    Rule("returns/", "columns read or written once; that a step needs the next one's result comes on top", required),
    Rule("step/", "parameters, gradient and averages read and written once; the arithmetic comes on top", required),
    Rule(
        "server/",
        "both vectors read and written once, or what crosses between ranks; locks and the other core's caches come on top",
        required,
    ),
    Rule(
        r"tabular/(gossip|server|experience|gradients)(_free)?/",
        "two cache lines an update, anywhere in the table, or the bytes that cross, and a hand-over for each wait; drawing "
        "transitions and mixing tables come on top",
        required,
    ),
    Rule("tabular/", "two cache lines an update, anywhere in the table; drawing transitions comes on top", required),
    Rule(
        "replay/",
        "a transition's bytes in order, or a cache line for each that is drawn; the tree's inner nodes come on top",
        required,
    ),
    Rule("codecs/", "floats read once and bytes written once, or the reverse; the arithmetic comes on top", required),
    Rule(
        "agreement/",
        "gradients and sums written and read once in shared memory, or 2 S (P - 1) bytes by messages, and two hand-overs",
        required,
    ),
    Rule("collection/rollouts/", "flops of acting by multiply-adds from registers; the steps come on top", required),
    Rule(
        "collection/weights/new/mpi/",
        "the MPI library's own time for bytes that the sender has just written; reading them comes on top",
        sent_anew,
    ),
    Rule(
        "collection/",
        "weights read once, or the MPI library's own time where they are a message, and a hand-over each way; that "
        "another core has just written them comes on top",
        required,
    ),
    Rule("meeting/", "a member's bytes by messages, and in rounds a hand-over; averaging comes on top", required),
    Rule(
        "schedule/",
        "parameters copied once, or bytes from the other worker's caches and a hand-over each way; writing is on top",
        required,
    ),
    Rule("transport/", "bytes copied from the other worker's caches once, and a hand-over each way", required),
    Rule("image/replay/", "the bytes of distinct frames; hashing and comparing come on top", required),
    Rule("image/", "flops of convolutions and dense layers by multiply-adds from registers", required),
    Rule("product/", "flops by multiply-adds from registers; reading the operands comes on top", required),
    Rule("simulator/", "another library's physics; `make compare` holds MuJoCo against a bare mj_step loop", None),
)


def rule_of(name: str) -> Rule | None:
    return next((rule for rule in RULES if re.match(rule.family, name)), None)


def share_of_limit(result: Result, rates: Rates) -> float | None:
    """Of one of Google Benchmark's results; None where there is none. Raises BenchmarkError."""
    rule = rule_of(short_name(str(result["name"])))
    if rule is None or rule.seconds is None or result.get("error_occurred"):
        return None
    least_seconds = rule.seconds(result, rates)
    # A row that declares no work has no limit.
    return least_seconds / wall_seconds(result) if least_seconds > 0 else None
