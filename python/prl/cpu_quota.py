"""The CPU quota of this process's control groups, as containers and some schedulers set it."""

from __future__ import annotations

import math
from collections import Counter
from contextlib import suppress
from pathlib import Path


def _text(path: Path) -> str:
    with suppress(OSError):
        return path.read_text(encoding="utf-8", errors="replace")
    return ""


def cpu_quota(membership: str | None = None, root: Path = Path("/sys/fs/cgroup")) -> tuple[float, Path | None]:
    """The cores that the tightest control group allows, and its folder. `membership` is as in /proc/self/cgroup."""
    quotas: list[tuple[float, Path | None]] = [(math.inf, None)]
    for line in (membership or _text(Path("/proc/self/cgroup"))).splitlines():
        _, controllers, path = line.split(":", 2)
        if controllers and "cpu" not in controllers.split(","):
            continue
        for group in (Path(path), *Path(path).parents):
            folder = Path(root, "cpu" if controllers else "", *group.parts[1:])
            names = ("cpu.cfs_quota_us", "cpu.cfs_period_us") if controllers else ("cpu.max",)
            words = " ".join(_text(folder / name) for name in names).split()
            if len(words) == 2 and all(word.isdigit() for word in words):
                quotas.append((int(words[0]) / int(words[1]), folder))
    return min(quotas, key=lambda one: one[0])


def group_counts(folder: Path | None) -> Counter[str]:
    """The counts in a control group's cpu.stat. They include its CPU time `usage_usec` in version 1 too."""
    counts: Counter[str] = Counter()
    if folder:
        accounting = Path(str(folder).replace("/cpu", "/cpuacct", 1), "cpuacct.usage")
        counts["usage_usec"] = int(_text(accounting) or 0) // 1000
        for name, count in map(str.split, _text(folder / "cpu.stat").splitlines()):
            counts[name] = int(count)
    return counts
