"""The page of results. A section has a question, an answer from the samples, and a table or a figure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import pairwise, product
from typing import TypeVar

from plots.render.blocks import Block, Heading, Paragraph, Row, Table, figures_table
from plots.render.formats import NOTHING, hundredths_with_interval, number, percent, rate_text

from benchmarks.parts import figures, rows
from benchmarks.parts.samples import Samples
from benchmarks.parts.trainings import TRAININGS
from prl.statistics import Estimate

Key = TypeVar("Key")


class NotMeasuredError(Exception):
    """A section lacks the rows that its answer needs."""


def _measured(estimates: Mapping[Key, Estimate | None]) -> dict[Key, Estimate]:
    return {key: estimate for key, estimate in estimates.items() if estimate}


def _known(estimates: Mapping[Key, Estimate | None]) -> dict[Key, Estimate]:
    if not _measured(estimates):
        raise NotMeasuredError
    return _measured(estimates)


def _listed(items: Iterable[str]) -> str:
    *first, last = items
    return f"{', '.join(first)} and {last}" if first else last


def _span(ratios: Mapping[Key, Estimate]) -> str:
    values = [ratio.value for ratio in ratios.values()]
    least, most = number(min(values), 2), number(max(values), 2)
    return f"about {least}" if least == most else f"{least} to {most}"


def _where_no_lead(library: str, leads: Mapping[str, Estimate], than: str = "") -> str:
    """Says where the library wins, and where an interval of prl's lead includes 1."""
    wins = [work for work, lead in leads.items() if lead.high < 1]
    undecided = [work for work, lead in leads.items() if work not in wins and not lead.low > 1]
    text = f" {library} is faster{than} for {_listed(wins)}." if wins else ""
    if than and undecided:
        text += f" For {_listed(undecided)}, the interval does not show whether {library} is faster{than}."
    elif len(undecided) == len(leads):
        text += f" The intervals show no lead over {library} anywhere."
    elif undecided:
        text += f" The intervals show no lead over {library} for {_listed(undecided)}."
    return text


def _ratio(estimate: Estimate | None) -> str:
    return hundredths_with_interval(estimate) if estimate else NOTHING


def _scaled(estimate: Estimate | None, factor: float) -> str:
    return number(estimate.value * factor) if estimate else NOTHING


def _table(name: str, title: str, columns: Sequence[str], lines: Iterable[Sequence[str]], texts: int = 1) -> Table:
    return figures_table(f"parts.{name}", title, columns, [Row(tuple(line)) for line in lines], texts)


def _does_whole_job(samples: Samples) -> bool:
    """False for the samples of earlier releases, whose rows neither wrote new input nor read their result."""
    return bool(samples.seconds(rows.WRITE_AND_READ_MEGABYTE))


def _messages(samples: Samples) -> list[Block]:
    microseconds = {}
    gigabytes = {}
    for mode in rows.TRANSPORTS:
        trips = {size: samples.seconds(rows.message("round_trip", mode, size)) for size in rows.ROUND_TRIP_BYTES}
        streams = {size: samples.rate(rows.message("stream", mode, size)) for size in rows.STREAM_BYTES}
        if _measured(trips) and _measured(streams):
            microseconds[mode] = {float(size): trip.scaled(1e6 / 2) for size, trip in _measured(trips).items()}
            gigabytes[mode] = {float(size): rate.scaled(1e-9) for size, rate in _measured(streams).items()}
    if not microseconds:
        raise NotMeasuredError
    latencies = [f"{number(own[min(own)].value, 2)} µs with {mode}" for mode, own in microseconds.items()]
    peaks = [number(max(rate.value for rate in own.values()), 2) for own in gigabytes.values()]
    answer = f"The smallest message takes {_listed(latencies)}. At their best sizes, they move {_listed(peaks)} GB/s."
    threads, ranks = (rows.message("round_trip", mode, min(rows.ROUND_TRIP_BYTES)) for mode in ("threads", "MPI"))
    if lead := samples.speedup(threads, ranks):
        answer += (
            " These are medians of separate launches, whose cores can lie near or far apart, so do not divide them. "
            f"Within one pass, threads send the smallest message {_ratio(lead)} times as fast as MPI."
        )
    if local := samples.seconds(rows.WRITE_AND_READ_MEGABYTE):
        answer += (
            " The sender writes each message anew and the receiver reads all of it, which the OSU benchmarks omit by "
            f"default. On one core, that alone takes {_scaled(local, 1e6)} µs for 1 MiB."
        )
    answer += " 'MPI' is prl's transport over MPI, with buffers in ordinary pages, and not the bare library."
    return [Paragraph(answer), figures.messages_figure(microseconds, gigabytes)]


