"""A compacted topic: consumers read the newest record of each key, and Apache Kafka reads and recovers the files."""

import pathlib
import re
import shutil
import subprocess
import unittest

from apache_cluster import free_ports
from cluster import Cluster
from kafka_tools import KafkaTools, java
from test_files import COMPLAINT, READERS
from test_kcat import Kcat
from versions import NEWEST
from waiting import run, until

KEYS = 50
# Compaction leaves gaps in the offsets, which kafka-dump-log warns about.
GAPS = re.compile(r"^Non-consecutive offsets in .*\n(?: +-?\d+ is followed by \d+\n?)+", re.MULTILINE)


class CompactionSuite(unittest.TestCase):
    def setUp(self):
        quick = ("log.cleaner.backoff.ms=200", "log.roll.ms=500", "log.cleaner.min.cleanable.ratio=0.01")
        settings = [word for setting in quick for word in ("--set", setting)]
        self.cluster = self.enterContext(Cluster("compaction", "-n", "1", *settings))
        self.kcat = Kcat(self.cluster)

    def write(self, round):
        """A new value for each key, in every codec; some keys are deleted."""
        codec = ("none", "gzip", "snappy", "lz4", "zstd")[round % 5]
        lines = b"".join(b"key-%d\tvalue-%d\n" % (key, round) for key in range(KEYS))
        self.kcat.run("-P", "-t", "settings", "-K", "\t", "-z", codec, stdin=lines)
        # With -Z an empty value is null.
        self.kcat.run("-P", "-t", "settings", "-K", "\t", "-Z", "-z", codec, stdin=b"key-%d\t\n" % (KEYS + round))

    def read(self, bootstrap):
        """Offset, key and value of each record."""
        words = ["-C", "-t", "settings", "-f", "%o %k %s\n", "-e", "-q"]
        return run(["kcat", "-b", bootstrap, *words]).stdout.splitlines()

    def test_newest_values_are_kept_and_apache_kafka_recovers_the_files(self):
        config = ("-C", "cleanup.policy=compact")
        self.cluster.kr("topic", "create", "settings", "-p", 1, "-r", 1, *config, "-b", self.cluster.bootstrap)
        rounds = 0
        compacted = lambda: rounds > 6 and len(self.read(self.cluster.bootstrap)) <= 3 * (KEYS + rounds)

        def write_round():
            nonlocal rounds
            self.write(rounds)
            rounds += 1
            return compacted()

        until("the topic is compacted", write_round, 60)
        newest = {key: value for _, key, value in (line.split(b" ", 2) for line in self.read(self.cluster.bootstrap))}
        self.assertEqual({b"value-%d" % (rounds - 1)}, {newest[b"key-%d" % key] for key in range(KEYS)})
        [node] = self.cluster.node_dirs()
        records = self.read(self.cluster.bootstrap)
        self.cluster.down()
        self.assertRegex((node / "cleaner-offset-checkpoint").read_text(), r"(?m)^settings 0 \d+$")
        self.dump(sorted((node / "settings-0").glob("*.log")))
        self.assertEqual(records, self.recovered_by_apache_kafka(node))

    def dump(self, files):
        """Checks that each version of kafka-dump-log reports no problem except the gaps."""
        for version in READERS:
            with self.subTest(version), KafkaTools(version, self.cluster.home) as tools:
                done = tools.call("kafka-dump-log", "--files", ",".join(map(str, files)), "--deep-iteration")
                output = GAPS.sub("", done.out + done.err)
                lines = [line for line in output.splitlines() if not line.startswith("|")]
                self.assertEqual([], [line for line in lines if COMPLAINT.search(line)][:10])

    def recovered_by_apache_kafka(self, node):
        """Starts an Apache Kafka broker on the files as if after a crash, and returns the records that it serves."""
        home = self.cluster.home / "apache"
        shutil.copytree(node, home)
        (home / ".kafka_cleanshutdown").unlink()
        (home / "recovery-point-offset-checkpoint").unlink()
        plain, controller = free_ports(2)
        properties = pathlib.Path(f"{home}.properties")
        properties.write_text(
            f"log.dirs={home}\nprocess.roles=broker,controller\nnode.id=1\n"
            f"listeners=PLAINTEXT://localhost:{plain},CONTROLLER://localhost:{controller}\n"
            f"controller.quorum.voters=1@localhost:{controller}\ncontroller.listener.names=CONTROLLER\n"
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT\n"
            "log.cleaner.enable=false\n"
        )
        log = pathlib.Path(f"{home}.log")
        with open(log, "wb") as out:
            command = [*java(NEWEST, "-Xmx512M", "-Dkr.level=INFO"), "kafka.Kafka", properties]
            broker = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out)
        self.addCleanup(broker.wait)
        self.addCleanup(broker.kill)
        output = lambda: log.read_text(errors="replace")
        until("Apache Kafka has started", lambda: "Kafka Server started" in output(), 120, output)
        self.assertRegex(output(), r"Recovering unflushed segment|Reloading from producer snapshot|Loading producer state")
        self.assertNotRegex(output(), r"(?i)corrupt|truncating .* settings-0")
        records = lambda: self.read(f"localhost:{plain}")
        until("the partition has a leader", records, 60, output)
        return records()
