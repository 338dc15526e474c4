"""A transactional producer and two consumers that stay alive while their cluster is replaced.

Reads one command per line, and answers each with a line of JSON: `send TOPIC VALUE...` begins a transaction and writes to
it, `commit` and `abort` end it, and `read GROUP COUNT` reads records of the topic `orders` and commits their offsets. The
name of a group is its protocol.
"""

import json
import pathlib
import sys

from confluent_kafka import Consumer, KafkaException, Producer

TIMEOUT = 120

lines = pathlib.Path(sys.argv[1]).read_text().splitlines()
config = dict(line.split("=", 1) for line in lines) | {"reconnect.backoff.max.ms": 500, "log_level": 2}
producer = Producer(config | {"transactional.id": "orders", "transaction.timeout.ms": 900_000})
consumers = {}


def send(topic, *values):
    producer.begin_transaction()
    for value in values:
        producer.produce(topic, value, key="one partition")
    return producer.flush(TIMEOUT)


def read(group, count):
    if group not in consumers:
        own = {"group.id": group, "group.protocol": group, "auto.offset.reset": "earliest", "enable.auto.commit": False}
        consumers[group] = Consumer(config | own)
        consumers[group].subscribe(["orders"])
    values = []
    while len(values) < int(count) and (record := consumers[group].poll(TIMEOUT)) is not None:
        if not record.error():
            values.append(record.value().decode())
    retry(lambda: consumers[group].commit(asynchronous=False))
    return values


def retry(call, attempts=3):
    try:
        call()
    except KafkaException:
        if attempts == 1:
            raise
        retry(call, attempts - 1)


COMMANDS = {
    "send": send,
    "read": read,
    "commit": lambda: producer.commit_transaction(TIMEOUT),
    "abort": lambda: producer.abort_transaction(TIMEOUT),
}

producer.init_transactions(TIMEOUT)
for line in sys.stdin:
    name, *words = line.split()
    print(json.dumps(COMMANDS[name](*words)), flush=True)
