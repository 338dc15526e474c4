//! Tests that `kr produce` accounts for the input that it does not write, and saves it with `--failed`.

use std::fs;
use std::io::Write;
use std::process::Stdio;

use kr_test_support::fake::{FakeCluster, Reply};
use kr_wire::error_code::ErrorCode;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{cluster, stdin};
use crate::{kr_on, kr_with, process};

struct Files(TempDir);

impl Files {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).to_str().unwrap().to_owned()
    }

    fn with(&self, name: &str, content: &str) -> String {
        fs::write(self.path(name), content).unwrap();
        self.path(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    /// Removes the directory from the paths in a text.
    fn shorten(&self, text: &str) -> String {
        text.replace(&self.path(""), "")
    }
}

/// Returns a cluster whose topic `u` rejects records without a key.
fn compacted() -> FakeCluster {
    let cluster = cluster();
    cluster.state().topics.get_mut("u").unwrap().configs.insert("cleanup.policy".into(), "compact".into());
    cluster
}

#[test]
fn rejected_first_line_does_not_stop_a_long_input() {
    let input = format!(":no key\n{}", "k:v\n".repeat(20_005));
    let ran = kr_with(&compacted(), stdin(&input), &["produce", "u", "-K", ":", "-Z"]);
    assert!(ran.code == 1 && ran.stderr.starts_with("20005 records written, 1 failed\n"), "{}", ran.page());
}

#[test]
fn command_stops_and_says_where_if_the_cluster_accepts_nothing() {
    let (files, input) = (Files::new(), "a\n".repeat(20_005));
    let args = [
        "produce",
        "u",
        &files.with("in", &input),
        "-p",
        "9",
        "--failed",
        &files.path("failed"),
        "-o",
        "json",
    ];
    let ran = kr_on(&cluster(), &args);
    let report: Value = serde_json::from_str(&files.shorten(&ran.stdout)).unwrap();
    let lines = |first: u64, last: u64| json!({"count": last + 1 - first, "ranges": [{"file": "in", "first": first, "last": last}]});
    assert_eq!(
        (&report["summary"]["failed"], &report["summary"]["not_read"]),
        (&lines(1, 20_000), &lines(20_001, 20_005))
    );
    assert_eq!(report["errors"][0]["name"], ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.name());
    assert!(ran.code == 1 && ran.stderr.contains("none of the first 20000 records"), "{}", ran.stderr);
    assert!(files.read("failed") == input);
}

#[test]
fn rejected_invalid_and_unread_lines_are_saved_in_order() {
    let (cluster, files) = (compacted(), Files::new());
    let (a, b) = (files.with("a", "\u{feff}:1\r\nk:2\r\n3\r\nk:4"), files.with("b", "k:5\n"));
    let args = [
        "produce",
        "u",
        &a,
        &files.path("gone"),
        &b,
        "-K",
        ":",
        "-Z",
        "-p",
        "0",
        "--failed",
        &files.path("f"),
    ];
    insta::assert_snapshot!(files.shorten(&kr_on(&cluster, &args).page()), @r#"
    [exit 1]
    [stderr]
    1 record written, 2 failed, at least 2 not read
    saved the records that were not written to f
    error: a line 1: cannot write to u-0: a compacted topic wants a key (INVALID_RECORD)
    error: cannot produce a line 3: it has no ":" between key and value
    error: not read: a line 4, gone line 1 to the end, b line 1
    error: not saved to f, because the input is unreadable or did not end in time: gone line 1 to the end
    "#);
    assert_eq!(files.read("f"), ":1\r\n3\r\nk:4\nk:5\n");
}

#[test]
fn whole_input_is_saved_if_the_command_cannot_start() {
    let files = Files::new();
    let ran =
        kr_on(&cluster(), &["produce", "nope", &files.with("in", "a\nb\n"), "--failed", &files.path("f")]);
    assert!(ran.code == 1 && ran.stderr.starts_with("0 records written, 2 not read\n"), "{}", ran.page());
    assert_eq!(files.read("f"), "a\nb\n");
}

#[test]
fn records_of_a_transaction_are_saved_unless_it_is_committed() {
    let (cluster, files) = (compacted(), Files::new());
    let run = |input, file| {
        let args = [
            "produce",
            "u",
            "-K",
            ":",
            "-Z",
            "--transactional-id",
            "t",
            "--timeout",
            "2s",
            "--failed",
            &files.path(file),
        ];
        kr_with(&cluster, stdin(input), &args).code
    };
    assert_eq!((run("a:1\nb:2\n", "f"), files.read("f")), (0, String::new()));
    assert_eq!((run("a:1\n:2\nc:3", "f"), files.read("f")), (1, "a:1\n:2\nc:3".to_owned()));
    cluster.script(|seen, _| (seen.header.api_key == 26).then_some(Reply::ActAndClose));
    assert_eq!(run("a:1\n", "g"), 4);
    assert_eq!((files.read("g"), files.read("g.unknown")), (String::new(), "a:1\n".to_owned()));
}

#[test]
fn files_that_are_records_are_saved_by_name() {
    let files = Files::new();
    let (a, gone, b) = (files.with("a", "1"), files.path("gone"), files.with("b", "2"));
    kr_on(&compacted(), &["produce", "u", &a, &gone, &b, "--file-per-record", "--failed", &files.path("f")]);
    assert_eq!(files.shorten(&files.read("f")), "a\ngone\nb\n");
}

#[test]
fn failed_file_replaces_neither_the_input_nor_an_earlier_file() {
    let (cluster, files) = (cluster(), Files::new());
    let input = files.with("in", "a\n");
    fs::hard_link(&input, files.path("link")).unwrap();
    files.with("earlier", "b\n");
    files.with("doubt.unknown", "c\n");
    for (name, code, reason) in [
        ("in", 2, "it is also the input"),
        ("link", 2, "it is also the input"),
        ("earlier", 6, "it already exists"),
        ("doubt", 6, "doubt.unknown: it already exists"),
        ("", 1, "it is not a regular file"),
    ] {
        let ran = kr_on(&cluster, &["produce", "u", &input, "--failed", &files.path(name)]);
        assert!(ran.code == code && ran.stderr.contains(reason), "{name}: {}", ran.page());
    }
    assert_eq!(["in", "earlier", "doubt.unknown"].map(|name| files.read(name)), ["a\n", "b\n", "c\n"]);
    assert_eq!(cluster.count(0), 0);
}

#[test]
fn pipe_that_stays_open_is_reported_as_not_saved() {
    let (cluster, files) = (cluster(), Files::new());
    let args = ["produce", "u", "-K", ":", "--timeout", "2s", "--failed", &files.path("f")];
    let mut child =
        process::command(&cluster, &args).stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut pipe = child.stdin.take().unwrap();
    pipe.write_all(b"invalid\nk:2\nk:incompl").unwrap();
    let stderr = String::from_utf8(child.wait_with_output().unwrap().stderr).unwrap();
    assert!(stderr.ends_with("did not end in time: line 3 to the end\n"), "{stderr}");
    assert_eq!(files.read("f"), "invalid\nk:2\n");
}
