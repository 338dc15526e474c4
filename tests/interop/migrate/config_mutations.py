"""A secured cluster of two brokers and a planned controller, and mutations of its settings. See judge-configs."""

from dataclasses import dataclass, field

SECRET = "encoder-secret"
PORT = 27410
VOTERS = f"3001@127.0.0.1:{PORT + 9}"
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
PROVIDER = "org.apache.kafka.common.config.provider.{}ConfigProvider"
IN, OUT, NEW, CONTROL = (f"listener.name.{name}." for name in ("internal", "external", "legacy", "controller"))
MAP = "listener.security.protocol.map"
PROTOCOLS = "INTERNAL:SASL_SSL,EXTERNAL:SASL_SSL"
ALL_PROTOCOLS = f"{PROTOCOLS},CONTROLLER:SASL_SSL"
LOGIN = f'{PLAIN} user_app="app-password";'
OUT_LOGIN, IN_LOGIN = f"{OUT}plain.sasl.jaas.config", f"{IN}scram-sha-512.sasl.jaas.config"

# Values of the file provider, which kr can read too, and of the brokers' environment, which it cannot.
PROVIDED = {"encoder": SECRET, "store": "store-password", "login": LOGIN, "threads": "8", "word": "many"}
ENVIRONMENT = {"NODE": "1", "THREADS": "8", "VERSION": "3.9", "HOST": "127.0.0.1", "ENCODER": SECRET, "LOGIN": LOGIN}
# Name, password and common name of each keystore.
KEYSTORES = [
    ("broker-1", "store-password", "broker-1"),
    ("broker-2", "store-password", "broker-2"),
    ("controller", "store-password", "controller"),
    ("renewed", "new-password", "broker-1"),
    ("renamed", "new-password", "another"),
]


def provided(key):
    return f"${{file:secrets.properties:{key}}}"


def keystore(prefix, name, password="store-password"):
    return {f"{prefix}ssl.keystore.location": f"{name}.jks", f"{prefix}ssl.keystore.password": password}


def without(settings):
    return dict.fromkeys(settings)


def listeners(id, external=None, more=""):
    return f"INTERNAL://127.0.0.1:{PORT + id},EXTERNAL://127.0.0.1:{external or PORT + 10 + id}{more}"


SHARED = {
    "zookeeper.connect": "127.0.0.1:27400/kafka",
    "config.providers": "file,env",
    "config.providers.file.class": PROVIDER.format("File"),
    "config.providers.env.class": PROVIDER.format("EnvVar"),
    "password.encoder.secret": provided("encoder"),
    "inter.broker.listener.name": "INTERNAL",
    "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
    f"{IN}sasl.enabled.mechanisms": "SCRAM-SHA-512",
    IN_LOGIN: f'{SCRAM} username="kafka" password="kafka-password";',
    "ssl.truststore.location": "trust.jks",
    "ssl.truststore.password": "store-password",
    "super.users": "User:kafka",
    "num.network.threads": "2",
}
CONTROLLER_LISTENER = {
    "controller.quorum.voters": VOTERS,
    "controller.listener.names": "CONTROLLER",
    "sasl.mechanism.controller.protocol": "PLAIN",
    f"{CONTROL}sasl.enabled.mechanisms": "PLAIN",
    f"{CONTROL}plain.sasl.jaas.config": f'{PLAIN} username="kafka" password="kafka-password" user_kafka="kafka-password";',
}
CONTROLLER = {
    "process.roles": "controller",
    "node.id": "3001",
    "listeners": f"CONTROLLER://127.0.0.1:{PORT + 9}",
    MAP: "INTERNAL:SASL_SSL,CONTROLLER:SASL_SSL",
    "log.dirs": "/var/lib/controller",
    "zookeeper.metadata.migration.enable": "true",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    **SHARED,
    **CONTROLLER_LISTENER,
    **keystore("", "controller"),
}
DEFAULTS = {"log.retention.ms": "31536000000", "min.insync.replicas": "2"}


