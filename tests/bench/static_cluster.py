"""Fake brokers that describe a fixed placement. Unlike `kr dev`, they can report 300,000 replicas of any size within seconds.

They answer only the requests of `kr partition list` and `kr reassign plan`. The parts of a response that repeat for each topic or
partition are packed by hand, for the versions in `VERSIONS`.
"""

import collections
import contextlib
import functools
import socket
import struct
import threading
from typing import NamedTuple

from kafka_tools import CACHE
from messages import Encoded, Schemas
from versions import NEWEST

VERSIONS = {
    "ApiVersions": 4, "DescribeAcls": 3, "DescribeCluster": 2, "DescribeConfigs": 4, "DescribeLogDirs": 4, "ListOffsets": 7,
    "ListPartitionReassignments": 0, "Metadata": 12,
}  # fmt: skip
HOST = "127.0.0.1"
DISK_BYTES = 100 << 40
UNKNOWN_TOPIC_OR_PARTITION, SECURITY_DISABLED = 3, 54
TOPIC_RESOURCE = 2
DEFAULT_CONFIG_SOURCE = 5
UNKNOWN_OPERATIONS = -(2**31)
NO_TAGS = b"\0"
# Kafka describes about 35 configs for each topic, which count for the memory of a client that requests all of them.
TOPIC_CONFIGS = {"min.insync.replicas": "2", "cleanup.policy": "delete"} | {f"other.topic.config.{n}": "1048576" for n in range(33)}


class Partition(NamedTuple):
    """Partition whose first replica is the leader, and whose replicas are all in sync."""

    replicas: list[int]
    size: int


class StaticCluster:
    """Context manager with one port for each broker. `racks` has the rack of each broker, `topics` the partitions of each topic."""

    def __init__(self, racks, topics):
        self._schemas = Schemas(CACHE / f"kafka-{NEWEST}" / f"kafka-clients-{NEWEST}.jar")
        self._listeners = {broker: socket.create_server((HOST, 0)) for broker in racks}
        self._brokers = [
            {"NodeId": broker, "BrokerId": broker, "Host": HOST, "Port": listener.getsockname()[1], "Rack": racks[broker]}
            for broker, listener in self._listeners.items()
        ]
        self._metadata = {name: _topic_metadata(name, number, topics[name]) for number, name in enumerate(topics, 2)}
        self._log_dirs = _log_dirs(topics)
        self._bodies = {}
        self.bootstrap = f"{HOST}:{self._brokers[0]['Port']}"

    def __enter__(self):
        for broker in self._listeners:
            threading.Thread(target=self._accept, args=[broker], daemon=True).start()
        return self

    def __exit__(self, *_):
        for listener in self._listeners.values():
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def _accept(self, broker):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = self._listeners[broker].accept()
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self._serve, args=[broker, connection], daemon=True).start()

    def _serve(self, broker, connection):
        with contextlib.suppress(ConnectionError), connection, connection.makefile("rb") as requests:
            while length := requests.read(4):
                response = self._respond(broker, requests.read(int.from_bytes(length)))
                connection.sendall(len(response).to_bytes(4) + response)

    def _respond(self, broker, request):
        """Returns the frame of the response. Equal requests share its body."""
        api = self._schemas.name(int.from_bytes(request[:2]))
        correlation_id = request[4:8]
        key = (request[:4] + request[8:], broker if api == "DescribeLogDirs" else None)

        if key not in self._bodies:
            fields = self._answer(broker, api, self._schemas.decode_request(request))
            self._bodies[key] = self._schemas.encode_response(request, fields).removeprefix(correlation_id)
        return correlation_id + self._bodies[key]

    def _answer(self, broker, api, request):
        cluster = {"Brokers": self._brokers, "ClusterId": "static", "ControllerId": 1}
        match api:
            case "ApiVersions":
                return {"ApiKeys": [{"ApiKey": self._schemas.key(name), "MaxVersion": last} for name, last in VERSIONS.items()]}
            case "DescribeAcls":
                return {"ErrorCode": SECURITY_DISABLED}
            case "DescribeCluster":
                return cluster
            case "DescribeConfigs":
                return {"Results": [_configs(resource) for resource in request["Resources"]]}
            case "DescribeLogDirs":
                return {"Results": [self._log_dir(broker, request["Topics"])]}
            case "ListOffsets":
                return {"Topics": [_offsets(topic) for topic in request["Topics"]]}
            case "ListPartitionReassignments":
                return {}
            case "Metadata":
                return cluster | {"Topics": self._topics(request["Topics"])}
        raise NotImplementedError(api)

    def _topics(self, wanted):
        names = self._metadata if wanted is None else [topic["Name"] for topic in wanted]
        return [self._metadata.get(name) or {"Name": name, "ErrorCode": UNKNOWN_TOPIC_OR_PARTITION} for name in names]

    def _log_dir(self, broker, wanted):
        topics, used_bytes = self._log_dirs.get(broker, ({}, 0))
        names = topics if wanted is None else [topic["Topic"] for topic in wanted]
        listed = _array([topics[name] for name in names if name in topics])
        return {"LogDir": "/data", "Topics": listed, "TotalBytes": DISK_BYTES, "UsableBytes": DISK_BYTES - used_bytes}


