//! Decides which nodes of a tree to request next, builds the tree from the responses, and requests changed nodes again.
//! This module does no I/O.
//!
//! Responses must arrive in the order of the requests. A node is correct at the time of its response. If it changes
//! later, an event reports this, and the node is read again. When no requests are left, the tree is the state at the
//! time of the last response.

use std::collections::BTreeSet;

use super::PhaseNodes;
use super::packet::{self, NodeData, Packet};
use crate::source::jute::JuteError;
use crate::tree::{Acl, Tree, TreeError};

/// Maximum number of levels below the chroot. Kafka uses seven.
const MAX_DEPTH: usize = 32;
/// Maximum total size in bytes of the paths that wait to be requested.
const MAX_WAITING_BYTES: usize = 512 << 20;
/// Maximum number of times that changed nodes are read again. After that, the tree is returned as it is.
const MAX_ROUNDS: u32 = 100;

/// Top-level nodes of Kafka in a ZooKeeper without a chroot. Other nodes belong to other applications.
const TOP: [&str; 17] = [
    "admin",
    "brokers",
    "cluster",
    "config",
    "consumers",
    "controller",
    "controller_epoch",
    "delegation_token",
    "feature",
    "isr_change_notification",
    "kafka-acl",
    "kafka-acl-changes",
    "kafka-acl-extended",
    "kafka-acl-extended-changes",
    "latest_producer_id_block",
    "log_dir_event_notification",
    "migration",
];

/// Type of request for a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ask {
    /// Data and metadata.
    Data,
    /// Access control list.
    Acl,
    /// Access control list and metadata. The node of a partition has no data, so one request is sufficient.
    Partition,
    /// Data and metadata of a node whose name is assumed, because the only child of a partition always has the same
    /// name.
    OnlyChild,
    /// Names of the children.
    Children,
}

/// Request for a node. The path is relative to the chroot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Question {
    pub(super) path: String,
    pub(super) ask: Ask,
}

/// Error caused by an invalid response, or by a tree that is larger than that of any Kafka cluster.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct WalkError(String);

impl WalkError {
    fn too_many_nodes() -> Self {
        Self("the tree has more nodes than can be read".to_owned())
    }
}

/// State of reading a tree.
#[derive(Debug)]
pub(super) struct Walk {
    tree: Tree,
    /// True if the tree starts at the root of ZooKeeper, which may also contain nodes of other applications.
    is_shared: bool,
    /// Part of the tree to read; `None` for everything.
    part: Option<PhaseNodes>,
    /// Requests to send. The next one is the last element.
    todo: Vec<Question>,
    waiting_bytes: usize,
    changed: BTreeSet<String>,
    changed_bytes: usize,
    rounds: u32,
    /// Top-level nodes of other applications.
    pub(super) left_out: BTreeSet<String>,
}

impl Walk {
    /// Starts at the root. `is_shared` is true if this is the root of ZooKeeper itself. If only a part is read, no
    /// access control lists are requested.
    pub(super) fn new(is_shared: bool, part: Option<PhaseNodes>) -> Self {
        let mut walk = Self {
            tree: Tree::default(),
            is_shared,
            part,
            todo: Vec::new(),
            waiting_bytes: 0,
            changed: BTreeSet::new(),
            changed_bytes: 0,
            rounds: 0,
            left_out: BTreeSet::new(),
        };
        walk.visit("/".to_owned());
        walk
    }

    /// Returns the next request.
    pub(super) fn next(&mut self) -> Option<Question> {
        let question = self.todo.pop()?;
        self.waiting_bytes -= size(&question);
        if matches!(question.ask, Ask::Data | Ask::OnlyChild) && self.part.is_none() {
            self.push(Question { path: question.path.clone(), ask: Ask::Acl });
        }
        Some(question)
    }

    /// Starts another round that reads the changed nodes again. Returns false if nothing changed or the maximum number
    /// of rounds is reached.
    pub(super) fn again(&mut self) -> bool {
        if self.changed.is_empty() || self.rounds == MAX_ROUNDS {
            return false;
        }
        self.rounds += 1;
        self.changed_bytes = 0;
        let changed = std::mem::take(&mut self.changed);
        // Parents are requested before their children.
        changed.into_iter().rev().for_each(|path| self.visit(path));
        true
    }

    /// Returns the number of nodes so far.
    pub(super) fn nodes(&self) -> usize {
        self.tree.len()
    }

    /// Returns the tree, and true if it is the state at the time of the last response.
    pub(super) fn finish(self) -> (Tree, bool) {
        (self.tree, self.changed.is_empty())
    }

    /// Records that a node was created, deleted or changed. The path is relative to the chroot.
    pub(super) fn changed(&mut self, path: &str) -> Result<(), WalkError> {
        if self.is_shared && path != "/" && !is_kafkas(path) {
            return Ok(());
        }
        let parent =
            path.rsplit_once('/').map_or("/", |(parent, _)| if parent.is_empty() { "/" } else { parent });
        for path in [parent, path] {
            if self.changed.insert(path.to_owned()) {
                self.changed_bytes += path.len() + size_of::<String>();
            }
        }
        if self.changed_bytes > MAX_WAITING_BYTES { Err(WalkError::too_many_nodes()) } else { Ok(()) }
    }

