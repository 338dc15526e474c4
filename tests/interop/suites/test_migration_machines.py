"""Migrates Apache Kafka 3.9.2 with real ssh and systemd, and with the scripts and example services of `kr migrate prepare`."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import sys
import tempfile
import threading
import time
import unittest

from machines import HOSTS, Machines, is_isolated, run_isolated
from waiting import run, until

CONTROLLER_FILE = "/etc/kafka/controller.properties"
# Only the units name this path.
BROKER_FILE = "/etc/kafka/broker.properties"
# A failover takes up to ZooKeeper's session timeout of 18 seconds, plus the election and the client's retry.
FAILOVER_SECONDS = 30


@unittest.skipUnless(os.getuid() == 0, "the machines need root")
class MachinesSuite(unittest.TestCase):
    def kr(self, *words, **options):
        return run(["kr", *words], env=self.machines.env | {"KR_BOOTSTRAP": "kafka1:9092"}, **options)

    def run_in_folder(self, *command):
        """Returns the result of a command, with both of its outputs in stdout."""
        shell = ["sh", "-c", 'cd "$0" && "$@" 2>&1', self.folder]
        return run([*shell, *command], env=self.machines.env, check=False, seconds=900)

    def run_step(self, script, step, code=0):
        """Runs a step of a script or a playbook, which must end with this code. Returns its output."""
        began = time.monotonic()
        command = ["ansible-playbook", script, "--tags"] if script.endswith(".yml") else ["sh", script]
        done = self.run_in_folder(*command, step)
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

    @contextlib.contextmanager
    def writing(self):
        """Writes to each partition in turn. Every write must succeed within the time of a failover, and must be kept."""
        has_ended, durations = threading.Event(), []

        def write():
            while not has_ended.wait(1):
                number, began = len(durations), time.monotonic()
                self.kr("produce", "events", f"--partition={number % 3}", f"--timeout={FAILOVER_SECONDS}s", stdin=b"%d" % number)
                durations.append(time.monotonic() - began)

        self.kr("topic", "create", "events", "-p", 3)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(write)
            try:
                yield
            finally:
                has_ended.set()
                print(f"--- {len(durations)} writes, the slowest in {max(durations, default=0):.1f} s", file=sys.stderr)
            writer.result()
        self.assertLess(max(durations), FAILOVER_SECONDS)
        self.assertCountEqual(range(len(durations)), map(int, self.kr("consume", "events").stdout.split()))

    def check_phase(self, name):
        status = json.loads(self.kr("migrate", "status", self.folder, "-o", "json").stdout)
        self.assertEqual(name, status["items"][0]["name"])
        self.assertCountEqual(self.records, self.kr("consume", "orders").stdout.decode().split())
        for host in HOSTS:
            modes = self.machines.on(host, f"stat -c '%U:%G %a' {BROKER_FILE} {CONTROLLER_FILE}").stdout
            self.assertEqual(["root:kafka 640"] * 2, modes.decode().splitlines())
            self.assertEqual(b"", self.machines.on(host, "find /var/lib/kafka* /var/log/kafka ! -user kafka").stdout)

    def set_up_cluster(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kr-machines-", ignore_cleanup_errors=True)))
        self.machines, self.folder, self.records = Machines(home), home / "migration", []
        self.kr("wait", *(f"--for=broker={id}:unfenced" for id in (1, 2, 3)), "--timeout=2m", seconds=180)
        self.kr("topic", "create", "orders", "-p", 3)

        (home / "brokers").mkdir()
        for host in HOSTS:
            (home / "brokers" / f"{host}.properties").write_bytes(self.machines.on(host, f"cat {BROKER_FILE}").stdout)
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
        self.assertIn(f"missing on kafka3: the file {BROKER_FILE}, readable by ops", output)
        self.assertNotIn("GO:", output)

    def apply_printed_drop_ins(self):
        output = self.run_step("plan.sh", "controllers", code=1)
        repairs = dict(re.findall(r"^hint: run these lines on (\w+),.*?\n(.*?daemon-reload)$", output, re.DOTALL | re.MULTILINE))
        self.assertCountEqual(HOSTS, repairs)
        self.assertIn("has Requires=zookeeper.service", output)

        for host, lines in repairs.items():
            self.machines.on(host, f"test ! -e {CONTROLLER_FILE}")
            run(["ssh", f"ops@{host}", lines], env=self.machines.env)

    def check_playbook_rejects_runs_without_effect(self):
        for options, message in [([], b"missing or unknown step"), (["--check", "--tags=final"], b"--check cannot test")]:
            done = self.run_in_folder("ansible-playbook", "plan.yml", *options)
            self.assertEqual(2, done.returncode)
            self.assertIn(message, done.stdout)

    def check_stop_without_drop_in_ends_the_controller_of_its_host(self):
        def is_active(host):
            return self.machines.on(host, "systemctl is-active kafka-controller", check=False).returncode == 0

        self.machines.on("kafka3", "rm -r /etc/systemd/system/kafka.service.d && systemctl daemon-reload")
        self.machines.on("kafka3", "systemctl stop kafka", seconds=400)
        until("the controller has ended", lambda: not is_active("kafka3"))
        self.assertTrue(is_active("kafka1") and is_active("kafka2"))

    def check_ended_service_is_shown(self):
        example = self.folder / "services" / "kafka-controller.service"
        mistake = "[Service]\nEnvironment=KAFKA_OPTS=-XX:+Mistyped\n"
        self.machines.install_service("kafka2", example.name, example.read_text() + mistake)
        output = self.run_step("plan.sh", "controllers", code=1)
        self.assertRegex(output, "controller-3002: its service on kafka2 has ended.*\n(.*\n)*.*Unrecognized VM option 'Mistyped'")
        self.install_examples()

    def migrate_and_roll_back_with_sudo(self):
        self.run_steps("plan.sh", "zookeeper", "controllers", "brokers", "dual-write")
        self.check_phase("dual-write")
        self.run_steps("rollback.sh", "1")
        self.run_step("rollback.sh", "2")
        self.run_steps("rollback.sh", "3")
        self.check_phase("zookeeper")

    def migrate_with_ansible_as_root(self):
        # The playbook is older than the change of the login, and the former login loses sudo.
        self.kr("migrate", "plan", self.folder, "--report", self.folder / "plan.yml")
        self.kr("migrate", "prepare", self.folder, "--ssh-user=root")
        for host in HOSTS:
            self.machines.on(host, f"rm -r {CONTROLLER_FILE} /var/log/kafka/controller /etc/sudoers.d/ops")

        self.check_playbook_rejects_runs_without_effect()
        self.check_ended_service_is_shown()
        self.run_steps("plan.yml", "controllers", "brokers", "dual-write", "final")
        self.assertIn("would also stop broker-1", self.run_step("plan.sh", "clean-up", code=1))
        self.machines.on("kafka1", "sed -i /^Requires=/d /etc/systemd/system/kafka.service && systemctl daemon-reload")
        self.run_steps("plan.yml", "clean-up")
        self.check_phase("final")

    def test_migration_and_rollback_need_only_the_printed_drop_in(self):
        if not is_isolated():
            run_isolated(self)
            return
        self.set_up_cluster()
        self.check_everything_missing_is_listed()
        self.install_examples()
        self.apply_printed_drop_ins()

        with self.writing():
            self.migrate_and_roll_back_with_sudo()
            self.migrate_with_ansible_as_root()
        self.check_stop_without_drop_in_ends_the_controller_of_its_host()
