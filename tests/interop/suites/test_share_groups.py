"""Several of Apache's share consumers read one topic together (KIP-932): each record reaches one of them, and none is lost when
a consumer crashes or the leaders of partitions and coordinators are killed."""

import json
import unittest

import tool_output
from cluster import Cluster
from kafka_tools import KafkaTools
from records import difference, lines, read_lines
from versions import NEWEST
from waiting import until

COUNT = 3000
CONSUMERS = 3
# A record that a crashed consumer had is delivered again when its lock expires.
LOCK_MS = 15_000


class ShareGroupsSuite(unittest.TestCase):
    """One topic and one group for each test."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("share-groups"))
        cls.tools = cls.enterClassContext(KafkaTools(NEWEST, cls.cluster.home))

    def begin(self, group, consumers=CONSUMERS):
        """Creates a topic, and starts consumers that read it from the beginning."""
        self.group = group
        self.cluster.admin("topic", "create", group, "-p", 4, "-r", 3)
        settings = ("share.auto.offset.reset=earliest", f"share.record.lock.duration.ms={LOCK_MS}")
        self.cluster.admin("group", "config", "set", group, *settings)
        self.consumers = [self.consumer(number) for number in range(consumers)]
        until("every consumer has partitions", lambda: len(self.cluster.group_members(group)) == consumers, 60)

    def consumer(self, number):
        words = ["--bootstrap-server", self.cluster.bootstrap, "--topic", self.group, "--group", self.group]
        words += ["--formatter-property", "print.key=true"]
        out = self.cluster.home / f"{self.group}-{number}.out"
        return self.enterContext(self.tools.start("kafka-console-share-consumer", *words, out=out))

    def produce(self, written):
        self.cluster.admin("produce", self.group, "-K", r"\t", stdin=b"".join(line + b"\n" for line in written))

    def read(self):
        """Every line that a consumer has printed."""
        return [line for consumer in self.consumers for line in read_lines(consumer.out)]

    def wait_for(self, written, seconds=120):
        """Waits until every record was read."""
        want = set(written)
        until("every record is read", lambda: want <= set(self.read()), seconds, lambda: difference(written, self.read()))

    def theirs(self):
        """The lag of each partition as Apache's tool reports it."""
        words = ["--bootstrap-server", self.cluster.bootstrap, "--describe", "--offsets", "--group", self.group]
        return {row["partition"]: row["lag"] for row in tool_output.rows(self.tools.call("kafka-share-groups", *words).out, "GROUP")}

    def test_each_record_is_read_once(self):
        self.begin("once")
        written = lines("share", "once", COUNT)
        self.produce(written)
        self.wait_for(written)
        self.assertEqual("", difference(written, self.read()))
        self.assertTrue(all(read_lines(consumer.out) for consumer in self.consumers), "every consumer reads")
        until("nothing is left to read", lambda: set(self.theirs().values()) == {"0"}, 60, self.theirs)
        group = json.loads(self.cluster.admin("group", "describe", self.group, "-o", "json").stdout)["items"][0]
        self.assertEqual([0] * 4, [row["lag"] for row in group["offsets"]])

    def test_crashed_consumer_loses_no_record(self):
        self.begin("crash")
        written = lines("share", "crash", COUNT)
        self.produce(written[: COUNT // 2])
        until("a part is read", lambda: len(read_lines(self.consumers[0].out)) > 0)
        self.consumers[0].process.kill()
        self.produce(written[COUNT // 2 :])
        self.wait_for(written)
        self.assertEqual("", difference(written, self.read(), once=False))

    def test_no_record_is_lost_while_leaders_and_coordinators_are_killed(self):
        self.begin("kill")
        written = lines("share", "kill", COUNT)
        step = COUNT // 4
        self.produce(written[:step])
        for number, topic in enumerate((self.group, "__consumer_offsets", "__share_group_state"), 1):
            self.cluster.kr(*self.cluster.fault_command(topic)[1:])
            self.produce(written[number * step : (number + 1) * step])
            self.cluster.heal()
        self.wait_for(written, 180)
        self.assertEqual("", difference(written, self.read(), once=False))

    def test_offsets_are_reset_and_deleted(self):
        self.begin("reset", consumers=1)
        written = lines("share", "reset", 50)
        self.produce(written)
        self.wait_for(written)
        self.consumers[0].terminate()
        until("the group is empty", lambda: not self.cluster.group_members(self.group))
        words = ["--bootstrap-server", self.cluster.bootstrap, "--group", self.group]
        self.tools.call("kafka-share-groups", *words, "--reset-offsets", "--to-earliest", "--topic", self.group, "--execute")
        self.consumers = [self.consumer("again")]
        self.wait_for(written)
        self.consumers[0].terminate()
        until("the group is empty", lambda: not self.cluster.group_members(self.group))
        self.tools.call("kafka-share-groups", *words, "--delete-offsets", "--topic", self.group)
        self.assertEqual({}, {at: lag for at, lag in self.theirs().items() if at != "-"})
        self.tools.call("kafka-share-groups", *words, "--delete")
        groups = json.loads(self.cluster.admin("group", "list", "-o", "json").stdout)["items"]
        self.assertNotIn(self.group, {row["group"] for row in groups})