def broker(id):
    return {
        "broker.id": str(id),
        "listeners": listeners(id),
        MAP: PROTOCOLS,
        "log.dirs": "/var/lib/kafka",
        "inter.broker.protocol.version": "3.9",
        "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
        **SHARED,
        **keystore(IN, f"broker-{id}", provided("store")),
        **keystore(OUT, f"broker-{id}"),
        f"{OUT}sasl.enabled.mechanisms": "PLAIN",
        OUT_LOGIN: LOGIN,
    }


@dataclass
class Mutation:
    """Changes of the settings; None removes one. `file` and `own` belong to broker 1."""

    name: str
    file: dict = field(default_factory=dict)
    own: dict = field(default_factory=dict)
    defaults: dict = field(default_factory=dict)
    controller: dict = field(default_factory=dict)
    # Dynamic config of a broker that no longer exists.
    stale: dict = field(default_factory=dict)
    # Secret with which the dynamic passwords are encrypted.
    secret: str = SECRET
    # The outcome depends on the content of a keystore, which kr does not read.
    needs_stores: bool = False


M = Mutation
LEGACY = f",LEGACY://127.0.0.1:{PORT + 21}"
WITH_LEGACY = {"listeners": listeners(1, more=LEGACY), MAP: f"{ALL_PROTOCOLS},LEGACY:PLAINTEXT"}
ADVERTISED = {"advertised.listeners": listeners(1)}
RENEWED = keystore(OUT, "renewed", "new-password")
TRUST = {f"{OUT}ssl.truststore.location": "trust.jks", f"{OUT}ssl.truststore.password": "store-password"}

LISTENERS = [
    M("dynamic listener", own=WITH_LEGACY),
    M("dynamic listener that the file has too", file=WITH_LEGACY, own=WITH_LEGACY),
    M("dynamic listener that is not advertised", file=ADVERTISED, own=WITH_LEGACY),
    M("dynamic listener without a protocol", own={"listeners": listeners(1, more=LEGACY)}),
    M("dynamic listener with its own login", own={
        **WITH_LEGACY, MAP: f"{ALL_PROTOCOLS},LEGACY:SASL_PLAINTEXT", f"{NEW}sasl.enabled.mechanisms": "PLAIN",
        f"{NEW}plain.sasl.jaas.config": LOGIN}),
    M("dynamic removal of a listener", file=WITH_LEGACY, own={"listeners": listeners(1)}),
    M("dynamic listeners in another order", own={"listeners": ",".join(reversed(listeners(1).split(",")))}),
    M("dynamic listeners in lower case", own={"listeners": listeners(1).lower()}),
    M("dynamic port", own={"listeners": listeners(1, PORT + 22)}),
    M("dynamic port behind the same advertised one", file=ADVERTISED, own={"listeners": listeners(1, PORT + 22)}),
    M("dynamic advertised address", own={"advertised.listeners": listeners(1, 443)}),
    M("dynamic advertised address that equals the listeners", own=ADVERTISED),
    M("dynamic advertised address that hides a listener", own={"advertised.listeners": listeners(1).split(",")[0]}),
    M("dynamic protocol", own={MAP: ALL_PROTOCOLS.replace("EXTERNAL:SASL_SSL", "EXTERNAL:SASL_PLAINTEXT")}),
    M("dynamic protocol of an unused listener", own={MAP: f"{ALL_PROTOCOLS},LEGACY:SSL"}),
    M("dynamic protocol map without the controller listener", own={MAP: PROTOCOLS}),
    M("listeners as a cluster default", defaults=WITH_LEGACY),
    M("dynamic listener of a removed broker", stale=WITH_LEGACY),
    M("two listeners with one port", file={"listeners": listeners(1, PORT + 1)}),
    M("two listeners with one name", file={"listeners": listeners(1, more=f",external://127.0.0.1:{PORT + 21}")}),
    M("listener without a protocol", file={"listeners": listeners(1, more=LEGACY)}),
    M("listener without a port", file={"listeners": listeners(1, more=",LEGACY://127.0.0.1")}),
    M("listener names in lower case", file={"listeners": listeners(1).lower(), MAP: PROTOCOLS.lower()}),
    M("unknown protocol", file={MAP: f"{PROTOCOLS},LEGACY:TLS"}),
    M("advertised listener that is not opened", file={**WITH_LEGACY, "listeners": listeners(1),
                                                      "advertised.listeners": listeners(1, more=LEGACY)}),
    M("inter-broker listener that is not advertised", file={"advertised.listeners": listeners(1).split(",")[1]}),
    M("advertised wildcard address", file={"advertised.listeners": listeners(1).replace("127.0.0.1", "0.0.0.0")}),
    M("inter-broker listener by name and by protocol", file={"security.inter.broker.protocol": "SASL_SSL"}),
    M("control plane listener", file={**WITH_LEGACY, "control.plane.listener.name": "LEGACY"}),
    M("controller listener without the migration flag", file={"controller.listener.names": "CONTROLLER"}),
    M("broker on the port of another broker", file={"listeners": listeners(1, PORT + 12)}),
    M("broker on the port of the controller", file={"listeners": listeners(1, PORT + 9)}),
    M("controller with a broker listener", controller={"listeners": f"{CONTROLLER['listeners']},INTERNAL://127.0.0.1:{PORT + 8}"}),
    M("controller that is not a voter", controller={"node.id": "3002"}),
    M("controller without the inter-broker protocol", controller={MAP: "CONTROLLER:SASL_SSL"}),
]

