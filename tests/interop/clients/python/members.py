"""Members of a consumer group for the suite `group_members`, on confluent-kafka, which is librdkafka.

`BOOTSTRAP PREFIX PROTOCOL NAME COUNT`. tests/interop/README.md describes the output.
"""

import signal
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, TopicPartition

stopping = threading.Event()


class Member:
    def __init__(self, bootstrap: str, prefix: str, protocol: str, name: str) -> None:
        self._name, self._topic = name, f"{prefix}-records"
        # The first and last offset of the records of each partition that were read and not committed.
        self._uncommitted: dict[int, tuple[int, int]] = {}
        settings = {"auto.offset.reset": "earliest", "enable.auto.commit": False, "client.id": name}
        own = {"group.protocol": protocol} if protocol == "consumer" else {"session.timeout.ms": 15_000}
        self._consumer = Consumer(settings | own | {"bootstrap.servers": bootstrap, "group.id": f"{prefix}-members"})

    def run(self) -> None:
        self._consumer.subscribe([self._topic], on_assign=self._own, on_revoke=self._revoke, on_lost=self._lose)
        while not stopping.is_set():
            for message in self._consumer.consume(500, 0.5):
                if message.error():
                    print(f"{self._name}: {message.error()}", file=sys.stderr)
                    continue
                first, _ = self._uncommitted.get(message.partition(), (message.offset(), 0))
                self._uncommitted[message.partition()] = first, message.offset()
            self._commit()
        self._consumer.close()

    def _commit(self) -> None:
        if not self._uncommitted:
            return
        offsets = [TopicPartition(self._topic, place, last + 1) for place, (_, last) in self._uncommitted.items()]
        try:
            committed = self._consumer.commit(offsets=offsets, asynchronous=False)
        except KafkaException as refused:
            # A rebalance is in progress. Partitions that this member keeps are committed later.
            print(f"{self._name}: {refused}", file=sys.stderr)
            return
        for place in committed:
            if not place.error:
                self._print("read", place.partition, " ".join(map(str, self._uncommitted.pop(place.partition))))

    def _print(self, event: str, partition: int, detail: object) -> None:
        sys.stdout.write(f"{event} {self._name} {partition} {detail}\n")
        sys.stdout.flush()

    def _own(self, _: Consumer, partitions: list[TopicPartition]) -> None:
        for place in partitions:
            self._print("own", place.partition, time.time_ns() // 1000)

    def _revoke(self, consumer: Consumer, partitions: list[TopicPartition]) -> None:
        self._commit()
        self._lose(consumer, partitions)

    def _lose(self, _: Consumer, partitions: list[TopicPartition]) -> None:
        for place in partitions:
            self._uncommitted.pop(place.partition, None)
            self._print("lose", place.partition, time.time_ns() // 1000)


if __name__ == "__main__":
    bootstrap, prefix, protocol, name, count = sys.argv[1:]
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    members = [Member(bootstrap, prefix, protocol, f"{name}-{number}") for number in range(int(count))]
    threads = [threading.Thread(target=member.run) for member in members]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
