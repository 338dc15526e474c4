//! Tests that `--verify` finds each kind of difference, and accepts those that the user has asked for.

use super::{CLEANER, COMPACTED, Clusters};

#[test]
fn changes_of_the_target_are_differences_with_and_without_the_progress() {
    let clusters = Clusters::with_orders("");
    clusters.write("extra", "2\n");
    let cases = [
        ("produce T extra -p 0", "1 record only in the target", "--append"),
        ("topic trim T -p 0 --to 1 --yes", "1 record missing", "-p 1"),
        (
            "topic config set T retention.ms=86400000 --yes",
            "retention.ms=86400000 instead of -1",
            "--exclude-config retention.*",
        ),
        ("topic add-partitions T 3 --yes", "has 3 partitions, and its source 2", "--append"),
        ("group reset billing -t T:0 --to 4 --yes", "at offset 4 instead of 3", "--no-groups"),
        ("offset delete billing -t T --yes", "has no offset", "--no-groups"),
        ("group create other -t T --to earliest --yes", "an offset only in the target", "-g billing"),
    ];
    for (index, (change, difference, request)) in cases.into_iter().enumerate() {
        let copy = format!("copy orders --from old --to new --as t{index} --verify");
        clusters.done(&copy);
        clusters.done(&(change.replace('T', &format!("t{index}")) + " -c new"));
        clusters.says(&format!("{copy} --dry-run"), 3, &[difference]);
        clusters.forget();
        clusters.says(&format!("{copy} --dry-run"), 3, &[difference]);
        clusters.done(&format!("{copy} --dry-run {request}"));
    }
}

#[test]
fn archive_remembers_a_gap_unless_streams_has_purged_the_records() {
    let clusters = Clusters::up("");
    for (topic, code) in [("orders", 3), ("app-a-repartition", 0)] {
        let backup = format!("copy {topic} -c old --to-archive {topic}.kra");
        clusters.done(&format!("topic create {topic} -c old -p 1"));
        clusters.produce(&format!("{topic} -c old"), 0..10);
        clusters.done(&format!("{backup} --until 3"));
        clusters.done(&format!("topic trim {topic} -c old --to 6 --yes"));
        clusters.says(&format!("{backup} --verify"), code, &["offsets 3 to 5"]);
        clusters.done(&backup);
        let restore = clusters.kr(&format!("copy --from-archive {topic}.kra -c new --verify -o json"));
        assert_eq!(
            (restore.status.code(), super::text(&restore.stdout).contains("offsets 3 to 5")),
            (Some(code), code == 3)
        );
    }
}

#[test]
fn key_whose_tombstone_was_never_copied_is_a_difference_until_it_is_written_again() {
    let clusters = Clusters::up(CLEANER);
    clusters.done(&format!("topic create users -c old {COMPACTED} -C delete.retention.ms=1"));
    clusters.send("users -c old -K :", "gone:1\nkept:1");
    let lines = [
        "copy users --from old --to new",
        "copy users -c old --to-archive a.kra",
        "copy --from-archive a.kra -c new --as restored",
    ];
    let verify = |code, texts: &[&str]| {
        lines.iter().for_each(|line| clusters.says(&format!("{line} --verify"), code, texts))
    };
    verify(0, &[]);
    clusters.erase("gone");
    clusters.says(lines[0], 0, &["may have lost tombstones"]);
    lines[1..].iter().for_each(|line| clusters.says(line, 0, &["1 deleted key"]));
    verify(3, &["1 deleted key with a value in the target"]);
    clusters.send("users -c old -K :", "gone:2");
    verify(0, &[]);
}
