//! Tests of `kr dev fault` on a cluster of three nodes. `kr produce` with a client id of its own is the application.

use super::User;

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

#[test]
fn rule_fires_once_in_the_cluster_and_outlives_a_kill() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --topic orders:3"));
    let added = user.item(&words("dev fault add --api produce --topic orders --close after --once"));
    assert_eq!((added["id"].as_u64(), added["action"].as_str()), (Some(1), Some("close-after")));

    user.produce("orders", 0..3);
    let (code, stderr) = user.fails(&words("dev fault wait --timeout 0"));
    assert!(code == 3 && stderr.contains("fault rule 1 has 0 of 1 hit"), "{code} {stderr}");

    user.done(&words("dev kill all"));
    user.done(&words("dev start all --wait"));
    for partition in ["0", "1", "2"] {
        let first = 3 + partition.parse::<u32>().expect("a number");
        user.produce_with(&["orders", "--partition", partition, "-X", "client.id=app"], first..first + 1);
    }
    let waited = user.item(&words("dev fault wait 1"));
    assert_eq!((waited["hits"].as_u64(), waited["state"].as_str()), (Some(1), Some("done")));
    // `kr produce` is idempotent.
    assert_eq!(user.consume("orders"), [0, 1, 2, 3, 4, 5]);

    let (code, stderr) = user.fails(&words("dev fault wait 1 --hits 2"));
    assert!(code == 3 && stderr.contains("has reached its limit"), "{code} {stderr}");
    let (code, stderr) = user.fails(&words("dev fault remove 1 2"));
    assert!(code == 1 && stderr.contains("there is no fault rule 2"), "{code} {stderr}");
    assert_eq!(user.done(&words("dev fault remove 1 -o name")), "1\n");
    assert_eq!(user.fails(&words("dev fault wait")).0, 3);

    let added = user.item(&words("dev fault add --node 1-2 --silence"));
    assert_eq!(added["options"], "--node 1,2 --silence");
    user.done(&words("dev heal"));
    assert_eq!(user.done(&words("dev fault list -o name")), "");
}

#[test]
fn rule_that_can_never_fire_is_refused_with_advice() {
    let user = User::new();
    for (options, advice) in [
        ("--api Prodcue --silence", "did you mean Produce?"),
        ("--error NOT_LEADER_OR_FOLOWER", "did you mean NOT_LEADER_OR_FOLLOWER?"),
        ("--api Heartbeat --error MESSAGE_TOO_LARGE", "Heartbeat can return COORDINATOR_LOAD_IN_PROGRESS, "),
        ("--api Fetch --group billing --silence", "Fetch requests name no group"),
        ("--api PushTelemetry --silence", "does not support PushTelemetry"),
        ("--api Vote --silence", "add --from node"),
        ("--delay 500", "use 500ms or 500s"),
        ("--silence --chance 10", "such as 10% or 0.1"),
    ] {
        let (code, stderr) = user.fails(&words(&format!("dev fault add {options}")));
        assert!(code == 2 && stderr.contains(advice), "{options}: {code} {stderr}");
    }
}
