"""What more environments, larger batches and stale policies do to learning, and how many workers are worth it."""

from __future__ import annotations

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from experiments.running.tuning import FIRST_SEED
from plots.pages.standard.groups import load_warning
from plots.records import RecordSet
from plots.render.blocks import Answer, Block, Caveat, Details, Heading, MethodNotes, Paragraph, Question
from plots.studies import Stated
from plots.studies.learning_at_scale import figures, tables
from plots.studies.learning_at_scale.answer import answers
from plots.studies.learning_at_scale.critical_batch import critical_batches
from plots.studies.learning_at_scale.results import BASE, Results
from plots.verdicts.evidence import Judged
from prl.statistics import Estimate

_QUESTION = (
    "More workers collect a larger batch in each round, which is one training iteration. "
    "Up to how many workers does that shorten the time to a target return, and which settings should change with them?"
)
_GROWTH = {
    "more": "more minibatches, same learning rate",
    "more-together": "more minibatches, same learning rate, not staggered",
    "batch-256": "more minibatches, tuned learning rate",
    "larger": "larger minibatches, same learning rate",
    "larger-tuned": "larger minibatches, tuned learning rate",
}
_METHOD = (
    "A run holds its target from the first of five evaluations in a row that reach it, and stops at the fifth. "
    "Evaluations are at least a round apart, so a run with a large batch must hold its target for more steps.",
    "Figures are medians over seeds, with 95 % bootstrap intervals that are not corrected for their number. "
    "A seed that misses the target within its step limit counts as infinite (∞).",
    "The learning runs are serial. Synchronous rollout workers give bitwise the same parameters, "
    "so one run stands for any number of them. Resets are staggered unless a row says otherwise.",
    f"Learning rates are constant, and were tuned for each setting on seeds from {FIRST_SEED}, in steps of about a "
    "factor of three. The intervals leave out the luck of that tuning. "
    "`prl reproduce --profile full --only learning_at_scale --tune-learning-rates` repeats it.",
    "The tasks are small. Harder tasks and higher targets may have far larger critical batch sizes.",
)


def _batch_sections(results: Results, critical: dict[str, Estimate]) -> list[Block]:
    title = "Steps to the target with 256 environments, as a multiple of those with 16"
    return [
        Heading(3, "Where do more workers stop paying?"),
        Paragraph(
            "Each environment keeps its rollout length, so the batch B grows with the environments. "
            "The steps to the target are fitted as S (1 + B / C), where C is the critical batch size. "
            "At that size a run takes twice the fewest steps, and twice the fewest rounds. "
            "The interval of C assumes this model, so trust it less where the medians lie far from the fit."
        ),
        *figures.rounds_figure(results),
        tables.fit_table(results, critical),
        Heading(3, "What should grow with the batch?"),
        Paragraph(
            "A larger batch can be cut into more minibatches or into larger ones. For DQN, these are the batches that "
            "it draws from its replay buffer. A figure of 1 is perfect scaling, and 16 means that no round is saved."
        ),
        tables.ratio_table(results, "growth", title, _GROWTH, BASE),
    ]


def _equal_batch_section(results: Results) -> list[Block]:
    labels = {}
    for count in sorted({count for task in results.labels for count in results.sweep(task, "staggered")}):
        labels[f"together-{count}"] = f"{count:,} environments, not staggered"
        labels[f"staggered-{count}"] = f"{count:,} environments, staggered"
    title = "Steps to the target at an equal batch, as a multiple of those with one environment"
    return [
        Heading(3, "More environments, or longer rollouts?"),
        Paragraph(
            "Here the batch has a fixed size, so more environments have shorter rollouts. "
            "Staggering truncates their first episodes at different lengths, so that they do not run in phase."
        ),
        *figures.equal_batch_figure(results),
        tables.ratio_table(results, "equal_batch", title, labels, "together-1"),
        Heading(3, "Do staggered resets change the final return?"),
        Paragraph(
            "A run with many environments can reach its target before any episode meets the time limit, which leaves "
            "staggering little to change. The runs below have a fixed length, and preset `fast` without tuning. "
            "They were added to the study after its first results were known."
        ),
        tables.final_return_table(results),
    ]


def _lag_section(results: Results) -> list[Block]:
    lags = sorted({lag for task in results.labels for lag in results.sweep(task, "lag")})
    title = "Steps to the target by the lag in rounds, as a multiple of those without a lag"
    return [
        Heading(3, "How stale may a policy be?"),
        Paragraph(
            "The environments act with weights that are a fixed number of rounds old. PPO makes several updates in a "
            "round and V-trace makes one, so the same lag is more updates for PPO."
        ),
        *figures.lag_figure(results),
        tables.ratio_table(results, "lag", title, {f"lag-{lag}": f"lag {lag}" for lag in lags}, BASE),
    ]


def _test_sections(results: Results, stated: Stated) -> list[Block]:
    rule = results.study.experiment("learning_at_scale.rule")
    papers = results.study.experiment("learning_at_scale.papers")
    workers = results.study.experiment("learning_at_scale.workers")
    return [
        Heading(3, "Does the rule hold on other tasks?"),
        Paragraph(f"{rule.setting} It was fixed before it ran on these held-out tasks. {rule.line}"),
        tables.rule_table(results),
        stated(rule),
        Heading(3, "Is the projection right?"),
        Paragraph(
            f"{workers.setting} With W workers, a step is projected to take one worker's collecting time divided by W, "
            "plus its learning time. That assumes a core for each worker, and leaves out communication. "
            "Whole runs with the same seeds check this cost. All times leave out start-up and evaluations."
        ),
        tables.projection_table(results),
        tables.cost_table(results),
        stated(workers),
        Heading(3, "Do the results agree with published work?"),
        Paragraph(
            f"{papers.setting} These tests count steps to the target, and not final returns. A tuned learning rate can "
            "be worse than the original one by chance, so read the test of minibatches beside the table of their sizes."
        ),
        tables.papers_table(results),
        stated(papers),
    ]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    results = Results(study, records)
    page: list[Block] = [Question(_QUESTION)]
    if not any(map(results.settings, results.labels)):
        return [*page, Caveat("This study was not run for these records.")]
    critical = critical_batches(results)
    if sentences := answers(results, critical):
        page.append(Answer(sentences))
    if warning := load_warning(records, (cell.name for cell in study.cells)):
        page.append(Caveat(f"**{warning}**"))
    return [
        *page,
        *figures.seconds_figure(results),
        tables.workers_table(results, critical),
        *_batch_sections(results, critical),
        *_equal_batch_section(results),
        *_lag_section(results),
        *_test_sections(results, stated),
        MethodNotes(_METHOD),
        Heading(3, "Tasks and configurations"),
        tables.tasks_table(results),
        Details("Every configuration, with the seeds that missed", (tables.settings_table(results),)),
    ]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return []