def _all_reduce(samples: Samples) -> list[Block]:
    library = {gradient: rows.all_reduce(rows.LIBRARY_ALL_REDUCE, gradient) for gradient in rows.GRADIENTS}
    speedups = {
        (kind, gradient): samples.speedup(rows.all_reduce(kind, gradient), library[gradient])
        for kind, gradient in product(rows.ALL_REDUCES, rows.GRADIENTS)
    }
    shared = _known({gradient: speedups["mpi_shared_memory", gradient] for gradient in rows.GRADIENTS})
    direct = _known({size: speedups["mpi", gradient] for gradient, size in rows.GRADIENTS.items()})
    answer = f"Ranks sum {_span(shared)} times as fast as `MPI_Allreduce` in shared memory, and {_span(direct)} times"
    answer += " as fast with prl's direct messages."
    answer += _where_no_lead("`MPI_Allreduce`", direct, " than those messages")
    limit = (
        "prl's rows also copy the sum into the parameters and compute its norm, for which its messages need a second, "
        "tiny collective. They sum in a fixed order. MPI promises no order, which matters only with more than two "
        "ranks."
    )
    columns = [f"{size} ({_scaled(samples.seconds(library[key]), 1e6)} µs)" for key, size in rows.GRADIENTS.items()]
    lines = [
        (label, *(_ratio(speedups[kind, gradient]) for gradient in rows.GRADIENTS))
        for kind, label in rows.ALL_REDUCES.items()
    ]
    title = (
        "Speedup of two workers' all-reduce over `MPI_Allreduce`, whose time is in the heading. A CNN has the last size"
    )
    local = _measured({size: samples.seconds(rows.write_and_read(key)) for key, size in rows.GRADIENTS.items()})
    if local:
        costs = _listed(f"{_scaled(seconds, 1e6)} µs for {size}" for size, seconds in local.items())
        answer += " In every row, each worker writes a new float32 gradient and reads the whole sum."
        answer += f" That alone takes {costs}."
    return [Paragraph(answer), _table("all_reduce", title, ("all-reduce", *columns), lines), Paragraph(limit)]


def break_even(speedups: Mapping[float, Estimate]) -> float | None:
    """The cost from which the speedup stays above 1, interpolated on a logarithmic axis, or None if it never does."""
    costs = sorted(speedups)
    if speedups[costs[-1]].value <= 1:
        return None
    for cheaper, dearer in reversed(list(pairwise(costs))):
        below = speedups[cheaper].value
        if below <= 1:
            fraction = (1 - below) / (speedups[dearer].value - below)
            return float(cheaper * (dearer / cheaper) ** fraction)
    return costs[0]


