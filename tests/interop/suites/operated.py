"""A cluster of Apache Kafka or of `kr dev --profile real` in which brokers stop, for the suites `drills` and `prediction`."""

import incidents
from apache_cluster import ApacheCluster
from cluster import Cluster
from versions import NEWEST

SETTINGS = {
    "transaction.partition.verification.enable": "false",
    "auto.leader.rebalance.enable": "false",
    "offsets.topic.num.partitions": 4,
    "group.initial.rebalance.delay.ms": 0,
}
BROKERS = (1, 2, 3, 4)


def apache(dynamic=False, version=NEWEST, mode="kraft"):
    """Returns four brokers of which the first is the only controller, or three nodes with a dynamic quorum."""
    shape = {"dynamic": True} if dynamic else {"nodes": BROKERS, "voters": (1,)}
    return ApacheCluster("operated", version, mode, settings=SETTINGS, **shape)


def dev(dynamic=False):
    """Returns the same on `kr dev`."""
    shape = ("--quorum", "dynamic") if dynamic else ("-n", "4", "--roles", "separate", "--controllers", "1")
    return Cluster("operated", "--profile", "real", *(f"--set={key}={value}" for key, value in SETTINGS.items()), *shape)


class Operated(incidents.Stage):
    """Running cluster, with the actions that `kr` leaves to its operator."""

    def replace_disks(self, node):
        self.cluster.replace_disks(node) if isinstance(self.cluster, ApacheCluster) else self.dev("node", "replace-disk", node, "-y")

    def fill(self, topic, count):
        """Appends numbered records."""
        numbers = range(self.written[topic], self.written[topic] + count)
        self.kr("produce", topic, stdin=b"".join(b"%d\n" % number for number in numbers))
        self.written[topic] += count

    def check_records(self, topic, count):
        self.test.assertEqual(list(range(count)), sorted(map(int, self.kr("consume", topic).stdout.split())))

    def move_as_kafkas_tool(self, topic, partition, replicas):
        """Starts a reassignment without any review."""
        topics = [{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Replicas": replicas}]}]
        # With ZooKeeper, only the controller takes the request. Otherwise the first broker forwards it.
        broker = self.items("cluster", "info")[0]["controller"] if self.has_zookeeper() else 1
        incidents.connect(self.brokers[broker - 1]).ask("AlterPartitionReassignments", 0, {"TimeoutMs": 30_000, "Topics": topics})

    def has_zookeeper(self):
        return isinstance(self.cluster, ApacheCluster) and self.cluster.mode == "zookeeper"
