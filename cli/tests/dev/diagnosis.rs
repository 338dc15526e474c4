//! Tests of the diagnosis of failed nodes. The interop suite `diagnosis` has more incidents.

use std::process::Child;
use std::time::Duration;

use super::{User, text, within, words};

/// Repeats a command until its output has a text, and returns that output.
pub(super) fn until_printed(user: &User, line: &str, wanted: &str) -> String {
    until(wanted, || {
        let output = user.kr(&words(line));
        text(&output.stdout) + &text(&output.stderr)
    })
}

pub(super) fn until(wanted: &str, read: impl Fn() -> String) -> String {
    let mut seen = String::new();
    let has_it = within(Duration::from_secs(180), || {
        std::thread::sleep(Duration::from_millis(200));
        seen = read();
        seen.contains(wanted)
    });
    assert!(has_it, "no {wanted:?} in {seen}");
    seen
}

#[test]
fn dead_broker_is_one_entry_that_fits_a_small_terminal() {
    let user = User::new();
    user.done(&words("dev up -d --port 0"));
    let topics: String = (0..30).map(|number| format!(" t{number}")).collect();
    user.done(&words(&format!("topic create -p 1 -r 3{topics}")));
    user.done(&words("dev kill 3 --wait"));
    let printed =
        until_printed(&user, "doctor", "ERROR  broker 3 is down\n  30 partitions under-replicated\n");
    let lines = printed.lines().chain([""]);
    assert!(lines.map(|line| line.len().div_ceil(80).max(1)).sum::<usize>() <= 24, "{printed}");
    assert_eq!(
        until_printed(&user, "doctor --all", "t29").matches("under-replicated partition ").count(),
        30
    );
    for name in ["3", "t7", "t7-0"] {
        until_printed(&user, &format!("explain {name}"), "broker 3 is down");
    }
}

#[test]
fn surviving_controller_names_the_voters_that_are_down() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --roles separate --controller-ids 701,702,703"));
    let first = user.item(&words("controller list"));
    let survivor = format!("--bootstrap-controller {}", first["address"].as_str().expect("an address"));
    until_printed(&user, &format!("doctor {survivor}"), "no problems found");
    user.done(&words("dev kill 702 703"));
    for line in [format!("doctor {survivor}"), format!("quorum status --timeout 4s {survivor}")] {
        until_printed(&user, &line, "the quorum is lost: controllers 702,703 do not answer");
    }
}

#[test]
fn two_quorums_with_one_cluster_id_fail_the_checks() {
    let user = User::new();
    let servers = [1, 2].map(|id| {
        let line = format!("dev up -d --port 0 -n 1 --name n{id} --node-ids {id} --quorum dynamic --cluster-id MkU3OEVBNTcwNTJENDM2Qg");
        user.item(&words(&line))["bootstrap_servers"].as_str().expect("an address").to_owned()
    });
    until_printed(
        &user,
        &format!("doctor -b {}", servers.join(",")),
        "ERROR  the bootstrap servers follow different quorums",
    );
}

/// Process that ends with the test.
pub(super) struct Background(pub(super) Child);

impl Drop for Background {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}
