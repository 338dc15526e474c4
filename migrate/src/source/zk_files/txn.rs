//! Parses transactions of ZooKeeper's log and applies them to a tree.
//!
//! A log is replayed over a snapshot that may already contain some of its effects. Therefore it is not an error if a
//! node already exists or is already deleted.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;

use super::snapshot::Snapshot;
use crate::source::jute::{JuteError, JuteReader};
use crate::tree::{Acl, Stat, Tree, TreeError, split};

/// Owner value of container nodes. It looks like a session id but is not one.
const CONTAINER: i64 = i64::MIN;
/// Highest byte of the owner value of TTL nodes, which are deleted when they are not modified for some time.
const TTL_MARK: i64 = 0xff;

/// Transaction with its header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// Number of the transaction.
    pub zxid: i64,
    /// Session that requested the transaction.
    pub session: i64,
    /// Time of the transaction in milliseconds since 1970.
    pub time_ms: i64,
    /// Change of the tree.
    pub change: Change,
}

/// Change that a transaction makes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// A node is created.
    Create {
        /// Path of the node, including the number of a sequential node.
        path: String,
        /// Data of the node.
        data: Option<Vec<u8>>,
        /// Access control list of the node.
        acl: Vec<Acl>,
        /// Owner: a session, or the mark of a container or TTL node. 0 for a persistent node.
        owner: i64,
        /// New `cversion` of the parent. `None` means that it increases by one.
        parent_cversion: Option<i32>,
    },
    /// A node is deleted.
    Delete {
        /// Path of the node.
        path: String,
    },
    /// The data of a node is set.
    SetData {
        /// Path of the node.
        path: String,
        /// New data.
        data: Option<Vec<u8>>,
        /// New version of the data.
        version: i32,
    },
    /// The access control list of a node is set.
    SetAcl {
        /// Path of the node.
        path: String,
        /// New access control list.
        acl: Vec<Acl>,
        /// New `aversion` of the node.
        version: i32,
    },
    /// Several changes at once.
    Multi(Vec<Change>),
    /// A session is created.
    CreateSession {
        /// Timeout in milliseconds.
        timeout_ms: i32,
    },
    /// A session ends, and its ephemeral nodes are deleted.
    CloseSession,
    /// A failed request, an unknown transaction type, or one that does not change the tree.
    Other,
}

impl Change {
    /// Calls a function for each single change, including those in a `Multi`.
    pub fn each<'a>(&'a self, visit: &mut impl FnMut(&'a Self)) {
        match self {
            // ZooKeeper does not nest lists, and `read` rejects nested ones.
            Self::Multi(changes) => changes.iter().for_each(visit),
            change => visit(change),
        }
    }
}

impl Transaction {
    /// Parses one log entry.
    pub(super) fn read(bytes: &[u8]) -> Result<Self, JuteError> {
        let mut reader = JuteReader::new(bytes);
        let session = reader.i64()?;
        let _cxid = reader.i32()?;
        let zxid = reader.i64()?;
        let time_ms = reader.i64()?;
        let kind = reader.i32()?;

        let change = if kind == op_code::MULTI {
            Change::Multi(reader.vector(|reader| {
                let kind = reader.i32()?;
                let data = reader.buffer()?.unwrap_or_default();
                change(&mut JuteReader::new(&data[..]), kind, session)
            })?)
        } else {
            change(&mut reader, kind, session)?
        };
        Ok(Self { zxid, session, time_ms, change })
    }
}

/// Parses the body of a transaction that is not a `Multi`.
fn change<R: Read>(reader: &mut JuteReader<R>, kind: i32, session: i64) -> Result<Change, JuteError> {
    Ok(match kind {
        op_code::CREATE | op_code::CREATE2 | op_code::CREATE_CONTAINER | op_code::CREATE_TTL => {
            let path = reader.string()?;
            let data = reader.buffer()?;
            let acl = reader.acl()?;
            let is_ephemeral = matches!(kind, op_code::CREATE | op_code::CREATE2) && reader.bool()?;
            // Old releases do not write the parent's child version, and -1 means that it is unknown.
            let parent_cversion = match reader.i32() {
                Ok(-1) | Err(JuteError::Truncated { .. }) => None,
                Ok(version) => Some(version),
                Err(error) => return Err(error),
            };

            // ZooKeeper encodes the type of a node in its owner. For a TTL node, the lower bytes hold the TTL.
            let owner = match kind {
                op_code::CREATE_CONTAINER => CONTAINER,
                op_code::CREATE_TTL => (TTL_MARK << 56) | (reader.i64()? & 0x00ff_ffff_ffff_ffff),
                _ if is_ephemeral => session,
                _ => 0,
            };
            Change::Create { path, data, acl, owner, parent_cversion }
        }
        op_code::DELETE | op_code::DELETE_CONTAINER => Change::Delete { path: reader.string()? },
        op_code::SET_DATA | op_code::RECONFIG => {
            Change::SetData { path: reader.string()?, data: reader.buffer()?, version: reader.i32()? }
        }
        op_code::SET_ACL => {
            Change::SetAcl { path: reader.string()?, acl: reader.acl()?, version: reader.i32()? }
        }
        op_code::CREATE_SESSION => Change::CreateSession { timeout_ms: reader.i32()? },
        op_code::CLOSE_SESSION => Change::CloseSession,
        _ => Change::Other,
    })
}

