"""`kr migrate recovery` on Apache Kafka 3.9.2: with ZooKeeper, with KRaft, and for `kr dev`."""

import json
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

import distribution
from apache_cluster import KR, free_ports
from versions import ZOOKEEPER
from waiting import run, until


class RecoverySuite(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kr-recovery-")))
        self.scratch = self.home / "scratch"
        self.scratch.mkdir()
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.home), "TMPDIR": str(self.scratch)}
        kafka = distribution.make(ZOOKEEPER, self.home / "kafka")
        self.command = [KR, "migrate", "recovery", "--kafka", kafka, "--port", free_ports(1)[0], "--rounds", 1]

    def nodes(self):
        """The processes of Kafka and ZooKeeper that work in the directory of this test."""
        pids = subprocess.run(["pgrep", "-x", "java"], capture_output=True, text=True, check=False).stdout.split()
        return [pid for pid in pids if self.works_here(pid)]

    def works_here(self, pid):
        try:
            return pathlib.Path(f"/proc/{pid}/cwd").readlink().is_relative_to(self.scratch)
        except OSError:
            return False

    def test_every_cluster_recovers_from_both_failures(self):
        done = run([*self.command, "-o", "json"], env=self.env, seconds=600)
        items = json.loads(done.stdout)["items"]
        clusters = ("zookeeper", "kraft", "kr-dev")
        expected = [(cluster, killed) for cluster in clusters for killed in ("controller", "leader")]
        self.assertEqual(expected, [(item["cluster"], item["killed"]) for item in items])
        for item in items:
            self.assertEqual([item["worst_ms"]], item["rounds_ms"])
            self.assertGreater(item["worst_ms"], 0)
        self.assertEqual(([], []), (self.nodes(), list(self.scratch.iterdir())))

    def test_interrupt_ends_all_nodes_and_deletes_their_files(self):
        command = [str(word) for word in self.command]
        with subprocess.Popen(command, env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            until("a node of Kafka runs", lambda: self.nodes() or process.poll() is not None, 120)
            process.send_signal(signal.SIGINT)
            self.assertEqual(130, process.wait(60))
        until("all nodes have ended", lambda: not self.nodes())
        self.assertEqual([], list(self.scratch.iterdir()))
