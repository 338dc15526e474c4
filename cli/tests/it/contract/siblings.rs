//! Rules for the step from one command to the next: names in a pipe, and words that sibling verbs read alike.

use super::{Setting, TestRun};

fn with_input(text: &str) -> Setting {
    Setting { stdin: text.into(), ..Setting::clean() }
}

#[test]
fn names_of_a_listing_are_read_by_the_next_command() {
    let test = TestRun::new();
    for (listing, next) in [
        ("partition list orders", "partition describe"),
        ("partition list orders", "partition leaders elect --preferred --dry-run"),
        ("topic list orders", "consume -p 0"),
        ("broker list", "broker describe"),
        ("broker list", "broker config get"),
        ("broker list", "logdir describe"),
        ("txn list", "txn describe --columns state"),
        ("user list", "user delete --dry-run"),
    ] {
        let names = test.run(listing, "-o name", &[]).stdout;
        assert!(!names.is_empty(), "{listing}");
        let typed = test.run(next, &names.replace('\n', " "), &[]);
        let piped = test.run_in(with_input(&names), next, "-", &[]);
        assert_eq!((piped.code, &piped.stdout), (0, &typed.stdout), "{next}: {}", piped.page());

        assert_eq!(test.run_in(with_input(""), next, "-", &[]).page(), "[exit 0]\n", "{next}");
    }
}

#[test]
fn command_for_one_name_reads_one_and_refuses_more() {
    const ARGUMENTS: &str = "-t orders --to earliest --dry-run";
    let test = TestRun::new();
    let run = |input| test.run_in(with_input(input), "group create", &format!("- {ARGUMENTS}"), &[]);
    assert_eq!(run("new\n").page(), test.run("group create", &format!("new {ARGUMENTS}"), &[]).page());

    let ran = run("new\nother\n");
    assert!(ran.code == 2 && ran.stderr.contains("takes one name"), "{}", ran.page());
}

#[test]
fn empty_list_gives_a_document_without_items() {
    let ran = TestRun::new().run_in(with_input("\n"), "broker describe", "- -o json", &[]);
    let document: serde_json::Value = serde_json::from_str(&ran.stdout).unwrap();
    assert_eq!((ran.code, &document["items"]), (0, &serde_json::json!([])));
}

#[test]
fn groups_and_keys_work_as_arguments() {
    let test = TestRun::new();
    for (leaf, argument, option) in [
        ("topic config get", "orders retention.ms", "orders --key retention.ms"),
        ("broker config get", "1 log.retention.ms", "1 --key log.retention.ms"),
    ] {
        let ran = test.run(leaf, argument, &[]);
        assert_eq!((ran.code, ran.stdout), (0, test.run(leaf, option, &[]).stdout), "{leaf}");
    }
    assert!(test.run("offset list", "nope", &[]).stderr.contains("cannot find topic \"nope\""));
    let group = test.run("offset list", "billing", &[]);
    assert!(group.code == 1 && group.stderr.contains("`kr offset list --group billing"), "{}", group.page());
}

#[test]
fn offset_list_has_no_empty_columns() {
    let test = TestRun::new();
    let headings = |args| {
        let table = test.run("offset list", args, &[]).stdout;
        table.lines().next().unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
    };
    assert_eq!(headings("orders"), "TOPIC PARTITION START END");
    assert_eq!(headings("--group billing"), "GROUP TOPIC PARTITION COMMITTED END LAG");
    assert_eq!(headings("orders --columns at,offset,timestamp"), "AT OFFSET TIMESTAMP");
}

#[test]
fn dry_run_lists_all_effects_in_each_format() {
    let test = TestRun::new();
    let run = |format| test.run("group reset", "billing -t orders:0 --to earliest --dry-run -o", &[format]);

    let table = run("table");
    assert!(table.stdout.contains("orders-0  2 -> 0"), "{}", table.page());
    assert!(table.stdout.contains("in total, reads 2 records again"), "{}", table.page());
    assert!(run("name").stderr.contains("billing orders-0  2 -> 0"));
}
