"""Proxies that disturb a run of `kr`. They act on its requests and never on a clock, so the load of the machine does not matter."""

import asyncio
import struct
import subprocess
from collections.abc import Collection
from enum import Enum, auto

from proxy import Proxy
from waiting import until

from .case import DEADLINE_SECONDS
from .client import SCHEMAS, UNKNOWN_TOPIC_OR_PARTITION, Fields

WRITE_APIS = {
    "CreateTopics", "DeleteTopics", "CreatePartitions", "IncrementalAlterConfigs", "DeleteRecords", "OffsetCommit", "OffsetDelete",
    "DeleteGroups",
}  # fmt: skip
# For each API that reads metadata: the list in its response, and the field that names an entry.
METADATA_LISTS = {
    "Metadata": ("Topics", "Name"),
    "DescribeTopicPartitions": ("Topics", "Name"),
    "DescribeConfigs": ("Results", "ResourceName"),
}
# More than one, so that a single check after the change is not enough.
OUTDATED_RESPONSES = 2


def _api(request: bytes) -> str:
    return str(SCHEMAS.name(int.from_bytes(request[:2])))


def _is_write(request: bytes) -> bool:
    if _api(request) not in WRITE_APIS:
        return False
    fields = SCHEMAS.decode_request(request)
    return not (fields.get("ValidateOnly") or fields.get("validateOnly"))


class PausePoint(Enum):
    # At the first request that needs more than metadata, such as a validation or a read for the review.
    AFTER_METADATA = auto()
    BEFORE_WRITE = auto()
    # The cluster has made the first change, but `kr` does not know that.
    AFTER_WRITE = auto()


class PausingProxy(Proxy):
    """Holds back the requests or responses of a pause point until `resume` is called."""

    def __init__(self, bootstrap: str, point: PausePoint) -> None:
        super().__init__(bootstrap)
        self._point = point
        self._has_paused = False
        self._resumed = asyncio.Event()

    def wait_for_pause(self, process: subprocess.Popen[str]) -> None:
        until("kr is paused", lambda: self._has_paused or process.poll() is not None, DEADLINE_SECONDS)
        assert self._has_paused, f"kr ended without reaching {self._point}: {process.communicate()}"

    def resume(self) -> None:
        self._loop.call_soon_threadsafe(self._resumed.set)

    async def on_request(self, request: bytes) -> None:
        if _api(request) not in ("ApiVersions", "Metadata", "DescribeCluster", "FindCoordinator"):
            await self._reach(PausePoint.AFTER_METADATA)
        if _is_write(request):
            await self._reach(PausePoint.BEFORE_WRITE)

    async def on_response(self, broker_port: int, request: bytes, response: bytes) -> bytes:
        if _is_write(request):
            await self._reach(PausePoint.AFTER_WRITE)
        return response

    async def _reach(self, point: PausePoint) -> None:
        if point == self._point:
            self._has_paused = True
            await self._resumed.wait()


class LaggingProxy(Proxy):
    """Lets brokers repeat the metadata from before the first write, in which `unknown_topic` does not exist.

    After a write or its validation, they catch up when they have given `OUTDATED_RESPONSES` responses that differ from the truth.
    """

    def __init__(self, bootstrap: str, lagging_ports: Collection[int], unknown_topic: str) -> None:
        super().__init__(bootstrap)
        self._lagging_ports = lagging_ports
        self._unknown_topic = unknown_topic
        self._old_entries: dict[str, dict[str, Fields]] = {api: {} for api in METADATA_LISTS}
        self._old_offset = 0
        self._has_asked_controller = False
        self._has_written = False
        self._outdated_responses = 0
        self.has_caught_up = False

    async def on_request(self, request: bytes) -> None:
        self._has_asked_controller |= _api(request) in WRITE_APIS
        self._has_written |= _is_write(request)

    async def on_response(self, broker_port: int, request: bytes, response: bytes) -> bytes:
        api = _api(request)
        if api not in ("ApiVersions", *METADATA_LISTS):
            return response

        current = SCHEMAS.decode(*struct.unpack_from(">hh", request), response)
        outdated = self._with_old_offset(current) if api == "ApiVersions" else self._with_old_entries(request, current)
        if broker_port not in self._lagging_ports or outdated == current:
            return response
        if self._outdated_responses == OUTDATED_RESPONSES:
            self.has_caught_up = True
            return response

        if self._has_asked_controller:
            self._outdated_responses += 1
        return bytes(SCHEMAS.encode_response(request, outdated))

    def _with_old_offset(self, versions: Fields) -> Fields:
        # A broker reports the offset of the last metadata record that it has applied as this epoch.
        offset = versions["FinalizedFeaturesEpoch"]
        if not self._has_written:
            self._old_offset = max(self._old_offset, offset)
        return versions | {"FinalizedFeaturesEpoch": min(offset, self._old_offset)}

    def _with_old_entries(self, request: bytes, response: Fields) -> Fields:
        api = _api(request)
        list_field, name_field = METADATA_LISTS[api]
        current = {entry[name_field]: entry for entry in response[list_field]}
        if not self._has_written:
            self._old_entries[api] |= current
        return response | {list_field: list(self._outdated_entries(request, current).values())}

    def _outdated_entries(self, request: bytes, current: dict[str, Fields]) -> dict[str, Fields]:
        api = _api(request)
        old = self._old_entries[api]
        lists_all_topics = api == "Metadata" and SCHEMAS.decode_request(request)["Topics"] is None
        if lists_all_topics:
            return {name: entry for name, entry in (current | old).items() if name != self._unknown_topic}

        entries = {name: old.get(name, entry) for name, entry in current.items()}
        if entry := entries.get(self._unknown_topic):
            identity = {field: entry[field] for field in ("Name", "ResourceName", "ResourceType") if field in entry}
            entries[self._unknown_topic] = entry if entry["ErrorCode"] else identity | {"ErrorCode": UNKNOWN_TOPIC_OR_PARTITION}
        return entries
