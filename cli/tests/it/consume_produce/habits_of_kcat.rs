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
fn many_small_files_are_written_in_their_order() {
    let folder = tempfile::tempdir().unwrap();
    let path = |number: usize| folder.path().join(number.to_string()).display().to_string();
    let values = Vec::from_iter((0..1_500).map(|number| number.to_string().repeat(number % 200)));
    for (number, value) in values.iter().enumerate() {
        std::fs::write(path(number), value).unwrap();
    }
    let paths = Vec::from_iter((0..values.len()).map(path));
    let options = Vec::from_iter(["--file-per-record"].into_iter().chain(paths.iter().map(String::as_str)));
    assert_eq!(produced("", &options), values);
}

#[test]
fn header_whose_name_is_not_utf8_is_kept() {
    let cluster = cluster();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, b"\xe9:1,z:2\tv\n").unwrap();
    let path = file.path().to_str().unwrap();
    assert_eq!(kr_on(&cluster, &["produce", "u", path, "-p", "0", "-X", "parse.headers=true"]).code, 0);
    let read = kr_on(&cluster, &["consume", "u", "-J"]).page();
    assert!(read.contains('\u{fffd}'), "{read}");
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
