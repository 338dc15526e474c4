"""Writes and reads the content of a cluster with confluent-kafka, which shares no code with `kr`.

Each call connects again, so that no cached topic id or leader epoch outlives a recreated topic or a restore.
"""

import contextlib
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, ConfigSource, ResourceType

from .model import Content, GroupPartition, Partition, Record, Topic
from .steps import GROUPS, TOPICS

TIMEOUT_SECONDS = 60
RECORDS_PER_WRITE = 6
# Fewer than the records of a write, so that compaction always has work.
KEYS = 4


class Client:
    def __init__(self, bootstrap: str) -> None:
        self.config: dict[str, Any] = {"bootstrap.servers": bootstrap, "log_level": 0, "retry.backoff.ms": 10}

    def write(self, topic: str, partitions: int, label: str) -> list[list[Record]]:
        """Writes to every partition, and returns the acknowledged records of each. Their values begin with `label`."""
        return _send(self._producer({"enable.idempotence": True}), topic, partitions, label)

    def write_transaction(self, topic: str, partitions: int, label: str, *, commits: bool) -> list[list[Record]]:
        """Like `write`, in a transaction. All transactions have the same transactional id."""
        producer = self._producer({"transactional.id": "loader"})
        producer.init_transactions(TIMEOUT_SECONDS)
        producer.begin_transaction()
        written = _send(producer, topic, partitions, label)

        if commits:
            producer.commit_transaction(TIMEOUT_SECONDS)
        else:
            producer.abort_transaction(TIMEOUT_SECONDS)
        return written

    def commit_offset(self, key: GroupPartition, offset: int) -> None:
        with contextlib.closing(Consumer(self.config | {"group.id": key.group})) as consumer:
            for result in consumer.commit(offsets=[TopicPartition(key.topic, key.partition, offset)], asynchronous=False):
                if result.error:
                    raise KafkaException(result.error)

    def read(self) -> Content:
        """Reads all topics and groups of a history."""
        admin = AdminClient(self.config)
        content = Content()
        for name, topic in admin.list_topics(timeout=TIMEOUT_SECONDS).topics.items():
            if name in TOPICS:
                content.topics[name] = Topic([Partition() for _ in topic.partitions], _retention_ms(admin, name))

        for group in GROUPS:
            content.committed_offsets |= self._read_offsets(group, content.topics)

        self._read_logs(content.topics)
        return content

    def _read_offsets(self, group: str, topics: dict[str, Topic]) -> dict[GroupPartition, int]:
        # Partition 0 of a deleted topic shows offsets that have outlived it.
        counts = dict.fromkeys(TOPICS, 1) | {name: len(topic.partitions) for name, topic in topics.items()}
        partitions = [TopicPartition(name, index) for name, count in counts.items() for index in range(count)]
        # The admin client of librdkafka crashes if OffsetFetch gets NOT_COORDINATOR.
        with contextlib.closing(Consumer(self.config | {"group.id": group})) as consumer:
            committed = consumer.committed(partitions, TIMEOUT_SECONDS)
        return {GroupPartition(group, found.topic, found.partition): found.offset for found in committed if found.offset >= 0}

    def _read_logs(self, topics: dict[str, Topic]) -> None:
        logs = {(name, index): log for name, topic in topics.items() for index, log in enumerate(topic.partitions)}
        config = {"group.id": "reader", "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 10}
        with contextlib.closing(Consumer(self.config | config | {"check.crcs": True})) as consumer:
            for key, log in logs.items():
                log.start_offset, _ = consumer.get_watermark_offsets(TopicPartition(*key), TIMEOUT_SECONDS)
            consumer.assign([TopicPartition(*key, log.start_offset) for key, log in logs.items()])

            unfinished = set(logs)
            while unfinished:
                message: Any = consumer.poll(TIMEOUT_SECONDS)
                assert message is not None, f"cannot read {sorted(unfinished)} to the end"
                key = (message.topic(), message.partition())
                if not message.error():
                    logs[key].records.append(_record(message))
                elif message.error().code() == KafkaError._PARTITION_EOF:
                    unfinished.discard(key)
                else:
                    raise KafkaException(message.error())

    def _producer(self, config: dict[str, Any]) -> Producer:
        producer = Producer(self.config | config)
        # Connects at once, instead of at the next timer of librdkafka.
        producer.list_topics(timeout=TIMEOUT_SECONDS)
        return producer


def _send(producer: Producer, topic: str, partitions: int, label: str) -> list[list[Record]]:
    reports: list[Any] = []
    for partition in range(partitions):
        for number in range(RECORDS_PER_WRITE):
            value = f"{label}/{partition}/{number}"
            producer.produce(topic, value, str(number % KEYS), partition, on_delivery=lambda _, report: reports.append(report))
    unanswered = producer.flush(TIMEOUT_SECONDS)
    assert unanswered == 0, f"{unanswered} records for {topic} were not acknowledged"

    written: list[list[Record]] = [[] for _ in range(partitions)]
    for report in reports:
        if report.error():
            raise KafkaException(report.error())
        written[report.partition()].append(_record(report))
    return written


def _record(message: Any) -> Record:
    return Record(message.offset(), message.key().decode(), message.value().decode())


def _retention_ms(admin: AdminClient, topic: str) -> str | None:
    resource = ConfigResource(ResourceType.TOPIC, topic)
    entry = admin.describe_configs([resource])[resource].result(TIMEOUT_SECONDS)["retention.ms"]
    return str(entry.value) if ConfigSource(entry.source) == ConfigSource.DYNAMIC_TOPIC_CONFIG else None
