"""Migrates Compose projects with the unchanged files of `kr migrate prepare`, on Docker and on Podman."""

import functools
import itertools
import json
import math
import re
import shutil
import sys

from cluster import KR
from compose.cases import DockerCase, PodmanCase, ProjectCase
from compose.client import CLIENT, merge
from compose.ledger import Ledger, repeating
from compose.setups import (
    ANONYMOUS_BROKER,
    ANONYMOUS_ZOOKEEPER,
    AUTHORIZED,
    BITNAMI,
    CLUSTER_ID,
    CONFLUENT,
    DEBEZIUM,
    HOST_NETWORK,
    LOCALHOST,
    OLD_BITNAMI,
    OLD_CONFLUENT,
    PASSWORD,
    UI,
    WURSTMEISTER,
    WURSTMEISTER_ADDRESSES,
    export,
)
from compose.volumes import Container
from waiting import until

# Mode of the brokers and of the controllers. None means that they do not run.
MODES = {
    "A-zookeeper": ("zookeeper", None),
    "B-controllers": ("zookeeper", "migration"),
    "C-brokers": ("migration", "migration"),
    "F-dual-write": ("kraft", "migration"),
    "G-final": ("kraft", "kraft"),
}
FORWARD = ("B-controllers", "C-brokers", "F-dual-write")
# Longest failover: ZooKeeper's session timeout of 18 seconds, and the 10 seconds in which a client gives up a lost address.
FAILOVER_SECONDS = 28
EXPECTED_PROBLEMS = {
    # ZooKeeper is stopped while its data is copied.
    ("upgrade.sh", "services"): ("STUCK O02",),
    # While a rollback hands over to a broker, the controllers lose their majority.
    ("rollback.sh", "2"): ("ALARM M06",),
}


class StartRulesSuite(ProjectCase):
    """Applies the start rules of Bitnami's and Debezium's images to the services of every phase, without running them."""

    def check_node(self, project, service, mode, role):
        container = self.containers.setdefault(service, Container(self.home))
        start = container.replace(project["services"][service])
        settings = start.settings
        is_kraft = role == "controller" or mode == "kraft"
        self.assertEqual(role if is_kraft else None, settings.get("process.roles"))
        self.assertEqual(CLUSTER_ID if is_kraft else None, start.cluster_id)
        self.assertEqual(mode == "migration", settings.get("zookeeper.metadata.migration.enable") == "true")
        self.assertEqual("" if mode == "kraft" else "zookeeper:2181", settings.get("zookeeper.connect", ""))

        if mode != "zookeeper":
            self.assertIn(f"{settings['controller.listener.names']}:", settings["listener.security.protocol.map"])
            hosts = [voter.split("@")[1].split(":")[0] for voter in settings["controller.quorum.voters"].split(",")]
            self.assertCountEqual([name for name in project["services"] if name.startswith("controller")], hosts)
        if role == "controller":
            address = settings.get("advertised.listeners", settings["listeners"]).split("://")[1]
            self.assertIn(f"{settings['node.id']}@{address}", settings["controller.quorum.voters"].split(","))
            self.assertIn(address.split(":")[1], [port["published"] for port in project["services"][service]["ports"]])

        data = container.locate(settings["log.dirs"])
        self.assertTrue(data.is_relative_to(self.home / "volumes"), f"{data} is in no named volume")
        identity = (settings.get("node.id") or settings["broker.id"], data)
        self.assertEqual(self.identities.setdefault(service, identity), identity)

    def check_phase(self, phase):
        project = merge([self.file])
        modes = dict(zip(("broker", "controller"), MODES[phase]))
        for name in project["services"]:
            role = "controller" if name.startswith("controller") else "broker"
            if name != "zookeeper" and modes[role]:
                with self.subTest(phase=phase, service=name):
                    self.check_node(project, name, modes[role], role)

    def test_every_phase_starts_in_its_mode_with_its_data(self):
        for setup, brokers in itertools.product((BITNAMI, OLD_BITNAMI, DEBEZIUM), (1, 3)):
            with self.subTest(image=setup.kafka, prefix=setup.prefix, brokers=brokers):
                self.write_project(setup.file(brokers))
                self.containers = {}
                self.identities = {}
                self.check_phase("A-zookeeper")
                (self.home / "zk.json").write_text(export(brokers))
                self.prepare("--zk-dump", self.home / "zk.json", "--release=3.9.2")

                for phase in (*FORWARD, "C-brokers", "A-zookeeper", *FORWARD, "G-final"):
                    shutil.copy(self.folder / phase / "compose.yml", self.file)
                    self.check_phase(phase)

                shutil.copy(self.folder / "compose.final.yml", self.file)
                shutil.rmtree(self.folder)
                self.check_phase("G-final")
                self.assertCountEqual(self.identities, merge([self.file])["services"])
                self.assertEqual(2 * brokers, len({data for _, data in self.identities.values()}))


