"""Performs the steps of a history on a real cluster, and records their acknowledged effects in the model.

Steps run one after the other, with at most one node down. A step creates the topic that it needs.
"""

import copy
import itertools
import json
import subprocess
from dataclasses import dataclass

from cluster import Cluster
from confluent_kafka import KafkaException
from waiting import WaitTimeout, until

from .client import Client
from .model import Content, GroupPartition, Partition, Record, Topic, differences
from .steps import COMPACTED_TOPIC, NODES, Step

SETTINGS = (
    # With two replicas, a partition can move, and accepts writes while a node is down.
    "default.replication.factor=2",
    "offsets.topic.replication.factor=2",
    "transaction.state.log.replication.factor=2",
    "min.insync.replicas=1",
    "transaction.state.log.min.isr=1",
    "offsets.topic.num.partitions=2",
    "transaction.state.log.num.partitions=2",
    "auto.create.topics.enable=false",
    "log.cleaner.backoff.ms=100",
)
COMPACTION = ("cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.01")
# Growth of the metadata log of an idle cluster in one hour.
IDLE_HOUR_BYTES = 500_000
DAY_MS = 86_400_000


class Mismatch(AssertionError):
    """The content of the cluster differs from the model."""


@dataclass(frozen=True)
class Failure:
    # The history up to the step that failed.
    steps: list[Step]
    error: Exception
    cluster_report: str


def run_history(steps: list[Step], settle_seconds: int) -> Failure | None:
    """Runs a history on a new cluster, which has `settle_seconds` to agree with the model at each check."""
    with Cluster("histories", *(f"--set={setting}" for setting in SETTINGS)) as cluster:
        runner = Runner(cluster, settle_seconds)
        for count, step in enumerate(steps, start=1):
            try:
                getattr(runner, step.action)(step)
            except (AssertionError, KafkaException, TimeoutError, subprocess.TimeoutExpired) as error:
                return Failure(steps[:count], error, cluster.report())
    return None


