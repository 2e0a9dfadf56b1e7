"""Skips all-reduce configurations that would have more workers than a minibatch has samples."""

from __future__ import annotations

from prl.study.machine.build import Build

# The smallest minibatch among the presets of the study whole_training, which does not change them.
_MINIBATCH = 64


def why_not(build: Build, options: dict[str, str]) -> str:
    """Why a configuration cannot run here, or ''. Studies name this function as `unavailable`."""
    if options.get("agreement") == "all-reduce" and int(options["workers"]) > _MINIBATCH:
        return f"{options['workers']} workers cannot share a minibatch of {_MINIBATCH}"
    return build.reason_refused(options)
