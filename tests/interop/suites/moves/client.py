"""Reads and changes a cluster with requests that are encoded from Apache Kafka's schemas, and share no code with `kr`."""

import contextlib
import itertools
import threading
from collections.abc import Iterable, Mapping
from typing import Any

import batches
from compared_broker import Connection, error_codes
from laws.client import RETRIABLE, SCHEMAS, TIMEOUT, Fields
from proxy import addresses
from waiting import until

from .model import BROKER, BROKERS, TOPIC, Move, Partition, Placement, Resource, Throttles

NOT_CONTROLLER = 41
# DYNAMIC_TOPIC_CONFIG, DYNAMIC_BROKER_CONFIG and DYNAMIC_DEFAULT_BROKER_CONFIG.
DYNAMIC_SOURCES = (1, 2, 3)
BROKER_DEFAULTS = Resource(BROKER, "")
BARRIER_KEY = "max.connections"
SET = 0
DELETE = 1


class Client:
    """Connections to all brokers, which threads can share."""

    def __init__(self, bootstrap: str) -> None:
        self.bootstrap = bootstrap
        self._lock = threading.RLock()
        self._barriers = itertools.count(1_000_000)
        self._connections: dict[int, Connection] = {}
        self.connect()

    def connect(self) -> None:
        """Replaces the connections as soon as all brokers are in service."""
        self.close()
        until("all brokers are known", lambda: len(self.running_brokers()) == len(BROKERS), 120)
        brokers = self.running_brokers()

        self.ports = {broker["NodeId"]: broker["Port"] for broker in brokers}
        self._connections = {broker["NodeId"]: until("a broker listens", lambda: _try_connect(broker), 120) for broker in brokers}

        # `kr dev` soon closes a connection that has never sent a request.
        for broker in BROKERS:
            self._ask_broker(broker, "ApiVersions", 0, {})

    def running_brokers(self) -> list[Fields]:
        with contextlib.closing(Connection(addresses(self.bootstrap)[0], SCHEMAS)) as first:
            return list(first.ask("Metadata", 12, {"Topics": []})["Brokers"])

    def close(self) -> None:
        for connection in self._connections.values():
            connection.close()

    def wait_for_brokers(self) -> None:
        """Waits until every broker has applied all earlier configs."""
        with self._lock:
            # A broker applies the changes of one batch in any order, and the second barrier is in a later batch.
            self._pass_barrier()
            self._pass_barrier()

    def create_topics(self, placement: Placement) -> None:
        topics = []
        for topic, partitions in itertools.groupby(sorted(placement), key=lambda partition: partition.topic):
            assignments = [{"PartitionIndex": partition.number, "BrokerIds": placement[partition]} for partition in partitions]
            topics.append({"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments})
        self._ask("CreateTopics", 7, {"Topics": topics})

    def delete_topics(self, topics: Iterable[str]) -> None:
        """Starts the deletion. With ZooKeeper, it ends only after the moves of the topic."""
        self._tell_all("DeleteTopics", 5, {"TopicNames": list(topics), "TimeoutMs": 1000})

    def placement(self) -> Placement:
        topics = self._ask_broker(BROKERS[0], "Metadata", 12, {"Topics": None})["Topics"]
        return {partition: fields["ReplicaNodes"] for partition, fields in by_partition(topics).items()}

    def moves(self) -> dict[Partition, Move]:
        topics = self._ask("ListPartitionReassignments", 0, {"Topics": None})["Topics"]
        moves = {}
        for partition, fields in by_partition(topics).items():
            adding = frozenset(fields["AddingReplicas"])
            moves[partition] = Move(frozenset(fields["Replicas"]) - adding, adding)
        return moves

    def reassign(self, partition: Partition, replicas: list[int]) -> None:
        topics = [{"Name": partition.topic, "Partitions": [{"PartitionIndex": partition.number, "Replicas": replicas}]}]
        self._ask("AlterPartitionReassignments", 0, {"Topics": topics})

    def throttles(self, topics: Iterable[str]) -> Throttles:
        """Returns the throttles of all brokers and of these topics."""
        resources = [Resource(BROKER, str(broker)) for broker in BROKERS] + [Resource(TOPIC, topic) for topic in topics]
        throttles: Throttles = {}
        for resource in resources:
            suffix = "rate" if resource.kind == BROKER else "replicas"
            keys = [f"leader.replication.throttled.{suffix}", f"follower.replication.throttled.{suffix}"]
            values = self._read_configs(resource, keys)
            throttles |= {(resource, key): value for key, value in zip(keys, values) if value is not None}
        return throttles

    def set_configs(self, values: Mapping[tuple[Resource, str], str | None]) -> None:
        for (resource, key), value in values.items():
            config = {"Name": key, "Value": value, "ConfigOperation": DELETE if value is None else SET}
            fields = {"ResourceType": resource.kind, "ResourceName": resource.name, "Configs": [config]}
            self._ask("IncrementalAlterConfigs", 1, {"Resources": [fields]}, [_broker_for(resource)])

    def produce(self, partition: Partition, batch: bytes) -> int:
        """Returns the offset at which all replicas in sync have acknowledged the batch."""
        data = [{"Name": partition.topic, "PartitionData": [{"Index": partition.number, "Records": batch}]}]
        response = self._ask("Produce", 9, {"Acks": -1, "TopicData": data} | TIMEOUT)
        return int(response["Responses"][0]["PartitionResponses"][0]["BaseOffset"])

    def fetch(self, partition: Partition, offset: int) -> dict[int, bytes]:
        """Returns the encoded records of each batch from this offset on, by base offset."""
        payloads: dict[int, bytes] = {}
        while True:
            wanted = {"Partition": partition.number, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}
            response = self._ask("Fetch", 12, {"Topics": [{"Topic": partition.topic, "Partitions": [wanted]}]})
            found = batches.read(response["Responses"][0]["Partitions"][0]["Records"] or b"")
            if not found:
                return payloads

            payloads |= {batch["BaseOffset"]: batch["Payload"] for batch in found}
            offset = found[-1]["BaseOffset"] + found[-1]["Count"]

    def trim(self, partition: Partition, offset: int) -> None:
        """Deletes the records before the offset, without waiting for the followers."""
        topics = [{"Name": partition.topic, "Partitions": [{"PartitionIndex": partition.number, "Offset": offset}]}]
        self._tell_all("DeleteRecords", 2, {"Topics": topics, "TimeoutMs": 0})

    def _pass_barrier(self) -> None:
        """Changes a harmless default of the brokers. A topic would not do, because brokers read its configs from ZooKeeper."""
        value = str(next(self._barriers))
        self.set_configs({(BROKER_DEFAULTS, BARRIER_KEY): value})
        for broker in BROKERS:
            resource = Resource(BROKER, str(broker))
            until("a broker has caught up", lambda: self._read_configs(resource, [BARRIER_KEY]) == [value], poll=0.005)

    def _read_configs(self, resource: Resource, keys: list[str]) -> list[str | None]:
        fields = {"ResourceType": resource.kind, "ResourceName": resource.name, "ConfigurationKeys": keys}
        configs = self._ask("DescribeConfigs", 4, {"Resources": [fields]}, [_broker_for(resource)])["Results"][0]["Configs"]
        dynamic = {config["Name"]: config["Value"] for config in configs if config["ConfigSource"] in DYNAMIC_SOURCES}
        return [dynamic.get(key) for key in keys]

    def _tell_all(self, api: str, version: int, fields: Fields) -> None:
        """Sends a request that only one broker accepts, and that may time out there although it has its effect."""
        for broker in BROKERS:
            self._ask_broker(broker, api, version, fields)

    def _ask(self, api: str, version: int, fields: Fields, brokers: Iterable[int] = BROKERS) -> Any:
        return until(f"a broker accepts {api}", lambda: self._ask_in_turn(api, version, fields, brokers))

    def _ask_in_turn(self, api: str, version: int, fields: Fields, brokers: Iterable[int]) -> Any:
        """Returns the response of the first broker that is responsible and ready, or None."""
        for broker in brokers:
            response = self._ask_broker(broker, api, version, fields)
            errors = error_codes(response) - {0}
            if not errors:
                return response
            assert errors <= RETRIABLE | {NOT_CONTROLLER}, f"{api} failed: {response}"
        return None

    def _ask_broker(self, broker: int, api: str, version: int, fields: Fields) -> Any:
        with self._lock:
            response = self._connections[broker].ask(api, version, fields)
        assert response, f"broker {broker} did not answer {api}"
        return response


def by_partition(topics: list[Fields]) -> dict[Partition, Fields]:
    return {Partition(topic["Name"], fields["PartitionIndex"]): fields for topic in topics for fields in topic["Partitions"]}


def _broker_for(resource: Resource) -> int:
    return int(resource.name) if resource.kind == BROKER and resource != BROKER_DEFAULTS else BROKERS[0]


def _try_connect(broker: Fields) -> Connection | None:
    try:
        return Connection((broker["Host"], broker["Port"]), SCHEMAS)
    except ConnectionRefusedError:
        return None
