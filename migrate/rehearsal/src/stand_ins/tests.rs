//! Tests of the stand-ins. Every address of the original contains `prod`.

use kr_migrate::config::rights::{ClusterAcls, is_super_user};
use kr_migrate::password::{decode, encode};
use kr_migrate::tree::{Acl, Stat};
use serde_json::json;

use super::certificates::Certificates;
use super::node::NODE_USER;
use super::*;

const SCRAM: &str = "org.apache.kafka.common.security.scram.ScramLoginModule required";
const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required";

/// A cluster with the running brokers 1 and 2, as an export without stats describes it.
struct Cluster {
    tree: Tree,
    files: Vec<Properties>,
}

impl Cluster {
    fn new() -> Self {
        let mut cluster = Self { tree: Tree::default(), files: Vec::new() };
        for id in [1, 2] {
            cluster.put(&format!("/brokers/ids/{id}"), &registration(id));
            *cluster.tree.stat_mut(&format!("/brokers/ids/{id}")).unwrap() = Stat::default();
        }
        cluster.put("/brokers/topics/t", r#"{"version":3,"partitions":{"0":[1,2]}}"#);
        cluster
    }

    fn put(&mut self, path: &str, data: &str) {
        zookeeper::put(&mut self.tree, path, data).unwrap();
    }

    fn configure(&mut self, entity: &str, config: serde_json::Value) {
        self.put(&format!("/config/brokers/{entity}"), &json!({"version": 1, "config": config}).to_string());
    }

    /// Adds a file for each broker. `{id}` stands for its id.
    fn with_files(mut self, settings: &str) -> Self {
        for id in ["1", "2"] {
            let text = format!(
                "# on prod-{id}\nbroker.id={id}\nzookeeper.connect=prod-zk:2181\nlog.dirs=/prod/a,/prod/b\n\
                 listeners=IN://prod-{id}:9092,OUT://:9093\ninter.broker.listener.name=IN\n\
                 listener.security.protocol.map=IN:PLAINTEXT,OUT:PLAINTEXT\n{}",
                settings.replace("{id}", id)
            );
            self.files.push(Properties::parse(format!("b{id}"), text.as_bytes()));
        }
        self
    }

    fn stand_ins(&self) -> StandIns {
        let model = Model::read(&self.tree);
        let original = Original {
            tree: &self.tree,
            model: &model,
            files: &self.files,
            voters: &[],
            password_secret: None,
            version: "3.9",
        };
        StandIns::of(&original, &mut Layout::new("/kafka".to_owned(), "/copy".to_owned(), "/", 23_000))
            .unwrap()
    }
}

fn registration(id: i32) -> String {
    let endpoints = [format!("IN://prod-{id}:9092")];
    json!({"version": 4, "jmx_port": -1, "host": format!("prod-{id}"), "endpoints": endpoints}).to_string()
}

impl StandIns {
    fn file(&self, id: i32) -> Properties {
        Properties::parse("file", self.content(&format!("before/broker-{id}.properties")))
    }

    fn content(&self, name: &str) -> &[u8] {
        &self.other_files.iter().find(|(path, _)| path == name).expect(name).1
    }

    fn dynamic(&self, entity: &str, key: &str) -> Option<&str> {
        self.model.configs.brokers[entity].as_ref().unwrap().get(key).map(String::as_str)
    }

    fn sources(&self, subject: &str) -> Vec<&str> {
        let of_subject = self.replacements.iter().filter(|replacement| replacement.subject == subject);
        of_subject.flat_map(|replacement| &replacement.sources).map(String::as_str).collect()
    }

