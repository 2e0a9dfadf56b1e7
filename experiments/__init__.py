"""What is measured (TOML files), and what runs it."""

import sys
from pathlib import Path

from experiments.moved_modules import MovedModules

# In a checkout, the package `prl` lies below python/.
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "python"))
# First, or the folder experiments/gpu would stand in for the module of that name.
sys.meta_path.insert(0, MovedModules())
