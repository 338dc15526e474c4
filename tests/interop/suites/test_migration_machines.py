"""Migrates Apache Kafka 3.9.2 over real ssh, with the scripts and the example services of `kr migrate prepare` as they are."""

import json
import os
import pathlib
import sys
import tempfile
import time
import unittest

from machines import HOSTS, Machines, is_isolated, run_isolated
from waiting import run

CONTROLLER_FILE = "/etc/kafka/controller.properties"


@unittest.skipUnless(os.getuid() == 0, "the machines need root")
class MachinesSuite(unittest.TestCase):
    def kr(self, *words, **options):
        return run(["kr", *words], env=self.machines.env | {"KR_BOOTSTRAP": "kafka1:9092"}, **options)

    def run_step(self, script, step, code=0):
        """Runs a step that must end with this code. Returns its output."""
        began = time.monotonic()
        done = run(["sh", "-c", 'sh "$@" 2>&1', "sh", self.folder / script, step], env=self.machines.env, check=False, seconds=900)
        output = done.stdout.decode()
        print(f"--- {script} {step}: {time.monotonic() - began:.0f} s\n{output}", file=sys.stderr, flush=True)
        self.assertEqual(code, done.returncode)
        return output

    def run_steps(self, script, *steps):
        """Runs steps that need no attention, and writes a record after each."""
        for step in steps:
            self.assertNotRegex(self.run_step(script, step), "missing on|warning: (the function|before the next)|Permission denied")
            self.records.append(f"{len(self.records)}-{step}")
            self.kr("produce", "orders", stdin=self.records[-1].encode())

    def check_phase(self, name):
        status = json.loads(self.kr("migrate", "status", self.folder, "-o", "json").stdout)
        self.assertEqual(name, status["items"][0]["name"])
        self.assertCountEqual(self.records, self.kr("consume", "orders").stdout.decode().split())
        for host in HOSTS:
            modes = self.machines.on(host, f"stat -c '%U:%G %a' /etc/kafka/server.properties {CONTROLLER_FILE}").stdout
            self.assertEqual(["root:kafka 640"] * 2, modes.decode().splitlines())
            self.assertEqual(b"", self.machines.on(host, "find /var/lib/kafka* /var/log/kafka ! -user kafka").stdout)

    def set_up_cluster(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kr-machines-", ignore_cleanup_errors=True)))
        self.machines, self.folder, self.records = Machines(home), home / "migration", []
        self.kr("wait", *(f"--for=broker={id}:unfenced" for id in (1, 2, 3)), "--timeout=2m", seconds=180)
        self.kr("topic", "create", "orders", "-p", 3)

        (home / "brokers").mkdir()
        for host in HOSTS:
            (home / "brokers" / f"{host}.properties").write_bytes(self.machines.on(host, "cat /etc/kafka/server.properties").stdout)
        self.kr("migrate", "prepare", self.folder, "--properties", home / "brokers", "--zookeeper=kafka1:2181/kafka", "--ssh-user=ops")

    def install_examples(self):
        example = self.folder / "services" / "kafka-controller.service"
        for host in HOSTS:
            self.machines.install_service(host, example.name, example.read_text())

    def check_everything_missing_is_listed(self):
        self.machines.on("kafka3", "mv /etc/sudoers.d/ops /etc/sudoers-of-ops")
        output = self.run_step("plan.sh", "controllers", code=1)
        self.machines.on("kafka3", "mv /etc/sudoers-of-ops /etc/sudoers.d/ops")

        for host in HOSTS:
            self.assertIn(f"missing on {host}: the service kafka-controller", output)
            self.machines.on(host, f"test ! -e {CONTROLLER_FILE}")
        self.assertIn("missing on kafka3: sudo without a password for systemctl restart kafka", output)
        self.assertIn("missing on kafka3: the file /etc/kafka/server.properties, readable by ops", output)
        self.assertNotIn("GO:", output)

    def check_ended_service_is_shown(self):
        self.machines.on("kafka2", "echo Environment=KAFKA_OPTS=-XX:+Mistyped >>/etc/systemd/system/kafka-controller.service")
        output = self.run_step("plan.sh", "controllers", code=1)
        self.assertRegex(output, "controller-3002: its service on kafka2 has ended.*\n(.*\n)*.*Unrecognized VM option 'Mistyped'")
        self.install_examples()

    def test_migration_and_rollback_need_no_repair_with_sudo_or_as_root(self):
        if not is_isolated():
            run_isolated(self)
            return
        self.set_up_cluster()
        self.check_everything_missing_is_listed()

        self.install_examples()
        self.run_steps("plan.sh", "zookeeper", "controllers", "brokers", "dual-write")
        self.check_phase("dual-write")
        self.run_steps("rollback.sh", "1")
        self.run_step("rollback.sh", "2")
        self.run_steps("rollback.sh", "3")
        self.check_phase("zookeeper")

        self.kr("migrate", "prepare", self.folder, "--ssh-user=root")
        for host in HOSTS:
            self.machines.on(host, f"rm -r {CONTROLLER_FILE} /var/log/kafka/controller")
        self.check_ended_service_is_shown()
        self.run_steps("plan.sh", "controllers", "brokers", "dual-write", "final", "clean-up")
        self.check_phase("final")
