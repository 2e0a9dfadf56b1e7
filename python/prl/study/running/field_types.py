"""The types of the fields that the report reads, in each kind of record.

A shape is a type, a list that holds the shape of all elements, or a dict of shapes by field. The field "*" stands
for all fields, and one that ends in "?" may be null. A field may be absent, and unknown ones are ignored.
"""

from __future__ import annotations

import json
import math
from functools import cache
from types import GenericAlias
from typing import TYPE_CHECKING, Annotated, Any

if TYPE_CHECKING:
    from pydantic import TypeAdapter

_NUMBER = float
_TEXT = str
_FLAG = bool
_MOST_CHARACTERS = 40


def _fields(numbers: str = "", texts: str = "", flags: str = "", **others: Any) -> dict[str, Any]:
    return {
        **dict.fromkeys(numbers.split(), _NUMBER),
        **dict.fromkeys(texts.split(), _TEXT),
        **dict.fromkeys(flags.split(), _FLAG),
        **others,
    }


_BUILD = _fields(texts="commit source_digest", libraries={})
_MACHINE = _fields("usable_cores physical_cores real_cores memory_bytes?", "cpu")
_LINK = _fields("bits_per_second delay_seconds one_way_seconds")
_ANY_KIND = _fields(
    "wall_seconds started_at other_load steal",
    "sitting",
    disturbed_by=[_TEXT],
    provenance=_BUILD,
    machine=_MACHINE,
    cores=_fields("repeats", flags="apart sharing", round_trip_seconds={"*": [_NUMBER]}),
)
_HYPERPARAMETERS = _fields(
    "learning_rate gamma gae_lambda clip epochs minibatch episodes batch subsets train_every updates_per_step",
    hidden=[_NUMBER],
    value_hidden=[_NUMBER],
)
_CONFIGURATION = _fields(
    "workers agents environments envs steps steps_per_round rounds warmup_rounds seed shards server_shards batch pool "
    "local_updates agree_every lag queue_depth threads_per_worker learner_threads slow_factor slow_worker? "
    "solved_return? cut_stragglers? max_lag? min_share epochs minibatch",
    "algorithm environment preset collect inference agreement schedule graph codec step_cost reset_cost",
    hyperparameters=_HYPERPARAMETERS,
    evaluation=_fields("every_rounds episodes final_episodes look_every stop_at_error", "action"),
    cost_rounds=[_NUMBER],
)
_PHASES = "total collect learn overlap"
_EVALUATION = _fields("episodes mean standard_error", "action", returns=[_NUMBER])
_CURVE_POINT = _fields(
    "steps seconds round error training_return? training_episodes busiest_worker_steps evaluation_return "
    "evaluation_standard_error disagreement weights_bytes_of_all_workers episode_return"
)
_ACCOUNTING = _fields(
    "window_seconds rounds ideal_speedup resets? thread_gradient_bytes",
    shares=_fields("*"),
    threads=[_fields("environments resets inference gradients optimiser other transfer waiting", "role")],
    traits=_fields("slowest_worker?", "waiting_side", "actors_wait_much has_straggler mostly_steps"),
)
_TRAINING = _fields(
    "steps_per_second updates_per_second serial_steps_per_second error own_error link_sent_bytes",
    "command parameters_digest values_digest simulator",
    "oversubscribed interrupted reached",
    configuration=_CONFIGURATION,
    counts=_fields("*"),
    seconds=_fields(f"{_PHASES} look start_up evaluate", rounds=[_fields(_PHASES)], workers=[_fields("collect")]),
    communication={"*": _fields("bytes messages transfer_seconds waiting_seconds mean_delivery_seconds")},
    accounting=_ACCOUNTING,
    turns=_fields("count rows_alive memory_bytes", flags="started_alone"),
    curve=[_CURVE_POINT],
    final_evaluation=_EVALUATION,
    first_episode_above=_fields("return steps? seconds?"),
    staleness=[_fields("lag segments")],
    lag_bound=[_fields("learned_steps dropped_steps waited_seconds")],
    diagnostics=[{}],
    divisions=[_fields("round", environments=[_NUMBER])],
    lag=_fields("mean largest", bins=[_fields("least merges")]),
    optimum=_fields("residual error_bound sweeps largest_value own_bias"),
    replay=_fields("added sampled size added_per_second sampled_per_second samples_per_insert?"),
    faults=_fields("ended replaced segments_begun segments_lost merges_lost"),
    reused=_fields(texts="from record checked_by", provenance=_BUILD, machine=_MACHINE),
    versions={},
    warnings=[_TEXT],
)
_COMMAND = _fields(
    "cpu_seconds peak_bytes reported_communication_share steps_factor reported_share late_steps_per_second "
    "return_digits",
    "steps_from steps_unit return_kind return_tag traceback",
    "stopped",
    best_returns=[_fields("steps seconds return")],
    timeline=[_fields("steps seconds")],
)
_TRIAL = _fields("trial stage rounds steps steps_before objective?", parameters={})
_SEARCH = _fields(
    "steps_per_second",
    configuration=_fields("workers trials rounds target?", "search place"),
    counts=_fields("*"),
    seconds=_fields("total", workers=[_NUMBER]),
    results=[_TRIAL],
    models=[_fields("trial stage started reached?")],
)
_EXCHANGE = _fields("workers bytes messages busy_cores", "form", seconds=[_NUMBER])
_MIXING = _fields("members mean_drift", "graph", bytes=[_NUMBER], disagreement=[_NUMBER], messages=[_NUMBER])
_RETURN = _fields("mean_return low high episodes standard_deviation", without_start_luck=_fields("*"))
_CALIBRATION = _fields(
    "rounds steps_per_round target_steps_per_second round_seconds_without_cost step_cost_seconds "
    "learning_seconds_per_step design_step_cost_seconds"
)
_ORIGIN = _fields(
    build=_BUILD,
    machine=_MACHINE,
    profile=_fields("seed_offset budget_factor calibration_rounds", "name"),
    calibration=_CALIBRATION,
    reinforce=_fields("epochs steps seconds_without_cost step_cost_seconds target_seconds", "record"),
)
_PLAN = _fields(
    "postponed",
    texts="optimum",
    cells={"*": _fields("workers environments", "study group regime collect", options=_fields(texts="*"))},
    runs=[
        _fields(
            "replicate",
            "cell record kind command",
            expected=_fields(texts="serial digest may_differ"),
            calibration_disturbed_by=[_TEXT],
        )
    ],
    unavailable=_fields(texts="*"),
    failures=_fields(texts="*"),
    studies={"*": _fields(texts="title source file", flags="built_in retired", left_out=[_TEXT])},
    only_studies=[_TEXT],
    comparisons=[{}],
    endings=[_fields("pairs tested_pairs", "cell against ended")],
    stale=[_ORIGIN | {"cells": [_TEXT]}],
)
_ESTIMATE = _fields("value? low? high? n confidence?", "id quantity basis", cells=[_TEXT], censored=[_TEXT])
_SHAPES: dict[str, dict[str, Any]] = {
    "train": _TRAINING | {"hosts": [_TEXT], "ranks": [_fields("rank", "host", cpus=[_NUMBER])]},
    "subject": _TRAINING,
    "command": _TRAINING | _COMMAND,
    "hosts": _TRAINING | {"link?": _LINK, "measured_link?": _LINK, "cores_of_hosts": [_NUMBER]},
    "exchanges": {"exchanges": [_EXCHANGE], "link?": _LINK, "measured_link?": _LINK},
    "tune": _SEARCH | {"best?": _TRIAL, "reached?": _fields("objective trial? stage? steps? seconds?")},
    "simulation": _fields(
        "message_seconds",
        exchange=_fields("collect_seconds learn_seconds parameters shards trajectory_bytes", "form"),
        network=_fields("bits_per_second hosts one_way_seconds", "transport", "in_turn"),
        points=[_fields("workers bytes messages seconds in_turn_seconds", "form")],
    ),
    "gossip_mixing": _fields("meetings parameters parameter_bytes", runs=[_MIXING]),
    "evaluate several": _fields("episodes workers", policies=[_EVALUATION], seconds=_fields("evaluating total")),
    "codec_costs": {"codecs": {"*": {"*": _fields("encode_seconds decode_seconds encoded_bytes decodings")}}},
    "pendulum_optimum": _fields(
        "horizon_steps grid actions interpolated_value",
        greedy_policy=_RETURN,
        probability_mean_beats=[_fields("episodes threshold probability")],
        extrapolated=_fields("mean_return error"),
        grids=[_fields("grid interpolated_value", greedy_policy=_RETURN)],
    ),
    "calibration": _CALIBRATION,
    "expected_digests": {"digests": _fields(texts="*"), "platform": {"*": _fields(texts="*")}},
    "plan": _ORIGIN | _PLAN,
    "estimates": {"estimates": [_ESTIMATE]},
    "written files": {"parts": {"*": _fields("*")}},
}


