"""Requests of every API for the suite `access`, and random ACLs for their resources.

The requests change nothing that later answers depend on, except for the topics that DeleteTopics may delete.
"""

import uuid

from batches import batch

TOPICS = {"a-one": 1, "a-two": 1, "b-one": 1}
DELETED_TOPICS = ["a-deleted", "b-deleted"]
SIMPLE_GROUPS = ["a-simple", "b-simple"]
CONSUMER_GROUP, SHARE_GROUP, STREAMS_GROUP = "a-consumer", "b-share", "a-streams"
GROUPS = [*SIMPLE_GROUPS, CONSUMER_GROUP, SHARE_GROUP, STREAMS_GROUP, "b-missing"]
TRANSACTIONS = ["a-txn", "b-txn"]
MEMBER = "AAAAAAAAAAAAAAAAAAAAAQ"
UNKNOWN_ID = uuid.UUID(int=77)

# Numbers of the protocol.
TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID = 2, 3, 4, 5
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
ALL = 2
OPERATIONS = {
    TOPIC: [ALL, 3, 4, 5, 6, 7, 8, 10, 11],
    GROUP: [ALL, 3, 6, 8, 10, 11],
    CLUSTER: [ALL, 5, 6, 7, 8, 9, 10, 11, 12],
    TRANSACTIONAL_ID: [ALL, 4, 8, 15],
}
NAMES = {TOPIC: [*TOPICS, *DELETED_TOPICS, "a-missing"], GROUP: GROUPS, TRANSACTIONAL_ID: TRANSACTIONS}


def acl(kind, name, operation, host, pattern=LITERAL, permission=ALLOW, principal="User:ANONYMOUS"):
    """An ACL in a CreateAcls request."""
    return {
        "ResourceType": kind, "ResourceName": name, "ResourcePatternType": pattern, "Principal": principal, "Host": host,
        "Operation": operation, "PermissionType": permission,
    }  # fmt: skip


def random_acls(random, hosts):
    """ACLs of all kinds. Most of them allow something, and some are for another principal."""
    acls = []
    for kind, operations in OPERATIONS.items():
        for _ in range(random.randint(0, 4 if kind in (CLUSTER, TRANSACTIONAL_ID) else 9)):
            patterns = [(LITERAL, "kafka-cluster")]
            if kind != CLUSTER:
                patterns = [(LITERAL, random.choice(NAMES[kind])), (PREFIXED, "a-"), (PREFIXED, "b"), (LITERAL, "*")]
            pattern, name = random.choice(patterns)
            permission = random.choice([ALLOW] * 5 + [DENY])
            principal = random.choice(["User:ANONYMOUS"] * 5 + ["User:*", "User:other"])
            acls.append(acl(kind, name, random.choice(operations), random.choice(hosts), pattern, permission, principal))
    return acls


