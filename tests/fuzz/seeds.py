"""First inputs and dictionaries of the targets. They come from the tests, generators and recordings of this repository."""

import gzip
import io
import json
import pathlib
import random
import re
import struct
import subprocess
import sys
import tarfile
import zlib
from collections import defaultdict
from collections.abc import Iterator, Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/interop/suites"))

from avro_schemas import Drafts, render  # noqa: E402
from batches import Batch  # noqa: E402
from compose.generated import Generator  # noqa: E402

SEPARATOR = b"\n~~~\n"
SCHEMAS = "tests/interop/clients/serializers/schemas"
# Each seed is a sequence of parts.
Seeds = Iterator[Sequence[bytes]]


def files(*patterns: str) -> list[bytes]:
    return [path.read_bytes() for pattern in patterns for path in sorted(ROOT.glob(pattern))]


def literals(*patterns: str) -> list[bytes]:
    """Returns the strings in Rust files, which include the inputs of their tests."""
    found = []
    for source in files(*patterns):
        for _, raw, text in re.findall(rb"""//[^\n]*|'\\?.'|\br(#*)"(.*?)"\1|"((?:[^"\\]|\\.)*)["]""", source, re.DOTALL):
            text = re.sub(rb"\\\n\s*|\\u\{\w+\}", b"", text).decode("unicode_escape", "ignore").encode("latin-1", "ignore")
            found.append(raw or text)
    formatted = [re.sub(rb"\{\w*\}|(\{)\{|(\})\}", rb"\1\2", text) for text in found if b"{{" in text]
    return sorted({*found, *formatted})


def combined(firsts: list[bytes], *others: list[bytes]) -> Seeds:
    """Gives each first part some choices of the other parts."""
    chance = random.Random(1)
    return ([first, *map(chance.choice, others)] for first in firsts * 8)


def unzstd(packed: bytes) -> bytes:
    # The stream of a recording has no end, which the program reports as an error.
    return subprocess.run(["zstd", "-dcq"], input=packed, capture_output=True, check=False).stdout


def directories(pattern: str) -> Iterator[dict[bytes, bytes]]:
    """Returns the files of each directory in compressed tar archives."""
    for packed in files(pattern):
        found: dict[str, dict[bytes, bytes]] = defaultdict(dict)
        with tarfile.open(fileobj=io.BytesIO(unzstd(packed))) as archive:
            for member in archive:
                if content := archive.extractfile(member):
                    directory, _, name = member.name.rpartition("/")
                    found[directory][name.encode()] = content.read()
        yield from found.values()


def entries(log: bytes, trailer: int = 0) -> Iterator[bytes]:
    """Splits a log of Kafka or ZooKeeper. In both, each entry starts with eight bytes and its length."""
    while length := int.from_bytes(log[8:12]):
        yield log[: 12 + length]
        log = log[12 + length + trailer :]


def json_values(*patterns: str) -> list[bytes]:
    """Returns the valid JSON in Rust files, also with single quotes."""
    found = {b"1", b"-1.5", b'"text"', b"null"}
    for source in files(*patterns):
        text = source.decode().replace("'", '"')
        for start in re.finditer(r'[{\["]', text):
            try:
                found.add(text[start.start() : json.JSONDecoder().raw_decode(text, start.start())[1]].encode())
            except ValueError:
                continue
    return sorted(found)


def messages() -> Seeds:
    for line in gzip.decompress(*files("lib/wire/tests/data/messages-*.gz")).decode().splitlines():
        match line.split():
            case ["request", _, _, frame]:
                yield [bytes.fromhex(frame)]
            case ["response", key, version, frame]:
                yield [struct.pack(">hh", int(key), int(version)) + bytes.fromhex(frame)]