def _type_of(shape: Any) -> Any:
    # pydantic is imported late, since the programs that only write a record import this module too.
    from pydantic import Field
    from typing_extensions import TypedDict

    if shape is _NUMBER:
        return Annotated[float, Field(ge=-math.inf)]  # which is false of NaN
    if isinstance(shape, list):
        return GenericAlias(list, _type_of(shape[0]))
    if not isinstance(shape, dict):
        return shape
    if "*" in shape:
        return GenericAlias(dict, (str, _type_of(shape["*"])))
    types = {}
    for name, member in shape.items():
        types[name.removesuffix("?")] = _type_of(member) | None if name.endswith("?") else _type_of(member)
    return TypedDict("Fields", types, total=False)  # type: ignore[operator]


@cache
def _adapter(kind: str) -> TypeAdapter[Any]:
    from pydantic import TypeAdapter

    return TypeAdapter(_type_of(_ANY_KIND | _SHAPES.get(kind, {})))


def wrong_field(record: dict[str, Any], kind: str) -> str:
    """The first field of a wrong type with its value, or '' if there is none."""
    from pydantic import ValidationError

    try:
        _adapter(kind).validate_python(record, strict=True)
    except ValidationError as error:
        fault = error.errors()[0]
        return f"{'.'.join(map(str, fault['loc']))} cannot be {json.dumps(fault['input'])[:_MOST_CHARACTERS]}"
    # The report divides by these fields. Tabular runs that sample a fixed pool make updates, but no steps.
    speed = "updates_per_second" if "updates_per_second" in record else "steps_per_second"
    for name in (speed, "wall_seconds"):
        value = record.get(name)
        if isinstance(value, int | float) and not record.get("interrupted") and not 0 < value < math.inf:
            return f"{name} is {value}, and must be above 0"
    return ""
