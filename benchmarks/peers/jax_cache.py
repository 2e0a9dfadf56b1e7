"""Caches JAX's compiled programs, since a peer is launched many times and compiles for longer than it runs."""

from __future__ import annotations

import sys
from pathlib import Path

import jax


def keep_compiled_programs() -> None:
    jax.config.update("jax_compilation_cache_dir", str(Path(sys.prefix) / "compiled"))
    jax.config.update("jax_persistent_cache_min_compile_time_secs", 0)
