"""Encodes and decodes requests and responses using the message schemas in Apache Kafka's kafka-clients jar."""

import functools
import io
import json
import re
import struct
import uuid
import zipfile

_NUMBERS = {
    "bool": ">?", "int8": ">b", "int16": ">h", "uint16": ">H", "int32": ">i", "uint32": ">I", "int64": ">q", "float64": ">d"
}  # fmt: skip
# The header of its response never has tagged fields.
_API_VERSIONS = 18


class Encoded(bytes):
    """A field or a list element that the caller has encoded, which is faster for huge messages."""


class Schemas:
    """The schemas of requests and responses in one jar, by API key."""

    def __init__(self, jar):
        self._by_key, self._requests = {}, {}
        with zipfile.ZipFile(jar) as files:
            for name in files.namelist():
                if found := re.fullmatch(r"common/message/\w+(Request|Response)\.json", name):
                    schema = json.loads(re.sub(r"^\s*//.*$", "", files.read(name).decode(), flags=re.MULTILINE))
                    schemas = self._requests if found[1] == "Request" else self._by_key
                    schemas[schema["apiKey"]] = schema

    def name(self, key):
        """The name of an API."""
        return self._by_key[key]["name"].removesuffix("Response")

    def key(self, name):
        """The key of an API."""
        return next(key for key, schema in self._requests.items() if schema["name"] == f"{name}Request")

    def api_names(self):
        """The names of the APIs that still have a version."""
        return [self.name(key) for key, schema in sorted(self._requests.items()) if schema["validVersions"] != "none"]

    def newest_request(self, key):
        """The newest stable version of a request, its listeners, and its fields. Each struct has its own `fields`."""
        schema = self._requests[key]
        version = int(schema["validVersions"].split("-")[-1]) - schema.get("latestVersionUnstable", False)
        common = {common["name"]: common["fields"] for common in schema.get("commonStructs", [])}

        def expand(fields, enclosing):
            for field in fields:
                kind = field["type"].removeprefix("[]")
                inner = field.get("fields") or common.get(kind)
                if _has(field["versions"], version) and kind not in enclosing:
                    yield field | {"fields": list(expand(inner, {*enclosing, kind}))} if inner else field

        return version, schema["listeners"], list(expand(schema["fields"], set()))

    def encode(self, key, version, fields, client_id=None):
        """The frame of a request; fields that are missing have their defaults, those of other versions are left out."""
        writer = _Writer(self._requests[key], version)
        client = struct.pack(">h", -1) if client_id is None else struct.pack(">h", len(client_id)) + client_id.encode()
        header = struct.pack(">hhi", key, version, 0) + client
        return header + (b"\0" if writer.flexible else b"") + writer.struct(self._requests[key]["fields"], fields)

    def places(self, key, version, fields):
        """Every field and list element in one version of a request: its path, type, value, and whether it may be null."""
        message = _Message(self._requests[key], version)

        def walk(path, field, value):
            kind = field["type"]
            yield path, kind, value, _has(field.get("nullableVersions", "none"), version)
            if kind.startswith("[]"):
                for index, inner in enumerate(value or ()):
                    yield from walk((*path, index), field | {"type": kind[2:], "nullableVersions": "none"}, inner)
            elif isinstance(value, dict) and value:
                yield from of_struct(path, message.struct_fields(field), value)

        def of_struct(path, schema, values):
            for field in schema:
                if _has(field["versions"], version):
                    yield from walk((*path, field["name"]), field, values.get(field["name"], _default(field)))

        return list(of_struct((), self._requests[key]["fields"], fields))

    def decode(self, key, version, frame):
        """The fields of a response; fails when bytes are missing or left over."""
        schema = self._by_key[key]
        reader = _Reader(frame, schema, version)
        reader.number("int32")
        if reader.flexible and key != _API_VERSIONS:
            reader.tags({})
        fields = reader.fields(schema["fields"])
        left = len(frame) - reader.bytes.tell()
        if left:
            raise ValueError(f"{left} bytes are left over")
        return fields

    def decode_request(self, frame):
        """The fields of a request."""
        key, version, _, client_id_length = struct.unpack_from(">hhih", frame)
        reader = _Reader(frame, self._requests[key], version)
        reader.take(struct.calcsize(">hhih") + max(client_id_length, 0))
        if reader.flexible:
            reader.tags({})
        return reader.fields(self._requests[key]["fields"])

    def encode_response(self, request, fields):
        """The frame of the response to the frame `request`."""
        key, version, correlation_id = struct.unpack_from(">hhi", request)
        writer = _Writer(self._by_key[key], version)
        header = struct.pack(">i", correlation_id) + (b"\0" if writer.flexible and key != _API_VERSIONS else b"")
        return header + writer.struct(self._by_key[key]["fields"], fields)


@functools.cache
def _has(versions, version):
    low, _, high = versions.removesuffix("+").partition("-")
    if low == "none":
        return False
    if versions.endswith("+"):
        return version >= int(low)
    return int(low) <= version <= int(high or low)


