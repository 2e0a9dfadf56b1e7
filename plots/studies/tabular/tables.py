"""Tables of tabular Q-learning: updates a second by form, errors by table and step size, agents by number."""

from __future__ import annotations

from plots.records import Record, RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, number, percent, seconds, whole
from plots.studies.tabular.runs import Tabular, learning_seconds, step_size_text, steps_taken, updates_per_second


def _configuration(tabular: Tabular, cell: str) -> Record:
    return dict(next(iter(tabular.runs(cell).values()))["configuration"])


def _mark(tabular: Tabular, cell: str) -> str:
    busy = any(record["oversubscribed"] for record in tabular.runs(cell).values())
    return " (oversubscribed)" if busy else ""


def speed_table(records: RecordSet) -> Table:
    tabular, rows = Tabular(records), []
    for cell in tabular.cells("speed"):
        own = _configuration(tabular, cell)
        serial = f"speed-{own['experience']}-serial"
        rate = tabular.timing(cell, updates_per_second)
        ratio = tabular.estimates.of("tabular.speedup", cell, serial)
        label = own["collect"] if cell == serial else f"{own['collect']}, {own['agreement']}{_mark(tabular, cell)}"
        over = (number(ratio.value), interval(ratio)) if ratio else (NOTHING, NOTHING)
        rows.append(Row((own["experience"], label, str(own["workers"]), number(rate.value / 1e6), *over, str(rate.n))))
    columns = ("drawn from", "form", "W", "M updates/s", "over serial", "95 % interval", "n")
    return Table("D1.tabular_speed", "Q-learning: speedup in updates/s, by source of transitions and synchronisation strategy", columns, tuple(rows), frozenset({2, 3, 4, 5, 6}))


def error_table(records: RecordSet) -> Table:
    tabular, rows = Tabular(records), []
    for cell in [*tabular.cells("limit"), *tabular.cells("subsets")]:
        own = _configuration(tabular, cell)
        hyperparameters = own["hyperparameters"]
        first = next(iter(tabular.runs(cell).values()))
        largest = first["optimum"]["largest_value"]
        error = tabular.estimates.of("tabular.absolute_error", cell)
        part = percent(tabular.estimates.of("tabular.relative_error", cell).value)
        rule = (step_size_text(first), hyperparameters["robbins_monro"], str(hyperparameters["subsets"]))
        what = (own["environment"], str(own["workers"]), *rule)
        rows.append(Row((*what, number(largest), number(error.value), part, str(error.n))))
    columns = ("table", "W", "step size", "its conditions", "subsets", "largest |Q*|", "error", "of it", "n")
    return Table("D1.tabular_error", "Q-learning: ||Q - Q*|| at the end", columns, tuple(rows), frozenset({1, 4, 5, 6, 7, 8}))


def agents_table(records: RecordSet) -> Table:
    tabular, rows = Tabular(records), []
    for cell in tabular.cells("agents"):
        own = _configuration(tabular, cell)
        single = f"{cell.rpartition('-')[0]}-1"
        steps, took = tabular.estimate(cell, steps_taken), tabular.timing(cell, learning_seconds)
        ratio = tabular.estimates.of("tabular.speedup_to_target", cell, single)
        over = (number(ratio.value), interval(ratio)) if ratio else (NOTHING, NOTHING)
        label = f"{own['agents']}{_mark(tabular, cell)}"
        error = number(own["evaluation"]["stop_at_error"], 2)
        took_text = (tabular.reached(cell), whole(steps.value), seconds(took.value))
        rows.append(Row((own["step_cost"].replace(":", " "), error, label, *took_text, *over)))
    columns = ("step cost", "error", "agents", "reached", "steps", "time", "1 agent / this", "95 % interval")
    title = "Q-learning: agents that share a table, until ||Q - Q*|| is reached (mean steps, typical time, and speedup paired by seed)"
    return Table("D1.tabular_agents", title, columns, tuple(rows), frozenset({1, 3, 4, 5, 6, 7}))


def tabular_tables(records: RecordSet) -> list[Table]:
    """Those that have rows."""
    return [table for table in (speed_table(records), error_table(records), agents_table(records)) if table.rows]
