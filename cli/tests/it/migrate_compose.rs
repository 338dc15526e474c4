//! Tests of the verdicts for a Compose project, from the upgrade to the final file. No container runs.

use std::fs;

use super::migrate_readiness::Offline;
use super::{has_word, kr};

const PROJECT: &str = "services:
  zk:
    image: confluentinc/cp-zookeeper:7.9.2
    ports: ['2181:2181']
    volumes: ['./zk:/var/lib/zookeeper/data', './zk-log:/var/lib/zookeeper/log']
  north:
    image: confluentinc/cp-kafka:7.9.2
    ports: ['127.0.0.1:1:9092']
    volumes: ['data:/var/lib/kafka/data']
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zk:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://north:9092
volumes: {data: {}}
";

fn project(text: &str) -> Offline {
    Offline::with("compose.yml", text)
}

/// Makes the changes of `upgrade.sh` in the Compose file.
fn upgrade(cluster: &Offline) {
    let versions = fs::read_dir(cluster.path("m/upgrade")).unwrap().map(|entry| entry.unwrap().path());
    fs::copy(versions.max().unwrap(), cluster.path("compose.yml")).unwrap();
}

#[test]
fn old_file_in_the_middle_of_a_migration_does_not_replace_the_files_of_the_phases() {
    let cluster = Offline::with_image("confluentinc/cp-kafka:7.9.2");
    cluster.prepare(&[]);
    let mut export: serde_json::Value = serde_json::from_str(&cluster.read("zk.json")).unwrap();
    export["/controller"]["data"] = r#"{"version":2,"brokerid":3001,"kraftControllerEpoch":1}"#.into();
    fs::write(cluster.path("zk.json"), export.to_string()).unwrap();

    let refused = kr(&["migrate", "prepare", &cluster.path("m")]);
    assert!(refused.code == 3 && refused.stderr.contains("back to ZooKeeper mode"), "{}", refused.page());

    fs::write(cluster.path("compose.yml"), cluster.read("m/F-dual-write/compose.yml") + "# mine\n").unwrap();
    let ran = kr(&["migrate", "prepare", &cluster.path("m")]);
    assert!(cluster.read("m/A-zookeeper/compose.yml").ends_with("# mine\n"), "{}", ran.page());
}

#[test]
fn broker_gets_a_named_volume_like_its_controller() {
    let cluster = project(&PROJECT.replace("    volumes: ['data:/var/lib/kafka/data']\n", ""));
    assert_eq!(cluster.prepare(&[])["verdict"], "not_ready");
    upgrade(&cluster);

    assert_eq!(cluster.prepare(&[])["verdict"], "ready");
    assert_eq!(cluster.read("m/compose.final.yml").matches("-data:/var/lib/kafka").count(), 2);
}

#[test]
fn zookeeper_with_anonymous_volumes_is_not_ready() {
    let cluster = project(&PROJECT.replace("volumes: ['./zk:", "x-unused: ['./zk:"));
    assert_eq!(cluster.prepare(&[])["verdict"], "not_ready");
    upgrade(&cluster);
    assert_eq!(cluster.prepare(&[])["verdict"], "ready");
}

#[test]
fn broker_with_a_named_volume_needs_no_upgrade() {
    let cluster = project(PROJECT);
    assert_eq!(cluster.prepare(&[])["verdict"], "ready");
    assert!(!fs::exists(cluster.path("m/upgrade.sh")).unwrap());
}

#[test]
fn keystore_of_a_controller_must_be_in_its_mounts() {
    for (mount, is_missing) in [("./ssl/broker.jks:/ssl/broker.jks", true), ("./ssl:/ssl", false)] {
        let text = PROJECT.replace("volumes: ['", &format!("volumes: ['{mount}', '"));
        let cluster = project(&text);
        cluster.prepare(&[]);
        for phase in ["B-controllers", "G-final"] {
            let name = format!("m/{phase}/controller-3001.env");
            let edited = cluster.read(&name) + "KAFKA_SSL_KEYSTORE_LOCATION=/ssl/controller.jks\n";
            fs::write(cluster.path(&name), edited).unwrap();
        }

        let item = cluster.prepare(&[]);
        assert_eq!(item["verdict"], if is_missing { "not_ready" } else { "ready" }, "{item:#}");
        assert_eq!(item.to_string().contains("needs /ssl/controller.jks"), is_missing, "{item:#}");
    }
}

