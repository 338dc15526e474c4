"""Writes a record to a topic and prints it as a group reads it: confluent-kafka with the client file of `kr dev env`."""

import os
import pathlib
import sys

from confluent_kafka import Consumer, Producer


def fail(error):
    print(error, file=sys.stderr, flush=True)
    os._exit(1)


topic = sys.argv[1]
lines = pathlib.Path(os.environ["KR_LIBRDKAFKA_CONFIG"]).read_text().splitlines()
config = dict(line.split("=", 1) for line in lines) | {"error_cb": fail}
producer = Producer(config)
producer.produce(topic, b"hello")
producer.flush(60)
consumer = Consumer(config | {"group.id": topic, "auto.offset.reset": "earliest"})
consumer.subscribe([topic])
print(consumer.poll(60).value().decode())
consumer.close()
