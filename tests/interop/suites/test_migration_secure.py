"""Migrates a secured Apache Kafka 3.9.2 to dual write, back to ZooKeeper, and to the end.

The files and scripts of `kr migrate` are used as they are: only `ssh` and `scp` are replaced. The first attempt takes
the credentials from a context; the rollback and the second attempt take them from a properties file.
"""

import json
import sys
import time
import unittest

from runbook import SshOperator
from secured_cluster import BROKERS, MACHINES, PASSWORDS, SecuredCluster
from waiting import until

YEAR_MS = "31536000000"


class SecureMigrationSuite(unittest.TestCase):
    def setUp(self):
        self.began = time.monotonic()
        self.cluster = self.enterContext(SecuredCluster("migration-secure"))
        self.operator = SshOperator(self.cluster, MACHINES)
        self.files = self.cluster.home / "migration"
        self.records = []
        admin = self.cluster.admin
        admin("wait", *(f"--for=broker={node}:unfenced" for node in BROKERS))
        admin("topic", "create", "orders", "-p", 4, "-r", 2)
        admin("acl", "add", "--allow", "shop", "--producer", "-t", "orders", "--yes")
        admin("acl", "add", "--allow", "legacy", "--op", "read,describe", "-t", "orders", "--yes")
        admin("broker", "config", "set", "--default", f"log.retention.ms={YEAR_MS}", "--yes")
        until("the ACLs apply", lambda: admin("consume", "orders", user="legacy", check=False).returncode == 0)
        until("the retention applies", lambda: self.retention() == [YEAR_MS] * len(BROKERS))

    def generate(self, *words):
        """Runs a subcommand of `kr migrate` on the files from before the migration."""
        before = self.cluster.home / "before"
        sources = ["--properties", before / "*.properties", "--zk-config", before / "1.properties"]
        sources += ["--zk-jaas", self.cluster.jaas]
        layout = ["--voters", self.cluster.voters, "--controller-dir", self.cluster.controller_dir]
        self.cluster.kr("migrate", *words, *sources, *layout)

    def script(self, name, *words):
        """Has `kr` write a script, and returns its path."""
        script = self.cluster.home / name
        self.generate(*words, "--files", self.files, "--report", script)
        return script

    def run_steps(self, script, *steps):
        for step in steps:
            self.operator.finish(script, step)
            print(f"{time.monotonic() - self.began:6.1f} s  {script.name} {step}", file=sys.stderr, flush=True)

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

    def test_generated_files_and_scripts_need_no_repair(self):
        self.check_clients()
        credentials = self.cluster.home / "admin.properties"
        self.cluster.kr("context", "add", "production", "--command-config", credentials)
        self.generate("config", "--out", self.files)
        first = self.script("first.sh", "plan", "-c", "production")
        back = self.script("back.sh", "rollback", "plan", "--from", "dual-write", "--command-config", credentials)
        second = self.script("second.sh", "plan", "--command-config", credentials)

        self.run_steps(first, "zookeeper", "controllers", "brokers", "dual-write")
        self.check_clients()
        self.run_steps(back, "1", "2", "3")
        self.check_clients()
        self.run_steps(second, "zookeeper", "controllers", "brokers", "dual-write", "final", "clean-up")
        self.cluster.stop("zookeeper")
        self.cluster.admin("topic", "create", "later", "-p", 1, "-r", 2)
        self.check_clients()
        self.check_no_secret_is_shown(first, back, second)
