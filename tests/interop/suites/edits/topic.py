"""A compacted topic that real producers write, and that kcat reads."""

import contextlib
import json
import re
import select
import subprocess
import tempfile

from clients import Client
from versions import CLIENTS
from waiting import run, until

from edits.generator import Batch, History, Letter, Record

# Key of the records that close the segments for a compaction.
_FILLER = "filler"
# Pause between two runs of kcat.
_POLL = 0.1


class Producer(contextlib.ExitStack):
    """The program `history` of a library. Leaving the context kills it."""

    def __init__(self, library: str, bootstrap: str):
        super().__init__()
        command = Client(library, CLIENTS[library][0]).program("history", bootstrap)
        self._process = self.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.callback(self._process.kill)

    def call(self, *fields: str) -> None:
        print(*fields, sep="\t", file=self._process.stdin, flush=True)
        has_answered = select.select([self._process.stdout], [], [], 120)[0]
        assert has_answered and self._process.stdout.readline() == "done\n", f"the producer has failed at {fields[:2]}"


class Topic:
    """Topic with a history. It has one segment in each partition, so nothing is compacted before `compact`."""

    def __init__(self, cluster, producers: dict[str, Producer], name: str, history: History):
        self.name = name
        self._cluster = cluster
        self._producers = producers
        self._history = history
        self._partitions = history.phases[-1].partitions

    def fill(self) -> None:
        first, *_ = phases = self._history.phases
        self._cluster.admin("topic", "create", self.name, "-p", first.partitions, "-C", "cleanup.policy=compact")
        for phase in phases:
            if phase is not first:
                self._cluster.admin("topic", "add-partitions", self.name, phase.partitions, "--yes")
                for library in self._history.libraries:
                    self._producers[library].call("reconnect")
            for batch in phase.batches:
                self._write(self.name, batch)

        # A broker writes the markers of a transaction after it has answered the producer.
        until("all transactions have ended", lambda: self._ends("read_committed") == self._ends("read_uncommitted"), poll=_POLL)

    def _write(self, topic: str, batch: Batch) -> None:
        fields = [field for key, value in batch.records for field in (key, json.dumps(value) if value else "")]
        self._producers[batch.library].call(batch.ending, topic, *fields)

    def producers_partitions(self, keys: list[str]) -> dict[str, int]:
        """Returns the partitions that the first library selects now. It writes the keys to another topic of this size."""
        probe = f"{self.name}-probe"
        self._cluster.admin("topic", "create", probe, "-p", self._partitions)
        self._write(probe, Batch(self._history.libraries[0], "plain", [(key, None) for key in keys]))
        return {record.key: record.partition for record in self._read(probe, "read_committed")}

    def write_letters(self, letters: list[Letter]) -> str:
        """Writes dead letters with the headers of Kafka Connect to a new topic, and returns its name."""
        name = f"{self.name}-dlq"
        self._cluster.admin("topic", "create", name, "-p", 1)
        with tempfile.NamedTemporaryFile("w") as file:
            file.writelines(json.dumps(self._letter_line(letter)) + "\n" for letter in letters)
            file.flush()
            self._cluster.admin("produce", name, "-J", file.name)
        return name

    def _letter_line(self, letter: Letter) -> dict:
        original = letter.original
        line = {"key": original.key, "value": json.dumps(original.value)}
        if letter.keeps_timestamp:
            line["timestamp"] = original.timestamp
        if letter.headers != "missing":
            # A copy has closed the gaps of compaction, so the headers name a higher offset.
            offset = original.offset + (1000 if letter.headers == "obsolete" else 0)
            position = {"topic": self.name, "partition": original.partition, "offset": offset}
            line["headers"] = [{"key": f"__connect.errors.{name}", "value": str(value)} for name, value in position.items()]
        return line

    def _consume(self, topic: str, isolation: str, *options: str) -> subprocess.CompletedProcess:
        settings = ["-X", f"isolation.level={isolation}", "-X", "fetch.wait.max.ms=10"]
        return run(["kcat", "-b", self._cluster.bootstrap, "-C", "-t", topic, "-e", *settings, *options])

    def _ends(self, isolation: str) -> set[tuple[bytes, bytes]]:
        return set(re.findall(rb"\[(\d+)\] at offset (\d+)", self._consume(self.name, isolation).stderr))

    def _read(self, topic: str, isolation: str) -> list[Record]:
        records = []
        for line in self._consume(topic, isolation, "-Z", "-f", r"%p\t%o\t%T\t%k\t%s\n").stdout.decode().splitlines():
            *numbers, key, value = line.split("\t")
            if key != _FILLER:
                records.append(Record(*map(int, numbers), key, None if value == "NULL" else json.loads(value)))
        return records

    def log(self) -> list[Record]:
        """Returns the committed records."""
        return self._read(self.name, "read_committed")

    def wait_for_more_than(self, count: int) -> list[Record]:
        """Returns the committed records as soon as they are more than `count`."""
        return until("the record is written", lambda: len(log := self.log()) > count and log, poll=_POLL)

    def compact(self) -> None:
        """Waits until the broker has removed all older versions and all aborted records."""
        self._cluster.admin("topic", "config", "set", self.name, "segment.ms=1", "min.cleanable.dirty.ratio=0", "--yes")

        def is_compacted() -> bool:
            for partition in range(self._partitions):
                run(["kcat", "-b", self._cluster.bootstrap, "-P", "-t", self.name, "-p", partition, "-k", _FILLER], stdin=b"0\n")
            stored = self._read(self.name, "read_uncommitted")
            return len(stored) == len({(record.partition, record.key) for record in self.log()})

        until("the topic is compacted", is_compacted, 120, poll=5 * _POLL)
