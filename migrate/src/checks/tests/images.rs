//! Generated variables and findings for the rules of the known images.

use std::collections::BTreeMap;

use kr_kafka::finding::Severity::{self, Error, Warning};
use kr_kafka::properties::Properties;
use kr_text::env_file::{self, Variables};
use kr_text::settings_file::SettingsFile;
use kr_wire::ids::NodeId;

use crate::checks::{self, Facts, Verdict};
use crate::config::{self, ConfigOptions, Files, Stage};
use crate::convert::Settings;
use crate::deployment::is_image_default;
use crate::model::Model;
use crate::secrets::Mask;
use crate::source::kafka::{KafkaNode, RunningConfig};
use crate::tree::Tree;

const BITNAMI: &str = "bitnami/kafka:3.9";
const CONFLUENT: &str = "confluentinc/cp-kafka:7.9.2";
const DEBEZIUM: &str = "debezium/kafka:3.1";
const SASL: &str = "KAFKA_LISTENERS=IN://:1 KAFKA_ADVERTISED_LISTENERS=IN://kafka:1 KAFKA_INTER_BROKER_LISTENER_NAME=IN \
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=IN:SASL_PLAINTEXT";

fn read(name: &str, text: &str) -> Properties {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join(name);
    std::fs::write(&path, text).unwrap();
    SettingsFile::read_with_services(&path, &Variables::new())
        .and_then(Properties::nodes_in)
        .unwrap()
        .remove(0)
}

/// Reads a broker with a further field, and with variables that are separated by spaces. A `+` is a space in a value.
fn broker(image: &str, field: &str, variables: &str) -> Properties {
    let prefix = if image == DEBEZIUM { "" } else { "KAFKA_" };
    let variables = format!("{prefix}BROKER_ID=1 {prefix}ZOOKEEPER_CONNECT=zk {variables}");
    let list: Vec<String> = variables.split_whitespace().map(|entry| entry.replace('+', " ")).collect();
    read(
        "compose.yml",
        &format!("services:\n  kafka:\n    image: {image}\n    {field}\n    environment: {list:?}\n"),
    )
}

fn generate(broker: &Properties) -> Files {
    let mut model = Model::read(&Tree::default());
    model.cluster_id = Some(Ok("id".to_owned()));
    let options =
        ConfigOptions { version: "3.9".to_owned(), model: Some(&model), ..ConfigOptions::default() };
    config::files(std::slice::from_ref(broker), &options, &Mask::default()).unwrap()
}

fn env_file_of(files: &Files, stage: Stage) -> String {
    files.files.iter().find(|file| file.stage == stage).unwrap().properties.env_file().unwrap()
}

/// Returns the severity of a check for the env files of the migration, as the gates read them.
fn severity(id: &str, files: &Files) -> Option<Severity> {
    let properties =
        [Stage::Controllers, Stage::Migrate].map(|stage| read("node.env", &env_file_of(files, stage)));
    let settings = Settings::default();
    let facts = Facts { properties: &properties, ..Facts::new(&settings, 0) };
    let verdict = Verdict::of_checks(&facts, checks::all().filter(|check| check.id == id));
    verdict.findings.iter().map(checks::Finding::severity).max()
}

