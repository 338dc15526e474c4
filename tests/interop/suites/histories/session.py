"""One cluster with its model, and the means that all actions share: commands, topics, writes and checks."""

import itertools
import json
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any
from urllib.error import URLError

from cluster import Cluster
from confluent_kafka import KafkaException, Producer
from waiting import WaitTimeout, until

from . import registry
from .admin import Admin
from .client import Client, NewRecord, send
from .comparison import content_differences, layout_differences
from .model import Content, Model, Nodes, Partition, Record, Settings, Topic
from .steps import COMPACTED_TOPIC, GROUPS, TOPICS, Step
from .traits import Trait

COMPACTION = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0.01"}
RECORDS_PER_WRITE = 6
# Fewer than the records of a write, so that compaction always has work.
KEYS = 4


class Mismatch(AssertionError):
    """The cluster differs from the model."""


class NotApplicable(Exception):
    """The step is skipped, because the state of the cluster does not allow it."""


def require(condition: object) -> None:
    if not condition:
        raise NotApplicable


class Session:
    def __init__(self, cluster: Cluster, traits: list[Trait], settle_seconds: int) -> None:
        self.cluster = cluster
        self.traits = traits
        self.settle_seconds = settle_seconds
        self.model = Model(Nodes.from_traits(traits), has_early_expiry=Trait.EARLY_EXPIRY in traits)
        self.snapshots: dict[str, Model] = {}
        # No two writes have the same values, even after a restore.
        self.numbers = itertools.count()
        self.registry_url: str | None = None
        self.connect()

    @property
    def client(self) -> Client:
        return Client(self.cluster.bootstrap)

    @property
    def admin(self) -> Admin:
        return Admin(self.client)

    def connect(self) -> None:
        """Looks up the addresses of the running brokers and of the registry."""
        status = self.cluster.status()
        ports = [node["broker_port"] for node in status["nodes"] if node["broker_port"] and node["state"] == "running"]
        self.cluster.bootstrap = ",".join(f"127.0.0.1:{port}" for port in ports)
        self.registry_url = status["schema_registry_url"]

    def dev(self, *words: object) -> None:
        self.cluster.kr("dev", *words, "--name", self.cluster.name)

    def change(self, *words: object) -> None:
        self.cluster.admin(*words, "--yes")

    def items(self, *words: object) -> list[Any]:
        return list(json.loads(self.cluster.admin(*words, "-o", "json").stdout)["items"])

    def topic(self, step: Step) -> Topic:
        """Returns the topic of a step. Creates it if it is missing, and skips the step if it is offline."""
        if step.topic not in self.model.topics:
            self.create_topic(step.topic, 1 + step.choice % 3, COMPACTION if step.topic == COMPACTED_TOPIC else {})
        require(self.model.is_online(step.topic))
        return self.model.topics[step.topic]

    def create_topic(self, name: str, partitions: int, configs: dict[str, str]) -> None:
        self.cluster.admin("topic", "create", name, "-p", partitions, *(f"--config-entry={key}={configs[key]}" for key in configs))
        self.model.topics[name] = Topic([], dict(configs))
        self.adopt_partitions(name, partitions)

    def adopt_partitions(self, name: str, count: int) -> None:
        """Adds the new partitions of a topic to the model, with the replicas that the controller chose."""
        partitions = self.model.topics[name].partitions
        placements = self.admin.layout().partitions
        assert (name, count - 1) in placements, f"a broker does not know {name}-{count - 1}, although its creation has returned"
        partitions += [Partition(replicas=placements[name, index].replicas) for index in range(len(partitions), count)]

    def configure_topic(self, name: str, key: str, value: str | None) -> None:
        configs = self.model.topics[name].configs
        if value is None:
            self.change("topic", "config", "unset", name, key)
            del configs[key]
        else:
            self.change("topic", "config", "set", name, f"{key}={value}")
            configs[key] = value

    def new_records(self, topic: str, key_prefix: str = "") -> list[NewRecord]:
        """Returns records for every partition, with values that no other write has."""
        label = f"write-{next(self.numbers)}"
        return [
            NewRecord(index, f"{key_prefix}{number % KEYS}", f"{label}/{index}/{number}")
            for index in range(len(self.model.topics[topic].partitions))
            for number in range(RECORDS_PER_WRITE)
        ]

    def send(self, producer: Producer, name: str, records: Iterable[NewRecord]) -> list[list[Record]]:
        """Returns the acknowledged records of each partition. The model notes their offsets, but does not expect to read them."""
        topic = self.model.topics[name]
        written = send(producer, name, records)
        for partition, acknowledged in zip(topic.partitions, written):
            for record in acknowledged:
                assert record.offset >= partition.end_offset, f"{name} acknowledged {record} below offset {partition.end_offset}"
                partition.end_offset = record.offset + 1

        topic.expose_to_cleaner()
        return written

    def write(self, topic: str, records: Iterable[NewRecord] | None = None) -> list[list[Record]]:
        written = self.send(self.client.producer(), topic, self.new_records(topic) if records is None else records)
        self.model.topics[topic].add_records(written)
        return written

    def check(self) -> None:
        """Checks the layout and the content. If all nodes are healthy, also compares the followers with their leaders."""
        self.check_layout()
        self.check_content()

        # The replicas of a topic that is no longer compacted may have been compacted to different offsets.
        comparable = [
            name
            for name, topic in self.model.topics.items()
            if topic.has_policy("compact") or not any(partition.compacted_end for partition in topic.partitions)
        ]
        if comparable and self.model.nodes.faulty is None:
            self.cluster.admin("partition", "verify", *(f"--topic={name}" for name in comparable))

    def check_layout(self) -> None:
        self.connect()
        self._wait_for_agreement(lambda: layout_differences(self.model, self.admin.layout()))

    def check_content(self) -> None:
        self._wait_for_agreement(lambda: content_differences(self.model, self._read_content(), time.monotonic()))

    def _wait_for_agreement(self, compare: Callable[[], Iterator[str]]) -> None:
        """Waits, because followers, coordinators, transaction markers and high watermarks lag behind a new leader."""

        def differences() -> list[str]:
            try:
                return list(compare())
            except (KafkaException, URLError) as error:
                return [f"cannot read the cluster: {error}"]

        try:
            until("the cluster agrees with the model", lambda: not differences(), self.settle_seconds, differences)
        except WaitTimeout as timeout:
            raise Mismatch(timeout) from None

    def _read_content(self) -> Content:
        admin = self.admin
        content = Content(settings=self._read_settings(admin))
        content.topic_configs = {name: admin.topic_configs(name) for name in self.model.topics}

        # Partition 0 of a deleted topic shows offsets that have outlived it.
        partitions = {(name, 0) for name in TOPICS} | self.model.partitions().keys()
        for group in GROUPS:
            content.committed_offsets |= self.client.read_offsets(group, partitions)

        content.logs = self.client.read_logs(self.model.online_partitions())
        return content

    def _read_settings(self, admin: Admin) -> Settings:
        return Settings(
            acl_principal=admin.acl_principal(),
            scram_iterations=admin.scram_iterations(),
            # confluent-kafka cannot read quotas.
            producer_byte_rate=next((quota["value"] for quota in self.items("quota", "list")), None),
            default_retention_ms=admin.default_configs(min(self.model.nodes.healthy)).get("log.retention.ms"),
            schemas=registry.read_versions(self.registry_url) if self.registry_url else [],
        )
