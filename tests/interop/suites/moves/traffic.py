"""Writes records during the moves, and checks that the acknowledged ones remain."""

import contextlib
import itertools
import threading
import time
from collections.abc import Iterable, Iterator

from batches import Batch
from waiting import until

from .client import Client
from .model import Partition


class Traffic:
    def __init__(self, client: Client, partitions: Iterable[Partition]) -> None:
        self._client = client
        self._acknowledged: dict[Partition, dict[int, bytes]] = {partition: {} for partition in partitions}
        self._numbers = itertools.count()
        self._lock = threading.Lock()

    def write(self) -> None:
        """Writes one record to each partition."""
        with self._lock:
            for partition, records in self._acknowledged.items():
                value = b"<%d>" % next(self._numbers)
                offset = self._client.produce(partition, Batch(int(time.time() * 1000), (value,)).encode())
                assert offset not in records, f"{partition} has acknowledged offset {offset} twice"
                records[offset] = value

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Writes nothing during the block, and then connects again."""
        with self._lock:
            yield
            self._client.connect()

    def forget(self, partitions: Iterable[Partition]) -> None:
        with self._lock:
            for partition in partitions:
                self._acknowledged.pop(partition, None)

    def check(self) -> None:
        # The high watermark of a new leader can be behind for a moment.
        for partition in self._acknowledged:
            until(f"{partition} has all acknowledged offsets", lambda: not self._lost(partition), state=lambda: self._lost(partition))

    def _lost(self, partition: Partition) -> list[int]:
        records = self._acknowledged[partition]
        stored = self._client.fetch(partition, min(records))
        return [offset for offset, value in records.items() if value not in stored.get(offset, b"")]
