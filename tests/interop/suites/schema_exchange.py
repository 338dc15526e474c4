"""Cases and steps in which `kr` and a serializer read each other's records. test_schema_registry.py describes the programs."""

import base64
import json
import unittest

from cluster import KR
from serializers import DESCRIPTORS, PROGRAMS, SCHEMAS
from waiting import run

HEADER = "__value_schema_id"
# File of each format, and the name and the file of the schema that it refers to.
FILES = {
    "AVRO": ("order.avsc", "shop.Customer", "customer.avsc"),
    "PROTOBUF": ("shop/order.proto", "shop/customer.proto", "shop/customer.proto"),
    "JSON": ("order.json", "customer.json", "customer.json"),
}
CUSTOMER = {"name": "Zoë", "email": "zoe@example.com"}
LINES = [{"sku": "tea", "count": 2}, {"sku": "cup", "count": 300}]
ORDER = {"labels": {"gift": "yes"}, "lines": LINES, "status": "PAID", "placed": "2024-05-06T07:08:09.123Z"}
AVRO = ORDER | {"id": "0e8a6a0c-55d5-4b6e-9c52-2f3e7d1b9a41", "customer": CUSTOMER, "total": 1234.56, "due": "2024-06-01"}


def case(schema_format, value, message=None, in_header=False):
    own, name, imported = FILES[schema_format]
    return {
        "format": schema_format,
        "schema": (SCHEMAS / own).read_text(),
        "import": {"name": name, "schema": (SCHEMAS / imported).read_text()},
        "message": message,
        "in_header": in_header,
        "value": value,
    }


CASES = {
    "avro": case("AVRO", AVRO),
    "json": case("JSON", {"customer": CUSTOMER, "lines": LINES}),
    "first-message": case("PROTOBUF", {"number": 7, "customer": CUSTOMER}, "shop.Receipt"),
    "second-message": case("PROTOBUF", ORDER | {"voucher": 2**40}, "shop.Order"),
    "nested-after-map": case("PROTOBUF", LINES[0], "shop.Order.Line"),
    "avro-header": case("AVRO", AVRO, in_header=True),
    "json-header": case("JSON", {"customer": CUSTOMER}, in_header=True),
    "protobuf-header": case("PROTOBUF", ORDER | {"card": "4111"}, "shop.Order", in_header=True),
}


def as_base64(field):
    """Converts a value or a header of `kr consume -J`."""
    return field["base64"] if isinstance(field, dict) else base64.b64encode(field.encode()).decode()


class SchemaExchange(unittest.TestCase):
    """Needs `cluster` for `kr`, and `variables` with the registry for the serializers."""

    def program(self, library, step, cases):
        lines = "".join(json.dumps(it) + "\n" for it in cases).encode()
        done = run([*PROGRAMS[library], step, DESCRIPTORS], stdin=lines, env=self.variables)
        return zip(cases, map(json.loads, done.stdout.splitlines()), strict=True)

    def produce(self, topic, line, *options):
        run([KR, "produce", topic, *options], stdin=json.dumps(line).encode(), env=self.cluster.env)

    def consume(self, topic, option):
        return [json.loads(line) for line in self.cluster.kr("consume", topic, "-J", option).stdout.splitlines()]

    def exchange(self, library, names, unreadable=()):
        """The library and `kr` each write the value of each case, and both read both records.

        `unreadable` are the cases in which the library cannot read the record of `kr`.
        """
        cases = [CASES[name] | {"topic": name} for name in names]
        self.cluster.kr("topic", "create", *names, "-p", 1)
        records = []
        for it, written in self.program(library, "write", cases):
            with self.subTest("kr reads", topic=it["topic"]):
                records += self.write_and_decode(it, written)
        for it, result in self.program(library, "read", records):
            with self.subTest("the library reads", topic=it["topic"], writer=it["writer"]):
                self.assertEqual(it["writer"] == "kr" and it["topic"] in unreadable, "error" in result, result)

    def write_and_decode(self, it, written):
        self.assertNotIn("error", written)
        self.assertEqual(it["in_header"], bool(written["header"]))
        headers = [{"key": HEADER, "value": {"base64": written["header"]}}] if written["header"] else []
        self.produce(it["topic"], {"value": {"base64": written["data"]}, "headers": headers}, "-J")
        options = ["--schema-id-in", "header" if it["in_header"] else "prefix"]
        options += ["--value-message", it["message"]] if it["message"] else []
        self.produce(it["topic"], it["value"], "--encode", *options)

        decoded = [line["value"] for line in self.consume(it["topic"], "--decode")]
        self.assertEqual([it["value"]] * 2, [value.get("json", value) for value in decoded])
        self.assertEqual([it["message"]] * 2, [value["schema"].get("message") for value in decoded])
        records = []
        for writer, line in zip(("library", "kr"), self.consume(it["topic"], "--raw"), strict=True):
            header = "".join(as_base64(header["value"]) for header in line["headers"])
            records.append(it | {"writer": writer, "data": as_base64(line["value"]), "header": header})
        return records
