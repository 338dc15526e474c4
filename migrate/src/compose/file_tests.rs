//! Files of the phases and final files of projects with env files, references, anchors and `extends`.

use std::fs;

use kr_kafka::properties::Properties;
use kr_text::document::yaml_values;
use kr_text::env_file::Variables;
use kr_text::file::ReadError;
use kr_text::settings_file::{Service, SettingsFile};
use serde_json::json;
use tempfile::TempDir;

use super::tests::write_folder;
use super::{ComposeProject, EditedFile, READ_FILE, original_text, phase_file_path};
use crate::config::Stage;

const HEAD: &str = "services:
  zk: {image: zookeeper}
  kafka:
    image: confluentinc/cp-kafka:7.9.2
";
const ENVIRONMENT: &str = "    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zk:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
";
const ENV_FILE: &str =
    "KAFKA_BROKER_ID=1\nKAFKA_ZOOKEEPER_CONNECT=zk:2181\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092\n";

/// Directory with `compose.yml`, other files, and the folder of a migration.
struct Prepared {
    directory: TempDir,
    project: ComposeProject,
}

fn read(compose: &str, others: &[(&str, &str)]) -> Result<(TempDir, Vec<Properties>), ReadError> {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in others.iter().chain(&[("compose.yml", compose)]) {
        fs::write(directory.path().join(name), text).unwrap();
    }
    let file = SettingsFile::read_with_services(&directory.path().join("compose.yml"), &Variables::new())?;
    Ok((directory, Properties::nodes_in(file)?))
}

impl Prepared {
    fn new(compose: &str, others: &[(&str, &str)]) -> Self {
        let (directory, nodes) = read(compose, others).unwrap();
        Self { project: write_folder(&nodes, &directory.path().join("m")), directory }
    }

    /// Returns the file of a phase, which must need no edit by hand.
    fn phase_text(&self, stage: Stage) -> String {
        let file = self.project.phase_file(stage, &self.directory.path().join("m")).unwrap();
        assert!(file.manual_edits.is_empty(), "{}", file.text);
        file.text
    }

    fn phase_service(&self, stage: Stage, name: &str) -> Option<Service> {
        let services = self.project.document.services_with_text(&self.phase_text(stage)).unwrap();
        services.into_iter().find(|service| service.name == name)
    }

    /// Returns the original of the operator's file with this text; `None` for a conflict.
    fn original_of(&self, text: &str) -> Option<String> {
        let folder = self.directory.path().join("m");
        for stage in Stage::ALL {
            fs::write(folder.join(phase_file_path(stage)), self.phase_text(stage)).unwrap();
        }
        let services = self.project.document.services_with_text(text).unwrap();
        original_text(&services[0].document, &folder).ok().map(Option::unwrap)
    }

    fn final_file(&self) -> EditedFile {
        self.project.final_file(&self.directory.path().join("m")).unwrap()
    }

    /// Returns a service of the final file, which must need no edit by hand.
    fn final_service(&self, name: &str) -> Service {
        let EditedFile { text, manual_edits, .. } = self.final_file();
        assert!(manual_edits.is_empty(), "{text}");
        let services = self.project.document.services_with_text(&text).unwrap();
        services.into_iter().find(|service| service.name == name).unwrap()
    }
}

#[test]
fn each_phase_has_its_nodes_and_a_rollback_the_original() {
    let compose = format!("{HEAD}    env_file: k.env\n    environment: {{KAFKA_OPTS: '$${{A}}'}}\n");
    let prepared = Prepared::new(&compose, &[("k.env", ENV_FILE)]);
    let has =
        |stage, service, name| Some(prepared.phase_service(stage, service)?.variables.contains_key(name));

    let flag = "KAFKA_ZOOKEEPER_METADATA_MIGRATION_ENABLE";
    assert_eq!(
        Stage::ALL.map(|stage| has(stage, "kafka", flag).unwrap()),
        [false, true, false, false, false]
    );
    assert_eq!(
        Stage::ALL.map(|stage| has(stage, "controller-3001", flag)),
        [Some(true), Some(true), Some(true), Some(false), None]
    );
    assert_eq!(has(Stage::Kraft, "kafka", "KAFKA_ZOOKEEPER_CONNECT"), Some(false));
    assert!(prepared.phase_service(Stage::Finalize, "zk").is_some());
    assert_eq!(prepared.phase_text(Stage::Rollback), compose);
}

