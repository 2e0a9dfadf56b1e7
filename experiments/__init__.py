"""What is measured (TOML files), and what runs it."""

import sys
from pathlib import Path

# In a checkout, the package `prl` lies below python/.
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "python"))
