"""Prints Avro records as lines of JSON with confluent-kafka and fastavro: SERVERS REGISTRY TOPIC COUNT."""

import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext


def main():
    servers, url, topic, count = sys.argv[1:]
    # With a short queue, the consumer waits for the next fetch most of the time.
    consumer = Consumer({"bootstrap.servers": servers, "group.id": "bench", "fetch.queue.backoff.ms": 10})
    partitions = consumer.list_topics(topic).topics[topic].partitions
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in partitions])
    deserialize = AvroDeserializer(SchemaRegistryClient({"url": url}))
    context = SerializationContext(topic, MessageField.VALUE)
    encode = json.JSONEncoder(default=str).encode
    left = int(count)
    while left > 0:
        messages = consumer.consume(min(left, 1000), 60)
        if not messages:
            sys.exit(f"{left} records are missing")
        sys.stdout.writelines(encode(deserialize(message.value(), context)) + "\n" for message in messages)
        left -= len(messages)
    consumer.close()


main()
