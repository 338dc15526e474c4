//! Tests of a cluster whose process does not run for a while.

use std::time::Duration;

use serde_json::json;

use super::{User, signal, within};

/// Longer than every timeout of the profile `fast`.
const STALL: Duration = Duration::from_millis(2500);

#[test]
fn stalled_process_has_no_failover_and_logs_the_stall() {
    let users = ["1", "3"].map(|nodes| {
        let user = User::new();
        user.done(&["dev", "up", "-d", "--port", "0", "-n", nodes, "--topic", "orders:3"]);
        user
    });
    let pids = users.each_ref().map(|user| user.item(&["dev", "status"])["pid"].as_u64().expect("it runs"));
    pids.into_iter().for_each(|pid| signal("-STOP", pid));
    std::thread::sleep(STALL);
    pids.into_iter().for_each(|pid| signal("-CONT", pid));

    for user in users {
        user.produce("orders", 0..10);
        assert!(within(Duration::from_secs(60), || user
            .done(&["dev", "logs"])
            .contains("the machine stalled")));
        let epochs = user.done(&["partition", "list", "orders", "--columns", "epoch", "--no-headers"]);
        assert_eq!(epochs.split_whitespace().collect::<Vec<_>>(), ["0"; 3]);
        assert_eq!(user.item(&["quorum", "status"])["leader_epoch"], json!(1));
    }
}
