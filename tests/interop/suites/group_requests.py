"""Random requests about groups, valid and invalid, the same for every cluster.

A cluster chooses its own topic ids, and ids of members. So a request is a function that gets a `GroupSide`, which knows
them. A member is named by its group and a number.
"""

import random
import struct
import uuid

TOPICS = {"ledger": 6, "audit": 2}
# Timeout that never expires during a test, so that members only leave explicitly.
LONG_MS = 600_000
# Prefix of member ids that the client chooses.
CHOSEN = "chosen"
# Errors after which a member must rejoin: UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH.
LOST = {25, 110}
MEMBER_ID_REQUIRED = 79


def subscription(*topics):
    """The metadata of a classic consumer: version 0 of its subscription."""
    names = b"".join(struct.pack(">h", len(topic)) + topic.encode() for topic in topics)
    return struct.pack(">hi", 0, len(topics)) + names + struct.pack(">i", -1)


class Member:
    """A member as its cluster knows it."""

    def __init__(self):
        self.id, self.epoch, self.owned, self.tasks = "", 0, [], []


class GroupSide:
    """The members and topic ids of one cluster."""

    def __init__(self, topic_ids):
        self.topic_ids = topic_ids
        self._members, self._names, self._ids = {}, {"": ""}, {}
        # The members of the last generation of each classic group, the leader first: which one leads is the cluster's choice.
        self.generations = {}

    def member(self, place):
        return self._members.setdefault(place, Member())

    def name(self, member_id):
        """Returns a name for a member id that is the same on both clusters."""
        return member_id if member_id.startswith(CHOSEN) else self._names.get(member_id, "unknown")

    def learn(self, place, answer):
        """Updates the state of a member from a response."""
        if not answer or place is None:
            return
        member = self.member(place)
        if answer.get("MemberId"):
            member.id = answer["MemberId"]
            if member.id not in self._names:
                self._ids[place] = self._ids.get(place, 0) + 1
                self._names[member.id] = f"id {self._ids[place]} of {place}"
        if answer.get("ErrorCode") in LOST:
            self._members[place] = Member()
        if answer.get("ErrorCode") == 0:
            member.epoch = answer.get("GenerationId", answer.get("MemberEpoch", member.epoch))
            if answer.get("Assignment") and isinstance(answer["Assignment"], dict):
                member.owned = answer["Assignment"]["TopicPartitions"]
            member.tasks = answer.get("ActiveTasks") or member.tasks


class Request:
    """One request, the same for every cluster; `place` is the member that learns from the response."""

    def __init__(self, api, version, group, fields, place=None):
        self.api, self.version, self.group, self.fields, self.place = api, version, group, fields, place


class Join(Request):
    """A JoinGroup, which may wait until the members `others` have joined, too."""

    def __init__(self, version, group, fields, place, others, is_itself):
        super().__init__("JoinGroup", version, group, fields, place)
        self.others, self.is_itself = others, is_itself


