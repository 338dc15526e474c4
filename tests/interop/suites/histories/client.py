"""Writes and reads records and offsets with confluent-kafka, which shares no code with `kr`.

Each call connects again, so that no cached topic id or leader epoch outlives a recreated topic or a restore.
"""

import contextlib
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from confluent_kafka import AcknowledgeType, Consumer, KafkaError, KafkaException, Producer, ShareConsumer, TopicPartition
from waiting import until

from .model import GroupPartition, Log, Record

TIMEOUT_SECONDS = 60
# Values are padded to multiples of this size, so that a log needs several entries in its index.
PADDING_BYTES = 400


class NewRecord(NamedTuple):
    partition: int
    key: str
    value: str | None


class Client:
    def __init__(self, bootstrap: str) -> None:
        self.config: dict[str, Any] = {"bootstrap.servers": bootstrap, "log_level": 0, "retry.backoff.ms": 10}

    def producer(self, config: dict[str, Any] | None = None) -> Producer:
        producer = Producer(self.config | {"enable.idempotence": True} | (config or {}))
        # Connects at once, instead of at the next timer of librdkafka.
        producer.list_topics(timeout=TIMEOUT_SECONDS)
        return producer

    def begin_transaction(self, transactional_id: str, timeout_seconds: int) -> Producer:
        """Fences the previous producer with this id, which aborts its transaction."""
        producer = self.producer({"transactional.id": transactional_id, "transaction.timeout.ms": timeout_seconds * 1000})
        producer.init_transactions(TIMEOUT_SECONDS)
        producer.begin_transaction()
        return producer

    def send_offset(self, producer: Producer, key: GroupPartition, offset: int) -> None:
        """Adds an offset to the transaction of the producer."""
        with self._consumer(key.group) as consumer:
            offsets = [TopicPartition(key.topic, key.partition, offset)]
            producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), TIMEOUT_SECONDS)

    def commit_offset(self, key: GroupPartition, offset: int) -> None:
        with self._consumer(key.group) as consumer:
            for result in consumer.commit(offsets=[TopicPartition(key.topic, key.partition, offset)], asynchronous=False):
                if result.error:
                    raise KafkaException(result.error)

    def read_offsets(self, group: str, partitions: Iterable[tuple[str, int]]) -> dict[GroupPartition, int]:
        # The admin client of librdkafka crashes if OffsetFetch gets NOT_COORDINATOR.
        # With `read_committed`, the request would wait for open transactions.
        with self._consumer(group, {"isolation.level": "read_uncommitted"}) as consumer:
            committed = consumer.committed([TopicPartition(*key) for key in partitions], TIMEOUT_SECONDS)
        for found in committed:
            if found.error and found.error.code() != KafkaError.UNKNOWN_TOPIC_OR_PART:
                raise KafkaException(found.error)
        return {GroupPartition(group, found.topic, found.partition): found.offset for found in committed if found.offset >= 0}

    def read_watermarks(self, partitions: Iterable[tuple[str, int]]) -> list[tuple[int, int]]:
        """Returns the log start offset and the end offset of each partition."""
        with self._consumer("reader") as consumer:
            return [consumer.get_watermark_offsets(TopicPartition(*key), TIMEOUT_SECONDS) for key in partitions]

    def read_logs(self, partitions: Iterable[tuple[str, int]]) -> dict[tuple[str, int], Log]:
        logs = {key: Log() for key in partitions}
        with self._consumer("reader", {"enable.partition.eof": True, "fetch.wait.max.ms": 10, "check.crcs": True}) as consumer:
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
        return logs

    def consume_shared(self, group: str, topic: str, accepts: Callable[[int], bool], is_done: Callable[[], bool]) -> None:
        """Joins a share group until `is_done`. Accepts or releases each record, as `accepts` decides for its offset."""

        def poll() -> bool:
            for message in consumer.poll(0.2):
                if message.error():
                    raise KafkaException(message.error())
                consumer.acknowledge(message, AcknowledgeType.ACCEPT if accepts(message.offset()) else AcknowledgeType.RELEASE)

            errors = [error for error in consumer.commit_sync(TIMEOUT_SECONDS).values() if error]
            assert not errors, f"cannot acknowledge records of {topic}: {errors}"
            return is_done()

        config = self.config | {"group.id": group, "share.acknowledgement.mode": "explicit"}
        with contextlib.closing(ShareConsumer(config)) as consumer:
            consumer.subscribe([topic])
            until(f"{group} has received every unfinished record of {topic}", poll, TIMEOUT_SECONDS)

    def _consumer(self, group: str, config: dict[str, Any] | None = None) -> contextlib.closing[Consumer]:
        return contextlib.closing(Consumer(self.config | {"group.id": group, "enable.auto.commit": False} | (config or {})))


def send(producer: Producer, topic: str, records: Iterable[NewRecord]) -> list[list[Record]]:
    """Returns the acknowledged records of each partition, up to the last partition that got one."""
    reports: list[Any] = []
    for number, record in enumerate(records):
        value = record.value and record.value.ljust(number % 3 * PADDING_BYTES)
        producer.produce(topic, value, record.key, record.partition, on_delivery=lambda _, report: reports.append(report))
    unanswered = producer.flush(TIMEOUT_SECONDS)
    assert unanswered == 0, f"{unanswered} records for {topic} were not acknowledged"

    written: list[list[Record]] = [[] for _ in range(1 + max(report.partition() for report in reports))]
    for report in reports:
        if report.error():
            raise KafkaException(report.error())
        written[report.partition()].append(_record(report))
    return written


def _record(message: Any) -> Record:
    value = message.value()
    return Record(message.offset(), message.key().decode(), None if value is None else value.decode().rstrip())
