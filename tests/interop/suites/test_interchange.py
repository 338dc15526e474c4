"""Clusters move between `kr dev` and Apache Kafka: `kr dev export`, `kr dev import`, and a broker that joins."""

import json
import pathlib
import select
import shutil
import socket
import subprocess
import unittest

from apache_cluster import CLUSTER_ID, ApacheCluster, free_ports
from apache_nodes import ApacheNodes
from clients import Client
from cluster import KR, Cluster
from kafka_tools import KafkaTools
from versions import CLIENTS, NEWEST, ZOOKEEPER
from waiting import run, until

# Few internal partitions, so that Apache Kafka starts quickly, and a cleaner that runs at once.
SETTINGS = {
    "offsets.topic.num.partitions": 3,
    "transaction.state.log.num.partitions": 3,
    "share.coordinator.state.topic.num.partitions": 2,
    "group.initial.rebalance.delay.ms": 0,
    "log.cleaner.backoff.ms": 200,
}
QUICK = [word for key, value in SETTINGS.items() for word in ("--set", f"{key}={value}")]
COMPACTED = ("-C", "cleanup.policy=compact", "-C", "segment.ms=100", "-C", "min.cleanable.dirty.ratio=0.01")


def files(directory):
    """Returns the size and the time of the last change of all files below a directory."""
    return {path: (path.stat().st_size, path.stat().st_mtime_ns) for path in directory.rglob("*")}


class Application:
    """The program `commands`, which keeps its producer and its consumers."""

    def __init__(self, config):
        command = Client("confluent-kafka", CLIENTS["confluent-kafka"][0]).program("commands", config)
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.communicate()

    def __call__(self, command):
        print(command, file=self._process.stdin, flush=True)
        return json.loads(self._process.stdout.readline())


class InterchangeCase(unittest.TestCase):
    """Commands on the cluster's context, which also reaches the exported cluster, because it has the same ports."""

    def kr(self, *words, stdin=None):
        return run([KR, *words, "-c", self.cluster.name], env=self.cluster.env, stdin=stdin).stdout.decode()

    def export(self, *options):
        out = self.cluster.home / "export"
        self.cluster.kr("dev", "export", "--name", self.cluster.name, "--out", out, *options)
        return out

    def compact(self, value):
        """Overwrites a key until the cleaner has removed all its earlier values."""

        def is_compacted():
            self.kr("produce", "prices", "-K", ":", stdin=f"tea:{value}\n".encode())
            return set(self.kr("consume", "prices").split()) == {"kept", value}

        until("the topic is compacted", is_compacted, 120)