class Requests:
    """Generates random requests, based on the results of earlier ones."""

    def __init__(self, seed):
        self._rng = random.Random(seed)
        self._count = 0
        self.classic = [self._new_group("classic") for _ in range(3)]
        self.consumer = [self._new_group("consumer") for _ in range(3)]
        # Groups that are in use, by kind.
        self.pools = {"classic": self.classic, "consumer": self.consumer}
        # Members of each classic group, and requests that must follow the last one.
        self._joined, self._next = {}, []

    def _new_group(self, kind):
        self._count += 1
        return f"{kind}-{self._count}"

    def retire(self, group):
        """Uses another group from now on."""
        self._next = [request for request in self._next if request.group != group]
        for kind, groups in self.pools.items():
            if group in groups:
                groups[groups.index(group)] = self._new_group(kind)

    def draw(self):
        if self._next:
            return self._next.pop(0)
        if self._rng.random() < 0.02:
            self.retire(self._rng.choice([group for groups in self.pools.values() for group in groups]))
        makers = self.makers()
        [maker] = self._rng.choices(list(makers), list(makers.values()))
        return maker()

    def makers(self):
        """The functions that draw a request, and how often each is used."""
        return {
            self._join: 10, self._sync: 4, self._heartbeat: 8, self._leave: 4, self._consumer_heartbeat: 34,
            self._commit: 12, self._fetch: 8, self._describe: 5, self._describe_consumer: 5, self._list: 3,
            self._delete: 3, self._delete_offsets: 4,
        }  # fmt: skip

    def _usually(self, usual, *others):
        return usual if self._rng.random() < 0.92 else self._rng.choice(others)

    def _group(self):
        return self._usually(self._rng.choice(self.classic + self.consumer), "", "stranger")

    def _places(self):
        """Topics with partitions, some of which do not exist."""
        places = {}
        for _ in range(self._rng.randrange(1, 4)):
            topic = self._usually(self._rng.choice(list(TOPICS)), "missing")
            places.setdefault(topic, set()).add(self._usually(self._rng.randrange(TOPICS.get(topic, 1)), 99))
        return {topic: sorted(indexes) for topic, indexes in places.items()}

    def _caller(self, group):
        """Returns a function that gives the id and epoch of a member, occasionally wrong ones."""
        place = group, self._rng.randrange(3)
        shift, wrong = self._usually(0, 1, -1), self._usually(None, "", f"{CHOSEN}-by-nobody")

        def find(side):
            member = side.member(place)
            return (member.id if wrong is None else wrong), member.epoch + shift

        return find

    def _join(self):
        group = self._usually(self._rng.choice(self.classic), "")
        joined = self._joined.setdefault(group, [])
        slot = self._rng.choice(joined) if joined and self._rng.random() < 0.4 else self._rng.randrange(3)
        return self._join_as(group, slot, [other for other in joined if other != slot])

    def _join_as(self, group, slot, others, must_succeed=False):
        place, version = (group, slot), self._rng.randrange(10)
        session = LONG_MS if must_succeed else self._usually(LONG_MS, 1, 99_999_999)
        # A protocol that the other members do not support is rejected.
        kind = self._usually("consumer", "connect", "") if others and not must_succeed else "consumer"
        names = ("range", "roundrobin")
        if others and not must_succeed:
            names = self._usually(names, ("sticky",), ())
        topics = self._rng.choice((["ledger"], ["ledger", "audit"]))
        protocols = [{"Name": name, "Metadata": subscription(*topics)} for name in names]
        wrong = None if must_succeed else self._usually(None, None, f"{CHOSEN}-by-nobody")

        def fields(side):
            member = side.member(place).id if wrong is None else wrong
            return {
                "GroupId": group, "SessionTimeoutMs": session, "RebalanceTimeoutMs": LONG_MS, "MemberId": member,
                "ProtocolType": kind, "Protocols": protocols,
            }  # fmt: skip

        return Join(version, group, fields, place, [(group, other) for other in others], wrong is None)

    def rejoin(self, place):
        """The request by which a member takes part in a rebalance that another one began."""
        protocols = [{"Name": name, "Metadata": subscription("ledger")} for name in ("range", "roundrobin")]
        fields = lambda side: {
            "GroupId": place[0], "SessionTimeoutMs": LONG_MS, "RebalanceTimeoutMs": LONG_MS,
            "MemberId": side.member(place).id, "ProtocolType": "consumer", "Protocols": protocols,
        }  # fmt: skip
        return Request("JoinGroup", 9, place[0], fields, place)

    def joined(self, request, answers):
        """Handles JoinGroup responses. Once all members have joined, queues their SyncGroup requests."""
        first = answers[request.place]
        if first and first["ErrorCode"] == MEMBER_ID_REQUIRED:
            # The group waits for the member to rejoin with its new id.
            self._next.append(self._join_as(*request.place, [slot for _, slot in request.others], must_succeed=True))
            return
        accepted = [slot for (_, slot), answer in answers.items() if answer and answer["ErrorCode"] == 0]
        members = self._joined.setdefault(request.group, [])
        members += [slot for slot in accepted if slot not in members]
        if len(accepted) == len(members):
            self._next += [self._sync_as(request.group, number) for number in range(len(accepted))]

    def _sync_as(self, group, number):
        """The SyncGroup of a member of the last generation; 0 is the leader."""

        def fields(side):
            members = [side.member(place) for place in side.generations[group]]
            assigned = [{"MemberId": member.id, "Assignment": b"part"} for member in members]
            return {
                "GroupId": group, "GenerationId": members[number].epoch, "MemberId": members[number].id,
                "ProtocolType": None, "ProtocolName": None, "Assignments": [] if number else assigned,
            }  # fmt: skip

        return Request("SyncGroup", self._rng.randrange(5), group, fields)

    def _sync(self):
        """Returns an invalid SyncGroup request, because a valid one could block."""
        group, slot = self._group(), self._rng.randrange(3)
        shift = self._rng.choice((1, -1, 7))

        def fields(side):
            member = side.member((group, slot))
            return {"GroupId": group, "GenerationId": member.epoch + shift, "MemberId": member.id}

        return Request("SyncGroup", self._rng.randrange(5), group, fields)

    def _heartbeat(self):
        group = self._group()
        caller = self._caller(group)

        def fields(side):
            member, epoch = caller(side)
            return {"GroupId": group, "GenerationId": epoch, "MemberId": member}

        return Request("Heartbeat", self._rng.randrange(5), group, fields)

    def _leave(self):
        group, slots = self._group(), self._rng.sample(range(3), self._usually(1, 2, 0))
        version = self._rng.randrange(6)

        def fields(side):
            ids = [side.member((group, slot)).id for slot in slots]
            return {"GroupId": group, "MemberId": ids[0] if ids else "", "Members": [{"MemberId": each} for each in ids]}

        return Request("LeaveGroup", version, group, fields, ("left", group, slots if version >= 3 else slots[:1]))

    def left(self, request):
        _, group, slots = request.place
        self._joined[group] = [slot for slot in self._joined.get(group, []) if slot not in slots]

    def _consumer_heartbeat(self):
        group = self._usually(self._rng.choice(self.consumer), "")
        slot, version = self._rng.randrange(3), self._rng.choice((0, 1, 1, 1))
        has_id = self._usually(True, False)
        if not has_id:
            # The order of the member ids decides who gets which partitions: this member is on its own.
            group = self._new_group("single")
        place = group, slot
        step = self._rng.choices(("go on", "join", "leave", "early", "late"), (70, 15, 8, 4, 3))[0]
        owns = self._usually(True, False)
        # With several topics in a group, the order of their ids decides who gets which partitions.
        group_choice = random.Random(group)
        topics = group_choice.choice((["ledger"], ["audit"], ["ledger", "missing"]))
        # While two assignors have the same number of votes, Apache Kafka starts a rebalance with some heartbeats.
        assignor = self._usually(None, group_choice.choice(("range", "uniform")), "unknown")
        pattern = self._usually(None, "(") if version else None
        timeout, resubscribes = self._usually(LONG_MS, -1, 0), self._rng.random() < 0.1

        def fields(side):
            member = side.member(place)
            first = step == "join" or member.epoch <= 0
            epoch = {"leave": -1, "early": member.epoch + 1, "late": member.epoch - 1}.get(step, 0 if first else member.epoch)
            owned = [] if epoch == 0 else member.owned if owns else None
            chosen = member.id or (f"{CHOSEN}-{group}-{slot}" if has_id else "")
            changes = epoch == 0 or resubscribes
            return {
                "GroupId": group, "MemberId": chosen, "MemberEpoch": epoch, "RebalanceTimeoutMs": timeout if epoch == 0 else -1,
                "SubscribedTopicNames": topics if changes else None, "SubscribedTopicRegex": pattern,
                "ServerAssignor": assignor, "TopicPartitions": owned,
            }  # fmt: skip

        return Request("ConsumerGroupHeartbeat", version, group, fields, place)

    def _topics(self, side, places, partition, key="Partitions"):
        missing = uuid.UUID(int=77)
        return [
            {"Name": topic, "TopicId": side.topic_ids.get(topic, missing), key: [partition(at) for at in indexes]}
            for topic, indexes in places.items()
        ]

    def _commit(self):
        group, places = self._group(), self._places()
        caller = self._caller(group) if self._rng.random() < 0.7 else lambda _: ("", -1)
        offset, metadata = self._usually(self._rng.randrange(1000), -5), self._usually("", None, "m" * 5000)
        partition = lambda at: {"PartitionIndex": at, "CommittedOffset": offset, "CommittedMetadata": metadata}

        def fields(side):
            member, epoch = caller(side)
            topics = self._topics(side, places, partition)
            return {"GroupId": group, "GenerationIdOrMemberEpoch": epoch, "MemberId": member, "Topics": topics}

        return Request("OffsetCommit", self._rng.randrange(2, 11), group, fields)

    def _fetch(self):
        group, places = self._group(), self._places()
        version, all_topics = self._rng.randrange(1, 11), self._rng.random() < 0.3
        caller = self._caller(group) if self._rng.random() < 0.5 else lambda _: (None, -1)

        def fields(side):
            member, epoch = caller(side)
            topics = None if all_topics and version >= 2 else self._topics(side, places, int, "PartitionIndexes")
            asked = {"GroupId": group, "MemberId": member, "MemberEpoch": epoch, "Topics": topics}
            return {"GroupId": group, "Topics": topics, "Groups": [asked]}

        return Request("OffsetFetch", version, group, fields)

    def _named(self, api, versions, field, *groups, first=0):
        names = list(dict.fromkeys(groups))
        return Request(api, first + self._rng.randrange(versions), names[0], lambda _: {field: names})

    def _describe(self):
        return self._named("DescribeGroups", 7, "Groups", self._group(), self._group())

    def _describe_consumer(self):
        return self._named("ConsumerGroupDescribe", 2, "GroupIds", self._group(), self._group())

    def _delete(self):
        return self._named("DeleteGroups", 3, "GroupsNames", self._group())

    def _list(self):
        states = self._rng.sample(("Stable", "Empty", "PreparingRebalance", "Dead", "odd"), self._rng.randrange(3))
        kinds = self._rng.sample(("classic", "consumer", "odd"), self._rng.randrange(2))
        fields = lambda _: {"StatesFilter": states, "TypesFilter": kinds}
        return Request("ListGroups", self._rng.randrange(6), "", fields)

    def _delete_offsets(self):
        group, places = self._group(), self._places()
        partition = lambda at: {"PartitionIndex": at}
        fields = lambda side: {"GroupId": group, "Topics": self._topics(side, places, partition)}
        return Request("OffsetDelete", 0, group, fields)
