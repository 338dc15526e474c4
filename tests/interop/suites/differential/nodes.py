"""Scenarios with the requests that nodes send to a controller.

The brokers of a scenario exist only as registrations. Requests of the quorum have old epochs, so that no election begins.
"""

import struct
import uuid

from differential.scenario import Ended, succeeded
from differential.side import INVENTED_NUMBER, Target

METADATA_TOPIC, METADATA_TOPIC_ID = "__cluster_metadata", uuid.UUID(int=1)
BROKERS = [11, 12, 13]
_TIMEOUT = {"TimeoutMs": 30_000}


def _listeners(name):
    """An address at which the suite holds the port, and nothing listens."""
    return [{"Name": name, "Host": "127.0.0.1", "Port": "<unused port>", "SecurityProtocol": 0}]


def _features(s):
    supported = s.on_each("ApiVersions", 4, {"ClientSoftwareName": "suite", "ClientSoftwareVersion": "1"})[0]["SupportedFeatures"]
    ranges = sorted((each["Name"], each["MinVersion"], each["MaxVersion"]) for each in supported)
    return [{"Name": name, "MinSupportedVersion": low, "MaxSupportedVersion": high} for name, low, high in ranges]


def _directories(broker):
    return [uuid.UUID(int=1000 * broker + at) for at in range(2)]


class Brokers:
    """Registered brokers with a topic."""

    def __init__(self, s):
        self.s, self.epochs, self.features = s, {}, _features(s)
        for broker in BROKERS:
            self.register(broker, s.send, range(2, 100))
            self.heartbeat(broker, s.send)
        self.topic = s.create_topic("topic", 1, {"min.insync.replicas": s.one_of("1", "2")}, BROKERS[:2])

    def register(self, broker, send, versions=range(100)):
        request = {"BrokerId": broker, "ClusterId": "<cluster id>", "IncarnationId": uuid.UUID(int=500 + broker), "Rack": None}
        request |= {"Listeners": _listeners("PLAINTEXT"), "Features": self.features, "LogDirs": _directories(broker)}
        response = send("BrokerRegistration", request, versions=versions, to=Target("controller", "active"))
        if succeeded(response):
            self.epochs[broker] = response["BrokerEpoch"]

    def identity(self, broker):
        return {"BrokerId": broker, "BrokerEpoch": self.epochs.get(broker, -1)}

    def heartbeat(self, broker, send, **wishes):
        request = self.identity(broker) | {"CurrentMetadataOffset": INVENTED_NUMBER} | wishes
        send("BrokerHeartbeat", request, to=Target("controller", "active"))

    def alter_partition(self):
        s = self.s
        [partition] = s.partitions(self.topic) or [{"LeaderId": -1, "LeaderEpoch": 0, "ReplicaNodes": BROKERS}]
        isr = sorted({partition["LeaderId"], *s.some_of(partition["ReplicaNodes"])})
        change = {"LeaderEpoch": partition["LeaderEpoch"], "NewIsr": isr, "NewIsrWithEpochs": [self.identity(each) for each in isr]}
        # No response tells the partition epoch, so the first ones are tried.
        for epoch in range(4):
            topics = [s.topic(self.topic) | {"Partitions": [change | {"PartitionEpoch": epoch}]}]
            if succeeded(s.ask("AlterPartition", self.identity(partition["LeaderId"]) | {"Topics": topics}, instead=True)):
                break

    def reassign(self):
        s = self.s
        topics = [{"Name": self.topic, "Partitions": [{"Replicas": s.one_of(None, s.some_of(BROKERS), s.some_of(BROKERS))}]}]
        everything = _TIMEOUT | {"Topics": None}
        was_moving = s.on_each("ListPartitionReassignments", 0, everything)[0]["Topics"]
        s.ask("AlterPartitionReassignments", _TIMEOUT | {"Topics": topics}, ["Replicas"] if s.nodes != [1] else [], instead=True)
        if was_moving and topics[0]["Partitions"][0]["Replicas"]:
            s.send("ListPartitionReassignments", everything, note="replaced")
            # The partition may now differ between the clusters.
            raise Ended
        s.ask("ListPartitionReassignments", _TIMEOUT | {"Topics": s.one_of(None, [{"Name": self.topic, "PartitionIndexes": [0]}])})

    def assign_directory(self):
        broker = self.s.one_of(*BROKERS)
        directory = {"Id": self.s.one_of(*_directories(broker)), "Topics": [self.s.topic(self.topic) | {"Partitions": [{}]}]}
        self.s.ask("AssignReplicasToDirs", self.identity(broker) | {"Directories": [directory]})


