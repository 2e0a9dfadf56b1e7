"""A batch of one instance in an interpreter of its own, which the replay check drives as prl drives a worker's."""

from __future__ import annotations

import contextlib
import os
import socket
import sys
from pathlib import Path

from prl.env_host import ending
from prl.env_host.connection import ANSWERS, LIFELINE, MEMORY, MODULE_MEMORY, REQUESTS, tell_limit
from prl.env_host.description import Description
from prl.env_host.errors import ContractError
from prl.env_host.making import Maker

_PACKAGES = str(Path(__file__).parents[2])
# As kBootstrap of envs/external/python_request.cpp.
_START = "import sys; sys.path[0] = sys.argv[1]; from prl.env_host.main import main; main(sys.argv[2:])"


class OtherInterpreter:
    """`memory` is the descriptor of the shared batch. The instance's number is higher than the first's by `offset`."""

    def __init__(
        self, maker: Maker, description: Description, memory: int, offset: int, closing: contextlib.ExitStack
    ) -> None:
        self.description = description
        self._close_seconds = maker.setting.close_seconds
        self._connection, theirs = socket.socketpair()
        self._received = b""
        options = [*maker.options, f"--first-index={maker.setting.first_index + offset}", "--described="]
        command = [sys.executable, "-u", "-c", _START, _PACKAGES, maker.name, "1", *options, *maker.arguments]
        actions = [(os.POSIX_SPAWN_DUP2, theirs.fileno(), target) for target in (REQUESTS, ANSWERS)]
        # It needs no lifeline and no module, since it belongs to this interpreter's process group and only steps.
        actions += [(os.POSIX_SPAWN_DUP2, memory, target) for target in (MEMORY, LIFELINE, MODULE_MEMORY)]
        self._process = os.posix_spawn(sys.executable, command, os.environ, file_actions=actions)
        theirs.close()
        closing.callback(self._end)
        while not self._await_answer().startswith(b"D"):
            pass

    def _await_answer(self) -> bytes:
        while b"\0" not in self._received:
            data = self._connection.recv(4096)
            if not data:
                raise ContractError("its interpreter ended")
            self._received += data
        answer, _, self._received = self._received.partition(b"\0")
        if answer.startswith(b"E"):
            raise ContractError(answer[1:].decode())
        return answer

    def run(self, _shared: object) -> None:
        self._connection.sendall(b"r")
        while self._await_answer():
            pass

    def _end(self) -> None:
        tell_limit(2 * self._close_seconds)
        self._connection.close()
        os.kill(self._process, ending.INTERRUPT)
        os.waitpid(self._process, 0)
