//! Compose files of each known image: their checks, env files, phases and final file.

use std::fs;
use std::path::Path;

use kr_kafka::finding::Severity::{self, Blocker, Error, Warning};
use kr_kafka::properties::Properties;
use kr_text::document::yaml_values;
use kr_text::env_file::{self, Variables};
use kr_text::settings_file::SettingsFile;
use serde_json::json;

use super::*;
use crate::checks::{self, Facts, Verdict};
use crate::config::{self, ConfigOptions, Files, Stage};
use crate::convert::Settings;
use crate::deployment::{Deployment, is_image_default};
use crate::folder::{Fingerprints, changed_sources};
use crate::model::Model;
use crate::secrets::Mask;
use crate::tree::Tree;

const CONFLUENT: &str = "confluentinc/cp-kafka:7.9.2";
const BITNAMI: &str = "bitnami/kafka:3.9";
const DEBEZIUM: &str = "quay.io/debezium/kafka:3.1";
const WURSTMEISTER: &str = "wurstmeister/kafka";

/// Reads a file with ZooKeeper, an application and one broker, which gets further fields and variables.
pub(crate) fn compose_nodes(image: &str, fields: &str, variables: &str) -> Vec<Properties> {
    let prefix = if image == DEBEZIUM { "" } else { "KAFKA_" };
    let text = format!(
        "services:
  zk: {{image: zookeeper, ports: ['12181:2181'], volumes: ['zk:/data', './log:/datalog']}}
  app: {{image: app, init: true, ports: ['9093:80'], depends_on: [zk, kafka], links: ['zk:old']}}
  kafka:
    image: {image}
    ports: ['19092:9092']
    {fields}
    environment:
      {prefix}BROKER_ID: 1
      {prefix}ZOOKEEPER_CONNECT: zk:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      {variables}
volumes: {{zk: {{}}, data: {{}}}}
"
    );
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(file.path(), text).unwrap();
    SettingsFile::read_with_services(file.path(), &Variables::new()).and_then(Properties::nodes_in).unwrap()
}

fn generate(nodes: &[Properties]) -> Files {
    let mut model = Model::read(&Tree::default());
    model.cluster_id = Some(Ok("id".to_owned()));
    let options =
        ConfigOptions { version: "3.9".to_owned(), model: Some(&model), ..ConfigOptions::default() };
    config::files(nodes, &options, &Mask::default()).unwrap()
}

fn variables(files: &Files, stage: Stage) -> Variables {
    env_file::parse(
        &files.files.iter().find(|file| file.stage == stage).unwrap().properties.env_file().unwrap(),
    )
}

/// Writes the env files of all phases, and the secrets of the final file.
pub(super) fn write_folder(nodes: &[Properties], folder: &Path) -> ComposeProject {
    let files = generate(nodes);
    for file in &files.files {
        fs::create_dir_all(folder.join(file.stage.directory())).unwrap();
        fs::write(folder.join(file.path()).with_extension("env"), file.properties.env_file().unwrap())
            .unwrap();
    }

    let project = ComposeProject::new(nodes, &files, None).unwrap();
    for (name, content) in project.secret_files(folder).unwrap() {
        fs::write(folder.join(name), content).unwrap();
    }
    project
}

fn final_file(nodes: &[Properties]) -> String {
    let folder = tempfile::tempdir().unwrap();
    write_folder(nodes, folder.path()).final_file(folder.path()).unwrap().text
}

fn severity(id: &str, properties: &[Properties]) -> Option<Severity> {
    let settings = Settings::default();
    let facts = Facts { properties, ..Facts::new(&settings, 0) };
    let verdict = Verdict::of_checks(&facts, checks::all().filter(|check| check.id == id));
    verdict.findings.iter().map(checks::Finding::severity).max()
}