#[test]
fn phase_takes_an_edit_of_an_env_file() {
    let prepared = Prepared::new(&format!("{HEAD}{ENVIRONMENT}"), &[]);
    let path = prepared.directory.path().join("m/C-brokers/broker-1.env");
    fs::write(&path, kr_text::file::read(&path).unwrap() + "ADDED='a$b'\n").unwrap();

    assert_eq!(prepared.phase_service(Stage::Migrate, "kafka").unwrap().variables["ADDED"], "a$b");
}

#[test]
fn edit_during_the_migration_reaches_the_original_unless_it_concerns_a_controller_or_variables() {
    let compose = format!("{HEAD}{ENVIRONMENT}  shop:\n    image: shop:1\n");
    let prepared = Prepared::new(&compose, &[]);
    let edits: [fn(&str) -> String; 4] = [
        str::to_owned,
        |text| format!("# mine\n{text}"),
        |text| text.replace("shop:1", "shop:2").replace("  kafka:\n", "  kafka:\n    restart: always\n"),
        |text| text.replace("services:\n", "services:\n  cache: {image: cache}\n"),
    ];

    for stage in [Stage::Controllers, Stage::Migrate, Stage::Kraft, Stage::Finalize] {
        let text = prepared.phase_text(stage);
        for edit in edits {
            assert_eq!(prepared.original_of(&edit(&text)), Some(edit(&compose)), "{text}");
        }
        for line in ["  controller-3001:\n", "\nvolumes:"] {
            let edited = text.replace(line, &line.replacen('\n', "\n    mem_limit: 1g\n", 1));
            assert_eq!(prepared.original_of(&edited), None, "{edited}");
        }
        let with_heap =
            text.replacen("    environment:\n", "    environment:\n      KAFKA_HEAP_OPTS: -Xmx4g\n", 1);
        assert_eq!(prepared.original_of(&with_heap), None);
    }
}

#[test]
fn second_edit_is_compared_with_the_file_that_was_last_read() {
    let compose = format!("volumes:\n  own:\n{HEAD}{ENVIRONMENT}  shop:\n    image: shop:1\n");
    let first = |text: &str| text.replace("  kafka:\n", "  kafka:\n    restart: always\n");
    let second = |text: &str| text.replace("shop:1", "shop:2").replace("\nservices:", "\n  more:\nservices:");
    let installed = Prepared::new(&compose, &[]).phase_text(Stage::Kraft);

    // The new files also give the controller the field of the first edit.
    let prepared = Prepared::new(&first(&compose), &[]);
    fs::write(prepared.directory.path().join("m").join(READ_FILE), first(&installed)).unwrap();
    assert_eq!(prepared.original_of(&second(&first(&installed))), Some(second(&first(&compose))));
}

#[test]
fn variable_of_dot_env_is_removed_without_copying_the_others() {
    let dot_env = format!("{ENV_FILE}KAFKA_SSL_KEY_PASSWORD=hidden\n");
    let prepared = Prepared::new(&format!("{HEAD}    env_file: .env\n"), &[(".env", &dot_env)]);

    for text in [prepared.phase_text(Stage::Finalize), prepared.final_file().text] {
        assert!(text.contains("${KAFKA_SSL_KEY_PASSWORD}"), "{text}");
        assert!(!text.contains("ZOOKEEPER") && !text.contains("hidden"), "{text}");
    }
    assert_eq!(prepared.final_service("kafka").variables["KAFKA_SSL_KEY_PASSWORD"], "hidden");
}

#[test]
fn secrets_of_env_files_stay_out_of_the_final_file() {
    let secrets = r#"KAFKA_SSL_KEY_PASSWORD=hidden
KAFKA_LISTENER_NAME_IN_PLAIN_SASL_JAAS_CONFIG='org.apache.kafka.common.security.plain.PlainLoginModule required \
  username="admin" password="hidden" user_admin="hidden";'
"#;
    let sasl = "      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: IN:SASL_PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: IN
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
    env_file: k.env
";
    let prepared = Prepared::new(
        &format!("{HEAD}{}{sasl}", ENVIRONMENT.replace("PLAINTEXT", "IN")),
        &[("k.env", secrets)],
    );

    assert!(!prepared.final_file().text.contains("hidden"));
    for name in ["kafka", "controller-3001"] {
        let service = prepared.final_service(name);
        assert_eq!(service.written["env_file"][0], "k.env");
        assert!(
            service.variables["KAFKA_LISTENER_NAME_CONTROLLER_PLAIN_SASL_JAAS_CONFIG"].contains("hidden")
        );
    }
}

