"""The proxy of one run of `kr`. It shows each write to the watcher, pauses the run, and fakes errors and small disks."""

import asyncio
import dataclasses
import struct
from collections import Counter
from enum import Enum, auto
from typing import NamedTuple

from laws.client import SCHEMAS, Fields
from proxy import Proxy

from .client import by_partition
from .model import Resource
from .watcher import Watcher

TOPIC_AUTHORIZATION_FAILED = 29
CLUSTER_AUTHORIZATION_FAILED = 31
POLICY_VIOLATION = 44
DISK_BYTES = 100 << 20


class Stage(Enum):
    # A change of configs before the first wave.
    THROTTLE = auto()
    # The request that starts a wave.
    START = auto()
    # A request for the running moves, after the first wave has started.
    POLL = auto()
    # A change of configs after the first wave has started.
    RESTORE = auto()


class Moment(NamedTuple):
    """The moment before a request of the stage, after `skipped` others."""

    stage: Stage
    skipped: int = 0


@dataclasses.dataclass(frozen=True)
class Faults:
    pause: Moment | None = None
    # Error codes for changes of configs. A policy violation spares validations, so that it surprises the run.
    rejected: dict[Resource, int] = dataclasses.field(default_factory=dict)
    unreadable_topic: str | None = None
    free_bytes_by_port: dict[int, int] = dataclasses.field(default_factory=dict)


class Relay(Proxy):
    def __init__(self, bootstrap: str, watcher: Watcher, faults: Faults) -> None:
        super().__init__(bootstrap)
        self._watcher = watcher
        self._faults = faults
        self._requests: Counter[Stage] = Counter()
        self._has_reached_pause = False
        self._resumed = asyncio.Event()
        self._pending_writes = 0
        self.has_written = False

    def is_paused(self) -> bool:
        """Returns true if requests are held back, and no earlier write can still reach the cluster."""
        return self._has_reached_pause and self._pending_writes == 0

    def has_started_moves(self) -> bool:
        return self._requests[Stage.POLL] > 0

    def resume(self) -> None:
        self._loop.call_soon_threadsafe(self._resumed.set)

    async def on_request(self, request: bytes) -> None:
        stage = self._stage(request)
        if stage is None:
            return

        self._has_reached_pause |= self._faults.pause == Moment(stage, self._requests[stage])
        self._requests[stage] += 1
        if self._has_reached_pause:
            await self._resumed.wait()

        if stage != Stage.POLL:
            self._pending_writes += 1
        if stage == Stage.START:
            partitions = by_partition(SCHEMAS.decode_request(request)["Topics"])
            targets = {partition: fields["Replicas"] for partition, fields in partitions.items() if fields["Replicas"]}
            await asyncio.to_thread(self._watcher.check_start, targets)

    def rewrite_request(self, request: bytes) -> bytes:
        """Turns a rejected change into a validation, so that it has no effect."""
        if not self._rejection(request):
            return request
        validation = SCHEMAS.decode_request(request) | {"ValidateOnly": True}
        frame: bytes = SCHEMAS.encode(*struct.unpack_from(">hh", request), validation)
        # The first eight bytes end with the correlation id.
        return request[:8] + frame[8:]

    async def on_response(self, broker_port: int, request: bytes, response: bytes) -> bytes:
        error = self._rejection(request)
        if self._stage(request) not in (None, Stage.POLL):
            await asyncio.to_thread(self._watcher.sample)
            self.has_written |= not error
            self._pending_writes -= 1

        if error:
            return _change_entries(request, response, "Responses", {"ErrorCode": error})
        if _api(request) == "DescribeConfigs" and (topic := self._faults.unreadable_topic):
            return _change_entries(request, response, "Results", {"ErrorCode": TOPIC_AUTHORIZATION_FAILED, "Configs": []}, topic)
        if _api(request) == "DescribeLogDirs" and (free := self._faults.free_bytes_by_port.get(broker_port)):
            return _change_entries(request, response, "Results", {"TotalBytes": DISK_BYTES, "UsableBytes": free})
        return response

    def _stage(self, request: bytes) -> Stage | None:
        has_started = self._requests[Stage.START] > 0
        match _api(request):
            case "AlterPartitionReassignments":
                return Stage.START
            case "ListPartitionReassignments" if has_started:
                return Stage.POLL
            case "IncrementalAlterConfigs" if not SCHEMAS.decode_request(request)["ValidateOnly"]:
                return Stage.RESTORE if has_started else Stage.THROTTLE
        return None

    def _rejection(self, request: bytes) -> int | None:
        if _api(request) != "IncrementalAlterConfigs":
            return None

        fields = SCHEMAS.decode_request(request)
        for resource in fields["Resources"]:
            error = self._faults.rejected.get(Resource(resource["ResourceType"], resource["ResourceName"]))
            if error and not (error == POLICY_VIOLATION and fields["ValidateOnly"]):
                return error
        return None


def _api(request: bytes) -> str:
    return str(SCHEMAS.name(int.from_bytes(request[:2])))


def _change_entries(request: bytes, response: bytes, list_name: str, changes: Fields, resource_name: str | None = None) -> bytes:
    """Changes all entries in a list of the response, or those of one resource."""
    fields = SCHEMAS.decode(*struct.unpack_from(">hh", request), response)
    for entry in fields[list_name]:
        if resource_name in (None, entry.get("ResourceName")):
            entry.update(changes)
    return bytes(SCHEMAS.encode_response(request, fields))