    /// Applies the response to a request to the tree, and queues the requests that follow from it.
    pub(super) fn take(&mut self, question: Question, answer: &Packet) -> Result<(), WalkError> {
        const OK: i32 = 0;
        let Question { path, ask } = question;
        let malformed =
            |path: &str, source: JuteError| WalkError(format!("the response for {path:?} {source}"));

        match (answer.code, ask) {
            (OK, Ask::Data | Ask::OnlyChild) => {
                let node = answer.data().map_err(|source| malformed(&path, source))?;
                self.put(path, node)
            }
            (OK, Ask::Partition) => {
                let (acl, node) = answer.acl_and_node().map_err(|source| malformed(&path, source))?;
                let Some(node) = node else {
                    // This partition node has data after all, which needs its own request.
                    self.push(Question { path, ask: Ask::Data });
                    return Ok(());
                };
                self.put(path.clone(), node)?;
                let _ = self.tree.set_acl(&path, acl);
                Ok(())
            }
            (OK, Ask::Acl) => {
                let acl = answer.acl().map_err(|source| malformed(&path, source))?;
                // The node may have been deleted in the meantime.
                let _ = self.tree.set_acl(&path, acl);
                Ok(())
            }
            (OK, Ask::Children) => {
                let names = answer.children().map_err(|source| malformed(&path, source))?;
                self.children(&path, names)
            }
            (packet::NO_NODE, _) if path == "/" => Err(WalkError("there is no such node".to_owned())),
            // The assumed name of the child was wrong, so the parent must list its children.
            (packet::NO_NODE, Ask::OnlyChild) => {
                let parent = path.rsplit_once('/').map_or("/", |(parent, _)| parent);
                self.push(Question { path: parent.to_owned(), ask: Ask::Children });
                Ok(())
            }
            (packet::NO_NODE, _) => {
                self.tree.remove(&path);
                Ok(())
            }
            // Other errors are taken as missing permissions. A node is still usable without its ACL.
            (_, Ask::Acl) => Ok(()),
            (_, _) if path == "/" && !self.is_shared => {
                Err(WalkError("no permission to read the node".to_owned()))
            }
            (_, _) => {
                self.tree.mark_unreadable(path);
                Ok(())
            }
        }
    }

    fn put(&mut self, path: String, held: NodeData) -> Result<(), WalkError> {
        let NodeData { data, stat, children } = held;
        let had_children = self.tree.children(&path).next().is_some();
        let failed = |source: TreeError| WalkError(format!("{path:?} {source}"));
        if self.tree.get(&path).is_some() {
            self.tree.set_data(&path, data).map_err(failed)?.stat = stat;
        } else {
            match self.tree.create(&path, data, Acl::open(), stat) {
                // The parent was deleted in the meantime, which an event reports.
                Ok(()) | Err(TreeError::NoParent) => {}
                Err(source) => return Err(failed(source)),
            }
        }
        if (children == 0 && !had_children) || self.part.is_some_and(|part| !part.has_below(&path)) {
            return Ok(());
        }
        // Partitions and their states are almost all nodes of a large cluster. To save a request, the name of the state
        // node is assumed.
        if children == 1 && !had_children && is_partition(&path) {
            self.push(Question { path: path + "/state", ask: Ask::OnlyChild });
        } else {
            self.push(Question { path, ask: Ask::Children });
        }
        Ok(())
    }

    /// Compares the names of children with the known ones. New children are requested, missing ones are removed from
    /// the tree.
    fn children(&mut self, path: &str, names: Vec<String>) -> Result<(), WalkError> {
        let base = if path == "/" { "" } else { path };
        if path.matches('/').count() >= MAX_DEPTH {
            return Err(WalkError(format!("{path:?} is more than {MAX_DEPTH} levels deep")));
        }
        let names: BTreeSet<String> = names.into_iter().collect();
        let known: BTreeSet<String> = self.tree.children(path).map(str::to_owned).collect();
        for gone in known.difference(&names) {
            self.tree.remove(&format!("{base}/{gone}"));
        }
        for name in names.iter().rev().filter(|name| !known.contains(*name)) {
            if name.is_empty() || name.contains('/') {
                return Err(WalkError(format!("{path:?} has a child with the invalid name {name:?}")));
            }
            let child = format!("{base}/{name}");
            if self.part.is_some_and(|part| !part.has(&child)) {
                continue;
            }
            if self.is_shared && path == "/" && !is_kafkas(&child) {
                if name != "zookeeper" {
                    self.left_out.insert(child);
                }
                continue;
            }
            self.visit(child);
        }
        if self.waiting_bytes > MAX_WAITING_BYTES { Err(WalkError::too_many_nodes()) } else { Ok(()) }
    }

    fn visit(&mut self, path: String) {
        let ask = if self.part.is_none() && is_partition(&path) { Ask::Partition } else { Ask::Data };
        self.push(Question { path, ask });
    }

    fn push(&mut self, question: Question) {
        self.waiting_bytes += size(&question);
        self.todo.push(question);
    }
}

fn size(question: &Question) -> usize {
    question.path.len() + size_of::<Question>()
}

/// Returns true if a path has the form `/brokers/topics/<topic>/partitions/<number>`.
fn is_partition(path: &str) -> bool {
    let mut parts = path.split('/').skip(1);
    [parts.next(), parts.next()] == [Some("brokers"), Some("topics")]
        && parts.nth(1) == Some("partitions")
        && parts.next().is_some()
        && parts.next().is_none()
}

fn is_kafkas(path: &str) -> bool {
    path.split('/').nth(1).is_some_and(|top| TOP.contains(&top))
}
