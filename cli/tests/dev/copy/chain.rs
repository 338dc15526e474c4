//! Tests that each run of a backup starts from the one before, reports a break once, and continues.

use std::process::Stdio;

use super::{Clusters, text, words};

const GAP: &str = "offsets 10 to 11 of orders-0 were deleted";
const TRUNCATION: &str = "lost records of orders-0 after they were copied, starting at offset 10";
const UNCHECKED: &str = "cannot rule out a truncation of orders-0";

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

    /// Runs the backups of some weeks while the selected requests fail.
    fn fail_nights(&self, weeks: &[u32], requests: &str) {
        self.done(&format!(
            "dev fault add --name old --from kr {requests} --error TOPIC_AUTHORIZATION_FAILED"
        ));
        for week in weeks {
            assert!(!self.kr(&night(*week)).status.success());
        }
        self.done("dev heal --name old");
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
fn gap_is_found_after_files_that_lack_the_partition_or_its_topic() {
    for part in ["--topic orders --partition 0", "--topic orders"] {
        let clusters = Clusters::with_gap();
        clusters.done("topic create other -c old -p 1");
        clusters.fail_nights(&[10, 11], &format!("--api ListOffsets {part}"));

        clusters.says(&night(12), 3, &["the previous backup is week-11.kra", GAP]);
        clusters.done(&night(13));
    }
}

#[test]
fn new_topic_stays_new_while_it_cannot_be_read() {
    let clusters = Clusters::with_orders("");
    clusters.done(&night(1));
    clusters.done("topic create other -c old -p 1");
    clusters.produce("other -c old", 0..3);
    clusters.fail_nights(&[1, 2], "--api ListOffsets --topic other");

    clusters.done("topic trim other -c old --to 2 --yes");
    clusters.says(&night(3), 3, &["0 to 1 of other-0"]);
}

#[test]
fn records_of_the_file_before_a_failed_night_are_no_gap() {
    let clusters = Clusters::with_orders("");
    clusters.done(&night(1));
    clusters.fail_nights(&[2], "--api Fetch --topic orders");

    clusters.done("topic trim orders -c old -p 0 --to 10 --yes");
    clusters.says(&night(3), 0, &["the previous backup is week-2.kra"]);
}

#[test]
fn unread_partition_without_a_known_end_gets_a_warning() {
    let clusters = Clusters::with_orders("");
    clusters.fail_nights(&[1], "--api ListOffsets --topic orders --partition 0");
    clusters.says(&night(2), 0, &["cannot check orders-0 for a gap before offset 2"]);
}

#[test]
fn dumps_of_named_topics_are_a_series_only_if_they_have_dates() {
    let clusters = Clusters::with_orders("");
    let dump = |name: &str| format!("copy orders -c old --to-archive {name}.kra --verify");
    for name in ["ticket-2011", "2027-W04", "20270131"] {
        clusters.done(&dump(name));
    }
    clusters.produce("orders -c old -p 0", 10..14);
    clusters.done("topic trim orders -c old -p 0 --to 12 --yes");

    clusters.says(&dump("ticket-2030"), 0, &["did not check for gaps since ticket-2011.kra"]);
    clusters.done("copy --from-archive ticket-2030.kra --list");
    clusters.says(&dump("2027-W05"), 3, &[GAP]);
    clusters.says(&dump("20270201"), 3, &[GAP]);
}

#[test]
fn truncation_whose_offsets_have_expired_gets_a_warning() {
    let clusters = Clusters::with_truncation();
    clusters.done("topic trim orders -c old -p 0 --to 13 --yes");
    clusters.says(&night(10), 0, &[UNCHECKED, "before offset 13"]);
    clusters.says(&night(9), 0, &[UNCHECKED]);
}

#[test]
fn clean_election_gets_one_warning_and_only_if_all_copied_records_have_expired() {
    let clusters = Clusters::with_orders("");
    let expect_warning = |is_expected: bool| {
        for line in [night(1).as_str(), "copy orders --from old --to new --no-groups --verify"] {
            let output = clusters.kr(line);
            assert!(output.status.success(), "{line}: {output:?}");
            assert_eq!(text(&output.stderr).contains("cannot rule out"), is_expected, "{line}: {output:?}");
        }
    };
    expect_warning(false);
    clusters.restart("old", "stop");
    expect_warning(false);

    clusters.done("topic trim orders -c old -p 0 --to 10 --yes");
    clusters.restart("old", "stop");
    expect_warning(true);
    expect_warning(false);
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
    clusters.says(early_restore, 3, &[TRUNCATION]);
}

#[test]
fn truncation_between_two_files_is_reported_until_a_run_ends() {
    let clusters = Clusters::with_truncation();
    clusters.says(&night(10), 3, &[TRUNCATION, "still in week-9.kra"]);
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

#[test]
fn run_that_cannot_read_a_group_keeps_its_earlier_offsets() {
    let clusters = Clusters::with_orders("");
    clusters.done("group create audit -c old -t orders --to earliest");
    clusters.done(&night(1));
    clusters.done("dev fault add --name old --from kr --api OffsetFetch --error GROUP_AUTHORIZATION_FAILED");
    assert!(!clusters.kr(&night(1)).status.success());
    clusters.done("dev heal --name old");
    clusters.done("group delete audit -c old --yes");

    let restore = "copy orders --from-archive week-1.kra --as restored --group audit -c old --yes";
    clusters.says(restore, 3, &["the archive is incomplete"]);

    assert!(text(&clusters.kr("offset export audit -c old").stdout).contains("restored,0,0"));
}
