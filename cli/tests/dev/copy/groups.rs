//! Tests that groups which read the copy, or need a decision, stop nothing else.

use std::process::Stdio;
use std::time::Duration;

use super::{Clusters, within, words};

const COPY: &str = "copy orders --from old --to new";

#[test]
fn rewound_group_holds_back_only_its_own_offsets() {
    let clusters = Clusters::with_orders("");
    clusters.done("group create audit -c old -t orders:0 --to 8 --yes");
    clusters.done(COPY);
    clusters.forget();
    clusters.done("group reset billing -c old -t orders:0 --to 3 --yes");
    clusters.done("group reset audit -c old -t orders:0 --to 9 --yes");
    clusters.produce("orders -c old -p 0", 10..11);

    clusters.says(COPY, 6, &["group \"billing\"", "--yes"]);
    assert_eq!(clusters.values("orders -c new -g audit"), "9 10");
    assert_eq!(clusters.values("orders -c new -g billing -n 1"), "5");
    clusters.says(&format!("{COPY} --verify"), 3, &["is at offset 3 instead of 1", "would skip records"]);

    clusters.done(&format!("{COPY} --verify --strict --yes"));
    assert_eq!(clusters.values("orders -c new -g billing -n 1"), "3");
}

#[test]
fn reader_of_the_copy_is_not_rewound_by_a_run_without_progress() {
    let clusters = Clusters::with_orders("");
    clusters.done(COPY);
    clusters.forget();
    assert_eq!(clusters.values("orders -c new -g billing --commit -n 2"), "5 6");

    clusters.says(&format!("{COPY} --verify --yes"), 0, &["is at offset 5 instead of 3"]);
    assert_eq!(clusters.values("orders -c new -g billing"), "7 8 9");
}

#[test]
fn group_with_members_in_the_target_fails_only_if_it_is_named() {
    let clusters = Clusters::with_orders("");
    clusters.done(COPY);
    let mut command = clusters.0.command(&words("consume orders -c new -g billing --follow"));
    let mut member = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    assert!(within(Duration::from_secs(60), || clusters.item("group list -c new")["state"] == "Stable"));

    clusters.says(&format!("{COPY} --verify --yes"), 0, &["has members in the target"]);
    clusters.says(&format!("{COPY} -g billing"), 1, &["stop its members"]);
    member.kill().unwrap();
    member.wait().unwrap();
}