class FirstChangeTests:
    """Gives the script files that pass the offline checks, and do not fit the running project."""

    def check_stop(self, *parts):
        before = self.engine.text("ps", "--all", "--quiet")
        output = self.run_script("plan.sh", "controllers", code=1)

        for part in (*parts, "nothing was changed"):
            self.assertIn(part, output)
        self.assertNotIn(PASSWORD, output)
        self.assertEqual(before, self.engine.text("ps", "--all", "--quiet"))

    def check_stop_with_variable(self, phase, service, variable, *parts):
        """Gives the file of a phase one more variable, and then restores it."""
        path = self.folder / phase / "compose.yml"
        generated = path.read_text()
        project = merge([path], f"--project-directory={self.file.parent}")
        project["services"][service]["environment"].update([variable.split("=", 1)])
        path.write_text(json.dumps(project))

        self.check_stop(*parts)
        path.write_text(generated)

    def test_moved_listener_and_taken_port_stop_the_script(self):
        self.start(HOST_NETWORK)
        self.prepare("--zookeeper=localhost:2181", "-b", self.bootstrap)

        listeners = "KAFKA_LISTENERS=INSIDE://:19092,OUTSIDE://:29092"
        self.check_stop_with_variable("C-brokers", "kafka1", listeners, "would move the listener OUTSIDE", "port 29092")
        self.check_stop_with_variable("B-controllers", "controller-3001", "KAFKA_JMX_PORT=9101", "in use on its network: 9101\n")

        # The second run finds the ports of the running controller.
        for step in ("controllers", "controllers", "brokers"):
            self.assertNotIn("warning:", self.run_script("plan.sh", step))

    def test_files_that_kr_has_not_read_stop_the_script_until_they_are_merged(self):
        self.start(CONFLUENT.file(1))
        self.edit("  kafka1:\n", "  kafka1:\n    profiles: [kafka]\n")
        self.prepare("--zookeeper=localhost:2181")

        second = self.file.with_name("docker-compose.override.yml")
        second.write_text("services: {kafka1: {environment: {STAGE: production}}}")
        self.check_stop("without -f, Compose merges more files")

        second = second.rename(self.file.with_name("production.yml"))
        self.compose("--file", second, "up", "--detach", "--no-deps", "--timeout=300", "kafka1")
        self.client("wait", "--for=isr-full")
        self.check_stop("the containers were made with", "production.yml")

        self.file.write_text(self.compose("--file", second, "--profile=*", "config"))
        self.prepare()
        self.run_script("plan.sh", "controllers")

    def test_failed_copy_leaves_the_old_container_running(self):
        self.start(ANONYMOUS_BROKER.replace("      KAFKA_BROKER_ID", "      KAFKA_LOG_DIRS: /tmp/logs\n      KAFKA_BROKER_ID"))
        self.client("topic", "create", "orders")
        self.client("produce", "orders", stdin=b"kept")
        self.prepare(check=False)
        text = self.file.read_text()

        self.engine("run", "--rm", "--user=0", "--volume=shop_kafka1-data:/v", CONFLUENT.kafka, "sh", "-c", "echo other >/v/file")
        self.assertIn("already has data", self.run_script("upgrade.sh", "services", code=1))
        self.assertEqual((text, ["kept"]), (self.file.read_text(), self.client("consume", "orders").split()))

        self.engine("volume", "rm", "shop_kafka1-data")
        self.file.write_text(text + "# a later edit\n")
        self.assertIn("has changed since", self.run_script("upgrade.sh", "services", code=1))
        self.prepare(check=False)
        self.run_script("upgrade.sh", "services")
        self.assertEqual(["kept"], self.client("consume", "orders").split())

    def test_published_port_of_another_project_stops_the_script(self):
        self.start(CONFLUENT.file(1))
        self.prepare("--zookeeper=localhost:2181")

        self.engine("run", "--detach", "--publish=127.0.0.1:9093:80", CONFLUENT.kafka, "sleep", "infinity")
        self.check_stop("the engine cannot start a container of the service controller-3001", "if port 9093 of the host is in use")


