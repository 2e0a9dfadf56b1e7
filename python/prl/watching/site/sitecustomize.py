"""Installs the hooks as the script and its workers start, since `prl diagnose` puts this folder on PYTHONPATH."""

import contextlib
import importlib
import os
import sys

_here = os.path.dirname(os.path.abspath(__file__))
# Only prl comes from the folder that is put first, so the user's own versions of other packages stay.
sys.path[:] = [os.path.dirname(os.path.dirname(os.path.dirname(_here))), *(one for one in sys.path if one != _here)]
importlib.import_module("prl")
del sys.path[0]
importlib.import_module("prl.watching.hooks").install()

# The interpreter may have a sitecustomize of its own, which this one hides.
_own = sys.modules.pop(__name__)
with contextlib.suppress(ModuleNotFoundError):
    importlib.import_module(__name__)
sys.modules.setdefault(__name__, _own)
