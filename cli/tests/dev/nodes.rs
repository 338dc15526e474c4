//! Options for the shape of a new cluster, and `kr dev node`.

use super::*;

fn up(user: &User, options: &str) -> Value {
    user.item(&[&["dev", "up", "-d", "--port", &super::lasting_port()], &words(options)[..]].concat())
}

/// Returns the ids of the nodes with their states in the quorum.
fn quorum_states(user: &User) -> Vec<(i64, String)> {
    let status = user.item(&["dev", "status"]);
    let state = |node: &Value| {
        let state = node["quorum"].as_str().expect("the node answers");
        (node["id"].as_i64().expect("an id"), if state == "observer" { state } else { "voter" }.to_owned())
    };
    status["nodes"].as_array().expect("a list").iter().map(state).collect()
}

fn observers(user: &User) -> Vec<i64> {
    quorum_states(user).into_iter().filter(|(_, state)| state == "observer").map(|(id, _)| id).collect()
}

/// Repeats a command that depends on the progress of the cluster.
fn eventually(user: &User, line: &str) {
    eventually_without(user, line, &[]);
}

/// Like [`eventually`], but fails as soon as an attempt exits with one of these codes.
fn eventually_without(user: &User, line: &str, codes: &[i32]) {
    let began = Instant::now();
    loop {
        let output = user.kr(&words(line));
        if output.status.success() {
            return;
        }
        let may_repeat = output.status.code().is_some_and(|code| !codes.contains(&code));
        assert!(may_repeat && began.elapsed() < Duration::from_secs(60), "kr {line}: {output:?}");
    }
}

fn restart(user: &User) -> Value {
    user.done(&["dev", "down"]);
    user.item(&["dev", "up", "-d"])
}

#[test]
fn broker_of_a_secured_cluster_is_replaced_without_losing_records() {
    let user = User::new();
    up(&user, "--nodes 1 --roles separate --secure plain --topic orders:2:1");
    user.produce("orders", 0..100);
    user.done(&["dev", "add-user", "billing"]);
    let added = user.item(&words("dev node add --set log.retention.ms=30d"));
    assert_eq!((&added["id"], &added["state"]), (&2.into(), &"running".into()));
    assert!(user.done(&words("broker config get 2 --all -o json")).contains("2592000000"));

    let (code, error) = user.fails(&words("dev node remove 1"));
    assert!(code == 6 && error.contains("replicas of 2 partitions") && error.contains("drain 1"), "{error}");
    assert_eq!(user.fails(&words("dev node replace-disk 1 --yes")).0, 6);
    let plan = user.home.path().join("plan.json").display().to_string();
    user.done(&["reassign", "plan", "drain", "1", "--out", &plan]);
    user.done(&["reassign", "run", &plan, "--yes"]);
    let removed = user.item(&words("dev node remove 1"));

    let bootstrap = format!("127.0.0.1:{}", added["broker_port"]);
    assert_eq!(removed["bootstrap_servers"], bootstrap);
    assert_eq!(user.item(&["dev", "env"])["variables"]["KAFKA_BOOTSTRAP_SERVERS"], bootstrap);
    assert_eq!(user.done(&words("broker list -o name")), "2\n");
    assert_eq!(restart(&user)["nodes"], serde_json::json!([2, 101]));
    assert_eq!(user.consume("orders"), (0..100).collect::<Vec<_>>());
    assert!(user.fails(&words("dev node remove 2")).1.contains("only broker"));
}

#[test]
fn static_quorum_is_upgraded_and_moves_to_another_controller() {
    let user = User::new();
    up(&user, "--nodes 1 --roles separate --topic orders:1:1");
    let (_, error) = user.fails(&words("dev node add --roles controller"));
    assert!(error.contains("kr feature upgrade kraft.version=1"), "{error}");
    eventually(&user, "feature upgrade kraft.version=1 --yes");
    restart(&user);
    assert_eq!(user.item(&words("dev node add --roles controller"))["quorum"], "observer");
    restart(&user);
    assert_eq!(observers(&user), [1, 102]);
    eventually(&user, "quorum add 102 --yes");
    assert!(user.fails(&words("dev node remove 101")).1.contains("kr quorum remove 101"));
    eventually(&user, "quorum remove 101 --yes");
    user.done(&words("dev node remove 101"));
    assert_eq!(restart(&user)["nodes"], serde_json::json!([1, 102]));
    assert_eq!(user.done(&words("topic list -o name")), "orders\n");
}

