"""Local Apache Kafka cluster for one suite, with KRaft or ZooKeeper, and optionally with TLS and SCRAM.

Nodes are tuned for a fast start, not for load. The authorizer is always enabled, so every cluster can store ACLs.
They restrict only SASL_SSL clients, because PLAINTEXT clients are super users.
"""

import atexit
import os
import pathlib
import random
import re
import shutil
import socket
import subprocess
import tempfile

import tls
from kafka_tools import KafkaTools, java
from waiting import run, until

KR = os.environ["KR_BIN"]
CLUSTER_ID = "S3ItSW50ZXJvcC1TdWl0ZQ"
NODES = (1, 2, 3)
# Features that Kafka 4.1 lacks, each with the error of `kr`.
LACKED_BY_4_1 = {"share-reset": "Apache Kafka 4.1 does not support this yet"}
ADMIN, GUEST = ("admin", "admin-secret"), ("audit", "audit-secret")

_HEAP = ("-Xms96m", "-Xmx320m", "-Xss512k", "-XX:MaxMetaspaceSize=160m")
_QUICK = ("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", "-XX:-UsePerfData")

# A few partitions of each internal topic are enough; two replicas must be in sync, as in production. Records are kept
# regardless of their timestamps.
_COMMON = """
log.dirs={home}/data-a,{home}/data-b
default.replication.factor={replicas}
min.insync.replicas={in_sync}
log.retention.ms=-1
offsets.topic.num.partitions=4
offsets.topic.replication.factor={replicas}
transaction.state.log.num.partitions=4
transaction.state.log.replication.factor={replicas}
transaction.state.log.min.isr={in_sync}
group.initial.rebalance.delay.ms=0
auto.create.topics.enable=false
super.users=User:ANONYMOUS;User:admin
delegation.token.secret.key=interop
num.network.threads=2
num.io.threads=2
background.threads=2
log.cleaner.threads=1
"""
_SHARE = """
share.coordinator.state.topic.num.partitions=2
share.coordinator.state.topic.replication.factor={replicas}
share.coordinator.state.topic.min.isr={in_sync}
"""


