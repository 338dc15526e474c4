"""The bank of the suite `bank` on confluent-kafka, which is librdkafka.

`move BOOTSTRAP PREFIX NAME` books orders as entries in transactions, `read BOOTSTRAP PREFIX` prints the committed entries.
"""

import os
import sys
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Message, Producer, TopicPartition

# One in this many transactions is aborted and retried.
ABORTED = 8
# Seconds after which a teller without progress starts again.
STALL_TIMEOUT = 30


class Progress:
    """Starts the program again if nothing moves. While the group coordinator moves, librdkafka 2.16 can forget that the offsets
    of a transaction are to be sent, and then waits for ever, whatever its time-out is."""

    def __init__(self) -> None:
        self._seen = time.monotonic()
        threading.Thread(target=self._watch, daemon=True).start()

    def made(self) -> None:
        self._seen = time.monotonic()

    def _watch(self) -> None:
        while time.monotonic() < self._seen + STALL_TIMEOUT:
            time.sleep(1)
        print(f"no progress for {STALL_TIMEOUT} s: starting again", file=sys.stderr, flush=True)
        os.execv(sys.executable, [sys.executable, *sys.argv])


class Bank:
    def __init__(self, bootstrap: str, prefix: str) -> None:
        self._bootstrap = bootstrap
        self._orders, self._entries, self._group = f"{prefix}-orders", f"{prefix}-entries", f"{prefix}-tellers"

    def _consumer(self) -> Consumer:
        settings = {"isolation.level": "read_committed", "auto.offset.reset": "earliest", "enable.auto.commit": False}
        return Consumer(settings | {"bootstrap.servers": self._bootstrap, "group.id": self._group})

    def move(self, teller: str, progress: Progress) -> None:
        settings = {"transactional.id": teller, "transaction.timeout.ms": 10_000}
        producer = Producer(settings | {"bootstrap.servers": self._bootstrap})
        producer.init_transactions()
        consumer = self._consumer()
        consumer.subscribe([self._orders])
        try:
            number = 1
            while True:
                progress.made()
                polled = messages(consumer.consume(20, 0.2))
                if not polled:
                    continue
                self._book(producer, consumer, polled)
                if number % ABORTED == 0:
                    producer.abort_transaction()
                    # In the reverse order, the first record of each partition is the last one sought.
                    for order in reversed(polled):
                        consumer.seek(TopicPartition(order.topic(), order.partition(), order.offset()))
                else:
                    producer.commit_transaction()
                number += 1
        finally:
            consumer.close()

    def _book(self, producer: Producer, consumer: Consumer, polled: list[Message]) -> None:
        producer.begin_transaction()
        offsets = {}
        for order in polled:
            number, payer, payee, amount = order.value().decode().split()
            producer.produce(self._entries, key=payer, value=f"{number} -{amount}")
            producer.produce(self._entries, key=payee, value=f"{number} {amount}")
            offsets[order.partition()] = TopicPartition(order.topic(), order.partition(), order.offset() + 1)
        producer.send_offsets_to_transaction(list(offsets.values()), consumer.consumer_group_metadata())

    def read(self) -> None:
        consumer = self._consumer()
        partitions = consumer.list_topics(self._entries, 30).topics[self._entries].partitions
        consumer.assign([TopicPartition(self._entries, partition, OFFSET_BEGINNING) for partition in partitions])
        while True:
            for entry in messages(consumer.consume(500, 0.2)):
                print(entry.key().decode(), entry.value().decode())
            sys.stdout.flush()


def messages(polled: list[Message]) -> list[Message]:
    """Returns the polled records. Skips errors, from which the consumer recovers by itself."""
    for message in polled:
        if message.error():
            print(message.error(), file=sys.stderr)
    return [message for message in polled if not message.error()]


if __name__ == "__main__":
    role, *words = sys.argv[1:]
    bank = Bank(*words[:2])
    if role == "read":
        bank.read()
    progress = Progress()
    while True:
        try:
            bank.move(words[2], progress)
        except KafkaException as failure:
            # The next producer with this transactional id ends the transaction, whatever its state.
            print(failure, file=sys.stderr)
