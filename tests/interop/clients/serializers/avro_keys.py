"""Writes the keys 0 to COUNT - 1 with Confluent's Avro serializer, and prints the partition of each as a JSON list.

    avro_keys.py BROKERS REGISTRY_URL TOPIC COUNT
"""

import json
import sys

from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext


def main():
    brokers, url, topic, count = sys.argv[1:]
    schema = {"type": "record", "name": topic, "fields": [{"name": "id", "type": "int"}]}
    serialize = AvroSerializer(SchemaRegistryClient({"url": url}), json.dumps(schema))
    producer, partitions = Producer({"bootstrap.servers": brokers, "partitioner": "murmur2_random"}), {}

    def note(error, record):
        assert error is None, error
        partitions[int(record.value())] = record.partition()

    for number in range(int(count)):
        key = serialize({"id": number}, SerializationContext(topic, MessageField.KEY))
        producer.produce(topic, key=key, value=str(number), on_delivery=note)
    producer.flush(60)
    print(json.dumps([partitions[number] for number in range(int(count))]))


if __name__ == "__main__":
    main()
