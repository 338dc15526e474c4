"""round_trip.py IMAGE: starts a container in each mode, writes a record, and prints what a group reads."""

import sys

from kafka import KafkaConsumer, KafkaProducer
from testcontainers.community.kafka import KafkaContainer

for mode, container in {"kraft": KafkaContainer(sys.argv[1]).with_kraft(), "zookeeper": KafkaContainer(sys.argv[1])}.items():
    with container:
        servers = container.get_bootstrap_server()
        producer = KafkaProducer(bootstrap_servers=servers)
        producer.send("orders", mode.encode()).get(60)
        producer.close()
        consumer = KafkaConsumer("orders", bootstrap_servers=servers, group_id="readers", auto_offset_reset="earliest")
        print(next(consumer).value.decode())
        consumer.close()
