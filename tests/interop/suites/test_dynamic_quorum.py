"""The voters of `kr dev` are changed with Apache Kafka's tools and with `kr quorum`, and Apache Kafka reads the records."""

import json
import pathlib
import re
import unittest

from cluster import Cluster
from kafka_tools import KafkaTools
from test_files import COMPLAINT
from versions import NEWEST
from waiting import until

SNAPSHOTS = ("--set", "metadata.log.max.record.bytes.between.snapshots=1024")


class DynamicQuorumSuite(unittest.TestCase):
    def start(self, *options):
        self.cluster = self.enterContext(Cluster("dynamic-quorum", *options))
        self.tools = self.enterContext(KafkaTools(NEWEST, self.cluster.home))

    def dev(self, *words):
        return self.cluster.kr("dev", *words, "--name", self.cluster.name)

    def quorum_tool(self, *words, check=True):
        return self.tools.call("kafka-metadata-quorum", "--bootstrap-server", self.cluster.bootstrap, *words, check=check)

    def describe(self):
        """Returns the fields of `kafka-metadata-quorum describe --status`."""
        lines = self.quorum_tool("describe", "--status").out.splitlines()
        return {name: value.strip() for name, _, value in (line.partition(":") for line in lines)}

    def replicas(self, kind="CurrentVoters"):
        """Returns the directory ids of voters or observers, by node id."""
        return {replica["id"]: replica.get("directoryId") for replica in json.loads(self.describe()[kind])}

    def node_dir(self, node):
        return pathlib.Path(self.cluster.status()["data_dir"]) / f"node-{node}"

    def directory_id(self, node):
        return re.search(r"^directory\.id=(\S+)", (self.node_dir(node) / "meta.properties").read_text(), re.MULTILINE)[1]

    def add_controller(self, node, check=True):
        """Runs `add-controller`, which reads the configuration and the directory of the new controller."""
        port = next(found["controller_port"] for found in self.cluster.status()["nodes"] if found["id"] == node)
        config = self.cluster.home / f"controller-{node}.properties"
        config.write_text(
            f"node.id={node}\nprocess.roles=controller\nlog.dirs={self.node_dir(node)}\n"
            f"controller.listener.names=CONTROLLER\nlisteners=CONTROLLER://localhost:{port}\n"
        )
        return self.quorum_tool("--command-config", config, "add-controller", check=check)

    def remove_controller(self, node, directory, check=True):
        words = ["remove-controller", "--controller-id", node, "--controller-directory-id", directory]
        return self.quorum_tool(*words, check=check)

    def kraft_version(self):
        out = self.tools.call("kafka-features", "--bootstrap-server", self.cluster.bootstrap, "describe").out
        return int(re.search(r"kraft\.version.*FinalizedVersionLevel: (\d+)", out)[1])

    def dump(self, path):
        out = self.tools.call("kafka-dump-log", "--cluster-metadata-decoder", "--files", path)
        self.assertIsNone(COMPLAINT.search(out.out + out.err), f"{path}\n{out.out[-2000:]}{out.err[-2000:]}")
        return out.out

    def voter_records(self, path):
        """Returns the voters in each KRAFT_VOTERS record of a file, as `kafka-dump-log` prints them."""
        records = [json.loads(text) for text in re.findall(r"KRaftVoters (\{.*\})", self.dump(path))]
        return [{voter["voterId"]: voter["voterDirectoryId"] for voter in record["voters"]} for record in records]

    def wait_for_leader(self, other_than):
        def has_moved():
            done = self.quorum_tool("describe", "--status", check=False)
            return done.status == "0" and not re.search(rf"LeaderId:\s+{other_than}$", done.out, re.MULTILINE)

        until("another voter leads", has_moved)

    def test_apache_tools_add_a_controller_and_remove_the_leader(self):
        self.start("--quorum", "dynamic", *SNAPSHOTS)
        first = {node: self.directory_id(node) for node in (1, 2, 3)}
        self.assertEqual((1, first), (self.kraft_version(), self.replicas()))

        self.dev("node", "add", "--roles", "controller", "--id", 4)
        self.assertEqual({4: self.directory_id(4)}, self.replicas("CurrentObservers"))
        self.add_controller(4)
        second = first | {4: self.directory_id(4)}
        self.assertEqual(second, self.replicas())
        self.assertIn("DuplicateVoterException", self.add_controller(4, check=False).err)

        leader = int(self.describe()["LeaderId"])
        self.assertIn("VoterNotFoundException", self.remove_controller(leader, second[4], check=False).err)
        self.remove_controller(leader, first[leader])
        self.wait_for_leader(other_than=leader)
        third = {node: directory for node, directory in second.items() if node != leader}
        self.assertEqual(third, self.replicas())

        self.cluster.admin("topic", "create", *(f"after-{number}" for number in range(10)))
        log = self.node_dir(self.describe()["LeaderId"]) / "__cluster_metadata-0"
        self.cluster.down()
        snapshots = sorted(log.glob("*.checkpoint"))
        self.assertEqual([third], self.voter_records(snapshots[-1]))
        self.assertRegex(self.dump(snapshots[-1]), r'KRaftVersion \{.*"kRaftVersion":1')
        log = log.parent.with_name(f"node-{leader}") / log.name
        self.assertEqual([first], self.voter_records(log / f"{0:020}-{0:010}.checkpoint"))
        self.assertEqual([first, second, third], self.voter_records(log / f"{0:020}.log"))
        self.assertEqual(1, json.loads((log / "quorum-state").read_text())["data_version"])

        self.cluster.up()
        self.assertEqual(third, self.replicas())

    def test_kr_replaces_the_disk_of_the_leader(self):
        self.start("--quorum", "dynamic")
        self.cluster.admin("topic", "create", "kept", "-r", 3)
        before = self.replicas()
        leader = int(self.describe()["LeaderId"])
        self.dev("node", "replace-disk", leader, "--yes")
        self.wait_for_leader(other_than=leader)
        new = self.directory_id(leader)
        until("the new disk is an observer", lambda: self.replicas("CurrentObservers") == {leader: new})
        self.assertEqual(before, self.replicas())
        self.assertIn(b"remove the voter first", self.cluster.admin("quorum", "add", leader, "--yes", check=False).stderr)

        self.cluster.admin("quorum", "remove", leader, "--yes")
        self.cluster.admin("quorum", "add", leader, "--yes")
        self.assertEqual(before | {leader: new}, self.replicas())
        # Without the current leader, the new voter is needed for a majority.
        self.dev("kill", self.describe()["LeaderId"], "--wait", "30s")
        self.cluster.admin("topic", "create", "later", "-r", 2)
        self.cluster.admin("topic", "describe", "kept")

    def test_static_quorum_is_upgraded(self):
        self.start()
        self.assertEqual(0, self.kraft_version())
        self.assertIn("UnsupportedVersionException", self.remove_controller(3, self.directory_id(3), check=False).err)
        features = ["kafka-features", "--bootstrap-server", self.cluster.bootstrap]
        self.tools.call(*features, "upgrade", "--feature", "kraft.version=1")
        until("the level is reported", lambda: self.kraft_version() == 1)
        self.assertEqual({node: self.directory_id(node) for node in (1, 2, 3)}, self.replicas())
        self.assertNotEqual("0", self.tools.call(*features, "downgrade", "--feature", "kraft.version=0", check=False).status)

        self.remove_controller(3, self.directory_id(3))
        self.cluster.down()
        self.cluster.up()
        self.assertEqual([1, 2], sorted(self.replicas()))
