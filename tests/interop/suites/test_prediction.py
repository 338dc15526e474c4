"""Random changes while brokers are down and partitions move: the cluster ends as the review has predicted. After changes
that need no confirmation, it recovers by itself and has lost nothing.

KR_SEED selects other changes.
"""

import collections
import json
import os
import random
import unittest

import operated
from versions import LAST_ZOOKEEPER, OLD_KRAFT, OLDEST_ZOOKEEPER
from waiting import until

SEED = int(os.environ.get("KR_SEED", "1"))
ROUNDS, CHANGES = 3, 40
# Changes that need a confirmation are made only to the second topic.
KEPT, RISKED = "kept", "risked"
VALUES = {
    "min.insync.replicas": ["1", " 2", "+3"],
    "retention.ms": ["-1", " 86400000", "0900000000"],
    "cleanup.policy": ["delete", " delete "],
    "preallocate": ["False", " false"],
    "max.message.bytes": ["2000000 ", "500000"],
}


class Prediction:
    """`new_cluster` is a function of `operated`."""

    def configs(self, topic):
        return {row["name"]: row["value"] for row in self.at.items("topic", "config", "get", topic, "--all")[0]["configs"]}

    def state(self):
        """Returns all partitions in the form of a prediction."""
        moving = {(row["topic"], row["partition"]) for row in self.at.items("reassign", "status")}
        minimums = {topic: int(self.configs(topic)["min.insync.replicas"]) for topic in (KEPT, RISKED)}
        rows = {(row["topic"], row["partition"]): row for row in self.at.items("partition", "list", KEPT, RISKED)}
        return {
            name: {key: row[key] for key in ("topic", "partition", "leader", "replicas")}
            | {"isr": sorted(row["isr"]), "min_insync_replicas": minimums[name[0]], "reassigning": name in moving}
            for name, row in rows.items()
        }

    def settled(self):
        """Returns the state when every running replica of a partition with a leader is in sync."""
        running = self.at.running()
        is_settled = lambda row: row["leader"] is None or set(row["isr"]) == running & set(row["replicas"])
        return until("it settles", lambda: all(map(is_settled, (now := self.state()).values())) and now, 90, self.state, poll=0.3)

    def random_change(self, topic):
        """Returns the words and the input of a command."""
        dice = self.dice
        partition, key = dice.randrange(4), dice.choice(list(VALUES))
        replicas = dice.sample(operated.BROKERS, dice.choice([1, 2, 2, 3, 3]))
        plan = json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": partition, "replicas": replicas}]}).encode()
        return dice.choice([
            *[(["reassign", "run", "-", "--no-wait"], plan)] * 4,
            (["reassign", "cancel", "-"], plan),
            (["topic", "set-rf", topic, dice.choice([2, 3])], None),
            (["partition", "leaders", "elect", dice.choice(["--preferred", "--unclean"]), "-t", topic], None),
            (["broker", "demote", dice.choice(operated.BROKERS)], None),
            (["topic", "config", "set", topic, f"{key}={dice.choice(VALUES[key])}"], None),
            (["topic", "config", "set", topic, f"min.insync.replicas={dice.randint(1, 3)}"], None),
            (["topic", "config", "unset", topic, key], None),
            (["broker", "config", "set", "--default", f"min.insync.replicas={dice.randint(1, 2)}"], None),
        ])  # fmt: skip

    def change(self, before):
        """Makes a random change, and returns the new state."""
        topic = self.dice.choice([KEPT, RISKED])
        words, stdin = self.random_change(topic)
        tried = self.at.document(*words, "--dry-run", stdin=stdin)
        review = tried.get("review")
        if not review or not tried["items"] or review["needs_yes"] and (topic == KEPT or words[0] == "broker"):
            return before
        made = self.at.document(*words, "--yes", stdin=stdin)
        self.assertEqual(tried["errors"], made["errors"], words)
        self.counts["confirmed" if review["needs_yes"] else "harmless"] += 1
        expected = before | {name: row for row in review["partitions"] if (name := (row["topic"], row["partition"])) in before}
        wrong = lambda: [(before[name], expected[name], row) for name, row in self.state().items() if row != expected[name]]
        until(f"seed {SEED}: {words} {stdin} ends as predicted", lambda: not wrong(), 60, wrong, poll=0.2)
        for row in tried["items"] if words[:2] == ["topic", "config"] else []:
            until(f"{words} sets {row}", lambda row=row: self.configs(topic)[row["key"]] == row["after"])
        return expected

    def stalling_target(self, replicas, down):
        """Returns the replicas of a move that waits for this broker, with the new one last; None if there is no such move."""
        if not self.at.has_zookeeper():
            return None if down in replicas else [*replicas[1:], down]

        # That controller rejects a new replica on a dead broker, but waits for one that stays.
        spare = sorted(self.at.running() - set(replicas))
        return [*replicas, spare[0]] if down in replicas and spare else None

    def test_random_changes_end_as_predicted(self):
        self.cluster = self.enterContext(self.new_cluster())
        at = self.at = operated.Operated(self.cluster, self)
        self.dice, self.counts = random.Random(SEED), collections.Counter()
        for topic in (KEPT, RISKED):
            at.topic(topic, "1:2,2:3,3:4,4:2")
        for _ in range(ROUNDS):
            at.fill(KEPT, 100)
            down = self.dice.sample(operated.BROKERS[1:], self.dice.randint(1, 2))
            for broker in down:
                at.stop(broker)
            for (topic, partition), row in self.settled().items():
                target = row["leader"] is not None and self.stalling_target(row["replicas"], down[0])
                if target and self.dice.random() < 0.7:
                    at.move_as_kafkas_tool(topic, partition, target)
                    until("the move is visible", lambda name=(topic, partition), new=target[-1]: new in self.state()[name]["replicas"])
            state = self.settled()
            for _ in range(CHANGES):
                state = self.change(state)
            at.start(*down)
            at.kr("wait", "--for", f"isr-full={KEPT}", "--timeout", "100s")
            # A full ISR does not include the replicas that a move adds.
            moving = lambda: [row for row in at.items("reassign", "status") if row["topic"] == KEPT]
            until("the moves have ended", lambda: not moving(), 60, moving, poll=0.3)
            at.check_records(KEPT, at.written[KEPT])
        print(f"seed {SEED}: {dict(self.counts)}")
        self.assertGreater(min(self.counts["harmless"], self.counts["confirmed"]), ROUNDS)


class OnDev(Prediction, unittest.TestCase):
    new_cluster = staticmethod(operated.dev)


class OnApache(Prediction, unittest.TestCase):
    new_cluster = staticmethod(operated.apache)


class OnOldestZooKeeper(Prediction, unittest.TestCase):
    new_cluster = staticmethod(lambda: operated.apache(**OLDEST_ZOOKEEPER))


class OnLastZooKeeper(Prediction, unittest.TestCase):
    new_cluster = staticmethod(lambda: operated.apache(**LAST_ZOOKEEPER))


class OnOldKraft(Prediction, unittest.TestCase):
    new_cluster = staticmethod(lambda: operated.apache(**OLD_KRAFT))
