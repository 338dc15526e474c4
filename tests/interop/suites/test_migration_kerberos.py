"""Migrates an Apache Kafka 3.9.2 whose brokers, clients and ZooKeeper use Kerberos, with the files of `kr migrate prepare`.

There is no super user, and a rule maps the principal of the nodes, so the migration fails unless `kr` evaluates that rule.
"""

import atexit
import json
import unittest

from kafka_tools import KafkaTools
from kdc import LOGIN_MODULE, Kdc
from migrating_cluster import MigratingCluster
from runbook import Operator
from waiting import until

NODE_USER = "kafka-localhost"

_ZOOKEEPER = """\
clientPortAddress=localhost
authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
kerberos.removeHostFromPrincipal=true
kerberos.removeRealmFromPrincipal=true
tickTime=2000
"""

_BROKER = """\
broker.id={node}
log.dirs={home}/node-{node}/data
inter.broker.protocol.version=3.9
listeners=SASL_PLAINTEXT://localhost:{port}
security.inter.broker.protocol=SASL_PLAINTEXT
sasl.kerberos.service.name=kafka
sasl.kerberos.principal.to.local.rules=RULE:[2:$1-$2@$0](kafka-.*@KR.TEST)s/@.*//,DEFAULT
listener.name.sasl_plaintext.gssapi.sasl.jaas.config={login}
authorizer.class.name=kafka.security.authorizer.AclAuthorizer
default.replication.factor=3
min.insync.replicas=2
offsets.topic.num.partitions=2
auto.create.topics.enable=false
num.network.threads=1
num.io.threads=2
background.threads=2
log.cleaner.dedupe.buffer.size=4000000
zookeeper.connect={zookeeper}
zookeeper.set.acl=true
"""


class KerberosCluster(MigratingCluster):
    """Cluster in which ACLs allow the nodes and admin everything. `kr` has the ticket of admin."""

    def up(self):
        atexit.register(self.close)
        self.kdc = Kdc(self.home / "kdc").__enter__()
        for principal in ("kafka/localhost", "zookeeper/localhost", "admin"):
            self.kdc.add(principal)
        self.kdc.kinit("admin")
        self.env |= self.kdc.env
        self.jaas = self.home / "zookeeper.jaas"
        logins = {"Server": "zookeeper/localhost", "Client": "kafka/localhost"}
        self.jaas.write_text("".join(f"{name} {{ {self.kdc.login(principal)} }};\n" for name, principal in logins.items()))
        self._jvm_options = [self.kdc.jvm_option, f"-Djava.security.auth.login.config={self.jaas}"]
        self.tools = KafkaTools(self.version, self.home, *self._jvm_options)
        self.client = self.home / "admin.properties"
        self.client.write_text(
            f"bootstrap.servers={self.bootstrap}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=kafka\n"
            f"sasl.jaas.config={LOGIN_MODULE} useTicketCache=true;\n"
        )
        server = self._zookeeper_properties()
        server.write_text(server.read_text() + _ZOOKEEPER)
        self._start("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", server)
        until("ZooKeeper listens", lambda: self._has_logged("zookeeper", r"binding to port"), 120)
        users = [f"--allow-principal=User:{user}" for user in ("admin", NODE_USER)]
        everything = ("--operation", "All", "--cluster", "--topic", "*", "--group", "*")
        self.tools.call("kafka-acls", "--authorizer-properties", f"zookeeper.connect={self.zookeeper}", "--add", *users, *everything)
        for node, (port, *_) in self._ports.items():
            self.properties(node).parent.mkdir()
            own = {"node": node, "port": port, "login": self.kdc.login("kafka/localhost")}
            self.properties(node).write_text(_BROKER.format(home=self.home, zookeeper=self.zookeeper, **own))
            self.start(node)
        for node in self._ports:
            self.wait_for_start(node)

    def close(self):
        super().close()
        self.kdc.__exit__()

    def command(self, *words, user=None):
        return [*super().command()[:1], *words, "--command-config", self.client]


class KerberosMigrationSuite(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(KerberosCluster("migration-kerberos"))
        self.folder = self.cluster.home / "migration"

    def migrate(self, *words):
        """Runs a subcommand with the folder. Returns its items."""
        return json.loads(self.cluster.kr("migrate", *words, self.folder, "-o", "json").stdout)["items"]

    def check_zookeeper_logins(self):
        """Only the brokers' principal reads the protected nodes, and failures name their cause."""
        cluster = self.cluster

        def export(*options, servers=cluster.zookeeper):
            done = cluster.kr("migrate", "export", "--zookeeper", servers, *options, check=False)
            return (done.stderr if done.returncode else done.stdout).decode()

        self.assertIn('"/config/users"', export("--zk-jaas", cluster.jaas))
        ticket = cluster.home / "ticket.jaas"
        ticket.write_text(f"Client {{ {LOGIN_MODULE} useTicketCache=true; }};\n")
        for options in ((), ("--zk-jaas", ticket)):
            self.assertIn("no permission to read", export(*options))
        by_address = cluster.zookeeper.replace("localhost", "127.0.0.1")
        self.assertIn("does not know zookeeper/127.0.0.1", export("--zk-jaas", cluster.jaas, servers=by_address))

    def test_cluster_migrates_with_the_generated_files(self):
        cluster = self.cluster
        cluster.admin("wait", *(f"--for=broker={node}:unfenced" for node in (1, 2, 3)))
        cluster.admin("topic", "create", "orders", "-p", 1)
        cluster.admin("produce", "orders", stdin=b"before\n")
        self.check_zookeeper_logins()
        sources = ["--properties", cluster.home / "node-?", "--zookeeper", cluster.zookeeper, "--zk-jaas", cluster.jaas]
        layout = ["--voters", cluster.voters, "--controller-dir", cluster.controller_dir]
        prepared = cluster.kr("migrate", "prepare", self.folder, *sources, *layout, "--command-config", cluster.client)
        self.assertNotIn(b"warning", prepared.stderr)
        operator = Operator(cluster)
        for step in ("zookeeper", "controllers", "brokers", "dual-write"):
            operator.finish(self.folder / "plan.sh", step)
        self.assertEqual([], [row for row in self.migrate("check") if row["severity"] in ("error", "blocker")])
        self.migrate("verify")
        operator.finish(self.folder / "plan.sh", "final")
        self.assertEqual("final", self.migrate("status")[0]["name"])
        cluster.stop("zookeeper")
        cluster.admin("topic", "create", "later", "-p", 1)
        cluster.admin("produce", "orders", stdin=b"after\n")
        self.assertEqual(b"before\nafter\n", cluster.admin("consume", "orders").stdout)
