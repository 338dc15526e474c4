"""Groups of 50 members join, leave, crash and come back, with each group protocol and while they change it."""

import time
import unittest
from collections import defaultdict

from clients import Client
from cluster import Cluster
from versions import CLIENTS
from waiting import Background, until

PARTITIONS, MEMBERS = 60, 50
RECORDS = 20_000
LIBRARIES = ("apache-kafka", "franz-go", "confluent-kafka")
# Crashed members are removed after 15 seconds.
SETTINGS = {
    "group.consumer.min.session.timeout.ms": 6_000,
    "group.consumer.session.timeout.ms": 15_000,
    "group.consumer.heartbeat.interval.ms": 1_000,
}


class Process:
    """Process that runs several members, and its output."""

    def __init__(self, command, out):
        self.background = Background(command, out)
        self.ended_at = None

    def lines(self):
        *complete, _ = self.background.out.read_text().split("\n")
        return [(event, member, int(partition), *map(int, rest)) for event, member, partition, *rest in map(str.split, complete)]

    def leave(self):
        """Asks the members to leave the group, and waits until the process has ended."""
        self.background.terminate()
        self.ended_at = time.time_ns() // 1000

    def kill(self):
        self.background.process.kill()
        self.background.process.wait()
        self.ended_at = time.time_ns() // 1000


class MembersSuite(unittest.TestCase):
    def setUp(self):
        settings = [word for name, value in SETTINGS.items() for word in ("--set", f"{name}={value}")]
        self.cluster = self.enterContext(Cluster("group-members", *settings))
        self.processes = {}
        self.produced = 0
        self.cluster.admin("topic", "create", "many-records", "-p", PARTITIONS, "-r", 3)

    def start(self, name, library, protocol, count):
        command = Client(library, CLIENTS[library][0]).program("members", self.cluster.bootstrap, "many", protocol, name, str(count))
        out = self.cluster.home / f"{name}-{len(self.processes)}.out"
        process = self.processes[name, len(self.processes)] = Process(command, out)
        self.enterContext(process.background)
        return process

    def produce(self):
        """Writes records to all partitions."""
        records = b"".join(b"%d:%d\n" % (number, number) for number in range(self.produced, self.produced + RECORDS))
        self.cluster.admin("produce", "many-records", "-K", ":", stdin=records)
        self.produced += RECORDS

    def wait_for(self, count):
        """Waits until the group has `count` members and each partition has an owner."""

        def is_complete():
            for process in self.processes.values():
                if process.ended_at is None:
                    process.background.running()
            sizes = self.cluster.group_members("many-members")
            return len(sizes) == count and sum(sizes) == PARTITIONS and min(sizes) > 0

        describe = lambda: self.cluster.kr("group", "describe", "many-members", "-b", self.cluster.bootstrap, check=False)
        until(f"{count} members own all partitions", is_complete, 120, lambda: describe().stdout.decode()[-6000:])

    def read(self):
        """Counts how often each record was read and committed, by partition and offset."""
        times = defaultdict(int)
        for process in self.processes.values():
            for event, _, partition, *offsets in process.lines():
                if event == "read":
                    for offset in range(offsets[0], offsets[1] + 1):
                        times[partition, offset] += 1
        return times

    def wait_for_records(self):
        until("all records are read", lambda: len(self.read()) >= self.produced, 120, lambda: len(self.read()))
        self.assertEqual(self.produced, len(self.read()))

    def check_owners(self):
        """No partition had two owners at any time. The ownership of a member ends at the latest with its process."""
        changes = defaultdict(list)
        for process in self.processes.values():
            owned = {}
            for event, member, partition, *rest in process.lines():
                if event == "own":
                    owned[member, partition] = rest[0]
                elif event == "lose" and (member, partition) in owned:
                    changes[partition].append((owned.pop((member, partition)), rest[0], member))
            end = process.ended_at or time.time_ns() // 1000
            for (member, partition), since in owned.items():
                changes[partition].append((since, end, member))
        for partition, periods in changes.items():
            periods.sort()
            for before, after in zip(periods, periods[1:]):
                self.assertLessEqual(before[1], after[0], f"partition {partition}: {before} and {after}")

    def check(self, library, protocol):
        """Members leave and come back, then some crash and come back."""
        self.start("first", library, protocol, 20)
        second = self.start("second", library, protocol, 20)
        self.produce()
        third = self.start("third", library, protocol, 10)
        self.wait_for(MEMBERS)
        self.produce()
        second.leave()
        self.wait_for(MEMBERS - 20)
        self.start("second", library, protocol, 20)
        self.produce()
        self.wait_for(MEMBERS)
        self.wait_for_records()
        self.assertEqual({1}, set(self.read().values()), "records were read twice without a crash")
        third.kill()
        self.produce()
        self.wait_for(MEMBERS - 10)
        self.start("third", library, protocol, 10)
        self.wait_for(MEMBERS)
        self.wait_for_records()
        self.check_owners()

    def test_java_classic(self):
        self.check("apache-kafka", "classic")

    def test_java_consumer(self):
        self.check("apache-kafka", "consumer")

    def test_franz_go_classic(self):
        self.check("franz-go", "classic")

    def test_franz_go_consumer(self):
        self.check("franz-go", "consumer")

    def test_librdkafka_classic(self):
        self.check("confluent-kafka", "classic")

    def test_librdkafka_consumer(self):
        self.check("confluent-kafka", "consumer")

    def test_migration_between_protocols(self):
        """Members of three libraries change to the consumer protocol and back, one process after the other."""
        processes = {library: self.start(library, library, "range", 10) for library in LIBRARIES}
        self.produce()
        self.wait_for(30)
        for protocol in ("consumer", "range"):
            for library in LIBRARIES:
                processes[library].leave()
                self.produce()
                processes[library] = self.start(library, library, protocol, 10)
                self.wait_for(30)
        self.wait_for_records()
        self.assertEqual({1}, set(self.read().values()))
        self.check_owners()
