"""Pong with the Nature CNN by parallel mode: speed, and what communication costs when weights and steps are large."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots import mode_tables as tables
from plots.pages.standard.page import released_tables, standard_blocks
from plots.records import Record, RecordSet
from plots.render.blocks import Block, Heading
from plots.render.formats import number, percent, percent_interval, size, whole
from plots.studies import Stated
from plots.studies.hosts import link as hosts
from plots.studies.real_workloads.quantities import round_milliseconds
from plots.verdicts.evidence import Judged
from plots.verdicts.rules import Rules, steps_per_second


def communication_seconds(record: Record) -> float:
    if record["configuration"]["schedule"] == "free-running":
        return float(sum(purpose["transfer_seconds"] for purpose in record["communication"].values()))
    return hosts.communication_seconds(record) * hosts.exchanges(record)


def communication_share(record: Record) -> float:
    return communication_seconds(record) / float(record["seconds"]["collect"] + record["seconds"]["learn"])


def _experience_bytes(record: Record) -> float:
    """Trajectories, or under central inference observations and actions."""
    return sum(tables.round_bytes(name, record) for name in record["communication"].keys() - {"weights", "gradients"})


def _speed(rules: Rules, cell: str, serial: str) -> list[str]:
    phases = (rules.estimate(cell, partial(round_milliseconds, phase)).value for phase in ("collect", "learn"))
    return [
        whole(rules.estimate(cell, steps_per_second).value),
        *tables.declared_speedup(rules, cell, serial),
        *map(whole, phases),
    ]


def _communication(document_share: float, rules: Rules, cell: str) -> list[str]:
    moved = (partial(tables.round_bytes, "weights"), _experience_bytes, partial(tables.round_bytes, "gradients"))
    milliseconds = rules.estimate(cell, lambda record: 1e3 * communication_seconds(record) / record["counts"]["rounds"])
    share = rules.estimates.of("atari.communication_share", cell)
    assert share is not None
    return [
        *(size(rules.estimate(cell, quantity).value) for quantity in moved),
        number(milliseconds.value),
        percent(share.value),
        percent_interval(replace(share, high=min(share.high, 1.0))),
        percent(document_share, 3),
    ]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules = Rules(records, study.name)
    speed, communication = map(study.experiment, ("atari.speed", "atari.communication"))
    serial, modes = speed.parameters["serial"], speed.parameters["modes"]
    by_algorithm = {"V-trace": modes, "PPO": communication.parameters["ppo"]}
    speed_table = tables.mode_table(
        rules,
        speed.id,
        "V-trace on Pong: speed, and milliseconds of a round",
        "parallel mode|steps/s|speedup|95 % interval|collecting, ms|learning, ms",
        [([label], [cell, serial]) for cell, label in modes.items()],
        _speed,
    )
    special = [
        Heading(3, "The time that communication adds to a round"),
        stated(communication),
        tables.mode_table(
            rules,
            communication.id,
            "Communication in a round on Pong",
            "algorithm|parallel mode|weights|experience|gradients|ms|share|95 % interval|document's share",
            [
                ([algorithm, label], [cell])
                for algorithm, labels in by_algorithm.items()
                for cell, label in labels.items()
                if cell != serial
            ],
            partial(_communication, documents.tables["D4.communication"]["total_share"]),
        ),
    ]
    return [*standard_blocks(study, records, special), stated(speed), released_tables(speed_table)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    """The documents claim nothing of Atari."""
    return []
