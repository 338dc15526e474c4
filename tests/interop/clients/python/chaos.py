"""Applications of the suite `chaos` on confluent-kafka. Each has a known bug, which the word `corrected` removes.

`chaos.py APPLICATION buggy|corrected` works with the topic `orders`, checks its own result, and exits with `WRONG` if that
is wrong.
"""

import collections
import os
import sys
import time
from typing import NoReturn

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Message, Producer, TopicPartition

SERVERS = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "log_level": 0}
TOPIC, PARTITIONS = "orders", 3
ORDERS = range(600)
# Seconds of work for one order.
WORK = 0.025
# Number of orders that a consumer receives or commits at once.
BATCH = 40
WRONG = 3
# Consumers live until the process ends, because librdkafka can hang in their destructor during a fault.
CONSUMERS: list[Consumer] = []


def new_consumer(settings: dict) -> Consumer:
    CONSUMERS.append(Consumer(SERVERS | settings))
    return CONSUMERS[-1]


def end(code: int) -> NoReturn:
    """Exits without running destructors."""
    sys.stdout.flush()
    os._exit(code)


def check(problem: str, orders: set[int]) -> None:
    if orders:
        print(f"{len(orders)} orders {problem}")
        end(WRONG)


def stored() -> list[int]:
    """Reads all orders of the topic."""
    consumer = new_consumer({"group.id": "audit", "enable.partition.eof": True, "enable.auto.commit": False})
    consumer.assign([TopicPartition(TOPIC, index, OFFSET_BEGINNING) for index in range(PARTITIONS)])
    orders, ended = [], set()
    while len(ended) < PARTITIONS:
        message = consumer.poll()
        if message.error() is None:
            orders.append(int(message.value()))
        elif message.error().name() == "_PARTITION_EOF":
            ended.add(message.partition())
    return orders


def send_all(settings: dict, work: float = WORK, resends: bool = True) -> None:
    """Sends all orders. With `resends`, an order whose delivery has failed is sent again."""
    producer = Producer(SERVERS | settings)

    def send(order: int) -> None:
        def delivered(error: object, _: Message) -> None:
            if error and resends:
                send(order)

        producer.produce(TOPIC, str(order), partition=order % PARTITIONS, on_delivery=delivered)

    for order in ORDERS:
        send(order)
        time.sleep(work)
        producer.poll(0)
    while producer.flush(1):
        pass


def idempotence(is_corrected: bool) -> None:
    """Stores each order once. The bug: retries are not idempotent."""
    send_all({"enable.idempotence": is_corrected})
    counts = collections.Counter(stored())
    check("are stored twice", {order for order, count in counts.items() if count > 1})
    check("are missing", set(ORDERS) - set(counts))


def delivery(is_corrected: bool, timeout_ms: int = 5000) -> None:
    """Stores each order at least once. The bug: it does not look at the result of a delivery."""
    send_all({"enable.idempotence": True, "delivery.timeout.ms": timeout_ms}, resends=is_corrected)
    check("are missing", set(ORDERS) - set(stored()))


def patient_delivery(is_corrected: bool) -> None:
    """The same with the default timeout, which outlasts every outage."""
    delivery(is_corrected, timeout_ms=300_000)


def commits(is_corrected: bool, protocol: str = "classic") -> None:
    """Processes each order at least once. The bug: it commits orders when it receives them."""
    send_all({"enable.idempotence": True}, work=0)
    settings = {"group.id": "billing", "group.protocol": protocol, "auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = new_consumer(settings)
    backlog: collections.deque[Message] = collections.deque()
    uncommitted: list[Message] = []
    processed, received = set(), set()

    def commit(messages: list[Message]) -> None:
        ends = {message.partition(): message.offset() + 1 for message in messages}
        try:
            consumer.commit(offsets=[TopicPartition(TOPIC, *pair) for pair in ends.items()], asynchronous=False)
        except KafkaException as error:
            print(f"a commit failed, which at most repeats work: {error}", file=sys.stderr)

    def give_up_backlog(*_: object) -> None:
        # The next owner of the partitions continues at the committed offsets.
        backlog.clear()
        uncommitted.clear()
        if is_corrected:
            received.intersection_update(processed)

    consumer.subscribe([TOPIC], on_revoke=give_up_backlog)
    while backlog or len(received) < len(ORDERS):
        batch = consumer.consume(BATCH, 0 if backlog else 0.1)
        batch = [message for message in batch if message.error() is None]
        backlog.extend(batch)
        received.update(int(message.value()) for message in batch)
        if batch and not is_corrected:
            commit(batch)
        if backlog:
            time.sleep(WORK)
            uncommitted.append(backlog.popleft())
            processed.add(int(uncommitted[-1].value()))
        if is_corrected and len(uncommitted) >= BATCH:
            commit(uncommitted)
            uncommitted.clear()
    check("were never processed", set(ORDERS) - processed)


def consumer_protocol_commits(is_corrected: bool) -> None:
    commits(is_corrected, protocol="consumer")


if __name__ == "__main__":
    applications = [idempotence, delivery, patient_delivery, commits, consumer_protocol_commits]
    {application.__name__: application for application in applications}[sys.argv[1]](sys.argv[2] == "corrected")
    end(0)
