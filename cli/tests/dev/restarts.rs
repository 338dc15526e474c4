//! Tests of a cluster that starts again: its leaders, its ports, and nodes that have failed.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;

use super::{User, lasting_port, signal, text, within, words};

const DEADLINE: Duration = Duration::from_secs(60);

/// Returns one field of the status of each node.
fn node_fields(user: &User, field: &str) -> Vec<Value> {
    let status = user.item(&words("dev status"));
    status["nodes"].as_array().expect("a list").iter().map(|node| node[field].clone()).collect()
}

/// Makes a node fail without an injected fault, by damaging a file. Returns the file with its intact content.
fn break_node(user: &User, node: usize) -> (PathBuf, Vec<u8>) {
    let status = user.item(&words("dev status"));
    let file =
        Path::new(status["data_dir"].as_str().expect("a path")).join(format!("node-{node}/meta.properties"));
    let intact = fs::read(&file).expect("the file exists");

    user.done(&words(&format!("dev kill {node}")));
    fs::write(&file, "version=damaged").expect("the file can be written");
    // A container may end before it answers.
    user.kr(&words(&format!("dev start {node} --wait")));
    (file, intact)
}

#[test]
fn leaders_are_balanced_after_all_brokers_restart_but_not_after_one() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "--port", &lasting_port(), "--topic", "orders:6:3"]);
    user.produce("orders", 0..50);

    user.done(&words("dev down"));
    let ready = user.item(&words("dev up -d"));
    assert_eq!(node_fields(&user, "leading"), [2, 2, 2]);

    signal("-KILL", ready["pid"].as_u64().expect("a process id"));
    user.done(&words("dev up -d"));
    assert_eq!(node_fields(&user, "leading"), [2, 2, 2]);

    user.done(&words("dev restart all --wait"));
    assert_eq!(node_fields(&user, "leading"), [2, 2, 2]);

    user.done(&words("dev restart 1 --wait"));
    assert_eq!(node_fields(&user, "leading")[0], 0);
    assert_eq!(user.consume("orders").len(), 50);
}

#[test]
fn large_cluster_is_ready_only_with_its_preferred_leaders() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "--port", &lasting_port(), "--topic", "orders:2400:3"]);

    user.done(&words("dev down"));
    user.done(&words("dev up -d --wait 5m"));

    assert_eq!(node_fields(&user, "leading"), [800, 800, 800]);
}

#[test]
fn stopped_cluster_moves_with_its_data_if_its_ports_are_taken() {
    for (options, port) in [("--quorum dynamic", lasting_port()), ("--secure oauth", "0".to_owned())] {
        let user = User::new();
        let first_port = lasting_port();
        let registry_port = lasting_port();
        let first = user.item(&words(&format!(
            "dev up -d --port {first_port} --schema-registry={registry_port} --topic orders:3:3 {options}"
        )));
        user.produce("orders", 0..10);
        user.done(&words("dev down"));

        // A port that cannot be bound is already taken by another test.
        let ports = first["ports"].as_array().expect("a list").iter();
        let _holders: Vec<_> = ports.map(|port| TcpListener::bind(format!("127.0.0.1:{port}"))).collect();
        assert!(user.fails(&words("dev up -d")).1.contains("--port 0"));
        let moved = user.item(&["dev", "up", "-d", "--port", &port]);

        assert_ne!(moved["bootstrap_servers"], first["bootstrap_servers"]);
        user.produce("orders", 10..20);
        assert_eq!(user.consume("orders"), (0..20).collect::<Vec<_>>());
        user.done(&words("schema list"));
    }
}

#[test]
fn killed_cluster_replicates_after_another_has_taken_its_ports() {
    let user = User::new();
    let port = lasting_port();
    let first = user.item(&["dev", "up", "-d", "--port", &port, "--topic", "orders:6:3"]);
    user.produce("orders", 0..10);
    signal("-KILL", first["pid"].as_u64().expect("a process id"));
    assert!(within(DEADLINE, || user.item(&words("dev list"))["state"] == "down"));

    let other_user = User::new();
    other_user.done(&["dev", "up", "-d", "--port", &port]);
    user.done(&words("dev up -d --port 0"));

    assert_eq!(node_fields(&user, "leading"), [2, 2, 2]);
    user.produce("orders", 10..20);
    assert!(within(DEADLINE, || node_fields(&user, "under_replicated") == [0, 0, 0]));
    assert_eq!(user.consume("orders").len(), 20);
}

#[test]
fn port_zero_keeps_ports_that_are_free() {
    let user = User::new();
    let first = user.item(&["dev", "up", "-d", "-n", "1", "--port", &lasting_port()]);
    user.done(&words("dev down"));
    assert_eq!(user.item(&words("dev up -d --port 0"))["ports"], first["ports"]);
}

#[test]
fn up_starts_failed_nodes_and_leaves_injected_faults() {
    let user = User::new();
    user.done(&words("dev up -d -n 4 --port 0"));
    user.done(&words("dev kill 4"));
    assert_eq!(user.item(&words("dev list"))["state"], "running");

    let damaged = [1, 2, 3].map(|node| break_node(&user, node));
    assert!(within(DEADLINE, || node_fields(&user, "state")[..3] == ["failed"; 3]));
    assert_eq!(user.item(&words("dev list"))["state"], "failed");

    for (file, intact) in damaged {
        fs::write(file, intact).expect("the file can be written");
    }
    user.done(&words("dev up -d"));
    assert_eq!(node_fields(&user, "state"), ["running", "running", "running", "killed"]);
}

#[test]
fn container_exits_after_a_failure_but_not_after_injected_faults() {
    let user = User::new();
    let mut command = user.command(&words("dev up --container --listen 127.0.0.1 --port 0"));
    let mut container = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("kr runs");
    assert!(within(DEADLINE, || user.kr(&words("-c dev topic list")).status.success()));

    for (fault, state) in [("kill", "killed"), ("fill-disk", "failed")] {
        user.done(&["dev", fault, "all"]);
        assert!(within(DEADLINE, || node_fields(&user, "state") == [state]));
        assert_eq!(user.item(&words("dev list"))["state"], "running");
        user.done(&words("dev heal --wait"));
    }

    break_node(&user, 1);
    assert!(within(DEADLINE, || container.try_wait().expect("the process exists").is_some()));
    let output = container.wait_with_output().expect("the process has ended");
    assert!(output.status.code() == Some(1) && text(&output.stderr).contains("error: node 1"), "{output:?}");
}

#[test]
fn down_stops_a_suspended_process() {
    let user = User::new();
    let ready = user.item(&words("dev up -d -n 1 --port 0"));
    signal("-STOP", ready["pid"].as_u64().expect("a process id"));

    assert_eq!(user.item(&words("dev down"))["was_running"], true);
    assert_eq!(user.item(&words("dev list"))["state"], "down");
}