class RoundTripSuite(InterchangeCase):
    def state(self):
        """Returns everything that a move must not change."""
        shown = ("-f", "%p %o %k %v\n")
        records = [sorted(self.kr("consume", topic, *shown).splitlines()) for topic in ("orders", "jobs")]
        groups = [json.loads(self.kr("group", "describe", name, "-o", "json"))["items"][0] for name in ("classic", "consumer")]
        offsets = [{row["partition"]: row["committed"] for row in group["offsets"] if row["committed"]} for group in groups]
        return records, offsets, self.kr("export")

    def work(self, application, open_value, value):
        """Commits the open transaction, aborts another one, and leaves a third one open. Each reader gets only the first."""
        application("commit")
        self.assertEqual(0, application("send orders aborted"))
        application("abort")
        self.assertEqual(0, application(f"send orders {value}"))
        for group in ("classic", "consumer"):
            self.assertEqual([open_value], application(f"read {group} 1"))
        self.kr("produce", "jobs", stdin=f"{value}\n".encode())
        self.assertEqual([value], self.kr("consume", "jobs", "--share", "workers", "-n", 1).split())
        self.compact(value)

    def test_clients_continue_on_apache_kafka_and_back(self):
        shape = ("--nodes", 2, "--racks", "a,b", "--log-dirs", 2)
        self.cluster = self.enterContext(Cluster("round-trip", "--secure", "scram", *shape, *QUICK))
        self.kr("topic", "create", "orders", "-p", 2)
        self.kr("topic", "create", "jobs", "-p", 1)
        self.kr("topic", "create", "prices", "-p", 1, *COMPACTED)
        self.kr("produce", "prices", "-K", ":", stdin=b"milk:kept\ntea:old\n")
        self.kr("group", "create", "workers", "--type", "share", "--topic", "jobs", "--to", "earliest")
        for resource, name in (("--topic", "orders"), ("--group", "*"), ("--transactional-id", "orders")):
            self.kr("acl", "add", "--allow", "alice", "--op", "all", resource, name)
        self.kr("quota", "set", "--user", "alice", "producer_byte_rate=1MiB/s")
        alice = pathlib.Path(self.cluster.status()["data_dir"]) / "security/users/alice"
        application = self.enterContext(Application(alice / "librdkafka.properties"))
        application("send orders first")
        self.work(application, "first", "second")
        before = self.state()
        self.cluster.down()

        out = self.export("--to", "properties", "--data")
        with ApacheNodes(NEWEST, sorted(out.glob("node-*/server.properties"))):
            self.assertEqual(before, self.state())
            denied = [KR, "consume", "prices", "--command-config", out / "security/users/alice/java.properties"]
            self.assertIn(b"prices", run(denied, env=self.cluster.env, check=False).stderr)
            self.work(application, "second", "third")
            before = self.state()

        exported = files(out)
        self.cluster.kr("dev", "import", "-d", "--replace", "--name", self.cluster.name, out)
        self.assertEqual(before, self.state())
        self.work(application, "third", "fourth")
        self.kr("partition", "verify", "orders-0")
        self.assertEqual(exported, files(out))

    def test_logs_that_a_large_broker_leaves_without_indexes_open_in_apache_kafka(self):
        self.cluster = self.enterContext(Cluster("wide", "--nodes", 1, "--topic", "wide:210", "--topic", "orders:1", *QUICK))
        self.kr("produce", "wide", "-f", "%p %v\\n", stdin="".join(f"{index} value\n" for index in range(210)).encode())
        config = self.cluster.home / "librdkafka.properties"
        config.write_text(f"bootstrap.servers={self.cluster.bootstrap}\n")
        with Application(config) as application:
            for value, end in (("aborted", "abort"), ("committed", "commit")):
                application(f"send orders {value}")
                application(end)
        until("the transactions have ended", lambda: self.kr("consume", "orders") == "committed\n")
        [node] = self.cluster.node_dirs()
        self.cluster.down()
        self.assertEqual([], list(node.glob("[wo]*/*.index")))

        out = self.export("--to", "properties", "--data")
        self.assertEqual(210, len(list(out.glob("node-1/data/wide-*/*.index"))))
        # Apache Kafka gets this partition as the broker has left it.
        shutil.rmtree(out / "node-1/data/orders-0")
        shutil.copytree(node / "orders-0", out / "node-1/data/orders-0")
        with ApacheNodes(NEWEST, [out / "node-1/server.properties"]):
            self.assertEqual("value\n" * 210, self.kr("consume", "wide"))
            self.assertEqual("committed\n", self.kr("consume", "orders"))

    def test_export_without_data_has_the_users_and_takes_the_cluster_file(self):
        self.cluster = self.enterContext(Cluster("structure", "--secure", "scram", "--nodes", 1, "--topic", "orders:3"))
        self.kr("acl", "add", "--allow", "alice", "--producer", "--topic", "orders")
        before = self.kr("export")
        out = self.export("--to", "properties")
        self.cluster.down()
        with ApacheNodes(NEWEST, [out / "node-1/server.properties"]):
            admin = out / "security/users/admin/java.properties"
            run([KR, "apply", out / "cluster.yaml", "--yes", "--command-config", admin], env=self.cluster.env)
            until("the cluster equals the original", lambda: self.kr("export") == before)


