//! Tests of `kr dev up` for a cluster that already runs, and of clusters whose data was deleted while running.

use std::time::Duration;

use serde_json::Value;

use super::{User, foreground, within};

const TIMEOUT: Duration = Duration::from_secs(60);

#[test]
fn options_that_require_a_restart_are_rejected() {
    let user = User::new();
    let up = user.item(&["dev", "up", "-d", "-n", "1", "--port", "0", "--set", "num.partitions=2"]);
    for options in [&["-d"][..], &[]] {
        for (option, refused) in [
            ("-n5", "cannot apply --nodes 5: cluster \"dev\" is running with 1 broker\n"),
            ("--set=num.partitions=3", "cannot apply --set num.partitions=3: "),
        ] {
            let (code, message) = user.fails(&[&["dev", "up", option], options].concat());
            assert_eq!(code, 1, "{message}");
            assert!(message.starts_with(&format!("error: {refused}")), "{message}");
            let remedy = if option == "-n5" { "use `kr dev node add" } else { "run `kr dev down" };
            assert!(message.contains(&format!("\nhint: {remedy} --name dev`")), "{message}");
        }
    }
    let same = user.item(&["dev", "up", "-n1", "--set=num.partitions=2", "--topic=orders"]);
    assert_eq!((&same["already_running"], &same["pid"]), (&Value::from(true), &up["pid"]));
    assert_eq!(user.done(&["topic", "list", "-o", "name"]), "orders\n");
}

#[test]
fn cluster_ends_when_its_directory_is_deleted_and_can_be_recreated() {
    let user = User::new();
    let (mut child, first) = foreground(&user, &["-n", "1"]);
    let port = first["bootstrap_servers"]
        .as_str()
        .expect("the value is a string")
        .rsplit(':')
        .next()
        .expect("a port is available")
        .to_owned();
    // The directory is moved instead of deleted, because files may be created during a deletion.
    std::fs::rename(
        first["data_dir"].as_str().expect("the value is a string"),
        user.home.path().join("trash"),
    )
    .expect("the directory can be moved");
    // Start immediately, while the ports are still used by the cluster that is about to end.
    let again = user.item(&["dev", "up", "-d", "-n", "1", "--port", &port]);
    assert_eq!(again["bootstrap_servers"], first["bootstrap_servers"]);
    assert_ne!(again["cluster_id"], first["cluster_id"]);
    assert_eq!(child.wait().expect("the process ends").code(), Some(1));
    assert_eq!(
        user.item(&["dev", "status"])["state"],
        "ready",
        "the old process does not affect the new cluster"
    );
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "only Linux configures 127.0.0.2")]
fn remote_clients_get_the_advertised_address() {
    let user = User::new();
    let options = ["--listen", "127.0.0.2", "--advertise", "127.0.0.2"];
    let up = user.item(&[&["dev", "up", "-d", "--port", "0"], &options[..]].concat());
    let local = up["bootstrap_servers"].as_str().expect("the value is a string");
    let elsewhere = up["advertised_servers"].as_str().expect("the value is a string");
    assert_eq!(elsewhere, local.replace("127.0.0.1", "127.0.0.2"));
    for servers in [local, elsewhere] {
        let nodes = user.done(&["broker", "list", "-b", servers, "-o", "json"]);
        for server in servers.split(',') {
            assert!(nodes.contains(&format!("\"address\": \"{server}\"")), "{nodes}");
        }
    }
    let (code, message) = user.fails(&["dev", "up", "--name", "other", "--advertise", "box"]);
    assert_eq!(code, 2, "{message}");
    assert!(message.contains("--listen"), "{message}");
}

#[test]
fn concurrent_starts_create_one_cluster() {
    let user = User::new();
    let start = || user.command(&["dev", "up", "-d", "-n", "1", "--port", "0"]).output().expect("kr runs");
    let outputs = std::thread::scope(|scope| {
        [scope.spawn(start), scope.spawn(start), scope.spawn(start)]
            .map(|thread| thread.join().expect("the thread did not panic"))
    });
    for output in &outputs {
        assert!(output.status.success(), "{output:?}");
    }
    let started = outputs.iter().filter(|output| super::text(&output.stdout).contains("is ready after"));
    assert_eq!(started.count(), 1, "{outputs:?}");
    assert!(within(TIMEOUT, || user.item(&["dev", "status"])["state"] == "ready"));
}

#[test]
fn fresh_start_with_an_impossible_topic_keeps_the_data() {
    let user = User::new();
    user.item(&["dev", "up", "-d", "-n", "1", "--port", "0"]);
    user.item(&["dev", "down"]);
    let cluster_id = || user.item(&["dev", "list"])["cluster_id"].clone();
    let first = cluster_id();
    let fresh = |topic| ["dev", "up", "-d", "-n", "1", "--port", "0", "--fresh", "--topic", topic];

    let (code, message) = user.fails(&fresh("orders:1:2"));
    assert_eq!((code, cluster_id()), (1, first.clone()), "{message}");

    user.item(&fresh("orders:1:1"));
    assert_ne!(cluster_id(), first);
}
