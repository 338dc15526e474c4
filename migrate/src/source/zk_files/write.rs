//! Writes a tree as the snapshot of a new ZooKeeper server: the copy that a rehearsal runs on.
//!
//! Ephemeral nodes are omitted, because their sessions do not exist on the copy.

use std::io::{self, Write};

use adler2::Adler32;

use super::snapshot::{MAGIC, OPEN_ACL, VERSION};
use crate::tree::{Node, Stat, Tree};

/// Nodes that every server has.
const SYSTEM: [&str; 3] = ["/zookeeper", "/zookeeper/config", "/zookeeper/quota"];

/// Returns the file name of a snapshot up to a transaction.
pub fn file_name(zxid: i64) -> String {
    format!("snapshot.{zxid:x}")
}

/// Writes a snapshot with the tree below a chroot (`/` for none). All nodes get an open ACL, because the user has
/// already read their data.
///
/// # Errors
/// The bytes cannot be written.
pub fn write(tree: &Tree, chroot: &str, out: impl Write) -> io::Result<()> {
    let mut jute = JuteWriter { out, sum: Adler32::new() };
    jute.i32(MAGIC)?;
    jute.i32(VERSION)?;
    jute.i64(-1)?;
    // No sessions, and no access control lists.
    jute.i32(0)?;
    jute.i32(0)?;

    let stat = Stat { czxid: 1, mzxid: 1, pzxid: 1, ..Stat::default() };
    jute.node("", None, stat)?;
    for path in SYSTEM {
        jute.node(path, Some(b""), stat)?;
    }
    let chroot = chroot.trim_end_matches('/');
    let ends = chroot.match_indices('/').map(|(at, _)| at).skip(1).chain([chroot.len()]);
    for end in ends.filter(|end| *end > 0) {
        jute.node(&chroot[..end], None, stat)?;
    }

    let is_kept = |(path, node): &(String, &Node)| {
        // Containers and nodes with a time to live also have an owner, and their children need them.
        let is_ephemeral = node.stat.ephemeral_owner != 0 && tree.children_of(node).next().is_none();
        path != "/" && !path.starts_with("/zookeeper") && !is_ephemeral
    };
    for (path, node) in tree.walk().filter(is_kept) {
        jute.node(&format!("{chroot}{path}"), node.data.as_deref(), node.stat)?;
    }

    jute.buffer(Some(b"/"))?;
    let sum = i64::from(jute.sum.checksum());
    jute.i64(sum)?;
    jute.buffer(Some(b"/"))?;
    jute.out.flush()
}

/// Writes jute values and keeps their checksum.
struct JuteWriter<W> {
    out: W,
    sum: Adler32,
}

impl<W: Write> JuteWriter<W> {
    fn bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.sum.write_slice(bytes);
        self.out.write_all(bytes)
    }

    fn i32(&mut self, value: i32) -> io::Result<()> {
        self.bytes(&value.to_be_bytes())
    }

    fn i64(&mut self, value: i64) -> io::Result<()> {
        self.bytes(&value.to_be_bytes())
    }

    fn buffer(&mut self, data: Option<&[u8]>) -> io::Result<()> {
        let Some(data) = data else { return self.i32(-1) };
        self.i32(i32::try_from(data.len()).map_err(io::Error::other)?)?;
        self.bytes(data)
    }

    fn node(&mut self, path: &str, data: Option<&[u8]>, stat: Stat) -> io::Result<()> {
        self.buffer(Some(path.as_bytes()))?;
        self.buffer(data)?;
        self.i64(OPEN_ACL)?;
        for value in [stat.czxid, stat.mzxid, stat.ctime_ms, stat.mtime_ms] {
            self.i64(value)?;
        }
        for value in [stat.version, stat.cversion, stat.aversion] {
            self.i32(value)?;
        }
        // No node of the copy has an ephemeral owner.
        self.i64(0)?;
        self.i64(stat.pzxid)
    }
}

#[cfg(test)]
mod tests {
    use super::super::ZkFiles;
    use super::*;
    use crate::source::zk_files::snapshot::Snapshot;
    use crate::tree::Acl;

    #[test]
    fn snapshot_round_trips_without_ephemeral_nodes() {
        let mut tree = Tree::default();
        for (path, data, owner) in [
            ("/brokers", None, 0),
            ("/brokers/ids", Some(""), 0),
            ("/brokers/ids/1", Some("{}"), 7),
            ("/x", Some("ä"), 0),
        ] {
            let stat = Stat { czxid: 5, version: 3, ephemeral_owner: owner, ..Stat::default() };
            tree.create(path, data.map(|data: &str| data.as_bytes().into()), Acl::open(), stat).expect(path);
        }
        for chroot in ["/", "/a/b"] {
            let directory = tempfile::tempdir().expect("a temporary directory");
            let version = directory.path().join("version-2");
            std::fs::create_dir(&version).expect("it is new");
            let file = std::fs::File::create(version.join(file_name(9))).expect("it is new");
            write(&tree, chroot, file).expect("it is writable");
            let loaded = ZkFiles::open(&[directory.path()]).expect("a snapshot").load().expect("a good one");
            let copy = loaded.tree.below(chroot).expect("the chroot");
            let paths: Vec<String> =
                copy.walk().map(|(path, _)| path).filter(|path| !path.starts_with("/zookeeper")).collect();
            assert_eq!(paths, ["/", "/brokers", "/brokers/ids", "/x"], "{chroot}");
            assert_eq!(copy.get("/brokers").expect("it exists").data, None);
            let node = copy.get("/x").expect("it exists");
            assert_eq!((node.data.as_deref(), node.stat.version), (Some("ä".as_bytes()), 3));
        }
    }

    #[test]
    fn container_stays_with_its_persistent_child() {
        let mut tree = Tree::default();
        for (path, ephemeral_owner) in [("/jobs", i64::MIN), ("/jobs/daily", 0), ("/jobs/lock", 7)] {
            tree.create(path, None, Acl::open(), Stat { ephemeral_owner, ..Stat::default() })
                .expect("it is new");
        }

        let mut bytes = Vec::new();
        write(&tree, "/", &mut bytes).expect("it is writable");
        let copy = Snapshot::read(&bytes[..]).expect("each node has its parent").tree;
        assert_eq!(Vec::from_iter(copy.children("/jobs")), ["daily"]);
    }
}
