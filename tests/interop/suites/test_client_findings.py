"""`kr dev clients` reports each mistake of a client, and nothing for default settings in ordinary use."""

import unittest

from clients import Client
from cluster import Cluster
from versions import CLIENTS
from waiting import run

# Client ids of the mistakes that both programs make. Each is also the id of its finding.
MISTAKES = ["commit-per-record", "metadata-flood", "no-acks", "no-idempotence", "repeated-error"]


class Findings(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("client-findings"))
        self.cluster.admin("topic", "create", "filled", "out", "trickle", "-p", 6, "-r", 3)
        self.cluster.admin("topic", "create", "small", "-C", "max.message.bytes=1000")
        self.cluster.admin("produce", "filled", stdin="".join(f"{number}\n" for number in range(200)).encode())

    def clients_after(self, library, mode):
        """Runs the applications to their end, and returns the clients that the cluster lists afterwards."""
        run(Client(library, CLIENTS[library][0]).program("findings", self.cluster.bootstrap, mode), seconds=300)
        return self.cluster.kr_json("dev", "clients", "--name", self.cluster.name)["items"]

    def findings(self, library):
        clients = self.clients_after(library, "mistakes")
        found = {client["client_id"]: [finding["id"] for finding in client["findings"]] for client in clients}
        return {client: ids for client, ids in found.items() if ids}

    def assert_no_findings(self, library, software, *more_apis):
        clients = self.clients_after(library, "ordinary")
        self.assertEqual([], [(client["client_id"], client["findings"]) for client in clients if client["findings"]])
        self.assertEqual({software}, {client["software_name"] for client in clients})
        # Retries count too.
        self.assertGreaterEqual(sum(client["produced_records"] for client in clients), 2110)
        apis = {api for client in clients for api in client["requests"]}
        self.assertLessEqual({"OffsetCommit", "TxnOffsetCommit", "JoinGroup", "LeaveGroup", "EndTxn", *more_apis}, apis)

    def test_mistakes_with_java(self):
        expected = {name: [name] for name in MISTAKES} | {
            "producer-*": ["producer-per-record"],
            "commit-per-record/whole-poll": ["commit-per-record"],
            "rebalance-loop/classic": ["rebalance-loop"],
            "rebalance-loop/consumer": ["rebalance-loop"],
        }
        self.assertEqual(expected, self.findings("apache-kafka"))

    def test_mistakes_with_franz_go(self):
        expected = {name: [name] for name in [*MISTAKES, "producer-per-record", "rebalance-loop"]}
        self.assertEqual(expected, self.findings("franz-go"))

    def test_defaults_of_java(self):
        self.assert_no_findings("apache-kafka", "apache-kafka-java", "ConsumerGroupHeartbeat")

    def test_defaults_of_franz_go(self):
        self.assert_no_findings("franz-go", "kgo")
