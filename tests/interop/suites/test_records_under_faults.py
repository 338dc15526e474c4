"""`kr produce` and `kr consume` on Apache Kafka over TLS with SCRAM, while brokers are throttled, frozen and killed.

Every record that `kr produce` reports as written must be in the topic once and in order, and the readers must not end.
KR_INTEROP_SECONDS sets the minimum duration of the faults (default 30). Each fault is injected at least once.
"""

import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import threading
import time
import unittest

from apache_cluster import NODES, ApacheCluster
from versions import NEWEST
from waiting import Background, until

SECONDS = int(os.environ.get("KR_INTEROP_SECONDS", "30"))
TOPIC, PARTITIONS = "journal", 3
RECORDS_PER_SECOND, PADDING = 20, "x" * 200
# Bytes per second and broker, a small part of what the producers write.
QUOTA = 300
# Timeouts of the clients in seconds, a fraction of the defaults so that a short freeze outlasts them.
REQUEST_TIMEOUT, CALL_TIMEOUT = 2, 4
# A freeze outlasts a Produce request, the SASL exchange of the next connection, and a whole call.
FREEZE = 4 * REQUEST_TIMEOUT
TIMEOUT = 240


class Writer:
    """A `kr produce` that gets its line numbers as records at a steady rate. They go to the first `partitions` in turn."""

    def __init__(self, name, partitions, background):
        self.name, self.partitions, self.background, self.count = name, partitions, background, 0
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._write, daemon=True)
        self._thread.start()

    def _write(self):
        # The test reports a producer that has ended.
        with contextlib.suppress(BrokenPipeError), self.background.process.stdin as stdin:
            while not self._stop.wait(1 / RECORDS_PER_SECOND):
                self.count += 1
                stdin.write(f"{self.count % self.partitions} {self.name} {self.count} {PADDING}\n".encode())
                stdin.flush()

    def finish(self):
        """Ends the input. Returns the lines that are reported as written, and those whose outcome is unknown."""
        self._stop.set()
        self._thread.join()
        self.background.process.wait(TIMEOUT)
        report = json.loads(self.background.out.read_text())
        written, unknown = set(range(1, self.count + 1)), set()
        for error in report["errors"]:
            lines = named_lines(error["message"])
            written -= lines
            if re.search("outcome is unknown|may have been written", error["message"]):
                unknown |= lines
        if len(written) != sum(row["records"] for row in report["items"]):
            raise AssertionError(f"the report does not account for {self.count} lines: {report}")
        return written, unknown


def named_lines(message):
    """Returns the numbers in `line 3-5, 9`."""
    ranges = re.findall(r"(\d+)(?:-(\d+))?", re.search(r"line ([-, \d]+)", message)[1])
    return {line for first, last in ranges for line in range(int(first), int(last or first) + 1)}


def parse(text):
    """Returns the complete lines of a reader as partition, offset, writer and number, in the order of the output."""
    rows = (line.split() for line in text.split("\n")[:-1])
    return [(int(partition), int(offset), writer, int(number)) for partition, offset, writer, number, _ in rows]