def _step_costs(samples: Samples) -> list[Block]:
    curves = {}
    clauses = []
    always = []
    for mode, label in rows.PARALLEL_MODES.items():
        names = {cost: rows.costly_round(mode, cost) for cost in rows.STEP_MICROSECONDS}
        own = _measured({cost: samples.speedup_in_turns(name) for cost, name in names.items()})
        if not own:
            continue
        curves[label] = own
        cost = break_even(own)
        if cost is None:
            clauses.append(f"nowhere with {label}")
        elif cost == min(own):
            always.append(label)
        else:
            clauses.append(f"at about {number(cost, 2)} µs with {label}")
    if not curves:
        raise NotMeasuredError
    answer = f"With {_listed(always)}, the median speedup is above 1 at every added cost. " if always else ""
    if clauses:
        answer += f"As the added cost of a step grows, the speedup passes 1 {_listed(clauses)}. "
    answer += "Workers divide the policy's inference as well as the added cost."
    answer += " Costs under about 1 µs are approximate, because the added delay computes in whole blocks."
    return [Paragraph(answer), figures.step_cost_figure(curves)]


def _team(samples: Samples) -> list[Block]:
    leads = _known({label: samples.speedup(f"{work}/prl", f"{work}/onetbb") for work, label in rows.TEAM_WORK.items()})
    answer = f"The team is {_span(leads)} times as fast as oneTBB's `parallel_for`"
    # A row fails if its result is not the serial one.
    all_exact = not any(name.startswith("team/") for name in samples.failed)
    answer += ", and both give the serial result." if all_exact else "."
    answer += _where_no_lead("oneTBB", leads)
    answer += " A rollout has 16 environments of CartPole-v1, and an update has a minibatch of 64, all in float32."
    if _does_whole_job(samples):
        answer += " The calling thread writes the weights before each rollout, and then reads its steps."
    answer += " The serial rollout steps two batches of 8 environments. One thread computes an update's gradient norm"
    answer += " and Adam step here, whereas a training divides those too."
    lines = []
    for work, label in rows.TEAM_WORK.items():
        gains = [_ratio(samples.speedup(f"{work}/{threads}", f"{work}/serial")) for threads in ("prl", "onetbb")]
        lines.append((label, _scaled(samples.seconds(f"{work}/serial"), 1e6), *gains, _ratio(leads.get(label))))
    columns = ("work", "serial, µs", "the team's speedup", "oneTBB's speedup", "team over oneTBB")
    return [Paragraph(answer), _table("team", "Two threads on the same work", columns, lines)]


def _kernels(samples: Samples) -> list[Block]:
    updates = {}
    for preset, size in rows.UPDATES.items():
        updates[size] = samples.speedup(rows.update(preset, "flat"), rows.update(preset, "autograd"))
    gains = [f"{number(gain.value, 2)} with {size} networks" for size, gain in _measured(updates).items()]
    ratios = _known(
        {name: samples.speedup(f"product/{name}/prl", f"product/{name}/libtorch") for name in rows.PRODUCTS}
    )
    answer = f"The speedup of PPO's updates over LibTorch's autograd is {_listed(gains)}. " if gains else ""
    answer += f"The matrix products alone have {_span(ratios)} times LibTorch's speed"
    if peak := samples.rate(rows.PEAK):
        answer += f", on a core whose peak is {number(peak.value / 1e9)} GFLOP/s"
    method = (
        "Both sides compute in float32 on one thread. The updates have minibatches of 64, and both use prl's loss and "
        "Adam. Only the forward and backward passes differ, and autograd's time includes copying their results out. "
        "The products omit the gradient of a layer's input. A product is repeated on the same operands, so its data "
        "stays in the core's cache if it fits there."
    )
    return [Paragraph(f"{answer}."), figures.products_figure(samples), Paragraph(method)]


def _earlier_stepping() -> Iterable[rows.Stepping]:
    kinds = {"built in": "built in, no observations", "Python": "Python, a request for each step"}
    for kind, name, (own, bare) in rows.ENVIRONMENTS:
        batch = 1024 if kind == "built in" else 8
        yield rows.Stepping(name, kinds.get(kind, kind), batch, own.format(name), bare.format(name))


