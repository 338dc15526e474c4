"""Writes records while a cluster changes, and notes each acknowledgement and its delay."""

import concurrent.futures
import contextlib
import threading
import time
from collections.abc import Callable, Iterator

from waiting import until


@contextlib.contextmanager
def repeating(action: Callable[[], None], pause: float) -> Iterator[None]:
    """Repeats an action in the background until the block ends. Raises its first error then."""
    has_ended = threading.Event()

    def repeat() -> None:
        while not has_ended.wait(pause):
            action()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        repetitions = pool.submit(repeat)
        try:
            yield
        finally:
            has_ended.set()
        repetitions.result()


class Ledger:
    """Numbered records. `produce` returns true for an acknowledged record, and false for an unsent one."""

    def __init__(self, produce: Callable[[str], bool]) -> None:
        self._produce = produce
        self.records: list[str] = []
        self._delays: list[float] = []

    def write(self) -> None:
        record = str(len(self.records))
        began = time.monotonic()
        until(f"record {record} is written", lambda: self._produce(record), seconds=180, poll=0.5)
        self._delays.append(time.monotonic() - began)
        self.records.append(record)

    def longest_delay_during(self, change: Callable[[], object]) -> float:
        """Writes during a change and once after it. Returns the seconds that the slowest write took."""
        self._delays = []
        with repeating(self.write, pause=0.5):
            change()
        self.write()
        return max(self._delays)
