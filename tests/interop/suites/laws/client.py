"""Builds and reads states with requests that are encoded from Apache Kafka's schemas, and share no code with `kr`.

A client library would not do, because it cannot ask each broker whether it has caught up.
"""

import itertools
from collections.abc import Iterable
from typing import Any

from batches import TRANSACTIONAL, Batch
from compared_broker import NOT_READY, Connection, error_codes, schemas
from proxy import addresses
from waiting import until

from .model import Commit, GroupPartition, Log, Names, Record, State, Topic, Write

Fields = dict[str, Any]

SCHEMAS = schemas()
TIMEOUT = {"TimeoutMs": 30_000}
TOPIC_RESOURCE = 2
DYNAMIC_TOPIC_CONFIG = 1
EARLIEST = -2
LATEST = -1
UNKNOWN_TOPIC_OR_PARTITION = 3
# Also LEADER_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, CONCURRENT_TRANSACTIONS and OFFSET_NOT_AVAILABLE.
RETRIABLE = NOT_READY | {UNKNOWN_TOPIC_OR_PARTITION, 5, 6, 19, 51, 78}
BARRIER_TOPIC = "barrier"


class Client:
    def __init__(self, bootstrap: str) -> None:
        self.bootstrap = bootstrap
        self._brokers = [Connection(address, SCHEMAS) for address in addresses(bootstrap)]
        self._barriers = itertools.count(1)

        self._create_topics({BARRIER_TOPIC: Topic([Log()])})
        # Creates the internal topics of groups and of transactions.
        for key_type in (0, 1):
            self._ask("FindCoordinator", 4, {"KeyType": key_type, "CoordinatorKeys": ["any"]})

    def close(self) -> None:
        for broker in self._brokers:
            broker.close()

    def build(self, state: State) -> None:
        self._create_topics(state.topics)
        self.wait_for_brokers()

        for name, topic in state.topics.items():
            for index, log in enumerate(topic.logs):
                self._write_log(name, index, log)
        for key, commit in state.commits.items():
            self.commit(key, commit)

    def commit(self, key: GroupPartition, commit: Commit) -> None:
        partition = {"PartitionIndex": key.partition, "CommittedOffset": commit.offset, "CommittedMetadata": commit.metadata}
        self._ask("OffsetCommit", 8, {"GroupId": key.group, "Topics": [{"Name": key.topic, "Partitions": [partition]}]})

    def delete_topics(self, names: Iterable[str]) -> None:
        """Deletes those of the topics that exist."""
        self._brokers[0].ask("DeleteTopics", 5, {"TopicNames": list(names)} | TIMEOUT)

    def wait_for_brokers(self) -> None:
        """Waits until every broker knows all earlier changes of metadata. Brokers apply them in order, so one more change tells."""
        value = str(next(self._barriers))
        resource = {"ResourceType": TOPIC_RESOURCE, "ResourceName": BARRIER_TOPIC}
        self._ask("IncrementalAlterConfigs", 1, {"Resources": [resource | {"Configs": [{"Name": "retention.ms", "Value": value}]}]})
        for broker in self._brokers:
            until("a broker has caught up", lambda: _read_configs(broker, BARRIER_TOPIC) == {"retention.ms": value}, poll=0.002)

    def read(self, names: Names) -> State:
        """Reads the current state, without the records."""
        self.wait_for_brokers()

        state = State()
        for topic in self._ask("Metadata", 12, {"Topics": None})["Topics"]:
            if (name := topic["Name"]) in names.topics:
                indexes = range(len(topic["Partitions"]))
                logs = [Log(self._offset(name, index, EARLIEST), self._offset(name, index, LATEST)) for index in indexes]
                state.topics[name] = Topic(logs, _read_configs(self._brokers[0], name))

        for group in names.groups:
            for topic in self._ask("OffsetFetch", 7, {"GroupId": group, "Topics": None})["Topics"]:
                for partition in topic["Partitions"]:
                    key = GroupPartition(group, topic["Name"], partition["PartitionIndex"])
                    state.commits[key] = Commit(partition["CommittedOffset"], partition["Metadata"] or "")
        return state

    def _create_topics(self, topics: dict[str, Topic]) -> None:
        entries = []
        for name, topic in topics.items():
            configs = [{"Name": key, "Value": value} for key, value in topic.configs.items()]
            entries.append({"Name": name, "NumPartitions": len(topic.logs), "ReplicationFactor": 1, "Configs": configs})
        self._ask("CreateTopics", 7, {"Topics": entries})

    def _write_log(self, topic: str, index: int, log: Log) -> None:
        for record in log.records:
            if record.write == Write.PLAIN:
                self._produce(topic, index, Batch(record.second * 1000).encode())
            else:
                self._write_transaction(topic, index, record)

        if log.start:
            partition = {"PartitionIndex": index, "Offset": log.start}
            self._ask("DeleteRecords", 2, {"Topics": [{"Name": topic, "Partitions": [partition]}]} | TIMEOUT)

    def _write_transaction(self, topic: str, index: int, record: Record) -> None:
        producer = self._ask("InitProducerId", 4, {"TransactionalId": topic, "TransactionTimeoutMs": 600_000})
        identity = {"TransactionalId": topic, "ProducerId": producer["ProducerId"], "ProducerEpoch": producer["ProducerEpoch"]}
        added = identity | {"Topics": [{"Name": topic, "Partitions": [index]}]}
        self._ask("AddPartitionsToTxn", 3, {f"V3AndBelow{name}": value for name, value in added.items()})

        header = {"attributes": TRANSACTIONAL, "producer": producer["ProducerId"], "epoch": producer["ProducerEpoch"], "sequence": 0}
        self._produce(topic, index, Batch(record.second * 1000, **header).encode(), transactional_id=topic)

        self._ask("EndTxn", 3, identity | {"Committed": record.write == Write.COMMITTED})
        until("the marker is written", lambda: self._offset(topic, index, LATEST) > record.offset + 1, poll=0.002)

    def _produce(self, topic: str, index: int, batch: bytes, transactional_id: str | None = None) -> None:
        data = [{"Name": topic, "PartitionData": [{"Index": index, "Records": batch}]}]
        self._ask("Produce", 9, {"TransactionalId": transactional_id, "Acks": -1, "TopicData": data} | TIMEOUT)

    def _offset(self, topic: str, index: int, timestamp: int) -> int:
        topics = [{"Name": topic, "Partitions": [{"PartitionIndex": index, "Timestamp": timestamp}]}]
        response = self._ask("ListOffsets", 7, {"ReplicaId": -1, "IsolationLevel": 1, "Topics": topics})
        return int(response["Topics"][0]["Partitions"][0]["Offset"])

    def _ask(self, api: str, version: int, fields: Fields) -> Any:
        return until(f"a broker accepts {api} {fields}", lambda: self._ask_in_turn(api, version, fields))

    def _ask_in_turn(self, api: str, version: int, fields: Fields) -> Any:
        """Returns the response of the first broker that is responsible and ready, or None."""
        for broker in self._brokers:
            response = broker.ask(api, version, fields)
            errors = error_codes(response) - {0}
            assert response and errors <= RETRIABLE, f"{api} {fields} failed: {response}"
            if not errors:
                return response
        return None


def _read_configs(broker: Connection, topic: str) -> dict[str, str]:
    resource = {"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "ConfigurationKeys": None}
    configs = broker.ask("DescribeConfigs", 4, {"Resources": [resource]})["Results"][0]["Configs"]
    return {config["Name"]: config["Value"] for config in configs if config["ConfigSource"] == DYNAMIC_TOPIC_CONFIG}