def batches() -> Seeds:
    recorded = [content for found in directories("tests/data/*.zst") for name, content in found.items() if name.endswith(b".log")]
    for log in recorded + [unzstd(packed) for packed in files("migrate/testdata/**/metadata.log.zst")]:
        yield from ([batch] for batch in entries(log))

    def old_message(magic: int, codec: int, value: bytes) -> bytes:
        body = bytes([magic, codec]) + bytes(8 * magic) + struct.pack(">ii", -1, len(value)) + value
        return struct.pack(">qiI", 0, len(body) + 4, zlib.crc32(body)) + body

    for magic in (0, 1):
        plain = old_message(magic, 0, b"value")
        yield from ([plain], [old_message(magic, 1, gzip.compress(plain, mtime=0))], [old_message(magic, 2, snappy(plain))])
    yield from ([struct.pack(">h", kind) + bytes(20), b"\0\0" + b"\1" * 40] for kind in range(24))


def snappy(content: bytes) -> bytes:
    """Returns a stream of snappy-java with only literals."""
    chunks = [content[at : at + 60] for at in range(0, len(content), 60)]
    blocks = [struct.pack(">iBB", len(chunk) + 2, len(chunk), len(chunk) - 1 << 2) + chunk for chunk in chunks]
    return b"\x82SNAPPY\0\0\0\0\1\0\0\0\1" + b"".join(blocks)


def segments() -> Seeds:
    for found in directories("tests/data/*.zst"):
        parts = [part for name, content in found.items() for part in (name, content[:1500])]
        yield from (parts, [b"clean", b"", *parts])


def zookeeper() -> Seeds:
    yield from ([b"", dump] for dump in files("migrate/sample/zookeeper.json"))
    for line in b"".join(files("migrate/testdata/mutations/*.jsonl")).splitlines():
        for path, data in json.loads(line).get("znodes", {}).items():
            yield [b"", json.dumps({"/cluster/id": {}, path: {"data": data}}).encode()]

    for found in directories("migrate/testdata/**/zookeeper.tar.zst"):
        snapshot, log = found.get(b"snapshot.0", b""), found.get(b"log.1", b"")
        unsealed = b"".join(snapshot.partition(b"\0\0\0\1/")[:2])
        yield [b"", b"", unsealed, *(entry[12:] for entry in entries(log[16:], trailer=1))]
        yield [b"log.2", log[:500], unsealed]
        yield [b"snapshot.1", snapshot]
        yield [b"snapshot.1.gz", gzip.compress(snapshot, mtime=0)]
        yield [b"snapshot.1.snappy", snappy(snapshot)]


def archives() -> Seeds:
    def run(start: int, of_topic: dict[str, object], of_run: dict[str, object]) -> list[bytes]:
        offsets = {"0": {"start": start, "end": start + 2}}
        topic = {"id": "a", "partitions": 1, "replication_factor": 1, "effective_configs": {}, "offsets": offsets}
        group = {"is_share_group": False, "offsets": [{"topic": "t", "partition": 0, "offset": 1, "metadata": ""}]}
        contents = {"selection": "", "started_ms": 5, "topics": {"t": topic | of_topic}, "groups": {"g": group}} | of_run
        records = struct.pack(">H1siqIqI", 1, b"t", 0, start + 2, 1, start, 2) + Batch(5, (b"a", b"b")).encode()
        schema = b'{"subject":"t-value","version":1,"id":1,"schema":{"schema":"{}"}}'
        end = b'{"failures":["f"],"differences":{"t-0":["d"]}}'
        return [b"C" + json.dumps(contents).encode(), b"S" + schema, b"R" + records, b"E" + end]

    of_topics: list[dict[str, object]] = [{}, {"id": "b"}, {"lost_from": {"0": 1}, "leader_epochs": {"0": 2}}]
    of_runs: list[dict[str, object]] = [{}, {"deleted_topics": ["t"]}, {"gaps": [["t", 0, {"start": 2, "end": 4}]]}]
    for start in (0, 1, 2, 4):
        for of_topic in of_topics:
            for of_run in of_runs:
                yield from ([*run(0, {}, {}), damage, *run(start, of_topic, of_run)] for damage in (b"", b"!damage"))


def recordings() -> Seeds:
    for recording in files("docs/pictures/*.krs"):
        rest, stream = recording[4:], b""
        while length := int.from_bytes(rest[:4], "little"):
            rest, stream = rest[8 + length :], stream + rest[8 + 25 : 8 + length]
        yield [unzstd(stream)]

    # These entries have neither lengths nor times, so each position is tried as a start.
    for stored in files("lib/monitor/src/recording/testdata/*.bin"):
        yield from ([b"\0" + stored[start : start + length]] for start in range(len(stored)) for length in (60, 2000))


