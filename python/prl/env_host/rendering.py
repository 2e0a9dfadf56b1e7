"""Finds out whether an environment's steps spend their time on drawing pictures that the policy does not see."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from types import FrameType
from typing import Any

from prl.env_host.world import World

_NOTICEABLE_SECONDS = 1e-3
# Other names, such as render_depth, may compute the observation.
_DRAWING_FUNCTIONS = ("render", "render_frame", "render_human", "render_gui")


def _time_step(step: Callable[[], object]) -> tuple[float, float]:
    """The seconds of a step, and those of its longest call of a function that is named like `render`."""
    entered: dict[FrameType, float] = {}
    calls = [0.0]

    def note(frame: FrameType, event: str, _value: Any) -> None:
        if event == "call" and frame.f_code.co_name.lstrip("_") in _DRAWING_FUNCTIONS:
            entered[frame] = time.perf_counter()
        elif event == "return" and frame in entered:
            calls.append(time.perf_counter() - entered.pop(frame))

    began = time.perf_counter()
    sys.setprofile(note)
    try:
        step()
    finally:
        sys.setprofile(None)
    return time.perf_counter() - began, max(calls)


def rendering_warning(environment: Any, step: Callable[[], object], observes_images: bool, given_mode: Any) -> str:
    """The warning, or '' if there is none. A class's default render_mode says nothing, as many never draw unasked."""
    drawing = environment.unwrapped if isinstance(environment, World) else environment
    mode = getattr(drawing, "render_mode", None) or given_mode
    asked = given_mode or getattr(getattr(environment, "spec", None), "kwargs", {}).get("render_mode")
    if asked != "human":
        # Pictures in these modes may be meant for observations, or for the videos of a few episodes.
        if mode != "human" and (observes_images or str(mode).endswith("_array")):
            return ""
        # One slow call may be an accident.
        for _ in range(2):
            whole, rendering = _time_step(step)
            if rendering < max(_NOTICEABLE_SECONDS, whole / 2):
                return ""
    remedy = f"train without render_mode={mode}" if mode else "do not call render() in step()"
    return f"the environment is rendering in every step, which slows the training: {remedy}, and render in prl evaluate"
