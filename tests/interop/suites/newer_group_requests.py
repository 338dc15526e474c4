"""Random requests about share groups, streams groups, and static members of consumer groups."""

import random

from group_requests import CHOSEN, LONG_MS, Request, Requests

# Epochs with which a member leaves; a static member that comes back uses the second one.
LEAVES, LEAVES_TEMPORARILY = -1, -2


class NewerRequests(Requests):
    """Draws requests of the protocols that came with Kafka 4."""

    def __init__(self, seed):
        super().__init__(seed)
        self.pools = {kind: [self._new_group(kind) for _ in range(3)] for kind in ("static", "share", "streams")}
        # Number of restarts of each static member.
        self._restarts = {}

    def makers(self):
        return {
            self._static_heartbeat: 25, self._share_heartbeat: 25, self._streams_heartbeat: 25, self._commit: 4,
            self._describe_consumer: 3, self._describe_share: 4, self._describe_streams: 4, self._list: 2, self._delete: 2,
            self._delete_offsets: 2, self._share_offsets: 3, self._alter_share_offsets: 2, self._delete_share_offsets: 1,
        }  # fmt: skip

    def _group(self):
        return self._usually(self._rng.choice([group for pool in self.pools.values() for group in pool]), "stranger")

    def _step(self, *leaving):
        """Returns a function that maps the member's current epoch to the epoch of its next heartbeat."""
        step = self._rng.choices(("go on", "join", "leave", "early", "late"), (72, 14, 8, 3, 3))[0]
        leaves = self._rng.choice(leaving)
        by_step = {"join": lambda _: 0, "leave": lambda _: leaves, "early": lambda own: own + 1, "late": lambda own: own - 1}
        return lambda own: by_step.get(step, lambda own: own)(own) if own > 0 else 0

    def _static_heartbeat(self):
        group, slot = self._rng.choice(self.pools["static"]), self._rng.randrange(3)
        place, next_epoch = (group, slot), self._step(LEAVES, LEAVES_TEMPORARILY)
        if self._rng.random() < 0.1:
            self._restarts[place] = self._restarts.get(place, 0) + 1
        member_id = f"{CHOSEN}-{group}-{slot}-{self._restarts.get(place, 0)}"
        topic = random.Random(group).choice(("ledger", "audit"))
        owns = self._usually(True, False)

        def fields(side):
            member = side.member(place)
            epoch = next_epoch(member.epoch if member.id == member_id else 0)
            joins = epoch == 0
            return {
                "GroupId": group, "MemberId": member_id, "InstanceId": f"instance-{slot}", "MemberEpoch": epoch,
                "RebalanceTimeoutMs": LONG_MS if joins else -1, "SubscribedTopicNames": [topic] if joins else None,
                "TopicPartitions": [] if joins else member.owned if owns else None,
            }  # fmt: skip

        return Request("ConsumerGroupHeartbeat", 1, group, fields, place)

    def _share_heartbeat(self):
        group, slot = self._rng.choice(self.pools["share"]), self._rng.randrange(3)
        place, next_epoch = (group, slot), self._step(LEAVES)
        topics = self._usually(["ledger"], ["ledger", "audit"], ["missing"], [])
        resubscribes, wrong = self._rng.random() < 0.1, self._usually(None, "", f"{CHOSEN}-by-nobody")

        def fields(side):
            epoch = next_epoch(side.member(place).epoch)
            own = f"{CHOSEN}-{group}-{slot}"
            return {
                "GroupId": group, "MemberId": own if epoch == 0 or wrong is None else wrong, "MemberEpoch": epoch,
                "SubscribedTopicNames": topics if epoch == 0 or resubscribes else None,
            }  # fmt: skip

        return Request("ShareGroupHeartbeat", 1, group, fields, place)

    def _streams_heartbeat(self):
        group, slot = self._rng.choice(self.pools["streams"]), self._rng.randrange(3)
        place, next_epoch = (group, slot), self._step(LEAVES)
        sources = self._usually(["ledger"], ["missing"], [])
        topology = {"Epoch": self._usually(0, 1), "Subtopologies": [{"SubtopologyId": "0", "SourceTopics": sources}]}
        wrong = self._usually(None, f"{CHOSEN}-by-nobody")

        def fields(side):
            member = side.member(place)
            epoch = next_epoch(member.epoch)
            joins = epoch == 0
            return {
                "GroupId": group, "MemberId": f"{CHOSEN}-{group}-{slot}" if joins else wrong or member.id, "MemberEpoch": epoch,
                "RebalanceTimeoutMs": LONG_MS if joins else -1, "Topology": topology if joins else None,
                "ActiveTasks": [] if joins else member.tasks, "StandbyTasks": [], "WarmupTasks": [],
                "ProcessId": f"process-{slot}" if joins else None, "ClientTags": [] if joins else None,
            }  # fmt: skip

        return Request("StreamsGroupHeartbeat", self._rng.randrange(2), group, fields, place)

    def _describe_share(self):
        return self._named("ShareGroupDescribe", 1, "GroupIds", self._group(), self._rng.choice(self.pools["share"]), first=1)

    def _describe_streams(self):
        return self._named("StreamsGroupDescribe", 1, "GroupIds", self._group(), self._rng.choice(self.pools["streams"]))

    def _share_offsets(self):
        group, places = self._usually(self._rng.choice(self.pools["share"]), self._group()), self._places()
        topics = None if self._rng.random() < 0.3 else [{"TopicName": name, "Partitions": at} for name, at in places.items()]
        asked = {"Groups": [{"GroupId": group, "Topics": topics}]}
        return Request("DescribeShareGroupOffsets", self._rng.randrange(2), group, lambda _: asked)

    def _alter_share_offsets(self):
        group, places = self._usually(self._rng.choice(self.pools["share"]), self._group()), self._places()
        partition = lambda at: {"PartitionIndex": at, "StartOffset": 0}
        # Always include partition 0. If only missing partitions are named, Apache Kafka later starts the topic at its
        # first record.
        places = {name: sorted({0, *indexes}) for name, indexes in places.items()}
        topics = [{"TopicName": name, "Partitions": [partition(at) for at in indexes]} for name, indexes in places.items()]
        return Request("AlterShareGroupOffsets", 0, group, lambda _: {"GroupId": group, "Topics": topics})

    def _delete_share_offsets(self):
        group = self._usually(self._rng.choice(self.pools["share"]), self._group())
        topics = [{"TopicName": name} for name in self._places()]
        return Request("DeleteShareGroupOffsets", 0, group, lambda _: {"GroupId": group, "Topics": topics})
