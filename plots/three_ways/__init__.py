"""The three ways to parallelise of document D3 (D3.c1), and what distributed sampling and a parameter server spread (D3.c8)."""

from __future__ import annotations

from ..ppo.timing import learning_share as learning_share
