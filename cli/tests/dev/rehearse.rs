//! `kr migrate rehearse`: the migrated metadata as a local cluster, and the nodes of `--kafka`, with scripts in
//! place of Kafka.

use std::fs;
use std::io::Read;
use std::process::{Command, Stdio};

use kr_test_support::files::write_script;
use kr_test_support::recorded::recorded;
use serde_json::{Value, json};

use super::{User, first_item, lasting_port, text};

const CLUSTER_ID: &str = "b3JpZ2luYWwtY2x1c3Rlcg";

/// Writes the export of a cluster with the brokers 1 and 2 and more nodes, and returns its path.
fn export(user: &User, more: &[(&str, Value)]) -> String {
    let broker = json!({"version": 4, "jmx_port": -1, "endpoints": ["PLAINTEXT://127.0.0.1:1"]});
    let state = json!({"version": 1, "controller_epoch": 1, "leader": 1, "leader_epoch": 0, "isr": [1, 2]});
    let nodes = [
        ("/cluster/id", json!({"version": "1", "id": CLUSTER_ID})),
        ("/brokers/ids/1", broker.clone()),
        ("/brokers/ids/2", broker),
        (
            "/brokers/topics/t",
            json!({"version": 3, "topic_id": "AAAAAAAAAAAAAAAAAAAAag", "partitions": {"0": [1, 2]}}),
        ),
        ("/brokers/topics/t/partitions/0/state", state),
    ];
    let nodes =
        nodes.iter().chain(more).map(|(path, data)| ((*path).to_owned(), json!({"data": data.to_string()})));
    let path = user.home.path().join("export.json");
    fs::write(&path, Value::Object(nodes.collect()).to_string()).unwrap();
    path.display().to_string()
}

/// Creates a distribution whose brokers run a script, and returns its path. Its ZooKeeper only waits.
fn distribution(user: &User, broker: &str) -> String {
    let bin = user.home.path().join("kafka/bin");
    fs::create_dir_all(&bin).unwrap();
    for (name, script) in [("zookeeper-server-start.sh", "exec sleep 600"), ("kafka-server-start.sh", broker)]
    {
        write_script(&bin.join(name), &format!("#!/bin/sh\n{script}\n"));
    }
    user.home.path().join("kafka").display().to_string()
}

#[test]
fn copy_has_the_cluster_id_and_the_old_topic_configs_but_no_addresses() {
    let user = User::new();
    let config = |config: Value| json!({"version": 1, "config": config});
    let dump = export(
        &user,
        &[
            ("/config/topics/t", config(json!({"message.format.version": "2.8"}))),
            ("/config/brokers/1", config(json!({"advertised.listeners": "PLAINTEXT://127.0.0.1:1"}))),
        ],
    );
    user.done(&["migrate", "rehearse", "--zk-dump", &dump, "--port", "0", "--detach"]);
    assert_eq!(user.done(&["cluster", "id"]).trim(), CLUSTER_ID);
    assert!(!user.done(&["broker", "config", "get", "1", "-o", "json"]).contains("127.0.0.1:1\""));
    user.done(&["topic", "config", "set", "t", "max.message.bytes=2000000", "--yes"]);
    assert!(user.done(&["topic", "config", "get", "t"]).contains("message.format.version"));
    // `kr undo` compares this id, so it refuses to undo the change on the original.
    assert_eq!(user.item(&["journal"])["cluster_id"], format!("{CLUSTER_ID}-copy"));
}

#[test]
fn sample_starts_with_its_topics_and_warns_of_its_blocker() {
    let user = User::new();
    let output = user.kr(&["migrate", "rehearse", "--sample", "--port", "0", "--detach"]);
    let stderr = text(&output.stderr);
    assert!(output.status.success(), "{stderr}");
    assert!(stderr.contains("this is a sample cluster") && stderr.contains("C16"), "{stderr}");
    let topics = user.done(&["-c", "rehearsal", "topic", "list", "-o", "name"]);
    assert_eq!(topics, "audit-log\ncustomers\norders\npayments\n");
}

