"""Finds replicas that move faster than the user has allowed. It judges configs, and never measures a speed."""

import contextlib
import threading
from collections.abc import Iterable, Iterator

from .client import Client
from .model import Move, Partition, Placement, missing_throttles


class Watcher:
    def __init__(self, client: Client) -> None:
        self._client = client
        self._limits: dict[Partition, int] = {}
        # Each run sets its limits first. So no sample spans the end of a move and the start of an equal one.
        self._lock = threading.Lock()
        self._is_paused = False
        self.violations: list[str] = []

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Judges nothing during the block, because the client needs all brokers."""
        with self._lock:
            self._is_paused = True
        try:
            yield
        finally:
            self._is_paused = False

    def limit(self, partitions: Iterable[Partition], rate: int) -> None:
        with self._lock:
            self._limits |= dict.fromkeys(partitions, rate)

    def forget(self, partitions: Iterable[Partition]) -> None:
        with self._lock:
            for partition in partitions:
                self._limits.pop(partition, None)

    def sample(self) -> None:
        """Judges the moves that run both before and after their configs are read."""
        with self._lock:
            if self._is_paused:
                return
            before = self._client.moves()
            missing = self._missing_throttles(before)
            after = self._client.moves() if missing else {}
            for partition, reason in missing.items():
                if after.get(partition) == before[partition]:
                    self.violations.append(f"during the move of {reason}")

    def check_start(self, targets: Placement) -> None:
        """Judges moves whose request is about to reach the cluster. Samples would miss the short ones."""
        with self._lock:
            if self._is_paused:
                return
            moves = {}
            for partition, replicas in self._client.placement().items():
                if partition in targets:
                    moves[partition] = Move(frozenset(replicas), frozenset(targets[partition]) - frozenset(replicas))
            self.violations += [f"at the start of {reason}" for reason in self._missing_throttles(moves).values()]

    def _missing_throttles(self, moves: dict[Partition, Move]) -> dict[Partition, str]:
        limited = {partition: move for partition, move in moves.items() if partition in self._limits}
        if not limited or not self._compare(limited):
            return {}

        # A broker may not have shown the latest configs yet.
        self._client.wait_for_brokers()
        return self._compare(limited)

    def _compare(self, moves: dict[Partition, Move]) -> dict[Partition, str]:
        throttles = self._client.throttles({partition.topic for partition in moves})
        missing = {}
        for partition, move in moves.items():
            if reason := next(missing_throttles(partition, move, self._limits[partition], throttles), None):
                missing[partition] = reason
        return missing