def avro() -> Seeds:
    values, drafts = json_values("lib/schema/src/**/*.rs"), Drafts(1)
    schemas = [value for value in values if b'"type"' in value] + files(f"{SCHEMAS}/*.avsc")
    for name in literals("lib/schema/src/avro/parse.rs", "lib/schema/src/avro/types.rs"):
        schemas += [b'{"type":"%s","logicalType":"%s"}' % (base, name) for base in (b"int", b"long", b"bytes", b"string")]
    yield from combined(schemas, values)
    for draft in [drafts.record(2) for _ in range(200)]:
        yield [render(draft).encode(), b"", render(drafts.variant(draft)).encode()]


def protobuf() -> Seeds:
    texts = [text for text in literals("lib/schema/src/protobuf/**/*.rs") if b"message " in text and b"{" in text]
    texts += [b'syntax = "proto3"; ' + text for text in texts] + files(f"{SCHEMAS}/**/*.proto")
    values = json_values("lib/schema/src/protobuf/**/*.rs")
    yield from combined(texts, values, texts)

    known = {"any": "Any", "duration": "Duration", "field_mask": "FieldMask", "struct": "Value", "timestamp": "Timestamp"}
    types = {f"google.protobuf.{name}": f'import "google/protobuf/{file}.proto";' for file, name in known.items()}
    types |= {"google.protobuf.FloatValue": 'import "google/protobuf/wrappers.proto";', "E": "enum E { A = 0; B = 1; }"}
    types |= {"confluent.type.Decimal": 'import "confluent/type/decimal.proto";'}
    types |= dict.fromkeys("M bool bytes string float double int32 sint64 uint64 fixed32 sfixed64".split(), "")
    for kind, needed in types.items():
        text = f'syntax = "proto3"; {needed} message M {{ {kind} a = 1; repeated {kind} b = 2; map<int32, {kind}> c = 3; }}'
        yield from combined([text.encode()] * 4, [b'{"a":%s,"b":[%s],"c":{"1":%s}}' % (value, value, value) for value in values])


def json_schema() -> Seeds:
    values = json_values("lib/schema/src/json/**/*.rs")
    schemas = [value for value in values if value.startswith(b"{")] + files(f"{SCHEMAS}/*.json")
    return combined(schemas, values, schemas)


def filters() -> Seeds:
    texts = literals("lib/records/src/filter/*.rs", "lib/records/src/format/*.rs", "lib/records/src/load/template.rs")
    return combined(texts, texts + literals("lib/records/src/json.rs"))


def properties() -> Seeds:
    texts = literals("lib/kafka/src/properties/*.rs", "lib/kafka/src/jaas.rs", "lib/text/src/[ep]*.rs")
    return combined(texts + files("migrate/sample/*.properties"), texts)


def compose() -> Seeds:
    yield from ([text] for text in files("tests/interop/image/compose/*.yaml") + literals("lib/text/src/yaml/*.rs"))
    texts = literals("migrate/src/compose/*tests.rs")
    [head, *_] = [text for text in texts if text.startswith(b"services:") and text.endswith(b"cp-kafka:7.9.2\n")]
    for image in (b"confluentinc/cp-kafka:7.9.2", b"confluentinc/cp-kafka:6.2.0", b"wurstmeister/kafka"):
        yield from ([head.replace(b"confluentinc/cp-kafka:7.9.2", image) + text] for text in texts)
    for seed in range(60):
        project = Generator(seed).generate().files
        variables = "".join(text for name, text in project.items() if name.endswith(".env"))
        for text in [text for name, text in project.items() if name.startswith(("compose", "docker-compose"))]:
            yield [re.sub(r"[\w/-]+\.env", "kafka.env", text).encode(), variables.encode()]


def units() -> Seeds:
    return ([text] for text in literals("migrate/src/runbook/tests/units.rs") if b"Exec" in text)
