"""Scenarios with classic, consumer and streams groups, and with committed offsets."""

import itertools

from group_requests import LONG_MS, MEMBER_ID_REQUIRED, subscription

from differential.records import Log
from differential.scenario import WAITS, succeeded


class Group:
    """Requests that apply to every type of group. `members` has the fields that identify each member in a commit."""

    def __init__(self, s):
        self.s, self.id = s, s.name("group")
        self.log = Log(s, s.create_topic("topic"), 2)
        self.members = {}

    def _member(self):
        return self.s.one_of({}, *self.members.values(), *self.members.values())

    def commit(self):
        s, member = self.s, self._member()
        metadata = s.one_of("", "", "note", None)
        partition = lambda at: {"PartitionIndex": at, "CommittedOffset": s.rng.randrange(9), "CommittedMetadata": metadata}
        epoch = {"GenerationIdOrMemberEpoch": member.get("MemberEpoch", -1)}
        request = member | epoch | {"GroupId": self.id, "Topics": self.log.items(partition)}
        # Only now, because Apache Kafka shows a group late if its first commit is too large.
        if succeeded(s.ask("OffsetCommit", request)) and s.rng.random() < 0.2:
            s.send("OffsetCommit", request | {"Topics": self.log.items(lambda at: partition(at) | {"CommittedMetadata": "x" * 5000})})

    def fetch_offsets(self):
        s = self.s
        topics, versions = s.one_of((self.log.items(int, "PartitionIndexes"), range(100)), (None, range(2, 100)))
        group = self._member() | {"GroupId": self.id, "Topics": topics}
        s.ask("OffsetFetch", group | {"Groups": [group]}, versions=versions)

    def delete_offsets(self):
        self.s.ask("OffsetDelete", {"GroupId": self.id, "Topics": self.log.items(lambda at: {"PartitionIndex": at})})

    def describe(self, api=None):
        api = api or self.s.one_of("DescribeGroups", "ConsumerGroupDescribe", "ShareGroupDescribe", "StreamsGroupDescribe")
        return self.s.ask(api, {"Groups": [self.id], "GroupIds": [self.id]})

    def list(self):
        states, types = ["Stable", "empty", "Reconciling"], ["Classic", "consumer", "share", "streams"]
        self.s.ask("ListGroups", self.s.one_of({}, {"StatesFilter": self.s.some_of(states)}, {"TypesFilter": self.s.some_of(types)}))

    def delete(self):
        self.s.ask("DeleteGroups", {"GroupsNames": [self.id]})

    def find(self):
        kind, key = self.s.one_of((0, self.id), (1, self.id), (2, f"{self.id}:AAAAAAAAAAAAAAAAAAAATQ:0"))
        self.s.ask("FindCoordinator", {"Key": key, "KeyType": kind, "CoordinatorKeys": [key]})

    def common(self):
        return self.commit, self.fetch_offsets, self.delete_offsets, self.describe, self.list, self.delete, self.find


def offsets_without_members(s):
    group = Group(s)
    s.perform(20, group.commit, group.commit, group.fetch_offsets, *group.common())


class ClassicGroup(Group):
    """A group with two members. Which member leads after the first one has left is the choice of the cluster."""

    def _identity(self, slot):
        known = self.members.get(slot, {})
        fields = {"GroupId": self.id, "MemberId": known.get("MemberId", ""), "GenerationId": known.get("MemberEpoch", 0)}
        return fields | {"GroupInstanceId": known.get("GroupInstanceId")}

    def _learn(self, slot, response):
        if response.get("ErrorCode") in (0, MEMBER_ID_REQUIRED):
            self.members.setdefault(slot, {}).update(MemberId=response["MemberId"], MemberEpoch=response["GenerationId"])

    def join(self, slot):
        s = self.s
        protocols = [{"Name": name, "Metadata": subscription(self.log.name)} for name in ("range", "roundrobin")]
        fields = {"SessionTimeoutMs": LONG_MS, "RebalanceTimeoutMs": LONG_MS, "ProtocolType": "consumer", "Protocols": protocols}
        versions = range(5 if self._identity(slot)["GroupInstanceId"] else 0, 100)
        # Apache Kafka may never answer a JoinGroup that waits if its member sends another one.
        for _ in range(4):
            request = self._identity(slot) | fields | {"slot": slot}
            response = s.ask("JoinGroup", request, instead=True, versions=versions)
            self._learn(slot, response)
            if not response.get("ErrorCode"):
                break
        if response != WAITS:
            self._collect()

    def _collect(self):
        for request, response in self.s.finished_waiting():
            if request.api == "JoinGroup" and not request.mutation:
                self._learn(request.fields["slot"], response)

    def sync(self, slot):
        assignments = [
            {"MemberId": member.get("MemberId", ""), "Assignment": b"\0\0\0\0\0\0\0\0\0\0"} for member in self.members.values()
        ]
        fields = {"ProtocolType": "consumer", "ProtocolName": "range", "Assignments": assignments}
        # Apache Kafka never answers a SyncGroup that waits if its member sends another one.
        if self.s.ask("SyncGroup", self._identity(slot) | fields, instead=slot == 1) != WAITS:
            self._collect()

    def heartbeat(self):
        self.s.ask("Heartbeat", self._identity(self.s.one_of(*self.members)))

    def leave(self, slot):
        identity = self._identity(slot)
        self.s.ask("LeaveGroup", identity | {"Members": [identity]})
        self._collect()


