//! Tests of archives in files and pipes.

use std::io::Write;
use std::process::Stdio;

use super::{Clusters, text, words};

#[test]
fn piped_archive_is_loaded_only_if_it_is_complete() {
    let clusters = Clusters::with_orders("");
    let archive = clusters.kr("copy orders -c old --to-archive -").stdout;
    let load = |bytes: &[u8]| {
        let mut command = clusters.0.command(&words("copy --from-archive - -c new"));
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(bytes).unwrap();
        let output = child.wait_with_output().unwrap();
        (output.status.code(), text(&output.stderr))
    };
    let mut damaged = archive.clone();
    damaged[archive.len() - 40] ^= 1;
    for (bytes, reason) in [(&archive[..archive.len() - 1], "is incomplete"), (&damaged[..], "is damaged")] {
        let (code, message) = load(bytes);
        assert!(code == Some(1) && message.contains(reason), "{message}");
        assert_eq!(clusters.done("topic list -c new -o name"), "");
    }
    assert_eq!(load(&archive).0, Some(0));
    assert_eq!(clusters.values("orders -c new -g billing"), "5 6 7 8 9");
    // The cluster of the archive continues the copy.
    clusters.produce("orders -c old -p 0", 10..11);
    assert_eq!(clusters.item("copy orders --from old --to new --verify")["records"], 1);
}

#[test]
fn other_files_are_not_overwritten() {
    let clusters = Clusters::with_orders("");
    let path = clusters.0.home.path().join("notes.txt");
    std::fs::write(&path, "notes").unwrap();
    clusters.says("copy orders -c old --to-archive notes.txt", 6, &["is not an archive"]);
    assert_eq!(std::fs::read_to_string(&path).unwrap(), "notes");
    clusters.done("copy orders -c old --to-archive a.kra");
    clusters.says("copy orders -c old --to-archive a.kra --offset 5", 6, &["was written without --offset"]);
}

#[test]
fn dev_cluster_loads_an_archive_once() {
    let clusters = Clusters::with_orders("");
    clusters.done("copy orders -c old --to-archive a.kra");
    let up = "dev up -d -n 1 --port 0 --name third --secure plain --file a.kra";
    clusters.done(up);
    assert_eq!(clusters.values("orders -c third -g billing --commit -n 2"), "5 6");
    clusters.produce("orders -c third -p 0", 10..11);
    clusters.done("dev down --name third");
    clusters.done(up);
    assert_eq!(clusters.values("orders -c third -g billing"), "7 8 9 10");
}

#[test]
fn earlier_runs_and_the_intact_part_of_a_damaged_archive_are_restored() {
    let clusters = Clusters::with_orders("");
    let backup = || {
        clusters.done("copy orders -c old --to-archive a.kra");
        std::fs::read(clusters.0.home.path().join("a.kra")).unwrap()
    };
    let first = backup();
    // A crash of the machine can leave zeros, which the next run replaces.
    clusters.write("a.kra", [&first[..], &[0; 100]].concat());
    clusters.produce("orders -c old -p 0", 10..12);
    let mut second = backup();
    clusters.done("dev down --name old");
    assert_eq!(clusters.item("copy --from-archive a.kra --list")["records"], 10);

    clusters.write("cut.kra", &second[..second.len() - 1]);
    clusters.says("copy --from-archive cut.kra -c new", 3, &["only the earlier runs", "--salvage"]);
    assert_eq!(clusters.values("orders -c new -g billing"), "5 6 7 8 9");
    clusters.says("copy --from-archive cut.kra -c new --salvage", 3, &["is incomplete"]);
    assert_eq!(clusters.values("orders -c new -g billing"), "5 6 7 8 9 10 11");

    clusters.write("short.kra", &first[..first.len() - 40]);
    clusters.says("copy --from-archive short.kra --list", 3, &["no intact record of orders-0"]);

    second[first.len() - 40] ^= 1;
    clusters.write("bad.kra", second);
    clusters.says("copy --from-archive bad.kra --list", 3, &["is damaged from byte"]);
    clusters.says(
        "copy --from-archive bad.kra -c new --as part --salvage --verify",
        3,
        &["is damaged from byte"],
    );
    assert_eq!(clusters.values("part -c new"), "10 11");
}

