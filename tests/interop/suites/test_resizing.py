"""Apache Kafka grows from three to four brokers and drains one again, while its own producers write.

Apache's tools report the placement and the acknowledged records. The suite prints the comparison in docs/reference/benchmarks.md.
"""

import json
import unittest
from collections import Counter

import operated
import tool_output
from records import difference, read_lines
from waiting import until

# Partitions and replication factor of each topic.
TOPICS = {"audit": (4, 3), "clicks": (24, 2), "orders": (12, 3), "payments": (6, 3), "search": (10, 2)}
TOPICS |= {f"settings-{number}": (1, 2) for number in range(4)}
BUSY_TOPICS = ("clicks", "orders")
# The producers use this many keys in turn, which reach every partition.
KEYS = 200


def count_copies(before, after):
    """Counts the new replicas. A placement has the replicas of each topic and partition."""
    return sum(len(set(after[name]) - set(before[name])) for name in before)


def loads(placement, brokers, topic=None):
    """Returns the number of replicas on each broker, of all topics or of one."""
    counts = Counter(broker for (name, _), replicas in placement.items() if topic in (None, name) for broker in replicas)
    return [counts[broker] for broker in brokers]


def preferred_leaders(placement):
    return {name: replicas[:1] for name, replicas in placement.items()}


def spread(counts):
    return max(counts) - min(counts)


def topic_spread(placement, brokers):
    """Returns the largest difference between two brokers within one topic."""
    return max(spread(loads(placement, brokers, topic)) for topic in TOPICS)


def parse_plan(text):
    return {(move["topic"], move["partition"]): move["replicas"] for move in json.loads(text)["partitions"]}


def comparison_row(planner, before, after, brokers):
    cells = [planner, count_copies(before, after)]
    for placement in (after, preferred_leaders(after)):
        cells += [", ".join(map(str, loads(placement, brokers))), topic_spread(placement, brokers)]
    return f"| {' | '.join(map(str, cells))} |"


class Resizing(unittest.TestCase):
    """Four brokers, of which the last is empty. The controller does not elect preferred leaders by itself."""

    maxDiff = None

    def setUp(self):
        self.cluster = self.enterContext(operated.apache())
        self.comparison = ["| plan | copies | replicas | spread in a topic | leaders | spread in a topic |"]
        self.addCleanup(lambda: print("", *self.comparison, sep="\n"))

        first = 0
        for topic, (partitions, factor) in TOPICS.items():
            rotations = [[str((first + index + position) % 3 + 1) for position in range(factor)] for index in range(partitions)]
            self.cluster.admin("topic", "create", topic, "--assign", ",".join(map(":".join, rotations)))
            first += partitions
        self.producers = {topic: self.enterContext(self.start_producer(topic)) for topic in BUSY_TOPICS}

    def tool(self, name, *words):
        return self.cluster.tools.call(name, "--bootstrap-server", self.cluster.bootstrap, *words).out

    def start_producer(self, topic):
        words = ["--bootstrap-server", self.cluster.bootstrap, "--topic", topic, "--throughput", 50, "--repeating-keys", KEYS]
        return self.cluster.tools.start("kafka-verifiable-producer", *words, out=self.cluster.home / f"{topic}.ledger")

    def acknowledged(self, topic):
        """Returns the partition, offset and value of each acknowledged record."""
        events = [json.loads(line) for line in read_lines(self.producers[topic].out) if line.startswith(b"{")]
        return [(event["partition"], event["offset"], event["value"]) for event in events if event["name"] == "producer_send_success"]

    def wait_for_writes(self):
        """Waits until each partition of the busy topics has acknowledged another record."""
        earlier = {topic: len(self.acknowledged(topic)) for topic in BUSY_TOPICS}
        for topic, producer in self.producers.items():
            partitions, _ = TOPICS[topic]
            written = lambda: {partition for partition, _, _ in self.acknowledged(topic)[earlier[topic] :]}
            until(f"{topic} takes writes", lambda: producer.running() and len(written()) == partitions, 120, written, poll=0.5)

    def partitions(self):
        topics = tool_output.topics(self.tool("kafka-topics", "--describe"))
        return {(name, index): state for name, topic in topics.items() for index, state in topic["partitions"].items()}

    def plan(self, *words):
        return self.cluster.admin("reassign", "plan", *words, "--out", "-").stdout

    def apache_plan(self, brokers):
        path = self.cluster.home / "topics.json"
        path.write_text(json.dumps({"version": 1, "topics": [{"topic": topic} for topic in TOPICS]}))
        words = ["--generate", "--topics-to-move-json-file", path, "--broker-list", ",".join(map(str, brokers))]
        return parse_plan(self.tool("kafka-reassign-partitions", *words).strip().splitlines()[-1])

    def resize(self, verb, broker, brokers):
        """Runs a plan that must end evenly on `brokers`. Returns the placements before and after it."""
        self.wait_for_writes()
        before = {name: state["replicas"] for name, state in self.partitions().items()}
        plan = self.plan(verb, broker)
        after = before | parse_plan(plan)
        self.comparison.append(comparison_row(f"`kr reassign plan {verb} {broker}`", before, after, brokers))
        # Apache's plans are random, so the comparison has the one with the median number of copies.
        theirs = sorted((self.apache_plan(brokers) for _ in range(9)), key=lambda target: count_copies(before, target))
        self.comparison.append(comparison_row("`--generate`", before, theirs[len(theirs) // 2], brokers))

        self.cluster.admin("reassign", "run", "-", "--throttle", "10MiB/s", "--wave", 10, "--yes", stdin=plan, seconds=300)

        with self.subTest("ends as planned", plan=verb):
            planned = {name: {"leader": target[0], "replicas": target, "isr": sorted(target)} for name, target in after.items()}
            unplanned = lambda: {name: state for name, state in self.partitions().items() if state != planned[name]}
            # The tool may ask a broker whose metadata does not include the last step yet.
            until("leaders and replicas are as planned", lambda: not unplanned(), 20, unplanned, poll=1)
        for role, placement in (("replicas", after), ("leaders", preferred_leaders(after))):
            with self.subTest(f"{role} are even", plan=verb):
                self.assertLessEqual(spread(loads(placement, brokers)), 1, placement)
                self.assertLessEqual(topic_spread(placement, brokers), 1, placement)
        with self.subTest("planning again moves nothing", plan=verb):
            self.assertEqual({}, parse_plan(self.plan(verb, broker)))
        return before, after

    def check_records(self, topic):
        """Checks that each acknowledged record is at its offset. The producers do not retry, so others may exist too."""
        ledger = self.acknowledged(topic)
        lines = self.cluster.admin("consume", topic, "-f", r"%p %o %s\n").stdout.decode().splitlines()
        stored = [(int(partition), int(offset), value) for partition, offset, value in map(str.split, lines)]

        values = {value for _, _, value in ledger}
        self.assertEqual("", difference(ledger, [record for record in stored if record[-1] in values]))
        self.comparison.append(f"{topic} has all {len(ledger)} acknowledged records")

    def test_adding_and_draining_a_broker_is_even_and_loses_no_record(self):
        original, grown = self.resize("add", 4, brokers=(1, 2, 3, 4))
        _, drained = self.resize("drain", 2, brokers=(1, 3, 4))

        self.wait_for_writes()
        for topic, producer in self.producers.items():
            producer.terminate()
            self.check_records(topic)

        self.assertEqual(sum(map(len, original.values())) // 4, count_copies(original, grown))
        self.assertEqual(loads(grown, [2]), [count_copies(grown, drained)])
        self.assertEqual([0], loads(drained, [2]))
