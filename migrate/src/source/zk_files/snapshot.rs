//! Reads a snapshot file: `snapshot.<zxid in hex>`, uncompressed, `.gz` or `.snappy`.
//!
//! ```text
//! header    magic "ZKSN", version 2, database id (long)
//! sessions  count, then { id long, timeout int }
//! acls      count, then { key long, list of acl }
//! nodes     { path, data, acl key, stat } until the path is "/"; the root's own path is ""
//! seal      Adler-32 of all so far (long), string "/"
//! 3.6+      zxid long, digest version int, digest long (string below version 2), seal
//! 3.9+      last zxid long, seal
//! ```
//! A snapshot is taken while transactions continue. It is only consistent after the log was replayed from its zxid on.

use std::collections::BTreeMap;
use std::io::Read;

use kr_maps::CollectMap;

use crate::source::jute::{JuteError, JuteReader};
use crate::tree::{Acl, Stat, Tree, TreeError};

/// "ZKSN".
pub(super) const MAGIC: i32 = 0x5A4B_534E;
pub(super) const VERSION: i32 = 2;
/// Key of the ACL list that is not in the file: anyone may do anything.
pub(super) const OPEN_ACL: i64 = -1;

/// Reason why a file is not a valid snapshot.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// A value is malformed or missing.
    #[error("it {0}")]
    Jute(#[from] JuteError),
    /// The header, a checksum or a node is invalid: the file is damaged, or was still being written.
    #[error("{0}")]
    Invalid(String),
}

/// Content of a snapshot.
#[derive(Debug, Default)]
pub(super) struct Snapshot {
    pub(super) tree: Tree,
    /// Open sessions with their timeouts in milliseconds.
    pub(super) sessions: BTreeMap<i64, i32>,
}

impl Snapshot {
    /// Reads a whole snapshot and verifies its checksums.
    pub(super) fn read(input: impl Read) -> Result<Self, SnapshotError> {
        let mut reader = JuteReader::new(input);
        match (reader.i32(), reader.i32()) {
            (Ok(MAGIC), Ok(VERSION)) => reader.i64()?,
            (Err(JuteError::Io(error)), _) | (_, Err(JuteError::Io(error))) => {
                return Err(JuteError::Io(error).into());
            }
            _ => {
                let why = "it does not start with the header of a snapshot";
                return Err(SnapshotError::Invalid(why.to_owned()));
            }
        };
        let sessions = reader.vector(|reader| Ok((reader.i64()?, reader.i32()?)))?.into_iter().collect_map();
        let mut acls: BTreeMap<i64, Vec<Acl>> =
            reader.vector(|reader| Ok((reader.i64()?, reader.acl()?)))?.into_iter().collect_map();
        acls.entry(OPEN_ACL).or_insert_with(Acl::open);
        let mut tree = Tree::default();
        loop {
            let path = reader.string()?;
            if path == "/" {
                break;
            }
            node(&mut reader, &mut tree, &acls, path)?;
        }
        seal(&mut reader)?;
        tails(&mut reader)?;
        Ok(Self { tree, sessions })
    }
}

fn node<R: Read>(
    reader: &mut JuteReader<R>,
    tree: &mut Tree,
    acls: &BTreeMap<i64, Vec<Acl>>,
    path: String,
) -> Result<(), SnapshotError> {
    let data = reader.buffer()?.map(Vec::into_boxed_slice);
    let key = reader.i64()?;
    let stat = stat(reader)?;
    let Some(acl) = acls.get(&key) else {
        let why = format!("node {path:?} has access control list {key}, which is not in the file");
        return Err(SnapshotError::Invalid(why));
    };
    let invalid = |source: TreeError| SnapshotError::Invalid(format!("node {path:?} {source}"));
    if path.is_empty() {
        tree.set_acl("/", acl.clone()).expect("the root always exists");
        tree.set_data("/", data).map_err(invalid)?.stat = stat;
        return Ok(());
    }
    tree.create(&path, data, acl, stat).map_err(invalid)
}

fn stat<R: Read>(reader: &mut JuteReader<R>) -> Result<Stat, JuteError> {
    let czxid = reader.i64()?;
    let mzxid = reader.i64()?;
    let ctime_ms = reader.i64()?;
    let mtime_ms = reader.i64()?;
    let version = reader.i32()?;
    let cversion = reader.i32()?;
    let aversion = reader.i32()?;
    let ephemeral_owner = reader.i64()?;
    let pzxid = reader.i64()?;
    Ok(Stat { czxid, mzxid, pzxid, ctime_ms, mtime_ms, version, cversion, aversion, ephemeral_owner })
}

fn seal<R: Read>(reader: &mut JuteReader<R>) -> Result<(), SnapshotError> {
    let at = reader.position();
    let expected = reader.checksum();
    if reader.i64()? != expected || reader.string()? != "/" {
        return Err(SnapshotError::Invalid(format!("its checksum at byte {at} does not match")));
    }
    Ok(())
}

/// Reads the sections that newer servers append after the nodes.
fn tails<R: Read>(reader: &mut JuteReader<R>) -> Result<(), SnapshotError> {
    let start = reader.position();
    match reader.i64() {
        Ok(_zxid_of_digest) => {}
        Err(JuteError::Truncated { at }) if at == start && reader.is_at_end()? => return Ok(()),
        Err(error) => return Err(error.into()),
    }
    if reader.i32()? < 2 {
        reader.string()?;
    } else {
        reader.i64()?;
    }
    seal(reader)?;
    let start = reader.position();
    match reader.i64() {
        Ok(_last_zxid) => seal(reader),
        Err(JuteError::Truncated { at }) if at == start => Ok(()),
        Err(error) => Err(error.into()),
    }
}
