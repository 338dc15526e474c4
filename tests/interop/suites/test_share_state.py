"""The share coordinator of `kr dev` answers the same random requests like Apache Kafka's, and writes the same records.

KR_INTEROP_REQUESTS sets the number of requests (default 1000), and KR_INTEROP_SEED the random seed (default 1).
"""

import os
import random
import re
import unittest
import uuid

from apache_cluster import ApacheCluster
from cluster import Cluster
from compared_broker import NOT_READY, ComparedBroker, error_codes, report, schemas, shown
from kafka_tools import KafkaTools
from versions import NEWEST
from waiting import until

COUNT = int(os.environ.get("KR_INTEROP_REQUESTS", "1000"))
SEED = int(os.environ.get("KR_INTEROP_SEED", "1"))
TOPICS = {"ledger": 3}
GROUPS = ("tellers", "auditors")
# One partition, so that the records of both clusters are in the same order.
SETTINGS = {
    "share.coordinator.state.topic.num.partitions": 1,
    "share.coordinator.snapshot.update.records.per.snapshot": 5,
}
# Relative frequency of each API.
APIS = {
    "InitializeShareGroupState": 2, "ReadShareGroupState": 4, "WriteShareGroupState": 12, "DeleteShareGroupState": 1,
    "ReadShareGroupStateSummary": 4,
}  # fmt: skip


class Requests:
    """Draws requests about the state of share partitions."""

    def __init__(self, seed):
        self._rng = random.Random(seed)
        self._initialized = set()

    def _usually(self, usual, *others):
        return usual if self._rng.random() < 0.9 else self._rng.choice(others)

    def _partition(self):
        first = self._rng.randrange(60)
        batch = {
            "FirstOffset": first, "LastOffset": first + self._rng.randrange(10),
            "DeliveryState": self._rng.choice((0, 2, 4)), "DeliveryCount": self._rng.randrange(1, 4),
        }  # fmt: skip
        return {
            "Partition": self._usually(self._rng.randrange(3), 99, -1),
            "StateEpoch": self._usually(1, 0, 2, -1),
            "LeaderEpoch": self._usually(2, 1, 3, -1),
            "StartOffset": self._usually(-1, self._rng.randrange(60)),
            "DeliveryCompleteCount": self._rng.randrange(5),
            "StateBatches": [batch][: self._usually(1, 0)],
        }

    def draw(self):
        """API, version and the function that makes the fields."""
        [api] = self._rng.choices(list(APIS), list(APIS.values()))
        version = self._rng.randrange(2) if api in ("WriteShareGroupState", "ReadShareGroupStateSummary") else 0
        group, topic = self._usually(self._rng.choice(GROUPS), ""), self._usually("ledger", "missing")
        partitions = [self._partition()][: self._usually(1, 0)]
        if api == "InitializeShareGroupState" and partitions:
            place = group, partitions[0]["Partition"]
            if place in self._initialized:
                # A repetition without a start offset is ignored by `kr dev`.
                partitions[0]["StartOffset"] = 0
            self._initialized.add(place)

        def fields(side):
            topic_id = side.topic_ids.get(topic, uuid.UUID(int=77))
            return {"GroupId": group, "Topics": [{"TopicId": topic_id, "Partitions": partitions}]}

        return api, version, fields


class Broker(ComparedBroker):
    """Single-broker cluster."""

    def __init__(self, cluster, schemas):
        super().__init__(cluster, schemas, TOPICS)
        self.cluster = cluster
        # The key needs a topic id in base64. Any id works.
        self.find_coordinators((2, f"tellers:{'A' * 22}:0"))
        read = {"GroupId": "tellers", "Topics": [{"TopicId": self.topic_ids["ledger"], "Partitions": [{"Partition": 0}]}]}
        asked = lambda: self.ask("ReadShareGroupStateSummary", 1, read)
        until("the coordinator is loaded", lambda: not error_codes(asked()) & NOT_READY, 60, asked)

    def records(self, tools, file):
        """The records in a file, without ids and times."""
        output = tools.call("kafka-dump-log", "--share-group-state-decoder", "--files", file).out
        records = re.findall(r"key: (\{.*\}) payload: (.*)$", output, re.MULTILINE)
        plain = lambda text: re.sub(r'"topicId":"[^"]*"|"(create|write)Timestamp":\d+', "", text)
        return [(plain(key), plain(value)) for key, value in records]


class ShareStateSuite(unittest.TestCase):
    def setUp(self):
        settings = [word for name, value in SETTINGS.items() for word in ("--set", f"{name}={value}")]
        self.cluster = self.enterContext(Cluster("share-state", "-n", "1", *settings))
        apache = self.enterContext(ApacheCluster("share-state", NEWEST, nodes=(1,), settings=SETTINGS))
        self.tools = self.enterContext(KafkaTools(NEWEST, self.cluster.home))
        self.sides = [Broker(cluster, schemas()) for cluster in (apache, self.cluster)]
        for side in self.sides:
            self.addCleanup(side.close)

    def test_random_requests_are_answered_and_recorded_as_by_apache_kafka(self):
        requests, differences = Requests(SEED), {}
        for number in range(COUNT):
            api, version, fields = requests.draw()
            theirs, ours = (side.comparable(side.ask(api, version, fields(side))) for side in self.sides)
            if theirs != ours:
                kind = api, *(tuple(sorted(error_codes(answer))) for answer in (theirs, ours))
                words = f"request {number}: {shown(fields(self.sides[0]))}\n    {theirs}\n    {ours}"
                differences.setdefault(kind, []).append(words)
        self.assertEqual(0, len(differences), report(differences))
        logs = [next(home.rglob("__share_group_state-0/*0.log")) for home in (side.cluster.home for side in self.sides)]
        theirs, ours = (side.records(self.tools, log) for side, log in zip(self.sides, logs))
        self.assertGreater(len(theirs), COUNT // 5)
        self.assertEqual(theirs, ours)
