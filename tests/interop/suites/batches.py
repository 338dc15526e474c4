"""Record batches of producers, for requests that no client library would send."""

import dataclasses
import gzip
import struct
import time

GZIP, LOG_APPEND_TIME, TRANSACTIONAL, CONTROL = 0x01, 0x08, 0x10, 0x20

_POLYNOMIAL = 0x82F63B78


def _entry(value):
    for _ in range(8):
        value = value >> 1 ^ (_POLYNOMIAL if value & 1 else 0)
    return value


_TABLE = [_entry(value) for value in range(256)]


def crc32c(data):
    """The checksum of a batch."""
    crc = 0xFFFFFFFF
    for byte in data:
        crc = _TABLE[(crc ^ byte) & 0xFF] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def _varint(number):
    """A signed number in zigzag encoding."""
    value, written = number << 1 ^ number >> 63, bytearray()
    while value >= 0x80:
        written.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes([*written, value])


def _sized(value):
    return _varint(-1) if value is None else _varint(len(value)) + value


@dataclasses.dataclass(frozen=True)
class Batch:
    """A batch whose header need not match its records. Each record has the next offset and the next millisecond."""

    timestamp: int
    values: tuple = (b"v",)
    key: bytes | None = None
    attributes: int = 0
    producer: int = -1
    epoch: int = -1
    sequence: int = -1
    base_offset: int = 0
    leader_epoch: int = -1
    magic: int = 2
    # Errors that are added to the fields of the header, and to the offset of each record.
    wrong_count: int = 0
    wrong_last_offset: int = 0
    wrong_max_timestamp: int = 0
    wrong_checksum: int = 0
    wrong_length: int = 0
    wrong_offsets: int = 0
    copies: int = 1

    def encode(self):
        """The bytes of the batch."""
        records, last = b"", len(self.values) - 1
        for at, value in enumerate(self.values):
            fields = b"\0" + _varint(at) + _varint(at + self.wrong_offsets) + _sized(self.key) + _sized(value) + b"\0"
            records += _sized(fields)
        if self.attributes & 0x07 == GZIP:
            records = gzip.compress(records, mtime=0)
        times = self.timestamp, self.timestamp + last + self.wrong_max_timestamp
        producer, count = (self.producer, self.epoch, self.sequence), last + 1 + self.wrong_count
        counted = struct.pack(">hiqqqhii", self.attributes, last + self.wrong_last_offset, *times, *producer, count) + records
        body = struct.pack(">ibI", self.leader_epoch, self.magic, crc32c(counted) ^ self.wrong_checksum) + counted
        return (struct.pack(">qi", self.base_offset, len(body) + self.wrong_length) + body) * self.copies


def batch(producer, epoch, sequence, transactional=True, age=0):
    """A batch with one record of one byte; `age` is that of the record in seconds."""
    timestamp, attributes = int(1000 * (time.time() - age)), TRANSACTIONAL if transactional else 0
    return Batch(timestamp, attributes=attributes, producer=producer, epoch=epoch, sequence=sequence).encode()


def read(records):
    """The complete batches of a response, each with the fields of its header. Other codecs than gzip are not decoded."""
    names = "BaseOffset Length LeaderEpoch Magic Crc Attributes LastOffsetDelta BaseTimestamp MaxTimestamp".split()
    names += ["ProducerId", "ProducerEpoch", "BaseSequence", "Count"]
    header, batches = struct.Struct(">qiibIhiqqqhii"), []
    while len(records) >= header.size:
        fields = dict(zip(names, header.unpack_from(records)))
        end = 12 + fields.pop("Length")
        if end > len(records):
            break
        payload, codec = records[header.size : end], fields["Attributes"] & 0x07
        fields["Crc"] = fields["Crc"] == crc32c(records[21:end])
        batches.append(fields | {"Payload": gzip.decompress(payload) if codec == GZIP else None if codec else payload})
        records = records[end:]
    return batches


def describe(records):
    """The producer of a batch, its epoch and sequence, and whether the batch is transactional."""
    (attributes,) = struct.unpack_from(">h", records, 21)
    producer, epoch, sequence = struct.unpack_from(">qhi", records, 43)
    return f"producer {producer}, epoch {epoch}, sequence {sequence}{', transactional' if attributes & 0x10 else ''}"
