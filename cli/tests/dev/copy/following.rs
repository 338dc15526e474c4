//! Tests that a target follows its source, and never keeps less because of that.

use super::Clusters;

const COPY: &str = "copy orders --from old --to new";

impl Clusters {
    fn config(&self, topic: &str, key: &str) -> String {
        self.item(&format!("topic config get {topic} -c new -k {key}"))["configs"][0]["value"]
            .as_str()
            .unwrap()
            .to_owned()
    }
}

#[test]
fn partitions_are_added_with_yes_and_the_others_are_copied_without() {
    let clusters = Clusters::with_orders("");
    clusters.done(COPY);
    clusters.done("topic add-partitions orders 3 -c old --yes");
    clusters.says(&format!("{COPY} --verify"), 0, &["has 2 partitions, and its source 3"]);

    clusters.produce("orders -c old -p 1", 10..11);
    clusters.produce("orders -c old -p 2", 20..21);
    clusters.says(&format!("{COPY} --verify"), 3, &["has 2 partitions, and its source 3", "--yes"]);
    assert_eq!(clusters.values("orders -c new -p 1"), "10");

    clusters.says(
        &format!("{COPY} --dry-run"),
        0,
        &["with --yes", "may move to other partitions", "partitions 2 -> 3"],
    );
    clusters.says(&format!("{COPY} --verify --strict --yes"), 0, &["now has 3 partitions"]);
    assert_eq!(clusters.values("orders -c new -p 2"), "20");
}

#[test]
fn retention_is_raised_with_yes_and_never_lowered() {
    let clusters = Clusters::up("");
    clusters.done("topic create orders -c old -p 1 -C retention.ms=1000000");
    clusters.done(COPY);

    clusters.done("topic config set orders retention.ms=2000000 -c old --yes");
    clusters.says(COPY, 0, &["deletes records earlier than its source"]);
    clusters.says(&format!("{COPY} --verify"), 3, &["deletes records earlier than its source"]);
    clusters.says(&format!("{COPY} --verify --yes"), 0, &["now has retention.ms=2000000"]);
    clusters.done("undo LAST_ID -c new --yes");
    assert_eq!(clusters.config("orders", "retention.ms"), "1000000");

    clusters.done("topic config set orders retention.ms=500000 compression.type=zstd -c old --yes");
    clusters.says(
        &format!("{COPY} --verify --yes"),
        0,
        &["retention.ms=1000000 instead", "compression.type=producer"],
    );
    clusters.says(&format!("{COPY} --verify --yes --strict"), 3, &["retention.ms=1000000 instead"]);
}

#[test]
fn shorter_retention_of_the_target_stays_until_the_user_raises_it() {
    let clusters = Clusters::up("");
    let night = format!("{COPY} --verify --yes");
    clusters.done("topic create orders -c old -p 1");
    clusters.done("topic create orders -c new -p 1 -C retention.ms=1d");
    for days in [7, 7, 30] {
        clusters.done(&format!("topic config set orders retention.ms={days}d -c old --yes"));
        clusters.says(
            &night,
            3,
            &["retention.ms=86400000 instead", "`kr topic config set orders retention.ms="],
        );
    }
    clusters.done(&format!("{night} --exclude-config retention.ms"));
    assert_eq!(clusters.config("orders", "retention.ms"), "86400000");

    clusters.says(&format!("{night} -C retention.ms=2592000000"), 3, &["apply only to new topics"]);
    clusters.done("topic config set orders retention.ms=30d -c new --yes");
    clusters.done("topic config set orders retention.ms=-1 -c old --yes");
    clusters.says(&night, 0, &["now has retention.ms=-1"]);

    clusters.done("topic config set orders retention.ms=1d -c new --yes");
    clusters.says(&night, 3, &["retention.ms=86400000 instead"]);
}

#[test]
fn run_without_progress_raises_only_a_default_retention() {
    let clusters = Clusters::with_orders("");
    let night = format!("{COPY} --verify --yes");
    clusters.done("topic config unset orders retention.ms -c old --yes");
    clusters.done(&night);

    clusters.done("topic config set orders retention.ms=-1 -c old --yes");
    clusters.forget();
    clusters.says(&night, 0, &["now has retention.ms=-1"]);

    clusters.done("topic config set orders retention.ms=1d -c new --yes");
    clusters.forget();
    clusters.says(&night, 3, &["retention.ms=86400000 instead"]);
}

#[test]
fn records_are_copied_although_the_target_rejects_a_change() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic config set orders retention.ms=3600000 -c old --yes");
    clusters.done(COPY);
    clusters.done("topic config set orders retention.ms=-1 -c old --yes");
    clusters.produce("orders -c old -p 1", 10..11);
    clusters
        .done("dev fault add --name new --from kr --api IncrementalAlterConfigs --error POLICY_VIOLATION");
    for option in ["", "--verify"] {
        clusters.says(&format!("{COPY} --yes {option}"), 3, &["deletes records earlier than its source"]);
    }
    assert_eq!(clusters.values("orders -c new -p 1"), "10");
}

#[test]
fn new_topic_keeps_at_least_what_the_defaults_of_its_source_keep() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic config unset orders retention.ms -c old --yes");
    for (name, default, key, expected) in [
        ("longer", "log.retention.ms=2592000000", "retention.ms", "2592000000"),
        ("shorter", "log.retention.ms=3600000", "retention.ms", "604800000"),
        ("compacted", "log.cleanup.policy=compact", "cleanup.policy", "compact"),
    ] {
        clusters.done(&format!("broker config set --default {default} -c old --yes"));
        clusters.done(&format!("{COPY} -p 1 --as {name} --verify"));
        assert_eq!(clusters.config(name, key), expected);
    }
}

#[test]
fn dry_run_lists_only_the_configs_that_change() {
    let clusters = Clusters::up("");
    let dry_run = format!("{COPY} --dry-run");
    clusters.done("topic create orders -c old -p 1 -C retention.ms=1000000");
    clusters.done(COPY);
    assert!(!crate::page(&clusters.kr(&dry_run)).contains("retention.ms"));
    assert!(clusters.done(&dry_run).contains("nothing new"));

    clusters.done("topic config set orders retention.ms=2000000 -c old --yes");
    clusters.says(&dry_run, 0, &["retention.ms 1000s -> 2000s"]);
    assert!(clusters.done(&dry_run).contains("would be changed"));
    assert!(clusters.done(&format!("{COPY} --yes")).contains("changed"));
}

#[test]
fn config_option_reaches_only_new_topics_and_stays_there() {
    let clusters = Clusters::up("");
    clusters.done("topic create orders payments -c old -p 1 -C retention.ms=1d -C max.message.bytes=5000");
    clusters.done(COPY);

    let both = "copy orders payments --from old --to new -C retention.ms=-1 -C max.message.bytes=2000 --yes";
    for _ in 0..2 {
        clusters.says(&format!("{both} --verify --strict"), 0, &["orders already exists"]);
        assert_eq!(clusters.config("orders", "retention.ms"), "86400000");
        assert_eq!(clusters.config("payments", "retention.ms"), "-1");
        assert_eq!(clusters.config("payments", "max.message.bytes"), "2000");
    }

    clusters.says("copy payments --from old --to new --yes", 0, &["now has max.message.bytes=5000"]);
    assert_eq!(clusters.config("payments", "retention.ms"), "-1");
}
