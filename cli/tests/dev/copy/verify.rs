//! Tests that `--verify` finds each kind of difference, and accepts those that the user has asked for.

use super::{CLEANER, COMPACTED, Clusters};

#[test]
fn changes_of_the_target_are_losses_or_warnings_with_and_without_the_progress() {
    let clusters = Clusters::with_orders("");
    clusters.write("extra", "2\n");
    let cases = [
        ("produce T extra -p 0", 3, "1 record only in the target", "--append"),
        ("topic trim T -p 0 --to 1 --yes", 3, "1 record missing", "-p 1"),
        (
            "topic config set T retention.ms=86400000 --yes",
            3,
            "retention.ms=86400000 instead of -1",
            "--exclude-config retention.*",
        ),
        ("group reset billing -t T:0 --to 4 --yes", 3, "at offset 4 instead of 3", "--no-groups"),
        ("offset delete billing -t T --yes", 3, "has no offset", "--no-groups"),
        ("group reset billing -t T:0 --to 2 --yes", 0, "at offset 2 instead of 3", "--no-groups"),
        ("consume T -g billing --commit -n 1", 0, "at offset 4 instead of 3", "--no-groups"),
        ("group create other -t T --to earliest --yes", 0, "an offset only in the target", "-g billing"),
        ("topic add-partitions T 3 --yes", 0, "has 3 partitions, and its source 2", "--append"),
    ];
    for (index, (change, code, difference, request)) in cases.into_iter().enumerate() {
        let copy = format!("copy orders --from old --to new --as t{index} --verify");
        clusters.done(&copy);
        clusters.done(&(change.replace('T', &format!("t{index}")) + " -c new"));
        clusters.says(&format!("{copy} --dry-run"), code, &[difference]);
        clusters.forget();
        clusters.says(&format!("{copy} --dry-run"), code, &[difference]);
        clusters.says(&format!("{copy} --dry-run --strict"), 3, &[difference]);
        clusters.done(&format!("{copy} --dry-run --strict {request}"));
    }
}

#[test]
fn higher_offset_is_ascribed_to_consumers_only_if_one_has_committed_it() {
    let clusters = Clusters::with_orders("");
    let copy = "copy orders --from old --to new --verify";
    clusters.done(copy);

    clusters.done("consume orders -c new -g billing --commit -n 1");
    clusters.says(&format!("{copy} --dry-run"), 0, &["as its consumers have read further"]);

    clusters.done("group reset billing -t orders:0 -c new --to 5 --yes");
    clusters.says(&format!("{copy} --dry-run"), 0, &["it skips records unless its consumers have read them"]);
}

#[test]
fn quiet_topic_whose_copies_have_expired_in_the_source_is_no_loss() {
    let clusters = Clusters::up("--set log.retention.check.interval.ms=3600000");
    for (topic, age, code) in [("quiet", "-10d", 0), ("trimmed", "-1d", 3)] {
        let copy = format!("copy {topic} --from old --to new --verify");
        clusters.done(&format!("topic create {topic} -c old -p 1"));
        clusters.send(&format!("{topic} -c old -T {age} --unsafe=expired-record"), "1\n2\n3");
        clusters.done(&format!("topic trim {topic} -c old --to offset:1 --yes"));
        clusters.done(&copy);
        clusters.forget();

        clusters.done(&format!("topic trim {topic} -c old --to end --yes"));
        clusters.produce(&format!("{topic} -c old"), 4..5);
        clusters.says(&copy, code, &["no record in common"]);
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
        clusters.done(&format!("{backup} --verify"));
        let restore = clusters.kr(&format!("copy --from-archive {topic}.kra -c new --verify -o json"));
        assert_eq!(
            (restore.status.code(), super::text(&restore.stdout).contains("offsets 3 to 5")),
            (Some(code), code == 3)
        );
    }
}

