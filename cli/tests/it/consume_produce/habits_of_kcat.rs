//! Tests of the options that give `kr produce` and `kr consume` the defaults of kcat.

use super::{cluster, stdin};
use crate::{kr_on, kr_with};

fn produced(input: &str, options: &[&str]) -> Vec<String> {
    let cluster = cluster();
    let ran = kr_with(&cluster, stdin(input), &[&["produce", "u", "-p", "0"], options].concat());
    assert_eq!(ran.code, 0, "{}", ran.page());
    cluster.state().values("u", 0)
}

#[test]
fn empty_lines_and_files_are_skipped_only_on_request() {
    assert_eq!(produced("a\n\n \nb\n", &[]), ["a", "", " ", "b"]);
    assert_eq!(produced("a\n\n \nb\n", &["--skip-empty"]), ["a", " ", "b"]);

    assert_eq!(produced("", &["--file-per-record"]), [""]);
    assert_eq!(produced("", &["--file-per-record", "--skip-empty"]), [""; 0]);
    assert_eq!(produced("\n", &["--file-per-record", "--skip-empty"]), ["\n"]);
}

#[test]
fn line_without_the_key_delimiter_is_a_value_with_ignore_error() {
    assert_eq!(produced("k:v\nno key\n", &["-K", ":", "-X", "ignore.error=true"]), ["v", "no key"]);
}

#[test]
fn start_offset_is_committed_only_if_an_option_names_it() {
    for (options, commits) in [(["-o", "end"], 2), (["-X", "auto.offset.reset=latest"], 0), (["-n", "1"], 1)]
    {
        let cluster = cluster();
        let ran = kr_on(&cluster, &[&["consume", "t", "-g", "new", "--commit"], &options[..]].concat());
        assert_eq!(ran.code, 0, "{}", ran.page());

        let committed = cluster.state().groups.get("new").map_or(0, |group| group.committed.len());
        assert_eq!(committed, commits, "{options:?}");
    }
}
