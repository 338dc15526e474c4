"""Watches a migration of Apache Kafka 3.9.2 with two screens: one has the folder, and the other only the brokers.

The copy, phase D, can be shorter than a poll. To renew the picture of the manual, set KR_PICTURES to the path of docs/pictures.
"""

import json
import os
import pathlib
import unittest

from migrating_cluster import CONTROLLERS, MigratingCluster
from screen import RecordedScreen

BROKERS = (1, 2)
CONTROLLER = CONTROLLERS[0]
OVERVIEW, QUORUM = "1", "2"
LED_BY_BROKER = r"ZooKeeper's controller: broker \d, ZooKeeper epoch \d"
LED_BY_KRAFT = rf"ZooKeeper's controller: KRaft controller {CONTROLLER}, ZooKeeper epoch \d"
HANDOVER = rf"handover from broker \d to KRaft controller {CONTROLLER}"
ACTIVE = rf"(ontroller|node) {CONTROLLER}, epoch \d"
UNDER_WAY = "Migration to KRaft: under way"
# The disk of this machine may really be full, which is one alarm for each broker.
NO_FALSE_ALARM = r"Healthy|[Nn]o alarms|( 2 alarms|\+1 alarm)(?s:.*)broker 1 is nearly full(?s:.*)broker 2 is nearly full"
NO_MIGRATION = r"(?s)\A(?!.*Migration to KRaft)"


class MigrationScreenSuite(unittest.TestCase):
    def setUp(self):
        cluster = self.cluster = self.enterContext(MigratingCluster("migration-screen", BROKERS))
        cluster.admin("wait", *(f"--for=broker={node}:unfenced" for node in BROKERS))
        cluster.admin("topic", "create", "orders", "-p", 4)

        self.folder = cluster.home / "migration"
        inputs = ["--properties", cluster.home / "before", "--zookeeper", cluster.zookeeper]
        layout = ["--voters", cluster.voters.split(",")[0], "--controller-dir", cluster.controller_dir]
        # A single controller is a finding, which does not matter here.
        prepared = cluster.kr("migrate", "prepare", self.folder, *inputs, *layout, check=False)
        self.assertIn(prepared.returncode, (0, 3), prepared.stderr)

        self.guided = self.enterContext(RecordedScreen(["--migration", self.folder], cluster.env, cluster.home / "guided"))
        self.plain = self.enterContext(RecordedScreen(["-b", cluster.bootstrap], cluster.env, cluster.home / "plain"))

    def install(self, node, letter):
        [file] = self.folder.glob(f"{letter}-*/*-{node}.properties")
        self.cluster.put(node, file)

    def restart(self, node, letter):
        self.install(node, letter)
        self.cluster.restart(node)

    def info(self):
        return json.loads(self.cluster.admin("cluster", "info", "-o", "json").stdout)["items"][0]

    def check(self, phase, modes, guided, plain):
        """Waits until each screen shows its patterns without an alarm, and prints the pages."""
        shown = [f"phase {phase}", modes, *guided]
        if UNDER_WAY in plain:
            plain = [*plain, modes]
        with self.subTest(phase=phase, modes=modes):
            print(self.guided.wait_for("overview.txt", OVERVIEW, NO_FALSE_ALARM, *shown))
            print(self.guided.wait_for("quorum.txt", QUORUM, *shown))
            print(self.plain.wait_for("overview.txt", OVERVIEW, NO_FALSE_ALARM, *plain), flush=True)

    def test_screen_names_each_phase_without_a_false_alarm(self):
        cluster = self.cluster
        self.check("A zookeeper", "brokers 1,2 in ZooKeeper mode", [LED_BY_BROKER], [NO_MIGRATION])
        self.assertIn(self.info()["controller"], BROKERS)

        self.install(CONTROLLER, "B")
        cluster.format(CONTROLLER, self.info()["cluster_id"], "3.9")
        cluster.start(CONTROLLER)
        self.check("B controllers", "brokers 1,2 in ZooKeeper mode", [LED_BY_BROKER, f"{CONTROLLER} waits"], [NO_MIGRATION])

        self.restart(1, "C")
        self.check("C brokers", "broker 2 in ZooKeeper mode; broker 1 in migration mode", [LED_BY_BROKER], [UNDER_WAY])

        self.restart(2, "C")
        taken_over = [LED_BY_KRAFT, HANDOVER, ACTIVE]
        self.check("E hybrid", "brokers 1,2 in migration mode", taken_over, [UNDER_WAY, "unknown: brokers in migration mode"])
        self.assertIsNone(self.info()["controller"])
        self.assertIsNone(json.loads(cluster.admin("pulse", "-o", "json", check=False).stdout)["items"][0]["controller"])

        # ZooKeeper still names a KRaft controller that has stopped.
        cluster.stop(CONTROLLER)
        print(self.guided.wait_for("overview.txt", OVERVIEW, "no active controller answers"))
        cluster.start(CONTROLLER)
        self.guided.wait_for("overview.txt", OVERVIEW, ACTIVE)

        self.restart(1, "F")
        self.check("E hybrid", "broker 2 in migration mode; broker 1 in KRaft mode", taken_over, [UNDER_WAY, ACTIVE])
        if pictures := os.environ.get("KR_PICTURES"):
            pathlib.Path(pictures, "migration.svg").write_text(self.guided.export("overview.svg", OVERVIEW))

        self.restart(2, "F")
        self.check("F dual-write", "brokers 1,2 in KRaft mode", taken_over, [UNDER_WAY, ACTIVE])

        self.restart(CONTROLLER, "G")
        self.check("G final", "brokers 1,2 in KRaft mode", ["ZooKeeper is no longer used"], [NO_MIGRATION, ACTIVE])
