//! Tests that each run of a backup starts from the one before, reports a break once, and continues.

use std::process::Stdio;

use super::{Clusters, text, words};

const GAP: &str = "offsets 10 to 11 of orders-0 were deleted";
const TRUNCATION: &str = "orders-0 has lost records that were copied, from offset 10 on";

fn night(week: u32) -> String {
    format!("copy --regex .* -c old --to-archive week-{week}.kra --verify")
}

impl Clusters {
    /// Backs up `orders` in week 9, and then lets offsets 10 and 11 expire.
    fn with_gap() -> Self {
        let clusters = Self::with_orders("");
        clusters.done(&night(9));
        clusters.produce("orders -c old -p 0", 10..14);
        clusters.done("topic trim orders -c old -p 0 --to 12 --yes");
        clusters
    }

    /// Backs up `orders` in week 9. The source then loses the values 10 to 12, and gets 20 to 23 at their offsets.
    fn with_truncation() -> Self {
        let clusters = Self::with_orders("");
        clusters.done(&night(8));
        // A new leader epoch without a loss is no break.
        clusters.restart("old", "stop");
        clusters.produce("orders -c old -p 0", 10..13);
        clusters.done(&night(9));

        clusters.restart("old", "power-off");
        clusters.produce("orders -c old -p 0", 20..24);
        clusters
    }

    /// Damages the end mark of an archive, as if its last run had been killed.
    fn cut_last_byte(&self, name: &str) {
        let bytes = std::fs::read(self.0.home.path().join(name)).unwrap();
        self.write(name, &bytes[..bytes.len() - 1]);
    }
}

#[test]
fn gap_between_two_files_is_reported_once() {
    let clusters = Clusters::with_gap();
    clusters.says(&night(10), 3, &["the previous backup is week-9.kra", GAP]);
    clusters.done(&night(10));
    clusters.says("copy --from-archive week-10.kra -c new --verify", 3, &[GAP]);
    assert_eq!(clusters.values("orders -c new"), "12 13");

    // Records that expire after their backup are no gap.
    clusters.done("topic trim orders -c old -p 0 --to 14 --yes");
    clusters.says(&night(11), 0, &["the previous backup is week-10.kra"]);
    clusters.done("copy --from-archive week-11.kra --list");
}

#[test]
fn file_of_another_series_counts_only_if_it_is_named() {
    let clusters = Clusters::with_gap();
    clusters.done("copy orders -c old --to-archive day-1.kra --verify");
    clusters.says("copy orders -c old --to-archive a.kra --verify --previous week-9.kra", 3, &[GAP]);
    clusters.says(&format!("{} --previous missing.kra", night(10)), 2, &["--previous none"]);
    clusters.done(&format!("{} --previous none", night(10)));

    clusters.done("topic create orders -c new");
    let other_cluster = "copy orders -c new --to-archive week-11.kra --verify";
    clusters.says(&format!("{other_cluster} --previous week-9.kra"), 6, &["another cluster"]);
    clusters.done(other_cluster);
}

#[test]
fn partition_that_the_first_run_of_a_file_cannot_read_stays_in_the_chain() {
    let clusters = Clusters::with_gap();
    clusters.done("dev fault add --name old --from kr --api ListOffsets --topic orders --partition 0 --error UNKNOWN_SERVER_ERROR");
    clusters.says(&night(10), 1, &[]);
    clusters.done("dev heal --name old");
    clusters.says(&night(10), 3, &[GAP]);
}

#[test]
fn expired_records_of_new_topics_and_partitions_are_gaps() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic create other -c old -p 1");
    clusters.done(&format!("{} --exclude orders", night(1)));
    // The first records of `orders` had expired before it became part of the backup.
    clusters.done(&night(1));

    for week in [1, 2] {
        clusters.done(&format!("topic create new{week} -c old -p 1"));
        clusters.done(&format!("topic add-partitions other {} -c old --yes", week + 1));
        for partition in [format!("new{week} -p 0"), format!("other -p {week}")] {
            clusters.produce(&format!("{partition} -c old"), 0..3);
            clusters.done(&format!("topic trim {partition} -c old --to 3 --yes"));
        }
        clusters.says(
            &night(week),
            3,
            &[&format!("0 to 2 of new{week}-0"), &format!("0 to 2 of other-{week}")],
        );
        clusters.done(&night(week));
    }
}

#[test]
fn records_that_the_source_has_lost_are_kept_under_another_name() {
    let clusters = Clusters::with_truncation();
    let early_restore = "copy orders --from-archive week-9.kra -c new --as early --no-groups";
    clusters.done(early_restore);

    clusters.says(&format!("{} --dry-run", night(9)), 3, &[TRUNCATION]);
    clusters.says(&night(9), 3, &[TRUNCATION, "orders.lost-1"]);
    clusters.says("copy --from-archive week-9.kra -c new --verify", 0, &["left out \"orders.lost-1\""]);
    clusters.done("copy orders.lost-1 --from-archive week-9.kra -c new --verify");
    assert_eq!(clusters.values("orders -c new -g billing"), "5 6 7 8 9 20 21 22 23");
    assert_eq!(clusters.values("orders.lost-1 -c new"), "10 11 12");
    clusters.done(&format!("{} --strict", night(9)));

    // This target has the lost records, so continuing at its offset would skip the new ones.
    clusters.says(early_restore, 1, &[TRUNCATION]);
}

#[test]
fn truncation_between_two_files_is_reported_until_a_run_ends() {
    let clusters = Clusters::with_truncation();
    clusters.says(&night(10), 3, &[TRUNCATION, "kept in week-9.kra"]);
    clusters.cut_last_byte("week-10.kra");
    clusters.says(&night(10), 3, &[TRUNCATION]);
    clusters.done(&night(10));
    assert_eq!(clusters.item("copy --from-archive week-10.kra --list")["records"], 12);
}

#[test]
fn topic_that_is_deleted_during_a_run_is_no_failure() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic create gone -c old -p 1");
    clusters.produce("gone -c old", 0..2);
    clusters.done(&night(1));
    clusters.produce("gone -c old", 2..4);

    // The run retries until the topic is deleted.
    clusters
        .done("dev fault add --name old --from kr --api Fetch --topic gone --error NOT_LEADER_OR_FOLLOWER");
    let mut command = clusters.0.command(&words(&night(1)));
    command.current_dir(clusters.0.home.path());
    let run = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    clusters.done("dev fault wait 1 --name old");
    clusters.done("topic delete gone -c old --yes");
    let output = run.wait_with_output().unwrap();

    let message = text(&output.stderr);
    assert!(output.status.success() && message.contains("was deleted during the run"), "{message}");
    clusters.says("copy --from-archive week-1.kra -c new --verify", 0, &["has deleted topic \"gone\""]);
    assert_eq!(clusters.values("gone -c new"), "0 1");
}
