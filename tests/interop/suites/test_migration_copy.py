"""Interrupts `upgrade.sh services` on Docker while it copies the data of a broker or of ZooKeeper into named volumes.

A healthy run yields the script's calls of Docker's client. Each case injects one fault into one call. Afterwards the broker must
serve every record of a ledger. Cases share a project until its Compose file changes; then the step is repeated to its end.
"""

import contextlib
import os
import pathlib
import random
import signal
import subprocess
import sys
import tempfile

from compose import faulty_client
from compose.cases import DockerCase
from compose.faulty_client import Plan, noted
from compose.ledger import Ledger
from compose.local_image import BITNAMI_IMAGE, BITNAMI_USER
from compose.setups import ANONYMOUS_BROKER, ANONYMOUS_ZOOKEEPER, BROKER_VOLUME, CONFLUENT
from waiting import run, until

SEED = int(os.environ.get("KR_INTEROP_SEED", "1"))
IS_EXHAUSTIVE = "KR_INTEROP_ALL" in os.environ

# These come before or after a call has had its effect.
INTERRUPTIONS = ("SIGINT", "SIGHUP", "SIGTERM", "SIGKILL", "failure")
FULL_DISK = "full-disk"
OTHER_FILES = "other-files"
# The call exits with 0 in spite of these.
DAMAGES = ("truncated", "truncated-between-files", "changed-byte")

# A full disk has room for a restart, but not for a copy of these records, or of ZooKeeper's log of 64 MiB.
BALLAST = [f"{number:04}" * 25_000 for number in range(60)]
FREE_BYTES = 2 << 20


def bitnami(mount):
    """Returns a project whose broker has its data in the container, and one mount."""
    text = CONFLUENT.file(1).replace(BROKER_VOLUME, f'    volumes: ["{mount}"]\n').replace("  data1:\n", "")
    text = text.replace("      KAFKA_BROKER_ID", "      KAFKA_LISTENERS: INSIDE://:19092,OUTSIDE://:9092\n      KAFKA_BROKER_ID")
    return text.replace(CONFLUENT.kafka, BITNAMI_IMAGE).replace("  KAFKA_", "  KAFKA_CFG_")


def index_of(verb, calls):
    return next(index for index, call in enumerate(calls) if verb in call.words.split())


def draw_cases(calls, archives):
    """Returns pairs of a fault and a call. The sample has each kind of fault once, between the stop and the next start."""
    kinds = [[(damage, call) for call in archives] for damage in DAMAGES]
    if not IS_EXHAUSTIVE:
        calls = calls[index_of("stop", calls) : index_of("up", calls) + 1]
    kinds += [[(f"{name}:{moment}", call) for call in calls for moment in ("before", "after")] for name in INTERRUPTIONS]
    kinds += [[(fault, call) for call in calls] for fault in (FULL_DISK, OTHER_FILES)]

    if IS_EXHAUSTIVE:
        return [case for kind in kinds for case in kind]
    generator = random.Random(SEED)
    return [generator.choice(kind) for kind in kinds]


