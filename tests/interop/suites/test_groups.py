"""Random requests about groups get the same answers from `kr dev` as from Apache Kafka.

KR_INTEROP_REQUESTS sets the number of requests (default 1000), and KR_INTEROP_SEED the random seed (default 1).
"""

import os
import select
import unittest

from apache_cluster import ApacheCluster
from cluster import Cluster
from compared_broker import NOT_READY, ComparedBroker, error_codes, report, schemas, shown
from group_requests import CHOSEN, TOPICS, GroupSide, Join, Requests
from newer_group_requests import LEAVES, NewerRequests
from versions import NEWEST
from waiting import until

COUNT = int(os.environ.get("KR_INTEROP_REQUESTS", "1000"))
SEED = int(os.environ.get("KR_INTEROP_SEED", "1"))
# Members stay until they leave, and assignments follow at once.
SETTINGS = {
    "group.initial.rebalance.delay.ms": 0,
    "group.consumer.assignment.interval.ms": 0,
    "group.consumer.heartbeat.interval.ms": 5000,
    "group.consumer.session.timeout.ms": 600_000,
    "group.consumer.max.session.timeout.ms": 600_000,
    "offsets.topic.num.partitions": 1,
    "group.share.assignment.interval.ms": 0,
    "group.share.heartbeat.interval.ms": 5000,
    "group.share.session.timeout.ms": 600_000,
    "group.share.max.session.timeout.ms": 600_000,
    "group.streams.assignment.interval.ms": 0,
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.streams.heartbeat.interval.ms": 5000,
    "group.streams.session.timeout.ms": 600_000,
    "group.streams.max.session.timeout.ms": 600_000,
}
# Apache Kafka computes assignments in the background otherwise.
OFFLOAD = {f"group.{kind}.assignor.offload.enable": "false" for kind in ("consumer", "share", "streams")}
HEARTBEATS = {"ConsumerGroupHeartbeat", "ShareGroupHeartbeat", "StreamsGroupHeartbeat"}
# Responses with share group assignments. The clusters assign the same number of partitions, but not the same ones.
SHARE_ASSIGNMENTS = {"ShareGroupHeartbeat", "ShareGroupDescribe"}
OFFSET_METADATA_TOO_LARGE = 12
# Fields with a member id that the cluster chose.
MEMBERS = {"MemberId", "Leader"}


def with_counted_partitions(value, name=""):
    """A response with the number of partitions in place of their list."""
    if isinstance(value, dict):
        return {field: with_counted_partitions(inner, field) for field, inner in value.items()}
    if isinstance(value, list):
        return len(value) if name == "Partitions" else [with_counted_partitions(inner) for inner in value]
    return value


def without(value, ending):
    """A response without the fields whose names end with `ending`."""
    if isinstance(value, dict):
        return {field: without(inner, ending) for field, inner in value.items() if not field.endswith(ending)}
    return [without(inner, ending) for inner in value] if isinstance(value, list) else value


def without_groups(answers, names):
    """Responses to ListGroups without some groups."""
    keep = lambda groups: [group for group in groups if group["GroupId"] not in names]
    return [answer | {"Groups": keep(answer["Groups"])} if "Groups" in answer else answer for answer in answers]


