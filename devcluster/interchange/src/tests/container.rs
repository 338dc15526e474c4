//! Tests of the configuration of a container. No cluster is started.

use std::fs;

use kr_devcluster::{SecureMode, Spec};
use tempfile::TempDir;

use crate::{Container, ContainerCluster, StorageFormat, jaas_file};

const KRAFT: &str = "
    KAFKA_PROCESS_ROLES=broker,controller
    KAFKA_NODE_ID=7
    KAFKA_CONTROLLER_QUORUM_VOTERS=7@kafka:9093
    KAFKA_CONTROLLER_LISTENER_NAMES=QUORUM
    KAFKA_LISTENERS=QUORUM://:9093,OUTER://:9092,INNER://kafka:29092,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=QUORUM:PLAINTEXT,OUTER:PLAINTEXT,INNER:PLAINTEXT";

/// Plans a cluster in a directory that also has the secrets. Later lines override earlier ones.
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
    planned.map_err(|error| error.to_string())
}

fn plan(variables: &str, options: Spec) -> Result<Spec, String> {
    plan_in(&TempDir::new().unwrap(), variables, options).map(|cluster| cluster.spec)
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
    assert!(cluster.spec.listen.is_some() && cluster.notes[0].starts_with("warning: listener INNER"));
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
    fs::write(dir.path().join("password"), "secret\r\n").unwrap();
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
    assert_eq!(value("ssl.keystore.location"), dir.path().join("broker.jks").to_str().unwrap());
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
    let format = StorageFormat { cluster_id: Some("formatted".to_owned()), ..StorageFormat::default() };
    format.write(&dir.path().join("data")).unwrap();
    let id = |variables: &str| plan_in(&dir, variables, dev()).unwrap().spec.copy_of.unwrap();
    assert_eq!([id(""), id("CLUSTER_ID=chosen")], ["formatted", "chosen"]);
}
