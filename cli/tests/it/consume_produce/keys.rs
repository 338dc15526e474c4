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
