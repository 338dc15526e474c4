//! The files of a small cluster, phase by phase.

use super::*;

const BROKER: &str = "\
# Broker of the north\r
broker.id=1\r
listeners=PLAINTEXT://:9092\r
advertised.listeners=PLAINTEXT://north:9092\r
\r
# ZooKeeper\r
zookeeper.connect=zk:2181/kafka\r
zookeeper.set.acl=true\r
authorizer.class.name=kafka.security.authorizer.AclAuthorizer\r
super.users=User:ANONYMOUS\r
log.dirs=/data/1,/data/2\r
metadata.log.dir=/data/2\r
num.partitions=6\r
";

fn broker(text: &str) -> Properties {
    Properties::parse("b.properties", text.as_bytes())
}

fn made(given: &[Properties]) -> Result<Files, ConfigError> {
    files(given, &ConfigOptions { version: "3.9".to_owned(), ..ConfigOptions::default() }, &Mask::default())
}

/// Changes of a file, key by key.
fn changed(files: &Files, path: &str) -> Vec<String> {
    let file = files.files.iter().find(|file| file.path() == path).expect(path);
    let value = |value: &Option<String>| value.clone().unwrap_or_else(|| "-".to_owned());
    let changes = file.changes.iter();
    changes
        .map(|change| format!("{}: {} > {}", change.key, value(&change.before), value(&change.after)))
        .collect()
}

#[test]
fn a_broker_goes_to_migration_mode_and_to_kraft() {
    let files = made(&[broker(BROKER)]).expect("files");
    let voters = "3001@north:9093,3002@north:9094,3003@north:9095";
    let map =
        "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT";
    assert_eq!(
        changed(&files, "C-brokers/broker-1.properties"),
        [
            "inter.broker.protocol.version: - > 3.9".to_owned(),
            "zookeeper.metadata.migration.enable: - > true".to_owned(),
            format!("controller.quorum.voters: - > {voters}"),
            "controller.listener.names: - > CONTROLLER".to_owned(),
            format!("listener.security.protocol.map: - > {map}"),
        ]
    );
    assert_eq!(
        changed(&files, "F-dual-write/broker-1.properties"),
        [
            "node.id: - > 1",
            "broker.id: 1 > -",
            "process.roles: - > broker",
            "zookeeper.connect: zk:2181/kafka > -",
            "zookeeper.metadata.migration.enable: true > -",
            "zookeeper.set.acl: true > -",
            "inter.broker.protocol.version: 3.9 > -",
            &format!("authorizer.class.name: {ACL_AUTHORIZER} > {STANDARD_AUTHORIZER}"),
        ]
    );
}

#[test]
fn unchanged_lines_are_preserved_byte_for_byte() {
    let files = made(&[broker(BROKER)]).expect("files");
    let back = files.files.iter().find(|file| file.stage == Stage::Rollback).expect("the file is generated");
    assert_eq!(back.properties.text(), BROKER.as_bytes());
    let kraft = files.files.iter().find(|file| file.stage == Stage::Kraft).expect("the file is generated");
    let text = String::from_utf8(kraft.properties.text()).expect("text");
    assert!(text.starts_with("# Broker of the north\r\nnode.id=1\r\nprocess.roles=broker\r\n"), "{text}");
}

#[test]
fn controllers_are_made_from_a_broker_and_leave_zookeeper_in_the_end() {
    let files = made(&[broker(BROKER)]).expect("files");
    let controller = |stage| {
        let file = files
            .files
            .iter()
            .find(|file| file.stage == stage && file.id == 3002)
            .expect("the file is generated");
        &file.properties
    };
    let first = controller(Stage::Controllers);
    let wanted = [
        ("process.roles", Some("controller")),
        ("node.id", Some("3002")),
        ("broker.id", None),
        ("listeners", Some("CONTROLLER://:9094")),
        ("advertised.listeners", Some("CONTROLLER://north:9094")),
        ("log.dirs", Some("/data/1-controller-3002")),
        ("metadata.log.dir", None),
        ("zookeeper.connect", Some("zk:2181/kafka")),
        ("zookeeper.metadata.migration.enable", Some("true")),
        ("authorizer.class.name", Some(STANDARD_AUTHORIZER)),
        ("num.partitions", Some("6")),
    ];
    for (key, value) in wanted {
        assert_eq!(first.get(key), value, "{key}");
    }
    let last = controller(Stage::Finalize);
    assert!(last.entries().all(|(key, _)| !key.starts_with("zookeeper.")));
    assert_eq!(last.get("node.id"), Some("3002"));
}

#[test]
fn planned_controller_keeps_its_settings_and_gets_missing_ones() {
    let planned = "process.roles=controller\nnode.id=9\nlisteners=C://m:1\ncontroller.listener.names=C\n\
        controller.quorum.voters=9@m:1\nlistener.security.protocol.map=C:PLAINTEXT,PLAINTEXT:PLAINTEXT\n";
    let planned = Properties::parse("c.properties", planned.as_bytes());
    let files = made(&[broker(BROKER), planned]).expect("files");
    assert_eq!(list(&files.voters), "9@m:1");
    let changed = changed(&files, "B-controllers/controller-9.properties");
    assert!(changed.contains(&"zookeeper.connect: - > zk:2181/kafka".to_owned()), "{changed:?}");
    let migrating = &files
        .files
        .iter()
        .find(|file| file.stage == Stage::Migrate)
        .expect("the file is generated")
        .properties;
    assert_eq!(migrating.get("controller.listener.names"), Some("C"));
}