#[test]
fn env_files_have_the_variables_of_their_image() {
    for (image, cluster_id, node_id, prefix, directory) in [
        (CONFLUENT, "CLUSTER_ID", "KAFKA_NODE_ID", "KAFKA_", "/var/lib/kafka/data"),
        (BITNAMI, "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CFG_NODE_ID", "KAFKA_CFG_", "/bitnami/kafka/data"),
        (DEBEZIUM, "CLUSTER_ID", "NODE_ID", "KAFKA_", "/kafka/data/3001"),
    ] {
        let files = generate(&compose_nodes(image, "", ""));

        let controller = variables(&files, Stage::Controllers);
        assert_eq!([&controller[cluster_id], &controller[node_id]], ["id", "3001"]);
        assert_eq!(controller[&format!("{prefix}LOG_DIRS")], directory);
        assert_eq!(controller[&format!("{prefix}ZOOKEEPER_METADATA_MIGRATION_ENABLE")], "true");

        assert!(!variables(&files, Stage::Migrate).contains_key(cluster_id), "{image}");
        for kraft in [Stage::Kraft, Stage::Finalize].map(|stage| variables(&files, stage)) {
            assert_eq!(kraft[cluster_id], "id");
            assert!(
                !kraft.keys().any(|name| name.contains("ZOOKEEPER") || name.contains("BROKER_ID")),
                "{kraft:?}"
            );
        }
    }
}

#[test]
fn variable_that_bitnami_ignores_does_not_become_a_setting() {
    let files = generate(&compose_nodes(BITNAMI, "", "KAFKA_LOG_RETENTION_MS: 1"));
    assert!(!variables(&files, Stage::Migrate).keys().any(|name| name.contains("CFG_LOG_RETENTION")));
}

#[test]
fn ignored_variable_does_not_outdate_a_folder_that_has_it() {
    let files = generate(&compose_nodes(BITNAMI, "", "KAFKA_CFG_LOG_RETENTION_MS: 1")).phase_files();
    for (variable, count) in [("KAFKA_LOG_RETENTION_MS: 1", 0), ("", 1)] {
        let sources = compose_nodes(BITNAMI, "", variable);
        assert_eq!(changed_sources(&sources, &Fingerprints::new(), &files).len(), count);
    }
}

#[test]
fn data_outside_a_lasting_volume_is_reported() {
    for (image, fields, variables, expected) in [
        (CONFLUENT, "volumes: ['./data:/var/lib/kafka/data/:z']", "", None),
        (CONFLUENT, "", "", Some(Warning)),
        (CONFLUENT, "volumes: ['data:/var/lib/kafka']", "", Some(Warning)),
        (CONFLUENT, "tmpfs: /var/lib/kafka/data", "", Some(Blocker)),
        (CONFLUENT, "volumes: ['data:/kafka']", "", Some(Blocker)),
        (CONFLUENT, "volumes: ['data:/kafka']", "KAFKA_LOG_DIRS: /kafka/a", None),
        (CONFLUENT, "volumes: ['data:/kafka']", "KAFKA_LOG_DIRS: /kafka/a,/kafka2", Some(Blocker)),
        ("apache/kafka:3.9.1", "volumes: ['data:/data']", "", Some(Warning)),
        ("apache/kafka:3.9.1", "volumes: ['data:/data']", "KAFKA_LOG_DIRS: /data", None),
        (BITNAMI, "", "", Some(Blocker)),
        (BITNAMI, "volumes: [{type: volume, source: data, target: /bitnami}]", "", None),
        (WURSTMEISTER, "volumes: ['data:/kafka']", "", Some(Blocker)),
        (WURSTMEISTER, "volumes: ['data:/kafka']", "KAFKA_LOG_DIRS: /kafka/a", None),
    ] {
        assert_eq!(
            severity("F08", &compose_nodes(image, fields, variables)),
            expected,
            "{image} {fields} {variables}"
        );
    }
}

