"""Apache Kafka 2 in ZooKeeper mode: two brokers with SCRAM in a JAAS file, ACLs of the old authorizer, and a chroot.

Nodes start with the release in `version`, so a test upgrades the cluster by changing it and restarting them.
"""

import atexit

from kafka_tools import java
from migrating_cluster import CONTROLLERS, MigratingCluster
from secured_cluster import HOSTS
from versions import OLDEST
from waiting import run, until

BROKERS = (1, 2)
_SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"

_JAAS = f"""\
KafkaServer {{
    {_SCRAM}
    username="kafka"
    password="password-of-kafka";
}};
Client {{ org.apache.kafka.common.security.plain.PlainLoginModule required username="kafka" password="zk"; }};
Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka="zk"; }};
"""

_BROKER = """\
broker.id={node}
log.dirs={home}/node-{node}/data
listeners=SASL_PLAINTEXT://{address}
security.inter.broker.protocol=SASL_PLAINTEXT
sasl.enabled.mechanisms=SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
authorizer.class.name=kafka.security.auth.SimpleAclAuthorizer
super.users=User:kafka;User:admin
zookeeper.connect={zookeeper}
zookeeper.set.acl=true
log.retention.hours=720
log.message.format.version=2.8
default.replication.factor=2
offsets.topic.replication.factor=2
num.network.threads=1
num.io.threads=2
log.cleaner.dedupe.buffer.size=4000000
"""


class OldCluster(MigratingCluster):
    """Cluster with the super users kafka and admin, and the user shop."""

    def __init__(self, name):
        super().__init__(name)
        self.voters = ",".join(f"{id}@{host}:{self._ports[node][2]}" for id, (node, host) in zip(CONTROLLERS, HOSTS.items()))
        self.jaas = self.home / "kafka.jaas"
        self._jvm_options = [f"-Djava.security.auth.login.config={self.jaas}"]

    def up(self):
        atexit.register(self.close)
        self.version = OLDEST
        self.jaas.write_text(_JAAS)
        server = self._zookeeper_properties()
        sasl = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
        server.write_text(f"{server.read_text()}tickTime=2000\nclientPortAddress=localhost\n{sasl}\n")
        self._start("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", server)
        until("ZooKeeper listens", lambda: self._has_logged("zookeeper", r"binding to port"), 120)
        jvm = java(OLDEST, *self._jvm_options)
        run([*jvm, "org.apache.zookeeper.ZooKeeperMain", "-server", f"localhost:{self._zookeeper}", "create", "/kafka"])
        for user in ("kafka", "admin", "shop"):
            credential = ("--user", user, "--add-config", f"SCRAM-SHA-512=[password=password-of-{user}]")
            run([*jvm, "kafka.admin.ConfigCommand", "--zookeeper", self.zookeeper, "--alter", *credential])
            (self.home / f"{user}.properties").write_text(
                f"bootstrap.servers={','.join(map(self.address, BROKERS))}\nsecurity.protocol=SASL_PLAINTEXT\n"
                f'sasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config={_SCRAM} username="{user}" password="password-of-{user}";\n'
            )
        for node in BROKERS:
            self.properties(node).parent.mkdir()
            settings = {"node": node, "home": self.home, "address": self.address(node), "zookeeper": self.zookeeper}
            self.properties(node).write_text(_BROKER.format(**settings))
            self.start(node)
        for node in BROKERS:
            self.wait_for_start(node)

    def address(self, node):
        """Address of a broker."""
        return f"{HOSTS[node]}:{self._ports[node][0]}"

    def command(self, *words, user="admin"):
        return [*super().command()[:1], *words, "--command-config", self.home / f"{user}.properties"]
