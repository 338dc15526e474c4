"""Migrates Apache Kafka 3.9.2 from ZooKeeper to dual write with `kr migrate`, rolls back, then migrates to KRaft.

`kr` plans the steps, generates the properties files, reports the phase, and verifies the metadata. A producer
writes throughout. ZooKeeper's transaction log must contain no write by `kr`. Steps are interrupted, and must refuse to
run in the wrong phase or while a broker is stalled.
"""

import json
import os
import re
import signal
import sys
import time
import unittest

import migration_data
from apache_cluster import NODES
from clients import LOAD_PROGRAM
from migrating_cluster import CHROOT, CONTROLLERS, PASSWORD_SECRET, MigratingCluster
from runbook import Operator
from waiting import Background, WaitTimeout, run, until

LOAD = "load"
# For a minute after its registration, `kr` takes a silent broker for one that is still starting.
START_SECONDS = 61


class MigrationSuite(unittest.TestCase):
    def setUp(self):
        self.began = time.monotonic()
        self.cluster = self.enterContext(MigratingCluster("migration"))
        self.operator = Operator(self.cluster)
        self.log_progress("brokers with ZooKeeper are up")
        migration_data.fill(self.cluster)
        self.acked = self.cluster.home / "load.acked"
        words = ["-brokers", self.cluster.bootstrap, "-topic", LOAD]
        load = [LOAD_PROGRAM, "load", *words, "-pause", "20ms", "-deadline", "40m"]
        self.load = self.enterContext(Background(load, self.acked, env=os.environ))
        until("records are acknowledged", lambda: self.load.running() and self.acked.stat().st_size > 1000)
        seen = lambda: {what: len(part) for what, part in self.snapshot().items()}
        until("the test data is complete", lambda: migration_data.is_complete(self.snapshot()), state=seen)
        self.before = self.snapshot()
        self.log_progress("the test data is complete")

    def log_progress(self, what):
        """Prints progress, because the test takes minutes."""
        print(f"{time.monotonic() - self.began:6.1f} s  {what}", file=sys.stderr, flush=True)

    def phase(self, name, pending=()):
        """Waits until `kr` reports the phase, checks that there are no problems, and returns the status."""
        wait = ("--wait", name, "--timeout", "90s", "--interval", "200ms")
        [status] = self.cluster.migrate("status", *wait, seconds=100)
        self.assertEqual((name, list(pending), []), (status["name"], status["brokers_to_come"], status["troubles"]))
        self.log_progress(f"phase {status['phase']} {name}" + (f", pending: {list(pending)}" if pending else ""))
        return status

    def snapshot(self):
        """Returns the metadata that clients see."""
        items = lambda *words: json.loads(self.cluster.admin(*words, "-o", "json").stdout)["items"]
        return migration_data.snapshot(items)

    def check_unchanged(self):
        """Checks that the metadata is unchanged and that the producer is still writing."""
        try:
            until("the metadata is unchanged", lambda: self.snapshot() == self.before, 20)
        except WaitTimeout:
            self.assertEqual(self.before, self.snapshot())
        size = self.acked.stat().st_size
        until("more is acknowledged", lambda: self.load.running() and self.acked.stat().st_size > size)

    def verify(self, differences=()):
        """Checks that `kr` finds exactly these differences between ZooKeeper, the metadata log and the brokers."""
        [result] = self.cluster.migrate("verify", code=3 if differences else 0)
        found = [(row["kind"], row["name"], row["field"]) for row in result["differences"]]
        self.assertEqual(("different" if differences else "equal", list(differences)), (result["verdict"], found))

    def plan(self, *verb, files):
        """Has `kr` write the files of all phases and a script that uses them; returns the script."""
        sources = [
            *("--properties", *(self.cluster.home / "before" / f"{node}.properties" for node in NODES)),
            *("--voters", self.cluster.voters, "--controller-dir", self.cluster.controller_dir),
        ]
        files = self.cluster.home / files
        if not files.exists():
            self.cluster.migrate("config", *sources, "--out", files)
        script = files / f"{verb[0]}.sh"
        self.cluster.migrate(*verb, *sources, "--files", files, "--report", script)
        return script

    def active(self):
        """The active controller, as ZooKeeper names it."""
        [status] = self.cluster.migrate("status")
        found = re.search(r"/controller: KRaft controller (\d+)", " ".join(status["evidence"]))
        return int(found[1]) if found else None

    def takeover(self):
        """Restarts the active controller: another one takes over, and nothing differs afterwards."""
        active = self.active()
        self.cluster.restart(active)
        until("another controller takes over", lambda: self.active() not in (None, active), 60)
        self.verify()

    def follow_interrupted(self, script, step):
        """Kills a step after its first node and runs it again. Yields the restarted nodes; none may restart twice."""
        first = self.operator.follow(script, step)
        done = next(first)
        first.close()
        yield done
        for node in self.operator.follow(script, step):
            self.assertNotEqual(done, node)
            yield node

    def check_stalled_broker_stops(self, script, registered_at):
        """Checks that no broker restarts while another one is stalled, but still registered and in sync."""
        time.sleep(max(0, registered_at + START_SECONDS - time.monotonic()))
        stalled = self.cluster.nodes[NODES[-1]]
        stalled.send_signal(signal.SIGSTOP)
        try:
            # The gate waits to tell a restart from an outage, and the session of the broker expires meanwhile.
            refusal = self.operator.refusal(script, "brokers")
            self.assertIn("a registered broker does not answer", refusal)
            self.assertIn(f"T04 broker {NODES[-1]}", refusal)
        finally:
            stalled.send_signal(signal.SIGCONT)

    def to_dual_write(self, files):
        """Runs the reversible phases, from ZooKeeper to KRaft brokers with dual write. Returns the script."""
        self.phase("zookeeper")
        registered_at = time.monotonic()
        script = self.plan("plan", files=files)
        self.operator.finish(script, "zookeeper")
        self.operator.finish(script, "controllers")
        self.phase("controllers", NODES)
        self.operator.finish(script, "controllers")
        self.check_stalled_broker_stops(script, registered_at)
        for node in self.follow_interrupted(script, "brokers"):
            if node != NODES[-1]:
                status = self.phase("brokers", NODES[node:])
                self.assertIn(f"one at a time: {', '.join(map(str, NODES[node:]))}", status["next"])
        self.phase("hybrid", NODES)
        self.takeover()
        self.check_unchanged()
        for node in self.follow_interrupted(script, "dual-write"):
            if node != NODES[-1]:
                self.phase("hybrid", NODES[node:])
        self.phase("dual-write")
        self.assertIn("the phase is G", self.operator.refusal(script, "clean-up"))
        self.takeover()
        self.check_unchanged()
        return script

    def roll_back(self, files):
        """Rolls back from dual write to ZooKeeper, with the script that was generated before the migration."""
        script = self.cluster.home / files / "rollback.sh"
        for step in ("2", "3"):
            self.assertIn("in migration mode first", self.operator.refusal(script, step))
        for node in self.follow_interrupted(script, "1"):
            self.phase("hybrid", NODES[:node])
        self.operator.finish(script, "2")
        self.operator.finish(script, "2")
        self.cluster.forget_controllers()
        self.operator.finish(script, "3")
        self.phase("zookeeper")
        self.check_unchanged()

    def check_dry_run_matches_driver(self):
        """Checks that a dry run on ZooKeeper's earlier state produces the records in the controllers' log."""
        out, secret = (self.cluster.home / name for name in ("bootstrap.checkpoint", "secret"))
        secret.write_text(PASSWORD_SECRET)
        tree = ("--zk-data", self.cluster.before_copy(), "--chroot", CHROOT)
        words = ("--password-encoder-secret", f"file:{secret}", "--out", out)
        # A broker may have been restarting in this state, which is NOT READY.
        self.assertIn(self.cluster.kr("migrate", "dry-run", *tree, *words, check=False).returncode, (0, 3))
        # Topics are in hash order, ACL ids are random, and older record versions omit empty fields.
        # The controller also keeps writing records about itself and the brokers.
        value = lambda data: {key: value for key, value in data.items() if key != "id" and value != []}
        plain = lambda record: (record["type"], json.dumps(value(record["data"]), sort_keys=True))
        own = ("FEATURE_LEVEL_RECORD", "NO_OP_RECORD", "BROKER_REGISTRATION_CHANGE_RECORD")
        made, wrote = (
            sorted(plain(record) for record in records if record["type"] not in own)
            for records in (self.cluster.records(out), self.cluster.copied())
        )
        self.assertEqual(wrote, made)
        self.log_progress(f"the driver wrote the {len(wrote)} records of the dry run")

    def test_migration_completes_after_a_rollback(self):
        self.plan("rollback", "plan", "--from", "dual-write", files="first")
        self.to_dual_write("first")
        self.check_dry_run_matches_driver()
        self.roll_back("first")
        script = self.to_dual_write("second")
        self.check_difference_blocks_finalize()
        self.assertCountEqual(CONTROLLERS, self.follow_interrupted(script, "final"))
        self.phase("final")
        self.check_unchanged()
        self.cluster.migrate("gate", "finalize", code=3)
        for step in ("1", "2", "3"):
            self.assertIn("no way back", self.operator.refusal(self.cluster.home / "first" / "rollback.sh", step))
        self.operator.finish(script, "clean-up")
        self.operator.finish(script, "clean-up")
        self.check_nothing_is_lost()

    def check_difference_blocks_finalize(self):
        """Checks that a change made only in ZooKeeper is detected and blocks finalization."""
        self.verify()
        config = '{"version":1,"config":{"min.insync.replicas":"2","retention.ms":"%d"}}'
        self.cluster.zookeeper_shell(f"set /config/topics/orders '{config % 5}'")
        self.verify([("topic config", "orders", "retention.ms")])
        [gate] = self.cluster.migrate("gate", "finalize", code=3)
        self.assertEqual(["M05"], [row["check"] for row in gate["conditions"] if not row["holds"]])
        self.cluster.zookeeper_shell(f"set /config/topics/orders '{config % 7200000}'")
        self.verify()

    def check_nothing_is_lost(self):
        """Checks that no acknowledged record is lost and that none of the ZooKeeper sessions of `kr` wrote anything."""
        self.load.terminate()
        self.load.finish()
        run([LOAD_PROGRAM, "verify", "-brokers", self.cluster.bootstrap, "-topic", LOAD, "-acked", self.acked])
        other_sessions = self.cluster.other_sessions()
        self.assertGreater(len(other_sessions), len(NODES) + len(CONTROLLERS))
        self.assertEqual({}, {session: first for session, first in other_sessions.items() if first})
        self.log_progress(f"none of the {len(other_sessions)} sessions of kr wrote anything")
