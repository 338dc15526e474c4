"""Encodes the two requests that neither confluent-kafka nor `kr` can send for a history. Each function returns an error code."""

import socket
import struct

from .client import TIMEOUT_SECONDS
from .model import OpenTransaction

END_TXN = 26
ALTER_PARTITION_REASSIGNMENTS = 45
NO_TAGS = b"\0"


def end_transaction(address: str, transactional_id: str, transaction: OpenTransaction, *, commits: bool) -> int:
    """Ends a transaction without its producer, which could not follow the cluster through a restore."""
    name = struct.pack(">h", len(transactional_id)) + transactional_id.encode()
    body = name + struct.pack(">qh?", transaction.producer_id, transaction.producer_epoch, commits)

    _correlation_id, _throttle_ms, error = struct.unpack(">iih", _exchange(address, END_TXN, 1, body))
    return int(error)


def start_reassignment(address: str, topic: str, replicas: list[int]) -> int:
    """Moves partition 0, even to a stopped broker, which `kr` refuses."""
    partition = struct.pack(">i", 0) + _compact_length(len(replicas)) + struct.pack(f">{len(replicas)}i", *replicas) + NO_TAGS
    name = _compact_length(len(topic)) + topic.encode()
    topics = _compact_length(1) + name + _compact_length(1) + partition + NO_TAGS
    # The first tags end the header.
    body = NO_TAGS + struct.pack(">i", TIMEOUT_SECONDS * 1000) + topics + NO_TAGS

    response = _exchange(address, ALTER_PARTITION_REASSIGNMENTS, 0, body)
    _correlation_id, _tags, _throttle_ms, error = struct.unpack_from(">ibih", response)
    if error:
        return int(error)
    _partition_count, _index, error = struct.unpack_from(">bih", response.partition(name)[2])
    return int(error)


def _compact_length(length: int) -> bytes:
    """Encodes a length below 127."""
    return bytes([length + 1])


def _exchange(address: str, api_key: int, version: int, body: bytes) -> bytes:
    correlation_id = 0
    null_client_id = -1
    request = struct.pack(">hhih", api_key, version, correlation_id, null_client_id) + body

    host, _, port = address.rpartition(":")
    with socket.create_connection((host, int(port)), TIMEOUT_SECONDS) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">i", len(request)) + request)
        size = stream.read(4)
        assert size, f"{address} closed the connection after a request with API key {api_key}"
        return stream.read(int.from_bytes(size))