class MigrationTests:
    """Migrates while a producer writes, and while `kr migrate status` runs."""

    def open_ledger(self):
        """Creates the topic, and measures for how long writes may stop."""
        self.client("topic", "create", "orders", "-p", 1, "-r", self.brokers)
        self.ledger = Ledger(self.produce)
        self.topics = itertools.count()
        self.alarms = set()

        self.allowed_delay = FAILOVER_SECONDS
        if self.brokers == 1:
            restart = self.ledger.longest_delay_during(self.replace_broker)
            self.allowed_delay += restart
            print(f"--- a restart stops writes for {restart:.1f} s", file=sys.stderr)

    def find_alarms(self, expected):
        done = self.call(KR, "migrate", "status", self.folder, check=False)
        lines = re.findall("^(?:ALARM|STUCK).*", (done.stdout + done.stderr).decode(), re.MULTILINE)
        self.alarms |= {line for line in lines if not line.startswith(expected)}

    def run_steps(self, script, *steps):
        """Runs steps that must succeed. Returns the output of the last one."""
        outputs = []
        for step in steps:
            expected = EXPECTED_PROBLEMS.get((script, step), ())
            with repeating(functools.partial(self.find_alarms, expected), pause=2):
                delay = self.ledger.longest_delay_during(lambda step=step: outputs.append(self.run_script(script, step)))
            print(f"--- writes stopped for {delay:.1f} s; alarms so far: {sorted(self.alarms)}", file=sys.stderr, flush=True)

            self.assertLess(delay, self.allowed_delay)
            self.check_controller()
        return outputs[-1]

    def check_controller(self):
        """Checks that the controller reaches the brokers: only then does a new topic get its leaders."""
        topic = f"new-{next(self.topics)}"
        self.client("topic", "create", topic, "-p", 1, "-r", self.brokers)
        self.client("produce", topic, stdin=b"first")

    def check_records(self):
        self.assertEqual(self.ledger.records, self.client("consume", "orders").split())

    def check_phase(self, name):
        self.assertEqual(name, json.loads(self.kr("migrate", "status", self.folder, "-o", "json"))["items"][0]["name"])
        self.check_records()

    def migrate_and_roll_back(self):
        self.prepare("--zookeeper=localhost:2181")
        self.run_steps("plan.sh", "zookeeper", "controllers", "brokers", "dual-write")
        self.check_phase("dual-write")

        self.run_steps("rollback.sh", "1", "2", "3")
        self.check_phase("zookeeper")

    def down_and_up(self, replaces_brokers=False):
        """A plain `up` changes containers only in the middle of a rollback. `down` abandons their anonymous volumes."""
        before = self.engine.text("ps", "--all", "--quiet")
        self.compose("up", "--detach", "--timeout=300")
        self.assertEqual(replaces_brokers, before != self.engine.text("ps", "--all", "--quiet"))

        self.compose("down")
        self.assertEqual([], self.engine.containers())
        self.compose("up", "--detach")
        until("the brokers run", self.start_brokers, seconds=300)
        self.check_controller()
        self.ledger.write()
        self.check_records()

    def start_brokers(self):
        """Returns true if all are ready. One that `down` has killed exits at its start until its old ZooKeeper session expires."""
        self.compose("start")
        conditions = (f"--for=brokers={self.brokers}", "--for=isr-full")
        return self.call(KR, "wait", *conditions, *self.addresses, "--timeout=20s", check=False).returncode == 0

    def upgrade(self, *steps):
        """Runs the script that comes before the migration, and then the command that it names."""
        self.assertIn("upgrade.sh services", self.prepare(check=False))
        output = self.run_steps("upgrade.sh", *steps)
        self.find_alarms(expected=())
        shutil.copy(self.folder / "upgrade.sh", self.folder / "old-upgrade.sh")
        self.call("sh", "-c", output.rsplit("next: ", 1)[1])

    def repair_old_file(self, phase, step, services=("kafka1", "kafka2", "kafka3")):
        """Brings brokers back with their settings for ZooKeeper, and runs the step that `status` must name."""
        shutil.copy(self.folder / "A-zookeeper/compose.yml", self.file)
        self.assertIn("the migration has begun", self.run_script("old-upgrade.sh", "services", code=1))
        self.compose("up", "--detach", "--no-deps", "--timeout=300", *services)

        status = functools.partial(self.kr, "migrate", "status", self.folder, check=False)
        alarm = re.compile(f"ALARM.*plan.sh {step}`", re.DOTALL)
        until("status names the accident", lambda: alarm.search(status()), state=status)
        self.run_script("plan.sh", step)
        self.check_phase(phase)

    def keep_zookeeper_for_a_stranger(self):
        client = ["sh", "-c", "sleep infinity | zookeeper-shell zookeeper:2181"]
        self.engine("run", "--detach", "--name=stranger", "--network=shop_default", CONFLUENT.kafka, *client)
        until("the stranger is connected", lambda: "SyncConnected" in self.engine.logs("stranger"))

        self.assertIn("zookeeper was not removed", self.run_script("plan.sh", "final-file", code=1))
        self.engine("kill", "stranger")
        self.engine("rm", "--force", "stranger")

    def migrate_to_the_end(self, during_dual_write=lambda: None, after_clean_up=lambda: None):
        self.run_steps("plan.sh", "controllers", "brokers", "dual-write")
        self.assertIn("the gate clean-up is closed", self.run_script("plan.sh", "final-file", code=3))
        during_dual_write()
        self.run_steps("plan.sh", "final", "clean-up")
        self.check_phase("final")
        self.assertIn("FINISHED", self.prepare())
        after_clean_up()

        # This container belongs to the same project.
        other_file = self.file.with_name("tools.yml")
        other_file.write_text(f"services: {{tool: {{image: '{CONFLUENT.kafka}', command: [sleep, infinity]}}}}")
        self.call(CLIENT, "--file", other_file, "up", "--detach")
        self.run_steps("plan.sh", "final-file")
        services = [*merge([self.file])["services"], "tool"]
        self.assertNotIn("zookeeper", services)
        self.assertCountEqual([f"shop-{service}-1" for service in services], self.engine.containers())

        self.assertIn("FINISHED", self.prepare())

        # New containers must start from the final file alone, and find their data.
        shutil.rmtree(self.folder)
        self.call(CLIENT, "--file", other_file, "rm", "--stop", "--force")
        self.down_and_up()

    def test_one_broker_migrates_and_rolls_back(self):
        self.start(CONFLUENT.file(1))
        self.open_ledger()

        self.migrate_and_roll_back()
        self.assertEqual(set(), self.alarms)

    def test_down_and_up_in_each_phase_keep_the_records_and_the_rollback(self):
        self.start(ANONYMOUS_ZOOKEEPER)
        self.open_ledger()
        # The other tests judge how long writes stop.
        self.allowed_delay = math.inf
        self.upgrade("services")
        self.down_and_up()
        original = self.file.read_text()

        self.prepare("--zookeeper=localhost:2181")
        for step in ("controllers", "brokers", "dual-write"):
            self.run_steps("plan.sh", step)
            self.down_and_up()
        self.check_phase("dual-write")

        # An edit must survive the rollback, and no script may overwrite it before `prepare` has read it.
        self.edit("services:\n", "services:\n  # edited\n")
        self.assertIn("has changed since", self.run_script("rollback.sh", "1", code=1))
        self.prepare()
        for step in ("1", "2", "3"):
            self.run_steps("rollback.sh", step)
            self.down_and_up(replaces_brokers=step == "2")
        self.check_phase("zookeeper")
        self.assertEqual(original.replace("services:\n", "services:\n  # edited\n"), self.file.read_text())

        self.run_steps("plan.sh", "controllers", "brokers", "dual-write", "final")
        self.down_and_up()
        self.check_phase("final")
        self.assertEqual(set(), self.alarms)

    def test_denied_client_stays_denied_in_each_phase(self):
        self.start(AUTHORIZED)
        self.client("topic", "create", "payroll")
        allow = ("acl", "add", "--allow=User:ANONYMOUS", "--operation=describe,describe-configs", "--yes")
        self.client(*allow, "--topic=payroll")
        self.assertIn("[S14]", self.prepare("--zookeeper=localhost:2181", check=False))
        self.client(*allow, "--cluster", "--unsafe=lockout")
        self.prepare()

        for step in ("controllers", "brokers", "dual-write", "final"):
            self.run_script("plan.sh", step)
            done = self.call(KR, "topic", "delete", "payroll", "--yes", *self.connection, check=False)
            self.assertEqual(5, done.returncode, f"{step}: {done.stderr.decode()}")
            self.assertIn("payroll", self.client("topic", "list"))

    def test_three_brokers_migrate_after_a_rollback(self):
        self.start(CONFLUENT.file(3), brokers=3)
        self.open_ledger()

        self.migrate_and_roll_back()
        self.migrate_to_the_end()
        self.assertEqual(set(), self.alarms)

    def test_old_confluent_brokers_reach_the_final_file_in_spite_of_an_old_file(self):
        self.start(OLD_CONFLUENT.file(3), brokers=3)
        self.open_ledger()

        self.upgrade("services", "protocol")
        self.migrate_to_the_end(
            during_dual_write=lambda: self.repair_old_file("dual-write", "dual-write"),
            after_clean_up=lambda: self.repair_old_file("final", "final-file"),
        )
        self.assertEqual(set(), self.alarms)

    def test_wurstmeister_brokers_reach_the_final_file(self):
        self.start(WURSTMEISTER, brokers=3, client_options=["--address-map", WURSTMEISTER_ADDRESSES])
        self.open_ledger()

        self.upgrade("services", "protocol")
        self.migrate_to_the_end(during_dual_write=lambda: self.repair_old_file("dual-write", "dual-write", ["kafka2"]))
        self.assertEqual(set(), self.alarms)

    def test_localhost_broker_with_a_ui_migrates_after_its_repair_and_a_rollback(self):
        self.start(LOCALHOST + UI)
        self.open_ledger()

        self.upgrade("services")
        self.migrate_and_roll_back()
        self.migrate_to_the_end(after_clean_up=self.keep_zookeeper_for_a_stranger)
        self.assertEqual(set(), self.alarms)


class FirstChangeOnDocker(FirstChangeTests, DockerCase):
    pass


class FirstChangeOnPodman(FirstChangeTests, PodmanCase):
    def test_address_that_leads_elsewhere_stops_the_script(self):
        # The name leads the broker to itself, and other containers to ZooKeeper. Docker would also lead them to the broker.
        text = CONFLUENT.file(1).replace("INSIDE://kafka1", "INSIDE://inside")
        text = text.replace("  zookeeper:\n", "  zookeeper:\n    networks: {default: {aliases: [inside]}}\n")
        self.start(text.replace("  kafka1:\n", "  kafka1:\n    hostname: inside\n"))
        self.prepare("--zookeeper=localhost:2181")
        self.check_stop("controller-3001 cannot connect to broker-1 at inside:19092")

        self.edit("inside:19092", "inside:2181")
        self.replace_broker()
        self.prepare("--zookeeper=localhost:2181")
        self.check_stop("controller-3001 reaches another program than broker-1 at inside:2181")


class MigrationOnDocker(MigrationTests, DockerCase):
    pass


class MigrationOnPodman(MigrationTests, PodmanCase):
    pass
