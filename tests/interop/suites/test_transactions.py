"""Random transactional requests get the same answers from `kr dev` as from Apache Kafka.

KR_INTEROP_REQUESTS sets the number of requests (default 1000), and KR_INTEROP_SEED the random seed (default 1).
"""

import json
import os
import unittest

import tool_output
from apache_cluster import ApacheCluster
from batches import batch
from cluster import Cluster
from compared_broker import NOT_READY, ComparedBroker, error_codes, report, schemas, shown
from kafka_tools import KafkaTools
from txn_requests import GROUPS, TOPICS, Requests, Side
from versions import NEWEST
from waiting import until

COUNT = int(os.environ.get("KR_INTEROP_REQUESTS", "1000"))
SEED = int(os.environ.get("KR_INTEROP_SEED", "1"))


class Broker(ComparedBroker, Side):
    """Single-broker cluster."""

    def __init__(self, cluster, schemas):
        ComparedBroker.__init__(self, cluster, schemas, TOPICS)
        Side.__init__(self, self.topic_ids)
        self._load_coordinators()

    def _load_coordinators(self):
        """Waits until the coordinators are loaded and producer ids are available."""
        self.find_coordinators((0, GROUPS[0]), (1, "bank-1"))
        asks = [("DescribeTransactions", 0, {"TransactionalIds": [f"bank-{number}" for number in range(20)]})]
        asks += [("OffsetFetch", 8, {"Groups": [{"GroupId": group, "Topics": None}]}) for group in GROUPS]
        for ask in asks:
            until("the coordinators are loaded", lambda: not error_codes(self.ask(*ask)) & NOT_READY, 60)
        # The first producer id is 0, which also means that there is none.
        until("there are producer ids", lambda: error_codes(self.ask("InitProducerId", 4, {"TransactionalId": None})) == {0})

    def comparable(self, value, name=""):
        """A response without times, with producer ids and topic ids by their order, and lists sorted."""
        if isinstance(value, dict) and value.get("AbortedTransactions"):
            # Those above the last stable offset are of no use to the client.
            below = [one for one in value["AbortedTransactions"] if one["FirstOffset"] < value["LastStableOffset"]]
            value = value | {"AbortedTransactions": below or None}
        if isinstance(value, list) and value and name == "Responses" and "Partitions" in value[0]:
            # Apache Kafka may name a topic several times.
            value = [each | {"Partitions": [partition]} for each in value for partition in each["Partitions"]]
        if name == "ProducerId":
            return self.number(value)
        if name in ("Records", "AbortedTransactions") and not isinstance(value, dict):
            return len(value or "")  # null and nothing mean the same in a partition with an error
        return super().comparable(value, name)

    def settle(self, name):
        """Waits until a transaction that was ended has all its markers."""
        described = lambda: self.ask("DescribeTransactions", 0, {"TransactionalIds": [name]})["TransactionStates"][0]
        settled = lambda: not described()["TransactionState"].startswith("Prepare")
        until(f"transaction {name} at {self.address} has its markers", settled, 30, described)

    def learn(self, name, answer):
        """Remembers the producer that a transactional id was given."""
        if answer and answer.get("ProducerId", -1) >= 0:
            self.producers.setdefault(name, []).append((answer["ProducerId"], answer["ProducerEpoch"]))


class HangingSuite(unittest.TestCase):
    """Transactions that no coordinator knows, because writes of older clients are not verified."""

    def setUp(self):
        setting = ("--set", "transaction.partition.verification.enable=false")
        self.cluster = self.enterContext(Cluster("hanging", "-n", "1", *setting))
        self.tools = self.enterContext(KafkaTools(NEWEST, self.cluster.home))
        self.broker = Broker(self.cluster, schemas())
        self.addCleanup(self.broker.close)

    def begin(self, index):
        """Writes to a partition that was not added to the transaction; returns the producer."""
        name = f"old-{index}"
        producer = self.broker.ask("InitProducerId", 4, {"TransactionalId": name, "TransactionTimeoutMs": 60_000})
        records = batch(producer["ProducerId"], producer["ProducerEpoch"], 0, age=3600)
        topic = {"Name": "ledger", "PartitionData": [{"Index": index, "Records": records}]}
        written = self.broker.ask("Produce", 11, {"TransactionalId": name, "Acks": -1, "TimeoutMs": 5000, "TopicData": [topic]})
        self.assertEqual({0}, error_codes(written))
        return producer["ProducerId"]

    def theirs(self):
        words = ("--bootstrap-server", self.cluster.bootstrap, "find-hanging", "--topic", "ledger")
        rows = tool_output.rows(self.tools.call("kafka-transactions", *words).out, "Topic")
        return {(int(row["partition"]), int(row["producerid"])) for row in rows}

    def ours(self):
        rows = json.loads(self.cluster.admin("txn", "hung", "-o", "json").stdout)["items"]
        return {(row["partition"], row["producer_id"]) for row in rows}

    def test_hanging_transactions_are_found_and_aborted(self):
        hanging = {(index, self.begin(index)) for index in (0, 1)}
        self.assertEqual((hanging, hanging), (self.theirs(), self.ours()))
        self.cluster.admin("txn", "abort", "ledger-0", "--start-offset", 0, "--yes")
        left = {(index, producer) for index, producer in hanging if index == 1}
        self.assertEqual((left, left), (self.theirs(), self.ours()))
        abort = ("abort", "--topic", "ledger", "--partition", "1", "--start-offset", "0")
        self.tools.call("kafka-transactions", "--bootstrap-server", self.cluster.bootstrap, *abort)
        self.assertEqual((set(), set()), (self.theirs(), self.ours()))


class TransactionSuite(unittest.TestCase):
    def setUp(self):
        settings = ("--set", "transaction.state.log.num.partitions=4", "--set", "offsets.topic.num.partitions=4")
        self.cluster = self.enterContext(Cluster("transactions", "-n", "1", *settings))
        apache = self.enterContext(ApacheCluster("transactions", NEWEST, nodes=(1,)))
        self.sides = [Broker(cluster, schemas()) for cluster in (apache, self.cluster)]
        for side in self.sides:
            self.addCleanup(side.close)

    def test_random_requests_are_answered_as_by_apache_kafka(self):
        requests, differences, history = Requests(SEED), {}, {}
        for number in range(COUNT):
            api, version, name, fields = requests.draw()
            answers = [side.ask(api, version, fields(side)) for side in self.sides]
            theirs, ours = (side.comparable(answer) for side, answer in zip(self.sides, answers))
            past = history.setdefault(name, [])
            past.append(f"{api} {version} {shown(fields(self.sides[0]))}: {theirs}")
            if theirs != ours:
                kind = api, *(tuple(sorted(error_codes(answer))) for answer in (theirs, ours))
                differences.setdefault(kind, []).append(f"request {number}, kr dev: {ours}\n    " + "\n    ".join(past[-8:]))
                requests.retire(name)
            if api == "Produce" and error_codes(theirs) == {0}:
                requests.wrote(self.sides[0])
            for side, answer in zip(self.sides, answers):
                if api in ("InitProducerId", "EndTxn"):
                    side.learn(name, answer)
                for each in {name, *requests.ids} if api in ("InitProducerId", "EndTxn") else ():
                    side.settle(each)
        self.assertEqual(0, len(differences), report(differences))