    fn assert_no_address_is_left(&self) {
        let nodes =
            self.tree.walk().map(|(path, node)| (path, node.data.as_deref().unwrap_or_default().to_vec()));
        let phases = self.phase_files.files.iter().map(|file| (file.path(), file.properties.text()));
        let files = self.other_files.iter().filter(|(name, _)| !name.starts_with("stores/")).cloned();
        for (name, content) in nodes.chain(phases).chain(files) {
            let text = String::from_utf8_lossy(&content);
            assert!(!text.contains("prod-") && !text.contains("/prod/a"), "{name}: {text}");
        }
    }
}

#[test]
fn no_address_is_left_in_zookeeper_with_or_without_files() {
    for mut cluster in [Cluster::new(), Cluster::new().with_files("")] {
        let config = json!({
            "advertised.listeners": "IN://prod-1:9092,OUT://prod-lb:9093",
            "listener.name.in.advertised.listeners": "IN://prod-1:9092",
            "metric.reporters": "com.example.Reporter",
            "reporter.url": "http://prod-metrics",
            "max.connections.per.ip.overrides": "prod-app:10",
            "log.retention.ms": "31536000000",
        });
        ["1", "9", "<default>"].into_iter().for_each(|entity| cluster.configure(entity, config.clone()));
        cluster.configure("8", json!({"nested": {"host": "prod-1"}}));
        cluster.put("/config/brokers/2", r#"{"config":{"listeners":"IN://prod-2:1",}}"#);
        cluster.put("/config/topics/t", r#"{"version":1,"config":{"plugin.target":"prod-2:9092"}}"#);
        cluster.put("/brokers/ids/7", &registration(7));
        cluster
            .tree
            .create("/registry", Some(b"prod-registry:8081".as_slice().into()), Acl::open(), Stat::default())
            .unwrap();
        let stand_ins = cluster.stand_ins();
        stand_ins.assert_no_address_is_left();
        assert_eq!(stand_ins.dynamic("<default>", "log.retention.ms"), Some("31536000000"));
        assert_eq!(Vec::from_iter(stand_ins.tree.children("/brokers/ids")), ["7"]);
        assert!(stand_ins.model.leftover_brokers["7"].is_ok());
        assert_eq!(stand_ins.sources("reporter.url").len(), 3);
    }
}

#[test]
fn no_address_is_left_in_the_files() {
    let stand_ins = Cluster::new()
        .with_files(
            "advertised.listeners=IN://${env:HOST}:9092,OUT://prod-lb:909{id}\nmetadata.log.dir=/prod/a\n\
             controller.quorum.voters=9@prod-9:9093\nkafka.metrics.reporters=prod-reporter\nplugin.host=prod-x\n\
             sasl.oauthbearer.jwks.endpoint.url=https://prod-sso/keys\nauthorizer.zookeeper.url=prod-zk:2181\n\
             listener.name.out.oauthbearer.sasl.oauthbearer.token.endpoint.url=https://prod-sso/token\n\
             listener.name.out.log.dirs=/prod/a\nnum.partitions=7\n",
        )
        .stand_ins();
    stand_ins.assert_no_address_is_left();
    let file = stand_ins.file(2);
    let listeners = "IN://127.0.0.1:23003,OUT://127.0.0.1:23004,KR_REHEARSAL://127.0.0.1:23009";
    assert_eq!([file.get("listeners"), file.get("advertised.listeners")], [Some(listeners); 2]);
    assert_eq!(file.get("log.dirs"), Some("/copy/broker-2/data,/copy/broker-2/data-2"));
    assert_eq!(file.get("num.partitions"), Some("7"));
}

#[test]
fn encrypted_login_loses_its_addresses_and_stays_dynamic() {
    const KEY: &str = "listener.name.out.plain.sasl.jaas.config";
    let secret = Secret::new("encoder");
    let mut cluster = Cluster::new().with_files(
        "password.encoder.secret=encoder\nlistener.security.protocol.map=IN:PLAINTEXT,OUT:SASL_PLAINTEXT\n\
         sasl.enabled.mechanisms=PLAIN\n",
    );
    let login = format!(r#"{PLAIN} user_app="a\"b" url="ldap://prod-ldap"; Other required url="prod-2";"#);
    ["1", "2"].into_iter().for_each(|id| cluster.configure(id, json!({KEY: encode(&login, &secret)})));
    let stand_ins = cluster.stand_ins();
    let copied = decode(stand_ins.dynamic("1", KEY).unwrap(), &secret).unwrap();
    assert_eq!(copied, format!(r#"{PLAIN} user_app="a\"b";"#));
    assert_eq!(stand_ins.file(1).get(KEY), None);
    assert_eq!(stand_ins.sources(KEY), ["/config/brokers/1", "/config/brokers/2"]);
}

#[test]
fn password_of_another_secret_stays_unreadable_unless_the_secret_is_unknown() {
    const KEY: &str = "listener.name.out.ssl.keystore.password";
    for (secret, is_readable) in [("wrong", false), ("${vault:encoder}", true)] {
        let mut cluster = Cluster::new().with_files(&format!("password.encoder.secret={secret}\n"));
        cluster.configure("1", json!({KEY: encode("password", &Secret::new("right"))}));
        let stand_ins = cluster.stand_ins();
        let copied = stand_ins.dynamic("1", KEY).unwrap();
        assert_eq!(decode(copied, stand_ins.password_secret.as_ref().unwrap()).is_ok(), is_readable);
        assert!(decode(copied, &Secret::new("right")).is_err());
    }
}

#[test]
fn scram_login_is_generated_only_if_its_password_is_unknown() {
    const KEY: &str = "listener.name.in.scram-sha-512.sasl.jaas.config";
    for (password, is_kept) in [("known", true), ("${file:/no/such/file:broker}", false)] {
        let login = format!(r#"{SCRAM} username="broker" password="{password}";"#);
        let stand_ins = Cluster::new()
            .with_files(&format!(
                "listener.security.protocol.map=IN:SASL_PLAINTEXT,OUT:PLAINTEXT\nsasl.enabled.mechanisms=SCRAM-SHA-512\n\
                 sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\n{KEY}={login}\nsuper.users=User:broker\n\
                 authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n"
            ))
            .stand_ins();
        let file = stand_ins.file(1);
        assert_eq!(file.get(KEY) == Some(&login), is_kept);
        assert_eq!(stand_ins.sources(KEY).is_empty(), is_kept);
        assert_eq!(stand_ins.model.configs.users.contains_key(NODE_USER), !is_kept);
        let generated = if is_kept { "" } else { ";User:kr-rehearsal-node" };
        assert_eq!(file.get("super.users"), Some(&*format!("User:broker;User:kr-rehearsal{generated}")));
    }
}

#[test]
fn plain_replaces_kerberos() {
    let stand_ins = Cluster::new()
        .with_files(
            "listener.security.protocol.map=IN:SASL_PLAINTEXT,OUT:PLAINTEXT\nlistener.name.in.gssapi.sasl.jaas.config=\
             com.sun.security.auth.module.Krb5LoginModule required principal=\"kafka/prod-{id}\";\n",
        )
        .stand_ins();
    stand_ins.assert_no_address_is_left();
    let file = stand_ins.file(1);
    assert_eq!(
        [file.get("sasl.enabled.mechanisms"), file.get("sasl.mechanism.inter.broker.protocol")],
        [Some("PLAIN"); 2]
    );
    assert!(file.get("listener.name.in.plain.sasl.jaas.config").unwrap().contains("user_kr-rehearsal-node="));
}

#[test]
fn only_the_missing_keystore_is_replaced_and_both_are_trusted() {
    let directory = tempfile::tempdir().unwrap();
    let own = Certificates::generate(Vec::new()).unwrap();
    std::fs::write(directory.path().join("1.p12"), own.keystore("secret").unwrap()).unwrap();
    let home = directory.path().display();
    let stand_ins = Cluster::new()
        .with_files(&format!(
            "listener.security.protocol.map=IN:SSL,OUT:SSL\nssl.keystore.location={home}/{{id}}.p12\n\
             ssl.keystore.password=secret\nssl.truststore.type=PEM\nssl.truststore.location={home}/missing.pem\n"
        ))
        .stand_ins();
    assert_eq!(stand_ins.sources("ssl.keystore.location"), ["b2"]);
    assert_eq!(stand_ins.sources("ssl.truststore.location"), ["b1", "b2"]);
    assert_eq!(stand_ins.file(2).get("ssl.endpoint.identification.algorithm"), Some(""));
    let store =
        |key: &str| stand_ins.content(stand_ins.file(2).get(key).unwrap().strip_prefix("/copy/").unwrap());
    assert!(p12_keystore::Pkcs12Archive::from_pkcs12(store("ssl.keystore.location"), "secret").is_ok());
    let trusted = String::from_utf8_lossy(store("ssl.truststore.location"));
    assert!(trusted.contains(&own.trusted_pem()));
    assert_eq!(trusted.matches("BEGIN CERTIFICATE").count(), 3);
}

#[test]
fn listener_with_a_pem_truststore_inherits_no_generated_password() {
    for shared in ["", "ssl.truststore.location=/missing.jks"] {
        let stand_ins = Cluster::new()
            .with_files(&format!(
                "listener.security.protocol.map=IN:SSL,OUT:SSL\nssl.keystore.location=/missing.p12\n\
                 ssl.keystore.password=secret\nlistener.name.in.ssl.truststore.type=PEM\n\
                 listener.name.in.ssl.truststore.location=/missing.pem\n{shared}"
            ))
            .stand_ins();
        let file = stand_ins.file(1);
        assert_eq!(file.listener_setting("IN", "ssl.truststore.password"), None);
        let [location, password] = ["location", "password"]
            .map(|name| file.listener_setting("OUT", &format!("ssl.truststore.{name}")).unwrap());
        let store = stand_ins.content(location.strip_prefix("/copy/").unwrap());
        assert!(p12_keystore::Pkcs12Archive::from_pkcs12(store, password).is_ok());
    }
}

#[test]
fn generated_certificate_has_only_the_rights_of_the_replaced_ones() {
    const GENERATED: &str = "User:kr-rehearsal-node";
    // The settings and the ACL of the cluster, then: super user on brokers, ACL, super user on controllers.
    for (settings, has_acl, expected) in [
        ("", true, [false, true, false]),
        ("kr.node.principal=User:CN=kafka", true, [false, true, true]),
        ("kr.node.principal=User:CN=other", true, [false, false, true]),
        ("super.users=User:CN=kafka", false, [true, false, true]),
        ("super.users=User:admin\nallow.everyone.if.no.acl.found=true", false, [false, false, false]),
    ] {
        let mut cluster = Cluster::new().with_files(&format!(
            "listener.security.protocol.map=IN:SSL,OUT:SSL\nssl.client.auth=required\nssl.keystore.location=/missing\n\
             ssl.keystore.password=secret\nauthorizer.class.name=kafka.security.authorizer.AclAuthorizer\n{settings}"
        ));
        if has_acl {
            let acl = json!({"principal": "User:CN=kafka", "permissionType": "Allow", "operation": "All", "host": "*"});
            cluster
                .put("/kafka-acl/Cluster/kafka-cluster", &json!({"version": 1, "acls": [acl]}).to_string());
        }
        let stand_ins = cluster.stand_ins();
        let is_super = |file: &Properties| is_super_user(file, GENERATED).unwrap();
        let acls = ClusterAcls::of(&stand_ins.model).unwrap();
        let controller = &stand_ins.phase_files.files[0].properties;
        let found = [
            is_super(&stand_ins.file(1)),
            acls.allowed_principals().contains(GENERATED),
            is_super(controller),
        ];
        assert_eq!(found, expected, "{settings}");
    }
}

#[test]
fn dead_broker_gets_no_stand_in_even_with_a_file() {
    let mut cluster = Cluster::new().with_files("");
    cluster.tree.remove("/brokers/ids/2");
    let stand_ins = cluster.stand_ins();
    assert_eq!((&stand_ins.brokers[..], &stand_ins.dead[..]), (&[1][..], &[2][..]));
    assert!(stand_ins.phase_files.files.iter().all(|file| file.id != 2));
    assert_eq!(stand_ins.sources("broker 2"), ["ZooKeeper"]);
}

#[test]
fn controllers_get_ids_that_no_broker_has() {
    let mut layout = Layout::new("/kafka".to_owned(), "/copy".to_owned(), "/", 23_000);
    let registration = || Ok(kr_migrate::model::BrokerNode { version: 5, endpoints: Vec::new(), rack: None });
    let brokers = ["1", "3001"].map(|id| (id.to_owned(), registration())).into();
    let (tree, model) = (Tree::default(), Model { brokers, ..Model::default() });
    let original = Original {
        tree: &tree,
        model: &model,
        files: &[],
        voters: &[],
        password_secret: None,
        version: "3.9",
    };
    let stand_ins = StandIns::of(&original, &mut layout).unwrap();
    let voters = kr_migrate::config::list(&stand_ins.phase_files.voters);
    assert_eq!(voters, "3002@127.0.0.1:23003,3003@127.0.0.1:23004,3004@127.0.0.1:23005");
    assert_eq!(stand_ins.bootstrap, ["127.0.0.1:23001", "127.0.0.1:23002"]);
}
