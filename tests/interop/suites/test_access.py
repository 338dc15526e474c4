"""With random ACLs, every API gives the same answers in `kr dev` as in Apache Kafka.

All clients are User:ANONYMOUS. Those at 127.0.0.1, including Kafka itself, may do everything. The random ACLs apply to
the client at 127.0.0.2.

KR_INTEROP_ROUNDS sets the number of ACL sets (default 60), and KR_INTEROP_SEED the random seed (default 1).
"""

import os
import random
import unittest

import access_requests as access
from access_requests import ALL, DELETED_TOPICS, MEMBER, OPERATIONS, TOPICS, Requests, acl
from apache_cluster import ApacheCluster
from cluster import Cluster
from compared_broker import ComparedBroker, error_codes, report, schemas, shown
from versions import NEWEST
from waiting import until

ROUNDS = int(os.environ.get("KR_INTEROP_ROUNDS", "60"))
SEED = int(os.environ.get("KR_INTEROP_SEED", "1"))

ADMIN, CLIENT = "127.0.0.1", "127.0.0.2"
# Hosts of the random ACLs. The last one is not the client.
HOSTS = [CLIENT, CLIENT, CLIENT, "127.0.0.2/31", "127.0.0.4"]
SETTINGS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    # Only until the administrator has ACLs for all resources.
    "allow.everyone.if.no.acl.found": "true",
    "super.users": "User:nobody",
    "auto.create.topics.enable": "true",
} | {f"group.{kind}.{limit}session.timeout.ms": 3_600_000 for kind in ("consumer", "share", "streams") for limit in ("", "max.")}
# APIs that no ACL affects, and whose requests would end the connection.
NOT_SENT = {"SaslHandshake", "SaslAuthenticate"}
# Fields that name an item, or that authorization changes. The other suites compare the rest.
COMPARED = {
    "Name", "Topic", "TopicName", "TopicId", "GroupId", "Key", "TransactionalId", "ResourceName", "ErrorCode",
    "PartitionErrorCode", "TopicConfigErrorCode", "AcknowledgeErrorCode", "AuthorizedOperations", "TopicAuthorizedOperations",
    "ClusterAuthorizedOperations", "NumPartitions", "ReplicationFactor",
}  # fmt: skip
# Lists that differ for other reasons.
SKIPPED = {"ApiKeys", "SupportedFeatures", "FinalizedFeatures", "Configs", "Nodes", "NodeEndpoints", "Brokers", "Members"}
DENIALS = {29, 30, 31, 53}


def outline(value):
    """The items of a response with their errors, without empty lists."""
    if isinstance(value, list):
        return [inner for inner in map(outline, value) if isinstance(inner, dict) and inner]
    if not isinstance(value, dict):
        return value
    fields = {name: outline(inner) for name, inner in value.items() if name not in SKIPPED}
    return {name: inner for name, inner in fields.items() if name in COMPARED or (isinstance(inner, list) and inner)}


