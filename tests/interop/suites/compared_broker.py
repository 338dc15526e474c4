"""A broker that gets the same requests as another one, so that their responses can be compared."""

import base64
import json
import socket
import struct
import uuid

from batches import describe
from kafka_tools import CACHE
from messages import Schemas
from versions import NEWEST
from waiting import until

# A broker that is not ready: COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
NOT_READY = {14, 15, 16}
# Fields that may differ between brokers: times, messages and session ids.
IGNORED_FIELDS = {
    "ErrorMessage", "StatusDetail", "TransactionStartTimeMs", "LastTimestamp", "LogAppendTimeMs", "ThrottleTimeMs", "Timestamp",
    "SessionId",
}  # fmt: skip


def schemas():
    """The schemas of the newest release."""
    return Schemas(CACHE / f"kafka-{NEWEST}" / f"kafka-clients-{NEWEST}.jar")


def error_codes(value, name=""):
    """Every error code in a response."""
    if isinstance(value, dict):
        return {code for field, inner in value.items() for code in error_codes(inner, field)}
    if isinstance(value, list):
        return {code for inner in value for code in error_codes(inner, name)}
    return {value} if name.endswith("ErrorCode") else set()


def _kafka_uuid(text):
    """Reads a topic id as Kafka prints it."""
    return uuid.UUID(bytes=base64.urlsafe_b64decode(text + "=="))


class Connection:
    """A connection that sends one request at a time. `source` is its local IP address."""

    def __init__(self, address, schemas, timeout=40, source=None):
        self._source = source and (source, 0)
        self._address, self._schemas, self._timeout = address, schemas, timeout
        self._connect()

    def _connect(self):
        self.socket = socket.create_connection(self._address, timeout=self._timeout, source_address=self._source)
        self._stream = self.socket.makefile("rb")

    def close(self):
        self._stream.close()
        self.socket.close()

    def send(self, name, version, fields, client_id=None):
        self.send_frame(self._schemas.encode(self._schemas.key(name), version, fields, client_id))

    def send_frame(self, frame):
        self._sent = struct.unpack_from(">hh", frame)
        self.socket.sendall(struct.pack(">i", len(frame)) + frame)

    def receive(self):
        """The fields of the response, or None when the broker closes the connection or does not answer in time."""
        frame = self.receive_frame()
        return frame and self._schemas.decode(*self._sent, frame)

    def receive_frame(self):
        try:
            length = self._stream.read(4)
        except (ConnectionResetError, TimeoutError):
            length = b""
        if not length:
            self.close()
            self._connect()
            return None
        return self._stream.read(*struct.unpack(">i", length))

    def ask(self, name, version, fields):
        """Sends a request and returns its response, as `receive` does."""
        self.send(name, version, fields)
        return self.receive()


class ComparedBroker:
    """Single-broker cluster with the given topics."""

    def __init__(self, cluster, schemas, topics):
        cluster.admin("topic", "create", *topics, "-p", max(topics.values()), "-r", 1)
        described = json.loads(cluster.admin("topic", "describe", *topics, "-o", "json").stdout)["items"]
        self.topic_ids = {topic["name"]: _kafka_uuid(topic["id"]) for topic in described}
        host, port = cluster.bootstrap.rsplit(":", 1)
        self.address, self._schemas = (host, int(port)), schemas
        self._connection = self.connect()

    def connect(self, **options):
        """Opens another connection."""
        return Connection(self.address, self._schemas, **options)

    def close(self):
        self._connection.close()

    def ask(self, name, version, fields):
        """The fields of the response, or None when the broker closes the connection."""
        return self._connection.ask(name, version, fields)

    def find_coordinators(self, *keys):
        """Sends FindCoordinator until it succeeds. The first request makes the broker create the internal topic."""
        for kind, key in keys:
            find = {"KeyType": kind, "CoordinatorKeys": [key]}
            until("there is a coordinator", lambda: not error_codes(self.ask("FindCoordinator", 6, find)) & NOT_READY, 60)

    def comparable(self, value, name=""):
        """A response without times, with topics by name, and lists sorted."""
        if isinstance(value, dict):
            return {field: self.comparable(inner, field) for field, inner in value.items() if field not in IGNORED_FIELDS}
        if isinstance(value, list):
            return sorted((self.comparable(inner, name) for inner in value), key=repr)
        if isinstance(value, uuid.UUID):
            return next((topic for topic, known in self.topic_ids.items() if known == value), None)
        return value


def shown(value, name=""):
    """Returns the fields of a request, with a readable summary in place of each batch."""
    if isinstance(value, dict):
        return {field: shown(inner, field) for field, inner in value.items()}
    if isinstance(value, list):
        return [shown(inner, name) for inner in value]
    return describe(value) if name == "Records" and value else value


def report(differences):
    """The number of differences of each kind, and the first of them with the requests before it."""
    kinds = sorted(differences.items(), key=lambda kind: -len(kind[1]))
    return "\n".join(f"{len(found)} times {kind}: {found[0]}" for kind, found in kinds)
