"""Content of a cluster, and the model of everything that a cluster has acknowledged. No I/O."""

from dataclasses import dataclass, field
from typing import NamedTuple

from .traits import OLD_RELEASES, RELEASES, Trait

FIRST_BROKERS = frozenset({1, 2, 3})
FIRST_SEPARATE_CONTROLLERS = frozenset({101, 102, 103})


class Record(NamedTuple):
    offset: int
    key: str
    # None in a tombstone.
    value: str | None


class GroupPartition(NamedTuple):
    group: str
    topic: str
    partition: int


class Commit(NamedTuple):
    offset: int
    # On the monotonic clock.
    seconds: float


class Placement(NamedTuple):
    replicas: list[int]
    isr: set[int]
    leader: int


@dataclass
class Layout:
    """Brokers and partitions in a metadata response, including those of internal topics."""

    brokers: set[int]
    partitions: dict[tuple[str, int], Placement]


@dataclass
class Log:
    start_offset: int = 0
    # Without the records of aborted and open transactions.
    records: list[Record] = field(default_factory=list)


@dataclass
class Settings:
    """One setting of each kind. None means that it is not set."""

    acl_principal: str | None = None
    scram_iterations: int | None = None
    producer_byte_rate: int | None = None
    default_retention_ms: str | None = None
    # Id and text of each version of one subject.
    schemas: list[tuple[int, str]] = field(default_factory=list)


@dataclass
class Content:
    """Content that a client has read from a cluster."""

    logs: dict[tuple[str, int], Log] = field(default_factory=dict)
    topic_configs: dict[str, dict[str, str]] = field(default_factory=dict)
    committed_offsets: dict[GroupPartition, int] = field(default_factory=dict)
    settings: Settings = field(default_factory=Settings)


@dataclass
class Partition(Log):
    replicas: list[int] = field(default_factory=list)
    # A lower bound, because transaction markers take offsets too.
    end_offset: int = 0
    # Records before this offset were in the log while the topic was compacted.
    compacted_end: int = 0

    def trim(self, offset: int) -> None:
        self.start_offset = offset
        self.end_offset = max(self.end_offset, offset)
        self.records = [record for record in self.records if record.offset >= offset]


@dataclass
class Topic:
    partitions: list[Partition]
    # Only the overrides.
    configs: dict[str, str] = field(default_factory=dict)

    def has_policy(self, policy: str) -> bool:
        return policy in self.configs.get("cleanup.policy", "delete").split(",")

    def expose_to_cleaner(self) -> None:
        """Allows the compaction of all records so far, if the policy does."""
        if self.has_policy("compact"):
            for partition in self.partitions:
                partition.compacted_end = partition.end_offset

    def add_records(self, written: list[list[Record]]) -> None:
        for partition, records in zip(self.partitions, written):
            partition.records = sorted(partition.records + records)


@dataclass
class OpenTransaction:
    producer_id: int
    producer_epoch: int
    # Records of each partition, by topic.
    written: dict[str, list[list[Record]]]
    commits: dict[GroupPartition, Commit]


@dataclass
class Nodes:
    brokers: set[int]
    voters: set[int]
    # Brokers that are controllers too, even while they are no voters.
    combined: set[int]
    has_dynamic_quorum: bool
    release: str
    stopped: int | None = None
    # The broker whose second log directory has failed.
    degraded: int | None = None

    @classmethod
    def from_traits(cls, traits: list[Trait]) -> Nodes:
        is_separate = Trait.SEPARATE_CONTROLLERS in traits
        return cls(
            brokers=set(FIRST_BROKERS),
            voters=set(FIRST_SEPARATE_CONTROLLERS if is_separate else FIRST_BROKERS),
            combined=set() if is_separate else set(FIRST_BROKERS),
            has_dynamic_quorum=Trait.DYNAMIC_QUORUM in traits,
            release=next((OLD_RELEASES[trait] for trait in traits if trait in OLD_RELEASES), RELEASES[-1]),
        )

    @property
    def faulty(self) -> int | None:
        return self.stopped or self.degraded

    @property
    def healthy(self) -> set[int]:
        return self.brokers - {self.faulty}

    def has_release(self, release: str) -> bool:
        return RELEASES.index(self.release) >= RELEASES.index(release)


@dataclass
class Model:
    nodes: Nodes
    topics: dict[str, Topic] = field(default_factory=dict)
    commits: dict[GroupPartition, Commit] = field(default_factory=dict)
    transactions: dict[str, OpenTransaction] = field(default_factory=dict)
    settings: Settings = field(default_factory=Settings)
    # Offsets of the jobs that the share group has not accepted.
    unfinished_jobs: set[int] = field(default_factory=set)
    has_early_expiry: bool = False
    # A restore pauses the retention of records and offsets.
    is_restored: bool = False

    def partitions(self) -> dict[tuple[str, int], Partition]:
        return {(name, index): partition for name, topic in self.topics.items() for index, partition in enumerate(topic.partitions)}

    def online_partitions(self) -> dict[tuple[str, int], Partition]:
        return {key: partition for key, partition in self.partitions().items() if self.nodes.healthy & set(partition.replicas)}

    def is_online(self, topic: str) -> bool:
        return all(self.nodes.healthy & set(partition.replicas) for partition in self.topics[topic].partitions)

    def is_in_transaction(self, topic: str) -> bool:
        return any(topic in transaction.written for transaction in self.transactions.values())

    def stable_records(self, topic: str, index: int) -> list[Record]:
        """Returns the records of a partition before its last stable offset."""
        records = self.topics[topic].partitions[index].records
        for transaction in self.transactions.values():
            written = transaction.written.get(topic, [])
            if index < len(written):
                records = [record for record in records if record.offset < written[index][0].offset]
        return records

    def commit(self, transaction: OpenTransaction) -> None:
        for topic, written in transaction.written.items():
            self.topics[topic].add_records(written)

        # The offset that was sent last wins, whenever its transaction ends.
        for key, commit in transaction.commits.items():
            if key not in self.commits or self.commits[key].seconds < commit.seconds:
                self.commits[key] = commit

    def delete_topic(self, topic: str) -> None:
        del self.topics[topic]
        self.commits = {key: commit for key, commit in self.commits.items() if key.topic != topic}
        for transaction in self.transactions.values():
            transaction.written.pop(topic, None)
            transaction.commits = {key: commit for key, commit in transaction.commits.items() if key.topic != topic}

    def delete_group(self, group: str) -> None:
        self.commits = {key: commit for key, commit in self.commits.items() if key.group != group}