@functools.cache
def _varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + _varint(number >> 7)


def _string(text):
    return _varint(len(text) + 1) + text.encode()


def _array(elements):
    return Encoded(_varint(len(elements) + 1) + b"".join(elements))


def _topic_metadata(name, topic_id, partitions):
    packed = []
    none_offline = _array([])
    for index, partition in enumerate(partitions):
        replicas = isr = _array([broker.to_bytes(4) for broker in partition.replicas])
        # The padding is the error code and the leader epoch.
        packed.append(struct.pack(">2xii4x", index, partition.replicas[0]) + replicas + isr + none_offline + NO_TAGS)

    no_error = bytes(2)
    is_internal = b"\0"
    head = no_error + _string(name) + topic_id.to_bytes(16) + is_internal
    return Encoded(head + _array(packed) + struct.pack(">i", UNKNOWN_OPERATIONS) + NO_TAGS)


def _log_dirs(topics):
    """Returns the encoded topics and the used bytes of each broker that has replicas."""
    encoded = collections.defaultdict(dict)
    used_bytes = collections.Counter()
    for name, partitions in topics.items():
        replicas = collections.defaultdict(list)
        for index, partition in enumerate(partitions):
            for broker in partition.replicas:
                # The padding is the lag and the flag of a future replica.
                replicas[broker].append(struct.pack(">iq9x", index, partition.size) + NO_TAGS)
                used_bytes[broker] += partition.size
        for broker, packed in replicas.items():
            encoded[broker][name] = _string(name) + _array(packed) + NO_TAGS
    return {broker: (encoded[broker], used_bytes[broker]) for broker in encoded}


def _offsets(topic):
    # The padding is the error code, the timestamp, the offset and the leader epoch.
    partitions = [struct.pack(">i22x", partition["PartitionIndex"]) + NO_TAGS for partition in topic["Partitions"]]
    return Encoded(_string(topic["Name"]) + _array(partitions) + NO_TAGS)


def _configs(resource):
    kind = resource["ResourceType"]
    keys = (resource["ConfigurationKeys"] or TOPIC_CONFIGS) if kind == TOPIC_RESOURCE else ()
    # The padding is the error code and its message.
    return Encoded(struct.pack(">3xb", kind) + _string(resource["ResourceName"]) + _config_entries(tuple(keys)) + NO_TAGS)


@functools.cache
def _config_entries(keys):
    # Each is writable and not sensitive, and has no synonyms, type or documentation.
    attributes = struct.pack(">xbx", DEFAULT_CONFIG_SOURCE) + _array([]) + bytes(2) + NO_TAGS
    return _array([_string(key) + _string(TOPIC_CONFIGS[key]) + attributes for key in keys if key in TOPIC_CONFIGS])
