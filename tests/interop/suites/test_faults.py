"""Kills and pauses controllers and leaders of Apache Kafka. `kr` must report the event, the new epoch and the reason,
normally within one refresh after the brokers know them.

With ZooKeeper there is no quorum, so `kr` must report the controller epoch as unknown and explain why.
"""

import json
import re
import signal
import time
import unittest

from apache_cluster import ApacheCluster
from versions import OLDER, ZOOKEEPER
from waiting import Background, until

# Expected delay in seconds: one for the poll interval, one for a busy machine. A longer delay is only printed.
_REFRESH = 2
_TOPIC = "orders"


# Shorter timeouts, because the test begins only after the brokers have detected the fault.
_SHORT_TIMEOUTS = """
broker.session.timeout.ms=3000
broker.heartbeat.interval.ms=500
controller.quorum.fetch.timeout.ms=1000
controller.quorum.election.timeout.ms=500
controller.quorum.request.timeout.ms=1000
controller.socket.timeout.ms=2000
zookeeper.session.timeout.ms=3000
"""


class ShortTimeoutCluster(ApacheCluster):
    """Notices within seconds that a node is gone."""

    def _broker_properties(self, node):
        path = super()._broker_properties(node)
        path.write_text(path.read_text() + _SHORT_TIMEOUTS)
        return path


class FaultTests:
    """One cluster for all faults; `version` and `mode` are set below."""

    @classmethod
    def setUpClass(cls):
        name = f"faults-{cls.version}-{cls.mode}"
        cls.cluster = cls.enterClassContext(ShortTimeoutCluster(name, cls.version, cls.mode))
        cls.cluster.admin("topic", "create", _TOPIC, "-p", 3, "-r", 3)
        cls.settle()

    @classmethod
    def settle(cls):
        """Waits until every replica is in sync."""
        cls.cluster.admin("wait", "--for", f"topic={_TOPIC}", "--for", f"isr-full={_TOPIC}", seconds=180)

    def items(self, *words):
        done = self.cluster.admin(*words, "-o", "json", check=False)
        return json.loads(done.stdout)["items"] if done.returncode == 0 else []

    def pulse(self):
        found = self.items("pulse")
        return found[0] if found else {"controller": None, "controller_epoch": None}

    def leader(self):
        """Leader and epoch of the first partition, as brokers report them."""
        found = self.items("partition", "list", _TOPIC)
        return (found[0]["leader"], found[0]["leader_epoch"]) if found else (None, None)

    def watched(self):
        """Returns all events that `kr watch` has printed so far."""
        lines = self.out.read_text().splitlines() if self.out.exists() else []
        return [json.loads(line) for line in lines if line.endswith("}")]

    def start_watch(self, name):
        """Starts `kr watch` and waits until its first poll is complete."""
        self.out = self.cluster.home / f"{name}.jsonl"
        watch = Background(self.cluster.command("watch", "-o", "jsonl", "--all"), self.out, env=self.cluster.env)
        self.enterContext(watch)
        probe = f"seen-{name}"
        self.cluster.admin("topic", "create", probe, "-p", 1, "-r", 1)
        until("it watches", lambda: any(row["topic"] == probe for row in self.watched()) or self.recreate(probe), 60)

    def recreate(self, probe):
        """Deletes and recreates the topic, because a topic that existed before the first poll causes no event."""
        self.cluster.admin("topic", "delete", probe, "--yes", check=False)
        self.cluster.admin("topic", "create", probe, "-p", 1, "-r", 1, check=False)

    def wait_for_event(self, what, matches):
        """Waits until `kr watch` prints an event that the brokers already know, and prints the delay."""
        began = time.monotonic()
        row = until(what, lambda: next((row for row in self.watched() if matches(row)), None), 30, self.out.read_text)
        late = time.monotonic() - began
        print(f"\n  {what}: {late:.1f} s after the brokers{' (late)' if late > _REFRESH else ''}", flush=True)
        return row

    def explained(self):
        """Findings of `kr explain`."""
        why = json.loads(self.kr("explain", f"{_TOPIC}-0", "-o", "json", check=False).stdout)["summary"]["partitions"][0]
        return " ".join(line["finding"] for line in why["evidence"])

    def lose_leader(self, name, inject, heal, reason):
        self.settle()
        self.start_watch(name)
        lost, epoch = self.leader()
        inject(lost)
        try:
            until("brokers name another leader", lambda: self.leader()[0] not in (lost, None), 90)
            is_leader = lambda row: row["event"] == "leader" and (row["topic"], row["partition"]) == (_TOPIC, 0)
            # On a busy machine, the broker may have lost the lead before, in an earlier epoch. If it was also the
            # controller of a cluster with ZooKeeper, the partition first has no leader in the same epoch.
            is_new = lambda detail: detail["from"] == lost and (detail["to_epoch"] > epoch or detail["to"] is None)
            self.wait_for_event("the leader", lambda row: is_leader(row) and is_new(row["detail"]))
            self.wait_for_event("its fencing", lambda row: row["event"] == "fence" and row["detail"]["broker"] == lost)
            # Another broker may answer this time, and learn of the fencing later.
            until("the reason is reported", lambda: re.search(reason, self.explained()), 30, self.explained)
            self.assertRegex(self.explained(), rf"broker {lost}\b")
        finally:
            heal(lost)

    def lose_controller(self, name, inject, heal):
        self.settle()
        self.start_watch(name)
        before = self.pulse()
        lost = before["controller"]
        inject(lost)
        try:
            until("another controller is active", lambda: self.pulse()["controller"] not in (lost, None), 90)
            row = self.wait_for_event("the controller", lambda row: row["event"] == "ctrl" and row["detail"]["to"] not in (lost, None))
            if self.mode == "kraft":
                self.assertGreater(row["detail"]["to_epoch"], before["controller_epoch"])
            else:
                self.assertIsNone(row["detail"]["to_epoch"])
                self.assertRegex(self.pulse()["quorum_gap"], "ZooKeeper")
        finally:
            heal(lost)

    def kill(self, node):
        self.cluster.kill(node)

    def pause(self, node):
        self.cluster.nodes[node].send_signal(signal.SIGSTOP)

    def resume(self, node):
        self.cluster.nodes[node].send_signal(signal.SIGCONT)

    def test_leader_killed(self):
        self.lose_leader("killed", self.kill, self.cluster.restart, "fenced|not part of the cluster")

    def test_leader_paused(self):
        self.lose_leader("paused", self.pause, self.resume, "fenced|not part of the cluster")

    def test_controller_killed(self):
        self.lose_controller("controller-killed", self.kill, self.cluster.restart)

    def test_controller_paused(self):
        self.lose_controller("controller-paused", self.pause, self.resume)


def load_tests(loader, _standard, _pattern):
    """One suite per version and mode."""
    suites = loader.suiteClass()
    for version, mode in ((OLDER, "kraft"), (ZOOKEEPER, "kraft"), (ZOOKEEPER, "zookeeper")):
        name = f"Faults{version.replace('.', '_')}{mode.capitalize()}"
        fields = {"version": version, "mode": mode, "__module__": __name__}
        suites.addTest(loader.loadTestsFromTestCase(type(name, (FaultTests, unittest.TestCase), fields)))
    return suites
