"""Migrates Compose projects with the files of `kr migrate prepare` as they are. The real Compose merges them; no real engine runs."""

import itertools
import json
import os
import pathlib
import shlex
import shutil
import sys
import tempfile
import time
import unittest

from cluster import KR
from compose.engine import CLIENT, Container, merge
from compose.images import StartRefused
from compose.setups import BITNAMI, CLUSTER_ID, CONFLUENT, DEBEZIUM, OLD_BITNAMI, export
from machines import is_isolated, run_isolated
from waiting import run

# Mode of the brokers and of the controllers. None means that they do not run.
MODES = {
    "A-zookeeper": ("zookeeper", None),
    "B-controllers": ("zookeeper", "migration"),
    "C-brokers": ("migration", "migration"),
    "F-dual-write": ("kraft", "migration"),
    "G-final": ("kraft", "kraft"),
}
FORWARD = ("B-controllers", "C-brokers", "F-dual-write")


@unittest.skipUnless(CLIENT.exists(), "Docker Compose is installed only with micromamba")
class ProjectCase(unittest.TestCase):
    def write_project(self, setup, brokers):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kr-compose-", ignore_cleanup_errors=True)))
        self.file = self.home / "shop" / "compose.yml"
        self.folder = self.home / "shop" / "migration"
        self.file.parent.mkdir()
        self.file.write_text(setup.file(brokers))

        programs = self.home / "bin"
        programs.mkdir()
        (programs / "kr").symlink_to(KR)
        paths = [f"PYTHONPATH={pathlib.Path(__file__).parent}", f"KR_INTEROP_CACHE={os.environ['KR_INTEROP_CACHE']}"]
        docker = shlex.join(["env", *paths, sys.executable, "-B", "-m", "compose", str(self.home)])
        (programs / "docker").write_text(f'#!/bin/sh\nexec {docker} "$@"\n')
        (programs / "docker").chmod(0o755)
        self.env = {"PATH": f"{programs}:{os.environ['PATH']}", "HOME": str(self.home)}

    def kr(self, *words, **options):
        return run([KR, *words], env=self.env, **options).stdout.decode()

    def prepare(self, *options):
        self.kr("migrate", "prepare", self.folder, "--properties", self.file, *options)


class StartRulesSuite(ProjectCase):
    """Creates the containers of every phase, without running them."""

    def check_node(self, container, mode, role):
        start = container.configure()
        settings = start.settings
        is_kraft = role == "controller" or mode == "kraft"
        self.assertEqual(role if is_kraft else None, settings.get("process.roles"))
        self.assertEqual(CLUSTER_ID if is_kraft else None, start.cluster_id)
        self.assertEqual(mode == "migration", settings.get("zookeeper.metadata.migration.enable") == "true")
        self.assertEqual("" if mode == "kraft" else "zookeeper:2181", settings.get("zookeeper.connect", ""))

        if mode != "zookeeper":
            self.assertIn(f"{settings['controller.listener.names']}:", settings["listener.security.protocol.map"])
            hosts = [voter.split("@")[1].split(":")[0] for voter in settings["controller.quorum.voters"].split(",")]
            self.assertCountEqual([name for name in container.project["services"] if name.startswith("controller")], hosts)
        if role == "controller":
            address = settings.get("advertised.listeners", settings["listeners"]).split("://")[1]
            self.assertIn(f"{settings['node.id']}@{address}", settings["controller.quorum.voters"].split(","))
            self.assertIn(address.split(":")[1], [port["published"] for port in container.state()["service"]["ports"]])

        data = container.locate(settings["log.dirs"])
        self.assertTrue(data.is_relative_to(self.home / "volumes"), f"{data} is in no named volume")
        identity = (settings.get("node.id") or settings["broker.id"], data)
        self.assertEqual(self.identities.setdefault(container.name, identity), identity)

    def check_phase(self, phase, *overrides):
        project = merge([self.file, *overrides])
        modes = dict(zip(("broker", "controller"), MODES[phase]))
        for name, service in project["services"].items():
            role = "controller" if name.startswith("controller") else "broker"
            if name != "zookeeper" and modes[role]:
                with self.subTest(phase=phase, service=name):
                    container = Container(self.home, project, name)
                    container.create(service)
                    self.check_node(container, modes[role], role)

    def test_every_phase_starts_in_its_mode_with_its_data(self):
        for setup, brokers in itertools.product((CONFLUENT, BITNAMI, OLD_BITNAMI, DEBEZIUM), (1, 3)):
            with self.subTest(image=setup.kafka, prefix=setup.prefix, brokers=brokers):
                self.write_project(setup, brokers)
                self.identities = {}
                self.check_phase("A-zookeeper")
                (self.home / "zk.json").write_text(export(brokers))
                self.prepare("--zk-dump", self.home / "zk.json", "--release=3.9.2")

                for phase in (*FORWARD, "C-brokers", "A-zookeeper", *FORWARD, "G-final"):
                    self.check_phase(phase, self.folder / phase / "compose.yml")

                shutil.copy(self.folder / "compose.final.yml", self.file)
                shutil.rmtree(self.folder)
                self.check_phase("G-final")
                self.assertCountEqual(self.identities, merge([self.file])["services"])
                self.assertEqual(2 * brokers, len({data for _, data in self.identities.values()}))

    def test_stand_in_keeps_only_volumes_and_refuses_kraft_without_cluster_id(self):
        self.write_project(CONFLUENT, 1)
        project = merge([self.file])
        service = project["services"]["kafka1"]
        container = Container(self.home, project, "kafka1")
        container.create(service)
        paths = ("/var/lib/kafka/data/log", "/tmp/log")
        for path in paths:
            container.locate(path).touch()

        service["environment"]["KAFKA_PROCESS_ROLES"] = "broker"
        container.create(service)
        self.assertEqual([True, False], [container.locate(path).exists() for path in paths])
        self.assertRaisesRegex(StartRefused, "CLUSTER_ID", container.configure)


