"""Cases of `changes`: each request that writes metadata, 250 and 2,500 times, one by one.

After each request, a client reads the metadata of its topic, and sends the heartbeat of a group. Unless a case says
otherwise, the cluster enforces ACLs and quotas, and both apply to this client.
"""

import itertools
import time
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any, NamedTuple

from scaling import CREATED_AT_ONCE, HOUR_MS, NAME, Case, Node

# isort: split
from batches import Batch
from compared_broker import error_codes
from waiting import until

Fields = dict[str, Any]

SIZES = (250, 2500)
SECURED = ("--secure", "plain", "--set", "delegation.token.secret.key=benchmark", "--set", "auto.leader.rebalance.enable=false")
CLIENT = "alice"
# Numbers of the protocol: resource types of ACLs and configs, and others.
ACL_TOPIC, ACL_GROUP = 2, 3
TOPIC, BROKER, CLIENT_METRICS, GROUP = 2, 4, 16, 32
LITERAL, ALL_OPERATIONS, ALLOW = 3, 2, 3
SCRAM_SHA_256 = 1
# Responses for a topic that is being created: UNKNOWN_TOPIC_OR_PARTITION, LEADER_NOT_AVAILABLE.
BEING_CREATED = frozenset({3, 5})


class Requests(NamedTuple):
    """Requests to measure."""

    api: str
    version: int
    bodies: list[Fields]
    expected_errors: frozenset[int] = frozenset()
    # Tells if the work that follows the responses has ended.
    has_ended: Callable[[], bool] = lambda: True


# Prepares a cluster for a number of requests, and returns them.
Preparation = Callable[[Node, int], Requests]


class Client:
    """Member of a consumer group, with a topic, ACLs and a quota of its own."""

    def __init__(self, admin: Node) -> None:
        self.node = Node(admin.cluster, CLIENT)
        topic = {"Name": "watched", "NumPartitions": 1, "ReplicationFactor": 1}
        admin.ask("CreateTopics", 4, {"Topics": [topic], "TimeoutMs": HOUR_MS})
        admin.ask("CreateAcls", 3, {"Creations": [acl("watched"), acl("watchers", ACL_GROUP)]})
        admin.ask("AlterClientQuotas", 1, quota(CLIENT))

        self.member: Fields = {"GroupId": "watchers", "MemberId": "member", "MemberEpoch": 0}
        self.changes: Fields = {"RebalanceTimeoutMs": HOUR_MS, "SubscribedTopicNames": ["watched"], "TopicPartitions": []}
        until("the client may use its group", lambda: self.find_coordinator()["ErrorCode"] == 0)
        coordinator = self.find_coordinator()
        self.node.connect((coordinator["Host"], coordinator["Port"]))
        self.node.wait_for_coordinator("watchers")

    def find_coordinator(self) -> Any:
        return self.node.connection.ask("FindCoordinator", 3, {"Key": "watchers"})

    def poll(self) -> None:
        self.node.ask("Metadata", 12, {"Topics": [{"Name": "watched"}]})
        response = self.node.ask("ConsumerGroupHeartbeat", 1, self.member | self.changes)
        self.member["MemberEpoch"] = response["MemberEpoch"]
        self.changes = response["Assignment"] or {}


def measure_requests(prepare: Preparation, count: int, node: Node) -> float:
    requests = prepare(node, count)
    client = Client(node)
    client.poll()

    def send_all() -> None:
        for body in requests.bodies:
            response = node.connection.ask(requests.api, requests.version, body)
            assert response and error_codes(response) <= {0, *requests.expected_errors}, response
            client.poll()
        until("the requests have taken effect", requests.has_ended)

    return node.cost(send_all)


def names(count: int) -> list[str]:
    return [NAME.format(number) for number in range(count)]


def in_batches(items: Iterable[Any]) -> Iterable[list[Any]]:
    rest = iter(items)
    return iter(lambda: list(itertools.islice(rest, CREATED_AT_ONCE)), [])


def done_before(prepare: Preparation, node: Node, count: int) -> list[Any]:
    """Sends the requests of another case, and returns their responses."""
    requests = prepare(node, count)
    return [node.ask(requests.api, requests.version, body) for body in requests.bodies]