class _Message:
    """One version of a message."""

    def __init__(self, schema, version):
        self.version = version
        self.flexible = _has(schema["flexibleVersions"], version)
        self._structs = {common["name"]: common["fields"] for common in schema.get("commonStructs", [])}

    def struct_fields(self, field):
        """The fields of a struct, which may be declared elsewhere in the message."""
        return field.get("fields") or self._structs[field["type"]]


class _Reader(_Message):
    def __init__(self, frame, schema, version):
        super().__init__(schema, version)
        self.bytes = io.BytesIO(frame)

    def take(self, count):
        taken = self.bytes.read(count)
        if len(taken) != count:
            raise ValueError(f"{count - len(taken)} bytes are missing")
        return taken

    def number(self, kind):
        return struct.unpack(_NUMBERS[kind], self.take(struct.calcsize(_NUMBERS[kind])))[0]

    def varint(self):
        value = shift = 0
        while True:
            (byte,) = self.take(1)
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    def length(self, kind):
        """The length of a string, an array or bytes; -1 is null."""
        return self.varint() - 1 if self.flexible else self.number(kind)

    def fields(self, schema):
        """The fields of a struct, by name."""
        present = [field for field in schema if _has(field["versions"], self.version)]
        is_tagged = lambda field: _has(field.get("taggedVersions", "none"), self.version)
        values = {field["name"]: self.value(field) for field in present if not is_tagged(field)}
        if self.flexible:
            values |= self.tags({field["tag"]: field for field in present if is_tagged(field)})
        return values

    def tags(self, known):
        values = {}
        for _ in range(self.varint()):
            tag, size = self.varint(), self.varint()
            end = self.bytes.tell() + size
            if tag in known:
                values[known[tag]["name"]] = self.value(known[tag])
            self.bytes.seek(end)
        return values

    def value(self, field):
        kind = field["type"]
        if kind.startswith("[]"):
            length = self.length("int32")
            element = field | {"type": kind[2:], "nullableVersions": "none"}
            return None if length < 0 else [self.value(element) for _ in range(length)]
        if kind in _NUMBERS:
            return self.number(kind)
        if kind == "uuid":
            return uuid.UUID(bytes=self.take(16))
        if kind in ("string", "bytes", "records"):
            length = self.length("int16" if kind == "string" else "int32")
            taken = None if length < 0 else self.take(length)
            return taken.decode() if kind == "string" and taken is not None else taken
        if _has(field.get("nullableVersions", "none"), self.version) and self.number("int8") < 0:
            return None
        return self.fields(self.struct_fields(field))


class _Writer(_Message):
    def varint(self, value):
        written = bytearray()
        while value >= 0x80:
            written.append(value & 0x7F | 0x80)
            value >>= 7
        return bytes([*written, value])

    def length(self, kind, value):
        """The length of a string, an array or bytes; -1 is null."""
        return self.varint(value + 1) if self.flexible else struct.pack(_NUMBERS[kind], value)

    def struct(self, schema, values):
        """A struct; tagged fields are written only if they have a value."""
        present = [field for field in schema if _has(field["versions"], self.version)]
        untagged = [field for field in present if "tag" not in field]
        written = b"".join(self.value(field, values.get(field["name"], _default(field))) for field in untagged)
        if not self.flexible:
            return written
        given = [field for field in present if "tag" in field and field["name"] in values]
        tagged = sorted((field["tag"], self.value(field, values[field["name"]])) for field in given)
        tags = b"".join(self.varint(tag) + self.varint(len(value)) + value for tag, value in tagged)
        return written + self.varint(len(tagged)) + tags

    def value(self, field, value):
        if isinstance(value, Encoded):
            return value
        kind = field["type"]
        if kind.startswith("[]"):
            if value is None:
                return self.length("int32", -1)
            element = field | {"type": kind[2:], "nullableVersions": "none"}
            return self.length("int32", len(value)) + b"".join(self.value(element, inner) for inner in value)
        if kind in _NUMBERS:
            return struct.pack(_NUMBERS[kind], value)
        if kind == "uuid":
            return value.bytes
        if kind in ("string", "bytes", "records"):
            length = "int16" if kind == "string" else "int32"
            if value is None:
                return self.length(length, -1)
            written = value.encode() if kind == "string" else value
            return self.length(length, len(written)) + written
        if value is None:
            return struct.pack(">b", -1)
        mark = struct.pack(">b", 1) if _has(field.get("nullableVersions", "none"), self.version) else b""
        return mark + self.struct(self.struct_fields(field), value)


def _default(field):
    kind, default = field["type"], field.get("default")
    if default == "null":
        return None
    if kind.startswith("[]"):
        return []
    if kind in _NUMBERS:
        return str(default).lower() == "true" if kind == "bool" else int(str(default or 0), 0)
    return {"uuid": uuid.UUID(int=0), "bytes": b"", "records": b"", "string": default or ""}.get(kind, {})