SECRETS = [
    M("login only in ZooKeeper", file={OUT_LOGIN: None}, own={OUT_LOGIN: LOGIN}),
    M("login in both", own={OUT_LOGIN: LOGIN}),
    M("login with a new user in ZooKeeper", own={OUT_LOGIN: f'{PLAIN} user_app="app-password" user_new="x";'}),
    M("inter-broker login only in ZooKeeper", file={IN_LOGIN: None}, own={IN_LOGIN: SHARED[IN_LOGIN]}),
    M("dynamic login of a disabled mechanism", own={f"{OUT}scram-sha-256.sasl.jaas.config": f"{SCRAM};"}),
    M("dynamic login of an absent listener", own={f"{NEW}plain.sasl.jaas.config": LOGIN}),
    M("dynamic login without a mechanism", own={"sasl.jaas.config": LOGIN}),
    M("unused dynamic login together with a connection limit",
      own={f"{OUT}scram-sha-256.sasl.jaas.config": f"{SCRAM};", "max.connections": "500"}),
    M("unused dynamic login, and a connection limit for the cluster",
      own={f"{OUT}scram-sha-256.sasl.jaas.config": f"{SCRAM};"}, defaults={"max.connections": "500"}),
    M("dynamic mechanism", own={f"{OUT}sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
                                f"{OUT}scram-sha-256.sasl.jaas.config": f"{SCRAM};"}),
    M("dynamic mechanisms that every listener overrides", own={"sasl.enabled.mechanisms": "PLAIN"}),
    M("dynamic time for reauthentication", own={f"{OUT}plain.connections.max.reauth.ms": "60000"}),
    M("dynamic client authentication", own={f"{OUT}ssl.client.auth": "required"}),
    M("dynamic client authentication that overrides the file", file={f"{OUT}ssl.client.auth": "none"},
      own={f"{OUT}ssl.client.auth": "required"}),
    M("dynamic client authentication with the default", own={f"{OUT}ssl.client.auth": "none"}),
    M("dynamic client authentication without a prefix", own={"ssl.client.auth": "required"}),
    M("dynamic TLS versions", own={"ssl.enabled.protocols": "TLSv1.3"}),
    M("dynamic cipher suites", own={f"{OUT}ssl.cipher.suites": "TLS_AES_256_GCM_SHA384"}),
    M("dynamic cipher suites of a plaintext listener", file=WITH_LEGACY, own={f"{NEW}ssl.cipher.suites": "TLS_AES_256_GCM_SHA384"}),
    M("renewed keystore", own=RENEWED),
    M("renewed inter-broker keystore", own=keystore(IN, "renewed", "new-password")),
    M("renewed keystore, the old one deleted", file=keystore(OUT, "deleted"), own=RENEWED, needs_stores=True),
    M("keystore with another name", own=keystore(OUT, "renamed", "new-password"), needs_stores=True),
    M("keystore in both", own=keystore(OUT, "broker-1")),
    M("keystore only in ZooKeeper", file=without(RENEWED), own=RENEWED),
    M("keystore password only in ZooKeeper", file={f"{OUT}ssl.keystore.password": None},
      own={f"{OUT}ssl.keystore.password": "store-password"}),
    M("keystore password changed in ZooKeeper", file=keystore(OUT, "renewed"), own=RENEWED),
    M("key password only in ZooKeeper", own={f"{OUT}ssl.key.password": "store-password"}),
    M("dynamic keystore without a prefix", own=keystore("", "renamed", "new-password")),
    M("truststore that repeats the general one", own=TRUST),
    M("truststore only in ZooKeeper", own=TRUST, file={
        "ssl.truststore.location": None, "ssl.truststore.password": None,
        f"{IN}ssl.truststore.location": "trust.jks", f"{IN}ssl.truststore.password": "store-password"}),
    M("keystore without a password", file={f"{OUT}ssl.keystore.password": None}),
    M("keystore password without a keystore", file={f"{OUT}ssl.keystore.location": None}),
    M("login without a semicolon", file={OUT_LOGIN: LOGIN.rstrip(";")}),
    M("login without a flag", file={OUT_LOGIN: LOGIN.replace(" required", "")}),
    M("inter-broker mechanism that is not enabled", file={"sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-256"}),
    M("password encrypted with another secret", own={OUT_LOGIN: LOGIN}, secret="forgotten"),
    M("controller with another encoder secret", own={OUT_LOGIN: LOGIN}, controller={"password.encoder.secret": "other"}),
    M("controller with another encoder secret, but no passwords", controller={"password.encoder.secret": "other"}),
    M("controller without an encoder secret", own=keystore(OUT, "broker-1"), controller={"password.encoder.secret": None}),
    M("controller without the inter-broker login", controller={IN_LOGIN: None}),
    M("controller without the inter-broker mechanism", controller={f"{IN}sasl.enabled.mechanisms": None}),
]

