"""Other libraries doing the same work. Each file is a program of its own that runs in the peers' environment."""

import sys
from pathlib import Path

# The peers' interpreters do not have the package `prl`.
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "python"))
