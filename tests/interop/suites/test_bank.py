"""A bank: tellers move money between accounts in transactions while nodes are killed, paused and cut off.

Each order is booked as two entries, which must become visible together and exactly once.
KR_INTEROP_SECONDS sets the duration of the faults for each client (default 30).
"""

import os
import random
import re
import time
import unittest
from collections import Counter

from clients import Client
from cluster import Cluster
from versions import CLIENTS
from waiting import Background, until

SECONDS = int(os.environ.get("KR_INTEROP_SECONDS", "30"))
ACCOUNTS, DEPOSIT, PARTITIONS = 100, 1000, 6
# Orders for each fault. Some are booked before it, some while it lasts, the rest after it.
ORDERS = 1500
FAULTS = ("kill", "pause", "partition")
# A client gives up a request to a paused broker after a minute at most.
TIMEOUT = 180


class Ledger:
    """The orders, and what a reader has seen of them."""

    def __init__(self, entries):
        self._file = entries
        self._rest = b""
        self._rng = random.Random(ACCOUNTS)
        self.expected, self.seen = Counter(), Counter()

    def order(self):
        """New orders as records: key, id, the account that pays, the account that is paid, the amount."""
        first = len(self.expected) // 2
        for number in range(first, first + ORDERS):
            payer, payee = self._rng.sample(range(ACCOUNTS), 2)
            amount = self._rng.randrange(1, 100)
            self.expected[payer, number, -amount] += 1
            self.expected[payee, number, amount] += 1
            yield b"%d:%d %d %d %d\n" % (number, number, payer, payee, amount)

    def read(self):
        """Processes new output of the reader. Returns the total number of entries."""
        *complete, self._rest = (self._rest + self._file.read()).split(b"\n")
        self.seen.update(tuple(map(int, line.split())) for line in complete)
        return self.seen.total()

    def is_complete(self):
        return self.read() >= self.expected.total()

    def money(self):
        """The sum over all accounts."""
        return ACCOUNTS * DEPOSIT + sum(amount * times for (_, _, amount), times in self.seen.items())


class BankSuite(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("bank"))
        self.rng = random.Random(7)

    def start(self, client, name, role, *words):
        command = client.program("bank", role, self.cluster.bootstrap, "bank", *words)
        return self.enterContext(Background(command, self.cluster.home / f"{name}.out"))

    def order(self, ledger):
        self.cluster.admin("produce", "bank-orders", "-K", ":", stdin=b"".join(ledger.order()))

    def inject_fault(self, fault, ledger):
        """Injects a fault into a leader or coordinator and waits for the failover."""
        internal = (f"@leader:{topic}-{self.rng.randrange(50)}" for topic in ("__transaction_state", "__consumer_offsets"))
        target = self.rng.choice(("@controller", "@leader:bank-entries-0", *internal))
        rows = self.cluster.kr_json("dev", fault, target, "--name", self.cluster.name)["items"]
        [victim] = [row["node"] for row in rows if fault != "partition" or len(row["cut_off"]) > 1]
        print(f"  {fault} {target}: node {victim}, {ledger.read()} entries", flush=True)
        others = ",".join(broker for at, broker in enumerate(self.cluster.bootstrap.split(","), 1) if at != victim)

        def moved():
            done = self.cluster.kr("topic", "describe", "bank-entries", "-b", others, "-o", "json", check=False)
            return done.returncode == 0 and not re.search(rb'"leader": ?(null|%d)\b' % victim, done.stdout)

        until(f"others lead in place of node {victim}", moved, 60)

    def check(self, library):
        client = Client(library, CLIENTS[library][0])
        self.cluster.admin("topic", "create", "bank-orders", "bank-entries", "-p", PARTITIONS, "-r", 3)
        programs = [self.start(client, "entries", "read")]
        programs += [self.start(client, name, "move", name) for name in ("teller-1", "teller-2")]
        ledger = Ledger(self.enterContext(open(self.cluster.home / "entries.out", "rb")))
        running = lambda: all(program.running() for program in programs)
        seen = lambda: f"{ledger.read()} of {ledger.expected.total()} entries"
        end = time.monotonic() + SECONDS
        faults = 0
        while faults < len(FAULTS) or time.monotonic() < end:
            self.order(ledger)
            before = ledger.read()
            until("some orders are booked", lambda: running() and ledger.read() > before + 100, TIMEOUT, seen)
            self.inject_fault(FAULTS[faults % len(FAULTS)], ledger)
            faults += 1
            self.cluster.kr("dev", "heal", "--wait", "--name", self.cluster.name)
            until("every order is booked", lambda: running() and ledger.is_complete(), TIMEOUT, seen)
            wrong = (ledger.seen - ledger.expected) + (ledger.expected - ledger.seen)
            self.assertEqual({}, dict(wrong.most_common(5)))
            self.assertEqual(ACCOUNTS * DEPOSIT, ledger.money())
        self.check_nothing_hangs()

    def check_nothing_hangs(self):
        """No transaction stays open, and the tellers have committed all that they read."""
        rows = lambda *words: self.cluster.kr_json(*words, "-b", self.cluster.bootstrap)["items"]
        states = lambda: {row["state"] for row in rows("txn", "list")}
        until("all transactions are complete", lambda: states() <= {"CompleteCommit", "CompleteAbort", "Empty"}, 60, states)
        lag = lambda: [row["lag"] for row in rows("group", "describe", "bank-tellers")[0]["offsets"]]
        until("the tellers have no lag", lambda: lag() == [0] * PARTITIONS, 60, lag)
        self.assertEqual([], rows("txn", "hung", "--older-than", "0s"))

    def test_java(self):
        self.check("apache-kafka")

    def test_franz_go(self):
        self.check("franz-go")

    def test_librdkafka(self):
        self.check("confluent-kafka")
