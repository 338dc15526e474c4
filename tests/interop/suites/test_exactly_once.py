"""Exactly-once copies with Apache's transactional client: every record is copied once, whatever happens to the cluster."""

import json
import unittest

from cluster import Cluster
from kafka_tools import KafkaTools
from records import difference, lines
from versions import TOOLS
from waiting import until

COUNT = 2000


class ExactlyOnceSuite(unittest.TestCase):
    """Copiers read from one topic and write to another in transactions, some of which they abort at random."""

    def setUp(self):
        self.cluster = self.enterContext(Cluster("exactly-once"))

    def create(self, *topics):
        for topic in topics:
            self.cluster.admin("topic", "create", topic, "-p", 3, "-r", 3)

    def committed(self, topic):
        """The records that a consumer with `isolation.level=read_committed` gets."""
        return self.cluster.admin("consume", topic).stdout.splitlines()

    def copier(self, version, source, copy):
        tools = KafkaTools(version, self.cluster.home)
        words = ["--broker-list", self.cluster.bootstrap, "--input-topic", source, "--output-topic", copy]
        words += ["--input-partition", 0, "--consumer-group", copy, "--transactional-id", copy]
        words += ["--transaction-size", 20, "--transaction-timeout", 10000]
        words += ["--group-mode", "--use-group-metadata", "--enable-random-aborts"]
        return tools.start("kafka-transactional-copier", *words, out=self.cluster.home / f"{copy}.out")

    def check(self, version, inject_fault):
        source, copy = f"source-{version}", f"copy-{version}"
        self.create(source, copy)
        written = lines("exactly-once", version, COUNT)
        self.cluster.admin("produce", source, stdin=b"".join(line + b"\n" for line in written))
        with self.copier(version, source, copy) as copier:
            until("a part is copied", lambda: len(self.committed(copy)) >= COUNT // 10, 60)
            inject_fault(source, copy)
            copier.finish(120)
        self.assertEqual("", difference(written, self.committed(copy)))
        group = json.loads(self.cluster.admin("group", "describe", copy, "-o", "json").stdout)["items"][0]
        self.assertEqual([0, 0, 0], [row["lag"] for row in group["offsets"]])

    def test_copy_while_leaders_are_killed(self):
        def inject_fault(source, copy):
            for topic in (copy, source, copy):
                self.cluster.kr(*self.cluster.fault_command(topic)[1:])
                self.cluster.heal()

        for version in TOOLS:
            with self.subTest(version=version):
                self.check(version, inject_fault)

    def test_copy_continues_after_a_cluster_restart(self):
        def inject_fault(*_):
            self.cluster.down()
            self.cluster.up()

        self.check(TOOLS[0], inject_fault)