#[test]
fn restore_asks_if_retention_would_delete_records_and_fills_an_emptied_topic() {
    let clusters = Clusters::with_orders("");
    clusters.send("orders -c old -p 1 -J", r#"{"value":"old","timestamp":1000}"#);
    clusters.done("copy orders -c old --to-archive a.kra");
    let restore = "copy --from-archive a.kra -c new";
    let short = format!("{restore} --as short -C retention.ms=86400000 --no-groups");
    clusters.says(&format!("{short} -p 1"), 6, &["will soon delete", "--yes"]);
    clusters.says(&short, 6, &["will soon delete", "--yes"]);
    clusters.says(&format!("{short} --yes"), 0, &["will soon delete"]);

    clusters.done(restore);
    clusters.done("topic trim orders -c new --to end --yes");
    clusters.says(&format!("{restore} --verify"), 0, &["has been emptied"]);
    assert_eq!(clusters.values("orders -c new -p 0"), "2 3 4 5 6 7 8 9");
    assert_eq!(clusters.done("offset export billing -c new"), "orders,0,11\n");
}

#[test]
fn archives_of_consecutive_ranges_make_no_group_skip_records() {
    let clusters = Clusters::with_orders("");
    clusters.done("group create audit -c old -t orders:0 --to 8 --yes");
    for range in ["2:7", "7:10"] {
        clusters.done(&format!("copy orders -c old -p 0 --offset {range} --to-archive {range}.kra"));
        clusters.done(&format!("copy --from-archive {range}.kra -c new --append --yes --verify"));
    }
    assert_eq!(clusters.values("orders -c new -g billing"), "5 6 7 8 9");
    assert_eq!(clusters.values("orders -c new -g audit"), "8 9");
}

#[test]
fn older_archive_after_a_newer_one_fails() {
    let clusters = Clusters::with_orders("");
    clusters.done("copy orders -c old --to-archive older.kra");
    clusters.done("topic trim orders -c old --to end --yes");
    clusters.produce("orders -c old -p 0", 10..12);
    clusters.done("copy orders -c old --to-archive newer.kra");
    clusters.done("copy --from-archive newer.kra -c new");
    for _ in 0..2 {
        clusters.says("copy --from-archive older.kra -c new --append", 3, &["already has later records"]);
        clusters.forget();
    }
}

#[test]
fn path_that_cannot_hold_an_archive_is_refused_in_the_plan() {
    let clusters = Clusters::with_orders("");
    let backup = "copy orders -c old --to-archive";
    clusters.says(&format!("{backup} . --dry-run"), 1, &["is a directory"]);
    clusters.says(&format!("{backup} missing/a.kra --dry-run"), 1, &["its directory does not exist"]);
    clusters.says(&format!("{backup} a.kra --dry-run --verify"), 1, &["only compares"]);

    for (output, code) in [("a.kra", 2), ("report.txt", 0)] {
        let home = clusters.0.home.path();
        let mut command = clusters.0.command(&words(&format!("{backup} a.kra")));
        command.current_dir(home).stdout(std::fs::File::create(home.join(output)).unwrap());
        assert_eq!(command.status().unwrap().code(), Some(code));
    }
    clusters.says(&format!("{backup} a.kra --previous typo.kra"), 0, &["typo.kra does not exist"]);
}

#[test]
fn restore_of_a_named_topic_mentions_the_one_that_it_has_replaced() {
    let clusters = Clusters::with_orders("");
    clusters.done("copy orders -c old --to-archive a.kra");
    clusters.done("topic delete orders -c old --yes");
    clusters.done("topic create orders -c old -p 1");
    clusters.done("copy orders -c old --to-archive a.kra");
    clusters.says("copy orders --from-archive a.kra -c new", 0, &["left out \"orders.deleted-1\""]);
}

#[test]
fn what_a_later_run_leaves_out_gets_a_warning() {
    let clusters = Clusters::with_orders("");
    let backup = "copy orders -c old --to-archive a.kra";
    let list = "copy --from-archive a.kra --list";
    let is_quiet = |line: &str| !super::text(&clusters.kr(line).stderr).contains("warning");
    clusters.done(backup);
    assert!(is_quiet(&format!("{backup} --exclude-config segment.ms")) && is_quiet(list));

    let partial = format!("{backup} --no-groups --exclude-config retention.ms");
    clusters.says(&partial, 0, &["that the archive has: retention.ms"]);
    for line in [list, "copy --from-archive a.kra -c new"] {
        clusters.says(line, 0, &["group \"billing\" has offsets of an earlier backup"]);
    }
    assert!(is_quiet(&format!("{list} --no-groups")));
    assert!(is_quiet(backup) && is_quiet(list));
}
