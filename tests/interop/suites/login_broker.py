"""One node of the newest Apache Kafka with Kerberos and any other SASL listeners, for suites about logins.

Each user may describe only the topic `of-USER`, so the list of topics shows the principal of a client.
"""

import contextlib
import os
import pathlib
import tempfile

import tls
from apache_cluster import CLUSTER_ID, KR, free_ports
from apache_nodes import ApacheNodes
from kafka_tools import KafkaTools
from kdc import Kdc
from versions import NEWEST
from waiting import run, until

_NODE = """\
process.roles=broker,controller
node.id=1
log.dirs={home}/data
controller.quorum.voters=1@localhost:{controller}
controller.listener.names=CONTROLLER
inter.broker.listener.name=OPEN
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS;User:admin;User:brief
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
group.initial.rebalance.delay.ms=0
num.network.threads=1
sasl.kerberos.service.name=kafka
ssl.keystore.location={home}/broker.p12
ssl.keystore.password={password}
"""


class LoginBroker(contextlib.ExitStack):
    """Starts a KDC when it is entered, and the node with `start`."""

    def __enter__(self):
        self.home = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="kr-logins-")))
        self.kdc = self.enter_context(Kdc(self.home / "kdc"))
        self.env = {key: value for key, value in os.environ.items() if not key.startswith(("KR_", "KAFKA_", "XDG_"))}
        self.env |= self.kdc.env | {"HOME": str(self.home), "NO_COLOR": "1"}
        tls.make(self.home)
        return self

    def start(self, listeners, settings, users, *jvm_options):
        """Starts the node. `listeners` maps names to a protocol and an advertised host; `settings` are lines of its file."""
        listeners = {"OPEN": ("PLAINTEXT", "localhost"), **listeners, "CONTROLLER": ("PLAINTEXT", "localhost")}
        self.ports = dict(zip(listeners, free_ports(len(listeners))))
        self.addresses = {name: f"{host}:{self.ports[name]}" for name, (_, host) in listeners.items()}
        lines = [
            _NODE.format(home=self.home, controller=self.ports["CONTROLLER"], password=tls.PASSWORD),
            "listeners=" + ",".join(f"{name}://localhost:{port}" for name, port in self.ports.items()),
            "advertised.listeners=" + ",".join(f"{name}://{address}" for name, address in self.addresses.items()),
            "listener.security.protocol.map=" + ",".join(f"{name}:{protocol}" for name, (protocol, _) in listeners.items()),
        ]
        file = self.home / "server.properties"
        file.write_text("\n".join([*lines, *settings, ""]))
        with KafkaTools(NEWEST, self.home) as tools:
            tools.call("kafka-storage", "format", "-t", CLUSTER_ID, "-c", file)
        self._nodes = self.enter_context(ApacheNodes(NEWEST, [file], self.kdc.jvm_option, *jvm_options))
        self.callback(self._nodes.kill)
        admin = ("-b", self.addresses["OPEN"])
        for user in users:
            self.kr("topic", "create", f"of-{user}", *admin)
            self.kr("acl", "add", "--allow", user, "--op", "describe", "-t", f"of-{user}", "--yes", *admin)
        until("the ACLs apply", lambda: self.kr("acl", "list", *admin).stdout.count(b"of-") == len(users))

    def kr(self, *words, env=None, launcher=(), **options):
        """Runs `kr` with further environment variables."""
        return run([*launcher, KR, *words], env=self.env | (env or {}), **options)

    def report(self):
        """Returns the end of the logs, to diagnose a failed test."""
        return f"{self._nodes.report()}\n--- KDC\n{self.kdc.log()[-1500:]}"
