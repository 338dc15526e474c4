"""Random Protobuf messages with fields of all types mean the same to `kr` and to Google's library, in both directions.

KR_INTEROP_MESSAGES and KR_INTEROP_SEED set the number of messages for each syntax, and their seed.
"""

import json
import os
import unittest

from cluster import Cluster
from serializers import HOME, SOURCES
from waiting import run

MESSAGES = os.environ.get("KR_INTEROP_MESSAGES", "300")
SEED = os.environ.get("KR_INTEROP_SEED", "1")
PYTHON = HOME / "python/bin/python"
INTEGERS = [f"{kind}{bits}" for kind in ["int", "uint", "sint", "fixed", "sfixed"] for bits in [32, 64]]
KEYS = [*INTEGERS, "bool", "string"]
NUMBERS = [*INTEGERS, "bool", "float", "double", "Kind"]
WRAPPERS = [f"{kind}Value" for kind in ["Double", "Float", "Int64", "UInt64", "Int32", "UInt32", "Bool", "String", "Bytes"]]
GOOGLE = [*WRAPPERS, "Any", "Duration", "Empty", "FieldMask", "ListValue", "Struct", "Timestamp", "Value"]
TYPES = [*NUMBERS, "string", "bytes", "Inner", *(f"google.protobuf.{name}" for name in GOOGLE)]
IMPORTS = ["any", "duration", "empty", "field_mask", "struct", "timestamp", "wrappers"]


def source(head, label, special, rest=""):
    """Returns a file whose message has each type in each position. `special` has the fields of only this syntax."""
    fields = [f"{word} {kind} @" for kind in TYPES for word in [label, "repeated"]]
    fields += [f"map<{KEYS[index % len(KEYS)]}, {kind}> @" for index, kind in enumerate(TYPES)]
    text = "".join(f"{field};\n" for field in fields + special)
    # Google's library cannot read its own JSON for a NullValue in a list or map.
    text += "oneof choice {" + "".join(f"{kind} @;" for kind in [*TYPES, "google.protobuf.NullValue"]) + "}"
    first, *parts = text.split("@")
    body = first + "".join(f"field_{'abc'[index % 3]}{index} = {index * 7 + 1}{part}" for index, part in enumerate(parts))
    imports = "".join(f'import "google/protobuf/{name}.proto";' for name in IMPORTS)
    inner = f"message Inner {{ {label} All all = 1; {label} string text = 2; }}"
    kind = "enum Kind { option allow_alias = true; ZERO = 0; LOW = -1; HIGH = 2147483647; TOP = 2147483647; }"
    return f"{head} package values; {imports} message All {{ {body} }} {inner} {kind} {rest}"


class ProtobufValuesSuite(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("schema-values", "-n", "1"))

    def google(self, step, *arguments, lines=()):
        command = [PYTHON, SOURCES / "protobuf_values.py", step, self.cluster.home / "all.binpb", *arguments]
        done = run(command, stdin="".join(json.dumps(line) + "\n" for line in lines).encode(), seconds=900)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def write(self, lines, *options):
        """Writes lines to a new topic, and returns its name."""
        topic = f"{self.id().rpartition('.')[2]}-{len(self.topics)}"
        self.topics.append(topic)
        self.cluster.admin("topic", "create", topic, "-p", "1")
        self.cluster.admin("produce", topic, *options, stdin="".join(f"{line}\n" for line in lines).encode())
        return topic

    def read(self, topic, *options):
        return self.cluster.admin("consume", topic, *options).stdout.decode().split("\n")[:-1]

    def assert_equal_for_google(self, messages, key, results):
        lines = [{"data": message["data"], key: result} for message, result in zip(messages, results, strict=True)]
        differing = sorted(self.google("compare", lines=lines), key=lambda entry: len(str(entry)))
        self.assertEqual(len(differing), 0, f"seed {SEED}: {differing[:1]}")

    def compare(self, text):
        home, self.topics = self.cluster.home, []
        (home / "all.proto").write_text(text)
        protoc = [PYTHON, "-m", "grpc_tools.protoc", f"-I{home}", "--include_imports"]
        run([*protoc, f"--descriptor_set_out={home / 'all.binpb'}", "all.proto"])
        messages = self.google("write", SEED, MESSAGES)
        topic = self.write((json.dumps({"value": {"base64": message["data"]}}) for message in messages), "-J")
        of_text, of_descriptors = (["--value-schema", home / name] for name in ["all.proto", "all.binpb"])
        readable = self.read(topic, *of_text)
        self.assertTrue(readable == self.read(topic, *of_descriptors), "the text and the descriptors differ")
        standard = self.read(topic, *of_text, "--json-style", "standard")
        for lines in [readable, standard]:
            self.assert_equal_for_google(messages, "json", lines)
        for lines in [readable, standard, [message["json"] for message in messages]]:
            self.assert_equal_for_google(messages, "copy", self.read(self.write(lines, *of_text), "-f", "%v{base64}\n"))

    def test_proto3(self):
        special = [f"optional {kind} @" for kind in TYPES] + [f"repeated {kind} @ [packed = false]" for kind in NUMBERS]
        self.compare(source('syntax = "proto3";', "", special))

    def test_proto2(self):
        special = [f"repeated {kind} @ [packed = true]" for kind in NUMBERS]
        special += ["required int32 @", "optional int64 @ [default = 5]", "extensions 9000 to 9999"]
        special += ["repeated group Part = 8000 { optional string name = 1; optional group Deep = 2 { optional bool on = 1; } }"]
        more = "extend All { optional string note = 9000; repeated sint32 marks = 9001 [packed = true]; optional Inner more = 9002; }"
        self.compare(source('syntax = "proto2";', "optional", special, more))

    def test_edition_2023(self):
        special = [f"{kind} @ [features.field_presence = IMPLICIT]" for kind in [*NUMBERS, "string", "bytes"]]
        special += [f"repeated {kind} @ [features.repeated_field_encoding = EXPANDED]" for kind in NUMBERS]
        special += [f"{word} Inner @ [features.message_encoding = DELIMITED]" for word in ["", "repeated"]]
        special += ["int32 @ [features.field_presence = LEGACY_REQUIRED]", "reserved old", "extensions 9000"]
        self.compare(source('edition = "2023";', "", special, "extend All { repeated int32 marks = 9000; }"))

    def test_edition_2024(self):
        head = 'edition = "2024"; option features.message_encoding = DELIMITED;'
        self.compare(source(head, "", [], "option features.enforce_naming_style = STYLE_LEGACY;"))
