"""Apache Kafka 3.9.2 in ZooKeeper mode, secured like a production cluster: three brokers, later three controllers.

Brokers authenticate each other with certificates that are valid only for their own hosts; clients use SASL_SSL. There
is no super user: all rights come from ACLs. The properties files contain no passwords, only placeholders of a config
provider. ZooKeeper has a chroot, and requires TLS and a login. Some secrets exist only there, as dynamic configs.
"""

import atexit
import socket
import ssl

import tls
from kafka_tools import KafkaTools
from migrating_cluster import CHROOT, CONTROLLERS, MigratingCluster
from waiting import until

BROKERS = (1, 2, 3)
# Three addresses of this machine stand for three machines, each with a broker and a controller.
HOSTS = {1: "localhost", 2: "127.0.0.2", 3: "127.0.0.3"}
_KEYSTORES = [f"{kind}-{node}" for kind in ("node", "renewed") for node in BROKERS]
PASSWORDS = {name: f"password-of-{name}" for name in ("admin", "shop", "legacy", "encoder", "zookeeper", *_KEYSTORES)}
PASSWORDS["stores"] = tls.PASSWORD

_SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
_PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
_DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required"

_ZOOKEEPER = """\
dataDir={home}/zookeeper
secureClientPort={port}
secureClientPortAddress=localhost
tickTime=2000
admin.enableServer=false
maxClientCnxns=0
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
ssl.clientAuth=none
ssl.keyStore.location={home}/broker.p12
ssl.keyStore.password={password}
ssl.trustStore.location={home}/trust.p12
ssl.trustStore.password={password}
"""

_ZOOKEEPER_CLIENT = """\
zookeeper.ssl.client.enable=true
zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty
zookeeper.ssl.truststore.type=PKCS12
zookeeper.ssl.truststore.location={home}/trust.p12
zookeeper.ssl.truststore.password={password}
"""

_BROKER = """\
broker.id={node}
log.dirs={home}/node-{node}/data
inter.broker.protocol.version=3.9
config.providers=file
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
password.encoder.secret={secret[encoder]}

listeners={listeners}
advertised.listeners={listeners}
listener.security.protocol.map=INTERNAL:SSL,EXTERNAL:SASL_SSL
inter.broker.listener.name=INTERNAL
listener.name.internal.ssl.client.auth=required
ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/,DEFAULT
listener.name.external.sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN
listener.name.external.scram-sha-512.sasl.jaas.config={scram};

ssl.keystore.type=PKCS12
ssl.truststore.type=PKCS12
ssl.truststore.location={home}/trust.p12
ssl.truststore.password={secret[stores]}
listener.name.internal.ssl.keystore.location={home}/node-{node}.p12
listener.name.internal.ssl.keystore.password={own}
listener.name.external.ssl.keystore.location={home}/node-{node}.p12
listener.name.external.ssl.keystore.password={own}

authorizer.class.name=kafka.security.authorizer.AclAuthorizer

default.replication.factor=3
min.insync.replicas=2
offsets.topic.num.partitions=2
offsets.topic.replication.factor=3
transaction.state.log.replication.factor=3
auto.create.topics.enable=false
num.network.threads=1
num.io.threads=2
background.threads=2
log.cleaner.dedupe.buffer.size=4000000

zookeeper.connect={zookeeper}
zookeeper.set.acl=true
"""


