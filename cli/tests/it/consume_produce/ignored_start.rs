//! Tests of the warning that a committed offset takes precedence over `-o`.

use super::cluster;
use crate::{FakeCluster, Ran, kr_on};

/// Starts a cluster in which group `g` has read two of the three records in `t-0`.
fn cluster_with_commit() -> FakeCluster {
    let cluster = cluster();
    cluster.state().groups.entry("g".to_owned()).or_default().committed.insert(("t".to_owned(), 0), 2);
    cluster
}

fn run(cluster: &FakeCluster, line: &str) -> Ran {
    kr_on(cluster, &line.split(' ').collect::<Vec<_>>())
}

/// Returns the command in a hint that starts with these words, without its options for the cluster.
fn suggested<'a>(ran: &'a Ran, start: &str) -> Option<&'a str> {
    let command = ran
        .stderr
        .split('`')
        .filter_map(|text| text.strip_prefix("kr "))
        .find(|text| text.starts_with(start))?;
    command.split(" -b ").next()
}

#[test]
fn committed_offset_that_wins_over_an_option_causes_a_warning() {
    for (line, option) in [
        ("consume t -g g -o 0", "-o"),
        ("consume t -g g -o end --commit -q", "-o"),
        ("tail t -g g -o 0 -n 1", "-o"),
    ] {
        let ran = run(&cluster_with_commit(), line);
        let warning = format!(
            "warning: {option} is ignored in 1 of 2 partitions, where group \"g\" has committed offsets: t-0\n"
        );
        assert_eq!((ran.code, ran.stdout.as_str()), (0, "three\n"), "{line}: {}", ran.page());
        assert_eq!(ran.stderr.matches(&warning).count(), 1, "{line}: {}", ran.page());
    }
}

#[test]
fn no_warning_is_printed_for_the_log_start_or_without_a_committed_offset() {
    for line in [
        "consume t -g g",
        "consume t -g g -o start",
        "consume t -X group.id=g --from-beginning",
        "tail t -g g -n 1",
        "consume t -g g -X auto.offset.reset=earliest",
        "consume t -g new -o start --commit",
        "consume u -g g -o start",
    ] {
        let ran = run(&cluster_with_commit(), line);
        assert!(ran.code == 0 && !ran.stderr.contains("warning"), "{line}: {}", ran.page());
    }
}

#[test]
fn suggested_commands_start_at_the_requested_position() {
    for (position, expected, has_reset) in [
        ("0", "one\ntwo\nthree\n", true),
        ("end", "", true),
        ("1", "two\nthree\n", true),
        ("@1710000000123", "", true),
        ("-2", "two\nthree\n", false),
    ] {
        let cluster = cluster_with_commit();
        let ran = run(&cluster, &format!("consume t -g g -o {position}"));
        assert_eq!(run(&cluster, suggested(&ran, "consume").unwrap()).stdout, expected, "{}", ran.page());

        let reset = suggested(&ran, "group reset");
        assert_eq!(reset.is_some(), has_reset, "{}", ran.page());
        if let Some(reset) = reset {
            assert_eq!(run(&cluster, &format!("{reset} --yes")).code, 0, "{reset}");
            assert_eq!(run(&cluster, "consume t -g g").stdout, expected, "{reset}");
        }
    }
}