#[test]
fn final_file_keeps_every_line_that_the_migration_does_not_change() {
    let compose = format!(
        "# Caf\u{e9}\n{HEAD}{ENVIRONMENT}      KAFKA_LOG_RETENTION_MS: 10_000 # short

  # The shop
  app:
    environment: {{DEBUG: True, V: 1.10}}
    volumes: [{{type: tmpfs, target: /t, tmpfs: {{mode: 01777}}}}]
    command: |
      run"
    );
    for compose in [compose.clone() + "\n", compose.replace('\n', "\r\n") + "\r\n"] {
        let prepared = Prepared::new(&compose, &[]);

        let text = prepared.final_file().text;

        let mut new_lines = text.split_inclusive('\n');
        let mut kept =
            compose.split_inclusive('\n').filter(|line| !line.contains("zk") && !line.contains("BROKER_ID"));
        assert!(kept.all(|line| new_lines.any(|new| new == line)), "{text}");
        assert_eq!(prepared.final_service("controller-3001").variables["KAFKA_LOG_RETENTION_MS"], "10000");
    }
}

#[test]
fn final_file_edits_each_layout_of_a_broker() {
    let anchored = format!("x-env: &env\n{}", ENVIRONMENT.replace("    environment:\n", ""));
    let list: String = ENV_FILE.lines().map(|line| format!("    - {line}\n")).collect();
    let base =
        format!("services:\n  base:\n    depends_on: {{zk: {{condition: service_started}}}}\n{ENVIRONMENT}");
    for (before, fields) in [
        (String::new(), format!("    environment:\n{list}    depends_on:\n    - zk\n")),
        (
            String::new(),
            format!("    environment: {}\n    links: [zk]\n", json!(Vec::from_iter(ENV_FILE.lines()))),
        ),
        (String::new(), "    env_file: k.env\n    environment:\n".to_owned()),
        (String::new(), "    extends: {file: base.yml, service: base}\n".to_owned()),
        (anchored.clone(), "    environment: *env\n".to_owned()),
        (anchored, "    environment:\n      <<: *env\n".to_owned()),
        (format!("x-kafka: &kafka\n    depends_on: [zk]\n{ENVIRONMENT}"), "    <<: *kafka\n".to_owned()),
    ] {
        let prepared =
            Prepared::new(&format!("{before}{HEAD}{fields}"), &[("k.env", ENV_FILE), ("base.yml", &base)]);

        let broker = prepared.final_service("kafka");

        assert_eq!(broker.variables["KAFKA_NODE_ID"], "1", "{fields}");
        assert!(!broker.variables.contains_key("KAFKA_ZOOKEEPER_CONNECT"), "{fields}");
        assert_eq!(
            crate::deployment::service::names(&broker.fields["depends_on"]),
            ["controller-3001"],
            "{fields}"
        );
    }
}

#[test]
fn anchor_in_the_service_of_zookeeper_moves_to_its_next_user() {
    let head = HEAD.replace("{image: zookeeper}", "{image: zookeeper, logging: &log {driver: local}}");
    let prepared =
        Prepared::new(&format!("{head}{ENVIRONMENT}    logging: *log\n  app: {{logging: *log}}\n"), &[]);

    assert_eq!(prepared.final_service("app").fields["logging"]["driver"], "local");
    assert!(!prepared.final_file().text.contains("zk"));
}

#[test]
fn other_service_that_inherits_from_a_broker_is_named() {
    let tool = "  tool: {extends: kafka, environment: {KAFKA_ZOOKEEPER_CONNECT: ignored}}\n";
    let edits = Prepared::new(&format!("{HEAD}{ENVIRONMENT}{tool}"), &[]).final_file().manual_edits;
    assert!(matches!(&edits[..], [edit] if edit.starts_with("service tool")), "{edits:?}");
}

#[test]
fn parts_that_only_compose_can_merge_are_refused() {
    let chain = |levels| {
        (0..levels).map(|level| format!("  s{level}: {{extends: s{}}}\n", level + 1)).collect::<String>()
            + &format!("  s{levels}: {{}}\n")
    };
    for (rest, expected) in [
        ("---\nservices: {}\n".to_owned(), Some("line 10: a second YAML document")),
        ("---\n# nothing\n".to_owned(), None),
        ("  b: {extends: zk, environment: {A: !reset null}}\n".to_owned(), Some("line 9: a tag inside")),
        ("  b: {extends: zk, ports: !reset [], environment: !override {A: 1}}\n".to_owned(), None),
        (chain(17), Some("limited to 16 levels")),
        (chain(16), None),
    ] {
        let error =
            read(&format!("{HEAD}{ENVIRONMENT}{rest}"), &[]).err().map(|error| error.source.to_string());
        assert_eq!(error.is_some(), expected.is_some(), "{error:?}");
        assert!(error.as_ref().zip(expected).is_none_or(|(error, part)| error.contains(part)), "{error:?}");
    }
}

