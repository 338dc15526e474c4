"""Changes one field of a request to a value that is unusual or invalid. The message schemas say which fields exist."""

import copy
import dataclasses
import uuid

from batches import CONTROL, GZIP, LOG_APPEND_TIME, TRANSACTIONAL, Batch

from differential.side import INVENTED_NUMBER, RECORD_TIME

UNKNOWN_ID = uuid.UUID(int=77)
# Fields that never change. Times would let the speed of the machine decide, and a node connects to the addresses.
FIXED = {
    "MaxWaitMs", "MinBytes", "TimeoutMs", "timeoutMs", "Host", "Port", "CurrentMetadataOffset", "RetentionTimeMs",
}  # fmt: skip
# Mutations after which Apache Kafka neither responds nor closes the connection.
_UNANSWERED = {
    "WriteTxnMarkers Markers=twice", "WriteTxnMarkers Markers.Topics=twice",
    "Produce TopicData.PartitionData.Records=null", "AlterConfigs Resources=twice", "JoinGroup Protocols=twice",
}  # fmt: skip
_NOT_A_NODE = (-2, -1, 0, 77)
_INVALID_OR_LONG = (-1, 0, 2**31 - 1)
# Values of fields for which those of their type would do harm, or miss the interesting cases.
_VALUES = {
    "ProducerId": (-1, INVENTED_NUMBER), "V3AndBelowProducerId": (-1, INVENTED_NUMBER),
    "ProducerIdFilters": (-1, INVENTED_NUMBER),
    "BrokerEpoch": (-1, INVENTED_NUMBER), "SessionId": (0, -5),
    "BrokerId": _NOT_A_NODE, "ControllerId": _NOT_A_NODE, "ReplicaId": _NOT_A_NODE, "VoterId": _NOT_A_NODE,
    "SessionTimeoutMs": _INVALID_OR_LONG, "TransactionTimeoutMs": _INVALID_OR_LONG, "RebalanceTimeoutMs": (-1, 2**31 - 1),
    "MaxLifetimeMs": (-1, 0, 2**63 - 1), "RenewPeriodMs": (-1, 2**63 - 1), "ExpiryTimePeriodMs": (-1, 2**63 - 1),
    "DurationFilter": (-1, -2, 3_600_000), "Timestamp": (*range(-7, 1), RECORD_TIME + 1), "Iterations": (-1, 0, 4095, 16_385),
}  # fmt: skip
_BATCHES = (
    {"attributes": GZIP}, {"attributes": TRANSACTIONAL}, {"attributes": CONTROL}, {"attributes": LOG_APPEND_TIME},
    {"attributes": 4}, {"attributes": 7}, {"key": None}, {"values": ()}, {"values": (None,)}, {"values": (b"x" * 3000,)},
    {"timestamp": -1}, {"timestamp": 0}, {"timestamp": 3 * RECORD_TIME}, {"base_offset": 5}, {"leader_epoch": 9}, {"magic": 1},
    {"magic": 3}, {"wrong_count": 1}, {"wrong_count": -1}, {"wrong_last_offset": 1}, {"wrong_max_timestamp": 50},
    {"wrong_max_timestamp": -50}, {"wrong_checksum": 1}, {"wrong_length": 1}, {"wrong_length": -1}, {"wrong_offsets": 1},
    {"wrong_offsets": 1, "attributes": GZIP}, {"wrong_count": 1, "attributes": GZIP}, {"copies": 2}, {"copies": 0},
    {"producer": INVENTED_NUMBER}, {"epoch": -1}, {"epoch": 9}, {"sequence": -1}, {"sequence": 0}, {"sequence": 1000},
)  # fmt: skip


def mutate(rng, api, places, fields, names, fixed):
    """Returns the changed request and a description of the change, or None if no field may change.

    `places` comes from `Schemas.places`, `names` are other names and ids of the scenario, and `fixed` fields stay as they are.
    """
    choices = [(path, values) for path, *place in places if not {*path} & fixed and (values := _values(path, *place, names))]
    if not choices:
        return None
    # Batches have many fields of their own.
    [(path, values)] = rng.choices(choices, [8 if path[-1] == "Records" else 1 for path, _ in choices])
    label, value = rng.choice(values)
    description = f"{'.'.join(step for step in path if isinstance(step, str))}={label}"
    if f"{api} {description}" in _UNANSWERED:
        return None
    changed = parent = copy.deepcopy(fields)
    for step in path[:-1]:
        # Elements of a list may be one object.
        parent[step] = parent = copy.copy(parent[step])
    parent[path[-1]] = value
    return changed, description


def _values(path, kind, value, is_nullable, names):
    """Other values for a place, each with its description."""
    name = next(step for step in reversed(path) if isinstance(step, str))
    # An empty name of a listener ends the process of Apache Kafka's controller.
    if name in FIXED or (name == "Name" and path[0] in ("Listeners", "LeaderEndpoints")):
        return []
    if isinstance(value, Batch):
        others = [(str(change)[:40], dataclasses.replace(value, **change)) for change in _BATCHES]
        # A producer that writes both with and without transactions is a known difference.
        others = [(label, other) for label, other in others if not value.attributes & ~other.attributes & TRANSACTIONAL]
    elif kind.startswith("[]"):
        others = [("empty", [])] + ([("twice", [*value, value[0]])] if value else [])
    elif kind == "string":
        others = [("empty", ""), ("unknown", names.unknown), ("invalid", names.invalid), ("other", names.other())]
    elif kind == "uuid":
        others = [("zero", uuid.UUID(int=0)), ("unknown", UNKNOWN_ID)]
    elif kind == "bytes":
        others = [("empty", b""), ("garbage", b"\xff\x01")]
    elif kind == "bool":
        others = [(str(not value), not value)]
    else:
        others = [(str(number), number) for number in _VALUES.get(name) or _numbers(kind, value)]
    return [(label, other) for label, other in others + [("null", None)] * is_nullable if other != value]


def _numbers(kind, value):
    if kind == "float64":
        return -1.0, 0.0, 0.5, 1e30
    if not kind.startswith("int"):
        return ()
    near = [number for number in (value - 1, value + 1) if abs(number) < 100] if isinstance(value, int) else []
    return sorted({-2, -1, 0, 1, 2, 9, *near})
