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
