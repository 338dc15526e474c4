"""Following the advice of `kr` in an incident ends with a healthy cluster, and with every record that had survived.

Each drill runs only commands that the previous output has suggested.
"""

import contextlib
import re
import shlex
import unittest

import incidents
import operated
from cluster import KR, without_full_disk
from waiting import run, until


class Drills:
    """`new_cluster` is a function of `operated`."""

    def begin(self, dynamic=False):
        self.cluster = self.enterContext(self.new_cluster(dynamic))
        self.at = operated.Operated(self.cluster, self)
        self.enterContext(contextlib.chdir(self.at.cluster.home))
        self.at.fill("orders", 300)
        return self.at

    def advice(self, text, words):
        """Returns the suggested command that has these words."""
        return next((line for line in re.findall(r"`kr ([^`]+)`", " ".join(text.split())) if words in line), None)

    def follow(self, *steps):
        """Starts with `kr doctor`, and runs the suggestion for each step. A step that ends with ! is confirmed."""
        doctor = lambda: self.at.kr("doctor", check=False).stdout.decode()
        output = until(steps[0], lambda: self.advice(text := doctor(), steps[0].rstrip("!")) and text, 90, doctor, poll=1)
        for step in steps:
            line = self.advice(output, step.rstrip("!"))
            self.assertIsNotNone(line, f"{step} is not advised in:\n{output}")
            done = run([KR, *shlex.split(line), *(["--yes"] if step.endswith("!") else [])], env=self.at.cluster.env, check=False)
            self.assertIn(done.returncode, [0, 3] if step.startswith("explain") else [0], done.stderr.decode())
            output = (done.stdout + done.stderr).decode() + output
        return output

    def replace(self, broker):
        self.follow(f"plan drain {broker}", "reassign run")

    def end(self):
        # An unclean election stays an alarm for an hour.
        is_present = lambda cause: cause["cause"] != "unclean-election"
        causes = lambda: without_full_disk([it for it in self.at.document("doctor")["summary"]["causes"] if is_present(it)])
        until("the cluster is healthy", lambda: causes() == [], 90, causes, poll=1)
        self.at.fill("orders", 30)
        self.at.check_records("orders", 330)

    def lose_last_in_sync_replica(self):
        """Broker 2 keeps 100 records, and broker 3 keeps 1,000 of the 1,005."""
        at = self.begin()
        at.topic("pay", "4:2:3", "-C", "min.insync.replicas=1")
        for count, broker, verb in ((100, 2, "stop"), (900, 3, "stop"), (5, 4, "kill")):
            at.fill("pay", count)
            at.stop(broker, verb)
        at.start(2, 3)
        return at

    def test_lost_broker(self):
        self.begin().stop(3, "kill")
        self.replace(3)
        self.end()

    def test_last_in_sync_replica_lost(self):
        at = self.lose_last_in_sync_replica()
        self.assertIn("broker 3 has the records before offset 1000", self.follow("explain", "elect --unclean!"))
        self.replace(4)
        self.end()
        at.check_records("pay", 1000)

    def test_last_in_sync_replica_lost_after_a_drain_by_another_tool(self):
        at = self.lose_last_in_sync_replica()
        at.move_as_kafkas_tool("pay", 0, [1, 2, 3])
        self.follow("explain", "elect --unclean!")
        self.end()
        at.check_records("pay", 1000)

    def test_two_brokers_down(self):
        at = self.begin()
        for topic in ("pay", "lowered"):
            at.topic(topic, "3:4")
            at.fill(topic, 50)
        at.stop(4)
        at.stop(3)
        lower = ("topic", "config", "set", "lowered", "min.insync.replicas=1")
        self.assertEqual(6, at.kr(*lower, check=False).returncode)
        at.kr(*lower, "--yes")
        self.assertRegex(self.follow("explain"), "(?i)start broker 3(?s:.*)start broker 4")
        at.start(3, 4)
        at.kr("wait", "--for", "isr-full=pay")
        # As the review has said, this one stays offline.
        self.follow("explain lowered", "elect --unclean!")
        self.end()
        for topic in ("pay", "lowered"):
            at.check_records(topic, 50)

    def test_lost_controller_disk(self):
        self.begin(dynamic=True).replace_disks(3)
        self.follow("quorum remove!", "quorum add")
        self.end()

    def test_move_onto_a_dead_broker(self):
        at = self.begin()
        at.stop(4)
        at.move_as_kafkas_tool("orders", 0, [1, 2, 4])
        self.follow("reassign cancel!")
        self.end()

    def test_hanging_transaction(self):
        at = self.begin()
        incidents.hanging_transaction(at)
        at.fill("jobs", 20)
        self.follow("--abort!")
        self.assertEqual(20, len(at.kr("consume", "jobs", "-X", "isolation.level=read_committed").stdout.split()))
        at.kr("group", "member", "remove", "billing", "--all", "--yes")
        at.kr("group", "delete", "billing", "--yes")
        self.end()

    def test_record_that_blocks_a_group(self):
        at = self.begin()
        at.topic("jobs", "1:2:3,2:3:1")
        at.kr("produce", "jobs", "-p", 1, "-T", "-1h", stdin=b"record\n" * 500)
        member = at.member(partitions=2).commit(0).commit(1, only=[1])
        at.write("jobs")
        at.repeat(lambda: member.commit(at.written["jobs"], only=[0]), 1)
        skip = self.advice(self.follow("group peek"), "group reset")
        at.ended.set()
        at.kr("group", "member", "remove", "billing", "--all", "--yes")
        run([KR, *shlex.split(skip.replace("--dry-run", "--yes"))], env=at.cluster.env)
        self.assertEqual([2], [row["offset"] for row in at.items("group", "peek", "billing", "--topic", "jobs:1") if row["next"]])
        at.kr("group", "delete", "billing", "--yes")
        self.end()


class OnDev(Drills, unittest.TestCase):
    new_cluster = staticmethod(operated.dev)


class OnApache(Drills, unittest.TestCase):
    new_cluster = staticmethod(operated.apache)

    def test_cordoned_broker_gets_no_replicas_and_can_only_be_drained(self):
        at = self.begin()
        at.kr("broker", "config", "set", 4, "cordoned.log.dirs=*")
        until("no replica goes there", lambda: at.items("reassign", "plan", "rebalance")[0]["moves"] == [])
        at.kr("broker", "config", "unset", 4, "cordoned.log.dirs")
        at.kr("broker", "demote", 2)
        at.kr("undo", "LAST_ID")
        at.kr("broker", "demote", 3)
        until("broker 3 leads nothing", lambda: at.items("partition", "list", "--leader", 3) == [])
        at.kr("broker", "config", "set", 3, "cordoned.log.dirs=*")
        until("reordering is refused", lambda: b"3 is cordoned" in at.kr("broker", "demote", 2, "--dry-run", check=False).stderr)
        drain = ("reassign", "plan", "drain", 3, "--out", "-")
        until("drained", lambda: at.kr("reassign", "run", "-", "--yes", stdin=at.kr(*drain).stdout, check=False).returncode == 0)
        self.end()