class ImportSuite(InterchangeCase):
    def check(self, version):
        """Imports a broker that was killed while a transaction was open."""
        apache = self.enterContext(ApacheCluster("import", version, nodes=(7,), settings={"log.cleaner.backoff.ms": 200}))
        apache.admin("topic", "create", "orders", "-p", 1)
        apache.admin("topic", "create", "prices", "-p", 1, *COMPACTED)
        apache.admin("produce", "prices", "-K", ":", stdin=b"milk:kept\ntea:old\n")
        config = apache.home / "librdkafka.properties"
        config.write_text(f"bootstrap.servers={apache.bootstrap}\n")
        with Application(config) as application:
            for command in ("send orders a b", "commit", "send orders x", "abort", "read classic 2", "send orders open"):
                application(command)
        until(
            "the topic is compacted",
            lambda: apache.admin("produce", "prices", "-K", ":", stdin=b"tea:new\n")
            and b"old" not in apache.admin("consume", "prices").stdout,
        )
        apache.kill(7)
        ports = [int(address.rpartition(":")[2]) for address in (apache.bootstrap, apache.controllers)]
        traps = [self.enterContext(socket.create_server(("localhost", port))) for port in ports]
        before = files(apache.home / "node-7")

        self.cluster = Cluster("imported")
        self.addCleanup(self.cluster.close)
        self.cluster.kr("dev", "import", "-d", "--name", self.cluster.name, "--port", 0, apache.home / "node-7")
        self.assertEqual(CLUSTER_ID, self.cluster.status()["cluster_id"])
        self.assertEqual(["a", "b"], self.kr("consume", "orders").split())
        self.assertIn("Ongoing", self.kr("txn", "list"))
        self.compact("newer")
        config.write_text(f"bootstrap.servers={self.cluster.status()['bootstrap']}\n")
        with Application(config) as application:
            application("send orders c")
            application("commit")
            self.assertEqual(["c"], application("read classic 1"))
        self.assertEqual([], select.select(traps, [], [], 0)[0], "something connected to the original addresses")
        self.assertEqual(before, files(apache.home / "node-7"))

    def test_directories_of_3_9(self):
        self.check(ZOOKEEPER)

    def test_directories_of_the_newest_release(self):
        self.check(NEWEST)


class JoinSuite(InterchangeCase):
    def test_apache_broker_joins_with_default_settings(self):
        self.cluster = self.enterContext(Cluster("join"))
        status = self.cluster.status()
        voters = ",".join(f"{node['id']}@127.0.0.1:{node['controller_port']}" for node in status["nodes"])
        properties = self.cluster.home / "broker-4.properties"
        properties.write_text(
            f"process.roles=broker\nnode.id=4\nlisteners=PLAINTEXT://127.0.0.1:{free_ports(1)[0]}\n"
            f"controller.listener.names=CONTROLLER\ncontroller.quorum.voters={voters}\nlog.dirs={self.cluster.home}/broker-4\n"
        )
        with KafkaTools(NEWEST, self.cluster.home) as tools:
            tools.call("kafka-storage", "format", "-t", status["cluster_id"], "-c", properties)
        with ApacheNodes(NEWEST, [properties]):
            self.kr("topic", "create", "orders", "-p", 4, "-r", 4)
            records = [str(number) for number in range(1000)]
            self.kr("produce", "orders", "-K", ":", stdin="".join(f"{value}:{value}\n" for value in records).encode())
            self.kr("dev", "kill", "@controller", "--wait")
            self.kr("dev", "heal", "--wait")

            def partitions():
                return json.loads(self.kr("topic", "describe", "orders", "-o", "json"))["items"][0]["partitions"]

            until("all replicas are in sync", lambda: all(len(row["isr"]) == 4 for row in partitions()), 60, partitions)
            self.assertIn(4, [row["leader"] for row in partitions()])
            self.assertCountEqual(records, self.kr("consume", "orders").split())
            self.kr("partition", "verify", "orders-0")
        self.assertCountEqual(records, self.kr("consume", "orders").split())
