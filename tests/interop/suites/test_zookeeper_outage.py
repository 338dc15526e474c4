"""Watching a cluster whose ZooKeeper is down does not stop its writes. Thread dumps show what each view blocks."""

import itertools
import os
import time
import unittest

from apache_cluster import KR, ApacheCluster
from cluster import require_free_disk
from versions import MIDDLE_ZOOKEEPER, OLDEST, ZOOKEEPER
from views import Views
from waiting import Background, run, until

SECONDS = int(os.environ.get("KR_INTEROP_SECONDS", "300"))
BROKERS = (1, 2)
# Kafka's default.
SETTINGS = {"num.io.threads": 8}
# Each page of the screen, and the details of its first row.
TOUR = [key for page in "4123567890" for key in (page, "Enter", "Escape")]
SECONDS_PER_STEP = 2
ALARM = "ZooKeeper is probably down"


def blocked_threads(cluster):
    """Returns the highest number of request threads that wait for ZooKeeper at one broker."""
    counts = []
    for broker in BROKERS:
        threads = run(["jstack", cluster.nodes[broker].pid]).stdout.decode().split("\n\n")
        counts.append(sum("kafka-request-handler" in thread and "ZooKeeperClient" in thread for thread in threads))
    return max(counts)


class Outage(unittest.TestCase):
    def test_oldest_release(self):
        self.check(OLDEST)

    def test_middle_release(self):
        self.check(MIDDLE_ZOOKEEPER)

    def test_last_release(self):
        self.check(ZOOKEEPER)

    def check(self, version):
        require_free_disk()
        self.cluster = self.enterContext(ApacheCluster("outage", version, "zookeeper", nodes=BROKERS, settings=SETTINGS))
        self.written = []
        self.cluster.admin("topic", "create", "orders", "--partitions", "2")
        self.write()
        self.cluster.admin("group", "create", "billing", "--topic", "orders", "--to", "earliest", "--yes")
        self.views = Views(self, self.cluster)
        self.views.press("Escape")
        watch = self.start_watch()
        self.assertNotIn("zookeeper-down", self.causes_of_doctor())

        self.cluster.kill("zookeeper")
        self.visit_pages_and_write()
        self.assertIn(blocked_threads(self.cluster), (1, 2, 3), "at most one each for the screen, the exporter and --watch")
        self.assertTrue(watch.running())
        self.assertIn("ZooKeeper is down", watch.err.read_text())
        self.views.press("1", "A")
        self.wait_for_alarms(["zookeeper-down"], [ALARM])
        self.check_commands()

        self.cluster.start_zookeeper()
        self.wait_for_alarms([], [])
        until("no thread is blocked", lambda: blocked_threads(self.cluster) == 0, poll=1)
        self.write()
        self.assertCountEqual(self.written, self.cluster.admin("consume", "orders").stdout.decode().split())

    def write(self):
        """Writes a record to each broker with acks=all."""
        for partition in range(len(BROKERS)):
            self.written.append(str(len(self.written)))
            kcat = ["kcat", "-P", "-b", self.cluster.bootstrap, "-t", "orders", "-p", partition, "-X", "message.timeout.ms=30000"]
            run(kcat, stdin=self.written[-1].encode())

    def visit_pages_and_write(self):
        end = time.monotonic() + SECONDS
        for step, key in enumerate(itertools.cycle(TOUR)):
            if step >= len(TOUR) and time.monotonic() > end:
                break
            self.views.press(key)
            self.write()
            time.sleep(SECONDS_PER_STEP)

    def causes_of_doctor(self):
        return [cause["cause"] for cause in self.views.document("doctor")["summary"]["causes"]]

    def wait_for_alarms(self, of_exporter, of_screen):
        views = self.views
        until(f"/metrics has {of_exporter}", lambda: views.is_up() and views.of_exporter() == of_exporter, 120, views.of_exporter, 1)
        until(f"the screen has {of_screen}", lambda: views.of_screen() == of_screen, 120, views.screen, 1)

    def start_watch(self):
        command = self.cluster.command("topic", "config", "get", "orders", "--all", "--watch")
        watch = self.enterContext(Background(command, self.cluster.home / "watch", env=self.cluster.env))
        until("the first run has ended", lambda: watch.running() and watch.out.read_text())
        return watch

    def check_commands(self):
        """Checks that `kr doctor`, `kr pulse` and repeated completions each block at most one more thread."""
        self.assertIn("zookeeper-down", self.causes_of_doctor())
        self.assertIn(ALARM, self.cluster.admin("pulse", check=False).stdout.decode())

        completion = [KR, "--", "kr", "-b", self.cluster.bootstrap, "user", "list", ""]
        for _ in range(15):
            run(completion, env=self.cluster.env | {"KR_COMPLETE": "fish"})
            self.write()
            time.sleep(SECONDS_PER_STEP)
        self.assertLessEqual(blocked_threads(self.cluster), 6)
