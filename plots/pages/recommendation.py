"""The recommendation for one task: the fastest mode, those tied with it, its main overhead, and a command to paste."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence

from prl.study.planning.study import ROOT
from prl.study.problem.study_text import Options, options_of
from prl.report.estimates.to_target import Ranking
from plots.pages.grid_losses import largest_losses
from prl.report.records import RecordSet
from plots.render.blocks import Command
from plots.render.formats import with_interval
from plots.render.terminal import WIDTH
from plots.render.text import literal
from prl.measuring.estimates import FEWEST
from prl.measuring.ranking import ahead_sentence, provisional_sentences
from prl.modes import with_usual_spelling

# A checkout has no `prl` on the PATH, and an installed package has no build folder.
_PROGRAM = "build/prl" if (ROOT / "Makefile").is_file() else "prl"
_MOST_TIED = 3
NO_RIVAL = "Only one parallel mode could be ranked."


def has_rivals(ranking: Ranking) -> bool:
    """Whether several parallel modes were ranked."""
    return len(ranking.rows.keys() - ranking.excluded.keys() - {ranking.baseline}) > 1


def _with_tied(text: str, labels: Sequence[str], ranking: Ranking) -> str:
    if not labels and not has_rivals(ranking):
        return f"{text} {NO_RIVAL}"
    if len(labels) > _MOST_TIED + 1:
        labels = [*labels[:_MOST_TIED], f"{len(labels) - _MOST_TIED} more"]
    return f"{text} Tied with it: {'; '.join(labels)}." if labels else f"{text} No other ranked mode is tied with it."


def recommendation(records: RecordSet, ranking: Ranking, labels: Mapping[str, str], lead: str = "") -> str:
    """Sentences that say which mode to use. `labels` has the displayed name of each configuration and the baseline."""
    if not ranking.winner:
        return f"{lead}No mode is named, because none that can be ranked has {FEWEST} timings."
    tied = [labels[cell] for cell in ranking.tied]
    if ranking.winner == ranking.baseline:
        text = f"{lead}Use **the serial run**, since no ranked mode is clearly faster."
        if ranking.ahead:
            text += " " + ahead_sentence(f"**{labels[ranking.ahead]}**")
        return _with_tied(text, tied, ranking)
    row = ranking.rows[ranking.winner]
    text = f"{lead}Several modes share the lead, and the simplest is" if tied else f"{lead}The fastest mode is"
    speedup = row.speedup if row.by_speed else row.to_target
    text += f" **{labels[ranking.winner]}**, {with_interval(speedup)} times as fast as the serial run"
    if speedup.basis == "projected":
        text += ", as predicted with stored steps"
    if row.speedup.basis == "emulated":
        text += ", under an emulated cost"
    if row.by_speed:
        text += ". It has that run's batches but not bitwise its parameters, and is ranked by steps/s"
    if losses := largest_losses(records, row.speedup):
        text += f". Of the ideal speedup, it loses most to {losses}"
    return " ".join([_with_tied(f"{text}.", tied, ranking), *provisional_sentences(speedup.n)])


def options_of_run(records: RecordSet, cell: str, without: Sequence[str]) -> Options:
    """The options with which a configuration ran, in which all placeholders are filled."""
    command = next(run["command"] for run in records.plan["runs"] if run["cell"] == cell)
    options = options_of(shlex.split(command)[2:])
    return {name: value for name, value in options.items() if name not in without}


def train_command(options: Options, program: str = _PROGRAM) -> Command:
    """The command in lines that fit a terminal. No option is broken across two of them."""
    lines = [f"{program} train"]
    for name, given in options.items():
        for value in given if isinstance(given, list) else [str(given)]:
            option = with_usual_spelling(shlex.join([f"--{name}", value]))
            if len(f"  {lines[-1]} {option} \\") > WIDTH:
                lines[-1] += " \\"
                lines.append(" ")
            lines[-1] += f" {option}"
    return Command(tuple(map(literal, lines)))