#[test]
fn missed_tombstone_is_found_and_written() {
    let clusters = Clusters::up(CLEANER);
    clusters.done(&format!("topic create users -c old {COMPACTED} -C delete.retention.ms=1"));
    clusters.send("users -c old -K :", "gone:1\nkept:1");
    let lines = [
        "copy users --from old --to new",
        "copy users -c old --to-archive a.kra",
        "copy --from-archive a.kra -c new --as restored",
    ];
    let late = "copy users --from old --to new --as late";
    let forgetful = "copy users --from old --to new --as forgetful --yes";
    lines.iter().chain([&late, &forgetful]).for_each(|line| clusters.says(line, 0, &[]));

    clusters.erase("gone");
    // A run with --until looks for no tombstones, and passes their offsets.
    clusters.done(&format!("{late} --until 1000000"));
    clusters.says(&format!("{forgetful} --progress-dir b"), 3, &["keeps 1 key that the source lacks"]);
    for topic in ["late", "forgetful"] {
        assert_eq!(clusters.values(&format!("{topic} -c new --latest-per-key -f %k\\n")), "gone kept filler");
    }
    for line in &lines[..2] {
        clusters.says(
            &format!("{line} --verify --dry-run"),
            3,
            &["1 deleted key with a value in the target"],
        );
        clusters.says(line, 0, &["users gets 1 tombstone"]);
    }
    lines.iter().for_each(|line| clusters.says(&format!("{line} --verify --strict"), 0, &[]));
    for topic in ["users", "restored"] {
        assert_eq!(clusters.values(&format!("{topic} -c new --latest-per-key -f %k\\n")), "kept filler");
    }

    clusters.send("users -c old -K :", "new:1");
    let review = super::text(&clusters.kr(&format!("{late} --verify")).stderr);
    assert!(
        review.contains("keeps 1 key that the source has deleted") && !review.contains("gets 1 tombstone"),
        "{review}"
    );
}

#[test]
fn partial_run_or_raised_retention_hides_no_missed_tombstone() {
    let clusters = Clusters::up(CLEANER);
    let compacted = COMPACTED.replace("-p 1", "-p 2");
    clusters.done(&format!("topic create users -c old {compacted} -C delete.retention.ms=3000"));
    // The partitioner puts these keys into partition 0.
    clusters.send("users -c old -K :", "left:1\nfiller:1");
    let lines = |name: &str| {
        [
            format!("copy users --from old --to new --as {name}"),
            format!("copy users -c old --to-archive {name}.kra"),
        ]
    };
    ["partial", "stopped", "raised"]
        .iter()
        .flat_map(|name| lines(name))
        .for_each(|line| clusters.says(&line, 0, &[]));

    clusters.erase("left");
    clusters.send("users -c old -K : -p 1", "other:1");
    for (name, options) in [("partial", "-p 1"), ("stopped", "--until 2")] {
        for line in lines(name) {
            clusters.done(&format!("{line} {options}"));
            clusters.says(&line, 0, &["gets 1 tombstone"]);
        }
    }
    clusters.done("topic config set users delete.retention.ms=1d -c old --yes");
    lines("raised").iter().for_each(|line| clusters.says(&format!("{line} --yes"), 0, &["gets 1 tombstone"]));
}

#[test]
fn partial_copy_that_is_copied_back_deletes_no_key_of_the_original() {
    let clusters = Clusters::up("");
    clusters.done("topic create users -c old -p 1 -C cleanup.policy=compact");
    clusters.send("users -c old -K :", "a:1\nb:1");
    clusters.done("copy users --from old --to new --tail 1");
    // The marker of the transaction leaves an offset for a tombstone.
    clusters.send("users -c new -K : --transactional-id shop", "c:1");
    clusters.says("copy users --from new --to old --yes", 3, &["keeps 1 key that the source lacks"]);
    assert_eq!(clusters.values("users -c old -f %k\\n"), "a b c");
}

#[test]
fn originals_with_append_time_are_no_replaced_timestamps() {
    let clusters = Clusters::up("");
    clusters.done("topic create orders -c old -p 1 -C message.timestamp.type=LogAppendTime");
    clusters.produce("orders -c old", 0..3);
    clusters.done("copy orders --from old --to new");
    clusters.produce("orders -c new", 3..5);
    clusters.done("copy orders --from new --to old --yes --verify --strict");
}
