//! Tests of options about keys: the names of files as keys, and the newest value of each key.

use super::{cluster, stdin};
use crate::{kr_on, kr_with};

#[test]
fn names_of_files_become_keys() {
    let folder = tempfile::tempdir().unwrap();
    let [first, second] = ["a.json", "b.tar.gz"].map(|name| {
        let path = folder.path().join(name);
        std::fs::write(&path, "x").unwrap();
        path.display().to_string()
    });
    for (option, keys) in [
        ("--file-key", "a.json b.tar.gz ".to_owned()),
        ("--file-key=stem", "a b.tar ".to_owned()),
        ("--file-key=path", format!("{first} {second} ")),
    ] {
        let cluster = cluster();
        kr_on(&cluster, &["produce", "u", "-p", "0", "--file-per-record", option, &first, &second]);
        assert_eq!(kr_on(&cluster, &["consume", "u", "-f", "%k "]).stdout, keys);
    }
    let ran = kr_with(&cluster(), stdin("x"), &["produce", "u", "--file-per-record", "--file-key"]);
    assert!(ran.code == 2 && ran.stderr.contains("standard input has no name"), "{}", ran.page());
}

#[test]
fn latest_per_key_prints_the_newest_value_of_each_key() {
    let cluster = cluster();
    kr_with(
        &cluster,
        stdin("a:1\nb:1\nc:1\n:x\na:2\nb:\nc:2\n"),
        &["produce", "u", "-K", ":", "-Z", "-p", "0"],
    );
    for (args, expected) in [
        (&[][..], "a=2 c=2 "),
        (&["-Z"], "a=2 b=NULL c=2 "),
        (&["--until", "5"], "b=1 c=1 a=2 "),
        (&["--where", "value == 1"], ""),
        (&["-F", "-n", "2"], "a=2 c=2 "),
    ] {
        let ran = kr_on(&cluster, &[&["consume", "u", "--latest-per-key", "-f", "%k=%v "], args].concat());
        assert_eq!((ran.code, ran.stdout.as_str()), (0, expected), "{args:?}");
        assert_eq!(ran.stderr, "warning: skipped 1 record without a key\n");
    }
}

#[test]
fn latest_per_key_keeps_a_value_whose_tombstone_is_in_another_partition() {
    let cluster = cluster();
    kr_with(&cluster, stdin("a:1\n"), &["produce", "u", "-K", ":", "-p", "0"]);
    kr_with(&cluster, stdin("a:\n"), &["produce", "u", "-K", ":", "-Z", "-p", "1", "--unsafe=misplaced-key"]);

    let ran = kr_on(&cluster, &["consume", "u", "--latest-per-key", "-f", "%k=%v"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "a=1"));
    assert!(ran.stderr.starts_with("warning: found 1 key in several partitions;"), "{}", ran.stderr);
}