class ApacheCluster:
    """Brokers of one version; `mode` is kraft or zookeeper, `secure` adds a listener with TLS and SCRAM, and `settings` are
    broker properties. `voters` are the nodes that are also controllers, by default all; `dynamic` lets them change."""

    def __init__(self, name, version, mode="kraft", secure=False, nodes=NODES, settings=None, voters=None, dynamic=False):
        self.name, self.version, self.mode, self.secure = name, version, mode, secure
        self.home = pathlib.Path(tempfile.mkdtemp(prefix=f"kr-{name}-"))
        self.tools = KafkaTools(version, self.home)
        self.nodes = {}
        self.cluster_id = CLUSTER_ID
        self._jvm_options = []
        self._settings = [f"{name}={value}" for name, value in (settings or {}).items()]
        # Position in each node's log file at which its current process started.
        self._began = {}
        self.env = {key: value for key, value in os.environ.items() if not key.startswith(("KR_", "KAFKA_", "XDG_"))}
        self.env |= {"HOME": str(self.home), "NO_COLOR": "1"}
        self._zookeeper, *ports = free_ports(1 + 3 * len(nodes))
        self._ports = {node: ports[3 * at : 3 * at + 3] for at, node in enumerate(nodes)}
        self._voters = {node: f"{node}@localhost:{self._ports[node][2]}" for node in voters or nodes}
        self._dynamic = dynamic
        self._replicas = {"replicas": min(3, len(nodes)), "in_sync": min(2, len(nodes))}
        self.bootstrap = ",".join(f"localhost:{self._ports[node][0]}" for node in nodes)
        self.secured = ",".join(f"localhost:{self._ports[node][1]}" for node in nodes)
        self.controllers = ",".join(f"localhost:{self._ports[node][2]}" for node in self._voters)

    def __enter__(self):
        try:
            self.up()
        except BaseException as failure:
            failure.add_note(self.report())
            self.close()
            raise
        return self

    def __exit__(self, *_):
        self.close()

    def up(self):
        """Formats and starts the nodes and waits until they are ready. They are killed when this program exits."""
        atexit.register(self.close)
        if self.secure:
            tls.make(self.home)
            for user, password in (ADMIN, GUEST):
                self.client_properties(user, password)
        if self.mode == "zookeeper":
            self.start_zookeeper()
        files = {node: self._broker_properties(node) for node in self._ports}
        if self.mode == "kraft":
            first = ",".join(f"{voter}:Directory{node:012}A" for node, voter in self._voters.items())
            for node in self._ports:
                self._format(files[node], *(["--initial-controllers", first] if self._dynamic else []))
        for node in self._ports:
            self._start(node, "kafka.Kafka", files[node])
        for node in self._ports:
            self.wait_for_start(node)

    def start_zookeeper(self):
        """Starts ZooKeeper, with its data if it has run before."""
        self._start("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", self._zookeeper_properties())
        until("ZooKeeper listens", lambda: self._has_logged("zookeeper", r"binding to port"), 60)

    def wait_for_start(self, node):
        """Waits until a node logs that it has started."""
        started = lambda: self._has_logged(node, r"Kafka Server started|\] started \(kafka.server.KafkaServer\)")
        until(f"node {node} has started", started, 120)

    def close(self):
        """Kills every process of the cluster and removes its files unless KR_INTEROP_KEEP is set."""
        atexit.unregister(self.close)
        self.tools.__exit__()
        for process in self.nodes.values():
            process.kill()
        for process in self.nodes.values():
            process.wait()
        if "KR_INTEROP_KEEP" not in os.environ:
            shutil.rmtree(self.home, ignore_errors=True)

    def command(self, *words, user=ADMIN[0]):
        """Returns the command line that runs `kr` on the cluster, over TLS if it is enabled."""
        if self.secure:
            return [KR, *words, "--command-config", self.home / f"{user}.properties"]
        return [KR, *words, "-b", self.bootstrap]

    def admin(self, *words, user=ADMIN[0], **options):
        """Runs `kr` on the cluster."""
        return run(self.command(*words, user=user), env=self.env, **options)

    def client_properties(self, user, password):
        """Writes the client properties for a user and returns their path."""
        path = self.home / f"{user}.properties"
        path.write_text(
            f"bootstrap.servers={self.secured}\nsecurity.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n"
            "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
            f'username="{user}" password="{password}";\n'
            f"ssl.truststore.location={self.home}/trust.p12\nssl.truststore.password={tls.PASSWORD}\n"
        )
        return path

    def kill(self, node):
        """Kills a node."""
        self.nodes[node].kill()
        self.nodes[node].wait()

    def restart(self, node):
        """Restarts a stopped node."""
        self._start(node, "kafka.Kafka", self.home / f"node-{node}" / "server.properties")

    def replace_disks(self, node):
        """Restarts a node of a dynamic quorum with empty disks."""
        self.kill(node)
        for directory in (self.home / f"node-{node}").glob("data-*"):
            shutil.rmtree(directory)
        self._format(self.home / f"node-{node}" / "server.properties", "--no-initial-controllers")
        self.restart(node)

    def report(self):
        """Returns the end of each node's log, to diagnose a failed test."""
        logs = [f"--- {node}\n{self._log(node)[-1500:]}" for node in self.nodes]
        return "\n".join([f"{self.version} {self.mode} at {self.bootstrap}", *logs])

    def _start(self, node, main, properties):
        command = [*java(self.version, *_HEAP, *_QUICK, *self._jvm_options, "-Dkr.level=INFO"), main, properties]
        with open(self.home / f"{node}.log", "ab") as log:
            self._began[node] = log.tell()
            self.nodes[node] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _has_logged(self, node, pattern):
        if self.nodes[node].poll() is not None:
            raise AssertionError(f"node {node} ended with {self.nodes[node].returncode}")
        return re.search(pattern, self._log(node, self._began[node]))

    def _log(self, node, begin=0):
        """Returns the log of a node, starting at byte `begin`."""
        path = self.home / f"{node}.log"
        return path.read_bytes()[begin:].decode(errors="replace") if path.exists() else ""

    def _format(self, properties, *options):
        words = ["format", "-t", self.cluster_id, "-c", properties, *options]
        if self.secure:
            for user, password in (ADMIN, GUEST):
                words += ["--add-scram", f"SCRAM-SHA-512=[name={user},password={password}]"]
        self.tools.call("kafka-storage", *words)

    def _broker_properties(self, node):
        home = self.home / f"node-{node}"
        home.mkdir()
        plain, secured, controller = self._ports[node]
        listeners = [f"PLAINTEXT://localhost:{plain}"]
        lines = [_COMMON.format(home=home, **self._replicas), "inter.broker.listener.name=PLAINTEXT"]
        if self.secure:
            listeners.append(f"SASL_SSL://localhost:{secured}")
            lines.append(tls.broker_properties(self.home))
        lines.append(f"advertised.listeners={','.join(listeners)}")
        if self.mode == "kraft":
            listeners += [f"CONTROLLER://localhost:{controller}"] if node in self._voters else []
            voters = f"bootstrap.servers={self.controllers}" if self._dynamic else f"voters={','.join(self._voters.values())}"
            lines += [
                "process.roles=broker,controller" if node in self._voters else "process.roles=broker",
                f"node.id={node}",
                f"controller.quorum.{voters}",
                "controller.listener.names=CONTROLLER",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ]
        else:
            lines += [
                f"broker.id={node}",
                f"zookeeper.connect=localhost:{self._zookeeper}/kafka",
                "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
            ]
        if not self.version.startswith(("2.", "3.")):
            lines.append(_SHARE.format(**self._replicas))
        path = home / "server.properties"
        path.write_text("\n".join([*lines, *self._settings, f"listeners={','.join(listeners)}", ""]))
        return path

    def _zookeeper_properties(self):
        path = self.home / "zookeeper.properties"
        path.write_text(
            f"dataDir={self.home}/zookeeper\nclientPort={self._zookeeper}\ntickTime=500\n"
            "admin.enableServer=false\nmaxClientCnxns=0\n"
        )
        return path


def free_ports(count):
    """Returns free ports below the ephemeral port range."""
    found = []
    at = random.randrange(21000, 21900)
    while len(found) < count:
        at = at + 1 if at < 21999 else 21000
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("localhost", at))
            except OSError:
                continue
            found.append(at)
    return found
