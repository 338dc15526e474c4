//! `kr diff`, the dry run and the result share one layout, in which equal changes stand once, with units.

use super::{User, page, text, words};

const FILE: &str = "\
scope: {topics: [shop.*, logs.*]}
defaults: {configs: {retention.ms: 3d}}
topics:
  - {name: logs.t1}
  - {name: logs.t2}
  - {name: logs.t3}
  - {name: logs.t4}
  - {name: shop.orders, partitions: 2, configs: {retention.ms: 14d, cleanup.policy: compact}}
  - {name: shop.refunds, partitions: 6, replication_factor: 1}
";

const ROWS: &str = "\
+ shop.refunds                   6 partitions, 1 replica, retention.ms 3d
~ 4 topics, logs.t1 ... logs.t4  retention.ms 7d (default) -> 3d
~ shop.orders                    retention.ms 30d -> 14d (has no effect unless cleanup.policy includes delete), partitions 1 -> 2
";

const CONSEQUENCE: &str = "shop.orders: the topic is compacted";

fn cluster() -> User {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0"));
    user.done(&words("topic create logs.t1 logs.t2 logs.t3 logs.t4 shop.legacy -p 1"));
    user.done(&words("topic create shop.orders -p 1 -C retention.ms=30d -C cleanup.policy=compact"));
    user.produce_with(&["shop.orders", "--key", "k"], 0..1);
    user.produce("shop.legacy", 0..5);
    std::fs::write(user.home.path().join("topics.yaml"), FILE).unwrap();
    user
}

/// Returns the exit code and the standard output of a line.
fn run(user: &User, line: &str) -> (i32, String) {
    let output = user.command(&words(line)).current_dir(user.home.path()).output().unwrap();
    (output.status.code().unwrap(), text(&output.stdout))
}

#[test]
fn diff_dry_run_and_result_have_the_same_rows() {
    let user = cluster();

    let (code, diff) = run(&user, "diff topics.yaml");
    let headline = "In context \"dev\": 1 topic to create, 5 topics to change, 1 topic to delete\n";
    assert!(code == 3 && diff.starts_with(headline) && diff.contains(ROWS), "{diff}");
    assert!(diff.contains("needs --prune") && diff.contains(CONSEQUENCE), "{diff}");
    assert!(diff.ends_with("Next: `kr apply topics.yaml`\n"), "{diff}");

    let dry_run = page(&user.kr(&["apply", &user.file("topics.yaml", FILE), "--dry-run"]));
    assert!(dry_run.starts_with("Would create 1 topic, change 5 topics"), "{dry_run}");
    assert!(dry_run.contains(ROWS) && dry_run.matches(CONSEQUENCE).count() == 1, "{dry_run}");

    let (_, listed) = run(&user, "apply topics.yaml --dry-run -v");
    assert_eq!(listed.matches("retention.ms 7d (default) -> 3d").count(), 4, "{listed}");
    assert!(run(&user, "apply topics.yaml --dry-run -o csv").1.contains("2592000000,1209600000"));

    assert_eq!(
        run(&user, "apply topics.yaml --yes"),
        (0, format!("Created 1 topic, changed 5 topics\n\n{ROWS}"))
    );
    assert_eq!(
        run(&user, "diff topics.yaml -t logs. --prefix"),
        (0, "In context \"dev\": no differences in these topics and their configs\n".to_owned())
    );
}

#[test]
fn comment_has_the_consequences_and_all_names() {
    let user = cluster();

    let (code, comment) = run(&user, "diff topics.yaml --prune -o markdown");

    assert!(code == 3 && comment.starts_with("### In context") && comment.contains(ROWS), "{comment}");
    assert!(
        comment.contains("- **Warning:** deletes topic \"shop.legacy\" with at most 5 records"),
        "{comment}"
    );
    assert!(comment.contains("<details>") && comment.contains("~ logs.t2 "), "{comment}");
}

#[test]
fn result_has_only_the_changes_that_were_made() {
    let user = cluster();

    let (code, result) = run(&user, "topic create fresh logs.t1 -p 2");

    assert_eq!((code, result.as_str()), (1, "Created 1 topic\n\n+ fresh  2 partitions, 1 replica\n"));
}

#[test]
fn diff_advises_no_apply_that_the_cluster_would_reject() {
    let user = cluster();

    for (topic, reason) in [
        ("configs: {retension.ms: 1d}", "did you mean retention.ms?"),
        ("replication_factor: 2", "INVALID_REPLICATION_FACTOR"),
        ("replication_factor: 1", "Next: "),
    ] {
        user.file("new.yaml", &format!("topics: [{{name: new, {topic}}}]"));
        let (_, diff) = run(&user, "diff new.yaml");
        assert!(diff.contains(reason) && diff.contains("Next: ") == (reason == "Next: "), "{diff}");
    }
}
