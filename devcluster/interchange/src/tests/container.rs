//! Tests of the configuration of a container. No cluster is started.

use std::fs;

use kr_devcluster::{SecureMode, Spec};
use kr_text::message::Message;
use tempfile::TempDir;

use crate::{Container, ContainerCluster, InterchangeError, StorageFormat, jaas_file};

const KRAFT: &str = "
    KAFKA_PROCESS_ROLES=broker,controller
    KAFKA_NODE_ID=7
    KAFKA_CONTROLLER_QUORUM_VOTERS=7@kafka:9093
    KAFKA_CONTROLLER_LISTENER_NAMES=QUORUM
    KAFKA_LISTENERS=QUORUM://:9093,OUTER://:9092,INNER://kafka:29092,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=QUORUM:PLAINTEXT,OUTER:PLAINTEXT,INNER:PLAINTEXT";

/// Plans a cluster in a directory that is the root of the container. Later lines override earlier ones.
fn plan_in(dir: &TempDir, variables: &str, options: Spec) -> Result<ContainerCluster, String> {
    let pairs = variables.lines().filter_map(|line| line.trim().split_once('='));
    let variables = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let files: Vec<_> =
        Some(dir.path().join("server.properties")).into_iter().filter(|file| file.exists()).collect();
    let root = dir.path().join("data");
    let planned = Container::read(&files, variables, dir.path()).and_then(|mut container| {
        container.open_data_directory(&root, true)?;
        container.plan(options, &root)
    });
    planned.map_err(|error| match &error {
        InterchangeError::PartOfCluster { service, .. } => format!("{error}\n{service}"),
        _ => error.to_string(),
    })
}

fn plan(variables: &str, options: Spec) -> Result<Spec, String> {
    plan_in(&TempDir::new().unwrap(), variables, options).map(|cluster| cluster.spec)
}

fn printed(messages: &[Message]) -> String {
    Vec::from_iter(messages.iter().map(Message::to_string)).join("\n")
}

fn notes(variables: &str) -> String {
    printed(&plan_in(&TempDir::new().unwrap(), variables, dev()).unwrap().notes)
}

