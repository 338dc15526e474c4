"""Scenarios with share groups: members, sessions with acknowledgements, start offsets, and the state of share partitions."""

from differential.groups import Group
from differential.scenario import succeeded

MEMBER = "AAAAAAAAAAAAAAAAAAAAAQ"
ACCEPT, RELEASE, REJECT = 1, 2, 3


class ShareGroup(Group):
    """A share group that reads the first partition of its topic from the start."""

    def __init__(self, s):
        super().__init__(s)
        self.member = {"GroupId": self.id, "MemberId": MEMBER}
        self._epoch, self._session, self._acquired = 0, 0, []
        config = {"Name": "share.auto.offset.reset", "Value": "earliest"}
        resource = {"ResourceType": 32, "ResourceName": self.id, "Configs": [config]}
        s.need(s.send("IncrementalAlterConfigs", {"Resources": [resource]}))

    def join(self):
        """Joins, and waits until the share coordinator knows the partitions. The number of heartbeats depends on timing."""
        s, epochs = self.s, []
        request = self.member | {"SubscribedTopicNames": [self.log.name]}
        first = s.need(s.send("ShareGroupHeartbeat", request))["MemberEpoch"]
        for side in s.sides:
            heartbeat = request | {"MemberEpoch": first}
            epochs.append(side.repeat("ShareGroupHeartbeat", 1, heartbeat, _is_assigned)["MemberEpoch"])
        s.need({"ErrorCode": epochs[0] - epochs[1]})
        self._epoch = epochs[0]

    def heartbeat(self):
        # Another subscription would be initialized in the background.
        response = self.s.ask("ShareGroupHeartbeat", self.member | {"MemberEpoch": self._epoch}, ["SubscribedTopicNames"])
        self._epoch = response["MemberEpoch"] if succeeded(response) else self._epoch

    def leave(self):
        self.s.send("ShareGroupHeartbeat", self.member | {"MemberEpoch": -1})

    def _topics(self, api):
        """The partition with acknowledgements for some of the acquired records."""
        s, batches = self.s, []
        if self._acquired and self._session:
            first, last = (self._acquired[0][field] for field in ("FirstOffset", "LastOffset"))
            # Apache Kafka fetches while it releases records, so timing would decide whether a fetch gets them again.
            kinds = (ACCEPT, REJECT) if api == "ShareFetch" else (ACCEPT, RELEASE, REJECT)
            types = [s.one_of(*kinds) for _ in range(s.one_of(1, last - first + 1))]
            batches = [{"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": types}]
            self._acquired = self._acquired[1:]
        return [s.topic(self.log.name) | {"Partitions": [{"PartitionIndex": 0, "AcknowledgementBatches": batches}]}]

    def _in_session(self, api, fields, is_mutated):
        request = self.member | fields | {"ShareSessionEpoch": self._session, "Topics": self._topics(api)}
        # A session of another group, member or partition would be initialized in the background.
        fixed = ["AcknowledgeTypes"] * (api == "ShareFetch") if self._session else ["GroupId", "Topics"]
        response = self.s.ask(api, request, fixed, instead=True) if is_mutated else self.s.send(api, request)
        self._session = self._session + 1 if response.get("ErrorCode") == 0 else 0
        return response

    def fetch(self, wait_ms=30, is_mutated=True):
        fields = {"MaxWaitMs": wait_ms, "MinBytes": 1, "MaxBytes": 1 << 20, "MaxRecords": self.s.one_of(2, 500), "BatchSize": 500}
        for topic in self._in_session("ShareFetch", fields, is_mutated).get("Responses", []):
            self._acquired += [each for partition in topic["Partitions"] for each in partition["AcquiredRecords"]]

    def acknowledge(self):
        self._in_session("ShareAcknowledge", {}, True)

    def close_session(self):
        self.s.send("ShareAcknowledge", self.member | {"ShareSessionEpoch": -1})

    def produce(self):
        self.log.write(0, self.log.batch())

    def describe_offsets(self):
        group = {"GroupId": self.id, "Topics": self.s.one_of(None, self.log.items(int))}
        # Apache Kafka retries a partition that does not exist for half a minute.
        self.s.ask("DescribeShareGroupOffsets", {"Groups": [group]}, ["Partitions"])

    def alter_offsets(self):
        topics = self.log.items(lambda at: {"PartitionIndex": at, "StartOffset": self.s.rng.randrange(3)})
        self.s.ask("AlterShareGroupOffsets", {"GroupId": self.id, "Topics": topics})

    def delete_share_offsets(self):
        self.s.ask("DeleteShareGroupOffsets", {"GroupId": self.id, "Topics": [self.s.topic(self.log.name)]})

    def offset_steps(self):
        return self.describe_offsets, self.alter_offsets, self.delete_share_offsets, lambda: self.describe("ShareGroupDescribe")


def _is_assigned(response):
    return response["Assignment"] and response["Assignment"]["TopicPartitions"]


def share_consumer(s):
    group = ShareGroup(s)
    s.perform(4, group.produce)
    group.join()
    group.fetch(30_000, is_mutated=False)
    s.perform(20, group.fetch, group.fetch, group.acknowledge, group.acknowledge, group.produce)
    group.close_session()


def share_group(s):
    group = ShareGroup(s)
    s.perform(2, group.produce)
    group.join()
    s.perform(10, group.heartbeat, group.heartbeat, group.heartbeat, *group.offset_steps(), *group.common())
    group.leave()
    s.perform(12, *group.offset_steps(), *group.offset_steps(), group.delete, group.list, group.commit)


def share_state(s):
    group = Group(s)

    def ask(api, **fields):
        partition = {"Partition": 0, "StateEpoch": s.one_of(1, 1, 2), "LeaderEpoch": s.one_of(0, 0, 1)} | fields
        s.ask(api, {"GroupId": group.id, "Topics": [s.topic(group.log.name) | {"Partitions": [partition]}]})

    def write():
        first = s.rng.randrange(6)
        batch = {
            "FirstOffset": first,
            "LastOffset": first + s.rng.randrange(3),
            "DeliveryState": s.one_of(0, 2, 4),
            "DeliveryCount": 1,
        }
        ask("WriteShareGroupState", StartOffset=s.one_of(-1, 0, first), StateBatches=[batch])

    initialize = lambda: ask("InitializeShareGroupState", StartOffset=0)
    initialize()
    others = lambda: ask(s.one_of("ReadShareGroupState", "ReadShareGroupStateSummary", "ReadShareGroupState"))
    s.perform(14, write, write, others, others, others, initialize, lambda: ask("DeleteShareGroupState"))
