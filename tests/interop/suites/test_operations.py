"""The rolling restart of docs/admin/operations.md under load, and `-o prometheus` with Prometheus's own parser."""

import os
import pathlib
import re
import unittest

from cluster import KR, Cluster
from waiting import run

DOCS = pathlib.Path(__file__).parents[3] / "docs" / "admin" / "operations.md"
ODD_GROUPS = ('a "quoted" \\ name', "two\nlines", "bell\x07", "bell\\u{7}", "grüße {x=1}")


class Operations(unittest.TestCase):
    """Three nodes and a topic that needs two replicas."""

    def setUp(self):
        self.cluster = self.enterContext(Cluster("operations"))
        self.cluster.admin("topic", "create", "orders", "-p", "6", "-C", "min.insync.replicas=2")
        self.cluster.admin("produce", "orders", stdin=b"a\nb\nc\n")

    def dev(self, *words):
        self.cluster.kr("dev", *words, "--name", self.cluster.name)

    def can_stop(self, *words):
        return self.cluster.admin("broker", "can-stop", *words, check=False).returncode

    def test_rolling_restart_of_the_docs(self):
        script = re.search(r"## Rolling restart.*?```sh\n(.*?)```", DOCS.read_text(), re.DOTALL).group(1)
        # After each stop, a write to every partition must succeed.
        check = "seq 60 | kr produce orders --timeout 20s; kr dev start"
        path = f"{pathlib.Path(KR).parent}:{os.environ['PATH']}"
        env = self.cluster.env | {"PATH": path, "KR_DEV_NAME": self.cluster.name}
        done = run(["sh", "-ec", script.replace("kr dev start", check)], env=env, seconds=300)
        self.assertEqual(3, done.stdout.count(b"can be stopped"))
        self.assertEqual(183, len(self.cluster.admin("consume", "orders").stdout.split()))

    def test_second_node_cannot_be_stopped_right_after_a_fault(self):
        for fault in ("kill", "pause"):
            self.assertEqual(0, self.can_stop("1", "--wait", "1m"))
            self.dev(fault, "3")
            self.assertIn(self.can_stop("1"), (3, 4))
            self.assertEqual(0, self.can_stop("3", "--wait", "1m"))
            self.dev("heal")

    def test_second_controller_cannot_be_stopped_right_after_a_fault(self):
        self.cluster = self.enterContext(Cluster("controllers", "--roles", "separate"))
        for paused, other in (("101", "102"), ("102", "103"), ("103", "101")):
            self.assertEqual(0, self.can_stop(other, "--wait", "1m"))
            self.dev("pause", paused)
            self.assertIn(self.can_stop(other), (3, 4))
            self.dev("heal")

    def test_metrics_are_accepted_by_promtool(self):
        for group in ODD_GROUPS:
            self.cluster.admin("consume", "orders", "-g", group, "-n", "1", "--commit")
        for is_healthy in (True, False):
            for command in (["pulse"], ["doctor"], ["group", "lag", "--time", "--per-partition"]):
                text = self.cluster.admin(*command, "-o", "prometheus", check=False).stdout
                run(["promtool", "check", "metrics"], stdin=text)
                series = [line.rpartition(b" ")[0] for line in text.splitlines() if not line.startswith(b"#")]
                self.assertEqual(len(series), len(set(series)))
                self.assertRegex(text, rb"_complete\{.*\} 1\n" if is_healthy else rb"_complete\{.*\} [01]\n")
                if is_healthy and "lag" in command:
                    self.assertEqual(len(ODD_GROUPS), text.count(b"\nkr_group_lag_unknown_partitions{"))
            if is_healthy:
                self.dev("kill", "3")