def registered_brokers(s):
    try:
        own = Brokers(s)
        broker = lambda: s.one_of(*BROKERS)
        # A shutdown ends when the real brokers have sent their next heartbeat, so it is left out.
        beat = lambda *request, **options: s.ask(*request, ["WantShutDown"], **options)
        partitions = [{"Topic": own.topic, "Partitions": [0]}]
        describe = lambda: s.send("DescribeTopicPartitions", {"Topics": [{"Name": own.topic}], "ResponsePartitionLimit": 9})
        steps = [
            lambda: own.heartbeat(broker(), beat, WantFence=s.one_of(True, False)),
            lambda: own.heartbeat(broker(), beat, WantFence=s.one_of(True, False)),
            lambda: own.register(broker(), s.ask),
            lambda: s.ask("AllocateProducerIds", own.identity(broker())),
            lambda: s.ask("UnregisterBroker", {"BrokerId": s.one_of(13, 14)}),
            lambda: s.ask("ElectLeaders", _TIMEOUT | {"ElectionType": s.one_of(0, 1), "TopicPartitions": partitions}),
            lambda: s.ask("DescribeCluster", {"IncludeFencedBrokers": True}),
        ]
        s.perform(14, *steps, describe, describe, own.alter_partition, own.reassign, own.reassign, own.assign_directory)
        describe()
    finally:
        for side in s.sides:
            for broker in side.ask("DescribeCluster", 2, {"IncludeFencedBrokers": True})["Brokers"]:
                if broker["BrokerId"] not in side.all_nodes:
                    side.ask("UnregisterBroker", 0, broker)
        s.apply_metadata()


def quorum(s):
    for side in s.sides:
        side.quorum()
    cluster, stranger = {"ClusterId": s.one_of(None, "<cluster id>")}, {"VoterId": 77, "VoterDirectoryId": uuid.UUID(int=7000)}
    epochs = ["ReplicaEpoch", "LeaderEpoch", "CurrentLeaderEpoch", "LastOffsetEpoch", "LastFetchedEpoch"]

    def ask(api, partition, **fields):
        topic = {"TopicName": METADATA_TOPIC, "Name": METADATA_TOPIC, "Topic": METADATA_TOPIC, "TopicId": METADATA_TOPIC_ID}
        request = cluster | fields | {"Topics": [topic | {"Partitions": [partition]}]}
        # A fetch with an id would add an observer to the quorum.
        observer = ["ReplicaId"] if "Fetch" in api else []
        s.ask(api, request, [*epochs, "FetchOffset", "EndOffset", *observer], to=Target("controller", "active"))

    epoch = lambda: s.one_of(0, "<quorum epoch>")
    voter = cluster | stranger | _TIMEOUT | {"Listeners": _listeners("CONTROLLER")}
    steps = [
        lambda: ask("Vote", {"ReplicaEpoch": epoch(), "ReplicaId": 77, "PreVote": s.one_of(True, False)}),
        lambda: ask("BeginQuorumEpoch", {"LeaderId": 77, "LeaderEpoch": 0}, LeaderEndpoints=_listeners("CONTROLLER")),
        lambda: ask("EndQuorumEpoch", {"LeaderId": 77, "LeaderEpoch": 0}, LeaderEndpoints=_listeners("CONTROLLER")),
        lambda: ask("Fetch", {"CurrentLeaderEpoch": epoch(), "LastFetchedEpoch": 0, "PartitionMaxBytes": 1000}, MaxBytes=1000),
        lambda: ask("FetchSnapshot", {"CurrentLeaderEpoch": epoch(), "SnapshotId": {"EndOffset": 5, "Epoch": 1}}, MaxBytes=1000),
        lambda: s.ask(s.one_of("AddRaftVoter", "RemoveRaftVoter"), voter),
        lambda: s.ask(
            "UpdateRaftVoter", voter | {"CurrentLeaderEpoch": epoch(), "KRaftVersionFeature": {"MaxSupportedVersion": 1}}, epochs
        ),
    ]
    s.perform(16, *steps)


def controllers(s):
    registration = {"ControllerId": 77, "IncarnationId": uuid.UUID(int=7001), "Listeners": _listeners("CONTROLLER")}
    registration["Features"] = _features(s)
    register = lambda: s.ask("ControllerRegistration", registration, ["ControllerId"])
    unregister = lambda: s.ask("UnregisterController", {"ControllerId": 77})
    describe = lambda: s.ask("DescribeCluster", {"EndpointType": 2}, to=Target("controller", "active"), versions=range(1, 100))

    def envelope():
        api, version = s.one_of(("ListPartitionReassignments", 0), ("DescribeQuorum", 0), ("Metadata", 12), ("ElectLeaders", 9))
        # Version 0 of a principal, with its type and name.
        principal = struct.pack(">h", 0) + b"\x05User\x0aANONYMOUS\x00\x00"
        inner = s.encode(api, version, _TIMEOUT | {"Topics": []})
        s.ask("Envelope", {"RequestData": inner, "RequestPrincipal": principal, "ClientHostAddress": bytes([127, 0, 0, 1])})

    try:
        s.perform(10, register, unregister, describe, envelope, envelope)
    finally:
        s.on_each("UnregisterController", 0, {"ControllerId": 77})


def standby_controller(s):
    """Changes that are sent to a controller which is not the active one."""
    standby, names = Target("controller", "standby"), [s.create_topic("topic"), s.unknown]
    update = {"timeoutMs": 30_000, "FeatureUpdates": [{"Feature": "group.version", "MaxVersionLevel": 1}]}
    election = _TIMEOUT | {"TopicPartitions": [{"Topic": names[0], "Partitions": [0]}]}
    for version in range(3):
        s.send("UpdateFeatures", update, to=standby, versions=[version])
        s.send("ElectLeaders", election, to=standby, versions=[version])
    for name in names:
        s.send("DeleteTopics", _TIMEOUT | {"TopicNames": [name], "Topics": [{"Name": name}]}, to=standby)