#[test]
fn every_file_that_compose_would_merge_is_noticed() {
    for (ending, other, is_noticed) in [
        ("", ("compose.override.yml", "services: {search: {}}"), true),
        ("", ("docker-compose.override.yaml", "services: {kafka: {}}"), true),
        ("", ("compose.prod.yml", "services: {kafka: {}}"), false),
        ("", (".env", "COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=./compose.yml,more.yml"), true),
        ("", (".env", "COMPOSE_FILE=compose.yml"), false),
        ("", (".env", "COMPOSE_FILE=other.yml"), false),
        ("include: [more.yml]", ("more.yml", ""), true),
        ("include: [{path: [more.yml]}]", ("more.yml", ""), true),
        ("include: []", ("more.yml", ""), false),
    ] {
        let (_, nodes) = read(&format!("{HEAD}{ENVIRONMENT}{ending}"), &[other]).unwrap();
        assert_eq!(nodes[0].service().unwrap().unmerged_file.is_some(), is_noticed, "{ending} {other:?}");
    }
}

#[test]
fn work_for_the_final_file_grows_linearly() {
    let [small, large] = [10, 100].map(|count| {
        let users: String =
            (0..count).map(|id| format!("  app-{id}:\n    depends_on: [zk, kafka]\n")).collect();
        let prepared = Prepared::new(&format!("{HEAD}{ENVIRONMENT}{users}"), &[]);
        allocation_counter::measure(|| assert!(!prepared.final_file().text.contains("zk"))).count_total
    });
    assert!(large < 15 * small, "{small} and {large} allocations");
}

#[test]
fn tool_loses_its_variable_for_zookeeper_only_if_it_names_the_brokers() {
    let prepared = |fields: &str| {
        Prepared::new(
            &format!("{HEAD}{ENVIRONMENT}  ui:\n    image: provectuslabs/kafka-ui\n    {fields}\n"),
            &[],
        )
    };

    for fields in [
        "environment: {BROKERS: 'kafka:9092', KAFKA_CLUSTERS_0_ZOOKEEPER: 'zk:2181'}",
        "environment: ['KAFKA_CLUSTERS_0_ZOOKEEPER=zk:2181/kafka', 'BROKERS=PLAINTEXT://kafka:9092']",
    ] {
        assert_eq!(Vec::from_iter(prepared(fields).final_service("ui").variables.into_keys()), ["BROKERS"]);
    }
    for fields in [
        "environment: {KAFKA_CLUSTERS_0_ZOOKEEPER: 'zk:2181'}",
        "environment: {BROKERS: 'elsewhere:9092', KAFKA_CLUSTERS_0_ZOOKEEPER: 'zk:2181'}",
        "environment: {BROKERS: 'kafka:9092', KAFKA_CLUSTERS_0_ZOOKEEPER: '-Xmx1g -Dzk=zk:2181'}",
        "environment: {BROKERS: 'kafka:9092', KAFKA_CLUSTERS_0_ZOOKEEPER: 'zk:2181'}\n    command: wait-for zk:2181",
    ] {
        let EditedFile { text, manual_edits, .. } = prepared(fields).final_file();
        assert!(manual_edits.len() == 1 && text.contains("zk:2181"), "{text}");
    }
}

#[test]
fn tool_without_support_for_kraft_must_be_removed_even_if_it_names_the_brokers() {
    let manager = "  manager:\n    image: sheepkiller/kafka-manager\n    \
        environment: {ZK_HOSTS: 'zk:2181', KAFKA_BROKERS: 'kafka:9092'}\n";

    let file = Prepared::new(&format!("{HEAD}{ENVIRONMENT}{manager}"), &[]).final_file();

    assert_eq!(file.manual_edits, ["remove service manager, which does not work with KRaft"]);
}

#[test]
fn zookeeper_that_the_brokers_reach_through_the_host_stays_only_for_its_users() {
    let broker = ENVIRONMENT.replace("zk:2181", "host.docker.internal:2181");
    for (fields, is_kept) in [("environment: {LOCK: 'zk:2181'}", true), ("init: true", false)] {
        let compose = format!("{HEAD}{broker}  app: {{image: shop/billing-zookeeper, {fields}}}\n");

        let text = Prepared::new(&compose, &[]).final_file().text;

        let services = &yaml_values(&text).unwrap()[0]["services"];
        assert_eq!((services.get("app").is_some(), services.get("zk").is_some()), (true, is_kept), "{text}");
    }
}
