"""A study's page and the grid name the same mode as the fastest."""

import math
import random
from dataclasses import replace

import numpy as np
import pytest
from scipy.signal import lfilter
from scipy.stats import wilcoxon
from standard_study import PAIR, change, group_of, model_records, standard_page

from prl.measuring.estimates import DEVIATION_OF_TURNS, speedup
from prl.measuring.race import times_as_fast
from prl.measuring.ranking import TOO_FEW_PAIRS, provisional_sentences, rank
from prl.measuring.victory import is_victory
from prl.report.estimates.to_target import ranking_of
from prl.report.standard.groups import groups_of
from prl.report.standard.races import races_of

# The simplest mode comes last, so that no order of rows can name it by chance.
CANDIDATES = ("all-reduce", "processes", "threads", "serial")
STUDY = """
[groups.g.cells]
all-reduce = { collect = "threads", agreement = "all-reduce", workers = 2 }
processes = { collect = "processes", workers = 2 }
threads = { collect = "threads", workers = 2 }
serial = {}
"""


def samples(centres, noise, seed=1, pairs=9):
    generator = random.Random(seed)
    by_mode = zip(CANDIDATES, (*centres, 1.0), strict=True)
    return {name: [centre * generator.lognormvariate(0, noise) for _ in range(pairs)] for name, centre in by_mode}


def records_of(speeds):
    records = model_records(STUDY, seeds=len(speeds["serial"]))
    for name, values in speeds.items():
        for run, value in zip(records.runs[f"mine.g-{name}"].values(), values, strict=True):
            run.update(steps_per_second=value, seconds={}, parameters_digest=str(name == "all-reduce"))
            run["configuration"]["schedule"] = "lock-step"
    return records


def race_in(records):
    (race,) = races_of(group_of(records), "fastest")
    return race


def by_study(speeds):
    result = race_in(records_of(speeds)).result
    winner = result.simplest.removeprefix("mine.g-")
    return winner, {cell.removeprefix("mine.g-") for cell in (result.speedup.subject, *result.tied)} - {winner}


def ranking_in(records):
    group = group_of(records)
    speedups = [cell.estimates["speedup"] for cell in group.having("speedup")]
    return ranking_of(group.records, speedups[0].baseline, speedups)


def by_grid(speeds):
    ranking = ranking_in(records_of(speeds))
    return ranking.winner.removeprefix("mine.g-"), {cell.removeprefix("mine.g-") for cell in ranking.tied}


COMMANDS = (by_study, by_grid)


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize(
    ("centres", "winner", "tied"),
    [
        ((1.8, 1.4, 1.4), "all-reduce", set()),
        ((1.52, 1.51, 1.5), "threads", {"processes", "all-reduce"}),
        ((1.52, 1.5, 1.2), "processes", {"all-reduce"}),
        ((1.02, 0.7, 0.7), "serial", {"all-reduce"}),
    ],
)
def test_the_simplest_of_the_unbeaten_modes_is_named(command, centres, winner, tied):
    assert command(samples(centres, noise=0.005)) == (winner, tied)


@pytest.mark.parametrize("seed", range(8))
def test_the_commands_agree_on_noisy_samples(seed):
    speeds = samples((1.5, 1.35, 1.2), noise=0.08, seed=seed, pairs=4 + seed)
    first, *others = (command(speeds) for command in COMMANDS)
    assert others == [first] * len(others)


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("pairs", [3, 5, 9, 14, 27])
def test_a_faster_launch_never_takes_a_victory_away(command, pairs):
    generator = random.Random(pairs)
    for seed in range(6):
        centres = [generator.uniform(1.0, 1.6) for _ in range(3)]
        speeds = samples(centres, generator.choice([0.005, 0.03, 0.1]), seed, pairs)
        winner, _ = command(speeds)
        for _ in range(3):
            speeds[winner][generator.randrange(pairs)] *= generator.choice([1.02, 1.7, 10])
            assert command(speeds)[0] == winner


@pytest.mark.parametrize("command", COMMANDS)
def test_a_mode_that_lost_every_pair_is_not_named_for_being_simpler(command):
    speeds = {"all-reduce": [1.51, 1.7, 1.7, 1.7, 3], "processes": [1] * 5, "threads": [1.5] * 5, "serial": [1] * 5}
    assert command(speeds) == ("all-reduce", {"threads"})


@pytest.mark.parametrize("pairs", [3, 5, 7, 30])
def test_an_equal_mode_wins_no_more_often_than_the_interval_allows(pairs):
    generator = random.Random(pairs)
    trials = [[generator.lognormvariate(0, 0.15) for _ in range(pairs)] for _ in range(1000)]
    victories = sum(is_victory(speedup(speeds, [1] * pairs)) for speeds in trials)
    assert 10 <= victories <= 40  # 2.5 % of the trials, within three deviations


def share_of_false_winners(pairs, scatter):
    """How often one of three modes that equal the serial run beats it in turns, if their ratios scatter so much."""
    trials = np.random.default_rng(pairs).lognormal(0, scatter / math.sqrt(2), (600, 4, pairs))
    winners = 0
    for serial, *rivals in trials:
        leads = [replace(speedup(speeds, serial, among=3), deviation=DEVIATION_OF_TURNS) for speeds in rivals]
        winners += any(map(is_victory, leads))
    return winners / len(trials)


def test_three_pairs_seldom_name_a_false_winner_at_the_scatter_of_a_shared_xeon():
    assert share_of_false_winners(3, 0.08) <= 0.04