fn write(dir: &TempDir, path: &str, content: &str) {
    let path = dir.path().join(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
}

fn dev() -> Spec {
    Spec::named("dev")
}

#[test]
fn without_variables_one_broker_serves_localhost_on_every_address() {
    let spec = plan("", dev()).unwrap();
    assert_eq!((spec.nodes, spec.port, spec.listen), (Some(1), Some(9092), Some([0, 0, 0, 0].into())));
    assert_eq!(spec.properties["advertised.listeners"], "PLAINTEXT://localhost:9092");
}

#[test]
fn ids_ports_and_rack_come_from_the_variables() {
    let spec = plan(&format!("{KRAFT}\nCLUSTER_ID=abc\nKAFKA_BROKER_RACK=a"), dev()).unwrap();
    assert_eq!(
        (&spec.node_ids[..], spec.copy_of.as_deref(), &spec.racks[..]),
        (&[7][..], Some("abc"), &["a".to_owned()][..])
    );
    assert_eq!((spec.port, spec.controller_port), (Some(9092), Some(9093)));
    assert_eq!(kr_devcluster::check(&spec), Ok(()));
    assert_eq!(plan(KRAFT, Spec { nodes: Some(3), ..dev() }).unwrap().node_ids, [7, 8, 9]);
}

#[test]
fn options_override_variables_which_override_files() {
    let dir = TempDir::new().unwrap();
    fs::write(
        dir.path().join("server.properties"),
        "node.id=3\r\nnum.partitions=2\r\nfetch.max.bytes=2000\r\n",
    )
    .unwrap();
    let options = Spec { properties: [("log.retention.ms".to_owned(), "5".to_owned())].into(), ..dev() };
    let spec = plan_in(&dir, "KAFKA_NUM_PARTITIONS=4\nKAFKA_LOG_RETENTION_MS=9", options).unwrap().spec;
    let values =
        ["fetch.max.bytes", "num.partitions", "log.retention.ms"].map(|key| spec.properties[key].as_str());
    assert_eq!((values, &spec.node_ids[..]), (["2000", "4", "5"], &[3][..]));
}

#[test]
fn what_cannot_work_is_refused() {
    let three = || Spec { nodes: Some(3), ..dev() };
    for (variable, options, expected) in [
        ("KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:1,2@b:1", dev(), "names 2 controllers"),
        ("KAFKA_PROCESS_ROLES=broker", dev(), "only broker"),
        ("KAFKA_PROCESS_ROLES=controller", dev(), "only controller"),
        ("KAFKA_ZOOKEEPER_CONNECT=zk\nKAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3", dev(), "each node"),
        ("KAFKA_LISTENERS=OUTER://:9094,INNER://:9092", three(), "9092 to 9094 for listener INNER"),
        ("KAFKA_LISTENERS=localhost:9092", dev(), "is not NAME://HOST:PORT"),
        ("KAFKA_NODE_ID=one", dev(), "node.id"),
        ("KAFKA_NUM_PARTITIONS=many", dev(), "num.partitions"),
        ("CLUSTER_ID=a/b", dev(), "CLUSTER_ID"),
        ("KAFKA_SSL_KEY_CREDENTIALS=absent", dev(), "absent"),
        ("", Spec { secure: Some(SecureMode::Plain), ..dev() }, "one listener"),
    ] {
        let error = plan(&format!("{KRAFT}\n{variable}"), options).unwrap_err();
        assert!(error.contains(expected), "{variable}: {error}");
    }
}

#[test]
fn listener_on_loopback_stays_local_unless_another_one_is_public() {
    assert_eq!(plan("KAFKA_LISTENERS=PLAINTEXT://localhost:9092", dev()).unwrap().listen, None);
    let mixed = format!("{KRAFT}\nKAFKA_LISTENERS=INNER://127.0.0.1:1,OUTER://:9092");
    let cluster = plan_in(&TempDir::new().unwrap(), &mixed, dev()).unwrap();
    assert!(cluster.spec.listen.is_some() && printed(&cluster.notes).contains("warning: listener INNER"));
}

#[test]
fn secure_mode_applies_to_every_listener() {
    let spec = plan(KRAFT, Spec { secure: Some(SecureMode::Scram), ..dev() }).unwrap();
    assert_eq!(spec.properties["listener.security.protocol.map"], "OUTER:SASL_SSL,INNER:SASL_SSL");
}

#[test]
fn secrets_and_jaas_file_become_properties_and_the_open_listener_comes_first() {
    let dir = TempDir::new().unwrap();
    let jaas = "KafkaServer { a.ScramLoginModule required user_a=\"0\"; a.PlainLoginModule required user_a=\"1\"; };\r\n\
        own.KafkaServer {\r\n a.PlainLoginModule required // comment\r\n user_b=\"2\";\r\n};";
    fs::write(dir.path().join("jaas"), jaas).unwrap();
    write(&dir, "etc/kafka/secrets/password", "secret\r\n");
    let variables = format!(
        "KAFKA_ADVERTISED_LISTENERS=SASL_SSL://a:1,OWN://a:2,PLAINTEXT://a:3
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=SASL_SSL:SASL_SSL,OWN:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT
        KAFKA_SASL_ENABLED_MECHANISMS=PLAIN
        KAFKA_SSL_KEYSTORE_FILENAME=broker.jks
        KAFKA_SSL_KEYSTORE_CREDENTIALS=password
        KAFKA_OPTS=-Xmx1G -Djava.security.auth.login.config={}/jaas",
        dir.path().display()
    );
    let ContainerCluster { spec, settings, .. } = plan_in(&dir, &variables, dev()).unwrap();
    let value = |key: &str| spec.properties[key].as_str();
    assert_eq!(value("listeners"), "PLAINTEXT://0.0.0.0:3,SASL_SSL://0.0.0.0:1,OWN://0.0.0.0:2");
    assert_eq!(
        value("listener.name.sasl_ssl.plain.sasl.jaas.config"),
        "PlainLoginModule required user_a=\"1\";"
    );
    assert_eq!(value("listener.name.own.plain.sasl.jaas.config"), "PlainLoginModule required user_b=\"2\";");
    assert_eq!(
        value("ssl.keystore.location"),
        dir.path().join("etc/kafka/secrets/broker.jks").to_str().unwrap()
    );
    assert_eq!((value("ssl.keystore.password"), settings.unknown.len()), ("secret", 0));
    assert_eq!(jaas_file("'-Djava.security.auth.login.config==/a' -Db=c"), Some("/a".as_ref()));
}

#[test]
fn data_goes_to_the_log_directory_unless_apache_kafka_has_used_it() {
    let dir = TempDir::new().unwrap();
    let (root, volume) = (dir.path().join("data"), dir.path().join("volume"));
    std::os::unix::fs::symlink(dir.path(), &root).unwrap();
    let variable = format!("KAFKA_LOG_DIRS={}", volume.display());
    plan_in(&dir, &variable, dev()).unwrap();
    assert_eq!(root.canonicalize().unwrap(), volume.canonicalize().unwrap());
    fs::write(volume.join("meta.properties"), "node.id=1").unwrap();
    assert!(
        plan_in(&dir, &variable, dev()).unwrap_err().contains("volume contains the data of Apache Kafka")
    );
}

#[test]
fn formatted_id_applies_unless_the_variable_names_one() {
    let dir = TempDir::new().unwrap();
    let mut format = StorageFormat::default();
    format.cluster_id = Some("formatted".to_owned());
    format.write(&dir.path().join("data")).unwrap();
    let id = |variables: &str| plan_in(&dir, variables, dev()).unwrap().spec.copy_of.unwrap();
    assert_eq!([id(""), id("CLUSTER_ID=chosen")], ["formatted", "chosen"]);
}

#[test]
fn passwords_in_an_older_format_file_become_credentials() {
    let dir = TempDir::new().unwrap();
    write(&dir, "data/storage-format.json", r#"{"cluster_id":null,"scram_users":{"ann":"geheim"}}"#);
    for _ in 0..2 {
        let login = "KAFKA_SASL_JAAS_CONFIG=a.ScramLoginModule required username=ann password=geheim;";
        let spec = plan_in(&dir, login, dev()).unwrap().spec;
        assert!(spec.scram_credentials.len() == 2 && !format!("{spec:?}").contains("geheim"));
        assert!(!fs::read_to_string(dir.path().join("data/storage-format.json")).unwrap().contains("geheim"));
    }
}

#[test]
fn service_for_a_broker_that_advertises_only_its_name_publishes_its_ports() {
    let variables = "KAFKA_ZOOKEEPER_CONNECT=zk
        KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3
        KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka1:9092";
    let refusal = plan(variables, dev()).unwrap_err();
    assert!(refusal.contains(r#"ports: ["9092-9094:9092-9094"]"#), "{refusal}");
}

#[test]
fn broker_that_needs_others_is_refused_with_a_service_that_starts() {
    let variables = "KAFKA_ZOOKEEPER_CONNECT=zk
        KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3
        KAFKA_ADVERTISED_LISTENERS=OUTER://localhost:9092,INNER://kafka1:9093
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=OUTER:PLAINTEXT,INNER:PLAINTEXT
        KAFKA_SSL_KEY_PASSWORD=geheim";
    let refusal = plan(variables, dev()).unwrap_err();
    assert!(
        refusal.contains("\n  kafka1:\n")
            && refusal.contains(r#"["9092-9094:9092-9094"]"#)
            && !refusal.contains("geheim"),
        "{refusal}"
    );
    let printed = refusal.replace(": \"", "=").replace('"', "");
    let spec = plan(&printed, Spec { nodes: Some(3), ..dev() }).unwrap();
    assert_eq!(spec.properties["advertised.listeners"], "OUTER://localhost:9092,INNER://kafka1:9193");
    assert!(plan("KAFKA_CFG_ZOOKEEPER_CONNECT=zk\nKAFKA_CFG_DEFAULT_REPLICATION_FACTOR=2", dev()).is_err());
}

#[test]
fn broker_that_may_have_others_gets_a_warning() {
    let single = "KAFKA_ZOOKEEPER_CONNECT=zk\nKAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1\nKAFKA_BROKER_ID=1";
    for variables in [
        &format!("{single}\nKAFKA_BROKER_ID=2"),
        "KAFKA_ZOOKEEPER_CONNECT=zk\nKAFKA_LISTENERS=PLAINTEXT://kafka1:9092",
        "KAFKA_ZOOKEEPER_CONNECT=zk\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka1:9092",
        "KAFKA_ZOOKEEPER_CONNECT=zk\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092\nKAFKA_BROKER_ID=2",
        "KAFKA_CFG_ZOOKEEPER_CONNECT=zk\nKAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://kafka1:9092",
        "KAFKA_PROCESS_ROLES=broker\nKAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1",
        "ZOOKEEPER_CONNECT=zk",
    ] {
        assert!(
            notes(variables).lines().any(|line| line.starts_with("warning") && line.contains("--nodes")),
            "{variables}"
        );
    }
    assert!(!notes(single).contains("warning") && !notes(KRAFT).contains("--nodes"));
}

#[test]
fn older_hosts_and_ports_become_listeners() {
    for (variables, bound, advertised) in [
        ("KAFKA_ADVERTISED_HOST_NAME=kafka", ":9092", "kafka:9092"),
        ("KAFKA_ADVERTISED_HOST_NAME=kafka\nKAFKA_PORT=9094", ":9094", "kafka:9094"),
        (
            "KAFKA_ADVERTISED_HOST_NAME=box\nKAFKA_ADVERTISED_PORT=7000\nKAFKA_PORT=tcp://a:1",
            ":9092",
            "box:7000",
        ),
        ("KAFKA_ADVERTISED_HOST_NAME=box\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:1", "0.0.0.0:1", "a:1"),
        ("KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092", ":9092", "localhost:29092"),
    ] {
        let properties = plan(variables, dev()).unwrap().properties;
        let found =
            ["listeners", "advertised.listeners"].map(|key| properties[key].replace("PLAINTEXT://", ""));
        assert_eq!(found, [bound, advertised], "{variables}");
    }
}

#[test]
fn topics_of_the_variable_are_created_or_named() {
    let variables =
        "KAFKA_CREATE_TOPICS=\"a:6:3; b:1:1:compact,delete;c:x\"\nKAFKA_CREATE_TOPICS_SEPARATOR=;";
    let topics = plan(variables, dev()).unwrap().topics;
    assert_eq!(topics.iter().map(ToString::to_string).collect::<Vec<_>>(), ["a:6:1", "b:1:1"]);
    assert_eq!(topics[1].cleanup_policy.as_deref(), Some("compact,delete"));
    assert!(notes(variables).contains("\"c:x\" is skipped") && notes(variables).contains("factor of a is 1"));
}

#[test]
fn every_unused_variable_is_named() {
    let unused = [
        "KAFKA_HEAP_OPTS",
        "KAFKA_OPTS",
        "KAFKA_TYPO",
        "KAFKA_CLIENT_USERS",
        "KAFKA_NUM_PARTITIONS",
        "JMX_PORT",
    ];
    let notes = notes(&format!(
        "{}=1\nKAFKA_CFG_NUM_PARTITIONS=2\nKAFKA_CFG_NUM_IO_THREADS=2\nKAFKA_EMPTY=\nPATH=/",
        unused.join("=1\n")
    ));
    assert!(
        unused.iter().chain(&["num.io.threads", "KAFKA_EMPTY"]).all(|name| notes.contains(name)),
        "{notes}"
    );
    assert!(!notes.contains("PATH") && !notes.contains("KAFKA_CFG_NUM_PARTITIONS"), "{notes}");
}

#[test]
fn users_and_certificates_of_bitnami_become_properties() {
    let dir = TempDir::new().unwrap();
    write(&dir, "opt/bitnami/kafka/config/certs/kafka.keystore.jks", "");
    let variables = "KAFKA_CFG_LISTENERS=SASL_SSL://:9092\nKAFKA_CLIENT_USERS=a,b\nKAFKA_CLIENT_PASSWORDS=1,2
        KAFKA_CERTIFICATE_PASSWORD=3\nKAFKA_CFG_SSL_KEY_PASSWORD=4\nKAFKA_KRAFT_CLUSTER_ID=abc";
    let ContainerCluster { spec, notes, .. } = plan_in(&dir, variables, dev()).unwrap();
    let keys = ["listener.name.sasl_ssl.plain.sasl.jaas.config", "ssl.keystore.password", "ssl.key.password"];
    assert_eq!(
        keys.map(|key| spec.properties[key].as_str()),
        [r#"PlainLoginModule required user_a="1" user_b="2";"#, "3", "4"]
    );
    assert_eq!((spec.scram_credentials.len(), spec.copy_of.as_deref(), notes.len()), (4, Some("abc"), 0));
    assert!(
        plan(&format!("{variables}\nKAFKA_CLIENT_PASSWORDS=1"), dev())
            .unwrap_err()
            .contains("different lengths")
    );
}

#[test]
fn mounted_volume_of_another_image_gets_the_data_unless_it_is_in_use() {
    let dir = TempDir::new().unwrap();
    write(&dir, "own/file", "");
    for link in ["data", "default"] {
        std::os::unix::fs::symlink(dir.path().join("own"), dir.path().join(link)).unwrap();
    }
    let start = |mount: &str, expected: &str| {
        write(&dir, "proc/self/mounts", &format!("none {mount} ext4 rw 0 0\n"));
        let notes = printed(&plan_in(&dir, "", dev()).unwrap().notes);
        assert!(dir.path().join("data").canonicalize().unwrap().ends_with(expected), "{mount}");
        notes
    };
    assert_eq!(start("/bitnami", "bitnami/kafka/data"), "");
    assert_eq!(start("/bitnami/kafka/config", "own"), "");
    assert_eq!(start("/kafka", "kafka/data"), "");
    write(&dir, "kafka/kafka-logs-box/meta.properties", "");
    assert!(start("/kafka", "own").contains("kafka-logs-box has the data of Apache Kafka"));
}

#[test]
fn segment_size_of_kafka_3_is_raised_with_a_warning() {
    for (given, used, warns) in
        [("1024", "1048576", true), ("1048576", "1048576", false), ("2000000", "2000000", false)]
    {
        let variable = format!("KAFKA_LOG_SEGMENT_BYTES={given}");
        assert_eq!(plan(&variable, dev()).unwrap().properties["log.segment.bytes"], used);
        assert_eq!(notes(&variable).contains("warning: log.segment.bytes"), warns);
    }
    assert!(plan("KAFKA_LOG_SEGMENT_BYTES=0", dev()).is_err());
}

#[test]
fn variables_of_unsupported_images_are_named() {
    assert!(notes("ADVERTISED_HOST=kafka\nTOPICS=a\nTERM=xterm").ends_with(": ADVERTISED_HOST, TOPICS"));
}
