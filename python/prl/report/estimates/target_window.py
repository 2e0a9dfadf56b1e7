"""Decides when a run has reached the target return, in studies that include a user's `--command`.

Programs log at different rates, so a number of returns in a row would ask more of one than of another. All rows of the
group get one window instead. It looks ahead, so its width does not delay a run whose returns only rise.
"""

from __future__ import annotations

import math
from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Context
from itertools import accumulate, pairwise
from statistics import fmean, median

from prl.records import COMMAND, Record, evaluated, has_unit, return_key

WINDOWED = ("steps_to_target", "restricted_steps_to_target", "seconds_to_target", "holds_target")
_GAPS = 4  # the number of gaps between the five evaluations that hold a target in prl's own studies
_SHARE_OF_RUN = 0.1
_MEANS_OF_100_EPISODES = (
    *("rollout/ep_rew_mean", "reward/reward", "Train/mean_reward", "Training/mean_reward"),
    *("env_runners/episode_return_mean", "episode_reward_mean", "env_runner_results/episode_return_mean"),
)


def _least_return(shown: float, digits: int | None) -> float:
    """The lowest return that is printed as `shown`. With three digits, 4.8e+03 may stand for 4,795."""
    if not digits:
        return shown
    context = Context(prec=digits)
    rounded = context.create_decimal_from_float(shown)
    return shown - float(rounded - context.next_minus(rounded)) / 2


def is_hidden_by_rounding(record: Record, target: float) -> bool:
    """Whether the program printed a return that may have been on either side of the target."""
    returns = [point[return_key(record)] for point in evaluated(record)]
    return any(_least_return(shown, record.get("return_digits")) < target <= shown for shown in returns)


def _crossing(record: Record, points: list[Record], index: int, target: float) -> Record:
    """The first return at the target, if thinning has merged it into the point `index` or the one before it.

    Otherwise that return was a lucky one, and the point stands.
    """
    start = points[index - 2]["steps"] if index >= 2 else 0
    reached = (best for best in record.get("best_returns", ()) if best["return"] >= target)
    first = next(reached, points[index])
    return first if start < first["steps"] <= points[index]["steps"] else points[index]


@dataclass(frozen=True)
class Window:
    axis: str
    width: float
    averages_episodes: bool  # whether to average single episodes, so that they lag like another trainer's running mean

    def _holds(self, places: list[float], margins: list[float]) -> bool:
        """Whether the mean return stays at the target, both cumulatively and in each quarter of the window.

        `margins` are the returns minus the target, and `places` are their steps or seconds.
        """
        if any(total < 0 for total in accumulate(margins)):
            return False
        ends = [bisect_right(places, places[0] + self.width * part / _GAPS) for part in range(_GAPS)]
        return all(sum(margins[begin:end]) >= 0 for begin, end in pairwise([*ends, len(margins)]))

    def _reached_at(self, record: Record, target: float) -> Record | None:
        points = evaluated(record)
        key = return_key(record)
        if "episode_return" in points[0] and not self.averages_episodes:
            key = "episode_return"
        places = [point[self.axis] for point in points]
        margins = [point[key] - target for point in points]
        ends_far_below = fmean(margins[bisect_left(places, places[-1] - self.width) :]) < min(0, *margins) / 2
        streak = 0
        longest_streak = 0
        for first, margin in enumerate(margins):
            last = bisect_left(places, places[first] + self.width, first)
            if last < len(points) - 1:
                counts = not ends_far_below
            else:
                # The run ends within this window. Training returns must then outlast any earlier lucky streak.
                counts = key == "evaluation_return" or len(points) - first > longest_streak
            if counts and self._holds(places[first : last + 1], margins[first : last + 1]):
                return _crossing(record, points, first, target)
            streak = streak + 1 if margin >= 0 else 0
            longest_streak = max(longest_streak, streak)
        return None

    def measure(self, quantity: str, target: float, record: Record) -> float:
        """One of the WINDOWED quantities, or NaN for a run without returns."""
        if not evaluated(record):
            return math.nan
        point = self._reached_at(record, target)
        if quantity == "holds_target":
            return float(point is not None)
        if point:
            return float(point["seconds" if quantity == "seconds_to_target" else "steps"])
        return float(record["counts"]["environment_steps"]) if quantity.startswith("restricted") else math.inf


def window_of(runs: Sequence[Record]) -> Window | None:
    """The window for all runs of a group, or None if none of them is a command's."""
    if not any(run.get("kind") == COMMAND for run in runs):
        return None
    axis = "steps" if all(map(has_unit, runs)) else "seconds"
    curves = [[0, *(point[axis] for point in points)] for points in map(evaluated, runs) if points]
    widths = [_SHARE_OF_RUN * min((places[-1] for places in curves), default=0)]
    for places in curves:
        gaps = [after - before for before, after in pairwise(places)]
        widths += [_GAPS * median(gaps), *gaps[1:]]
    return Window(axis, max(widths), any(run.get("return_tag") in _MEANS_OF_100_EPISODES for run in runs))
