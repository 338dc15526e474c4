//! Env files and Compose files, read from a directory.

use kr_text::env_file;

use super::*;

fn open(files: &[(&str, &[u8])], shell: &[(&str, &str)]) -> Result<Vec<Properties>, String> {
    let directory = tempfile::tempdir().expect("a temporary directory");
    for (name, bytes) in files {
        std::fs::write(directory.path().join(name), bytes).expect("it is writable");
    }
    let shell = shell.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
    SettingsFile::read_with_services(&directory.path().join(files[0].0), &shell)
        .and_then(Properties::nodes_in)
        .map_err(|error| error.source.to_string())
}

fn settings(node: &Properties) -> Vec<String> {
    node.entries().map(|(key, value)| format!("{key}={value}")).collect()
}

#[test]
fn env_file_has_the_same_settings_in_every_encoding() {
    let text = "# broker\r\nexport KAFKA_BROKER_ID=1\r\nKAFKA_HEAP_OPTS=-Xmx1G\r\nTZ=UTC\r\n\
        KAFKA_ADVERTISED_LISTENERS=\"IN_1://b1:9092\" # inside\r\n\
        KAFKA_LISTENER_NAME_IN__1_SCRAM___SHA___512_SASL_JAAS_CONFIG=M required a=\"b\";\r\n";
    let marked = format!("\u{feff}{text}");
    let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [text.as_bytes(), marked.as_bytes(), &utf16] {
        let nodes = open(&[("broker.env", bytes)], &[]).expect("one node");
        let expected = [
            "advertised.listeners=IN_1://b1:9092",
            "listeners=IN_1://0.0.0.0:9092",
            "broker.id=1",
            "listener.name.in_1.scram-sha-512.sasl.jaas.config=M required a=\"b\";",
        ];
        assert_eq!(settings(&nodes[0]), expected);
    }
}

#[test]
fn variables_of_bitnami_keep_their_prefix_in_a_new_env_file() {
    let text = b"KAFKA_BROKER_ID=1\nKAFKA_CFG_ZOOKEEPER_CONNECT=zk:2181\nKAFKA_CLIENT_USERS=app\n";
    let mut node = open(&[("b", text)], &[]).expect("one node").remove(0);
    assert_eq!(settings(&node), ["broker.id=1", "zookeeper.connect=zk:2181"]);
    node.remove("broker.id");
    node.set("node.id", "1", None);
    let expected = "KAFKA_CFG_NODE_ID=1\nKAFKA_CFG_ZOOKEEPER_CONNECT=zk:2181\nKAFKA_CLIENT_USERS=app\n";
    assert_eq!(node.env_file().as_deref(), Some(expected));
}

#[test]
fn each_kafka_service_of_a_compose_file_is_a_node() {
    let compose = b"
x-shared: &shared
  KAFKA_ZOOKEEPER_CONNECT: ${ZK:-zk:2181}
  KAFKA_INTER_BROKER_PROTOCOL_VERSION: 3.10
services:
  b1:
    environment:
      <<: *shared
      KAFKA_BROKER_ID: 1
      KAFKA_BROKER_RACK: ${RACK}
  b2:
    env_file: [shared.env, {path: absent.env, required: false}]
    environment:
      - KAFKA_BROKER_ID=${ID}
      - KAFKA_SSL_KEY_PASSWORD=$${file:/s:key}
  b3:
    extends: b1
    environment: [KAFKA_BROKER_ID=3, KAFKA_BROKER_RACK]
  setup:
    environment: {KAFKA_ZOOKEEPER_CONNECT: ignored}
  ui:
    environment: {KAFKA_CLUSTERS_0_NAME: local}
";
    let shared = b"KAFKA_ZOOKEEPER_CONNECT=other:2181 # old\nKAFKA_BROKER_ID=9\n";
    let files = [("compose.yaml", &compose[..]), ("shared.env", shared), (".env", b"ID=2\nZK=unused\n")];
    let nodes = open(&files, &[("ZK", "")]).expect("three nodes");
    let names: Vec<&str> = nodes.iter().filter_map(|node| node.name.rsplit('/').next()).collect();
    assert_eq!(names, ["compose.yaml#b1", "compose.yaml#b2", "compose.yaml#b3"]);
    let first = [
        "broker.id=1",
        "broker.rack=${RACK}",
        "inter.broker.protocol.version=3.1",
        "zookeeper.connect=zk:2181",
    ];
    assert_eq!(settings(&nodes[0]), first);
    let second = ["broker.id=2", "ssl.key.password=${file:/s:key}", "zookeeper.connect=other:2181"];
    assert_eq!(settings(&nodes[1]), second);
    assert_eq!((nodes[2].node_id(), nodes[2].get("zookeeper.connect")), (Some(3), Some("zk:2181")));
    assert!(nodes[0].is_unresolved("broker.rack") && nodes[2].get("broker.rack").is_none());
    assert!(nodes[1].env_file().is_some_and(|text| text.contains("PASSWORD='${file:/s:key}'\n")));
}