#[test]
fn generated_broker_ids_become_explicit() {
    let generated = broker(&BROKER.replace("broker.id=1\r\n", ""));
    assert_eq!(
        made(std::slice::from_ref(&generated)).err(),
        Some(ConfigError::NoId("b.properties".to_owned()))
    );
    let mut tree = crate::tree::Tree::default();
    let node = br#"{"version":5,"endpoints":["PLAINTEXT://north:9092"],"jmx_port":-1}"#;
    for (path, data) in [("/brokers", &b""[..]), ("/brokers/ids", b""), ("/brokers/ids/1005", node)] {
        let stat = crate::tree::Stat::default();
        tree.create(path, Some(data.into()), crate::tree::Acl::open(), stat).expect("its parent exists");
    }
    let model = Model::read(&tree);
    let options =
        ConfigOptions { version: "3.9".to_owned(), model: Some(&model), ..ConfigOptions::default() };
    let files = files(&[generated], &options, &Mask::default()).expect("files");
    let migrating = &files
        .files
        .iter()
        .find(|file| file.stage == Stage::Migrate)
        .expect("the file is generated")
        .properties;
    assert_eq!(migrating.get("broker.id"), Some("1005"));
    assert_eq!(migrating.get("broker.id.generation.enable"), Some("false"));
}

#[test]
fn files_that_cannot_be_migrated_are_rejected() {
    let of = |text: &str| broker(&format!("{BROKER}{text}\n"));
    let refused = |given: &[Properties]| made(given).expect_err("it is refused").to_string();
    assert_eq!(refused(&[]), "none of the files belongs to a broker");
    assert_eq!(refused(&[of(""), of("")]), "b.properties and b.properties have the same id 1");
    assert_eq!(refused(&[of("process.roles=broker")]), "b.properties already belongs to a KRaft broker");
    let older = of("broker.id=2\ninter.broker.protocol.version=3.8");
    assert_eq!(refused(&[of(""), older]), "brokers have different inter.broker.protocol.version: 3.8, 3.9");
    let controllers = vec!["1@a:1".parse().expect("a voter")];
    let options = ConfigOptions { controllers, version: "3.9".to_owned(), ..ConfigOptions::default() };
    assert_eq!(files(&[of("")], &options, &Mask::default()).err(), Some(ConfigError::TakenId(1)));
}

#[test]
fn diffs_show_no_secret() {
    let files = made(&[broker(&format!("{BROKER}password.encoder.secret=hidden\n"))]).expect("files");
    assert!(files.files.iter().all(|file| !file.diff.contains("hidden")));
    let kraft = files.files.iter().find(|file| file.stage == Stage::Kraft).expect("the file is generated");
    assert!(kraft.diff.contains("-password.encoder.secret=<secret "), "{}", kraft.diff);
}

/// A broker on its own host, with its own keystore and SCRAM user.
fn secured(id: i32) -> Properties {
    let text = format!(
        "broker.id={id}\nlisteners=IN://:9092,OUT://:9093\nadvertised.listeners=IN://h{id}:9092,OUT://h{id}:9093\n\
         listener.security.protocol.map=IN:SASL_SSL,OUT:SASL_SSL\ninter.broker.listener.name=IN\nzookeeper.connect=zk:1\n\
         sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\nsasl.enabled.mechanisms=SCRAM-SHA-512\n\
         listener.name.in.ssl.keystore.location=/own-{id}.p12\nlistener.name.in.ssl.keystore.password=own-{id}\n\
         listener.name.in.scram-sha-512.sasl.jaas.config=M required username=\"b{id}\" password=\"login-{id}\";\n"
    );
    Properties::parse(format!("b{id}"), text.as_bytes())
}

fn with_voters(given: &[Properties], voters: &str, model: Option<&Model>) -> Result<Files, ConfigError> {
    let controllers = voters.split(',').map(|voter| voter.parse().expect("a voter")).collect();
    let options = ConfigOptions { controllers, version: "3.9".to_owned(), model, ..ConfigOptions::default() };
    files(given, &options, &Mask::default())
}

fn file<'a>(files: &'a Files, path: &str) -> &'a Properties {
    &files.files.iter().find(|file| file.path() == path).expect(path).properties
}