/// Transaction types, from `ZooDefs.OpCode` in ZooKeeper.
mod op_code {
    pub(super) const CREATE: i32 = 1;
    pub(super) const DELETE: i32 = 2;
    pub(super) const SET_DATA: i32 = 5;
    pub(super) const SET_ACL: i32 = 7;
    pub(super) const MULTI: i32 = 14;
    pub(super) const CREATE2: i32 = 15;
    pub(super) const RECONFIG: i32 = 16;
    pub(super) const CREATE_CONTAINER: i32 = 19;
    pub(super) const DELETE_CONTAINER: i32 = 20;
    pub(super) const CREATE_TTL: i32 = 21;
    pub(super) const CREATE_SESSION: i32 = -10;
    pub(super) const CLOSE_SESSION: i32 = -11;
}

/// Tree with its sessions, to which transactions are applied.
#[derive(Debug, Default)]
pub(super) struct Replay {
    pub(super) tree: Tree,
    pub(super) sessions: BTreeMap<i64, i32>,
    ephemerals: BTreeMap<i64, BTreeSet<String>>,
}

impl From<Snapshot> for Replay {
    fn from(snapshot: Snapshot) -> Self {
        Self::of(snapshot.tree, snapshot.sessions)
    }
}

impl Replay {
    /// Creates an instance from a tree and its open sessions.
    pub(super) fn of(tree: Tree, sessions: BTreeMap<i64, i32>) -> Self {
        let mut replay = Self { tree, sessions, ephemerals: BTreeMap::new() };
        for (path, node) in replay.tree.select(|node| is_session(node.stat.ephemeral_owner)) {
            replay.ephemerals.entry(node.stat.ephemeral_owner).or_default().insert(path);
        }
        replay
    }

    pub(super) fn apply(&mut self, transaction: &Transaction) {
        let mut ends = false;
        transaction.change.each(&mut |change| {
            match change {
                Change::CreateSession { timeout_ms } => {
                    self.sessions.insert(transaction.session, *timeout_ms);
                }
                Change::CloseSession => ends = true,
                change => self.change(change, transaction),
            };
        });
        if ends {
            self.end_session(transaction.session, transaction.zxid);
        }
    }

    /// Applies the change of one znode to the tree, and tracks ephemeral nodes by session. A change that does not fit
    /// the tree is skipped, because the snapshot may be ahead of the log.
    fn change(&mut self, change: &Change, at: &Transaction) {
        match change {
            Change::Create { path, data, acl, owner, parent_cversion } => {
                let stat = Stat {
                    czxid: at.zxid,
                    mzxid: at.zxid,
                    pzxid: at.zxid,
                    ctime_ms: at.time_ms,
                    mtime_ms: at.time_ms,
                    ephemeral_owner: *owner,
                    ..Stat::default()
                };
                let data = data.clone().map(Vec::into_boxed_slice);
                match self.tree.create(path, data, acl.clone(), stat) {
                    Ok(()) if is_session(*owner) => {
                        self.ephemerals.entry(*owner).or_default().insert(path.clone());
                    }
                    // The snapshot may contain the node, but not yet the update of its parent.
                    Ok(()) | Err(TreeError::Exists) => {}
                    Err(_) => return,
                }
                self.parent_changed(path, *parent_cversion, at.zxid);
            }
            Change::Delete { path } => self.delete(path, at.zxid),
            Change::SetData { path, data, version } => {
                if let Ok(node) = self.tree.set_data(path, data.clone().map(Vec::into_boxed_slice)) {
                    node.stat.version = *version;
                    node.stat.mzxid = at.zxid;
                    node.stat.mtime_ms = at.time_ms;
                }
            }
            Change::SetAcl { path, acl, version } => {
                if let Ok(node) = self.tree.set_acl(path, acl.clone()) {
                    node.stat.aversion = *version;
                }
            }
            Change::Multi(_) | Change::CreateSession { .. } | Change::CloseSession | Change::Other => {}
        }
    }

    fn delete(&mut self, path: &str, zxid: i64) {
        let owner = self.tree.get(path).map_or(0, |node| node.stat.ephemeral_owner);
        if self.tree.delete(path).is_ok() {
            if let Some(paths) = self.ephemerals.get_mut(&owner) {
                paths.remove(path);
            }
            self.parent_changed(path, None, zxid);
        }
    }

    /// Updates the parent of a node after a change of its children, unless the parent already includes this change.
    fn parent_changed(&mut self, path: &str, cversion: Option<i32>, zxid: i64) {
        let Ok((parent, _)) = split(path) else { return };
        let Some(stat) = self.tree.stat_mut(parent) else { return };
        let next = cversion.unwrap_or_else(|| stat.cversion.wrapping_add(1));
        if next > stat.cversion {
            stat.cversion = next;
            stat.pzxid = zxid.max(stat.pzxid);
        }
    }

    fn end_session(&mut self, session: i64, zxid: i64) {
        self.sessions.remove(&session);
        for path in self.ephemerals.remove(&session).unwrap_or_default() {
            self.delete(&path, zxid);
        }
    }
}

fn is_session(owner: i64) -> bool {
    owner != 0 && owner != CONTAINER && (owner >> 56) & 0xff != TTL_MARK
}
