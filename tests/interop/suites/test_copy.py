"""`kr copy` moves a secured Apache Kafka 3.9.2 with ZooKeeper to a secured KRaft cluster of the newest release.

A Java consumer group reads a part of the records in the old cluster and the rest in the new one. Between clusters of the newest
release, Avro keys keep their partitions, and simultaneous runs write no duplicates, and nightly copies report only losses.
"""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from apache_cluster import ApacheCluster
from cluster import KR, Cluster
from secured_cluster import SecuredCluster
from serializers import HOME, SOURCES
from versions import NEWEST
from waiting import run, until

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


class Backup(unittest.TestCase):
    """The brokers are Apache Kafka's, and the registries those of `kr dev`. No run has the progress of another."""

    @classmethod
    def setUpClass(cls):
        settings = {"producer.id.expiration.check.interval.ms": 1000}
        clusters = [ApacheCluster(f"backup-{name}", NEWEST, nodes=(1,), settings=settings) for name in ("old", "new")]
        clusters[1].cluster_id = "S3ItSW50ZXJvcC1PdGhlcg"
        cls.old, cls.new = map(cls.enterClassContext, clusters)

    def kr(self, *words, **options):
        return run([KR, *words], env=self.new.env | {"XDG_STATE_HOME": tempfile.mkdtemp(dir=self.new.home)}, **options)

    def context(self, name, cluster):
        """Adds a context with an empty registry, and returns a function that writes keys and returns their partitions."""
        host = self.enterContext(Cluster(f"registry-{name}", "--schema-registry"))
        url = host.kr_json("dev", "env", "--name", host.name)["items"][0]["variables"]["SCHEMA_REGISTRY_URL"]
        self.kr("context", "add", name, "-b", cluster.bootstrap, "--schema-registry-url", url)
        program = [HOME / "python/bin/python", "-W", "ignore", SOURCES / "avro_keys.py", cluster.bootstrap, url]
        return lambda topic: json.loads(run([*program, topic, "600"]).stdout)

    def test_serializer_writes_each_key_to_its_old_partition_after_a_cut_over_and_a_restore(self):
        write, archive, topics = self.context("old", self.old), self.new.home / "backup.kra", ("users", "accounts")
        self.old.admin("topic", "create", "unrelated", *topics, "-p", "6", "-C", "cleanup.policy=compact")
        # This takes the first id, so an empty registry would give out other ones.
        write("unrelated")
        write_moved, write_restored = self.context("moved", self.new), self.context("restored", self.new)
        for _ in range(2):
            partitions = [write(topic) for topic in topics]
            self.kr("copy", *topics, "--from", "old", "--to", "moved", "--verify")
            self.kr("copy", *topics, "--from", "old", "--to-archive", archive, "--verify")
        self.assertEqual(set(partitions[0]), set(range(6)))
        self.assertEqual([write_moved(topic) for topic in topics], partitions)

        self.new.admin("topic", "delete", *topics, "--yes")
        self.kr("copy", "--from-archive", archive, "--to", "restored", "--verify")
        self.assertEqual([write_restored(topic) for topic in topics], partitions)
        stored = self.new.admin("consume", "users", "-f", "%p %k{hex}\\n").stdout.splitlines()
        self.assertEqual(len(set(stored)), 600)

    def test_simultaneous_runs_write_each_record_once_after_the_broker_has_forgotten_the_copy(self):
        copy = ("copy", "events", "--from", self.old.bootstrap, "--to", self.new.bootstrap)
        self.old.admin("topic", "create", "events", "-p", "1")
        self.old.admin("produce", "events", "-T", "-2d", stdin=b"old")
        self.kr(*copy)
        producers = ("topic", "producers", "events", "-o", "json")
        until("the producer has expired", lambda: not json.loads(self.new.admin(*producers).stdout)["items"])
        self.old.admin("produce", "events", "-z", "lz4", stdin="\n".join(map(str, range(30_000))).encode())
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda rate: self.kr(*copy, "--rate", rate, check=False), ("9000", "9000", "13000")))
        self.kr(*copy, "--verify")
        self.assertEqual(self.new.admin("consume", "events").stdout, self.old.admin("consume", "events").stdout)


@unittest.skipUnless(shutil.which("cargo"), "the test of the nights is one of the workspace")
class Nights(unittest.TestCase):
    """Runs the test of the nights between two nodes of Apache Kafka, with the program that cargo builds."""

    def test_night_exits_with_3_exactly_if_something_is_lost(self):
        settings = {
            "log.retention.check.interval.ms": 200,
            "log.initial.task.delay.ms": 0,
            "log.cleaner.backoff.ms": 100,
            "group.initial.rebalance.delay.ms": 0,
        }
        clusters = [ApacheCluster(f"nights-{name}", NEWEST, nodes=(1,), settings=settings) for name in ("old", "new")]
        clusters[1].cluster_id = "S3ItSW50ZXJvcC1PdGhlcg"
        brokers = ",".join(self.enterContext(cluster).bootstrap for cluster in clusters)

        test = ["cargo", "test", "--workspace", "--locked", "--test", "dev", "copy::nights::night_exits"]
        variables = os.environ | {"KR_TEST_BROKERS": brokers, "KR_TEST_NIGHTS": "24", "KR_TEST_CASES": "all"}
        done = subprocess.run(test, cwd=Path(__file__).parent, env=variables, capture_output=True, text=True, check=False)
        self.assertIn("1 passed", done.stdout, done.stdout + done.stderr)
