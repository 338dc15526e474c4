"""The answers of `kr` about a quorum of five Apache Kafka nodes, as one after the other dies."""

import json
import unittest

import tool_output
from apache_cluster import KR, ApacheCluster
from versions import NEWEST, ZOOKEEPER
from waiting import run, until

VOTERS = (1, 2, 3, 4, 5)
STATUS = ("describe", "--status")


class QuorumSuite(unittest.TestCase):
    def status(self):
        done = self.cluster.admin("quorum", "status", "-o", "json", "--timeout", "5s", check=False)
        return json.loads(done.stdout)["items"][0] if done.returncode == 0 else None

    def kafka_tool(self):
        done = self.cluster.tools.call("kafka-metadata-quorum", "--bootstrap-server", self.servers(), *STATUS)
        return tool_output.quorum(done.out)

    def script(self):
        done = run([KR, "kafka-metadata-quorum", "--bootstrap-server", self.servers(), *STATUS], env=self.cluster.env)
        return tool_output.quorum(done.stdout.decode())

    def servers(self):
        addresses = self.cluster.bootstrap.split(",")
        return ",".join(address for node, address in zip(VOTERS, addresses, strict=True) if node not in self.dead)

    def kill(self, node):
        self.cluster.kill(node)
        self.dead.append(node)

    def kill_active_controller(self):
        self.kill(self.status()["leader"])
        until("another controller is active", lambda: (now := self.status()) and now["leader"] not in self.dead)

    def assert_agrees_with_kafka(self):
        """The log grows twice a second, so the lag of a dead voter lies between two answers of Kafka's tool."""
        until("the running voters have fetched", lambda: self.status()["unknown_lag_voters"] == sorted(self.dead))
        before, ours, after = self.kafka_tool(), self.script(), self.kafka_tool()

        self.assertEqual(list(before), list(ours))
        for field in ("ClusterId", "LeaderId", "LeaderEpoch", "CurrentVoters"):
            # The script follows Kafka 4.4, which leaves out an unknown directory.
            self.assertEqual(before[field].replace(' "directoryId": null,', ""), ours[field], field)
        if not self.dead:
            until("the lag is 0", lambda: self.status()["max_voter_lag"] == 0 and self.script()["MaxFollowerLag"] == "0")
            return

        self.assertLessEqual(int(before["MaxFollowerLag"]), int(ours["MaxFollowerLag"]))
        self.assertLessEqual(int(ours["MaxFollowerLag"]), int(after["MaxFollowerLag"]))
        self.assertEqual(before["MaxFollowerLagTimeMs"], ours["MaxFollowerLagTimeMs"])
        self.assertIsNone(self.status()["max_voter_lag"])

    def assert_elections_are_decoded(self):
        status = self.status()
        records = map(json.loads, self.cluster.admin("decode", "__cluster_metadata", "-J").stdout.splitlines())
        elections = [record["value"] for record in records if record["type"] == "LeaderChange"]

        self.assertGreaterEqual(len(elections), 3)
        self.assertEqual((status["leader"], status["leader_epoch"]), (elections[-1]["leader_id"], elections[-1]["leader_epoch"]))
        self.assertEqual(set(VOTERS) - set(self.dead), set(elections[-1]["granting_voters"]))

    def assert_lost_quorum_is_named(self):
        diagnosis = f"the quorum is lost: controllers {','.join(map(str, sorted(self.dead)))} do not answer"
        for words in (("topic", "create", "more"), ("topic", "delete", "orders", "--yes"), ("produce", "orders")):
            done = self.cluster.admin(*words, "--timeout", "12s", stdin=b"a\n", check=False)

            self.assertNotEqual(0, done.returncode, words)
            self.assertIn(f"hint: {diagnosis}", done.stderr.decode(), words)
            self.assertNotIn("--address-map", done.stderr.decode(), words)

    def lose_voters(self, version):
        self.cluster = self.enterContext(ApacheCluster("quorum", version, nodes=VOTERS))
        self.dead = []
        self.cluster.admin("topic", "create", "orders", "--partitions", "5")

        self.assert_agrees_with_kafka()
        for _ in range(2):
            self.kill_active_controller()
            self.assert_agrees_with_kafka()
        self.assert_elections_are_decoded()

        self.kill(self.status()["leader"])
        self.assert_lost_quorum_is_named()

    def test_newest_release(self):
        self.lose_voters(NEWEST)

    def test_release_3(self):
        self.lose_voters(ZOOKEEPER)
