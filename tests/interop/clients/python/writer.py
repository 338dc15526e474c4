"""Writes each line of its input to a topic with confluent-kafka, and prints it when it is acknowledged."""

import sys

from confluent_kafka import Producer

bootstrap, topic, mode = sys.argv[1:]
producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": mode == "idempotent"})
for line in sys.stdin:
    results = []
    producer.produce(topic, line.strip(), on_delivery=lambda error, _, results=results: results.append(error))
    producer.flush(60)
    if results != [None]:
        sys.exit(f"not delivered: {results}")
    print(line.strip(), flush=True)