class Runner:
    def __init__(self, cluster: Cluster, settle_seconds: int) -> None:
        self.cluster = cluster
        self.settle_seconds = settle_seconds
        self.model = Content()
        self.saved: Content | None = None
        self.down_node: int | None = None
        # No two writes have the same values, even after a restore.
        self.labels = (f"write-{number}" for number in itertools.count())

    @property
    def client(self) -> Client:
        return Client(self.cluster.bootstrap)

    def write(self, step: Step) -> None:
        self._append(step, self.client.write(step.topic, self._partition_count(step), next(self.labels)))

    def commit_transaction(self, step: Step) -> None:
        self._append(step, self.client.write_transaction(step.topic, self._partition_count(step), next(self.labels), commits=True))

    def abort_transaction(self, step: Step) -> None:
        self.client.write_transaction(step.topic, self._partition_count(step), next(self.labels), commits=False)

    def recreate_topic(self, step: Step) -> None:
        self.delete_topic(step)
        self._topic(step)

    def delete_topic(self, step: Step) -> None:
        if step.topic in self.model.topics:
            self.cluster.admin("topic", "delete", step.topic, "--yes")
            self.model.delete_topic(step.topic)

    def add_partition(self, step: Step) -> None:
        self._topic(step).partitions.append(Partition())
        self.cluster.admin("topic", "add-partitions", step.topic, self._partition_count(step), "--yes")

    def trim(self, step: Step) -> None:
        index = step.choice % self._partition_count(step)
        partition = self._topic(step).partitions[index]
        if step.topic == COMPACTED_TOPIC or not partition.records:
            return

        kept = step.choice % len(partition.records)
        offset = partition.records[-1 - kept].offset + 1
        self.cluster.admin("topic", "trim", step.topic, "-p", index, "--to", offset, "--yes")
        partition.trim(offset)

    def reassign(self, step: Step) -> None:
        excluded = self.down_node or step.node
        replicas = [node for node in NODES if node != excluded]
        moves = [{"topic": step.topic, "partition": index, "replicas": replicas} for index in range(self._partition_count(step))]
        plan = json.dumps({"version": 1, "partitions": moves})
        self.cluster.admin("reassign", "run", "-", "--interval", "100ms", "--yes", stdin=plan.encode())

    def configure(self, step: Step) -> None:
        topic = self._topic(step)
        topic.retention_ms = str((30 + step.choice) * DAY_MS)
        self.cluster.admin("topic", "config", "set", step.topic, f"retention.ms={topic.retention_ms}", "--yes")

    def commit_offset(self, step: Step) -> None:
        key = GroupPartition(step.group, step.topic, step.choice % self._partition_count(step))
        self.client.commit_offset(key, step.choice)
        self.model.committed_offsets[key] = step.choice

    def delete_group(self, step: Step) -> None:
        if any(key.group == step.group for key in self.model.committed_offsets):
            self.cluster.admin("group", "delete", step.group, "--yes")
            self.model.delete_group(step.group)

    def age(self, step: Step) -> None:
        """Puts the past far back in the metadata log, or into a metadata snapshot."""
        if step.choice % 3 == 1:
            self._pad_metadata_log(IDLE_HOUR_BYTES)
        else:
            # A clean stop writes a snapshot after 1 MiB.
            self._pad_metadata_log(3 * IDLE_HOUR_BYTES)
            self.restart(step)

    def stop_node(self, step: Step) -> None:
        self._end_node("stop", step)

    def kill_node(self, step: Step) -> None:
        self._end_node("kill", step)

    def start_node(self, _: Step) -> None:
        if self.down_node is not None:
            self.cluster.heal()
            self._check_all_nodes()

    def restart(self, _: Step) -> None:
        self.cluster.down()
        self.cluster.up()
        self._check_all_nodes()

    def crash(self, _: Step) -> None:
        self.cluster.crash()
        self.cluster.up()
        self._check_all_nodes()

    def save(self, _: Step) -> None:
        self._dev("snapshot", "save", "saved", "--yes")
        self.saved = copy.deepcopy(self.model)

    def restore(self, _: Step) -> None:
        if self.saved is not None:
            self._dev("snapshot", "restore", "saved", "--yes")
            self.cluster.bootstrap = self.cluster.status()["bootstrap"]
            self.model = copy.deepcopy(self.saved)
            self._check_all_nodes()

    def _dev(self, *words: str) -> None:
        self.cluster.kr("dev", *words, "--name", self.cluster.name)

    def _pad_metadata_log(self, size_bytes: int) -> None:
        long_value = ",".join(f"{partition}:1" for partition in range(1000, 5000))
        configs = [f"--config-entry={side}.replication.throttled.replicas={long_value}" for side in ("leader", "follower")]
        names = [f"padding-{number}" for number in range(size_bytes // sum(map(len, configs)))]

        # One request would write one batch, which a broker replays at once.
        for name in names:
            self.cluster.admin("topic", "create", name, "-p", 1, *configs)
        self.cluster.admin("topic", "delete", *names, "--yes")

    def _topic(self, step: Step) -> Topic:
        """Returns the topic of a step. Creates it if it is missing."""
        if step.topic not in self.model.topics:
            count = 1 + step.choice % 3
            configs = COMPACTION if step.topic == COMPACTED_TOPIC else ()
            self.cluster.admin("topic", "create", step.topic, "-p", count, *(f"--config-entry={config}" for config in configs))
            self.model.topics[step.topic] = Topic([Partition() for _ in range(count)])
        return self.model.topics[step.topic]

    def _partition_count(self, step: Step) -> int:
        return len(self._topic(step).partitions)

    def _append(self, step: Step, written: list[list[Record]]) -> None:
        for partition, records in zip(self._topic(step).partitions, written):
            partition.records += records

    def _end_node(self, verb: str, step: Step) -> None:
        self.start_node(step)
        self._dev(verb, str(step.node), "--wait", "60s")
        self.down_node = step.node
        self._check_content()

    def _check_all_nodes(self) -> None:
        """Checks the content and the followers, after a step that has started all nodes."""
        self.down_node = None
        self.cluster.admin("wait", "--for", "isr-full", "--interval", "100ms", "--timeout", "60s")
        self._check_content()
        if self.model.topics:
            self.cluster.admin("partition", "verify", *(f"--topic={name}" for name in self.model.topics))

    def _check_content(self) -> None:
        """Waits for agreement, because coordinators, transaction markers and high watermarks lag behind a new leader."""
        try:
            until("the cluster agrees with the model", lambda: not self._differences(), self.settle_seconds, self._differences)
        except WaitTimeout as timeout:
            raise Mismatch(timeout) from None

    def _differences(self) -> list[str]:
        try:
            return list(differences(self.model, self.client.read()))
        except KafkaException as error:
            return [f"cannot read the cluster: {error}"]
