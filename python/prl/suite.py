"""The suite's own files, which lie outside the package: its studies, programs, figures and templates.

`plots/ppo.py` is imported as `prl.suite.plots.ppo`, so it never hides a user's own folder `plots`.
"""

from pathlib import Path

_PACKAGE = Path(__file__).resolve().parent
# The checkout, or its image in a wheel.
SUITE = _PACKAGE / "_native" / "lib" if (_PACKAGE / "_native").is_dir() else _PACKAGE.parents[1]
# A checkout has no `prl` on the PATH, and an installed package has no build folder.
PROGRAM_AS_TYPED = "build/prl" if (SUITE / "Makefile").is_file() else "prl"

__path__ = [str(SUITE)]