#[test]
fn service_that_the_script_cannot_migrate_is_reported() {
    for (fields, variables, deployment, expected) in [
        ("", "KAFKA_INTER_BROKER_PROTOCOL_VERSION: 3.9", Deployment::Compose, None),
        ("", "KAFKA_INTER_BROKER_PROTOCOL_VERSION: 3.6", Deployment::Compose, Some(Blocker)),
        ("", "KAFKA_BROKER_RACK: ${RACK:-a}", Deployment::Compose, None),
        ("", "KAFKA_BROKER_RACK: ${RACK}", Deployment::Unknown, Some(Warning)),
        ("", "KAFKA_BROKER_RACK: $${RACK}", Deployment::Compose, None),
        ("", "KAFKA_OPTS: ${KAFKA_OPTS}", Deployment::Compose, None),
        ("", "KAFKA_OPTS:", Deployment::Compose, None),
        ("healthcheck: {test: 'zookeeper-shell zk ls /'}", "", Deployment::Compose, Some(Warning)),
        ("healthcheck: {test: 'nc -z kafka 9092'}", "", Deployment::Compose, None),
        ("network_mode: host", "", Deployment::Compose, None),
        ("network_mode: bridge", "", Deployment::Unknown, Some(Warning)),
        ("volumes: ['./config:/etc/kafka']", "", Deployment::Unknown, Some(Warning)),
    ] {
        let nodes = compose_nodes(CONFLUENT, fields, variables);
        assert_eq!(
            (Deployment::from_nodes(&nodes), severity("F09", &nodes)),
            (deployment, expected),
            "{fields} {variables}"
        );
    }
}

#[test]
fn one_controller_is_enough_only_for_one_broker() {
    let files = generate(&compose_nodes(CONFLUENT, "", ""));
    let mut nodes = files.migrating();
    assert_eq!(config::list(&files.voters), "3001@controller-3001:9094");
    assert_eq!(severity("Q03", &nodes), None);

    nodes.push(Properties::parse("second", b"broker.id=2"));
    assert_eq!(severity("Q03", &nodes), Some(Error));
}

#[test]
fn phases_publish_the_controllers() {
    let nodes = compose_nodes(CONFLUENT, "", "");
    let folder = tempfile::tempdir().unwrap();
    let project = write_folder(&nodes, folder.path());
    assert_eq!(
        project.address_rules(),
        "controller-3001:9094=127.0.0.1:9094,kafka:9092=127.0.0.1:19092,zk:2181=127.0.0.1:12181"
    );

    let last = project.phase_file(Stage::Finalize, folder.path()).unwrap().text;
    assert!(last.contains("127.0.0.1:9094:9094"), "{last}");
}

#[test]
fn final_file_keeps_volumes_and_references_without_zookeeper() {
    let volumes = "volumes: ['data:/var/lib/kafka/data', './keys:/etc/kafka/secrets']";
    let nodes = compose_nodes(CONFLUENT, volumes, "KAFKA_SSL_KEY_PASSWORD: ${PASSWORD:-a}");

    let text = final_file(&nodes);

    let services = &yaml_values(&text).unwrap()[0]["services"];
    assert!(!text.contains("zk") && text.contains("init: true"), "{text}");
    assert_eq!(services["app"]["depends_on"], json!(["kafka"]));
    assert_eq!(services["kafka"]["volumes"][0], "data:/var/lib/kafka/data");
    assert_eq!(services["kafka"]["environment"]["KAFKA_SSL_KEY_PASSWORD"], "${PASSWORD:-a}");
    assert_eq!(
        services["controller-3001"]["volumes"],
        json!(["controller-3001-data:/var/lib/kafka/data", "./keys:/etc/kafka/secrets"])
    );
}

