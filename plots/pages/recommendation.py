"""The answer for one task in words: the fastest mode, those tied with it, its main loss, and a command to paste."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence

from experiments.planning.study import ROOT
from experiments.problem.study_text import Options, options_of
from plots.estimates.losses import has_losses, losses_in
from plots.estimates.measured import Measured
from plots.estimates.to_target import Ranking
from plots.pages.grid_losses import loss_estimates, main_loss
from plots.records import RecordSet
from plots.render.blocks import Command, Paragraph
from plots.render.formats import with_interval
from plots.render.terminal import WIDTH, blocks_for_terminal
from plots.render.text import literal
from prl.losses import LOSS_NAMES
from prl.measuring.estimates import FEWEST

# A task's paragraph names as many tied modes as fit into these lines, so that four tasks fit one screen.
_MOST_LINES = 4
# A checkout has no `prl` on the PATH, and an installed package has no build folder.
_PROGRAM = "build/prl" if (ROOT / "Makefile").is_file() else "prl"


def _with_tied(text: str, labels: Sequence[str]) -> str:
    paragraph = f"{text} No other ranked mode is tied with it."
    for count in range(len(labels), 0, -1):
        rest = f"; and {len(labels) - count} more" if count < len(labels) else ""
        paragraph = f"{text} Tied with it: {'; '.join(labels[:count])}{rest}."
        if len(blocks_for_terminal([Paragraph(paragraph)]).splitlines()) <= _MOST_LINES:
            break
    return paragraph


def _loss_sentence(records: RecordSet, speedup: Measured) -> str:
    if loss := main_loss(records, speedup):
        return f"Its main loss is {loss}."
    estimates = loss_estimates(records, speedup)
    if not has_losses(estimates):
        return "Its losses are unknown."
    sizes = losses_in(estimates).sizes
    first, second, *_ = sorted(sizes, key=sizes.__getitem__, reverse=True)
    return f"Its main loss is unclear; {LOSS_NAMES[first]} and {LOSS_NAMES[second]} lead."


def recommendation(records: RecordSet, ranking: Ranking, labels: Mapping[str, str], lead: str = "") -> str:
    """`labels` has the name of each ranked configuration and of the baseline, ready for a page."""
    if not ranking.winner:
        return f"{lead}No mode is named, because none that can be ranked has {FEWEST} timings."
    tied = [labels[cell] for cell in ranking.tied]
    if ranking.winner == ranking.baseline:
        return _with_tied(f"{lead}Use **the serial run**, since no ranked mode is clearly faster.", tied)
    row = ranking.rows[ranking.winner]
    speed = f"{with_interval(row.to_target)} times as fast as the serial run"
    if row.factor:
        speed += ", as predicted with stored steps"
    if row.speedup.basis == "emulated":
        speed += ", under an emulated cost"
    loss = _loss_sentence(records, row.speedup)
    if ranking.baseline in ranking.tied:
        lead += "No mode clearly beats the serial run. The most promising is"
    elif any(ranking.rows[cell].to_target.value > row.to_target.value for cell in ranking.tied):
        lead += "The surest of the fastest modes is"
    elif tied:
        lead += "The leading mode is"
    else:
        lead += "The fastest mode is"
    return _with_tied(f"{lead} **{labels[ranking.winner]}**, {speed}. {loss}", tied)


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
            option = shlex.join([f"--{name}", value])
            if len(f"  {lines[-1]} {option} \\") > WIDTH:
                lines[-1] += " \\"
                lines.append(" ")
            lines[-1] += f" {option}"
    return Command(tuple(map(literal, lines)))