PLACEHOLDERS = [
    M("id from the environment", file={"broker.id": "${env:NODE}"}),
    M("protocol version from the environment", file={"inter.broker.protocol.version": "${env:VERSION}"}),
    M("host from the environment", file={"listeners": listeners(1).replace("127.0.0.1", "${env:HOST}")}),
    M("threads from the environment", file={"num.io.threads": "${env:THREADS}"}, own={"num.io.threads": "12"}),
    M("encoder secret from the environment", own={OUT_LOGIN: LOGIN}, file={"password.encoder.secret": "${env:ENCODER}"},
      controller={"password.encoder.secret": "${env:ENCODER}"}),
    M("login from the environment, and in ZooKeeper", file={OUT_LOGIN: "${env:LOGIN}"}, own={OUT_LOGIN: LOGIN}),
    M("login from a file, and in ZooKeeper", file={OUT_LOGIN: provided("login")}, own={OUT_LOGIN: LOGIN}),
    M("login from a file, and another in ZooKeeper", file={OUT_LOGIN: provided("login")}, own={OUT_LOGIN: f'{PLAIN} user_b="b";'}),
    M("placeholder in a dynamic login", own={OUT_LOGIN: provided("login")}),
    M("placeholder in a login that is only in ZooKeeper", file={OUT_LOGIN: None}, own={OUT_LOGIN: provided("login")}),
    M("threads from a file, tripled in ZooKeeper", file={"num.io.threads": provided("threads")}, own={"num.io.threads": "24"}),
    M("word from a file for a number", file={"num.io.threads": provided("word")}),
    M("number from an unlisted provider", file={"num.io.threads": "${vault:kafka:threads}"}),
    M("rack from an unlisted provider", file={"broker.rack": "${vault:kafka:rack}"}),
    M("provider without a class", file={"config.providers.file.class": None}),
    M("provider listed after a space", file={"config.providers": "env, file"}),
]