class RecordsUnderFaultsSuite(unittest.TestCase):
    def setUp(self):
        # Brokers replace a silent leader after the freeze has outlasted the timeouts of the clients.
        settings = {"broker.session.timeout.ms": 6000, "broker.heartbeat.interval.ms": 1000, "quota.window.num": 3}
        self.cluster = self.enterContext(ApacheCluster("records", NEWEST, secure=True, settings=settings))
        self.cluster.admin("topic", "create", TOPIC, "warm-up", "-p", PARTITIONS, "-r", len(NODES))
        # The first producer id and the first group take longer than the short timeouts allow.
        self.cluster.admin("produce", "warm-up", stdin=b"first\n")
        self.cluster.admin("consume", "warm-up", "-g", "warm-up")
        self.writers, self.readers = [], []

    def start(self, name, *words, **options):
        timeouts = {"request.timeout.ms": REQUEST_TIMEOUT, "default.api.timeout.ms": CALL_TIMEOUT}
        properties = [f"--property={key}={seconds * 1000}" for key, seconds in timeouts.items()]
        command = self.cluster.command(*words, *properties, f"--property=client.id={name}")
        out = self.cluster.home / f"{name}.out"
        return self.enterContext(Background(command, out, env=self.cluster.env, **options))

    def start_writer(self, name, partitions, *words):
        words = ("produce", TOPIC, "-f", "%p %v\\n", "-o", "json", *words)
        self.writers.append(Writer(name, partitions, self.start(name, *words, stdin=subprocess.PIPE)))

    def start_reader(self, name, *words):
        reader = self.start(name, "consume", TOPIC, "-F", "-f", "%p %o %v\\n", *words)
        self.readers.append(reader)
        until(f"{name} reads", lambda: reader.running() and reader.out.stat().st_size, TIMEOUT)

    def all_running(self):
        return all(program.running() for program in [*self.readers, *(writer.background for writer in self.writers)])

    def wait_for_new_records(self):
        """Waits until each reader has printed a record of each partition that the patient writer got after this call."""
        first = self.writers[0].count

        def partitions(reader):
            rows = parse(reader.out.read_text())
            return {partition for partition, _, writer, number in rows if writer == "patient" and number > first}

        def has_arrived():
            # Reading the whole output takes a while, and the brokers need the processors.
            time.sleep(0.5)
            return self.all_running() and all(len(partitions(reader)) == PARTITIONS for reader in self.readers)

        until("new records reach all readers", has_arrived, TIMEOUT, self.messages)

    def messages(self):
        programs = [*self.readers, *(writer.background for writer in self.writers)]
        return "".join(f"\n--- {program.err.name}\n{program.err.read_text()[-1500:]}" for program in programs)

    def wait_for_replicas(self):
        self.cluster.admin("wait", "--for", "isr-full", "--timeout", f"{TIMEOUT}s", seconds=2 * TIMEOUT)

    def throttle(self, _node):
        """Limits the patient writer and the plain reader, until both have reported it."""
        limits = {"patient": ("producer_byte_rate", self.writers[0].background), "plain": ("consumer_byte_rate", self.readers[0])}
        for client, (key, _) in limits.items():
            self.cluster.admin("quota", "set", "--client-id", client, f"{key}={QUOTA}", "--yes")
        end = time.monotonic() + FREEZE / 2
        warned = lambda: all(key in program.err.read_text() for key, program in limits.values())
        until("the quotas are reported", lambda: self.all_running() and warned() and time.monotonic() > end, TIMEOUT)
        for client, (key, _) in limits.items():
            self.cluster.admin("quota", "unset", "--client-id", client, key, "--yes")

    def freeze(self, *nodes):
        for node in nodes:
            self.cluster.nodes[node].send_signal(signal.SIGSTOP)
        # The duration is the fault.
        time.sleep(FREEZE)
        for node in nodes:
            self.cluster.nodes[node].send_signal(signal.SIGCONT)

    def freeze_all(self, _node):
        self.freeze(*NODES)

    def kill(self, node):
        self.cluster.kill(node)
        self.cluster.restart(node)
        self.cluster.wait_for_start(node)

    def test_written_records_are_read_once_and_in_order(self):
        self.start_writer("patient", PARTITIONS)
        # Its records expire during each freeze, some of them after a broker has received them.
        self.start_writer("impatient", 1, "--timeout", f"{CALL_TIMEOUT}s")
        self.start_reader("plain")
        self.start_reader("member", "-g", "readers", "--commit")
        faults = (self.throttle, self.freeze_all, self.kill, self.freeze)
        end = time.monotonic() + SECONDS
        for number, fault, node in zip(itertools.count(), itertools.cycle(faults), itertools.cycle(NODES)):
            if number >= len(faults) and time.monotonic() > end:
                break
            print(f"  {fault.__name__} (node {node}) after {self.writers[0].count} records", flush=True)
            fault(node)
            self.wait_for_new_records()
            self.wait_for_replicas()
        results = [(writer, *writer.finish()) for writer in self.writers]
        log = sorted(parse(self.cluster.admin("consume", TOPIC, "-f", "%p %o %v\\n").stdout.decode()))
        for writer, written, unknown in results:
            self.check_writer(writer, written, unknown, log)
        self.assertEqual(self.writers[0].count, len(results[0][1]), "no fault outlasts the default delivery timeout")
        for reader in self.readers:
            self.check_reader(reader, log)

    def check_writer(self, writer, written, unknown, log):
        own = [(partition, number) for partition, _, name, number in log if name == writer.name]
        print(f"  {writer.name}: {writer.count} lines, {len(written)} written, {len(unknown)} unknown, {len(own)} in the topic")
        self.assertTrue(written, self.messages())
        self.assertEqual(written, {number for _, number in own} - unknown)
        self.assertTrue(own == sorted(set(own)), "each record is there once and in order")

    def check_reader(self, reader, log):
        read = lambda: parse(reader.out.read_text())
        until("the reader has all records", lambda: reader.running() and len(read()) >= len(log), TIMEOUT, self.messages)
        # The sort is stable, so it keeps the order within each partition.
        self.assertTrue(log == sorted(read(), key=lambda row: row[0]), f"{reader.out.name} differs from the topic")
        print(f"  {reader.out.stem}: {len(log)} records", flush=True)
