"""How much more memory this process may take: the machine's, or less in a container or a scheduler's job."""

from __future__ import annotations

import math
import re
from contextlib import suppress
from pathlib import Path


def _number(path: Path, pattern: str) -> float:
    """The number that `pattern` finds in a file, or infinity if there is none, as with a limit of 'max'."""
    with suppress(OSError):
        if found := re.search(pattern, path.read_text(encoding="ascii"), re.MULTILINE):
            return int(found[1])
    return math.inf


def available_bytes(root: Path = Path("/")) -> float:
    """The bytes of memory still available. A control group's cached files count as free, as the kernel drops them."""
    left, membership = [1024 * _number(root / "proc/meminfo", r"^MemAvailable: *(\d+)")], ""
    with suppress(OSError):
        membership = (root / "proc/self/cgroup").read_text(encoding="utf-8", errors="replace")
    for controller, path in re.findall(r"^\d+:(memory|):/(.*)$", membership, re.MULTILINE):
        limit, used = ("memory.limit_in_bytes", "total_rss") if controller else ("memory.max", "anon")
        for group in (Path(path), *Path(path).parents):
            folder = root / "sys/fs/cgroup" / controller / group
            if math.isfinite(taken := _number(folder / "memory.stat", rf"^{used} (\d+)")):
                left.append(_number(folder / limit, r"^(\d+)") - taken)
    return min(left)
