"""Scripts that run side by side and without a sleep all succeed on Apache Kafka, whose own tool finds the wanted state."""

import concurrent.futures
import json
import re
import unittest

from apache_cluster import ApacheCluster
from versions import NEWEST

WORKERS = 20
RETENTION = "retention.ms=345600000"


class ParallelChanges(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(ApacheCluster("parallel", NEWEST))

    def kr(self, line):
        self.cluster.admin(*line.split())

    def together(self, script):
        """Runs a function in all workers at once, and reports all failures."""
        with concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:
            runs = [pool.submit(script, worker) for worker in range(WORKERS)]
        failures = [str(run.exception()) for run in runs if run.exception()]
        self.assertEqual(len(failures), 0, "\n".join(failures))

    def topics(self, prefix):
        """Returns the number of partitions of each topic, with True if it has the retention."""
        described = self.cluster.tools.call("kafka-topics", "--bootstrap-server", self.cluster.bootstrap, "--describe").out
        rows = re.findall(rf"^Topic: ({prefix}\S*).*PartitionCount: (\d+).*Configs:(.*)", described, re.MULTILINE)
        return {name: (int(count), RETENTION in configs) for name, count, configs in rows}

    def file(self, name, partitions):
        path = self.cluster.home / f"{name}.yaml"
        path.write_text(f"[{{name: {name}, partitions: {partitions}, configs: {{retention.ms: 345600000}}}}]")
        return path

    def test_each_command_sees_the_change_before_it(self):
        common = self.file("own-common", 2)

        def script(worker):
            self.kr(f"apply {common} --yes")
            self.kr(f"topic create own-{worker} -p 1")
            self.kr(f"topic config set own-{worker} {RETENTION} --yes")
            self.kr(f"topic add-partitions own-{worker} 2 --yes")
            self.kr(f"topic create own-deleted-{worker} -p 1")
            self.kr(f"topic delete own-deleted-{worker} --if-exists --yes")

        self.together(script)
        self.assertEqual(self.topics("own-"), {f"own-{name}": (2, True) for name in ["common", *range(WORKERS)]})

    def test_runs_that_want_the_same_state_all_succeed(self):
        for partitions in (2, 4):
            file = self.file("shared", partitions)
            self.together(lambda _, file=file: self.kr(f"apply {file} --yes"))
        self.together(lambda _: self.kr("topic add-partitions shared 6 --yes"))
        self.assertEqual(self.topics("shared"), {"shared": (6, True)})

        self.together(lambda _: self.kr("topic delete shared --if-exists --yes"))
        self.assertEqual(self.topics("shared"), {})

        # Each of the four changes was made by one run.
        entries = json.loads(self.cluster.admin("journal", "--all", "-o", "json").stdout)["items"]
        outcomes = [entry["outcome"] for entry in entries if entry["targets"] == ["shared"]]
        self.assertEqual([outcome for outcome in outcomes if outcome != "unchanged"], ["done"] * 4)
