//! `kr dev export` and `kr dev import`, with `kr dev` on both sides. The interop suite `interchange` runs Apache Kafka.

use super::*;

#[test]
fn exported_data_returns_to_the_same_secured_cluster_and_starts_a_copy() {
    let user = User::new();
    let out = user.home.path().join("out").display().to_string();
    let up = user.item(&[
        "dev",
        "up",
        "-d",
        "--port",
        &super::lasting_port(),
        "--secure",
        "scram",
        "--topic",
        "orders:3:3",
    ]);
    user.produce("orders", 0..100);
    let export = ["dev", "export", "--to", "properties", "--data", "--out", &out];
    assert!(user.fails(&export).1.contains("kr dev down"));
    user.done(&["dev", "down"]);
    assert_eq!(user.item(&export)["files"].as_array().map(Vec::len), Some(4));

    user.done(&["dev", "up", "-d"]);
    user.produce("orders", 100..200);
    assert!(user.fails(&["dev", "import", "-d", "--replace", &out]).1.contains("is running"));
    user.done(&["dev", "down"]);
    assert!(user.fails(&["dev", "import", "-d", &out]).1.contains("--replace"));
    let back = user.item(&["dev", "import", "-d", "--replace", &out]);
    for same in ["cluster_id", "bootstrap_servers", "secure"] {
        assert_eq!(back[same], up[same], "{same}");
    }
    assert_eq!(user.consume("orders"), (0..100).collect::<Vec<_>>());

    user.done(&["dev", "import", "-d", "--name", "copy", "--port", "0", &out]);
    assert_eq!(user.done(&["consume", "orders", "-c", "copy"]).lines().count(), 100);
}

#[test]
fn export_has_the_cluster_file_of_kr_export() {
    let user = User::new();
    let out = user.home.path().join("out");
    user.done(&["dev", "up", "-d", "--port", "0", "--nodes", "1", "--secure", "scram"]);
    user.done(&["topic", "create", "prices", "-p", "2", "-C", "cleanup.policy=compact"]);
    user.done(&["acl", "add", "--allow", "alice", "--producer", "--topic", "prices"]);
    user.done(&["quota", "set", "--user", "alice", "producer_byte_rate=1MiB/s"]);
    assert_eq!(user.fails(&["dev", "export", "--to", "compose", "--data"]).0, 2);
    user.done(&["dev", "export", "--to", "compose", "--out", &out.display().to_string()]);
    let content =
        |text: String| text.lines().filter(|line| !line.starts_with('#')).collect::<Vec<_>>().join("\n");
    let written = std::fs::read_to_string(out.join("cluster.yaml")).expect("the export has the file");
    assert_eq!(content(written), content(user.done(&["export"])));
}