#[test]
fn each_node_keeps_its_own_keystore_and_login() {
    let files = with_voters(&[secured(1), secured(2)], "3001@h2:9094,3002@other:9094", None).expect("files");
    for generated in files.files.iter().filter(|file| file.id == 2) {
        let text = String::from_utf8(generated.properties.text()).expect("text");
        assert!(!text.contains("own-1") && !text.contains("login-1"), "{text}");
    }
    let controller = file(&files, "B-controllers/controller-3001.properties");
    assert_eq!(controller.listener_setting("CONTROLLER", "ssl.keystore.location"), Some("/own-2.p12"));
    let login = controller.get("listener.name.controller.plain.sasl.jaas.config").expect("a login");
    assert!(
        login.ends_with(r#"username="b2" password="login-2" user_b1="login-1" user_b2="login-2";"#),
        "{login}"
    );
    let expected =
        "ssl.keystore.location for the host other, in place of that of b1 (controller-3002.properties)";
    assert_eq!(files.missing, [expected]);
    let mut written = files.phase_files();
    assert_eq!(files.unfinished(&written).len(), 1);
    written.iter_mut().for_each(|file| file.properties.set("ssl.keystore.location", "/own", None));
    assert_eq!(files.unfinished(&written), []);
}

#[test]
fn planned_controller_uses_its_own_keystore_for_both_listeners() {
    let planned = "process.roles=controller\nnode.id=9\nlisteners=C://m:1\ncontroller.listener.names=C\n\
        listener.security.protocol.map=C:SSL\nlistener.name.c.ssl.keystore.location=/m.p12\n\
        listener.name.c.ssl.keystore.password=m\n";
    let given = [secured(1), secured(2), Properties::parse("c", planned.as_bytes())];
    let files = with_voters(&given, "9@m:1", None).expect("files");
    let controller = file(&files, "B-controllers/controller-9.properties");
    assert!(controller.entries().all(|(_, value)| !value.contains("own-")));
    assert_eq!(controller.listener_setting("IN", "ssl.keystore.location"), Some("/m.p12"));
    assert_eq!((effective::violations(controller), &files.missing), (vec![], &vec![]));
}

#[test]
fn dynamic_settings_that_kraft_needs_are_copied_into_the_files() {
    let encrypted = include_str!("../../testdata/passwords.txt").lines().next().expect("three lines");
    let own = [
        ("listener.name.out.ssl.keystore.location", "/new.p12"),
        ("listener.name.out.ssl.keystore.password", encrypted),
        ("num.replica.fetchers", "4"),
        ("log.retention.ms", "5"),
    ];
    let mut model = Model::default();
    model
        .configs
        .brokers
        .insert("1".to_owned(), Ok(own.map(|(key, value)| (key.to_owned(), value.to_owned())).into()));
    let values = |broker: Properties| {
        let files = with_voters(&[broker], "3001@h1:9094", Some(&model)).expect("files");
        let kraft = file(&files, "F-dual-write/broker-1.properties");
        (own.map(|(key, _)| kraft.get(key).unwrap_or("-").to_owned()), files.missing.len())
    };
    let mut broker = secured(1);
    assert_eq!(values(broker.clone()), (["-", "-", "4", "-"].map(str::to_owned), 2));
    broker.set("password.encoder.secret", "encoder-secret", None);
    assert_eq!(values(broker), (["/new.p12", "zo\u{eb}'s password", "4", "-"].map(str::to_owned), 0));
}

#[test]
fn controller_must_not_take_the_port_of_another_node() {
    for voters in ["3001@h1:9093", "3001@c:1,3002@c:1"] {
        let error = with_voters(&[secured(1)], voters, None).expect_err(voters);
        assert!(matches!(error, ConfigError::SameAddress(_)), "{error}");
    }
}

#[test]
fn controller_in_a_container_gets_its_keystore_only_with_tls() {
    for (protocol, location) in [("SSL", Some("/etc/kafka/secrets/one.jks")), ("PLAINTEXT", None)] {
        let variables = format!(
            "KAFKA_BROKER_ID=1\nKAFKA_ZOOKEEPER_CONNECT=zk:2181\nKAFKA_ADVERTISED_LISTENERS={protocol}://north:9092\n\
             KAFKA_SECURITY_INTER_BROKER_PROTOCOL={protocol}\nKAFKA_SSL_KEYSTORE_FILENAME=one.jks\n"
        );
        let brokers = [Properties::of_variables("one", kr_text::env_file::parse(&variables))];

        let files = with_voters(&brokers, "3001@c1:9093", None).unwrap();
        let controller = file(&files, "B-controllers/controller-3001.properties");
        assert_eq!(controller.get("ssl.keystore.location"), location);
    }
}

#[test]
fn unresolved_protocol_is_not_taken_for_plaintext() {
    let mut broker = secured(1);
    broker.set(PROTOCOL_MAP, "${env:MAP}", None);
    assert_eq!(made(&[broker]).err(), Some(ConfigError::Unresolved("b1".to_owned(), PROTOCOL_MAP)));
}

#[test]
fn files_of_all_phases_together_have_no_blocker() {
    use crate::checks::{Facts, Verdict};
    use crate::timeline::Step;

    let files = made(&[broker(BROKER)]).expect("files");
    let nodes: Vec<Properties> = files.files.into_iter().map(|file| file.properties).collect();
    let settings = crate::convert::Settings::default();
    let verdict = Verdict::of(&Facts { properties: &nodes, ..Facts::new(&settings, 0) });
    let blockers: Vec<_> = verdict.blockers(Step::Later).collect();
    assert!(blockers.is_empty(), "{blockers:?}");
}
