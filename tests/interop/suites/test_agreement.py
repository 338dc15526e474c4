"""`kr` and Apache's tools report the same lag, configs and ISR counts during changes and broker failures.

All calls of the tools go through one JVM for each cluster.
"""

import json
import re
import unittest

import tool_output
from admin import AdminSuite
from apache_cluster import ApacheCluster
from cluster import Cluster
from versions import NEWEST
from waiting import until

# The broker that fails. Both clusters keep their quorum without it.
VICTIM = 3


class AgreementTests(AdminSuite):
    """Tests of a cluster; each starts from topics and groups of its own."""

    test_zz_every_command_was_run = None

    def their_lag(self, group, topic):
        """Committed offset and lag by partition. The tool also counts records that retention has deleted."""
        starts = tool_output.offsets(self.tool("kafka-get-offsets", f"--topic {topic} --time earliest"))
        found = tool_output.group_offsets(self.tool("kafka-consumer-groups", f"--describe --group {group}"))
        unread = lambda place, end, lag: None if lag is None else min(lag, end - starts[place])
        return {place: (offset, unread(place, end, lag)) for place, (offset, end, lag) in found.items()}

    def our_lag(self, group):
        rows = self.item("group", "describe", group)["offsets"]
        return {(row["topic"], row["partition"]): (row["committed"], row["lag"]) for row in rows}

    def same_lag(self, group, topic, total):
        """Compares the lag of each partition and checks the total. `total` is None if the lag must be unknown."""
        agreed = self.agree(lambda: self.their_lag(group, topic), lambda: self.our_lag(group))
        document = lambda *words: json.loads(self.kr(*words, "-o", "json", check=False).stdout)
        for verb in ("lag", "describe"):
            self.assertEqual(total, document("group", verb, group)["items"][0]["lag"], verb)
        self.assertEqual(total, document("explain", "--group", group, "--interval", "1ms")["summary"]["group"]["lag"])
        if total is not None:
            self.assertEqual(total, sum(lag for _, lag in agreed.values()))
        below = f"lag={group}<{(total or 0) + 1}"
        # The interval equals the timeout, so `kr` checks only once.
        waited = self.kr("wait", "--for", below, "--timeout", "5s", "--interval", "5s", check=False)
        self.assertEqual(3 if total is None else 0, waited.returncode, waited.stdout.decode())

    def test_lag_after_writes_new_partitions_and_deleted_records(self):
        self.create("read", 2, 3)
        for partition, count in ((0, 10), (1, 20)):
            self.fill("read", range(count), "-p", partition)
        self.kr("group", "create", "readers", "-t", "read", "--to", "earliest")
        self.same_lag("readers", "read", 30)
        self.kr("topic", "trim", "read", "-p", 1, "--to", 15, "--yes")
        self.same_lag("readers", "read", 15)
        self.kr("group", "reset", "readers", "-t", "read", "--to", "latest", "--yes")
        self.same_lag("readers", "read", 0)
        self.kr("topic", "add-partitions", "read", 3)
        self.settle("read")
        self.same_lag("readers", "read", 0)
        self.fill("read", range(1000), "-p", 2)
        self.same_lag("readers", "read", None)

    def their_configs(self, topic):
        return tool_output.configs(self.tool("kafka-configs", f"--describe --entity-type topics --entity-name {topic}"))

    def change(self, *words):
        """Applies a config change, checks that the dry run predicted the new value, and returns the value."""
        value = lambda *more: [row["after"] for row in self.items(*words, *more)]
        announced = value("--dry-run")
        self.assertEqual(announced, value("--yes"), words)
        return announced[0]

    def test_configs_match_the_dry_run(self):
        self.create("kept", 1, 3)
        in_force = "log.cleanup.policy=compact"
        self.kr("broker", "config", "set", "--default", in_force, "--yes")
        steps = (
            (("set", "cleanup.policy=delete"), "delete"),
            (("append", "cleanup.policy=compact"), "delete,compact"),
            (("subtract", "cleanup.policy=delete"), "compact"),
            (("set", "retention.ms=1000"), "1000"),
            (("unset", "retention.ms"), None),
        )
        try:
            for command in (("topic", "config"), ("config",)):
                name = "kept" if command == ("topic", "config") else "topic/kept"
                for (verb, edit), value in steps:
                    with self.subTest(command=command, edit=edit):
                        announced = self.change(*command, verb, name, edit)
                        if value is not None:
                            self.assertEqual(value, announced)
                        key = edit.partition("=")[0]
                        self.agree(lambda: self.their_configs("kept").get(key), lambda: value)
                self.kr("topic", "config", "unset", "kept", "cleanup.policy", "--yes")
        finally:
            self.kr("broker", "config", "unset", "--default", "log.cleanup.policy", "--yes")

    def their_unhealthy(self, kind):
        """Returns the partitions that kafka-topics lists for a filter such as `under-replicated`."""
        listed = self.tool("kafka-topics", f"--describe --{kind}-partitions")
        return {(topic, int(number)) for topic, number in re.findall(r"Topic: (\S+)\s+Partition: (\d+)", listed)}

    def our_unhealthy(self, kind):
        done = self.cluster.admin("partition", "list", "--include-internal", f"--{kind}", "-o", "name", check=False)
        names = (line.rpartition("-") for line in done.stdout.decode().split())
        return {(topic, int(number)) for topic, _, number in names}

    def same_unhealthy(self, wanted):
        """Compares under-replicated and below-min-ISR partitions; `wanted` has the counts for the topic `isr`."""
        for kind, count in wanted.items():
            of_topic = lambda found: sum(topic == "isr" for topic, _ in found)
            fits = lambda found: of_topic(found) == count
            self.agree(lambda: self.their_unhealthy(kind), lambda: self.our_unhealthy(kind), fits=fits, seconds=30)

    def test_under_replicated_and_below_min_isr_counts(self):
        self.assign("isr", (1, 2, 3), (2, 3, 1))
        self.assign("without-it", (1, 2))
        self.kr("topic", "config", "set", "isr", "min.insync.replicas=2")
        self.same_unhealthy({"under-replicated": 0, "under-min-isr": 0})
        self.fail_broker(VICTIM)
        self.same_unhealthy({"under-replicated": 2, "under-min-isr": 0})
        self.kr("topic", "config", "set", "isr", "min.insync.replicas=3", "--yes")
        until("the new minimum applies", lambda: len([p for p in self.our_unhealthy("under-min-isr") if p[0] == "isr"]) >= 2)
        self.agree(lambda: self.their_unhealthy("under-min-isr"), lambda: self.our_unhealthy("under-min-isr"))
        self.heal_broker(VICTIM)
        self.same_unhealthy({"under-replicated": 0})
        self.agree(lambda: self.their_unhealthy("under-min-isr"), lambda: self.our_unhealthy("under-min-isr"))


class DevAgreement(AgreementTests, unittest.TestCase):
    """The dev cluster."""

    tools_version = NEWEST

    @classmethod
    def target(cls):
        return Cluster("agreement")

    def fail_broker(self, node):
        self.cluster.kr("dev", "kill", "--name", self.cluster.name, str(node))

    def heal_broker(self, node):
        self.cluster.kr("dev", "start", "--name", self.cluster.name, str(node))


class ApacheAgreement(AgreementTests, unittest.TestCase):
    """Apache Kafka."""

    @classmethod
    def target(cls):
        return ApacheCluster("agreement", NEWEST)

    def fail_broker(self, node):
        self.cluster.kill(node)

    def heal_broker(self, node):
        self.cluster.restart(node)
        self.cluster.wait_for_start(node)