def _environments(samples: Samples) -> list[Block]:
    lines = []
    rates = {}
    for name, kind, batch, own, bare in rows.STEPPING if _does_whole_job(samples) else _earlier_stepping():
        rates[name, kind, batch] = samples.rate(own)
        share = samples.speedup(own, bare)
        speeds = [rate_text(rate.value, "").strip() if rate else NOTHING for rate in map(samples.rate, (own, bare))]
        lines.append((name, kind, f"{batch:,}", *speeds, percent(share.value) if share else NOTHING))
    known = _known(rates)
    ends = [choose(known, key=lambda line: known[line].value) for choose in (min, max)]
    slowest, fastest = (f"{rate_text(known[line].value, 'steps/s')} for {line[0]}" for line in ends)
    columns = ("environment", "kind", "prl's batch", "prl, steps/s", "bare loop, steps/s", "prl over the bare loop")
    table = _table("environments", "Steps under random actions", columns, lines, texts=2)
    method = (
        "prl's rows run on one core, and include observations, rewards and resets. Trainings use float32, and "
        "the comparison with other libraries uses float64. A bare loop steps one environment. "
        "For MuJoCo it only calls `mj_step`, either on prl's model, which lists the possible contacts, or on "
        "Gymnasium's, which searches for them. For Python it has Gymnasium's wrappers, and prl also runs an untrained "
        "64x64 policy inside the interpreter, as a training does."
    )
    blocks: list[Block] = [Paragraph(f"prl's speed ranges from {slowest} to {fastest}."), table]
    return [*blocks, Paragraph(method)] if _does_whole_job(samples) else blocks


def _in_trainings(samples: Samples) -> list[Block]:
    lines = []
    apart = defaultdict(list)
    for training in TRAININGS:
        alone, recorded, local = map(samples.rate, (training.benchmark, training.name, training.write_and_read))
        if not alone or not recorded:
            continue
        benchmark_seconds = 1 / alone.value - (1 / local.value if local else 0.0)
        training_seconds = 1 / recorded.value
        ratio = training_seconds / benchmark_seconds
        times = [number(1e6 * training.units * seconds) for seconds in (benchmark_seconds, training_seconds)]
        lines.append((training.part, *times, f"{ratio:.2f}"))
        if not 0.5 <= ratio <= 2:
            reason = training.why_faster if ratio < 1 else ""
            apart[reason or "We have not found the cause."].append(training.part)
    if not lines:
        raise NotMeasuredError
    ratios = sorted((line[-1] for line in lines), key=float)
    answer = (
        f"In a training, the parts take {ratios[0]} to {ratios[-1]} times as long as in their benchmarks. "
        "A second core can at most halve a time, so confirm a gain by timing a whole training."
    )
    reasons = [
        Paragraph(f"The times differ by more than a factor of two for {_listed(parts)}. {why}")
        for why, parts in apart.items()
    ]
    method = (
        "A short run of `prl train` follows each benchmark, and `benchmarks/parts/trainings.py` has its options. Each "
        "time is a median. For messages and all-reduce, the benchmark's time is without the writing and reading. A "
        "training's all-reduce is the transfer and synchronisation in its record. That omits the benchmark's copy of "
        "the sum, which lowers those ratios. The benchmarks of whole rounds are trainings themselves."
    )
    columns = ("part", "benchmark, µs", "training, µs", "training over benchmark")
    table = _table("trainings", "The time of each part, alone and in a training", columns, lines)
    return [Paragraph(answer), table, *reasons, Paragraph(method)]


def _plain_program(samples: Samples) -> list[Block]:
    lines = []
    gains = {}
    for mode, label in ({"serial": "serial"} | rows.PARALLEL_MODES).items():
        plain = rows.plain_round(mode, "plain")
        tuned = rows.plain_round(mode, "prl")
        gains[mode] = samples.speedup(tuned, plain)
        times = [_scaled(samples.seconds(name), 1e3) for name in (plain, tuned)]
        lines.append((label, *times, _ratio(gains[mode])))
    answer = f"prl is {_span(_known(gains))} times as fast as `examples/plain_ppo`, with the same settings."
    answer += " Nearly all of a round is learning, which that program does with autograd and LibTorch's unfused Adam."
    answer += " Both take 2,048 steps in 16 environments, and then 320 updates with minibatches of 64, in float32."
    columns = ("mode", "plain, ms", "prl, ms", "prl's speedup")
    return [
        Paragraph(answer),
        _table("plain", "The first round of PPO on Pendulum-v1, with one or two workers", columns, lines),
    ]


