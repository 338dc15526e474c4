"""Kafka Streams word count with the streams rebalance protocol (KIP-1071): scaling, faults and administration."""

import itertools
import json
import unittest
from collections import Counter

from apache_cluster import ApacheCluster
from cluster import Cluster
from kafka_tools import KafkaTools, java
from versions import TOOLS
from waiting import Background, run, until

PARTITIONS = 3
WORDS = ("tide", "moon", "salt", "gull", "kelp", "reef", "foam")
LINES = 200
# The protocol is in Kafka Streams from 4.2 on.
VERSION = TOOLS[0]


class StreamsGroupsSuite(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("streams-groups"))
        self.expected = Counter()

    def begin(self, application):
        """Creates the topics of an application."""
        self.source, self.counts, self.application = f"{application}-lines", f"{application}-counts", application
        self.cluster.admin("topic", "create", self.source, self.counts, "-p", PARTITIONS, "-r", 3)

    def instance(self, name, guarantee="at_least_once"):
        """Starts an instance of the application."""
        words = [self.cluster.bootstrap, self.application, self.source, self.counts, self.cluster.home / name, guarantee]
        command = [*java(VERSION, "-Xmx256M"), "WordCount", *words]
        return self.enterContext(Background(command, self.cluster.home / f"{self.application}-{name}.out"))

    def write(self):
        """Writes lines and adds their words to what is expected."""
        lines = []
        for number in range(LINES):
            words = [WORDS[(number * step) % len(WORDS)] for step in (1, 2, 3)]
            self.expected.update(words)
            lines.append(f"{number}:{' '.join(words)}\n")
        self.cluster.admin("produce", self.source, "-K", ":", stdin="".join(lines).encode())

    def counted(self):
        """The last count of each word that a consumer with `isolation.level=read_committed` gets."""
        rows = self.cluster.admin("consume", self.counts, "-J", check=False).stdout.splitlines()
        records = [json.loads(row) for row in rows]
        return Counter({record["key"]: int(record["value"]) for record in records})

    def wait_for_counts(self, *instances):
        running = lambda: all(instance.running() for instance in instances)
        until("all words are counted", lambda: running() and self.counted() == self.expected, 120, self.counted)

    def group(self):
        found = self.cluster.admin("group", "describe", self.application, "-o", "json", check=False)
        return json.loads(found.stdout)["items"][0] if found.returncode == 0 else None

    def wait_for_members(self, count):
        """Waits until the group is stable and each of its members has tasks."""

        def balanced():
            group = self.group()
            return (
                group
                and group["state"].lower() == "stable"
                and len(group["members"]) == count
                and all(member["partitions"] for member in group["members"])
            )

        until(f"{count} members share the tasks", balanced, 90, self.group)

    def test_scaled_from_one_to_three_instances_and_back(self):
        self.begin("scaled")
        first = self.instance("first")
        self.write()
        self.wait_for_counts(first)
        others = [self.instance(name) for name in ("second", "third")]
        self.wait_for_members(3)
        self.write()
        self.wait_for_counts(first, *others)
        for other in others:
            other.terminate()
        self.wait_for_members(1)
        self.write()
        self.wait_for_counts(first)

    def test_counts_are_exact_while_coordinators_are_killed_and_the_cluster_restarts(self):
        self.begin("exact")
        instances = [self.instance(name, "exactly_once_v2") for name in ("first", "second")]
        self.write()
        self.wait_for_counts(*instances)
        for topic in ("__consumer_offsets", self.source):
            self.cluster.kr(*self.cluster.fault_command(topic)[1:])
            self.write()
            self.wait_for_counts(*instances)
            self.cluster.heal()
        self.cluster.down()
        self.cluster.up()
        self.write()
        self.wait_for_counts(*instances)

    def test_administration_with_kr_and_apache_tools(self):
        self.begin("managed")
        instance = self.instance("first")
        self.write()
        self.wait_for_counts(instance)
        tools = self.enterContext(KafkaTools(VERSION, self.cluster.home))
        where = ("--bootstrap-server", self.cluster.bootstrap)
        theirs = lambda *words: tools.call("kafka-streams-groups", *where, *words).out
        ours = lambda *words: json.loads(self.cluster.admin("group", *words, "-o", "json").stdout)["items"]

        self.assertIn("managed", theirs("--list").split())
        self.assertIn("Stable", theirs("--describe", "--group", "managed", "--state"))
        self.assertIn("managed-words-repartition", theirs("--describe", "--group", "managed"))
        self.assertIn("1:[0,1,2]", theirs("--describe", "--group", "managed", "--members", "--verbose").replace(" ", ""))
        self.assertEqual(["streams"], [row["type"].lower() for row in ours("list") if row["group"] == "managed"])
        self.assertTrue(ours("topology", "managed"))
        offsets = lambda: [row for row in ours("describe", "managed")[0]["offsets"] if row["topic"] == self.source]
        until("there is no lag", lambda: [row["lag"] for row in offsets()] == [0] * PARTITIONS, 60, offsets)

        instance.terminate()
        self.cluster.admin("wait", "--for", "group=managed:empty")
        self.cluster.admin("group", "reset", "managed", "--to", "earliest", "-t", self.source, "--yes")
        self.assertEqual([0] * PARTITIONS, [row["committed"] for row in offsets()])
        words = ("group", "internal-topics", "delete", "managed")
        named = self.cluster.admin(*words, "--dry-run", "-o", "name").stdout.decode().split()
        self.assertEqual(["managed-counts-changelog", "managed-words-repartition"], sorted(named))
        self.cluster.admin(*words, "--yes")
        theirs("--delete", "--group", "managed")
        self.assertNotIn("managed", [row["group"] for row in ours("list")])