#[test]
fn debezium_needs_the_name_of_the_listener_between_brokers() {
    for (variable, expected) in
        [("SECURITY_INTER_BROKER_PROTOCOL", Some(Blocker)), ("INTER_BROKER_LISTENER_NAME", None)]
    {
        assert_eq!(
            severity("F09", &compose_nodes(DEBEZIUM, "", &format!("KAFKA_{variable}: PLAINTEXT"))),
            expected
        );
    }
}

#[test]
fn zookeeper_stays_only_for_a_service_that_is_no_kafka_tool() {
    for (service, is_kept, expected) in [
        ("image: solr, environment: {ZK_HOST: 'zk:2181'}", true, Some(Warning)),
        ("image: clickhouse, depends_on: [zk]", true, Some(Warning)),
        ("image: clickhouse, depends_on: [zk, kafka], volumes: ['./a.xml:/a.xml']", true, Some(Warning)),
        ("image: sheepkiller/kafka-manager, environment: {ZK_HOSTS: 'zk:2181'}", false, Some(Warning)),
        (
            "image: hlebalbau/kafka-manager, environment: {ZK_HOSTS: 'zk:2181', BROKERS: 'kafka:9092'}",
            false,
            Some(Warning),
        ),
        ("image: ghcr.io/kafbat/kafka-ui, depends_on: [zk]", false, None),
        ("image: confluentinc/cp-kafka, command: 'kafka-topics --zookeeper zk:2181'", false, Some(Warning)),
    ] {
        let nodes = compose_nodes(CONFLUENT, "depends_on: [zk]", &format!("\n  other: {{{service}}}"));

        let document = &yaml_values(&final_file(&nodes)).unwrap()[0];

        assert_eq!(severity("F09", &nodes), expected, "{service}");
        assert_eq!(
            ["services", "volumes"].map(|part| document[part].get("zk").is_some()),
            [is_kept; 2],
            "{service}"
        );
        assert_eq!(document["services"]["kafka"]["depends_on"], json!(["controller-3001"]));
    }
}

#[test]
fn only_a_known_tool_loses_a_variable_and_only_its_own() {
    const OF_UI: &str = "KAFKA_CLUSTERS_10_ZOOKEEPER";
    for (image, variable, is_kept) in [
        ("provectuslabs/kafka-ui:v0.7.2", OF_UI, false),
        ("ghcr.io/kafbat/kafka-ui@sha256:0a", OF_UI, false),
        ("confluentinc/cp-kafka-connect", "CONNECT_ZOOKEEPER_CONNECT", false),
        ("confluentinc/cp-kafka-connect", "LEADER_LOCK", true),
        ("provectuslabs/kafka-ui", "KAFKA_CLUSTERS_LOCK_ZOOKEEPER", true),
        ("shop/kafka-ui", OF_UI, true),
        ("confluentinc/cp-kafka:7.9.2", "ZOOKEEPER_CONNECT", true),
        ("shop/kafka-billing:1", "LEADER_LOCK", true),
        ("shop/billing:confluent", "LEADER_LOCK", true),
        ("shop/cmake", "ZK_HOSTS", true),
        ("shop/zookeeper-locks", "LEADER_LOCK", true),
        ("shop/zookeeper", "LEADER_LOCK", true),
    ] {
        let variables = format!("BROKERS: 'kafka:9092', {variable}: 'zk:2181/locks'");
        let nodes = compose_nodes(
            CONFLUENT,
            "",
            &format!("\n  other: {{image: '{image}', environment: {{{variables}}}}}"),
        );

        let services = &yaml_values(&final_file(&nodes)).unwrap()[0]["services"];

        assert_eq!(services["other"]["environment"].get(variable).is_some(), is_kept, "{image} {variable}");
        assert_eq!(services.get("zk").is_some(), is_kept, "{image} {variable}");
        assert_eq!(severity("F09", &nodes), is_kept.then_some(Warning), "{image} {variable}");
    }
}