def _plain_workers(samples: Samples) -> list[Block]:
    lines = []
    gains = {}
    for mode, label in rows.PARALLEL_MODES.items():
        native, busy = (
            samples.speedup(rows.plain_round(mode, steps), rows.plain_round("serial", steps))
            for steps in ("plain", rows.BUSY_PLAIN)
        )
        gains[mode] = busy
        lines.append((label, _ratio(native), _ratio(busy)))
    answer = f"Where each step computes for 0.5 ms, two workers have a speedup of {_span(_known(gains))}."
    serial = _scaled(samples.seconds(rows.plain_round("serial", rows.BUSY_PLAIN)), 1e3)
    answer += f" The serial round then takes {serial} ms. Workers divide only the collecting."
    columns = ("mode", "Pendulum's own steps", "with `--step-cpu-ms 0.5`")
    return [Paragraph(answer), _table("plain_workers", "The plain PPO's speedup with two workers", columns, lines)]


_SECTIONS: dict[str, Callable[[Samples], list[Block]]] = {
    "What does a message cost?": _messages,
    "What does summing gradients cost?": _all_reduce,
    "From what step cost do workers pay?": _step_costs,
    "Why a thread team of our own?": _team,
    "Why kernels of our own?": _kernels,
    "How fast do environments step?": _environments,
    "What does the tuned code gain?": _plain_program,
    "What do workers gain in the plain PPO?": _plain_workers,
    "Do the parts cost the same in a training?": _in_trainings,
}


def page(samples: Samples) -> list[Block]:
    context = samples.context
    origin = (
        f"These figures were measured at commit {context['commit']} on {context['usable_cores']} cores of "
        f"{context['cpu']}. `make bench FILTER={rows.FILTER}` measures them on your machine. Rows that are compared "
        f"took turns, or followed each other within seconds. Brackets and bands hold 95 % intervals over up to "
        f"{samples.launches} launches. An interval can be lopsided if a virtual machine's cores lay far apart in some "
        "of them. It is marked 'rough' if it rests on few independent launches."
    )
    if "steal" in context:
        origin += f" Other processes took {100 * context['other_load']:.0f} % of the cores,"
        origin += f" and a virtual machine's host {100 * context['steal']:.0f} %."
    blocks: list[Block] = [Heading(1, "What the parts cost"), Paragraph(origin)]
    if not _does_whole_job(samples) and samples.seconds(rows.message("round_trip", "threads", 1)):
        caveat = (
            "**These samples are from an earlier release.** Its rows neither wrote new input nor read their result, so "
            "they overstate the bandwidth of messages and the lead of shared memory."
        )
        blocks.append(Paragraph(caveat))
    if samples.failed:
        blocks.append(Paragraph(f"**These rows failed:** {_listed(f'`{name}`' for name in sorted(samples.failed))}."))
    for question, section in _SECTIONS.items():
        blocks.append(Heading(2, question))
        try:
            blocks += section(samples)
        except NotMeasuredError:
            blocks.append(Paragraph("The benchmarks of this question did not run."))
    if _does_whole_job(samples):
        checks = (
            "Rows check their results outside the timing, and fail if the check does. Messages, sums, matrix products "
            "and the thread team are compared with the right values. Updates, rounds and simulators only show that "
            "their weights or observations change. The core's peak and the bare Python loops have no check."
        )
        blocks += [Heading(2, "How are the results checked?"), Paragraph(checks)]
    return blocks
