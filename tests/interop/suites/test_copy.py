"""`kr copy` moves a secured Apache Kafka 3.9.2 with ZooKeeper to a secured KRaft cluster of the newest release.

A Java consumer group reads a part of the records in the old cluster and the rest in the new one.
"""

import json
import unittest

from apache_cluster import ApacheCluster
from secured_cluster import SecuredCluster
from versions import NEWEST
from waiting import run

TOPIC, GROUP, PARTITIONS = "orders", "billing", 3


class Move(unittest.TestCase):
    def setUp(self):
        self.old = self.enterContext(SecuredCluster("copy-old"))
        self.new = self.enterContext(ApacheCluster("copy-new", NEWEST, secure=True, nodes=(1,)))
        self.written = []

    def kr(self, *words, **options):
        return run([self.new.command()[0], *words], env=self.new.env, **options)

    def produce(self, count, *options):
        """Writes numbered lines with keys."""
        lines = [f"order-{len(self.written) + index}" for index in range(count)]
        self.written += lines
        path = self.old.home / "input.txt"
        path.write_text("".join(f"{line}:{line}\n" for line in lines))
        self.old.admin("produce", TOPIC, path, "-K", ":", *options)

    def consume(self, cluster, *options):
        """Returns the values that Kafka's console consumer reads as a member of the group."""
        flag = "--consumer.config" if cluster is self.old else "--command-config"
        properties = cluster.home / "admin.properties"
        servers = properties.read_text().splitlines()[0].partition("=")[2]
        connect = ("--bootstrap-server", servers, flag, properties, "--topic", TOPIC, "--group", GROUP)
        read = ("--isolation-level", "read_committed", "--from-beginning", *options)
        return cluster.tools.run("kafka-console-consumer", *connect, *read).stdout.decode().split()

    def copy(self, *options):
        done = self.kr("copy", "--regex", ".*", "--from", "old", "--to", "new", "-o", "json", *options)
        return json.loads(done.stdout)["items"][0], done.stderr.decode()

    def test_java_group_continues_without_a_gap_or_a_repeat(self):
        for name, cluster in (("old", self.old), ("new", self.new)):
            self.kr("context", "import", "java", cluster.home / "admin.properties", "--name", name)
        configs = ("-C", "retention.ms=-1", "-C", "message.downconversion.enable=false")
        self.old.admin("topic", "create", TOPIC, "-p", str(PARTITIONS), *configs)
        self.produce(300)
        self.old.admin("topic", "trim", TOPIC, "--to", "end", "--yes")
        trimmed = len(self.written)
        self.old.admin("acl", "add", "--allow", "admin", "--op", "all", "--transactional-id", "shop", "--yes")
        for codec in ("none", "zstd", "gzip", "snappy", "lz4"):
            self.produce(200, "-z", codec, "--transactional-id", "shop")
        before = self.consume(self.old, "--max-messages", "450")

        first, messages = self.copy()
        self.assertIn("does not get message.downconversion.enable", messages)
        self.assertTrue(first["created"])

        self.produce(500)
        before += self.consume(self.old, "--max-messages", "333")
        second, _ = self.copy("--verify")
        self.assertEqual((first["records"] + second["records"], second["verified"]), (1500, 1500))

        after = self.consume(self.new, "--timeout-ms", "20000")
        self.assertEqual(len(before), 783)
        self.assertEqual(sorted(before + after), sorted(self.written[trimmed:]))