class Broker(ComparedBroker):
    """Single-broker cluster with groups and transactions that use its topics."""

    def __init__(self, cluster, schemas):
        super().__init__(cluster, schemas, TOPICS)
        self.client = self.connect(source=CLIENT)
        self.succeed("CreateAcls", 3, {"Creations": [acl(kind, self._all(kind), ALL, ADMIN) for kind in OPERATIONS]})
        self.find_coordinators((0, "a"), (1, "a"), (2, f"a:{MEMBER}:0"))
        self._create_groups()
        for name in access.TRANSACTIONS:
            producer = self.succeed("InitProducerId", 4, {"TransactionalId": name, "TransactionTimeoutMs": 900_000})
            added = producer | {"TransactionalId": name, "Topics": [{"Name": topic, "Partitions": [0]} for topic in TOPICS]}
            self.succeed("AddPartitionsToTxn", 3, {f"V3AndBelow{field}": value for field, value in added.items()})

    @staticmethod
    def _all(kind):
        return "kafka-cluster" if kind == access.CLUSTER else "*"

    def close(self):
        self.client.close()
        super().close()

    def succeed(self, name, version, fields):
        """Repeats a request of the administrator until it has no error."""
        answers = []
        succeeded = lambda: answers.append(self.ask(name, version, fields)) or error_codes(answers[-1]) == {0}
        until(f"{name} succeeds at {self.address}", succeeded, 60, lambda: answers[-1])
        return answers[-1]

    def _create_groups(self):
        for group in access.SIMPLE_GROUPS:
            self.succeed("OffsetCommit", 8, {"GroupId": group, "Topics": [{"Name": name, "Partitions": [{}]} for name in TOPICS]})
        member = {"MemberId": MEMBER, "RebalanceTimeoutMs": 3_600_000, "SubscribedTopicNames": ["a-one"], "TopicPartitions": []}
        for api, group in (("ConsumerGroupHeartbeat", access.CONSUMER_GROUP), ("ShareGroupHeartbeat", access.SHARE_GROUP)):
            request = member | {"GroupId": group}

            def is_assigned(api=api, request=request):
                answer = self.succeed(api, 1, request)
                request["MemberEpoch"] = answer["MemberEpoch"]
                return answer["Assignment"] and answer["Assignment"]["TopicPartitions"]

            until(f"the member of {group} has partitions", is_assigned, 60)
        tasks = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": [], "ProcessId": "one"}
        streams = member | tasks | {"GroupId": access.STREAMS_GROUP, "Topology": access.topology("b-one")}
        self.succeed("StreamsGroupHeartbeat", 0, streams)

    def begin_round(self, acls):
        """Replaces the client's ACLs, and creates the deleted topics again."""
        any_acl = {"ResourceTypeFilter": 1, "ResourceNameFilter": None, "PatternTypeFilter": 1, "PrincipalFilter": None}
        any_acl |= {"HostFilter": None, "Operation": 1, "PermissionType": 1}
        self.succeed("DeleteAcls", 3, {"Filters": [any_acl | {"HostFilter": host} for host in set(HOSTS)]})
        self.succeed("CreateAcls", 3, {"Creations": [acl(access.TOPIC, "*", ALL, ADMIN), *acls]})
        self.ask("DeleteTopics", 5, {"TopicNames": DELETED_TOPICS, "TimeoutMs": 5000})
        topics = [{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1} for name in DELETED_TOPICS]
        created = {topic["Name"]: topic["TopicId"] for topic in self.succeed("CreateTopics", 7, {"Topics": topics})["Topics"]}
        self.topic_ids |= created
        # A broker that knows the new topics also knows the ACLs, which were changed before.
        self.succeed("Metadata", 12, {"Topics": [{"Name": None, "TopicId": id} for id in created.values()]})

    def versions(self):
        """The range of versions of each API."""
        apis = self.ask("ApiVersions", 0, {})["ApiKeys"]
        return {self._schemas.name(api["ApiKey"]): (api["MinVersion"], api["MaxVersion"]) for api in apis}


class AccessSuite(unittest.TestCase):
    """The same ACLs and requests for one node of each."""

    def setUp(self):
        replicas = ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")
        settings = SETTINGS | {f"{topic}.replication.factor": 1 for topic in replicas}
        settings |= {f"{topic}.min.isr": 1 for topic in replicas[1:]}
        settings |= {f"{topic}.num.partitions": count for topic, count in zip(replicas, (4, 4, 2))}
        options = [word for name, value in settings.items() for word in ("--set", f"{name}={value}")]
        self.cluster = self.enterContext(Cluster("access", "-n", "1", *options))
        apache = self.enterContext(ApacheCluster("access", NEWEST, nodes=(1,), settings=SETTINGS))
        self.sides = [Broker(cluster, schemas()) for cluster in (apache, self.cluster)]
        for side in self.sides:
            self.addCleanup(side.close)

    def test_requests_are_allowed_and_denied_as_by_apache_kafka(self):
        versions, seeds = self.sides[1].versions(), random.Random(SEED)
        differences, outcomes = {}, {}
        for _ in range(ROUNDS):
            acls, seed = access.random_acls(seeds, HOSTS), seeds.random()
            for side in self.sides:
                side.begin_round(acls)
            requests = [Requests(random.Random(seed), side.topic_ids).all() for side in self.sides]
            for label in requests[0]:
                # A number after the name is the lowest version that can express the request.
                name, _, lowest = label.partition(" ")
                version = seeds.randint(max(versions[name][0], int(lowest or 0), 3 * (name == "Produce")), versions[name][1])
                answers = [side.client.ask(name, version, own[label]) for side, own in zip(self.sides, requests)]
                theirs, ours = (self.comparable(side, name, answer) for side, answer in zip(self.sides, answers))
                outcomes.setdefault(name, set()).add(bool(error_codes(answers[0]) & DENIALS))
                if theirs != ours:
                    found = f"v{version} {shown(requests[0][label])}\n  Kafka:  {theirs}\n  kr dev: {ours}"
                    differences.setdefault(label, []).append(found)
        if differences:
            self.fail(f"seed {SEED}:\n{report(differences)}")
        self.assertEqual(set(versions) - NOT_SENT, set(outcomes), "every API is compared")
        self.assertGreater(sum(len(seen) == 2 for seen in outcomes.values()), 60, "most APIs are both allowed and denied")

    @staticmethod
    def comparable(side, name, answer):
        answer = outline(answer)
        if name == "DescribeLogDirs":
            # The brokers have different numbers of directories.
            answer["Results"] = bool(answer.get("Results"))
        if name in ("ShareFetch", "ShareAcknowledge"):
            # The results of allowed partitions depend on when the broker has loaded their share state.
            answer["Responses"] = [topic for topic in answer.get("Responses", []) if error_codes(topic) & DENIALS]
        return side.comparable(answer)
