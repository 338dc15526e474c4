"""Judges the files of the phases and the final file of generated Compose projects with `docker compose config`, which needs no engine.

KR_INTEROP_ROUNDS sets the number of projects (default 8), and KR_INTEROP_SEED the seed of the first (default 1).
"""

import json
import os
import pathlib
import re
import tempfile
import unittest
from typing import Any

from cluster import KR
from compose.client import CLIENT
from compose.generated import APPLICATION, SECRET, Generator, Project
from waiting import run

SEED = int(os.environ.get("KR_INTEROP_SEED", "1"))
ROUNDS = int(os.environ.get("KR_INTEROP_ROUNDS", "8"))
# Variables that a broker gets in migration mode, and those that differ in KRaft mode, without the prefix of the image.
OF_QUORUM = {"CONTROLLER_QUORUM_VOTERS", "CONTROLLER_LISTENER_NAMES", "LISTENER_SECURITY_PROTOCOL_MAP"}
OF_MIGRATION = OF_QUORUM | {"ZOOKEEPER_METADATA_MIGRATION_ENABLE", "INTER_BROKER_PROTOCOL_VERSION"}
OF_ZOOKEEPER = {"BROKER_ID", "ZOOKEEPER_CONNECT", "ZOOKEEPER_SESSION_TIMEOUT_MS"}
OF_KRAFT = OF_QUORUM | OF_ZOOKEEPER | {"NODE_ID", "PROCESS_ROLES", "CLUSTER_ID"}
# Variables in which a controller may differ from its broker.
OF_CONTROLLER = OF_MIGRATION | OF_KRAFT | {"LISTENERS", "ADVERTISED_LISTENERS", "LOG_DIRS"}
PLANNED = {
    "A-zookeeper": set(),
    "B-controllers": set(),
    "C-brokers": OF_MIGRATION,
    "F-dual-write": OF_KRAFT,
    "G-final": OF_KRAFT,
}

Service = dict[str, Any]


def variables(service: Service) -> dict[str, str]:
    """Returns the variables of a container. One without a value is not set."""
    return {name: value for name, value in service.get("environment", {}).items() if value is not None}


def changed_variables(old: Service, new: Service) -> set[str]:
    """Returns the names that differ, without the prefix of the image."""
    changed = variables(old).items() ^ variables(new).items()
    return {re.sub("^KAFKA_(CFG_|KRAFT_)?", "", name) for name, _ in changed}


def without(service: Service, *fields: str) -> Service:
    return {name: value for name, value in service.items() if name not in fields}


@unittest.skipUnless(CLIENT.exists(), "Docker Compose is installed only with micromamba")
class ComposeProjectsSuite(unittest.TestCase):
    def test_migration_changes_only_its_own_variables(self) -> None:
        for seed in range(SEED, SEED + ROUNDS):
            with self.subTest(seed=seed), tempfile.TemporaryDirectory(prefix="kr-projects-") as directory:
                self.home = pathlib.Path(directory)
                project = Generator(seed).generate()
                self.prepare(project)

                original = self.services()
                for phase in PLANNED:
                    self.check_phase(project, original, phase)
                self.check_final_file(project, original)
                self.check_last_commands()

    def call(self, *command: object, check: bool = True) -> Any:
        return run(command, env={"PATH": os.environ["PATH"], "HOME": str(self.home)}, check=check)

    def prepare(self, project: Project) -> None:
        for name, text in project.files.items():
            (self.home / name).write_bytes(text.encode())
        inputs = ["--properties", self.home / "compose.yml", "--zk-dump", self.home / "zk.json"]
        done = self.call(KR, "migrate", "prepare", self.home / "migration", *inputs, check=False)
        self.assertTrue((self.home / "migration/compose.final.yml").exists(), (done.stdout + done.stderr).decode())

    def services(self, phase: str | None = None) -> dict[str, Service]:
        file = self.home / (f"migration/{phase}/compose.yml" if phase else "compose.yml")
        done = self.call(CLIENT, f"--file={file}", f"--project-directory={self.home}", "--profile=kafka", "config", "--format=json")
        services: dict[str, Service] = json.loads(done.stdout)["services"]
        return services

    def check_phase(self, project: Project, original: dict[str, Service], phase: str) -> None:
        services = self.services(phase)
        for name, old in original.items():
            planned = PLANNED[phase] if name in project.brokers else set()
            if not planned:
                self.assertEqual(services[name], old, f"{phase}: {name}")
                continue
            fields = ("environment", "depends_on")
            self.assertEqual(without(services[name], *fields), without(old, *fields), f"{phase}: {name}")
            self.assertEqual(changed_variables(old, services[name]), planned, f"{phase}: {name}")
            if planned == OF_KRAFT:
                self.assertFalse({project.prefix + name for name in OF_ZOOKEEPER} & variables(services[name]).keys(), phase)

        controllers = services.keys() - original.keys()
        self.assertEqual(bool(controllers), phase != "A-zookeeper")
        for name in controllers:
            self.assertLessEqual(changed_variables(original["kafka-1"], services[name]), OF_CONTROLLER, f"{phase}: {name}")
            of_brokers = {f"{project.prefix}BROKER_ID", f"{project.prefix}ADVERTISED_LISTENERS"}
            self.assertFalse(of_brokers & variables(services[name]).keys(), f"{phase}: {name}")
        text = (self.home / "migration" / phase / "compose.yml").read_text()
        self.assertNotIn(SECRET, text)
        self.assertNotIn("Make these edits", text)

    def check_final_file(self, project: Project, original: dict[str, Service]) -> None:
        last_phase = self.services("G-final")
        text = (self.home / "migration/compose.final.yml").read_text()
        (self.home / "compose.yml").write_bytes((self.home / "migration/compose.final.yml").read_bytes())
        self.assertNotIn("Make these edits", text)

        services = self.services()

        self.assertNotIn(SECRET, text)
        self.assertIn(APPLICATION, text)
        for comment in re.findall("# [^\r\n]*", project.files["compose.yml"]):
            self.assertIn(comment, text)
        self.assertEqual(services.keys(), last_phase.keys() - {"zookeeper"})
        self.assertEqual(services["shop"], original["shop"])
        controllers = last_phase.keys() - original.keys()
        for name, service in services.items():
            fields = ("environment", "depends_on")
            self.assertEqual(without(service, *fields), without(last_phase[name], *fields), name)
            self.assertEqual(variables(service), variables(last_phase[name]), name)
            self.assertEqual(set(service.get("depends_on", [])), controllers if name in project.brokers else set(), name)

    def check_last_commands(self) -> None:
        """Only a command that names a service activates its profile, and spares the containers of other files."""
        script = (self.home / "migration/plan.sh").read_text()
        self.assertNotIn("--remove-orphans", script)
        self.assertEqual(re.findall("rm --stop --force (.*)", script), ["zookeeper"])

        services = dict(re.findall(r"(\S+)\) container='?([^' ]+)", script))
        nodes = re.findall("  apply_final_file (.*)", script)[0].split()
        self.assertEqual(nodes, sorted(nodes, key=lambda node: node.startswith("broker")))
        self.assertEqual({services[node] for node in nodes}, self.services().keys() - {"shop"})