def acl(name: str, resource_type: int = ACL_TOPIC) -> Fields:
    resource = {"ResourceType": resource_type, "ResourceName": name, "ResourcePatternType": LITERAL}
    return resource | {"Principal": f"User:{CLIENT}", "Host": "*", "Operation": ALL_OPERATIONS, "PermissionType": ALLOW}


def create_acls(_: Node, count: int) -> Requests:
    return Requests("CreateAcls", 3, [{"Creations": [acl(name)]} for name in names(count)])


def delete_acls(node: Node, count: int) -> Requests:
    for batch in in_batches(names(count)):
        node.ask("CreateAcls", 3, {"Creations": [acl(name) for name in batch]})

    pattern = {"ResourceTypeFilter": ACL_TOPIC, "PatternTypeFilter": LITERAL}
    entry = {"PrincipalFilter": f"User:{CLIENT}", "HostFilter": "*", "Operation": ALL_OPERATIONS, "PermissionType": ALLOW}
    return Requests("DeleteAcls", 3, [{"Filters": [pattern | entry | {"ResourceNameFilter": name}]} for name in names(count)])


def quota(user: str) -> Fields:
    entity = [{"EntityType": "user", "EntityName": user}]
    return {"Entries": [{"Entity": entity, "Ops": [{"Key": "request_percentage", "Value": 1e6}]}]}


def set_quotas(_: Node, count: int) -> Requests:
    return Requests("AlterClientQuotas", 1, [quota(name) for name in names(count)])


def set_credentials(_: Node, count: int) -> Requests:
    credential = {"Mechanism": SCRAM_SHA_256, "Iterations": 4096, "Salt": b"salt", "SaltedPassword": bytes(32)}
    return Requests("AlterUserScramCredentials", 0, [{"Upsertions": [credential | {"Name": name}]} for name in names(count)])


def create_tokens(_: Node, count: int) -> Requests:
    return Requests("CreateDelegationToken", 2, [{"MaxLifetimeMs": 2 * HOUR_MS}] * count)


def renew_tokens(node: Node, count: int) -> Requests:
    tokens = done_before(create_tokens, node, count)
    return Requests("RenewDelegationToken", 2, [{"Hmac": token["Hmac"], "RenewPeriodMs": HOUR_MS} for token in tokens])


def expire_tokens(node: Node, count: int) -> Requests:
    tokens = done_before(create_tokens, node, count)
    return Requests("ExpireDelegationToken", 2, [{"Hmac": token["Hmac"], "ExpiryTimePeriodMs": -1} for token in tokens])


def create_topics(node: Node, count: int, replicas: tuple[int, ...] = (1,)) -> list[str]:
    topic = {"NumPartitions": -1, "ReplicationFactor": -1, "Assignments": [{"PartitionIndex": 0, "BrokerIds": replicas}]}
    for batch in in_batches(names(count)):
        node.ask("CreateTopics", 4, {"Topics": [topic | {"Name": name} for name in batch], "TimeoutMs": HOUR_MS})
    return names(count)


def write_topics(node: Node, count: int) -> list[str]:
    partitions = [{"Index": 0, "Records": Batch(int(time.time() * 1000)).encode()}]
    for batch in in_batches(create_topics(node, count)):
        topics = [{"Name": name, "PartitionData": partitions} for name in batch]
        node.ask("Produce", 9, {"Acks": 1, "TimeoutMs": HOUR_MS, "TopicData": topics})

    # Only a partition that is in a checkpoint makes the broker rewrite the file.
    checkpoint = node.cluster.node_dirs()[0] / "replication-offset-checkpoint"
    until("all partitions are in a checkpoint", lambda: checkpoint.exists() and checkpoint.read_text().count("\n") >= count + 2)
    return names(count)


def set_configs(resource_type: int, resources: list[str], key: str) -> Requests:
    bodies = []
    for number, name in enumerate(resources):
        config = {"Name": key, "Value": str(45_000 + number)}
        bodies.append({"Resources": [{"ResourceType": resource_type, "ResourceName": name, "Configs": [config]}]})
    return Requests("IncrementalAlterConfigs", 1, bodies)


