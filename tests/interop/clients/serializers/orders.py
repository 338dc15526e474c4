"""Writes and reads orders with Confluent's serializers, as lines of JSON. The name of a topic is its format.

    orders.py BOOTSTRAP REGISTRY DIRECTORY write|read TOPIC

DIRECTORY has order.avsc, order.json and order_pb2.py. Each record is written as a dead letter to TOPIC-dlt too.
"""

import importlib
import json
import pathlib
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

HEADERS = [("trace", b"\x00\xff\x1b[2J\n"), ("a=b", None), ("trace", b"")]


def from_message(order):
    items = [{"sku": item.sku} for item in order.items]
    return {"id": order.id, "name": order.name, "ratio": order.ratio, "counts": dict(order.counts), "items": items}


def codecs(registry, directory, topic):
    if topic == "avro":
        return AvroSerializer(registry, (directory / "order.avsc").read_text()), AvroDeserializer(registry)
    if topic == "json":
        schema = (directory / "order.json").read_text()
        return JSONSerializer(schema, registry), JSONDeserializer(schema)
    if topic == "protobuf":
        sys.path.append(str(directory))
        order = importlib.import_module("order_pb2").Order
        encode, decode = ProtobufSerializer(order, registry), ProtobufDeserializer(order)
        return lambda value, context: encode(order(**value), context), lambda data, context: from_message(decode(data, context))
    return lambda value, _: json.dumps(value), lambda data, _: json.loads(data)


def write(bootstrap, topic, values):
    producer = Producer({"bootstrap.servers": bootstrap})
    for number, value in enumerate(values):
        key = b"\x1b[2J\xff%d" % number
        failure = {"topic": topic, "partition": "0", "offset": str(number), "exception.message": "invalid id"}
        producer.produce(topic, value, key, headers=HEADERS)
        producer.produce(f"{topic}-dlt", value, key, headers=HEADERS + [(f"__connect.errors.{k}", v) for k, v in failure.items()])
    assert producer.flush(60) == 0


def read(bootstrap, topic):
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "judge", "enable.auto.commit": False})
    _, end = consumer.get_watermark_offsets(TopicPartition(topic, 0), 60)
    consumer.assign([TopicPartition(topic, 0, 0)])
    return consumer.consume(end, 60)


def main(bootstrap, url, directory, action, topic):
    encode, decode = codecs(SchemaRegistryClient({"url": url}), pathlib.Path(directory), topic)
    context = SerializationContext(topic, MessageField.VALUE)
    if action == "write":
        write(bootstrap, topic, [encode(json.loads(line), context) for line in sys.stdin])
        return
    for record in read(bootstrap, topic):
        rest = repr([record.key(), record.headers()])
        print(json.dumps({"order": decode(record.value(), context), "bytes": record.value().hex(), "rest": rest}))


if __name__ == "__main__":
    main(*sys.argv[1:])
