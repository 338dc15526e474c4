"""Takes Apache Kafka 2 to Kafka 4 with only the steps that `kr migrate` prints, while a producer writes.

On the way, it changes one setting of an input at a time, and expects the gate to notice.
"""

import json
import re
import shlex
import shutil
import sys
import unittest

from migrating_cluster import CONTROLLERS
from old_cluster import BROKERS, OldCluster
from runbook import SshOperator
from steady_producer import producing
from versions import NEWEST, ZOOKEEPER
from waiting import until

# Lines for the copy of a broker's file. A key without a value is removed.
HARMFUL = [
    "log.dirs=/elsewhere",
    "log.retention.hours=1",
    "log.retention.hours",
    "log.retention.bytes=1000",
    "log.cleanup.policy=compact",
    "unclean.leader.election.enable=true",
    "authorizer.class.name",
    "super.users",
    "allow.everyone.if.no.acl.found=true",
    "sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN",
    "zookeeper.set.acl",
    "zookeeper.connect={zookeeper}/other",
    "listeners=SASL_PLAINTEXT://{address},PLAINTEXT://localhost:1",
    "advertised.listeners=SASL_PLAINTEXT://localhost:1",
    "broker.rack=north",
]
HARMLESS = [
    "log.dirs = {home}/node-2//data/",
    "log.retention.hours\nlog.retention.ms=2592000000",
    "advertised.listeners=SASL_PLAINTEXT://{address}",
    "security.inter.broker.protocol\ninter.broker.listener.name=SASL_PLAINTEXT",
    "listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT",
    "inter.broker.protocol.version=3.9-IV0",
    "super.users=User:admin; User:kafka",
    "zookeeper.set.acl=TRUE",
    "allow.everyone.if.no.acl.found=false",
    "min.insync.replicas=1",
]


def edit(path, lines):
    """Sets or removes settings in a file."""
    for line in lines.splitlines():
        key, sign, _ = line.partition("=")
        kept = [old for old in path.read_text().splitlines() if not old.startswith(f"{key.strip()}=")]
        path.write_text("\n".join([*kept, line if sign else "", ""]))


def commands(text):
    """Returns the commands in backticks, as lists of words."""
    return [shlex.split(command) for command in re.findall("`([^`]*)`", text)]


class RouteSuite(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(OldCluster("migration-route"))
        self.operator = SshOperator(self.cluster)
        self.folder, self.copies = self.cluster.home / "migration", self.cluster.home / "copies"
        self.copies.mkdir()
        admin = self.cluster.admin
        admin("wait", *(f"--for=broker={node}:unfenced" for node in BROKERS))
        admin("topic", "create", "events", "-p", 1)
        admin("acl", "add", "--allow", "shop", "--producer", "-t", "events", "--yes")
        until("the ACLs apply", lambda: b"events" in admin("topic", "list", user="shop").stdout)

    def copy_files(self):
        for node in BROKERS:
            shutil.copy(self.cluster.properties(node), self.copies / f"{node}.properties")

    def migrate(self, verb, *words, code=0):
        """Runs a subcommand with the folder, and returns its items."""
        done = self.cluster.kr("migrate", *verb.split(), self.folder, *words, "-o", "json", check=False)
        self.assertEqual(code, done.returncode, (done.stdout + done.stderr).decode())
        return json.loads(done.stdout)["items"]

    def follow_route(self, route):
        """Does what the steps of an upgrade say."""
        for step in route["steps"]:
            advice = step["advice"].replace("VERSION", NEWEST.rpartition(".")[0])
            print(advice, file=sys.stderr, flush=True)
            for setting in step["settings"]:
                for node in BROKERS:
                    edit(self.cluster.properties(node), setting.removeprefix("every broker: "))
            if release := re.match(r"install Kafka (\d)", advice):
                self.cluster.version = {"3": ZOOKEEPER, "4": NEWEST}[release[1]]
            restart = re.search(r"restart the (\w+) one at a time", advice)
            for node in {"brokers": BROKERS, "controllers": CONTROLLERS}[restart[1]] if restart else [None]:
                if node:
                    self.cluster.stop(node)
                    self.cluster.start(node)
                for _, *words in commands(advice):
                    self.cluster.kr(*words, *(["--yes"] if "upgrade" in words else []), seconds=600)
            if advice.startswith("copy the files"):
                self.copy_files()

    def follow_status(self):
        """Runs the steps of the script that `status` names. Returns the last status."""
        while steps := commands((status := self.migrate("status")[0])["next"]):
            self.assertEqual([], [row for row in self.migrate("check") if row["severity"] in ("error", "blocker")])
            for _, script, step in steps:
                print(step, file=sys.stderr, flush=True)
                self.operator.finish(script, step)
        return status

    def change_copy(self, lines):
        cluster = self.cluster
        self.copy_files()
        edit(self.copies / "2.properties", lines.format(home=cluster.home, address=cluster.address(2), zookeeper=cluster.zookeeper))

    def check_changed_inputs(self):
        for lines in HARMFUL + HARMLESS:
            with self.subTest(lines):
                self.change_copy(lines)
                code = 3 if lines in HARMFUL else 0
                self.migrate("prepare", code=code)
                findings = self.migrate("gate controllers", code=code)[0]["findings"]
                self.assertEqual(lines in HARMFUL, any(row["check"] == "B35" for row in findings), findings)
        # Brokers hide this value, so only the script can compare it.
        self.change_copy("super.users=User:kafka;User:admin;User:shop")
        self.assertIn("B36", [row["check"] for row in self.migrate("prepare")[0]["findings"]])
        with self.assertRaisesRegex(AssertionError, "User:shop, but User:admin;User:kafka in the installed file"):
            self.operator.finish(self.folder / "plan.sh", "controllers")
        self.copy_files()

    def test_printed_steps_lead_from_kafka_2_to_kafka_4(self):
        cluster = self.cluster
        access = ["--zookeeper", cluster.zookeeper, "--zk-jaas", cluster.jaas, "--command-config", cluster.home / "admin.properties"]
        layout = ["--voters", cluster.voters, "--controller-dir", cluster.controller_dir]
        self.assertIn(b"B09", cluster.kr("migrate", "check", *access, check=False).stdout, "found without files")
        self.copy_files()
        with producing(self, cluster):
            self.follow_route(self.migrate("prepare", "--properties", self.copies, *access, *layout, code=3)[0]["route"])
            cluster.kr("migrate", "dry-run", *access)
            self.check_changed_inputs()
            self.assertEqual(list(BROKERS), self.migrate("prepare")[0]["compared_brokers"])
            route = self.follow_status()["route"]
            self.operator.env["ZK_JAAS"] = ""
            with self.assertRaisesRegex(AssertionError, "cannot read ZooKeeper, so nothing was changed"):
                self.operator.finish(self.folder / "plan.sh", "clean-up")
            cluster.stop("zookeeper")
            self.follow_route(route)
            until("the route is complete", lambda: self.migrate("status")[0]["route"]["position"] == "done")
        kept = (self.folder / "replaced" / "broker-1.1").read_text()
        self.assertEqual((self.copies / "1.properties").read_text(), kept)
        self.assertEqual(5, cluster.admin("consume", "events", user="shop", check=False).returncode)