def set_topic_configs(node: Node, count: int) -> Requests:
    return set_configs(TOPIC, create_topics(node, count), "retention.ms")


def set_broker_configs(_: Node, count: int) -> Requests:
    return set_configs(BROKER, ["1"] * count, "log.retention.ms")


def set_group_configs(_: Node, count: int) -> Requests:
    return set_configs(GROUP, names(count), "consumer.session.timeout.ms")


def set_client_metrics(_: Node, count: int) -> Requests:
    return set_configs(CLIENT_METRICS, names(count), "interval.ms")


def add_partitions(node: Node, count: int) -> Requests:
    topics = [{"Name": name, "Count": 2, "Assignments": None} for name in create_topics(node, count)]
    return Requests("CreatePartitions", 3, [{"Topics": [topic], "TimeoutMs": HOUR_MS} for topic in topics])


def delete_topics(node: Node, count: int) -> Requests:
    return Requests("DeleteTopics", 5, [{"TopicNames": [name], "TimeoutMs": HOUR_MS} for name in write_topics(node, count)])


def delete_records(node: Node, count: int) -> Requests:
    topics = [{"Name": name, "Partitions": [{"PartitionIndex": 0, "Offset": 1}]} for name in write_topics(node, count)]
    return Requests("DeleteRecords", 2, [{"Topics": [topic], "TimeoutMs": HOUR_MS} for topic in topics])


def reassignment(topics: list[str], replicas: list[int]) -> Fields:
    partitions = [{"PartitionIndex": 0, "Replicas": replicas}]
    return {"Topics": [{"Name": name, "Partitions": partitions} for name in topics], "TimeoutMs": HOUR_MS}


def reassign(node: Node, count: int) -> Requests:
    def has_ended() -> bool:
        return not node.ask("ListPartitionReassignments", 0, {"Topics": None})["Topics"]

    bodies = [reassignment([name], [2]) for name in create_topics(node, count)]
    return Requests("AlterPartitionReassignments", 0, bodies, has_ended=has_ended)


def elect_leaders(node: Node, count: int) -> Requests:
    for batch in in_batches(create_topics(node, count, (1, 2))):
        node.ask("AlterPartitionReassignments", 0, reassignment(batch, [2, 1]))

    bodies = [{"TopicPartitions": [{"Topic": name, "Partitions": [0]}], "TimeoutMs": HOUR_MS} for name in names(count)]
    return Requests("ElectLeaders", 2, bodies)


def create_automatically(node: Node, count: int) -> Requests:
    bodies = [{"Topics": [{"Name": name}], "AllowAutoTopicCreation": True} for name in names(count)]
    return Requests("Metadata", 12, bodies, BEING_CREATED, lambda: error_codes(node.connection.ask("Metadata", 12, bodies[-1])) == {0})


def init_producers(node: Node, count: int) -> Requests:
    body = {"TransactionalId": None, "ProducerId": -1, "ProducerEpoch": -1}
    until("the broker has producer ids", lambda: node.connection.ask("InitProducerId", 4, body)["ErrorCode"] == 0)
    return Requests("InitProducerId", 4, [body] * count)


def case(name: str, prepare: Preparation, options: tuple[str, ...] = SECURED, brokers: int = 1) -> Case:
    small, large = (partial(measure_requests, prepare, count) for count in SIZES)
    return Case(name, small, large, options, brokers)


METADATA_WRITES = [
    case("add an ACL, without an authorizer", create_acls, ()),
    case("add an ACL", create_acls),
    case("delete an ACL", delete_acls),
    case("set a quota", set_quotas),
    case("set a SCRAM credential", set_credentials),
    case("create a delegation token", create_tokens),
    case("renew a delegation token", renew_tokens),
    case("expire a delegation token", expire_tokens),
    case("set a topic config", set_topic_configs),
    case("set a broker config", set_broker_configs),
    case("set a group config", set_group_configs),
    case("set a client metrics config", set_client_metrics),
    case("add a partition", add_partitions),
    case("delete a written topic", delete_topics),
    case("delete records", delete_records),
    case("reassign a partition", reassign, brokers=2),
    case("elect a preferred leader", elect_leaders, brokers=2),
    case("create a topic automatically", create_automatically),
    case("get a producer id", init_producers),
]
