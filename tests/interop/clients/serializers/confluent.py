"""The serializers of confluent-kafka. ../../suites/test_schema_registry.py describes the input and the output."""

import base64
import datetime
import decimal
import functools
import json
import os
import pathlib
import sys
import uuid

from confluent_kafka import schema_registry as sr
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

VARIABLES = {
    "url": "SCHEMA_REGISTRY_URL",
    "basic.auth.user.info": "SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO",
    "ssl.ca.location": "KAFKA_SSL_CA_LOCATION",
    "ssl.certificate.location": "KAFKA_SSL_CERTIFICATE_LOCATION",
    "ssl.key.location": "KAFKA_SSL_KEY_LOCATION",
}


def connect():
    """Returns a client with an empty cache."""
    return sr.SchemaRegistryClient({key: os.environ[name] for key, name in VARIABLES.items() if name in os.environ})


@functools.cache
def message_class(name):
    files = descriptor_pb2.FileDescriptorSet.FromString(pathlib.Path(sys.argv[2]).read_bytes()).file
    messages = message_factory.GetMessages(files)
    outer, _, inner = name.rpartition(".")
    return messages[name] if name in messages else getattr(messages[outer], inner)


def native(case):
    """Returns the value of a case with the types of the library."""
    value = case["value"]
    if case["format"] == "PROTOBUF":
        return json_format.ParseDict(value, message_class(case["message"])())
    if case["format"] == "JSON":
        return value
    return value | {
        "id": uuid.UUID(value["id"]),
        "total": decimal.Decimal(str(value["total"])),
        "due": datetime.date.fromisoformat(value["due"]),
        "placed": datetime.datetime.fromisoformat(value["placed"]),
    }


def serializer(case, settings):
    client = connect()
    if case["in_header"]:
        settings = settings | {"schema.id.serializer": sr.header_schema_id_serializer}
    if case["format"] == "PROTOBUF":
        return ProtobufSerializer(message_class(case["message"]), client, settings)
    name, imported = case["import"]["name"], sr.Schema(case["import"]["schema"], case["format"])
    client.register_schema(name, imported)
    # Apicurio answers a registration with the id alone, which the client would take from its cache.
    version = connect().lookup_schema(name, imported).version
    schema = sr.Schema(case["schema"], case["format"], [sr.SchemaReference(name, name, version)])
    if case["format"] == "AVRO":
        return AvroSerializer(client, schema, conf=settings)
    return JSONSerializer(schema, client, conf=settings)


def write(case):
    """Serializes the value with a registration, with a lookup and with the latest version. All must agree."""
    known = {"auto.register.schemas": False}
    # With the latest version, the library finds only top-level messages.
    latest = known if case["message"] == "shop.Order.Line" else known | {"use.latest.version": True}
    results = []
    for settings in ({}, known, latest):
        context = SerializationContext(case["topic"], MessageField.VALUE, {})
        data = serializer(case, settings)(native(case), context)
        results.append((data, context.headers.get("__value_schema_id", b"")))
    assert len(set(results)) == 1, results
    return dict(zip(("data", "header"), (base64.b64encode(part).decode() for part in results[0])))


def read(case):
    if case["format"] == "PROTOBUF":
        deserializer = ProtobufDeserializer(message_class(case["message"]), None, connect())
    elif case["format"] == "AVRO":
        deserializer = AvroDeserializer(connect())
    else:
        deserializer = JSONDeserializer(None, schema_registry_client=connect())
    headers = {"__value_schema_id": base64.b64decode(case["header"])} if case["header"] else None
    found = deserializer(base64.b64decode(case["data"]), SerializationContext(case["topic"], MessageField.VALUE, headers))
    assert found == native(case), found
    return {}


for line in sys.stdin:
    try:
        print(json.dumps({"write": write, "read": read}[sys.argv[1]](json.loads(line))))
    except Exception as error:
        print(json.dumps({"error": repr(error)}))
