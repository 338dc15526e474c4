"""After a random history with divergent logs, `kr` keeps at least as many acknowledged records as `kafka-leader-election`."""

import itertools
import json
import random
import signal
import time
import unittest

from apache_cluster import KR, ApacheCluster
from versions import NEWEST, OLDER, ZOOKEEPER
from waiting import run, until

# Broker 1 is the controller, and has no replicas.
BROKERS = (2, 3, 4)
ORDERS = [":".join(map(str, order)) for order in itertools.permutations(BROKERS)]
OURS, THEIRS = ([f"{twin}-{order.replace(':', '')}" for order in ORDERS] for twin in ("ours", "theirs"))
SETTINGS = {"auto.leader.rebalance.enable": "false", "zookeeper.session.timeout.ms": 9000}
# Longer than `replica.fetch.wait.max.ms`, so that no fetch of a paused follower still waits.
FETCH_WAIT = 0.7


class UncleanElectionsSuite(unittest.TestCase):
    def kr(self, *words, broker=1, **options):
        """Runs `kr` with one bootstrap server, because the others may be paused."""
        address = self.cluster.bootstrap.split(",")[broker - 1]
        return run([KR, *words, "-b", address], env=self.cluster.env, **options)

    def leaders(self):
        rows = json.loads(self.kr("partition", "list", *(f"--topic={topic}" for topic in OURS + THEIRS), "-o", "json").stdout)["items"]
        return {row["topic"]: row["leader"] for row in rows}

    def write_tail(self, broker, followers, count):
        """Lets a broker take records that no follower gets, and kills it."""
        led = [topic for topic, leader in self.leaders().items() if leader == broker]
        for follower in followers:
            self.cluster.nodes[follower].send_signal(signal.SIGSTOP)
        time.sleep(FETCH_WAIT)
        for topic in led:
            self.kr("produce", topic, "--acks", 1, stdin=b"tail\n" * count, broker=broker)
        self.cluster.kill(broker)
        for follower in followers:
            self.cluster.nodes[follower].send_signal(signal.SIGCONT)

    def play(self, dice):
        """Loses the brokers one by one, and starts all but the last one again."""
        brokers = dice.sample(BROKERS, len(BROKERS))
        for position, broker in enumerate(brokers):
            records = b"acknowledged\n" * dice.randrange(1, 20)
            for topic in OURS + THEIRS:
                self.kr("produce", topic, stdin=records)
            if position == 0 or dice.random() < 0.5:
                self.write_tail(broker, brokers[position + 1 :], dice.randrange(40, 80))
            else:
                self.cluster.kill(broker)
            until("it leads nothing", lambda broker=broker: broker not in self.leaders().values(), poll=0.5)

        for broker in brokers[:-1]:
            self.cluster.restart(broker)
        for broker in brokers[:-1]:
            self.cluster.wait_for_start(broker)
        until("the survivors are listed", lambda: len(self.kr("broker", "list", "-o", "name").stdout.split()) >= 3, poll=0.5)

    def check(self, version, mode, seed):
        self.cluster = self.enterContext(ApacheCluster("unclean", version, mode, nodes=(1, *BROKERS), voters=(1,), settings=SETTINGS))
        for topic, order in zip(OURS + THEIRS, ORDERS * 2, strict=True):
            self.kr("topic", "create", topic, "--assign", order, "-C", "min.insync.replicas=1")
        self.play(random.Random(seed))

        elect = ("partition", "leaders", "elect", "--unclean", *(f"{topic}-0" for topic in OURS))
        read_epochs = lambda: self.kr(*elect, "--dry-run", check=False).stderr.decode()
        until("the epochs are read", lambda: read_epochs().count("(last leader epoch") == 2 * len(OURS), 60, read_epochs, 1)
        self.kr(*elect, "--yes")
        for topic in THEIRS:
            where = ("--bootstrap-server", self.cluster.bootstrap.split(",")[0], "--topic", topic, "--partition", 0)
            self.cluster.tools.call("kafka-leader-election", "--election-type", "unclean", *where)
        until("all have a leader", lambda: None not in self.leaders().values(), poll=0.5)

        # Kafka picks each survivor in some order of the replicas, so `kr` must always match the better one.
        kept = lambda topics: [self.kr("consume", topic).stdout.count(b"acknowledged") for topic in topics]
        most = max(kept(THEIRS))
        until(f"{most} records are kept", lambda: min(kept(OURS)) >= most, 20, lambda: kept(OURS), 1)

    def test_newest_release(self):
        self.check(NEWEST, "kraft", seed=1)

    def test_older_release(self):
        self.check(OLDER, "kraft", seed=2)

    def test_zookeeper(self):
        self.check(ZOOKEEPER, "zookeeper", seed=3)