#[test]
fn unusable_compose_file_is_an_error() {
    for (text, why) in [
        ("kind: StatefulSet\n", "not a Compose file"),
        ("services:\n  web: {image: nginx}\n", "no service has KAFKA_ZOOKEEPER_CONNECT"),
        ("services:\n  a: {extends: a}\n", "extends itself"),
        ("services:\n  a: {env_file: absent.env}\n", "No such file"),
    ] {
        let error = open(&[("x.yml", text.as_bytes())], &[]).expect_err(text);
        assert!(error.contains(why), "{error}");
    }
}

#[test]
fn variable_has_the_syntax_of_a_properties_file() {
    for (variable, value) in [
        ("M required \\\n  a=\"b\" \\\r\nc=\"d\";\n", "M required a=\"b\" c=\"d\";"),
        ("M required\na=\"b\";", "M required"),
        (r"RULE:^CN=(.*)\\.example$/$1/", r"RULE:^CN=(.*)\.example$/$1/"),
        (r"first\nsecond", "first\nsecond"),
    ] {
        // A value with a line break comes from a Compose file or from quotes, so its env file may have quotes.
        let variables = [("KAFKA_A_B".to_owned(), variable.to_owned())].into();
        let node = Container::settings("n".to_owned(), variables, None, true);
        assert_eq!(node.get("a.b"), Some(value));
        assert_eq!(Properties::parse("n", &node.text()).get("a.b"), Some(value));
        let written = env_file::parse(&node.env_file().expect("it is a container"));
        assert_eq!(Properties::of_variables("n", written).get("a.b"), Some(value));
    }
}

const BITNAMI: &str = "bitnami/kafka:3.9";
const CONFLUENT: &str = "confluentinc/cp-kafka:7.9.2";
const DEBEZIUM: &str = "debezium/kafka:3.1";

/// Reads a service with variables that are separated by spaces, and the variable for ZooKeeper of every image.
fn service(image: &str, variables: &str) -> Properties {
    let prefix = match image {
        BITNAMI => "KAFKA_CFG_",
        DEBEZIUM => "",
        _ => "KAFKA_",
    };
    let variables: Vec<String> =
        format!("{prefix}ZOOKEEPER_CONNECT=zk {variables}").split_whitespace().map(str::to_owned).collect();
    let text = format!("services:\n  kafka:\n    image: {image}\n    environment: {variables:?}\n");
    open(&[("compose.yml", text.as_bytes())], &[]).expect("one node").remove(0)
}

fn written_variables(node: &Properties) -> Variables {
    env_file::parse(&node.env_file().expect("it is a container"))
}