#[test]
fn old_zookeeper_on_the_network_of_the_host_is_upgraded() {
    let cluster = project(
        "services:
  zk:
    image: confluentinc/cp-zookeeper:5.3.0
    network_mode: host
    environment: {ZOOKEEPER_CLIENT_PORT: 22181}
  north:
    image: confluentinc/cp-kafka:5.3.0
    network_mode: host
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: localhost:22181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:19092
",
    );

    kr(&["migrate", "prepare", &cluster.path("m"), "--properties", &cluster.path("compose.yml")]);
    upgrade(&cluster);

    assert!(!cluster.read("compose.yml").contains(":5.3.0"), "{}", cluster.read("compose.yml"));
}

#[test]
fn dry_run_counts_the_restarts_of_the_upgrade() {
    for (release, restarts) in [("7.9.2", "up to 3 times"), ("7.3.0", "up to 5 times")] {
        let ran = project(&PROJECT.replace("7.9.2", release)).run(&["dry-run", "-v"]);
        let text = Vec::from_iter(ran.stdout.split_whitespace()).join(" ");
        assert!(text.contains(restarts), "{}", ran.page());
    }
}

#[test]
fn due_upgrade_is_no_trouble_for_status() {
    let cluster = project(&PROJECT.replace("7.9.2", "7.5.0"));
    let ran = cluster.run(&["status"]);
    assert!(ran.code == 0 && has_word(&ran.stdout, "V01"), "{}", ran.page());
}

#[test]
fn finished_migration_has_no_findings_about_zookeeper() {
    let cluster = project(PROJECT);
    cluster.prepare(&[]);
    let mut export: serde_json::Value = serde_json::from_str(&cluster.read("zk.json")).unwrap();
    export.as_object_mut().unwrap().retain(|path, _| path != "/controller" && path != "/brokers/ids/1");
    export["/brokers/ids"] = serde_json::json!({"data": ""});
    fs::write(cluster.path("zk.json"), export.to_string()).unwrap();

    let stopped = kr(&["migrate", "check", &cluster.path("m")]);
    assert!(has_word(&stopped.stdout, "Q13"), "{}", stopped.page());

    fs::copy(cluster.path("m/compose.final.yml"), cluster.path("compose.yml")).unwrap();
    let finished = kr(&["migrate", "prepare", &cluster.path("m")]);
    assert!(finished.code == 0 && finished.stdout.starts_with("FINISHED"), "{}", finished.page());

    fs::remove_file(cluster.path("zk.json")).unwrap();
    let removed = kr(&["migrate", "prepare", &cluster.path("m")]);
    assert!(removed.code == 0 && removed.stdout.starts_with("FINISHED"), "{}", removed.page());

    for release in ["7.9.0", "8.0.0"] {
        fs::write(cluster.path("compose.yml"), cluster.read("m/compose.final.yml").replace("7.9.2", release))
            .unwrap();
        let ran = kr(&["migrate", "prepare", &cluster.path("m")]);
        assert!(ran.stdout.starts_with("FINISHED") && !has_word(&ran.stdout, "V01"), "{}", ran.page());
    }
}

#[test]
fn ui_that_names_zookeeper_like_a_broker_is_no_broker() {
    let ui = "  ui:\n    image: obsidiandynamics/kafdrop\n    \
        environment: {KAFKA_BROKERCONNECT: 'north:9092', ZOOKEEPER_CONNECT: 'zk:2181'}\nvolumes: {";
    let cluster = project(&PROJECT.replace("volumes: {", ui));

    assert_eq!(cluster.prepare(&[])["verdict"], "ready");
    assert!(!cluster.read("m/compose.final.yml").contains("zk:2181"));
}

#[test]
fn tool_without_the_address_of_a_broker_is_reported_once() {
    let tool =
        "  manager: {image: sheepkiller/kafka-manager, environment: {ZK_HOSTS: 'zk:2181'}}\nvolumes: {";
    let cluster = project(&PROJECT.replace("volumes: {", tool));

    let ran = cluster.run(&["prepare", &cluster.path("m"), "-v"]);

    assert_eq!(ran.page().matches("manager").count(), 1, "{}", ran.page());
}
