#!/usr/bin/env python3
"""Writes src/messages/ from the message schemas of an Apache Kafka release.

    lib/wire/generate_messages.py path/to/kafka-clients-4.4.0.jar

The schemas are the files common/message/*.json of the jar. Only facts are taken over: names, types, versions, tags
and defaults. The notation that is written is explained in src/messages/schema.rs. message_items.py adds the
items of each API.
"""

import json
import re
import sys
import zipfile
from pathlib import Path

from message_items import Field, items

TARGET = Path(__file__).parent / "src" / "messages"
PLAIN = {
    "bool": "bool",
    "int8": "i8",
    "int16": "i16",
    "uint16": "u16",
    "int32": "i32",
    "int64": "i64",
    "float64": "f64",
    "uuid": "Uuid",
    "string": "StrBytes",
    "bytes": "Bytes",
    "records": "Bytes",
}
ENTITIES = {
    "brokerId": "BrokerId",
    "groupId": "GroupId",
    "producerId": "ProducerId",
    "topicName": "TopicName",
    "transactionalId": "TransactionalId",
}


def schemas(jar):
    """Every message that has a valid version, by API key and then by its type."""
    apis = {}
    with zipfile.ZipFile(jar) as files:
        for name in sorted(files.namelist()):
            if not re.fullmatch(r"common/message/\w+(Request|Response)\.json", name):
                continue
            text = files.read(name).decode()
            message = json.loads(re.sub(r"^\s*//.*$", "", text, flags=re.MULTILINE))
            if message["validVersions"] != "none":
                apis.setdefault(message["apiKey"], {})[message["type"]] = message
    return dict(sorted(apis.items()))


def versions(text):
    """The first and last version of "3", "3+" or "3-5"; the last is None if there is no end."""
    first, _, last = text.partition("-")
    return (int(first[:-1]), None) if first.endswith("+") else (int(first), int(last or first))


def snake(name):
    name = re.sub(r"([A-Z]+)([A-Z][a-z])", r"\1_\2", name)
    return re.sub(r"([a-z0-9])([A-Z])", r"\1_\2", name).lower()


def rust_type(field):
    kind, array = field["type"], field["type"].startswith("[]")
    kind = kind.removeprefix("[]")
    kind = ENTITIES.get(field.get("entityType"), PLAIN.get(kind, kind))
    kind = f"Vec<{kind}>" if array else kind
    return f"Option<{kind}>" if "nullableVersions" in field else kind


def row(field, valid):
    """One line of the notation."""
    name, kind = snake(field["name"]), rust_type(field)
    own = "_match" if name == "match" else name
    first, last = versions(field["versions"])
    line = f"{own} with_{name}: {kind}"
    default = str(field.get("default", "")).lower()
    if kind.startswith("Option"):
        line += "" if default == "null" else ' = "empty"'
    elif default == "true":
        line += " = true"
    elif default not in ("", "false") and int(default, 0) != 0:
        line += f" = {int(default, 0)}"
    is_partial = first > valid[0] or last is not None and last < valid[1]
    if first > valid[0]:
        line += f", since {first}"
    if last is not None and last < valid[1]:
        line += f", until {last}"
    # Refusals set the error code in every version. Versions without the field omit it.
    if (is_partial and field.get("ignorable")) or (first > valid[0] and field["name"] == "ErrorCode"):
        line += ", ignorable"
    if "nullableVersions" in field:
        null_first, null_last = versions(field["nullableVersions"])
        if null_last is not None and null_last < valid[0]:
            line += ", never_null"
        elif null_first > max(first, valid[0]):
            line += f", null_since {null_first}"
    if "taggedVersions" in field:
        assert field["taggedVersions"] == field["versions"], field
        line += f", tag {field['tag']}"
    return f"        {line};\n"


def ranges(message, found):
    """The versions in which each struct is on the wire."""
    first, last = versions(message["validVersions"])
    known = {message["name"]: (first, last)}

    def walk(name, valid):
        for field in found[name]:
            inner = field["type"].removeprefix("[]")
            if inner in found:
                first, last = versions(field["versions"])
                here = max(first, valid[0]), valid[1] if last is None else min(last, valid[1])
                before = known.get(inner, here)
                known[inner] = min(here[0], before[0]), max(here[1], before[1])
                walk(inner, here)

    walk(message["name"], (first, last))
    return known


def structs(message):
    """The message and the structs in it: names with their fields."""
    found = {message["name"]: message.get("fields", [])}

    def add(fields):
        for field in fields:
            if "fields" in field:
                name = field["type"].removeprefix("[]")
                assert name not in found, name
                found[name] = field["fields"]
                add(field["fields"])

    add(message.get("fields", []))
    for common in message.get("commonStructs", []):
        found[common["name"]] = common["fields"]
        add(common["fields"])
    return found


def table(message):
    found = structs(message)
    valid = ranges(message, found)
    text = f"message! {{\n    {snake(message['name'])} {message['name']}\n"
    for name, fields in found.items():
        tags = [field["tag"] for field in fields if "tag" in field]
        assert tags == sorted(tags), f"tags of {name} are written in the order of the fields"
        lowest, highest = valid[name]
        text += f"\n    {name} {{\n"
        for field in fields:
            first, last = versions(field["versions"])
            if first <= highest and (last is None or last >= lowest):
                text += row(field, valid[name])
        text += "    }\n"
    return text + "}\n"


def tree(message):
    """The fields of a message with those of its structs, as far as a valid version has them."""
    found = structs(message)

    def fields(name, valid):
        for field in found.get(name, []):
            first, last = versions(field["versions"])
            own = range(max(first, valid.start), valid.stop if last is None else min(last + 1, valid.stop))
            kind = field["type"].removeprefix("[]")
            if own:
                is_list, is_nullable = kind != field["type"], "nullableVersions" in field
                entity, inner = field.get("entityType", ""), list(fields(kind, own))
                yield Field(snake(field["name"]), kind, entity, is_list, is_nullable, own, inner)

    first, last = versions(message["validVersions"])
    return list(fields(message["name"], range(first, last + 1)))


def main(jar):
    apis = schemas(jar)
    for old in TARGET.glob("*.rs"):
        if "Generated by" in old.read_text():
            old.unlink()
    kinds = ""
    for key, api in apis.items():
        request, response = api["request"], api["response"]
        name = request["name"].removesuffix("Request")
        valid = request["validVersions"].replace("-", " to ")
        text = f"//! {name} (API {key}), versions {valid}. Generated by `lib/wire/generate_messages.py`: do not edit.\n\n"
        text += "use super::layout::items;\nuse super::schema::message;\n\n"
        tables = [table(request), table(response), items(name, tree(request), tree(response))]
        (TARGET / f"{snake(name)}.rs").write_text(text + "\n".join(tables))
        kinds += f"    {name} = {key}: {snake(name)} {request['name']} {response['name']};\n"
    text = "//! The messages of every API. Generated by `lib/wire/generate_messages.py`: do not edit.\n\n"
    text += "mod codec;\nmod contents;\npub(crate) mod fields;\nmod kinds;\npub(crate) mod layout;\nmod schema;\n\n"
    text += "pub(crate) use codec::{read_message, write_message};\n"
    text += "pub use kafka_protocol::messages::{" + ", ".join(sorted(ENTITIES.values())) + "};\n\n"
    (TARGET / "mod.rs").write_text(text + f"kinds::apis! {{\n{kinds}}}\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
