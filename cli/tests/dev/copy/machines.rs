//! Tests of runs that do not share their progress files.

use std::process::Stdio;

use super::{Clusters, words};

const COPY: &str = "copy orders --from old --to new --verify";

#[test]
fn run_without_progress_or_with_an_outdated_one_continues_records_and_groups() {
    let clusters = Clusters::with_orders("");
    clusters.done(COPY);
    for (next, options) in (10..).zip(["--progress-dir b", "", "--progress-dir c --append"]) {
        clusters.produce("orders -c old -p 0", next..next + 1);
        clusters.done(&format!("topic trim orders -c old -p 0 --to {} --yes", next - 6));
        clusters.done("consume orders -c old -g billing --commit -n 1");
        assert_eq!(clusters.item(&format!("{COPY} {options}"))["records"], 1);
    }
    clusters.forget();
    assert_eq!(clusters.item(&format!("{COPY} --dry-run"))["verified"], 7);
    assert_eq!(clusters.values("orders -c new"), "2 3 4 5 6 7 8 9 10 11 12");
    assert_eq!(clusters.values("orders -c new -g billing"), "8 9 10 11 12");
}

#[test]
fn simultaneous_runs_write_each_record_once() {
    let clusters = Clusters::with_orders("");
    clusters.done(COPY);
    clusters.produce("orders -c old -p 0", 10..600);
    clusters.produce("orders -c old -p 1", 0..300);
    // The rates give the runs different batches.
    let runs = [500, 700, 900].map(|rate| {
        let mut command = clusters
            .0
            .command(&words(&format!("{COPY} --rate {rate} --progress-dir {rate}").replace("--verify", "")));
        command.current_dir(clusters.0.home.path()).stdout(Stdio::null()).spawn().unwrap()
    });
    for mut run in runs {
        assert!(matches!(run.wait().unwrap().code(), Some(0 | 1)));
    }
    clusters.done(COPY);
    for partition in 0..2 {
        let [old, new] =
            ["old", "new"].map(|name| clusters.values(&format!("orders -c {name} -p {partition}")));
        assert_eq!(old, new);
    }
}

#[test]
fn second_tail_copies_only_the_newest_records() {
    let clusters = Clusters::with_orders("");
    let copy = format!("{COPY} --tail 2 --no-groups");
    clusters.done(&copy);
    for values in [10..20, 20..21, 21..30] {
        clusters.produce("orders -c old -p 0", values);
        clusters.done(&copy);
        clusters.forget();
    }
    assert_eq!(clusters.values("orders -c new"), "8 9 18 19 20 28 29");
}

#[test]
fn broker_that_rejects_the_producer_id_of_a_copy_gives_out_another() {
    let clusters = Clusters::with_orders("");
    clusters.done("dev fault add --name new --from kr --api Produce --error INVALID_PRODUCER_EPOCH --once");
    assert_eq!(clusters.item(COPY)["verified"], 8);
    clusters.forget();
    // Like those of release 0.4, these records are recognised only by their content.
    clusters.done("topic trim orders -c old -p 0 --to 4 --yes");
    clusters.produce("orders -c old -p 0", 10..11);
    assert_eq!(clusters.item(COPY)["records"], 1);
}

#[test]
fn group_is_rewound_in_a_quiet_partition_after_a_run_on_another_machine() {
    let clusters = Clusters::with_orders("");
    let copy = "copy orders --from old --to new --verify --yes";
    clusters.done(copy);

    clusters.produce("orders -c old -p 1", 0..1);
    clusters.done("group reset billing -c old -t orders:0 --to latest --yes");
    clusters.done(&format!("{copy} --progress-dir other"));

    clusters.done("group reset billing -c old -t orders:0 --to 8 --yes");
    assert_eq!(clusters.item(copy)["offsets"][0]["target"], 6);
}

#[test]
fn moving_start_without_progress_fails_for_partitions_that_have_no_copy() {
    let clusters = Clusters::with_orders("");
    let copy = "copy orders --from old --to new --offset=-2 --no-groups";
    clusters.done(copy);
    clusters.produce("orders -c old -p 1", 0..5);
    assert!(!crate::page(&clusters.kr(&format!("{copy} --dry-run"))).contains("gap"));
    clusters.forget();
    clusters.says(copy, 3, &["orders-1 starts at offset 3, and may have a gap"]);
}
