"""Migrates a secured Apache Kafka 3.9.2 to dual write, back to ZooKeeper, and to the end.

The folder of `kr migrate prepare` is used as it is: only `ssh` and systemd are replaced. The first attempt and the
rollback take the credentials from a properties file, the second attempt from a context.
"""

import json
import sys
import time
import unittest

from runbook import SshOperator
from secured_cluster import BROKERS, PASSWORDS, SecuredCluster
from steady_producer import producing
from waiting import until

YEAR_MS = "31536000000"


class SecureMigrationSuite(unittest.TestCase):
    def setUp(self):
        self.began = time.monotonic()
        self.cluster = self.enterContext(SecuredCluster("migration-secure"))
        self.operator = SshOperator(self.cluster)
        self.folder = self.cluster.home / "migration"
        self.records = []
        admin = self.cluster.admin
        admin("wait", *(f"--for=broker={node}:unfenced" for node in BROKERS))
        admin("topic", "create", "orders", "-p", 4)
        admin("topic", "create", "events", "-p", 1)
        admin("acl", "add", "--allow", "shop", "--producer", "-t", "events", "--yes")
        admin("acl", "add", "--allow", "shop", "--producer", "-t", "orders", "--yes")
        admin("acl", "add", "--allow", "legacy", "--op", "read,describe", "-t", "orders", "--yes")
        admin("broker", "config", "set", "--default", f"log.retention.ms={YEAR_MS}", "--yes")
        until("the ACLs apply", lambda: admin("consume", "orders", user="legacy", check=False).returncode == 0)
        until("the retention applies", lambda: self.retention() == [YEAR_MS] * len(BROKERS))

    def prepare(self, *words):
        """Runs `kr migrate prepare`, which must say READY."""
        self.cluster.kr("migrate", "prepare", self.folder, *words)

    def migrate(self, *words):
        """Runs a subcommand with the folder alone. It must succeed and find the folder up to date. Returns its items."""
        done = self.cluster.kr("migrate", *words, self.folder, "-o", "json")
        self.assertNotIn(b"out of date", done.stdout + done.stderr)
        return json.loads(done.stdout)["items"]

    def run_steps(self, script, *steps):
        for step in steps:
            self.operator.finish(self.folder / script, step)
            print(f"{time.monotonic() - self.began:6.1f} s  {script} {step}", file=sys.stderr, flush=True)

    def check_phase(self, name):
        """Checks the phase, and that the commands for the folder find nothing wrong."""
        self.assertEqual(name, self.migrate("status")[0]["name"])
        self.assertEqual([], [row for row in self.migrate("check") if row["severity"] in ("error", "blocker")])
        self.check_clients()

    def retention(self):
        """Returns the default retention that each broker applies."""
        configs = lambda node: self.cluster.admin("broker", "config", "get", node, "--all", "-o", "json").stdout
        rows = [row for node in BROKERS for row in json.loads(configs(node))["items"]]
        return [row["value"] for row in rows if row["key"] == "log.retention.ms"]

    def check_clients(self):
        """Checks that the logins, ACLs, certificates, dynamic configs and records are what they were."""
        kr = self.cluster.admin
        new = [f"record-{len(self.records) + number}" for number in range(8)]
        kr("produce", "orders", user="shop", stdin="\n".join(new).encode())
        self.records += new
        self.assertCountEqual(self.records, kr("consume", "orders", user="legacy").stdout.decode().split())
        self.assertEqual(5, kr("produce", "orders", user="legacy", stdin=b"denied\n", check=False).returncode)
        for node in BROKERS:
            self.assertEqual(f"renewed-{node}", self.cluster.certificate_name(node))
        self.assertEqual([YEAR_MS] * len(BROKERS), self.retention())

    def check_no_secret_is_shown(self, *scripts):
        """Checks the scripts, their output and the command lines that they ran."""
        for path in (*scripts, self.operator.log, self.operator.commands):
            text = path.read_text(errors="replace")
            self.assertEqual([], [name for name, password in PASSWORDS.items() if password in text], path.name)

    def check_hidden_topics_are_not_ready(self, *inputs):
        """Uses a login that may read the settings of the brokers, but only one topic."""
        cluster = self.cluster
        cluster.admin("acl", "add", "--allow", "legacy", "--op", "describe,describe-configs", "--cluster", "--yes")
        command = ["migrate", "prepare", cluster.home / "limited", *inputs, "--command-config", cluster.home / "legacy.properties"]
        answer = lambda: cluster.kr(*command, check=False).stdout.decode()
        until("the right is named", lambda: answer().startswith("UNKNOWN: the steps need Describe on all topics"), state=answer)

    def test_folder_migrates_without_repair_while_a_producer_writes(self):
        cluster = self.cluster
        # These are the files that the nodes run with, so the migration replaces them.
        sources = ["--properties", cluster.home / "node-?", "--zk-config", cluster.properties(1), "--zk-jaas", cluster.jaas]
        layout = ["--voters", cluster.voters, "--controller-dir", cluster.controller_dir]
        self.check_hidden_topics_are_not_ready(*sources, *layout)
        self.prepare(*sources, *layout, "--command-config", cluster.home / "admin.properties")
        self.check_phase("zookeeper")
        with producing(self, cluster):
            self.run_steps("plan.sh", "zookeeper", "controllers", "brokers", "dual-write")
            self.check_phase("dual-write")
            self.migrate("verify")
            self.migrate("gate", "finalize")
            self.prepare()
            self.run_steps("rollback.sh", "1", "2", "3")
            self.check_phase("zookeeper")
            cluster.kr("context", "add", "production", "--command-config", cluster.home / "admin.properties")
            self.prepare("-c", "production")
            self.run_steps("plan.sh", "zookeeper", "controllers", "brokers", "dual-write", "final", "clean-up")
            self.assertEqual("final", self.migrate("status")[0]["name"])
            cluster.stop("zookeeper")
        cluster.admin("topic", "create", "later", "-p", 1)
        self.check_clients()
        self.check_no_secret_is_shown(*(self.folder / name for name in ("migration.toml", "plan.sh", "rollback.sh")))