LIMITS = [
    *(
        M(f"{key} {'raised' if value > start else 'lowered'} from {start} to {value}", own={key: str(value)})
        for key, start, values in [
            ("num.io.threads", 8, [3, 4, 16, 17]),
            ("num.network.threads", 2, [1, 4, 5]),
            ("num.replica.fetchers", 1, [2, 4]),
            ("num.recovery.threads.per.data.dir", 1, [8]),
            ("background.threads", 10, [4, 20]),
            ("log.cleaner.threads", 1, [2, 3]),
            (f"{OUT}num.network.threads", 2, [4, 6]),
        ]
        for value in values
    ),
    M("fetchers raised for the cluster", defaults={"num.replica.fetchers": "4"}),
    M("fetchers raised in the file too", file={"num.replica.fetchers": "3"}, own={"num.replica.fetchers": "6"}),
    M("handlers doubled for the cluster and again for a broker", defaults={"num.io.threads": "16"}, own={"num.io.threads": "32"}),
    M("handlers that only the controller rejects", defaults={"num.io.threads": "16"}, controller={"num.io.threads": "2"}),
    M("retention in hours in the file, and in milliseconds in ZooKeeper", file={"log.retention.hours": "1"}),
    M("dynamic retention in hours", own={"log.retention.hours": "1"}),
    M("dynamic retention of a broker", own={"log.retention.ms": "-1"}),
    M("dynamic retention of zero", own={"log.retention.ms": "0"}),
    M("dynamic local retention above the total", own={"log.local.retention.ms": "41536000000"}),
    M("dynamic word for a number", own={"log.cleaner.threads": "many"}),
    M("dynamic value below the minimum", defaults={"log.segment.bytes": "5"}),
    M("dynamic segment size that Kafka 4 rejects", defaults={"log.segment.bytes": "65536"}),
    M("dynamic read-only setting", own={"log.dirs": "/elsewhere"}),
    M("dynamic setting of a plugin", defaults={"reporter.interval": "5"}),
    M("replication throttle", own={"leader.replication.throttled.rate": "1000000"}),
    M("cleaner buffer too small for the cluster", defaults={"log.cleaner.dedupe.buffer.size": "1000"}),
    M("connection limits", defaults={"max.connections": "900"}, own={f"{OUT}max.connections": "100"}),
    M("no connections without overrides", own={"max.connections.per.ip": "0"}),
    M("dynamic limit for an address", defaults={"max.connections.per.ip.overrides": "127.0.0.1:5"}),
    M("dynamic limit for an unknown host", defaults={"max.connections.per.ip.overrides": "gone.invalid:5"}),
    M("dynamic limit without a number", own={"max.connections.per.ip.overrides": "127.0.0.1"}),
    M("limit for an unknown host in the file", file={"max.connections.per.ip.overrides": "gone.invalid:5"}),
    M("word for a number in the file", file={"log.retention.hours": "week"}),
    M("unknown setting in the file", file={"log.retension.hours": "1"}),
    M("fetch wait above the lag time", file={"replica.fetch.wait.max.ms": "20000", "replica.lag.time.max.ms": "10000"}),
]

MUTATIONS = LISTENERS + SECRETS + PLACEHOLDERS + LIMITS
