"""Content of a cluster, and the rules by which the acknowledged content is compared with the actual one. No I/O."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from .steps import COMPACTED_TOPIC


class Record(NamedTuple):
    offset: int
    key: str
    value: str


class GroupPartition(NamedTuple):
    group: str
    topic: str
    partition: int


@dataclass
class Partition:
    start_offset: int = 0
    # Without the records of aborted transactions.
    records: list[Record] = field(default_factory=list)

    def trim(self, offset: int) -> None:
        self.start_offset = offset
        self.records = [record for record in self.records if record.offset >= offset]


@dataclass
class Topic:
    partitions: list[Partition]
    # None if the topic has no override.
    retention_ms: str | None = None


@dataclass
class Content:
    topics: dict[str, Topic] = field(default_factory=dict)
    committed_offsets: dict[GroupPartition, int] = field(default_factory=dict)

    def delete_topic(self, topic: str) -> None:
        del self.topics[topic]
        self.committed_offsets = {key: offset for key, offset in self.committed_offsets.items() if key.topic != topic}

    def delete_group(self, group: str) -> None:
        self.committed_offsets = {key: offset for key, offset in self.committed_offsets.items() if key.group != group}

    def partition_counts(self) -> dict[str, int]:
        return {name: len(topic.partitions) for name, topic in self.topics.items()}


def differences(expected: Content, actual: Content) -> Iterator[str]:
    """Describes each way in which the actual content is wrong."""
    if actual.committed_offsets != expected.committed_offsets:
        yield f"the committed offsets are {actual.committed_offsets} instead of {expected.committed_offsets}"
    if actual.partition_counts() != expected.partition_counts():
        yield f"the partition counts are {actual.partition_counts()} instead of {expected.partition_counts()}"
        return

    for name, topic in expected.topics.items():
        found = actual.topics[name]
        if found.retention_ms != topic.retention_ms:
            yield f"{name} has retention.ms={found.retention_ms} instead of {topic.retention_ms}"
        for index, partition in enumerate(topic.partitions):
            for difference in _log_differences(partition, found.partitions[index], name == COMPACTED_TOPIC):
                yield f"{name}-{index} {difference}"


def _log_differences(expected: Partition, actual: Partition, is_compacted: bool) -> Iterator[str]:
    if actual.start_offset != expected.start_offset:
        yield f"starts at offset {actual.start_offset} instead of {expected.start_offset}"

    newest_by_key = {record.key: record for record in expected.records}
    required = set(newest_by_key.values() if is_compacted else expected.records)
    if lost := required - set(actual.records):
        yield f"has lost {len(lost)} of {len(required)} records, first {min(lost)}"
    if unexpected := set(actual.records) - set(expected.records):
        yield f"has {len(unexpected)} unexpected records, first {min(unexpected)}"
    if actual.records != sorted(set(actual.records)):
        yield "returns records twice or out of order"
