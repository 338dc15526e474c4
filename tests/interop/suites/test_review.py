"""The review of changes on a secured Apache Kafka: what it calls harmless is harmless, and the harm that it names is real."""

import json
import subprocess
import unittest

from apache_cluster import GUEST, KR, ApacheCluster
from versions import NEWEST
from waiting import Background, run, until

_RECORDS = (b"x" * 10_000 + b"\n") * 800


class Review(unittest.TestCase):
    """Three brokers whose resources without ACLs are open, and a user who is no super user."""

    @classmethod
    def setUpClass(cls):
        settings = {"allow.everyone.if.no.acl.found": "true"}
        cls.cluster = cls.enterClassContext(ApacheCluster("review", NEWEST, secure=True, settings=settings))

    def kr(self, *words, code=0, **options):
        """Runs `kr` as the ordinary user, and returns its standard error."""
        done = self.cluster.admin(*words, user=GUEST[0], check=False, **options)
        self.assertEqual(code, done.returncode, done.stderr)
        return done.stderr.decode()

    def file(self, text):
        path = self.cluster.home / "cluster.yaml"
        path.write_text(text)
        return path

    def items(self, *words):
        return json.loads(self.cluster.admin(*words, "-o", "json").stdout)["items"]

    def topic_with_records(self, name, min_isr):
        self.kr("topic", "create", name, "--assign", "1", "-C", f"min.insync.replicas={min_isr}")
        self.kr("produce", name, "--compression", "none", stdin=_RECORDS)

    def write_once(self, topic):
        """Writes a record with acks=all and without retries. Returns the error, or nothing."""
        options = ["-X", "acks=all", "-X", "retries=0", "-X", "message.timeout.ms=30000"]
        done = run(["kcat", "-P", "-b", self.cluster.bootstrap, "-t", topic, "-p", "0", *options], stdin=b"y\n", check=False)
        return done.stderr.decode() if done.returncode else ""

    def test_more_replicas_come_before_a_higher_minimum(self):
        self.topic_with_records("hardened", 1)
        wanted = self.file("topics: [{name: hardened, assign: [[1, 2, 3], [2, 3, 1]], configs: {min.insync.replicas: 2}}]")
        command = self.cluster.command("apply", wanted, "--throttle", "2MiB/s", user=GUEST[0])
        errors = []
        with subprocess.Popen(command, env=self.cluster.env, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as apply:
            while apply.poll() is None:
                errors.append(self.write_once("hardened"))
            self.assertEqual(0, apply.returncode, apply.stderr.read())
        self.assertEqual({""}, set(errors))
        self.kr("diff", wanted)

    def test_predicted_stop_of_writes_happens(self):
        self.topic_with_records("stopped", 2)
        plan = self.cluster.home / "plan.json"
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "stopped", "partition": 0, "replicas": [1, 2]}]}))
        move = ["reassign", "run", plan, "--throttle", "1KiB/s"]
        self.assertIn("writes with acks=all will be rejected until", self.kr(*move, code=6))
        self.assertEqual("", self.write_once("stopped"))
        command = self.cluster.command(*move, "--yes", user=GUEST[0])
        with Background(command, self.cluster.home / "move.out", env=self.cluster.env) as moving:
            until("writes are rejected", lambda: "Not enough in-sync replicas" in self.write_once("stopped"))
            self.assertEqual([2], [topic["replication_factor"] for topic in self.items("topic", "list", "stopped")])
            self.kr("reassign", "cancel", plan, "--yes")
            moving.process.wait(60)

    def test_lockouts_are_refused_by_every_route(self):
        monitor = ["acl", "add", "--allow", "monitor", "--op", "describe", "--cluster"]
        self.assertIn("lock out this user", self.kr(*monitor, "--yes", code=6))
        rules = f"{{principal: {GUEST[0]}, allow: all, cluster: true}}"
        self.kr("apply", self.file(f"acls: [{rules}, {{principal: node, allow: cluster-action, cluster: true}}]"), "--yes")
        until("the ACLs are visible", lambda: len(self.items("acl", "list")) == 2)
        prune = ["apply", self.file(f"scope: {{acls: '*'}}\nacls: [{rules}]"), "--prune"]
        applied = self.cluster.admin("journal", "-o", "name").stdout.decode().split()[-1]
        for words in (prune, ["acl", "remove", "--principal", "node"], ["undo", applied]):
            self.assertIn("lock out brokers", self.kr(*words, "--yes", code=6))
        self.assertIn("lock out this user", self.kr("user", "delete", GUEST[0], "--yes", code=6))

    def test_saved_plan_does_not_delete_newer_records(self):
        self.kr("topic", "create", "spare", "-p", "1")
        plan = self.cluster.home / "saved.json"
        self.kr("apply", self.file("scope: {topics: spare}\ntopics: []"), "--prune", "--plan-out", plan)
        self.kr("produce", "spare", "-T", "-3d", stdin=b"a\n")
        self.assertIn("at most 1 record", self.kr("apply", "--plan", plan, "--yes", code=6))

    def test_produce_splits_batches_and_saves_what_it_did_not_write(self):
        self.kr("topic", "create", "small", "-p", "1", "-C", "max.message.bytes=100000")
        failed, large = self.cluster.home / "failed.txt", b"z" * 200_000 + b"\n"
        lines = b"".join(b"%d\n" % number for number in range(50_000))
        self.kr("produce", "small", "--compression", "none", "--failed", failed, stdin=lines + large, code=1)
        self.assertEqual((lines, large), (self.cluster.admin("consume", "small").stdout, failed.read_bytes()))

    def test_one_broker_behind_all_addresses_confirms_nothing(self):
        first, *others = self.cluster.bootstrap.split(",")
        tunnel = ["--address-map", ",".join(f"{other}={first}" for other in others)]
        done = run([KR, "broker", "can-stop", "3", "-b", first, *tunnel], env=self.cluster.env, check=False)
        self.assertNotEqual(0, done.returncode, done.stdout)
        self.assertIn("broker 2 cannot confirm", done.stderr.decode())
