//! `kr dev export` and `kr dev import`, with `kr dev` on both sides. The interop suite `interchange` runs Apache Kafka.

use std::path::PathBuf;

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

/// Returns the directory of the cluster `dev`.
fn cluster_dir(user: &User) -> PathBuf {
    user.item(&["dev", "status"])["data_dir"].as_str().expect("a path").into()
}

#[test]
fn export_with_unwritten_partitions_is_imported_unless_records_are_lost() {
    let user = User::new();
    let out = |name: &str| user.home.path().join(name).display().to_string();
    user.done(&words("dev up -d --port 0 --log-dirs 2 --topic orders:1:1 --topic unwritten:4:2"));
    user.produce("orders", 0..10);
    user.done(&words("consume orders -g billing --commit -n 10"));
    let dir = cluster_dir(&user);
    user.done(&["dev", "down"]);

    let export = user.item(&["dev", "export", "--to", "properties", "--data", "--out", &out("whole")]);
    assert_eq!(export["warnings"].as_array().map(Vec::len), Some(0), "{export}");
    let import = user.kr(&["dev", "import", "-d", "--name", "copy", "--port", "0", &out("whole")]);
    assert!(import.status.success() && !text(&import.stderr).contains("partition"), "{import:?}");
    assert_eq!(user.done(&words("consume orders -c copy")).lines().count(), 10);
    user.produce_with(&words("unwritten -c copy"), 0..10);
    assert_eq!(user.done(&words("consume unwritten -c copy")).lines().count(), 10);

    let log_dirs = std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let written = log_dirs.map(|dir| dir.join("orders-0")).find(|replica| replica.exists());
    std::fs::remove_dir_all(written.expect("the replica has a directory")).unwrap();
    user.done(&["dev", "export", "--name", "dev", "--to", "properties", "--data", "--out", &out("lost")]);
    let (_, error) = user.fails(&["dev", "import", "-d", "--name", "lost", "--port", "0", &out("lost")]);
    assert!(error.contains("no broker has the files of partition orders-0, so"), "{error}");
}

#[test]
fn each_form_of_export_says_what_becomes_of_the_schemas() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --nodes 1 --schema-registry=0"));
    user.done(&["dev", "down"]);

    for (form, fate) in [
        ("properties", "no schemas"),
        ("compose", "no schemas"),
        ("strimzi", "no schemas"),
        ("properties --data", "stay in the topic _schemas"),
    ] {
        let out = user.home.path().join(form).display().to_string();
        let export = user.item(&[&["dev", "export", "--out", &out, "--to"], &words(form)[..]].concat());
        assert!(export["warnings"].to_string().contains(fate), "{export}");
    }
}

#[test]
fn missing_log_directory_is_refused_until_it_is_back_or_replaced() {
    let user = User::new();
    let up = words("dev up -d --port 0");
    let aside = user.home.path().join("aside");
    user.done(&words("dev up -d --port 0 --nodes 1 --log-dirs 2 --topic orders:4"));
    user.produce("orders", 0..100);
    let dir = cluster_dir(&user);

    for name in ["node-1", "node-1-dir-2"] {
        let missing = format!("{name} is missing");
        user.done(&["dev", "down"]);
        std::fs::rename(dir.join(name), &aside).unwrap();
        assert!(user.fails(&up).1.contains(&missing));
        let out = user.home.path().join("out").display().to_string();
        assert!(
            user.fails(&["dev", "export", "--to", "properties", "--data", "--out", &out])
                .1
                .contains(&missing)
        );
        assert!(user.fails(&words("dev snapshot save incomplete")).1.contains(&missing));

        assert!(!dir.join(name).exists());
        std::fs::rename(&aside, dir.join(name)).unwrap();
        user.done(&up);
        assert_eq!(user.consume("orders").len(), 100);
    }

    user.done(&["dev", "stop", "1"]);
    std::fs::rename(dir.join("node-1-dir-2"), &aside).unwrap();
    let (_, error) = user.fails(&["dev", "start", "1"]);
    assert!(error.contains("node-1-dir-2 is missing"), "{error}");

    user.done(&["dev", "down"]);
    std::os::unix::fs::symlink("/unmounted/disk", dir.join("node-1-dir-2")).unwrap();
    let (_, error) = user.fails(&up);
    assert!(error.contains("a link to /unmounted/disk") && !error.contains("mkdir"), "{error}");
    std::fs::remove_file(dir.join("node-1-dir-2")).unwrap();

    let (_, error) = user.fails(&up);
    let advice = error.split('`').nth(1).expect("the hint has a command");
    assert!(Command::new("sh").args(["-c", advice]).status().unwrap().success());
    user.done(&up);
}