def classic_group(s):
    group = ClassicGroup(s)
    group.members[0] = {"GroupInstanceId": s.one_of(None, None, s.name("instance"))}
    steps = group.heartbeat, group.heartbeat, group.commit, lambda: group.describe("DescribeGroups"), *group.common()
    group.join(0)
    s.perform(2, *steps)
    group.sync(0)
    s.perform(6, *steps)
    group.join(1)
    s.perform(2, *steps)
    group.join(0)
    for slot in s.one_of((0, 1), (1, 0)):
        group.sync(slot)
    s.perform(4, *steps)
    for slot in (1, 0):
        group.leave(slot)
        s.perform(3, *steps)


def abandoned_classic_group(s):
    """The last member leaves while another one has got its id, but has not joined with it."""
    group = ClassicGroup(s)
    protocols = [{"Name": "range", "Metadata": subscription(group.log.name)}]
    join = {"GroupId": group.id, "SessionTimeoutMs": LONG_MS, "RebalanceTimeoutMs": LONG_MS, "ProtocolType": "consumer"}
    ids = [s.send("JoinGroup", join | {"Protocols": protocols}, versions=[version]).get("MemberId", "") for version in (3, 5)]
    for member in s.one_of(ids, ids[::-1]):
        s.send("LeaveGroup", {"GroupId": group.id, "MemberId": member, "Members": [{"MemberId": member}]})
        s.send("OffsetCommit", {"GroupId": group.id, "Topics": group.log.items(lambda at: {"PartitionIndex": at})})
        s.send("DescribeGroups", {"Groups": [group.id]})


class HeartbeatGroup(Group):
    """A group whose members only send heartbeats. `joining` returns the fields with which a member joins, and `owned` those
    that it reports after a response."""

    def __init__(self, s, api, joining, owned):
        super().__init__(s)
        self.api, self._joining, self._owned, self._reports = api, joining, owned, {}
        self._ids = itertools.count()

    def heartbeat(self, slot=None):
        slot = self.s.one_of(0, 0, 1) if slot is None else slot
        if slot in self.members:
            request = self.members[slot] | self._reports[slot]
        else:
            request = {"MemberId": f"m{next(self._ids)}", "RebalanceTimeoutMs": LONG_MS} | self._joining(self, slot)
        response = self.s.ask(self.api, request | {"GroupId": self.id})
        if succeeded(response):
            instance = {"InstanceId": request.get("InstanceId")}
            self.members[slot] = {"MemberId": request["MemberId"], "MemberEpoch": response["MemberEpoch"]} | instance
            self._reports[slot] = self._reports.get(slot, {}) | self._owned(response)
        else:
            self._forget(slot)

    def _forget(self, slot):
        self.members.pop(slot, None)
        self._reports.pop(slot, None)

    def leave(self):
        if self.members:
            slot = self.s.one_of(*self.members)
            epoch = self.s.one_of(-1, -2) if self.members[slot]["InstanceId"] else -1
            self.s.ask(self.api, self.members[slot] | {"GroupId": self.id, "MemberEpoch": epoch})
            self._forget(slot)


def consumer_group(s):
    def joining(group, slot):
        topics = s.one_of([group.log.name], [group.log.name, s.unknown])
        fields = {"SubscribedTopicNames": topics, "TopicPartitions": [], "ServerAssignor": assignor}
        return fields | {"InstanceId": s.one_of(None, None, f"instance-{slot}"), "RackId": s.one_of(None, "rack")}

    assignor = s.one_of(None, "uniform", "range")
    group = HeartbeatGroup(s, "ConsumerGroupHeartbeat", joining, lambda response: response["Assignment"] or {})
    describe = lambda: group.describe("ConsumerGroupDescribe")
    s.perform(30, *[group.heartbeat] * 8, group.leave, describe, describe, group.commit, *group.common())


def streams_founder_with_endpoint(s):
    topology = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [s.create_topic("topic")]}]}
    member = {"GroupId": s.name("group"), "MemberId": "founder", "RebalanceTimeoutMs": LONG_MS, "ProcessId": "p", "Topology": topology}
    tasks = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}
    s.send("StreamsGroupHeartbeat", member | tasks | {"UserEndpoint": {"Host": "application.invalid", "Port": 1}})


def streams_group(s):
    def joining(group, slot):
        subtopology = {"SubtopologyId": "0", "SourceTopics": [group.log.name], "StateChangelogTopics": changelogs}
        tasks = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}
        endpoint = s.one_of(None, {"Host": "application.invalid", "Port": 1})
        return tasks | {"Topology": {"Subtopologies": [subtopology]}, "ProcessId": f"p{slot}", "UserEndpoint": endpoint}

    def owned(response):
        return {kind: response[kind] for kind in ("ActiveTasks", "StandbyTasks", "WarmupTasks") if response[kind] is not None}

    changelogs = s.one_of([], [{"Name": s.create_topic("changelog")}])
    group = HeartbeatGroup(s, "StreamsGroupHeartbeat", joining, owned)
    # Apache Kafka keeps neither the endpoint epoch nor the partition counts from the heartbeat that creates the group.
    founder = joining(group, 0) | {"GroupId": group.id, "MemberId": "founder", "RebalanceTimeoutMs": LONG_MS, "UserEndpoint": None}
    for request in (founder, founder, {"GroupId": group.id, "MemberId": "founder", "MemberEpoch": -1}):
        s.send("StreamsGroupHeartbeat", request)
    describe = lambda: group.describe("StreamsGroupDescribe")
    others = [step for step in group.common() if step != group.delete]
    s.perform(25, *[group.heartbeat] * 8, group.leave, describe, describe, *others)
    group.delete()
