//! Parsing of single nodes and of their children. A node that Kafka cannot parse becomes a [`NodeProblem`].

use std::collections::BTreeMap;

use kr_maps::CollectMap;

use crate::parallel;
use crate::tree::{Node, Tree};

/// Problem of a ZooKeeper node that Kafka cannot read or migrate.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{path} {why}")]
pub struct NodeProblem {
    /// Path of the node.
    pub path: String,
    /// Problem of the node, as a predicate: `has no "leader"`.
    pub why: String,
}

/// Parsed node, or the reason why parsing failed.
pub type Read<T> = Result<T, NodeProblem>;

/// Parses a node with the given function, if the node exists.
pub(super) fn optional<T>(
    tree: &Tree,
    path: &str,
    read: impl FnOnce(&Node) -> Result<T, String>,
) -> Option<Read<T>> {
    let node = tree.get(path)?;
    Some(read(node).map_err(|why| NodeProblem { path: path.to_owned(), why }))
}

/// Reads the children of a node by their names.
pub(super) fn children<T: Send + Sync>(
    tree: &Tree,
    parent: &str,
    read: impl Fn(&Node, &str) -> Result<T, String> + Sync,
) -> BTreeMap<String, Read<T>> {
    let child = |name: &str| {
        let path = format!("{parent}/{name}");
        let read = optional(tree, &path, |node| read(node, &path)).expect("it was listed");
        (name.to_owned(), read)
    };
    let names = Vec::from_iter(tree.children(parent));
    parallel::map(parallel::threads_for(tree), &names, |name| child(name)).collect_map()
}