#[test]
fn broker_keeps_its_variables_and_gets_none_for_listeners() {
    for image in [BITNAMI, CONFLUENT, DEBEZIUM] {
        let broker =
            broker(image, "", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092 KAFKA_LOG_RETENTION_MS=1");
        let given = broker.variables().unwrap();
        let files = generate(&broker);

        let migrating = env_file::parse(&env_file_of(&files, Stage::Migrate));
        assert!(given.iter().all(|(name, value)| migrating.get(name) == Some(value)), "{image}");
        assert_eq!(&env_file::parse(&env_file_of(&files, Stage::Rollback)), given);
        for stage in [Stage::Migrate, Stage::Kraft] {
            assert_eq!(env_file_of(&files, stage).matches("_LISTENERS=").count(), 1, "{image}");
        }
    }
}

#[test]
fn env_files_have_the_settings_of_their_phase() {
    for image in [BITNAMI, CONFLUENT, DEBEZIUM] {
        let variables = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092 KAFKA_CFG_LOG_RETENTION_MS=1 KAFKA_LOG_ROLL_MS=2";
        for file in generate(&broker(image, "", variables)).files {
            let again = read("node.env", &file.properties.env_file().unwrap());
            for (key, _) in file.properties.entries().chain(again.entries()) {
                assert_eq!(again.get(key), file.properties.get(key), "{image} {} {key}", file.path());
            }
        }
    }
}

#[test]
fn bitnami_supplies_mechanisms_and_logins() {
    for mechanism in ["PLAIN", "SCRAM-SHA-512"] {
        let variables = format!("{SASL} KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL={mechanism}");
        let files = generate(&broker(BITNAMI, "", &format!("{variables} KAFKA_CONTROLLER_PASSWORD=own")));
        assert_eq!(["B30", "S12"].map(|id| severity(id, &files)), [None, None]);
        assert_eq!(files.missing, [""; 0]);
        assert!(!env_file_of(&files, Stage::Controllers).contains("JAAS"));

        let with_public_password = generate(&broker(BITNAMI, "", &variables));
        assert_eq!(severity("S12", &with_public_password), Some(Warning));
    }
}

#[test]
fn other_images_need_a_login() {
    let files =
        generate(&broker(CONFLUENT, "", &format!("{SASL} KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN")));
    assert_eq!(severity("S12", &files), Some(Error));
}

#[test]
fn guess_about_an_image_is_only_a_warning() {
    let plain = format!("{SASL} KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN");
    let other_name = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:1,SSL://kafka:2";
    for (variables, expected) in [
        (other_name.to_owned(), Warning),
        (format!("{other_name} KAFKA_LISTENERS=PLAINTEXT://:1"), Error),
        (format!("{SASL} KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=GSSAPI"), Warning),
        (format!("{plain} KAFKA_CFG_SASL_ENABLED_MECHANISMS=GSSAPI"), Error),
    ] {
        assert_eq!(
            severity("B30", &generate(&broker(BITNAMI, "", &variables))),
            Some(expected),
            "{variables}"
        );
    }
}

#[test]
fn controller_on_the_network_of_the_host_leaves_the_monitoring_ports_to_the_broker() {
    let variables = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:1 KAFKA_JMX_PORT=7777 KAFKA_OPTS=-Da=b+-javaagent:/jmx.jar=7777:/c";
    for (field, count) in [("network_mode: host", 0), ("", 2)] {
        let files = generate(&broker(CONFLUENT, field, variables));

        let controller = env_file_of(&files, Stage::Controllers);
        assert_eq!((controller.matches("7777").count(), controller.contains("-Da=b")), (count, true));
        assert_eq!(env_file_of(&files, Stage::Kraft).matches("7777").count(), 2);
    }
}

#[test]
fn defaults_differ_between_the_images() {
    for (image, key, value, expected) in [
        (BITNAMI, "offsets.topic.replication.factor", "1", true),
        (BITNAMI, "group.initial.rebalance.delay.ms", "0", false),
        (DEBEZIUM, "group.initial.rebalance.delay.ms", "0", true),
        (DEBEZIUM, "listeners", "PLAINTEXT://172.18.0.3:9092", true),
        (DEBEZIUM, "listeners", "PLAINTEXT://172.18.0.3:29092", false),
    ] {
        let node = broker(image, "", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092");
        assert_eq!(is_image_default(&node, key, value), expected, "{image} {key} {value}");
    }
}

#[test]
fn default_log_directory_of_an_image_is_known_in_the_env_files_too() {
    for (image, directory, is_reported) in [
        (CONFLUENT, "/var/lib/kafka/data", false),
        (BITNAMI, "/bitnami/kafka/data", false),
        (CONFLUENT, "/elsewhere", true),
    ] {
        let sources = [broker(image, "", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092")];
        let properties = [read("node.env", &env_file_of(&generate(&sources[0]), Stage::Rollback))];
        let mut file = Properties::parse("running", &sources[0].text());
        file.set("log.dirs", directory, None);
        let running = RunningConfig { file, dynamic: BTreeMap::new(), default_protocol: None };
        let nodes = [KafkaNode { id: Some(NodeId(1)), running: Some(running), ..KafkaNode::default() }];

        let settings = Settings::default();
        let facts =
            Facts { sources: &sources, properties: &properties, nodes: &nodes, ..Facts::new(&settings, 0) };
        let verdict = Verdict::of_checks(&facts, checks::all().filter(|check| check.id == "B36"));

        let names_it = verdict.findings.iter().any(|finding| finding.symptom.evidence.contains("log.dirs"));
        assert_eq!(names_it, is_reported, "{image} {directory}");
    }
}
