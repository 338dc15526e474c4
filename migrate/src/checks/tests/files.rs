//! Healthy files of a broker and a controller, and the changes that trigger each check of files.

use kr_kafka::properties::Properties;

/// Valid properties of a broker.
pub(super) const BROKER: &str = "broker.id=1\nlisteners=PLAINTEXT://a:9092\nlog.dirs=/d\ncontroller.listener.names=C\n\
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT\ninter.broker.listener.name=PLAINTEXT\n\
    controller.quorum.voters=3001@x:1,3002@y:1,3003@z:1\nzookeeper.metadata.migration.enable=true\n";
/// Valid properties of a controller in the same cluster.
pub(super) const CONTROLLER: &str = "process.roles=controller\nnode.id=3001\nlisteners=C://x:1\nadvertised.listeners=C://x:1\nlog.dirs=/d\n\
    controller.listener.names=C\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:PLAINTEXT\n\
    inter.broker.listener.name=PLAINTEXT\ncontroller.quorum.voters=3001@x:1,3002@y:1,3003@z:1\n\
    zookeeper.metadata.migration.enable=true\n";

/// Lines that trigger each check of files: for the broker and for the controller; `-` removes a key.
pub(super) const FAILING: &[(&str, &str, &str)] = &[
    ("Q01", "", "node.id=2"),
    ("Q02", "", "process.roles=broker,controller"),
    ("Q03", "", "controller.quorum.voters=3001@x:1,3002@y:1"),
    ("Q07", "", "zookeeper.metadata.migration.enable=false"),
    ("Q08", "controller.quorum.voters=3001@x:1", ""),
    ("Q09", "zookeeper.connect=a:2181/kafka", "zookeeper.connect=a:2181"),
    ("Q19", "", "controller.quorum.voters=3001@x:1,3002@y:1,3003@X:2"),
    ("B01", "broker.id=-1", ""),
    ("B02", "node.id=5", ""),
    ("B03", "control.plane.listener.name=P", ""),
    ("B04", "controller.listener.names=X", ""),
    ("B04", "listeners=PLAINTEXT://a:9092,C://a:9093", ""),
    ("B05", "", "inter.broker.listener.name=OTHER"),
    ("B05", "", "listener.security.protocol.map=C:PLAINTEXT"),
    ("B09", "authorizer.class.name=kafka.security.auth.SimpleAclAuthorizer", ""),
    ("B10", "", "authorizer.class.name=kafka.security.authorizer.AclAuthorizer"),
    ("B11", "authorizer.zookeeper.url=other:2181", ""),
    ("B12", "authorizer.class.name=kafka.security.authorizer.AclAuthorizer", ""),
    ("B14", "num.partitions=6", ""),
    ("B15", "create.topic.policy.class.name=com.x.P", ""),
    ("B18", "password.encoder.secret=secret-in-a-file", "zookeeper.connect=a:2181"),
    ("B18", "delegation.token.master.key=secret-in-a-file", "delegation.token.secret.key=secret-in-another"),
    ("B19", "offsets.commit.required.acks=1", ""),
    ("B19", "", "-zookeeper.metadata.migration.enable\nzookeeper.connect=a:1"),
    ("F07", "", "log.dirs=/tmp/kafka-logs-controller-3001"),
    ("F07", "", "metadata.log.dir=/var/tmp/metadata"),
    ("F07", "", "-log.dirs"),
    ("B20", "log.dirs=/d,/e", ""),
    ("B22", "", "sasl.mechanism.controller.protocol=SCRAM-SHA-512"),
    ("B23", "zookeeper.connect=a:1\nzookeeper.set.acl=true", "zookeeper.connect=a:1"),
    ("S06", "super.users=User:a", ""),
    ("V02", "inter.broker.protocol.version=3.3", ""),
    ("V02", "inter.broker.protocol.version=3.5", ""),
    ("V02", "inter.broker.protocol.version=4.0", ""),
    ("V09", "log.message.format.version=2.8", ""),
    ("V14", "inter.broker.protocol.version=2.8\nlog.message.format.version=0.10.2", ""),
    ("B06", "listener.security.protocol.map=PLAINTEXT:SSL,C:SSL\nssl.keystore.location=/k", ""),
    (
        "B06",
        "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,C:PLAINTEXT\n\
        sasl.mechanism.inter.broker.protocol=PLAIN\nlistener.name.plaintext.plain.sasl.jaas.config=secret-in-a-file",
        "",
    ),
    ("B07", "log.dirs=/d,/e\nmetadata.log.dir=/d\ninter.broker.protocol.version=3.6", ""),
    ("B16", "principal.builder.class=com.x.P", "principal.builder.class=com.x.P"),
    ("B17", "client.quota.callback.class=com.x.Q", ""),
    ("B21", "", "-advertised.listeners"),
    ("B21", "", "advertised.listeners=C://0.0.0.0:1"),
    ("B26", "log.retension.ms=5", ""),
    ("B26", "listener.name.plaintext.ssl.keystore.locatoin=/k", ""),
    ("B26", "our.own.plugin=5", ""),
    ("B30", "listeners=PLAINTEXT://a:9092,OTHER://a:9092", ""),
    ("B31", "listeners=PLAINTEXT://x:1", ""),
    ("B31", "listeners=PLAINTEXT://x:2", "log.dirs=/d/controller"),
    ("B32", "ssl.key.password=${vault:secret-in-a-file}", ""),
    ("B33", "log.retention.hours=8760", "process.roles=broker\nnode.id=1"),
    ("B34", "max.connections.per.ip.overrides=gone.invalid:5", ""),
    ("S01", "", "authorizer.class.name=x"),
    ("S02", "authorizer.class.name=x\nsuper.users=User:admin", ""),
    ("S09", "authorizer.class.name=x", "authorizer.class.name=x\nsuper.users=User:ANONYMOUS"),
    (
        "S11",
        "",
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:SASL_PLAINTEXT\n\
        listener.name.c.gssapi.sasl.jaas.config=Krb5LoginModule required principal=\"kafka/xy@R\";",
    ),
    ("S10", "authorizer.class.name=com.x.A", ""),
    ("S10", "metric.reporters=org.apache.kafka.common.metrics.JmxReporter, com.x.R", ""),
    ("S10", "", "config.providers.vault.class=com.x.V"),
    ("S10", "remote.log.storage.manager.class.name=com.x.S", ""),
    ("S10", "listener.name.a.principal.builder.class=com.x.P", ""),
    ("S10", "listener.name.a.plain.sasl.server.callback.handler.class=com.x.H", ""),
    ("S10", "listener.name.a.plain.sasl.jaas.config=com.x.Ldap required password=secret-in-a-file;", ""),
    ("S12", "", "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:SASL_PLAINTEXT"),
    ("B35", "authorizer.class.name=x\nadvertised.listeners=PLAINTEXT://a:9093", ""),
    ("B35", "authorizer.class.name=x\nlisteners=PLAINTEXT://a:9092,SSL://a:9094", ""),
    ("B35", "authorizer.class.name=x\nbroker.rack=north", ""),
    ("B36", "", ""),
    ("V11", "advertised.host.name=b", ""),
    ("V12", "confluent.balancer.enable=true", ""),
    ("O15", "auto.create.topics.enable=true", ""),
    ("O08", "zookeeper.session.timeout.ms=30000", ""),
];

/// Dynamic configs that trigger a check together with the healthy files. Broker 2 has no file.
pub(super) const FAILING_DYNAMIC: &[(&str, &[(&str, &str)])] = &[
    ("B28", &[("/config/brokers/2", r#"{"config":{"listener.name.a.ssl.client.auth":"required"}}"#)]),
    ("S10", &[("/config/brokers/<default>", r#"{"config":{"metric.reporters":"com.x.R"}}"#)]),
    ("B29", &[("/config/brokers/1", r#"{"config":{"num.replica.fetchers":"4"}}"#)]),
];

pub(super) fn files(broker: &str, controller: &str) -> [Properties; 2] {
    [("b1", BROKER, broker), ("c1", CONTROLLER, controller)].map(|(name, healthy, more)| {
        let (gone, more): (Vec<&str>, Vec<&str>) = more.lines().partition(|line| line.starts_with('-'));
        let text = format!("{healthy}{}\n", more.join("\n"));
        let mut node = Properties::parse(name, text.as_bytes());
        gone.into_iter().for_each(|key| node.remove(&key[1..]));
        node
    })
}