class SecuredCluster(MigratingCluster):
    """Cluster with the SCRAM users admin and shop, and the PLAIN user legacy. ACLs allow admin everything."""

    def __init__(self, name):
        super().__init__(name, BROKERS)
        self.voters = ",".join(f"{id}@{HOSTS[node]}:{self._ports[node][2]}" for node, id in zip(BROKERS, CONTROLLERS))
        self.zookeeper = f"localhost:{self._zookeeper}{CHROOT}"
        self.jaas = self.home / "zookeeper.jaas"
        self._jvm_options = [f"-Djava.security.auth.login.config={self.jaas}"]
        self.tools = KafkaTools(self.version, self.home, *self._jvm_options)

    def up(self):
        atexit.register(self.close)
        self._write_secrets()
        server = self.home / "zookeeper.properties"
        server.write_text(_ZOOKEEPER.format(home=self.home, port=self._zookeeper, password=tls.PASSWORD))
        self._start("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", server)
        until("ZooKeeper listens", lambda: self._has_logged("zookeeper", r"bound to port"), 120)
        self._fill_zookeeper()
        for node in BROKERS:
            self.put(node, self._broker_properties(node))
            self.start(node)
        for node in BROKERS:
            self.wait_for_start(node)

    def command(self, *words, user="admin"):
        return [*super().command()[:1], *words, "--command-config", self.home / f"{user}.properties"]

    def external(self, node):
        """Host and port of a broker's listener for clients."""
        return HOSTS[node], self._ports[node][1]

    def certificate_name(self, node):
        """Common name of the certificate that a broker presents to clients."""
        context = ssl.create_default_context(cafile=self.home / "ca.pem")
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        plain = socket.create_connection(self.external(node), 60)
        with context.wrap_socket(plain, server_hostname=HOSTS[node]) as secured:
            return secured.getpeercert()["subject"][0][0][1]

    def _write_secrets(self):
        tls.make(self.home)
        for node, host in HOSTS.items():
            names = f"DNS:{host}" if host.isalpha() else f"IP:{host}"
            for name in (f"node-{node}", f"renewed-{node}"):
                tls.make_keystore(self.home, name, name, names, PASSWORDS[name])
        (self.home / "secrets.properties").write_text("".join(f"{name}={value}\n" for name, value in PASSWORDS.items()))
        self.jaas.write_text(
            f'Server {{ {_DIGEST} user_kafka="{PASSWORDS["zookeeper"]}"; }};\n'
            f'Client {{ {_DIGEST} username="kafka" password="{PASSWORDS["zookeeper"]}"; }};\n'
        )
        bootstrap = ",".join(f"{host}:{port}" for host, port in map(self.external, BROKERS))
        for user in ("admin", "shop", "legacy"):
            mechanism, module = ("PLAIN", _PLAIN) if user == "legacy" else ("SCRAM-SHA-512", _SCRAM)
            (self.home / f"{user}.properties").write_text(
                f"bootstrap.servers={bootstrap}\nsecurity.protocol=SASL_SSL\nsasl.mechanism={mechanism}\n"
                f'sasl.jaas.config={module} username="{user}" password="{PASSWORDS[user]}";\n'
                f"ssl.truststore.location={self.home}/trust.p12\nssl.truststore.password={tls.PASSWORD}\n"
            )

    def _fill_zookeeper(self):
        """Stores the ACLs, the users and the dynamic secrets, without which the brokers do not start."""
        client = self.home / "zookeeper-client.properties"
        client.write_text(_ZOOKEEPER_CLIENT.format(home=self.home, password=tls.PASSWORD))
        connect = ("--authorizer-properties", f"zookeeper.connect={self.zookeeper}", "--zk-tls-config-file", client)
        users = [f"--allow-principal=User:{user}" for user in ("admin", *(f"node-{node}" for node in BROKERS))]
        everything = ("--operation", "All", "--cluster", "--topic", "*", "--group", "*")
        # This also creates the chroot.
        self.tools.call("kafka-acls", *connect, "--add", *users, *everything)
        alter = ("kafka-configs", "--zookeeper", self.zookeeper, "--zk-tls-config-file", client, "--alter")
        for user in ("admin", "shop"):
            self.tools.call(*alter, "--user", user, "--add-config", f"SCRAM-SHA-512=[password={PASSWORDS[user]}]")
        for node in BROKERS:
            configs = self.home / "dynamic.properties"
            configs.write_text(
                f"password.encoder.secret={PASSWORDS['encoder']}\n"
                f'listener.name.external.plain.sasl.jaas.config={_PLAIN} user_legacy="{PASSWORDS["legacy"]}";\n'
                f"listener.name.external.ssl.keystore.location={self.home}/renewed-{node}.p12\n"
                f"listener.name.external.ssl.keystore.password={PASSWORDS[f'renewed-{node}']}\n"
            )
            self.tools.call(*alter, "--broker", node, "--add-config-file", configs)

    def _broker_properties(self, node):
        secret = {name: f"${{file:{self.home}/secrets.properties:{name}}}" for name in PASSWORDS}
        internal, external, _ = self._ports[node]
        listeners = f"INTERNAL://{HOSTS[node]}:{internal},EXTERNAL://{HOSTS[node]}:{external}"
        own = {"node": node, "listeners": listeners, "own": secret[f"node-{node}"]}
        text = _BROKER.format(home=self.home, zookeeper=self.zookeeper, scram=_SCRAM, secret=secret, **own)
        path = self.home / "before" / f"{node}.properties"
        path.parent.mkdir(exist_ok=True)
        path.write_text(text + _ZOOKEEPER_CLIENT.format(home=self.home, password=secret["stores"]))
        return path
