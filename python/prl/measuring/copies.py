"""Independent copies of one training, which take each turn at the same time.

The copies share only the hardware, so their joint speed is what the machine can give to any parallel mode.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from prl.measuring.warm import WarmProgram


class Copies(WarmProgram):
    """A warm program with further copies beside it. Each has a clock of its own, and only the first writes a record."""

    def __init__(self, count: int, folder: Path | None = None) -> None:
        super().__init__(folder=folder)
        self._others = [WarmProgram(folder=folder) for _ in range(count - 1)]

    @property
    def spans_by_copy(self) -> list[list[tuple[float, float]]]:
        return [program.spans for program in (self, *self._others)]

    def start(self, command: Sequence[str]) -> None:
        # Otherwise every copy would choose the fastest kind of core, and leave the others idle.
        words = ["PRL_CORES=all", *command]
        super().start(words)
        place = words.index("--record")
        del words[place : place + 2]
        for other in self._others:
            self.enter_context(other)
            other.start(words)

    def give(self, job: Any) -> None:
        super().give(job)
        for other in self._others:
            other.give(job)

    def _await_all(self, wait: Callable[..., Any], seconds: float, tick: Callable[[], None]) -> Any:
        """Waits in a thread for each copy, so that its clock stops when it has finished its own work."""
        with ThreadPoolExecutor(len(self._others) + 1) as pool:
            answers = [pool.submit(wait, other, seconds, lambda: None) for other in self._others]
            own_answer = wait(self, seconds, tick)
        for answer in answers:
            answer.result()
        return own_answer

    def await_answer(self, seconds: float, tick: Callable[[], None]) -> Any:
        return self._await_all(WarmProgram.await_answer, seconds, tick)

    def await_end(self, seconds: float, tick: Callable[[], None]) -> None:
        self._await_all(WarmProgram.await_end, seconds, tick)