@pytest.mark.parametrize("pairs", [3, 4, 5, 6])
def test_with_far_more_scatter_than_assumed_a_false_winner_is_rare_or_provisional(pairs):
    assert provisional_sentences(pairs) or share_of_false_winners(pairs, 0.2) <= 0.07


@pytest.mark.parametrize(("pairs", "gain", "is_provisional"), [(4, 1.5, True), (5, 1.5, False), (4, 0.9, False)])
def test_the_answers_call_a_winner_from_few_pairs_provisional(pairs, gain, is_provisional):
    records = records_of(samples((0.9, 0.9, gain), noise=0.003, pairs=pairs))
    assert race_in(records).is_provisional == is_provisional


@pytest.mark.parametrize("pairs", [8, 10, 20])
def test_correlated_pairs_seldom_make_an_equal_mode_win(pairs):
    noise = np.random.default_rng(pairs).normal(0, 0.12, (1000, pairs + 10))
    # This is an AR(1) process with the correlation 0.5 and the deviation 0.14, without its first values.
    trials = np.exp(lfilter([1], [1, -0.5], noise)[:, 10:])
    victories = sum(is_victory(speedup(speeds, [1] * pairs, among=3)) for speeds in trials)
    assert victories <= 35  # without batches, about 6 % of the trials are victories


def test_three_steady_timings_in_short_turns_beat_the_serial_run():
    records = records_of(samples((1.0, 1.0, 1.12), noise=0.003, pairs=3))
    for runs in records.runs.values():
        for run in runs.values():
            run["turns"] = {}
    assert ranking_in(records).winner == "mine.g-threads"


@pytest.mark.parametrize(("gain", "is_ahead"), [(1.1, True), (1.02, False), (1.5, False)])
def test_every_answer_names_a_mode_that_won_each_pair_against_the_advised_serial_run(gain, is_ahead):
    speeds = samples((0.9, 0.9, gain), noise=0.003, pairs=3)
    records = records_of(speeds)
    assert ranking_in(records).ahead == ("mine.g-threads" if is_ahead else "")
    assert bool(race_in(records).ahead) == is_ahead


@pytest.mark.parametrize(("pairs", "batch_size"), [(7, 1), (14, 2), (24, 3)])
def test_a_victory_agrees_with_scipys_signed_rank_test(pairs, batch_size):
    generator = random.Random(pairs)
    for _ in range(30):
        logarithms = [generator.gauss(0.2, 0.3) for _ in range(pairs)]
        lead = speedup(list(map(math.exp, logarithms)), [1] * pairs, among=2, error=0.05)
        batches = np.reshape(logarithms, (-1, batch_size)).mean(axis=1)
        assert is_victory(lead) == (wilcoxon(batches, alternative="greater").pvalue <= 0.0125)


def test_a_scattered_mode_is_tied_but_not_named_and_exclusions_have_reasons():
    speeds = {"serial": [1] * 5, "scattered": [0.9] * 4 + [9], "sure": [1.5] * 5, "short": [3] * 2, "broken": [4] * 5}
    settings = {name: {"workers": workers} for workers, name in enumerate(speeds, 1)}
    standings = rank(settings, "serial", lambda a, b, among: speedup(speeds[a], speeds[b], among), {"broken": "why"})
    assert (standings.winner, standings.tied) == ("sure", ("scattered",))
    assert standings.excluded == {"short": TOO_FEW_PAIRS, "broken": "why"}


@pytest.mark.parametrize("setting", [{"codec": "fp16"}, {"environments": 128}, {"schedule": "pipelined"}])
def test_a_mode_that_differs_in_more_than_shards_is_not_ranked_by_its_speed(setting):
    records = records_of(samples((1.8, 1.4, 1.2), noise=0.005))
    for run in records.runs["mine.g-all-reduce"].values():
        run["configuration"] |= setting
    ranking = ranking_in(records)
    assert (ranking.winner, list(ranking.excluded)) == ("mine.g-processes", ["mine.g-all-reduce"])


@pytest.mark.parametrize(("seconds", "advised"), [(0.5, "mpi"), (3.0, "threads")])
def test_a_mode_that_was_clearly_later_at_the_target_is_not_advised(seconds, advised):
    records = model_records(PAIR)
    for cell in ("serial", "threads", "mpi"):
        change(records, cell, turns={}, parameters_digest="same")
    for cell, factor in (("serial", 1.0), ("threads", 0.8), ("mpi", seconds)):
        for run in records.runs[f"mine.g-{cell}"].values():
            run["configuration"]["schedule"] = "lock-step"
            for point in run["curve"]:
                point["seconds"] *= factor
    (advice,) = standard_page(records).advice.values()
    assert f"--collect {advised}" in advice.command


def test_no_mode_beats_all_reduce_on_the_references_transformer(reference):
    (group,) = (group for group in groups_of(reference.studies["workers"]) if group.name == "transformer")
    speedups = [cell.estimates["speedup"] for cell in group.having("speedup")]
    ranking = ranking_of(group.records, speedups[0].baseline, speedups)
    # Whether three launches tell it from the serial run depends on the stored run's noise.
    unbeaten = (ranking.winner, *ranking.tied)
    assert "all-reduce" in {group.known[cell].configuration["agreement"] for cell in unbeaten}


def test_two_launches_that_lie_far_apart_have_no_interval():
    gain = times_as_fast([100.0, 1000.0], [100.0, 100.0], 49)
    assert gain.value == 5.5 and math.isnan(gain.low)