class CopySuite(DockerCase):
    def install_client(self, path):
        self.notes = self.home / "notes"
        path.write_text(f'#!/bin/sh\nexec {sys.executable} -I {faulty_client.__file__} {self.notes} "$@"\n')
        path.chmod(0o755)

    def open_project(self, text):
        """Starts a project whose copy is due, and writes its first records."""
        self.start(text)
        self.original = text
        self.client("topic", "create", "orders", "-p", 1, "-r", 1)
        self.client("produce", "orders", stdin="\n".join(BALLAST).encode())
        self.ledger = Ledger(self.produce)
        self.ledger.write()
        self.assertIn("upgrade.sh services", self.prepare(check=False))

    def has_original_file(self):
        return self.file.read_text() == self.original

    def plan(self, fault="", call=None, command=()):
        Plan(self.engine.command[0], fault, command=list(command), **(vars(call) if call else {})).write(self.notes)

    @contextlib.contextmanager
    def script(self):
        """Runs the step in a process group of its own. Prints its output at the end."""
        log = self.home / "script.out"
        # A suite that runs in the background inherits ignored signals.
        command = self.engine.on_host("env", "--default-signal", "sh", self.folder / "upgrade.sh", "services")
        with log.open("wb") as output:
            streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
            process = subprocess.Popen(command, env=self.engine.env | self.env, start_new_session=True, **streams)
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            print(f"{log.read_text(errors='replace')}--- exit code {process.wait()}", file=sys.stderr, flush=True)

    def attempt(self):
        """Runs the step, and returns its exit code."""
        with self.script() as process:
            return process.wait(900)

    @contextlib.contextmanager
    def injecting(self, fault, call):
        """Plans a fault, and undoes its changes to the engine's disk when the block ends."""
        volumes = self.engine.volumes
        if fault == FULL_DISK:
            size = self.engine.used_bytes() + FREE_BYTES
            self.plan("before", call, self.engine.beside_engine("mount", "-o", f"remount,size={size}", volumes))
            undo = ["mount", "-o", "remount,size=50%", volumes]
        elif fault == OTHER_FILES:
            self.plan("before", call, self.engine.beside_engine("mount", "-t", "tmpfs", "none", self.home))
            undo = ["umount", "--lazy", self.home]
        else:
            self.plan(fault, call)
            undo = None

        try:
            yield
        finally:
            if undo and noted(self.notes / "injected"):
                run(self.engine.beside_engine(*undo))

    def check_service(self):
        """Checks that both services run, and that the broker accepts a record and serves all earlier ones."""
        self.assertCountEqual(["shop-kafka1-1", "shop-zookeeper-1"], self.engine.text("ps", "--format={{.Names}}").split())
        self.ledger.write()

        records = self.client("consume", "orders").split()
        self.assertEqual(self.ledger.records, records[len(BALLAST) :])
        self.assertTrue(records[: len(BALLAST)] == BALLAST, "the first records have changed")

    def complete(self):
        """Runs the step without a fault. Its result must survive the loss of all containers and anonymous volumes."""
        self.plan()
        self.assertEqual(0, self.attempt())
        self.check_service()

        self.compose("down", "--timeout=300")
        self.apply()
        self.check_service()

    def learn_calls(self, text):
        """Returns the calls of a healthy run, and those among them that print an archive."""
        self.open_project(text)
        self.complete()

        archives = noted(self.notes / "archives")
        self.assertTrue(archives, "no call has printed an archive")
        return noted(self.notes / "calls"), archives

    def run_case(self, fault, call):
        """Returns true if the project can take another case."""
        used = self.engine.used_bytes()
        is_killed = fault.startswith("SIGKILL")
        with self.injecting(fault, call):
            code = self.attempt()
            if not is_killed:
                self.check_service()
        is_injected = bool(noted(self.notes / "injected"))

        if fault in DAMAGES:
            self.assertTrue(code != 0 and self.has_original_file(), "a damaged copy was accepted")
        if is_killed or code == 0 or not self.has_original_file():
            self.complete()
            if not is_injected:
                self.skipTest("only the healthy run made this call, while it was waiting")
            return False

        self.assertTrue(is_injected, "the step has failed before the fault")
        self.assertLess(self.engine.used_bytes(), used + FREE_BYTES, "an incomplete copy has stayed")
        return True

    def run_cases(self, text):
        cases = draw_cases(*self.learn_calls(text))
        print(f"--- seed {SEED}: {len(cases)} cases", file=sys.stderr)

        is_open = False
        for fault, call in cases:
            if not is_open:
                self.open_project(text)
            is_open = False
            with self.subTest(fault=fault, call=call):
                print(f"--- {fault} at {call}", file=sys.stderr, flush=True)
                is_open = self.run_case(fault, call)
        if is_open:
            self.complete()

    def test_broker_keeps_its_records_after_any_fault(self):
        self.run_cases(ANONYMOUS_BROKER)

    def test_zookeeper_keeps_its_data_after_any_fault(self):
        self.run_cases(ANONYMOUS_ZOOKEEPER)

    def test_full_disk_stops_the_step_before_the_broker(self):
        calls, _ = self.learn_calls(ANONYMOUS_BROKER)
        self.open_project(ANONYMOUS_BROKER)
        started = self.engine.inspect("shop-kafka1-1")["State"]["StartedAt"]

        self.assertTrue(self.run_case(FULL_DISK, calls[0]))
        self.assertEqual(started, self.engine.inspect("shop-kafka1-1")["State"]["StartedAt"])
        self.complete()

    def write_to_old_container(self):
        """Starts the broker by hand, as after a killed script, so that its data gets ahead of the copy."""
        self.compose("start", "kafka1")
        self.client("wait", "--for=isr-full")
        self.ledger.write()

    def test_complete_copy_is_repeated_if_the_old_container_has_run_since(self):
        calls, _ = self.learn_calls(ANONYMOUS_BROKER)
        start = calls[index_of("up", calls)]
        self.open_project(ANONYMOUS_BROKER)
        self.assertTrue(self.run_case("failure:before", start))

        self.plan("SIGKILL:before", start)
        self.assertEqual(-signal.SIGKILL, self.attempt())
        self.write_to_old_container()

        self.complete()

    def find_copying_container(self, used_before):
        """Returns the container that is left running when the archive stalls, once it has written a part of the copy."""
        has_part = self.engine.used_bytes() > used_before + FREE_BYTES
        names = self.engine.text("ps", "--format={{.Names}}").split()
        return has_part and next((name for name in names if name != "shop-zookeeper-1"), None)

    def test_repetition_removes_a_paused_copying_container_and_copies_later_records(self):
        _, archives = self.learn_calls(ANONYMOUS_BROKER)
        for ending in (signal.SIGINT, signal.SIGKILL):
            with self.subTest(ending=ending.name):
                self.open_project(ANONYMOUS_BROKER)
                used = self.engine.used_bytes()
                self.plan("stalled", archives[0])

                with self.script() as process:
                    copier = until("a part is copied", lambda: self.find_copying_container(used), seconds=600, poll=0.5)
                    self.engine("pause", copier)
                    os.killpg(process.pid, ending)
                    process.wait(900)
                self.assertTrue(self.has_original_file())

                if ending == signal.SIGKILL:
                    self.write_to_old_container()
                else:
                    self.check_service()
                self.complete()
                self.assertCountEqual(["shop-kafka1-1", "shop-zookeeper-1"], self.engine.containers())

    def test_certificate_below_bitnamis_volume_keeps_its_owner(self):
        for mode in ("rw", "ro"):
            with self.subTest(mode=mode):
                key = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kr-certificates-"))) / "broker.key"
                key.write_text("private")
                os.chown(key, BITNAMI_USER + 1, BITNAMI_USER + 1)
                before = (key.stat(), key.parent.stat())
                self.open_project(bitnami(f"{key.parent}:/bitnami/kafka/config/certs:{mode}"))

                self.complete()

                # A change of the owner or of the mode sets this time.
                self.assertEqual([stat.st_ctime_ns for stat in before], [path.stat().st_ctime_ns for path in (key, key.parent)])