class Broker(ComparedBroker, GroupSide):
    """Single-broker cluster."""

    def __init__(self, cluster, schemas):
        ComparedBroker.__init__(self, cluster, schemas, TOPICS)
        GroupSide.__init__(self, self.topic_ids)
        self.find_coordinators((0, "classic-1"))
        fetch = {"Groups": [{"GroupId": f"group-{number}", "Topics": None} for number in range(30)]}
        until("the coordinators are loaded", lambda: not error_codes(self.ask("OffsetFetch", 8, fetch)) & NOT_READY, 60)
        self._join_connections = [self.connect(timeout=20) for _ in range(3)]
        # Number of partitions that each member of a share group has.
        self.shared = {}

    def close(self):
        for connection in self._join_connections:
            connection.close()
        super().close()

    def initialize_share_group(self, group):
        """Lets a member join until it has all partitions, and leave. Partitions can be assigned only when the share
        coordinators know them, which takes some time. Returns the epoch of the group."""
        member = {"GroupId": group, "MemberId": CHOSEN, "MemberEpoch": 0, "SubscribedTopicNames": list(TOPICS)}
        member["MemberEpoch"] = self.ask("ShareGroupHeartbeat", 1, member)["MemberEpoch"]

        def has_all():
            answer = self.ask("ShareGroupHeartbeat", 1, member)
            if answer["ErrorCode"]:
                # An offset commit has made it a group of another type.
                return True
            member["MemberEpoch"] = answer["MemberEpoch"]
            assigned = answer["Assignment"]["TopicPartitions"]
            return sum(len(topic["Partitions"]) for topic in assigned) == len(TOPICS) * max(TOPICS.values())

        until(f"the partitions of {group} are initialized", has_all, 30)
        self.ask("ShareGroupHeartbeat", 1, member | {"MemberEpoch": LEAVES})
        return self.ask("ShareGroupDescribe", 1, {"GroupIds": [group]})["Groups"][0]["GroupEpoch"]

    def comparable(self, value, name=""):
        return self.name(value) if name in MEMBERS and value is not None else super().comparable(value, name)

    def perform(self, request, requests):
        """The response for each member that takes part in a request."""
        if not isinstance(request, Join):
            answer = self.ask(request.api, request.version, request.fields(self))
            if request.api in HEARTBEATS:
                self.learn(request.place, answer)
            if request.api == "OffsetCommit" and OFFSET_METADATA_TOO_LARGE in error_codes(answer):
                self._write_something()
            if request.api in SHARE_ASSIGNMENTS:
                answer = with_counted_partitions(answer)
            if request.api == "ShareGroupHeartbeat" and answer["Assignment"]:
                self.shared[request.place] = self.comparable(answer["Assignment"])
            return {request.place if request.api in HEARTBEATS else None: answer}
        waiting = {request.place: self._join_connections[0]}
        self._join_connections[0].send(request.api, request.version, request.fields(self))
        until("the member has joined or waits", lambda: self._is_answered() or self._is_rebalancing(request.group), 30)
        if request.others and self._is_rebalancing(request.group):
            for connection, place in zip(self._join_connections[1:], request.others):
                connection.send("JoinGroup", 9, requests.rejoin(place).fields(self))
                waiting[place] = connection
        answers = {place: connection.receive() for place, connection in waiting.items()}
        for place, answer in answers.items():
            if place != request.place or request.is_itself:
                self.learn(place, answer)
        leads = lambda place: answers[place]["Leader"] == answers[place]["MemberId"]
        accepted = [place for place, answer in answers.items() if answer and answer["ErrorCode"] == 0]
        if accepted:
            self.generations[request.group] = sorted(accepted, key=lambda place: (not leads(place), place))
        return answers

    def results(self, answers):
        """The responses for the members that took part, so that they can be compared. Any member may lead, and only the
        leader gets the list of members, in the version of its request."""
        listed = [each for answer in answers.values() for each in (answer or {}).get("Members", []) if "Leader" in answer]
        members = [{"MemberId": each["MemberId"], "Metadata": each["Metadata"]} for each in listed]
        plain = lambda answer: answer and {field: answer[field] for field in answer if field != "Leader"} | {"Members": []}
        joined = [plain(answer) if "Leader" in (answer or {}) else answer for answer in answers.values()]
        return self.comparable([*joined, {"Members": members}])

    def _write_something(self):
        """Commits an offset. Apache Kafka shows a group that a refused commit created only after the next write."""
        partition = {"PartitionIndex": 0, "CommittedOffset": 1, "CommittedMetadata": ""}
        topic = {"Name": "ledger", "TopicId": self.topic_ids["ledger"], "Partitions": [partition]}
        answer = self.ask("OffsetCommit", 8, {"GroupId": "writer", "GenerationIdOrMemberEpoch": -1, "Topics": [topic]})
        assert error_codes(answer) == {0}, answer

    def _is_answered(self):
        return bool(select.select([self._join_connections[0].socket], [], [], 0)[0])

    def _is_rebalancing(self, group):
        [described] = self.ask("DescribeGroups", 5, {"Groups": [group]})["Groups"]
        return described["GroupState"] == "PreparingRebalance"


class GroupSuite(unittest.TestCase):
    def setUp(self):
        settings = [word for name, value in SETTINGS.items() for word in ("--set", f"{name}={value}")]
        self.cluster = self.enterContext(Cluster("groups", "-n", "1", *settings))
        apache = self.enterContext(ApacheCluster("groups", NEWEST, nodes=(1,), settings=SETTINGS | OFFLOAD))
        self.sides = [Broker(cluster, schemas()) for cluster in (apache, self.cluster)]
        for side in self.sides:
            self.addCleanup(side.close)

    def test_random_requests_are_answered_as_by_apache_kafka(self):
        self.compare(Requests(SEED))

    def test_random_requests_of_newer_groups_are_answered_as_by_apache_kafka(self):
        self.compare(NewerRequests(SEED))

    def is_tie(self, request, theirs, ours):
        """Returns true if the clusters differ only in which of the equally suitable members got a task or partition.
        A heartbeat of a share group names the partitions of a member only if they have changed."""
        if request.api != "ShareGroupHeartbeat":
            return without(theirs, "Tasks") == without(ours, "Tasks")
        has_same_number = self.sides[0].shared.get(request.place) == self.sides[1].shared.get(request.place)
        return has_same_number and without(theirs, "Assignment") == without(ours, "Assignment")

    def compare(self, requests):
        """Sends the same requests to both clusters."""
        differences, history, initialized, ties = {}, {}, set(), set()
        for number in range(COUNT):
            request = requests.draw()
            if request.api == "ShareGroupHeartbeat" and request.group not in initialized:
                initialized.add(request.group)
                if len({side.initialize_share_group(request.group) for side in self.sides}) > 1:
                    # One cluster needed more epochs than the other.
                    requests.retire(request.group)
                    continue
            sent = shown(request.fields(self.sides[0]))
            answers = [side.perform(request, requests) for side in self.sides]
            theirs, ours = (side.results(answer) for side, answer in zip(self.sides, answers))
            if request.api == "ListGroups":
                theirs, ours = (without_groups(answer, ties) for answer in (theirs, ours))
            if request.api == "DeleteGroups" and error_codes(answers[0]) == {0}:
                initialized.discard(request.group)
            past = history.setdefault(request.group, [])
            past.append(f"{request.api} {request.version} {sent}: {theirs}")
            if theirs != ours and self.is_tie(request, theirs, ours):
                ties.add(request.group)
                requests.retire(request.group)
            elif theirs != ours:
                kind = request.api, *(tuple(sorted(error_codes(answer))) for answer in (theirs, ours))
                differences.setdefault(kind, []).append(f"request {number}, kr dev: {ours}\n    " + "\n    ".join(past[-8:]))
                requests.retire(request.group)
            elif isinstance(request, Join):
                requests.joined(request, answers[0])
            elif request.api == "LeaveGroup":
                requests.left(request)
        self.assertEqual(0, len(differences), report(differences))
        self.assertLess(len(ties), 5 + COUNT // 100)