#[test]
fn brokers_that_end_at_the_start_fail_the_step_with_the_finding() {
    let user = User::new();
    let quota = json!({"version": 1, "config": {"connection_creation_rate": "5"}});
    let dump = export(&user, &[("/config/ips/gone.invalid", quota)]);
    let kafka = distribution(
        &user,
        "mkdir -p \"$LOG_DIR\"; echo '[now] ERROR no address for gone.invalid (a.B)' >\"$LOG_DIR/controller.log\"; exit 1",
    );
    let output = user.kr(&[
        "migrate",
        "rehearse",
        "--zk-dump",
        &dump,
        "--kafka",
        &kafka,
        "--port",
        &lasting_port(),
        "-o",
        "json",
    ]);
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    let report = first_item(&text(&output.stdout));
    let step = &report["steps"][0];
    assert!(step["error"].as_str().unwrap().contains("has ended with exit code 1"), "{step}");
    assert!(step["complaints"].get("no address for gone.invalid").is_some(), "{step}");
    assert_eq!(report["causes"][0]["subject"], "/config/ips/gone.invalid");
}

#[test]
fn nodes_end_when_kr_is_killed() {
    let user = User::new();
    let pipe = user.home.path().join("pipe");
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let kafka = distribution(&user, &format!("exec sleep 600 >'{}'", pipe.display()));
    let args = [
        "migrate",
        "rehearse",
        "--zk-dump",
        &export(&user, &[]),
        "--kafka",
        &kafka,
        "--port",
        &lasting_port(),
    ];
    let mut kr = user
        .command(&args)
        .env("TMPDIR", user.home.path())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let (opened, is_open) = std::sync::mpsc::channel();
    let (closed, is_closed) = std::sync::mpsc::channel();
    // The pipe opens when a broker runs, and closes when all of them have ended.
    std::thread::spawn(move || {
        let mut pipe = fs::File::open(pipe).unwrap();
        opened.send(()).unwrap();
        closed.send(pipe.read_to_end(&mut Vec::new()).unwrap()).unwrap();
    });
    let deadline = std::time::Duration::from_secs(120);
    let started = is_open.recv_timeout(deadline);
    kr.kill().unwrap();
    kr.wait().unwrap();
    started.expect("a broker starts");
    is_closed.recv_timeout(deadline).expect("all brokers end");
}

#[test]
fn users_acls_and_quotas_are_migrated_and_can_be_changed() {
    let user = User::new();
    for (case, verb, known) in
        [("quotas", "quota", "carol"), ("quotas", "user", "SCRAM-SHA-512"), ("acls", "acl", "User:a")]
    {
        let zookeeper = recorded(case);
        let data = zookeeper.path().display().to_string();
        user.done(&["migrate", "rehearse", "--zk-data", &data, "--port", "0", "--detach"]);
        let cluster = ["--context", "rehearsal"];
        let listed = user.done(&[&cluster[..], &[verb, "list"]].concat());
        assert!(listed.contains(known), "{case}: {listed}");
        user.done(
            &[&cluster[..], &["acl", "add", "--allow", "new", "--op", "read", "--topic", "orders"]].concat(),
        );
        user.done(&[&cluster[..], &["quota", "set", "--user", "new", "producer_byte_rate=1024"]].concat());
        for verb in ["acl", "quota"] {
            assert!(user.done(&[&cluster[..], &[verb, "list"]].concat()).contains("new"), "{verb}");
        }
        user.done(&["dev", "down", "--name", "rehearsal", "--delete", "--yes"]);
    }
}

#[test]
fn a_cluster_that_kafka_cannot_migrate_is_not_rehearsed() {
    let zookeeper = recorded("no-topic-id");
    let data = zookeeper.path().display().to_string();
    let (code, said) =
        User::new().fails(&["migrate", "rehearse", "--zk-data", &data, "--port", "0", "--detach"]);
    assert_eq!(code, 3, "{said}");
    assert!(said.contains("Kafka cannot migrate this cluster"), "{said}");
}
