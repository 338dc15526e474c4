"""Random messages from Google's Protobuf library, and its verdict on what `kr` makes of them.

`write DESCRIPTORS SEED COUNT` prints one line of JSON per message: `data` in base64, and Google's `json`.
`compare DESCRIPTORS` reads lines with `data`, and either `json` or `copy` in base64. It prints those that differ.
"""

import base64
import json
import pathlib
import random
import struct
import sys

from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from google.protobuf.descriptor import FieldDescriptor as Field

FLOATS = [0.0, -0.0, 0.1, 1.0, -1e30, 1e-45, float("inf"), float("-inf"), float("nan")]
TEXTS = ["", "a", "null", "12", 'q"\\\n\x00\x7f', "Zoë \u202e 😀", "x" * 200]
RANGES = {
    Field.CPPTYPE_INT32: (-(2**31), 2**31 - 1),
    Field.CPPTYPE_INT64: (-(2**63), 2**63 - 1),
    Field.CPPTYPE_UINT32: (0, 2**32 - 1),
    Field.CPPTYPE_UINT64: (0, 2**64 - 1),
}
MAX_DEPTH = 3


class Messages:
    """Makes messages for which Google's library has JSON."""

    def __init__(self, pool, root, seed):
        self.pool, self.root, self.random = pool, root, random.Random(seed)

    def scalar(self, field):
        pick = self.random.choice
        if field.cpp_type in RANGES:
            low, high = RANGES[field.cpp_type]
            return pick([0, 1, low, high, self.random.randint(low, high), self.random.randint(max(low, -200), 200)])
        if field.cpp_type in (Field.CPPTYPE_FLOAT, Field.CPPTYPE_DOUBLE):
            form = "f" if field.cpp_type == Field.CPPTYPE_FLOAT else "d"
            (number,) = struct.unpack(form, self.random.randbytes(struct.calcsize(form)))
            return pick([*FLOATS, number]) if number == number else 0.5  # noqa: PLR0124
        if field.enum_type:
            is_open = not field.enum_type.is_closed and field.enum_type.name != "NullValue"
            return pick([value.number for value in field.enum_type.values] + [77] * is_open)
        if field.type == Field.TYPE_BYTES:
            return self.random.randbytes(pick([0, 1, 2, 3, 130]))
        return pick([True, False] if field.type == Field.TYPE_BOOL else TEXTS)

    def json_value(self, depth):
        items = [self.json_value(depth + 1) for _ in range(self.random.randrange(3) if depth < MAX_DEPTH else 0)]
        return self.random.choice([None, True, 0, -2.5, "NaN", items, dict(zip(TEXTS, items, strict=False))])

    def fill(self, message, depth):
        pick, name = self.random.choice, message.DESCRIPTOR.full_name.removeprefix("google.protobuf.")
        nanos = pick([0, 1, 5_000, 7_000_000, 999_999_999])
        message.SetInParent()
        if name == "Timestamp":
            message.seconds = pick([0, -62135596800, 253402300799, self.random.randrange(-(2**35), 2**37)])
            message.nanos = nanos
        elif name == "Duration":
            sign = pick([1, -1])
            message.seconds, message.nanos = sign * pick([0, 1, 315576000000]), sign * nanos
        elif name == "FieldMask":
            message.paths.extend(self.random.sample(["a", "user.display_name", "b2"], self.random.randrange(3)))
        elif name in ("Value", "Struct", "ListValue"):
            value = self.json_value(depth)
            json_format.ParseDict({"Value": value, "Struct": {"k": value}, "ListValue": [value]}[name], message)
        elif name == "Any":
            names = [self.root.full_name, *(f"google.protobuf.{name}" for name in ["Duration", "Int64Value", "Value"])]
            message.Pack(self.new(self.pool.FindMessageTypeByName(pick(names)), depth + 1), deterministic=True)
        else:
            for field in [*message.DESCRIPTOR.fields, *self.pool.FindAllExtensions(message.DESCRIPTOR)]:
                if field.is_required or self.random.random() < (0.4 if depth < MAX_DEPTH else 0) / (depth + 1) ** 2:
                    self.set(message, field, depth + 1)
        return message

    def set(self, message, field, depth):
        count = self.random.choice([1, 2, 3])
        if not field.is_repeated and not field.message_type:
            if field.is_extension:
                message.Extensions[field] = self.scalar(field)
            else:
                setattr(message, field.name, self.scalar(field))
            return
        value = message.Extensions[field] if field.is_extension else getattr(message, field.name)
        if not field.is_repeated:
            self.fill(value, depth)
        elif not field.message_type:
            value.extend(self.scalar(field) for _ in range(count * self.random.choice([1, 1, 40])))
        elif field.message_type.GetOptions().map_entry:
            key, item = field.message_type.fields
            for name in dict.fromkeys(self.scalar(key) for _ in range(count)):
                if item.message_type:
                    self.fill(value[name], depth)
                else:
                    value[name] = self.scalar(item)
        else:
            for _ in range(count):
                self.fill(value.add(), depth)

    def new(self, descriptor, depth=0):
        return self.fill(message_factory.GetMessageClass(descriptor)(), depth)


def main(step, descriptors, *arguments):
    pool = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString(pathlib.Path(descriptors).read_bytes()).file:
        pool.Add(file)
    root = pool.FindMessageTypeByName("values.All")
    new = message_factory.GetMessageClass(root)

    def as_json(message):
        # Unlike the messages, their texts are equal for NaN and differ for -0.0.
        return json.dumps(json_format.MessageToDict(message, descriptor_pool=pool), sort_keys=True)

    if step == "write":
        seed, count = map(int, arguments)
        messages = Messages(pool, root, seed)
        for _ in range(count):
            data = messages.new(root).SerializeToString(deterministic=True)
            print(json.dumps({"data": base64.b64encode(data).decode(), "json": as_json(new.FromString(data))}))
        return
    for line in map(json.loads, sys.stdin):
        wanted = new.FromString(base64.b64decode(line["data"]))
        if "json" in line:
            found = json_format.Parse(line["json"], new(), descriptor_pool=pool)
        else:
            found = new.FromString(base64.b64decode(line["copy"]))
        # The sizes differ if a field is packed, or left out, in only one of them.
        if as_json(found) != as_json(wanted) or len(base64.b64decode(line.get("copy", line["data"]))) != wanted.ByteSize():
            print(json.dumps({"wanted": as_json(wanted), "found": as_json(found), "line": line}))


if __name__ == "__main__":
    main(*sys.argv[1:])
