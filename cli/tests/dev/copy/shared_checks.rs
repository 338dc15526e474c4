//! Tests the warnings of `kr produce` and `kr copy` about records that do not fit their target.

use super::{Clusters, User, text};

impl Clusters {
    fn only_old(options: &str) -> Self {
        let clusters = Self(User::new());
        clusters.done(&format!("dev up -d -n 1 --port 0 --name old {options}"));
        clusters
    }

    /// Returns the warnings of a command that succeeds.
    #[track_caller]
    fn warnings_of(&self, line: &str) -> String {
        let output = self.kr(line);
        let message = text(&output.stderr);
        assert!(output.status.success(), "{line}: {message}");
        message.lines().filter(|line| line.starts_with("warning")).collect()
    }
}

#[test]
fn produce_warns_of_kept_partitions_and_timestamps_only_if_the_target_differs() {
    let clusters = Clusters::only_old("");
    clusters.done("topic create source same -p 3 -C retention.ms=-1");
    clusters.done("topic create wide -p 12 -C retention.ms=-1");
    clusters.done("topic create week -p 3 -C retention.ms=7d");
    clusters.done("topic create table -p 3 -C retention.ms=7d -C cleanup.policy=compact");
    let keyed: Vec<_> = (0..30).map(|index| format!("key-{index}:value\n")).collect();
    clusters.send("source -K : -T -30d", keyed.concat());
    clusters.write("lines", clusters.done("consume source -J"));

    let warnings = |options: &str| clusters.warnings_of(&format!("produce {options} -J lines"));
    assert!(warnings("wide").contains("has 12 partitions, and its source 3"));
    assert!(warnings("week").contains("week will soon delete old records"));
    assert!(warnings("same --partitioner crc32").contains("override --partitioner"));
    for options in ["same", "table", "wide --ignore partition", "wide -p 0", "week --ignore timestamp"] {
        assert_eq!(warnings(options), "", "{options}");
    }
}

#[test]
fn tombstone_in_another_partition_than_its_key_gets_a_warning_if_the_user_may_read() {
    let clusters = Clusters::only_old("--secure plain");
    clusters.done("topic create users -p 3 -C cleanup.policy=compact");
    clusters.done("topic create events -p 3");
    clusters.send("users -K : -p 1", "user-17:ada");
    clusters.send("events -K : -p 1", "user-17:ada");
    clusters.done("dev add-user writer --name old");
    clusters.done("acl add --allow writer --op write -t users --yes");
    let variables = clusters.done("dev env --name old --user writer");
    let file = variables.lines().find_map(|line| line.strip_prefix("export KR_JAVA_CONFIG=")).unwrap();
    clusters.done(&format!("context import java {file} --name writer"));
    clusters.write("tombstone", "user-17:");

    let warnings = |options: &str| clusters.warnings_of(&format!("produce {options} -K : -Z tombstone"));
    assert!(warnings("users -c old").contains("does not delete its key's record in partition 1"));
    for options in ["users -c writer -T -30d", "events -c old", "users -c old -p 1", "users -c old"] {
        assert_eq!(warnings(options), "", "{options}");
    }
}

#[test]
fn repeated_tail_warns_only_if_it_skips_new_records() {
    let clusters = Clusters::only_old("");
    clusters.done("topic create orders -p 1");
    for (values, expected) in [(0..10, ""), (10..12, ""), (12..20, "skips offsets 12 to 17 of orders-0")] {
        clusters.produce("orders", values);
        for target in ["--as newest", "--to-archive newest.kra"] {
            let warnings = clusters.warnings_of(&format!("copy orders {target} --tail 2"));
            assert!(warnings.contains(expected), "{target}: {warnings}");
            assert_eq!(warnings.is_empty(), expected.is_empty(), "{target}: {warnings}");
        }
    }
}
