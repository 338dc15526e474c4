//! Tests of the inputs of `kr migrate` other than plain properties files: placeholders, env files and Compose files.

use std::fs;
use std::path::Path;

use super::{Ran, kr};

const PROVIDERS: &str = "config.providers=file\n\
    config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n";

fn write(directory: &Path, name: &str, text: &str) -> String {
    let path = directory.join(name);
    fs::write(&path, text).expect("the file can be written");
    path.display().to_string()
}

fn check(files: &[&str]) -> Ran {
    kr(&[&["migrate", "check", "--properties"], files].concat())
}

#[test]
fn placeholder_is_judged_only_if_its_file_can_be_read() {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let values = directory.path().join("values");
    let version = format!("inter.broker.protocol.version=${{file:{}:version}}", values.display());
    let broker = write(directory.path(), "b1", &format!("{PROVIDERS}broker.id=1\n{version}\n"));
    let ran = check(&[&broker]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert!(ran.stdout.contains("could not check inter.broker.protocol.version"), "{}", ran.page());
    write(directory.path(), "values", "version=2.8\n");
    let ran = check(&[&broker]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    assert!(ran.stdout.contains("inter.broker.protocol.version is 2.8"), "{}", ran.page());
}

#[test]
fn values_of_this_machine_are_not_taken_for_those_of_every_broker() {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let own = write(directory.path(), "own", "id=1\n");
    let text = format!("{PROVIDERS}broker.id=${{file:{own}:id}}\n");
    let ran = check(&[&write(directory.path(), "b1", &text), &write(directory.path(), "b2", &text)]);
    assert!(
        ran.stdout
            .lines()
            .any(|row| row.contains("b1, kr could not check broker.id") && row.ends_with("b2.")),
        "{}",
        ran.page()
    );
}

#[test]
fn brokers_of_a_compose_file_get_env_files_that_pass_the_check() {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let service = |id: i32| {
        format!(
            "  b{id}:\n    environment:\n      KAFKA_BROKER_ID: {id}\n      KAFKA_ZOOKEEPER_CONNECT: zk:2181\n      \
             KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://b{id}:9092\n      KAFKA_HEAP_OPTS: -Xmx1G\n"
        )
    };
    let compose =
        write(directory.path(), "compose.yaml", &format!("services:\n{}{}", service(1), service(2)));
    let out = directory.path().join("new").display().to_string();
    let ran =
        kr(&["migrate", "config", "--properties", &compose, "--controller-dir", "/data", "--out", &out]);
    assert!(ran.code == 0 && !ran.stderr.contains("warning"), "{}", ran.page());
    let kraft = fs::read_to_string(format!("{out}/F-dual-write/broker-2.env")).expect("it was written");
    for line in ["KAFKA_NODE_ID=2", "KAFKA_PROCESS_ROLES=broker", "KAFKA_HEAP_OPTS=-Xmx1G"] {
        assert!(kraft.lines().any(|found| found == line), "{line} in {kraft}");
    }
    assert!(!kraft.contains("ZOOKEEPER") && !kraft.contains("BROKER_ID"), "{kraft}");
    let controller =
        fs::read_to_string(format!("{out}/B-controllers/controller-3001.env")).expect("it was written");
    assert!(controller.contains("KAFKA_LISTENERS=CONTROLLER://controller-3001:9093\n"), "{controller}");
    assert!(!controller.contains("ADVERTISED"), "{controller}");
    for phases in [["B-controllers", "C-brokers"], ["G-final", "F-dual-write"]] {
        let [controllers, brokers] = phases.map(|phase| format!("{out}/{phase}/*.env"));
        let ran = check(&[&controllers, &brokers]);
        assert_eq!(ran.code, 0, "{}", ran.page());
    }
}

#[test]
fn config_names_the_blockers_in_its_files() {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let text = "broker.id=1\nzookeeper.connect=zk:2181\nauthorizer.zookeeper.url=other:2181\n";
    let ran = kr(&["migrate", "config", "--properties", &write(directory.path(), "b1", text)]);
    assert!(ran.stderr.contains("do not pass `kr migrate check`: B11"), "{}", ran.page());
}
