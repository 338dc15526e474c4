"""Writes the JSON lines of standard input to one topic for each way to store them.

    spellings.py BOOTSTRAP REGISTRY DIRECTORY

DIRECTORY has order.avsc and order_pb2.py.
"""

import importlib
import io
import json
import pathlib
import sys

import fastavro
from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext


def main(bootstrap, url, directory):
    sys.path.append(directory)
    order = importlib.import_module("order_pb2").Order
    avsc = pathlib.Path(directory, "order.avsc").read_text()
    registry = SchemaRegistryClient({"url": url})
    avro = AvroSerializer(registry, avsc)
    protobuf = ProtobufSerializer(order, registry)

    def bare_avro(document):
        data = io.BytesIO()
        fastavro.schemaless_writer(data, json.loads(avsc), document)
        return data.getvalue()

    producer = Producer({"bootstrap.servers": bootstrap})
    for number, document in enumerate(map(json.loads, sys.stdin)):
        values = {
            "compact": json.dumps(document, ensure_ascii=False, separators=(",", ":")),
            "indented": json.dumps(document, ensure_ascii=False, indent=2, separators=(",", " : ")),
            "escaped": json.dumps(document).replace("/", "\\/"),
            "avro": avro(document, SerializationContext("avro", MessageField.VALUE)),
            "protobuf": protobuf(order(**document), SerializationContext("protobuf", MessageField.VALUE)),
            "bare-avro": bare_avro(document),
            "bare-protobuf": order(**document).SerializeToString(),
        }
        for topic, value in values.items():
            producer.produce(topic, value, f"#{number}#")
    assert producer.flush(60) == 0


if __name__ == "__main__":
    main(*sys.argv[1:])
