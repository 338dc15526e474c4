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