#[test]
fn variables_that_the_image_reads_are_no_unknown_settings() {
    let unknown = |variable| severity("B26", &compose_nodes(CONFLUENT, "", variable));

    assert_eq!(unknown("KAFKA_SSL_KEYSTORE_FILENAME: a.jks"), None);
    assert!(unknown("KAFKA_SSL_KEYSTORE_NAME: a.jks").is_some());
}

#[test]
fn switch_of_bitnami_stays_only_in_zookeeper_mode() {
    let files = generate(&compose_nodes(BITNAMI, "", "KAFKA_ENABLE_KRAFT: 'no'"));
    for (stage, is_kept) in [(Stage::Migrate, true), (Stage::Controllers, false), (Stage::Kraft, false)] {
        assert_eq!(variables(&files, stage).contains_key("KAFKA_ENABLE_KRAFT"), is_kept);
    }
}

#[test]
fn only_the_value_of_the_image_counts_as_its_default() {
    let nodes = compose_nodes(BITNAMI, "", "");
    assert!(is_image_default(&nodes[0], "log.dirs", "/bitnami/kafka/data"));
    assert!(!is_image_default(&nodes[0], "log.dirs", "/data"));
}

#[test]
fn only_the_image_of_confluent_server_gets_its_setting_and_its_warning() {
    const LINK_METADATA: &str = "KAFKA_CONFLUENT_CLUSTER_LINK_METADATA_TOPIC_ENABLE";
    for (image, is_server) in [("confluentinc/cp-server:7.9.2", true), (CONFLUENT, false)] {
        let nodes = compose_nodes(image, "", "");

        for stage in [Stage::Controllers, Stage::Migrate] {
            assert_eq!(variables(&generate(&nodes), stage).contains_key(LINK_METADATA), is_server, "{image}");
        }
        assert_eq!(severity("V12", &nodes).is_some(), is_server, "{image}");
    }
}

#[test]
fn tool_that_names_zookeeper_gets_an_edit_and_an_error_only_if_it_knows_no_broker() {
    const ZOOKEEPER: &str = "SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL: 'zk:2181'";
    const BROKERS: &str = "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'kafka:9092'";
    for (variables, expected) in
        [(ZOOKEEPER, Some(Error)), (&format!("{ZOOKEEPER}, {BROKERS}"), None), (BROKERS, None)]
    {
        let registry =
            format!("\n  sr: {{image: confluentinc/cp-schema-registry, environment: {{{variables}}}}}");
        let nodes = compose_nodes(CONFLUENT, "", &registry);

        let edit = "# - remove SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL from service sr";
        assert_eq!(severity("F09", &nodes), expected, "{variables}");
        assert_eq!(final_file(&nodes).contains(edit), expected.is_some(), "{variables}");
    }
}

#[test]
fn proposed_controller_avoids_the_port_of_jmx() {
    for (variable, port) in
        [("", 9094), ("JMX_PORT: 9094", 9095), ("KAFKA_OPTS: -javaagent:/a.jar=9094:/a", 9095)]
    {
        assert_eq!(generate(&compose_nodes(CONFLUENT, "", variable)).voters[0].port, port, "{variable}");
    }
}

#[test]
fn controller_with_the_certificate_of_its_broker_fails_only_where_host_names_are_verified() {
    for (algorithm, expected) in [("https", Some(Error)), ("''", None)] {
        let variables = format!(
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:SSL\n      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT\n      \
            KAFKA_SSL_KEYSTORE_LOCATION: /keys/broker.jks\n      KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: {algorithm}"
        );
        let (settings, sources) = (Settings::default(), compose_nodes(CONFLUENT, "", &variables));
        let facts = Facts {
            sources: &sources,
            properties: &generate(&sources).migrating(),
            ..Facts::new(&settings, 0)
        };

        let verdict = Verdict::of_checks(&facts, checks::all().filter(|check| check.id == "F09"));
        assert_eq!(verdict.findings.iter().map(checks::Finding::severity).max(), expected);
    }
}