@unittest.skipUnless(os.getuid() == 0, "the containers need root")
class MigrationSuite(ProjectCase):
    """Runs the services as Apache Kafka."""

    def compose(self, *words):
        return run([self.home / "bin" / "docker", "compose", "-f", self.file, *words], env=self.env, seconds=900).stdout.decode()

    def client(self, *words, **options):
        return self.kr(*words, "-b", "localhost:9092", "--timeout=3m", seconds=240, **options)

    def write_records(self):
        records = [str(len(self.records) + index) for index in range(30)]
        self.client("produce", "orders", stdin="\n".join(records).encode())
        self.records += records

    def run_steps(self, script, *steps):
        """Runs steps that must succeed, and writes records after each."""
        for step in steps:
            began = time.monotonic()
            done = run(["sh", "-c", 'sh "$@" 2>&1', "sh", self.folder / script, step], env=self.env, check=False, seconds=900)
            print(f"--- {script} {step}: {time.monotonic() - began:.0f} s\n{done.stdout.decode()}", file=sys.stderr, flush=True)
            self.assertEqual(0, done.returncode)
            self.write_records()

    def check_phase(self, name):
        self.assertEqual(name, json.loads(self.kr("migrate", "status", self.folder, "-o", "json"))["items"][0]["name"])
        self.assertCountEqual(self.records, self.client("consume", "orders").split())

    def check_final_file(self, brokers):
        shutil.copy(self.folder / "compose.final.yml", self.file)
        shutil.rmtree(self.folder)
        self.compose("up", "-d", "--remove-orphans", "-t", 300)
        self.assertFalse(Container(self.home, merge([self.file]), "zookeeper").state())

        # Even if the final file changes no service, new containers must start from it.
        nodes = sorted(merge([self.file])["services"], reverse=True)
        self.compose("stop", "-t", 300, *nodes)
        self.compose("rm", "-f")
        self.compose("up", "-d")
        self.client("wait", f"--for=brokers={brokers}", "--for=isr-full")

        self.client("topic", "create", "after")
        self.write_records()
        self.assertCountEqual(self.records, self.client("consume", "orders").split())

    def run_migration(self, brokers, with_rollback):
        self.records = []
        self.compose("up", "-d")
        self.client("wait", f"--for=brokers={brokers}")
        self.client("topic", "create", "orders", "-p", 3, "-r", brokers)
        self.write_records()
        self.prepare("--zookeeper=localhost:2181")

        self.run_steps("plan.sh", "zookeeper", "controllers", "brokers", "dual-write")
        self.check_phase("dual-write")
        if with_rollback:
            self.run_steps("rollback.sh", "1", "2", "3")
            self.check_phase("zookeeper")
            self.run_steps("plan.sh", "controllers", "brokers", "dual-write")

        self.run_steps("plan.sh", "final", "clean-up")
        self.check_phase("final")
        self.check_final_file(brokers)

    def migrate(self, setup, brokers, with_rollback=False):
        if not is_isolated():
            run_isolated(self)
            return

        self.write_project(setup, brokers)
        try:
            self.run_migration(brokers, with_rollback)
        except Exception:
            for log in self.home.glob("containers/*/*/log"):
                print(f"--- {log.parent.name}\n{log.read_text(errors='replace')[-2000:]}", file=sys.stderr)
            raise

    def test_three_confluent_brokers_migrate(self):
        self.migrate(CONFLUENT, 3)

    def test_one_bitnami_broker_migrates_after_a_rollback(self):
        self.migrate(OLD_BITNAMI, 1, with_rollback=True)

    def test_one_debezium_broker_migrates(self):
        self.migrate(DEBEZIUM, 1)