/// The walk-through of `docs/dev/cluster.md`.
#[test]
fn disk_of_a_voter_is_replaced_like_in_production() {
    let user = User::new();
    up(&user, "--quorum dynamic --topic orders:3:3");
    user.produce("orders", 0..100);
    assert_eq!(user.fails(&words("dev node replace-disk 2")).0, 6, "there is no terminal to ask");
    eventually(&user, "dev node replace-disk 2 --yes");
    assert_eq!(observers(&user), [2]);
    let (code, error) = user.fails(&words("dev node replace-disk 3 --yes"));
    assert!(code == 6 && error.contains("no majority"), "{error}");
    let reports_lost_disk = || {
        let output = user.kr(&["doctor"]);
        let is_reported = String::from_utf8_lossy(&output.stdout).contains("has lost its disk");
        assert!(!is_reported || output.status.code() == Some(3), "{output:?}");
        is_reported
    };
    assert!(within(Duration::from_secs(60), reports_lost_disk));
    eventually(&user, "quorum remove 2 --yes");
    // The command fails until the new directory fetches, but must never refuse because of the lost one.
    eventually_without(&user, "quorum add 2 --yes", &[6]);
    restart(&user);
    assert_eq!(observers(&user), [0; 0]);
    user.done(&words("wait --for isr-full --timeout 60s"));
    user.done(&words("dev stop 1 --wait"));
    assert_eq!(user.consume("orders"), (0..100).collect::<Vec<_>>());
}

#[test]
fn chosen_ids_and_feature_levels_have_their_effect() {
    let user = User::new();
    let ready = up(&user, "--node-ids 0 --controller-ids 9 --metadata-version 3.4 --feature group.version=1");
    assert_eq!(ready["nodes"], serde_json::json!([0, 9]));
    let features = user.done(&words("feature list"));
    assert!(
        features.lines().any(|line| line.contains("metadata.version") && line.contains("3.4-IV0")),
        "{features}"
    );
    let (code, error) = user.fails(&words("dev up -d --name old --metadata-version 3.8 --quorum dynamic"));
    assert!(code == 2 && error.contains("3.9-IV0"), "{error}");
    assert_eq!(user.fails(&words("dev up -d --name two --quorum static --feature kraft.version=1")).0, 2);
}

#[test]
fn metadata_version_may_be_a_release_with_a_patch_version() {
    let user = User::new();
    up(&user, "-n 1 --metadata-version 3.9.2");
    let features = user.done(&words("feature list"));
    assert!(features.contains("3.9-IV0"), "{features}");
}

#[test]
fn settings_come_from_files_and_variables_only_on_request() {
    let user = User::new();
    let file = user.home.path().join("server.properties");
    let content = "\u{feff}node.id=7\r\nnum.partitions=4\r\nlog.retention.hours=2\r\nmessage.max.bytes=5000\r\nno.such=1\r\n";
    std::fs::write(&file, content).expect("the file can be written");
    let run = |options: &str| {
        let line = format!(
            "dev run -n 1 --server-properties {} --set message.max.bytes=7000 {options} --",
            file.display()
        );
        let mut command = user.command(&words(&line));
        command.arg(env!("CARGO_BIN_EXE_kr")).args(words("broker config get 1 --all -o csv"));
        let output = command.env("KAFKA_LOG_RETENTION_HOURS", "3").output().expect("kr runs");
        assert!(output.status.success(), "{output:?}");
        (text(&output.stdout), text(&output.stderr))
    };
    let (configs, notes) = run("");
    for expected in ["num.partitions,4,", "log.retention.hours,2,", "message.max.bytes,7000,"] {
        assert!(configs.contains(expected), "{expected}: {configs}");
    }
    assert!(notes.contains("credentials: node.id") && notes.contains("know them: no.such"), "{notes}");
    assert!(run("--from-env").0.contains("log.retention.hours,3,"));
}
