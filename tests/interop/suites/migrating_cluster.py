"""Apache Kafka 3.9.2 for a migration from ZooKeeper to KRaft: three brokers, three controllers, a chroot.

The cluster starts in ZooKeeper mode. The caller supplies all later properties files and decides when nodes restart.
This module only manages the processes and reads their files.
"""

import itertools
import json
import re
import shutil

import zookeeper_log
from apache_cluster import NODES, ApacheCluster
from kafka_tools import java
from versions import ZOOKEEPER
from waiting import run, until

CHROOT = "/kafka"
CONTROLLERS = (3001, 3002, 3003)
# Brokers use this secret to encrypt the passwords of dynamic configs in ZooKeeper.
PASSWORD_SECRET = "a secret of all nodes"


class MigratingCluster(ApacheCluster):
    """Cluster that starts as three brokers with ZooKeeper. The test drives the migration."""

    def __init__(self, name, brokers=NODES):
        super().__init__(name, ZOOKEEPER, mode="zookeeper", nodes=brokers)
        listens = [self._ports[node][2] for node in brokers]
        self.voters = ",".join(f"{id}@localhost:{port}" for id, port in zip(CONTROLLERS, listens))
        self.zookeeper = f"localhost:{self._zookeeper}{CHROOT}"
        self.zookeeper_data = self.home / "zookeeper"
        # Log directory of the controllers. `kr` replaces {id}.
        self.controller_dir = f"{self.home}/node-{{id}}/data"
        self._shells = ""

    def _broker_properties(self, node):
        path = super()._broker_properties(node)
        before = self.home / "before" / f"{node}.properties"
        before.parent.mkdir(exist_ok=True)
        path.write_text(f"{path.read_text()}password.encoder.secret={PASSWORD_SECRET}\n")
        shutil.copy(path, before)
        return path

    def properties(self, node):
        """The file that a node is started with."""
        return self.home / f"node-{node}" / "server.properties"

    def kr(self, *words, **options):
        """Runs `kr` without adding connection options."""
        return run([*self.command()[:1], *words], env=self.env, **options)

    def migrate(self, *words, code=0, seconds=120):
        """Runs a subcommand of `kr migrate` on ZooKeeper, the brokers and any started controllers. It must exit with
        this code. Returns the items that it prints.
        """
        # The file provides the secret that encrypts passwords.
        sources = ["--zookeeper", self.zookeeper, "--zk-config", self.home / "before" / f"{NODES[0]}.properties"]
        sources += ["-b", self.bootstrap]
        if self.nodes.keys() & set(CONTROLLERS):
            sources += ["--controllers", self.controllers]
        done = self.kr("migrate", *words, *sources, "-o", "json", check=False, seconds=seconds)
        output = done.stdout.decode() + done.stderr.decode()
        assert done.returncode == code, f"kr migrate {' '.join(map(str, words))}\nended with {done.returncode}\n{output}"
        return json.loads(done.stdout)["items"]

    def put(self, node, file):
        """Installs the properties file of a node."""
        path = self.properties(node)
        path.parent.mkdir(exist_ok=True)
        shutil.copy(file, path)

    def format(self, node, cluster_id, version):
        """Formats the storage of a controller."""
        words = ("-c", self.properties(node), "--release-version", version)
        self.tools.call("kafka-storage", "format", f"--cluster-id={cluster_id}", *words)

    def start(self, node):
        """Starts a node without waiting, because a controller is not ready until the others have started."""
        self._start(node, "kafka.Kafka", self.properties(node))

    def stop(self, node):
        """Shuts a node down cleanly."""
        self.nodes[node].terminate()
        self.nodes[node].wait(60)

    def restart(self, node):
        """Shuts a node down cleanly and starts it again."""
        self.stop(node)
        self.start(node)
        self.wait_for_start(node)

    def forget_controllers(self):
        """Removes the stopped controllers from the list of nodes, and deletes their storage."""
        for id in CONTROLLERS:
            self.nodes.pop(id).wait(60)
            shutil.rmtree(self.home / f"node-{id}" / "data")

    def zookeeper_shell(self, *lines):
        """Runs commands in the ZooKeeper shell, relative to the chroot."""
        main = ["org.apache.zookeeper.ZooKeeperMain", "-server", self.zookeeper]
        text = "".join(f"{line}\n" for line in lines)
        done = run([*java(ZOOKEEPER, *self._jvm_options, "-Dkr.level=INFO"), *main], stdin=text.encode())
        output = done.stdout.decode() + done.stderr.decode()
        self._shells += output
        assert not re.search(r"Exception|does not exist|not valid|Usage", output), output
        return output

    def copied(self):
        """Returns the records that Kafka's migration driver copied from ZooKeeper, as decoded by `kafka-dump-log`."""
        log = self.home / f"node-{CONTROLLERS[0]}" / "data" / "__cluster_metadata-0" / f"{0:020}.log"

        def transaction():
            """Returns the records of the migration transaction, or None while it is incomplete."""
            records = iter(self.records(log))
            begins = lambda record: record["data"].get("name") == "ZK Migration"
            if any(begins(record) for record in records):
                copied = list(itertools.takewhile(lambda record: record["type"] != "ZK_MIGRATION_STATE_RECORD", records))
                return copied if next(records, None) else None

        return until("the copy is in a controller's log", transaction, 20)

    def records(self, file):
        """The records in a segment of the metadata log or in a snapshot."""
        shown = self.tools.call("kafka-dump-log", "--cluster-metadata-decoder", "--files", file).out
        return [json.loads(payload) for payload in re.findall(r" payload: (\{.*\})$", shown, re.MULTILINE)]

    def before_copy(self):
        """Copies ZooKeeper's files as they were when a KRaft controller took over, just before the metadata copy."""
        is_taken_over = lambda transaction: re.search(rb'"kraftControllerEpoch":\d', transaction.body)
        return zookeeper_log.copy_until(self.zookeeper_data, self.home / "before-copy", is_taken_over)

    def other_sessions(self):
        """Returns the ZooKeeper sessions not opened by Kafka or the shell, each with its first write, if any.

        They are read from the transaction log, which records every write.
        """
        logs = [path.read_text(errors="replace") for path in self.home.glob("*.log") if path.stem != "zookeeper"]
        known = {
            int(session, 16)
            for text in [self._shells, *logs]
            for session in re.findall(r"Session establishment complete on server .*session id = (0x[0-9a-f]+)", text)
        }
        written = zookeeper_log.writers(self.zookeeper_data / "version-2")
        all_sessions = zookeeper_log.sessions(self.zookeeper_data / "version-2") | set(written)
        return {session: written.get(session) for session in all_sessions - known if session != 0}
