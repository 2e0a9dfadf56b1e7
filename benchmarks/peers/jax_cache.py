"""A comparison launches a peer many times, and JAX compiles for longer than all rounds of a launch take."""

from __future__ import annotations

import sys
from pathlib import Path

import jax


def keep_compiled_programs() -> None:
    jax.config.update("jax_compilation_cache_dir", str(Path(sys.prefix) / "compiled"))
    jax.config.update("jax_persistent_cache_min_compile_time_secs", 0)
