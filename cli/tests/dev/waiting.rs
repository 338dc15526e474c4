//! Tests of `--wait` after faults that the cluster cannot fully recover from.

use super::{User, text};

#[test]
fn wait_does_not_wait_for_what_the_faults_make_impossible() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "--port", "0"]);
    user.done(&["topic", "create", "solo", "--assign", "3"]);
    let killed = user.kr(&["dev", "kill", "3", "--wait"]);
    assert!(killed.status.success(), "{killed:?}");
    assert_eq!(text(&killed.stderr), "warning: no running broker can lead 1 partition (solo-0)\n");
    assert_eq!(user.item(&["dev", "status"])["offline_partitions"], 1);

    let (code, message) = user.fails(&["dev", "kill", "2", "--wait"]);
    assert!(code == 3 && message.contains("no majority with 1 of 3 controllers running"), "{code} {message}");

    user.done(&["dev", "heal", "--wait"]);
    assert_eq!(user.item(&["dev", "status"])["offline_partitions"], 0);
    user.done(&["dev", "partition", "3"]);
    user.done(&["dev", "start", "all", "--wait"]);
    assert_eq!(user.item(&["dev", "status"])["offline_examples"][0], "solo-0");
}

#[test]
fn moved_partition_with_one_replica_has_a_leader_after_a_crash() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "--port", "0"]);
    user.done(&["topic", "create", "solo", "--assign", "3"]);
    let plan = user.home.path().join("plan.json");
    let moves = r#"{"version":1,"partitions":[{"topic":"solo","partition":0,"replicas":[2]}]}"#;
    std::fs::write(&plan, moves).expect("the file can be written");
    user.done(&["reassign", "run", &plan.to_string_lossy(), "--yes"]);
    user.done(&["dev", "kill", "2", "--wait"]);
    user.done(&["dev", "heal", "--wait"]);
    assert_eq!(user.item(&["topic", "describe", "solo"])["partitions"][0]["leader"], 2);
}