class InternalTopicsSuite(unittest.TestCase):
    """Twin applications on Apache Kafka lose the same topics under `kr` and under Kafka's tools."""

    def run_application(self, application, protocol, optimization):
        """Runs an application until it has counted. Its source topic is named like an internal topic."""
        source = f"{application}-input-changelog"
        self.cluster.admin("topic", "create", source, "-p", 1)
        self.cluster.admin("produce", source, "-K", ":", stdin=b"a:1\n")
        words = [self.cluster.bootstrap, application, source, self.cluster.home / application, protocol, optimization]
        run([*java(VERSION, "-Xmx256M"), "TableCount", *words])
        self.cluster.admin("wait", "--for", f"group={application}:empty", "--timeout", "90s")

    def topics(self, application):
        names = self.cluster.admin("topic", "list", "-o", "name").stdout.decode().split()
        return sorted(name.removeprefix(application) for name in names if name.startswith(application))

    def delete_with_kafkas_tool(self, application, protocol):
        where = ("--bootstrap-server", self.cluster.bootstrap)
        if protocol == "streams":
            words = ("kafka-streams-groups", "--delete", "--group", application, "--delete-all-internal-topics")
        else:
            words = ("kafka-streams-application-reset", "--application-id", application)
            words += ("--input-topics", f"{application}-input-changelog")
        self.cluster.tools.call(*words, *where)

    def test_only_internal_topics_are_deleted(self):
        self.cluster = self.enterContext(ApacheCluster("internal-topics", VERSION, nodes=(1,)))
        for protocol, optimization in itertools.product(("streams", "classic"), ("all", "none")):
            with self.subTest(protocol=protocol, optimization=optimization):
                twins = ours, theirs = [f"{twin}-{protocol}-{optimization}" for twin in ("ours", "theirs")]
                for application in twins:
                    self.run_application(application, protocol, optimization)
                    self.assertEqual(3 if optimization == "all" else 4, len(self.topics(application)))

                self.cluster.admin("group", "internal-topics", "delete", ours, "--yes")
                self.delete_with_kafkas_tool(theirs, protocol)

                left = lambda twins=twins: [self.topics(application) for application in twins]
                until("only the sources are left", lambda left=left: left() == [["-input-changelog"]] * 2, 30, left)
