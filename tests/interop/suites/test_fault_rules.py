"""Fault rules against the producers of Java, librdkafka and franz-go.

A fault after the append must give one duplicate without idempotence and none with it. A fault before it gives none.
"""

import subprocess
import unittest

from clients import Client
from cluster import Cluster
from versions import CLIENTS
from waiting import Background, until

ROUNDS = 3
# Actions, with the number of copies that a producer without idempotence writes.
FAULTS = {
    "--close after": 2,
    "--error REQUEST_TIMED_OUT": 2,
    "--error NOT_ENOUGH_REPLICAS_AFTER_APPEND": 2,
    "--close before": 1,
    "--error NOT_ENOUGH_REPLICAS": 1,
    "--error NOT_LEADER_OR_FOLLOWER": 1,
    "--delay 50ms": 1,
    "--throttle 50ms": 1,
}


class LostAcknowledgement(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("fault-rules", "--topic", "plain:1", "--topic", "idempotent:1"))

    def fault(self, *words):
        return self.cluster.kr_json("dev", "fault", *words, "--name", self.cluster.name)["items"][0]

    def write(self, writer, value):
        """Has the writer send a record, and waits for its acknowledgement."""
        writer.process.stdin.write(f"{value}\n".encode())
        writer.process.stdin.flush()
        until(f"{value} is acknowledged", lambda: writer.running() and value in writer.out.read_text().splitlines())

    def check(self, library):
        client = Client(library, CLIENTS[library][0])
        for mode in ("plain", "idempotent"):
            command = client.program("writer", self.cluster.bootstrap, mode, mode)
            expected = []
            with Background(command, self.cluster.home / f"{mode}.out", stdin=subprocess.PIPE) as writer:
                for number in range(ROUNDS):
                    for action, copies in FAULTS.items():
                        rule = self.fault("add", "--api", "Produce", "--topic", mode, "--once", *action.split())
                        value = f"{action} {number}"
                        self.write(writer, value)
                        self.assertEqual(1, self.fault("wait", rule["id"], "--timeout", "0")["hits"])
                        expected += [value] * (copies if mode == "plain" else 1)
                writer.process.stdin.close()
                writer.finish()
            self.assertEqual(expected, self.cluster.admin("consume", mode).stdout.decode().splitlines(), mode)

    def test_java(self):
        self.check("apache-kafka")

    def test_librdkafka(self):
        self.check("confluent-kafka")

    def test_franz_go(self):
        self.check("franz-go")