def topology(source):
    """A streams topology that reads one topic."""
    return {"Epoch": 0, "Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [source]}]}


class Requests:
    """Builds requests for one broker. The same random numbers give the same requests for another broker."""

    def __init__(self, random, topic_ids):
        self.random, self.topic_ids = random, topic_ids
        self.names = self.some([*TOPICS, "a-missing"])
        self.group, self.groups = random.choice(GROUPS), self.some(GROUPS)
        self.transaction = random.choice(TRANSACTIONS)

    def some(self, names):
        return self.random.sample(names, self.random.randint(1, min(3, len(names))))

    def coin(self):
        return self.random.random() < 0.5

    def topics(self, **fields):
        """The chosen topics, with all fields that name a topic in some API."""
        named = lambda name: {"Name": name, "Topic": name, "TopicName": name, "TopicId": self.topic_ids.get(name, UNKNOWN_ID)}
        return [named(name) | fields for name in self.names]

    def all(self):
        """The fields of a request of each API. Fields that an API or a version lacks are left out when it is encoded."""
        return self.records() | self.discovery() | self.of_groups() | self.of_shares() | self.transactions() | self.admin()

    def records(self):
        is_transactional = self.coin()
        # The producer of a transactional batch is unknown, so that the batch is never written.
        records = batch(999_999, 0, 0) if is_transactional else batch(-1, -1, -1, transactional=False)
        return {
            "Produce": {
                "TransactionalId": self.transaction if is_transactional else None, "Acks": 1, "TimeoutMs": 5000,
                "TopicData": self.topics(PartitionData=[{"Index": 0, "Records": records}]),
            },
            "Fetch": {"ReplicaId": self.random.choice([-1, -2]), "Topics": self.topics(Partitions=[{}])},
            "Fetch 9": {"ReplicaId": 7, "Topics": self.topics(Partitions=[{"CurrentLeaderEpoch": 0}])},
            "ListOffsets": {"ReplicaId": -1, "Topics": self.topics(Partitions=[{"Timestamp": -2}])},
            "OffsetForLeaderEpoch": {"Topics": self.topics(Partitions=[{}])},
            "DeleteRecords": {"Topics": self.topics(Partitions=[{}]), "TimeoutMs": 5000},
            "DescribeProducers": {"Topics": self.topics(PartitionIndexes=[0])},
            "DescribeLogDirs": {"Topics": []},
            "AlterReplicaLogDirs": {"Dirs": [{"Path": "/missing", "Topics": [{"Name": "a-one", "Partitions": [0]}]}]},
        }  # fmt: skip

    def discovery(self):
        # An invalid name is never created, but it is authorized like others.
        by_name = [{"Name": name} for name in self.names]
        created = [{"Name": name} for name in self.some(["a-one", "a-in valid", "b-in valid"])]
        by_id = [topic | {"Name": None} for topic in self.topics()]
        operations = {"IncludeTopicAuthorizedOperations": True, "IncludeClusterAuthorizedOperations": True}
        key_type, keys = self.random.choice([(0, self.groups), (1, TRANSACTIONS), (2, [f"{SHARE_GROUP}:{MEMBER}:0"])])
        return {
            "ApiVersions": {"ClientSoftwareName": "access", "ClientSoftwareVersion": "1"},
            "Metadata 4": {"Topics": self.random.choice([None, by_name]), "AllowAutoTopicCreation": False} | operations,
            "Metadata 1": {"Topics": created} | operations,
            "Metadata 12": {"Topics": by_id} | operations,
            "FindCoordinator": {"KeyType": key_type, "Key": keys[0], "CoordinatorKeys": keys},
            "DescribeCluster": operations,
            "DescribeTopicPartitions": {"Topics": self.random.choice([[], by_name])},
        }

    def of_groups(self):
        # The member is unknown, so that no group changes.
        member = {"GroupId": self.group, "MemberId": "stranger", "GenerationId": 7, "MemberEpoch": 7}
        simple = {"GroupId": self.random.choice(SIMPLE_GROUPS)}
        fetched = self.random.choice([None, self.topics(PartitionIndexes=[0])])
        described = {"Groups": self.groups, "GroupIds": self.groups, "IncludeAuthorizedOperations": self.coin()}
        protocols = {"ProtocolType": "consumer", "Protocols": [{"Name": "range"}]}
        return {
            "JoinGroup": member | simple | protocols | {"SessionTimeoutMs": 1},
            "SyncGroup": member | simple | {"ProtocolType": "consumer", "ProtocolName": "range"},
            "Heartbeat": member | simple,
            "LeaveGroup": member | simple | {"Members": [{"MemberId": "stranger"}]},
            "ListGroups": {},
            "DescribeGroups": described,
            "DeleteGroups": {"GroupsNames": self.some([CONSUMER_GROUP, SHARE_GROUP, "b-missing"])},
            "ConsumerGroupHeartbeat": member | {"GroupId": CONSUMER_GROUP, "SubscribedTopicNames": self.names},
            "ConsumerGroupDescribe": described,
            "OffsetCommit": simple | {"Topics": self.topics(Partitions=[{}])},
            "OffsetFetch 2": simple | {"Topics": fetched, "Groups": [{"GroupId": id, "Topics": fetched} for id in SIMPLE_GROUPS]},
            "OffsetFetch": simple | {"Topics": fetched or [], "Groups": [simple | {"Topics": fetched}]},
            "OffsetDelete": simple | {"Topics": self.topics(Partitions=[{"PartitionIndex": 5}])},
            "StreamsGroupHeartbeat": member | {"GroupId": STREAMS_GROUP, "Topology": topology(self.names[0])},
            "StreamsGroupDescribe": described,
        }

    def of_shares(self):
        group = {"GroupId": SHARE_GROUP, "MemberId": MEMBER}
        state = {"GroupId": "b-missing", "Topics": [{"TopicId": UNKNOWN_ID, "Partitions": [{}]}]}
        described = self.random.choice([None, self.topics(Partitions=[0])])
        limits = {"MaxRecords": 1, "BatchSize": 1, "MaxWaitMs": 0}
        # Apache Kafka fails with UNKNOWN_SERVER_ERROR if it has to authorize an unknown topic id here.
        fetched = [topic for topic in self.topics(Partitions=[{}]) if topic["TopicId"] != UNKNOWN_ID]
        unfetched = {"FirstOffset": 999_999, "LastOffset": 999_999, "AcknowledgeTypes": [1]}
        acknowledged = [topic | {"Partitions": [{"AcknowledgementBatches": [unfetched]}]} for topic in fetched]
        return {
            "ShareGroupHeartbeat": group | {"MemberId": "stranger", "MemberEpoch": 7, "SubscribedTopicNames": self.names},
            "ShareGroupDescribe": {"GroupIds": self.groups, "IncludeAuthorizedOperations": self.coin()},
            "DescribeShareGroupOffsets": {"Groups": [group | {"Topics": described}]},
            "AlterShareGroupOffsets": group | {"Topics": self.topics(Partitions=[{}])},
            "DeleteShareGroupOffsets": group | {"Topics": self.topics()},
            "ShareFetch": group | limits | {"Topics": fetched},
            "ShareAcknowledge": group | {"ShareSessionEpoch": -1, "Topics": acknowledged},
            "InitializeShareGroupState": state,
            "ReadShareGroupState": state,
            "WriteShareGroupState": state,
            "DeleteShareGroupState": state,
            "ReadShareGroupStateSummary": state,
        }

    def transactions(self):
        producer = {"TransactionalId": self.transaction, "ProducerId": 999_999, "GroupId": self.random.choice(SIMPLE_GROUPS)}
        added = producer | {"Topics": self.topics(Partitions=[0])}
        marker = {"ProducerId": 999_999, "Topics": [{"Name": "a-missing", "PartitionIndexes": [0]}]}
        return {
            "InitProducerId": {"TransactionalId": self.random.choice([None, self.transaction]), "TransactionTimeoutMs": -1},
            "AddPartitionsToTxn": {"Transactions": [added]} | {f"V3AndBelow{name}": value for name, value in added.items()},
            "AddOffsetsToTxn": producer,
            "EndTxn": producer,
            "TxnOffsetCommit": producer | {"Topics": self.topics(Partitions=[{}])},
            "WriteTxnMarkers": {"Markers": [marker]},
            "DescribeTransactions": {"TransactionalIds": [*TRANSACTIONS, "a-missing"]},
            "ListTransactions": {},
        }

    def admin(self):
        resources = [{"ResourceType": 2, "ResourceName": name} for name in self.names]
        resources += [{"ResourceType": 32, "ResourceName": self.group}, {"ResourceType": 4, "ResourceName": "1"}]
        dry_run = {"ValidateOnly": True, "validateOnly": True, "TimeoutMs": 5000, "timeoutMs": 5000}
        new = [{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1} for name in self.some(["a-one", "a-missing", "b-new"])]
        deleted = self.some([*DELETED_TOPICS, "a-missing"])
        by_id = [{"Name": None, "TopicId": self.topic_ids.get(name, UNKNOWN_ID)} for name in deleted]
        deleted_topics = self.random.choice([by_id, [{"Name": name} for name in deleted]])
        unused = acl(TOPIC, "unused", ALL, "192.0.2.1")
        filter = {f"{name}Filter": value for name, value in unused.items()} | unused | {"PatternTypeFilter": LITERAL}
        # The voters are static, so the request is refused before its address is used.
        voter = {"ClusterId": None, "VoterId": 77, "VoterDirectoryId": uuid.uuid4(), "TimeoutMs": 1000}
        quota = {"Entity": [{"EntityType": "user", "EntityName": "a"}], "Ops": [{"Key": "request_percentage", "Remove": True}]}
        return {
            "CreateTopics": dry_run | {"Topics": new},
            "DeleteTopics": {"TopicNames": deleted, "Topics": deleted_topics, "TimeoutMs": 5000},
            "CreatePartitions": dry_run | {"Topics": self.topics(Count=2, Assignments=None)},
            "ElectLeaders": {"TopicPartitions": [{"Topic": "a-one", "Partitions": [0]}]},
            "AlterPartitionReassignments": {"Topics": [{"Name": "a-one", "Partitions": [{"Replicas": None}]}]},
            "ListPartitionReassignments": {},
            "DescribeConfigs": {"Resources": [resource | {"ConfigurationKeys": ["none"]} for resource in resources]},
            "ListConfigResources": {"ResourceTypes": [16]},
            "AlterConfigs": dry_run | {"Resources": resources},
            "IncrementalAlterConfigs": dry_run | {"Resources": resources},
            "DescribeClientQuotas": {},
            "AlterClientQuotas": dry_run | {"Entries": [quota]},
            "UpdateFeatures 2": dry_run | {"FeatureUpdates": [{"Feature": "group.version", "MaxVersionLevel": 1}]},
            "CreateAcls": {"Creations": [unused | {"ResourceName": ""}]},
            "DeleteAcls": {"Filters": [filter]},
            "DescribeAcls": filter,
            # Apache Kafka does not answer if it denies a request for all users.
            "DescribeUserScramCredentials": {"Users": [{"Name": "nobody"}]},
            "AlterUserScramCredentials": {"Deletions": [{"Name": "nobody", "Mechanism": 1}]},
            "CreateDelegationToken": {},
            "RenewDelegationToken": {},
            "ExpireDelegationToken": {},
            "DescribeDelegationToken": {},
            "UnregisterBroker": {"BrokerId": 77},
            "UnregisterController": {"ControllerId": 77},
            "DescribeQuorum": {"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{}]}]},
            "AddRaftVoter": voter | {"Listeners": [{"Name": "CONTROLLER", "Host": "localhost", "Port": 1}]},
            "RemoveRaftVoter": voter,
        }
