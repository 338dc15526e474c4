//! Tests of positions in a log: times and lag with transaction markers, `--tail`, and the offsets that a group keeps.

use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::json;

use super::{User, words};

/// Starts a cluster with the topic `t`.
fn cluster(partitions: u32) -> User {
    let user = User::new();
    run(&user, &format!("dev up -d -n 1 --port 0 --topic t:{partitions}"));
    user
}

/// Returns the output of a command as one line.
fn run(user: &User, line: &str) -> String {
    words(&user.done(&words(line))).join(" ")
}

/// Writes a file, and returns its path.
fn file(user: &User, content: &str) -> String {
    let path = user.home.path().join("input");
    std::fs::write(&path, content).expect("the file can be written");
    path.to_string_lossy().into_owned()
}

/// Writes records whose value is their age in hours.
fn write_aged(user: &User, options: &str, ages: impl IntoIterator<Item = u64>) {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is set").as_secs();
    let lines: Vec<String> = ages.into_iter().map(|age| format!("{}000:{age}\n", now - age * 3600)).collect();
    run(user, &format!(r"produce t {} -f %T:%v\n {options}", file(user, &lines.concat())));
}

/// Writes each record in its own transaction to an empty partition, and waits for the last marker.
fn write_transactions(user: &User, ages: &[u64]) {
    for age in ages {
        write_aged(user, "--transactional-id app", [*age]);
    }
    run(user, &format!("consume t --follow -n {}", ages.len()));
}

#[test]
fn transaction_marker_neither_starts_nor_ends_a_time_range() {
    let user = cluster(1);
    write_transactions(&user, &[5, 4, 3, 2]);

    for (options, expected) in [
        ("--until -1h", "5 4 3 2"),
        ("--until -1h --follow", "5 4 3 2"),
        ("--until -150m --uncommitted", "5 4 3"),
        ("-o -150m", "2"),
        ("-o -270m --until -150m", "4 3"),
        ("-o -6h", "5 4 3 2"),
        ("-o -1h", ""),
    ] {
        assert_eq!(run(&user, &format!("consume t {options}")), expected, "{options}");
    }

    run(&user, "copy t --as part --offset -270m --until -1h --yes");
    assert_eq!(run(&user, "consume part"), "4 3 2");
}

#[test]
fn wait_ignores_lag_that_is_only_a_marker() {
    let user = cluster(1);
    write_transactions(&user, &[2, 1]);

    run(&user, "group create behind --topic t --to 1");
    user.fails(&words("wait --for lag=behind<1 --timeout 1s"));

    run(&user, "group create done --topic t --to 3");
    run(&user, "wait --for lag=done<1");
}

#[test]
fn tail_prints_the_last_records_if_timestamps_fall() {
    let user = cluster(1);
    write_aged(&user, "", 1..=40);

    assert_eq!(run(&user, "consume t --tail 1"), "40");
    assert_eq!(run(&user, "consume t --tail 3"), "40 39 38");
    assert_eq!(run(&user, "consume t --tail 3 --where value<10||value==39"), "39 9 8");
}

#[test]
fn group_that_commits_skips_nothing_between_two_runs() {
    let user = cluster(2);
    user.produce_with(&words("t -p 0"), 0..1);
    assert_eq!(run(&user, "consume t -g late --commit -o end"), "");
    assert_eq!(run(&user, "consume t -g early --commit -n 1 -o start"), "0");
    assert_eq!(run(&user, "consume t -g viewer -o end"), "");

    user.produce_with(&words("t -p 1"), 1..2);

    assert_eq!(run(&user, "consume t -g late --commit -o end"), "1");
    assert_eq!(run(&user, "consume t -g early --commit -o end"), "1");
    assert_eq!(run(&user, "consume t -g viewer -o end"), "");
}

#[test]
fn import_restores_metadata_and_the_leader_epochs_that_the_log_has() {
    let user = cluster(1);
    user.produce("t", 0..5);
    let import = |content: &str| run(&user, &format!("offset import {} --yes", file(&user, content)));
    let exported = || user.item(&words("offset export g"));
    let mut saved = json!({"group": "g", "topic": "t", "partition": 0, "offset": 3, "leader_epoch": 0});

    for metadata in [" a,\"b\";\tc\n ", r"=1\x0a", "007"] {
        saved["metadata"] = json!(metadata);
        import(&saved.to_string());
        for format in ["json", "jsonl", "yaml", "csv", "tsv"] {
            let export = user.done(&["offset", "export", "g", "-o", format]);
            import("g,t,0,1");
            import(&export);
            assert_eq!(exported(), saved, "{export}");
        }
    }

    import("group,topic,partition,offset,leader_epoch\ng,t,0,2,7");
    assert!(exported()["leader_epoch"].is_null());
}
