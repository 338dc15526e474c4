//! Tests that groups which read the copy, or need a decision, stop nothing else, and that no group moves unasked.

use std::process::Stdio;
use std::time::Duration;

use super::{Clusters, text, within, words};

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

#[test]
fn group_skips_records_of_the_target_only_after_a_review_with_their_number() {
    let clusters = Clusters::with_orders("");
    let append = format!("{COPY} --append");
    let offset = || clusters.done("offset export billing -c new");
    clusters.done("topic create orders -c new -p 2 -C retention.ms=-1");
    clusters.produce("orders -c new -p 0", 100..110);
    clusters.done("group create billing -c new -t orders:0 --to 4 --yes");

    clusters.says(&format!("{append} --dry-run"), 0, &["skips 6 unread records in orders"]);
    clusters.says(&append, 6, &["did not move group \"billing\" past 6 unread records"]);
    assert_eq!(offset(), "orders,0,4\n");
    clusters.says(&format!("{append} --yes"), 0, &["skips 6 unread records"]);
    assert_eq!(offset(), "orders,0,13\n");

    // The offset is now the copy's own, and the next run finds further records of the target.
    clusters.produce("orders -c new -p 0", 110..112);
    clusters.produce("orders -c old -p 0", 10..11);
    clusters.done("group reset billing -c old -t orders:0 --to 11 --yes");
    clusters.says(&append, 6, &["past 2 unread records"]);
    clusters.says(COPY, 6, &["past 2 unread records"]);
    clusters.forget();
    clusters.says(&format!("{append} --dry-run"), 0, &["skips 2 unread records", "with --yes"]);
    assert_eq!(offset(), "orders,0,13\n");
}

#[test]
fn group_that_has_read_all_records_of_the_target_moves_without_a_warning_of_skips() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic create orders -c new -p 2");
    // The marker of the transaction takes offset 3.
    clusters.produce("orders -c new -p 0 --transactional-id shop", 100..103);
    clusters.says(&format!("{COPY} --append --dry-run"), 0, &["starts after 3 records in orders"]);
    clusters.done("group create billing -c new -t orders:0 --to 3 --yes");

    let message = text(&clusters.kr(&format!("{COPY} --append --yes")).stderr);
    assert!(!message.contains("skip"), "{message}");
    assert_eq!(clusters.values("orders -c new -g billing -n 1"), "5");
}

#[test]
fn copy_within_one_cluster_changes_groups_only_on_request() {
    let clusters = Clusters::with_orders("");
    let address = clusters.address("old");
    let sides =
        ["-c old --from old".to_owned(), "-c old --to old".to_owned(), format!("--from {address} --to old")];
    for (index, sides) in sides.iter().enumerate() {
        clusters.says(
            &format!("copy orders {sides} --as copy-{index} --verify --strict"),
            0,
            &["--all-groups"],
        );
    }
    assert_eq!(clusters.done("offset export billing -c old"), "orders,0,5\n");

    for (index, option) in ["--all-groups", "-g billing"].iter().enumerate() {
        let copied = clusters.item(&format!("copy orders -c old --from old --as copy-{index} {option}"));
        assert_eq!(copied["offsets"][0]["target"], 3);
    }
}

#[test]
fn restore_into_the_original_topic_does_not_move_a_rewound_group_unasked() {
    let clusters = Clusters::with_orders("");
    let restore = "copy --from-archive a.kra -c old";
    clusters.done("copy orders -c old --to-archive a.kra");
    clusters.done("group reset billing -c old -t orders:0 --to 3 --yes");

    clusters.says(restore, 6, &["did not replace the offsets"]);
    assert_eq!(clusters.done("offset export billing -c old"), "orders,0,3\n");
    clusters.says(&format!("{restore} --yes"), 0, &["are replaced"]);
    assert_eq!(clusters.done("offset export billing -c old"), "orders,0,5\n");
}

#[test]
fn consumer_that_reaches_an_offset_of_an_earlier_run_is_not_rewound() {
    let clusters = Clusters::with_orders("");
    clusters.done(COPY);
    clusters.done("group reset billing -c old -t orders:0 --to 3 --yes");
    clusters.done(COPY);
    assert_eq!(clusters.values("orders -c new -g billing --commit -n 2"), "3 4");
    clusters.says(COPY, 0, &["keeps offset 3 in orders-0"]);
}

#[test]
fn group_with_an_offset_in_another_partition_skips_records_only_after_a_confirmation() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic create orders -c new -p 2 -C retention.ms=-1");
    clusters.produce("orders -c new -p 0", 100..104);
    clusters.done("group create billing -c new -t orders:1 --to 0 --yes");
    clusters.says(&format!("{COPY} --append"), 6, &["past 4 unread records"]);
}

#[test]
fn offset_of_a_share_group_is_not_taken_for_that_of_its_consumers() {
    let clusters = Clusters::with_orders("");
    clusters.done("group config set workers share.auto.offset.reset=earliest -c old --yes");
    clusters.done("consume orders -c old --share workers -n 3");
    clusters.done(COPY);
    clusters.done("group reset workers -t orders:0 --to 7 -c new --yes");
    clusters.says(&format!("{COPY} --verify"), 0, &["it skips records unless"]);
}

#[test]
fn share_group_keeps_its_acknowledgements_until_its_start_offset_changes() {
    let clusters = Clusters::with_orders("");
    clusters.done("group create workers --type share -c old -t orders:0 --to 5 --yes");
    clusters.done(COPY);
    clusters.done("consume orders -c new --share workers -n 5");
    let state = || clusters.done("group describe workers -c new");
    let acknowledged = state();

    let copy = format!("{COPY} -g workers");
    assert_eq!(clusters.item(&copy)["offsets"][0]["target"], 3);
    assert_eq!(state(), acknowledged);

    clusters.done("group reset workers -c old -t orders:0 --to 4 --yes");
    assert_eq!(clusters.item(&copy)["offsets"][0]["target"], 2);
}