#[test]
fn variables_mean_the_same_in_a_service_an_env_file_and_the_environment() {
    const ADVERTISED: &str = "ADVERTISED_LISTENERS=PLAINTEXT://a:1";
    for (image, variables, key, value) in [
        (BITNAMI, "KAFKA_CFG_NUM_PARTITIONS=3 KAFKA_NUM_PARTITIONS=6", "num.partitions", Some("6")),
        (BITNAMI, "KAFKA_COMPRESSION_TYPE=gzip", "compression.type", None),
        (BITNAMI, "KAFKA_CFG_MESSAGE_MAX_BYTES=1 KAFKA_MAX_MESSAGE_BYTES=2", "message.max.bytes", Some("2")),
        (BITNAMI, "KAFKA_LOGS_DIRS=/a KAFKA_LOG_DIRS=/b", "log.dirs", Some("/b")),
        (BITNAMI, "KAFKA_CFG_A__B___C=1", "a..b...c", Some("1")),
        (BITNAMI, &format!("KAFKA_CFG_{ADVERTISED}"), "listeners", Some("PLAINTEXT://0.0.0.0:9092")),
        (DEBEZIUM, &format!("KAFKA_{ADVERTISED}"), "listeners", Some("PLAINTEXT://0.0.0.0:9092")),
        (DEBEZIUM, "PORT=2", "listeners", Some("PLAINTEXT://0.0.0.0:2")),
        (DEBEZIUM, "KAFKA_BROKER_ID=7 BROKER_ID=2 NODE_ID=3", "broker.id", Some("3")),
        (DEBEZIUM, "KAFKA_A__B=1", "a..b", Some("1")),
        (CONFLUENT, &format!("KAFKA_{ADVERTISED}"), "listeners", Some("PLAINTEXT://0.0.0.0:1")),
        (CONFLUENT, "KAFKA_A__B___C=1 ALLOW_PLAINTEXT_LISTENER=yes", "a_b-c", Some("1")),
    ] {
        let node = service(image, variables);
        let given = node.variables().expect("it is a container").clone();
        let text = node.env_file().expect("it is a container");

        assert_eq!(node.get(key), value, "{variables}");
        assert_eq!(written_variables(&node), given);
        assert_eq!(
            settings(&open(&[("n.env", text.as_bytes())], &[]).expect("one node")[0]),
            settings(&node)
        );
        assert_eq!(settings(&Properties::of_variables("n", given)), settings(&node));
    }
}

#[test]
fn env_file_names_an_image_that_its_variables_do_not_show() {
    let older_names = "KAFKA_ZOOKEEPER_CONNECT=zk KAFKA_LOG_RETENTION_MS=1";
    for (image, variables) in [(BITNAMI, older_names), (CONFLUENT, "KAFKA_CFG_LOG_RETENTION_MS=1")] {
        let text = service(image, variables).env_file().expect("it is a container");
        let node = open(&[("n.env", text.as_bytes())], &[]).expect("one node").remove(0);
        assert_eq!(settings(&node), ["zookeeper.connect=zk"], "{text}");
    }
}

#[test]
fn change_replaces_every_variable_of_its_setting() {
    let mut node = service(BITNAMI, "KAFKA_CFG_LOG_DIRS=/a KAFKA_LOGS_DIRS=/b KAFKA_ZOOKEEPER_CONNECT=other");
    node.set("log.dirs", "/c", None);
    node.remove("zookeeper.connect");
    assert_eq!(written_variables(&node), env_file::parse("KAFKA_LOGS_DIRS=/c"));

    let mut node = service(DEBEZIUM, "NODE_ID=2 KAFKA_ZOOKEEPER_CONNECT=zk");
    node.remove("zookeeper.connect");
    node.remove("broker.id");
    node.set("node.id", "2", None);
    node.set("process.roles", "broker", None);
    node.set_cluster_id("id");
    assert_eq!(written_variables(&node), env_file::parse("CLUSTER_ID=id\nNODE_ID=2\nNODE_ROLE=broker"));
}

#[test]
fn derived_listeners_keep_their_ports_if_the_advertised_ones_change() {
    let mut node = service(CONFLUENT, "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:1");
    node.set("advertised.listeners", "PLAINTEXT://a:2", None);
    assert_eq!(written_variables(&node)["KAFKA_LISTENERS"], "PLAINTEXT://0.0.0.0:1");
}

#[test]
fn only_images_with_escapes_can_set_a_key_with_a_hyphen() {
    let key = login_key("IN", "SCRAM-SHA-256");
    assert_eq!(
        [CONFLUENT, BITNAMI, DEBEZIUM].map(|image| service(image, "").can_set(&key)),
        [true, false, false]
    );
    assert!(service(BITNAMI, "").can_set(&login_key("SASL_SSL", "PLAIN")));
}
