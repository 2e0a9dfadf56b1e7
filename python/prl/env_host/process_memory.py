"""Ends a run whose instances' processes would use up the memory, before the kernel kills some program for it."""

from __future__ import annotations

import time
from collections.abc import Sequence

from prl.env_host.errors import ContractError
from prl.memory import available_bytes
from prl.process_tree import private_bytes

WAY_ON = "give fewer --envs, or let instances share a process with --instances-per-process N"
# The first steps copy about this much of the interpreter's memory.
_BYTES_OF_FIRST_STEPS = 3e6
# The processes must leave this share of their own size free.
_RESERVE = 0.1
# Reading the sizes of all processes is slow, so it waits until this little is left.
_SCARCE_BYTES = 2e9
_SECONDS_BETWEEN_LOOKS = 0.25


def require_room(latest: int, made: int, wanted: int) -> None:
    """Raises ContractError unless the remaining processes fit, if each is as large as the `latest` one."""
    each = private_bytes(latest) + _BYTES_OF_FIRST_STEPS
    available = available_bytes()
    if (wanted - made + _RESERVE * wanted) * each > available:
        raise ContractError(
            f"its instances need {wanted} processes of {each / 1e6:.0f} MB each, and {available / 1e6:.0f} MB are free "
            f"after the first {made}: {WAY_ON}. Arrays that the module loads when it is imported are shared"
        )


class GrowthWatch:
    """A process gets its own copy of every Python object that it reads, so it can grow long after its start."""

    def __init__(self, processes: Sequence[int]) -> None:
        self._processes = processes
        self._next_look = 0.0

    def look(self) -> None:
        if time.monotonic() < self._next_look:
            return
        available = available_bytes()
        held = sum(map(private_bytes, self._processes)) if available < _SCARCE_BYTES else 0
        if available < _RESERVE * held:
            raise ContractError(
                f"the {len(self._processes)} processes of its instances have grown to {held / 1e6:.0f} MB, and only "
                f"{available / 1e6:.0f} MB are free: {WAY_ON}"
            )
        self._next_look = time.monotonic() + _SECONDS_BETWEEN_LOOKS
