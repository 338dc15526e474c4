"""One process of `kr` behind its relay."""

import contextlib
import os
import pathlib
import signal

from cluster import KR
from laws.case import DEADLINE_SECONDS
from waiting import Background, until

from .relay import Relay


class Run:
    """Runs `command` with the folder of `output` as its home."""

    def __init__(self, command: list[str], relay: Relay, output: pathlib.Path) -> None:
        self._resources = contextlib.ExitStack()
        self.relay = self._resources.enter_context(relay)
        env = {"HOME": str(output.parent), "PATH": os.environ["PATH"]}
        self._program = self._resources.enter_context(Background([KR, *command, "-b", relay.bootstrap], output, env=env))

    def close(self) -> None:
        self._resources.close()

    def has_ended(self) -> bool:
        return self._program.process.poll() is not None

    def wait_for_pause(self) -> None:
        """Also returns if the run ends before the moment of its pause."""
        until("kr is paused", lambda: self.relay.is_paused() or self.has_ended(), DEADLINE_SECONDS)

    def wait_for_moves(self) -> None:
        until("kr has started moves", lambda: self.relay.has_started_moves() or self.has_ended(), DEADLINE_SECONDS)

    def stop(self, reason: signal.Signals) -> None:
        """Ends a paused run. After SIGKILL, its held requests never reach the cluster."""
        self._program.process.send_signal(reason)
        if reason != signal.SIGKILL:
            self.relay.resume()
        self.wait()

    def wait(self) -> int:
        code = int(self._program.process.wait(DEADLINE_SECONDS))
        self.close()
        return code

    def expect_success(self) -> None:
        code = self.wait()
        assert code == 0, f"kr exited with {code}"

    def __str__(self) -> str:
        return f"{self._program.out.read_text()}{self._program.err.read_text()}[exit code {self._program.process.poll()}]"
