//! Snapshots, logs and dumps of ZooKeeper, and Kafka's nodes in them. A tree survives a dump and a snapshot.
//!
//! The parts of an input are a file name and its content, a snapshot without its checksum, and transactions.

#![no_main]

use std::fs;
use std::path::Path;

use adler2::adler32_slice;
use kr_migrate::convert::{Settings, convert};
use kr_migrate::model::Model;
use kr_migrate::source::dump::Dump;
use kr_migrate::source::zk_files::{ZkFiles, write};
use kr_migrate::tree::Tree;

/// Files that get their content unchanged.
const RAW_FILES: [&str; 4] = ["snapshot.1", "snapshot.1.gz", "snapshot.1.snappy", "log.2"];

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(64 << 20, input, check));

fn check(input: &[u8]) {
    let [name, content, snapshot] = kr_fuzz::first_parts(input);
    if let Ok(dump) = Dump::read(content) {
        return check_tree(dump.tree);
    }

    let mut log = b"ZKLG\0\0\0\x02\0\0\0\0\0\0\0\0".to_vec();
    for entry in kr_fuzz::parts(input).skip(3) {
        log.extend([&checksum(entry)[..], &(entry.len() as u32).to_be_bytes(), entry, b"B"].concat());
    }
    let snapshot = [snapshot, &checksum(snapshot), b"\0\0\0\x01/"].concat();
    let mut files = vec![("snapshot.0", &snapshot[..]), ("log.1", &log)];
    files.extend(RAW_FILES.into_iter().find(|raw| raw.as_bytes() == name).map(|name| (name, content)));
    if let Some(tree) = load(&files) {
        check_tree(tree);
    }
}

fn checksum(bytes: &[u8]) -> [u8; 8] {
    u64::from(adler32_slice(bytes)).to_be_bytes()
}

fn load(files: &[(&str, &[u8])]) -> Option<Tree> {
    let directory = tempfile::tempdir().expect("the disk has room");
    let path: &Path = directory.path();
    for (name, content) in files {
        fs::write(path.join(name), content).expect("the disk has room");
    }
    Some(ZkFiles::open(&[path]).ok()?.load().ok()?.tree)
}

fn check_tree(tree: Tree) {
    let settings = Settings::default();
    convert(&Model::read(&tree), &settings).checkpoint(&settings);

    let mut snapshot = Vec::new();
    write::write(&tree, "", &mut snapshot).expect("it is written to memory");
    load(&[("snapshot.1", &snapshot)]).expect("our own snapshot is valid");

    // A dump without nodes is refused, because it is probably the wrong file.
    if tree.children("/").next().is_none() {
        return;
    }
    let dump = Dump { from: String::new(), zxid: 0, is_consistent: true, taken_ms: 0, tree };
    let mut text = Vec::new();
    dump.write(&mut text).expect("it is written to memory");
    let again = Dump::read(&text[..]).expect("our own dump is valid");
    let [expected, actual] = [&dump.tree, &again.tree]
        .map(|tree| Vec::from_iter(tree.walk().map(|(path, node)| (path, &node.data, tree.acl(node)))));
    assert_eq!(actual, expected);
}
