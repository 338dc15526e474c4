//! A ZooKeeper tree in memory: znodes with data, stat and ACL, found by path.
//!
//! The difference between null and empty data is kept: Kafka treats them differently. [`model`](crate::model)
//! interprets the nodes; nothing here is specific to Kafka.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// Maximum number of nodes: ten times the largest clusters known; a source that claims more is damaged or hostile.
const MAX_NODES: usize = 20_000_000;
/// Maximum estimated memory of a tree. A million partitions take about 700 MB.
const MAX_BYTES: usize = 4 << 30;
/// Memory of a node besides its data and name.
const NODE_BYTES: usize = size_of::<Node>() + 64;

/// ACL index of a place in the list of nodes that is free.
const REMOVED: u32 = u32::MAX;

/// One entry of a node's access control list.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Acl {
    /// Bits: 1 read, 2 write, 4 create, 8 delete, 16 admin.
    pub perms: i32,
    /// `world`, `sasl`, `digest`, `x509`, `ip`, ...
    pub scheme: String,
    /// Identity, in the form of the scheme.
    pub id: String,
}

impl Acl {
    /// ACL of nodes without one of their own: everyone may do everything.
    pub fn open() -> Vec<Self> {
        vec![Self { perms: 31, scheme: "world".to_owned(), id: "anyone".to_owned() }]
    }
}

/// Metadata that ZooKeeper stores about a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Stat {
    /// Transaction that created the node.
    pub czxid: i64,
    /// Transaction that last changed the data.
    pub mzxid: i64,
    /// Transaction that last changed the list of children.
    pub pzxid: i64,
    /// Creation, milliseconds since 1970.
    #[serde(rename = "ctime")]
    pub ctime_ms: i64,
    /// Last change of the data, milliseconds since 1970.
    #[serde(rename = "mtime")]
    pub mtime_ms: i64,
    /// Number of changes of the data.
    pub version: i32,
    /// Number of changes of the list of children.
    pub cversion: i32,
    /// Number of changes of the ACL.
    pub aversion: i32,
    /// Session that owns an ephemeral node; 0 for a persistent one.
    pub ephemeral_owner: i64,
}

impl Stat {
    /// Returns true if the node is persistent. Returns false for a dump without stats.
    pub fn is_persistent(&self) -> bool {
        self.ephemeral_owner == 0 && self.czxid != 0
    }
}

/// A znode.
#[derive(Clone, Debug)]
pub struct Node {
    /// Its bytes; `None` is ZooKeeper's null, which is not the same as empty.
    pub data: Option<Box<[u8]>>,
    /// Metadata of the node.
    pub stat: Stat,
    acl: u32,
    children: BTreeMap<Box<str>, u32>,
}

/// Reason why a change to the tree failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TreeError {
    /// The path does not begin with `/`, ends with it, or has an empty part.
    #[error("is not a path")]
    Path,
    /// There is no such node.
    #[error("does not exist")]
    NoNode,
    /// The parent does not exist.
    #[error("has no parent")]
    NoParent,
    /// The node already exists.
    #[error("already exists")]
    Exists,
    /// It has children.
    #[error("has children")]
    NotEmpty,
    /// The tree would have too many nodes.
    #[error("exceeds the limits: a tree can have 20,000,000 nodes and 4 GiB")]
    Full,
}

/// A tree of znodes; the root always exists.
#[derive(Clone, Debug)]
pub struct Tree {
    nodes: Vec<Node>,
    free: Vec<u32>,
    acls: Vec<Vec<Acl>>,
    acl_ids: BTreeMap<Vec<Acl>, u32>,
    bytes: usize,
    unreadable: BTreeSet<String>,
    /// Path of the node that was created last. The next one is usually close to it.
    last_path: String,
    /// That node and some of its ancestors, each with the length of its path.
    last_nodes: Vec<(usize, u32)>,
}

impl Default for Tree {
    fn default() -> Self {
        let mut tree = Self {
            nodes: Vec::new(),
            free: Vec::new(),
            acls: Vec::new(),
            acl_ids: BTreeMap::new(),
            bytes: 0,
            unreadable: BTreeSet::new(),
            last_path: String::new(),
            last_nodes: Vec::new(),
        };
        let acl = tree.intern(&Acl::open());
        tree.nodes.push(Node { data: None, stat: Stat::default(), acl, children: BTreeMap::new() });
        tree
    }
}

impl Tree {
    /// Number of nodes, the root included.
    pub fn len(&self) -> usize {
        self.nodes.len() - self.free.len()
    }

    /// Returns true if there is only the root.
    pub fn is_empty(&self) -> bool {
        self.len() == 1
    }

    /// The node at an absolute path; `/` is the root.
    pub fn get(&self, path: &str) -> Option<&Node> {
        self.find(path).map(|index| &self.nodes[index as usize])
    }

    /// The access control list of a node of this tree.
    pub fn acl(&self, node: &Node) -> &[Acl] {
        &self.acls[node.acl as usize]
    }

    /// Names of a node's children, ascending; none when the node does not exist.
    pub fn children<'a>(&'a self, path: &str) -> impl Iterator<Item = &'a str> + use<'a> {
        self.get(path).into_iter().flat_map(|node| node.children.keys().map(|name| &**name))
    }

    /// Paths of nodes that exist but could not be read. The tree contains neither them nor their descendants.
    pub fn unreadable(&self) -> &BTreeSet<String> {
        &self.unreadable
    }

    /// Records that a node exists but cannot be read.
    pub fn mark_unreadable(&mut self, path: String) {
        self.remove(&path);
        self.unreadable.insert(path);
    }

    /// All nodes with their paths, parents before children, siblings ascending by name.
    pub fn walk(&self) -> impl Iterator<Item = (String, &Node)> {
        self.select(|_| true)
    }

    /// Like [`Tree::walk`], for the nodes with a property. It ends after the last one, so it is fast if there is none.
    pub fn select<'a>(
        &'a self,
        is_wanted: impl Fn(&Node) -> bool + 'a,
    ) -> impl Iterator<Item = (String, &'a Node)> {
        let count = self.nodes().filter(|node| is_wanted(node)).count();
        // Paths are expensive, so only the wanted nodes get one.
        let mut open = vec![("", self.nodes[0].children.iter())];
        let root = is_wanted(&self.nodes[0]).then(|| ("/".to_owned(), &self.nodes[0]));
        let others = std::iter::from_fn(move || {
            loop {
                let Some((name, index)) = open.last_mut()?.1.next() else {
                    open.pop();
                    continue;
                };
                let node = &self.nodes[*index as usize];
                open.push((name, node.children.iter()));
                if is_wanted(node) {
                    return Some((open[1..].iter().flat_map(|(name, _)| ["/", name]).collect(), node));
                }
            }
        });
        root.into_iter().chain(others).take(count)
    }

    /// All nodes in no particular order.
    pub fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.acl != REMOVED)
    }

    /// Children of a node of this tree with their names, ascending.
    pub fn children_of<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = (&'a str, &'a Node)> {
        node.children.iter().map(|(name, index)| (&**name, &self.nodes[*index as usize]))
    }

    /// The child with this name of a node of this tree.
    pub fn child(&self, node: &Node, name: &str) -> Option<&Node> {
        Some(&self.nodes[*node.children.get(name)? as usize])
    }

    /// The part of the tree below a chroot, as a tree of its own; `None` when there is no such node.
    pub fn below(self, chroot: &str) -> Option<Self> {
        let chroot = chroot.trim_end_matches('/');
        if chroot.is_empty() {
            return Some(self);
        }

        let top = self.find(chroot)?;
        let unreadable = self.unreadable.iter().filter_map(|path| path.strip_prefix(chroot));
        let mut tree = Self {
            acls: self.acls,
            acl_ids: self.acl_ids,
            bytes: self.bytes,
            unreadable: unreadable.filter(|path| path.starts_with('/')).map(str::to_owned).collect(),
            ..Self::default()
        };

        let mut nodes = self.nodes;
        let mut take = |index: u32| {
            let node = &mut nodes[index as usize];
            let data = node.data.take();
            let children = std::mem::take(&mut node.children);
            Node { data, stat: node.stat, acl: node.acl, children }
        };
        tree.nodes = vec![take(top)];

        // Nodes are moved breadth first, with the new list as the queue. Their children get new indexes.
        let mut at = 0;
        while at < tree.nodes.len() {
            let mut children = std::mem::take(&mut tree.nodes[at].children);
            for child in children.values_mut() {
                let node = take(*child);
                *child = u32::try_from(tree.nodes.len()).expect("no more nodes than in the whole tree");
                tree.nodes.push(node);
            }
            tree.nodes[at].children = children;
            at += 1;
        }
        Some(tree)
    }

    /// Puts a node under its parent, leaving the parent's stat as it is.
    ///
    /// # Errors
    /// The path is invalid, the parent is missing, the node exists, or the tree is full.
    pub fn create(
        &mut self,
        path: &str,
        data: Option<Box<[u8]>>,
        acl: impl AsRef<[Acl]>,
        stat: Stat,
    ) -> Result<(), TreeError> {
        let (parent_path, name) = split(path)?;
        let parent = self.find_parent(parent_path).ok_or(TreeError::NoParent)?;
        if self.nodes[parent as usize].children.contains_key(name) {
            return Err(TreeError::Exists);
        }

        let size = NODE_BYTES + name.len() + data.as_ref().map_or(0, |data| data.len());
        if self.bytes + size > MAX_BYTES {
            return Err(TreeError::Full);
        }

        let acl = self.intern(acl.as_ref());
        let node = Node { data, stat, acl, children: BTreeMap::new() };
        let index = match self.free.pop() {
            Some(index) => {
                self.nodes[index as usize] = node;
                index
            }
            None if self.nodes.len() >= MAX_NODES => return Err(TreeError::Full),
            None => {
                self.nodes.push(node);
                u32::try_from(self.nodes.len() - 1).expect("MAX_NODES fits")
            }
        };

        self.nodes[parent as usize].children.insert(name.into(), index);
        self.bytes += size;

        // `find_parent` starts from here for the next node.
        path.clone_into(&mut self.last_path);
        self.last_nodes.push((path.len(), index));
        Ok(())
    }

    /// Finds the parent of a new node. It is usually the node created last or one of its ancestors, which saves a search
    /// from the root. The remembered nodes below the parent are forgotten.
    fn find_parent(&mut self, parent_path: &str) -> Option<u32> {
        while let Some(&(path_length, index)) = self.last_nodes.last() {
            if &self.last_path[..path_length] == parent_path {
                return Some(index);
            }
            self.last_nodes.pop();
        }
        self.find(parent_path)
    }

    /// Deletes a node, leaving the parent's stat as it is.
    ///
    /// # Errors
    /// The path is invalid or the root, or the node does not exist or has children.
    pub fn delete(&mut self, path: &str) -> Result<(), TreeError> {
        split(path)?;
        if !self.get(path).ok_or(TreeError::NoNode)?.children.is_empty() {
            return Err(TreeError::NotEmpty);
        }
        self.remove(path);
        Ok(())
    }

    /// Deletes a node and its descendants. Does nothing for a missing node or the root.
    pub fn remove(&mut self, path: &str) {
        let Ok((parent, name)) = split(path) else { return };
        let Some(parent) = self.find(parent) else { return };
        let Some(index) = self.nodes[parent as usize].children.remove(name) else { return };
        self.last_nodes.clear();

        let mut stack = vec![(index, name.len())];
        while let Some((index, name_length)) = stack.pop() {
            let node = &mut self.nodes[index as usize];
            let data = node.data.take();
            let children = std::mem::take(&mut node.children);
            stack.extend(children.into_iter().map(|(name, index)| (index, name.len())));
            self.bytes -= NODE_BYTES + name_length + data.map_or(0, |data| data.len());
            node.acl = REMOVED;
            self.free.push(index);
        }
    }

    /// Sets a node's data and returns the node, so that the caller can update its stat.
    ///
    /// # Errors
    /// There is no such node, or the tree would take too much memory.
    pub fn set_data(&mut self, path: &str, data: Option<Box<[u8]>>) -> Result<&mut Node, TreeError> {
        let index = self.find(path).ok_or(TreeError::NoNode)?;
        let node = &mut self.nodes[index as usize];
        let length = |data: &Option<Box<[u8]>>| data.as_ref().map_or(0, |data| data.len());
        let bytes = self.bytes + length(&data) - length(&node.data);
        if bytes > MAX_BYTES {
            return Err(TreeError::Full);
        }
        self.bytes = bytes;
        node.data = data;
        Ok(node)
    }

    /// The stat of a node, to be changed.
    pub fn stat_mut(&mut self, path: &str) -> Option<&mut Stat> {
        self.find(path).map(|index| &mut self.nodes[index as usize].stat)
    }

    /// Replaces the access control list of a node.
    ///
    /// # Errors
    /// There is no such node.
    pub fn set_acl(&mut self, path: &str, acl: Vec<Acl>) -> Result<&mut Node, TreeError> {
        let index = self.find(path).ok_or(TreeError::NoNode)?;
        let acl = self.intern(&acl);
        let node = &mut self.nodes[index as usize];
        node.acl = acl;
        Ok(node)
    }

    fn find(&self, path: &str) -> Option<u32> {
        let rest = path.strip_prefix('/')?;
        if rest.is_empty() {
            return Some(0);
        }
        rest.split('/').try_fold(0_u32, |index, name| self.nodes[index as usize].children.get(name).copied())
    }

    fn intern(&mut self, acl: &[Acl]) -> u32 {
        if let Some(id) = self.acl_ids.get(acl) {
            return *id;
        }
        let id = u32::try_from(self.acls.len()).expect("fewer lists than nodes");
        self.acls.push(acl.to_vec());
        self.acl_ids.insert(acl.to_vec(), id);
        id
    }
}

/// Splits a path into its parent's path and its own name.
pub(crate) fn split(path: &str) -> Result<(&str, &str), TreeError> {
    let (parent, name) = path.rsplit_once('/').ok_or(TreeError::Path)?;
    if name.is_empty() || !path.starts_with('/') || path.contains("//") {
        return Err(TreeError::Path);
    }
    Ok((if parent.is_empty() { "/" } else { parent }, name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tree(paths: &[&str]) -> Tree {
        let mut tree = Tree::default();
        for path in paths {
            tree.create(path, Some(path.as_bytes().into()), Acl::open(), Stat::default()).expect(path);
        }
        tree
    }

    #[test]
    fn walk_gives_parents_before_children_and_siblings_in_order() {
        let tree = tree(&["/b", "/a", "/a/y", "/a/x", "/a-b"]);
        let paths: Vec<_> = tree.walk().map(|(path, _)| path).collect();
        assert_eq!(paths, ["/", "/a", "/a/x", "/a/y", "/a-b", "/b"]);
        assert_eq!(tree.children("/a").collect::<Vec<_>>(), ["x", "y"]);
        assert_eq!(tree.children("/none").count(), 0);
    }

    #[test]
    fn a_node_needs_a_parent_and_a_proper_path() {
        let mut tree = tree(&["/a"]);
        let mut create = |path: &str| tree.create(path, None, Acl::open(), Stat::default());
        assert_eq!(create("/x/y"), Err(TreeError::NoParent));
        assert_eq!(create("/a"), Err(TreeError::Exists));
        for path in ["", "a", "/", "//", "/a/", "/a//b", "a/b"] {
            assert_eq!(create(path), Err(TreeError::Path), "{path}");
        }
    }

    #[test]
    fn slot_of_a_deleted_node_is_reused() {
        let mut tree = tree(&["/a", "/a/b"]);
        assert_eq!(tree.delete("/a"), Err(TreeError::NotEmpty));
        tree.delete("/a/b").expect("it exists");
        assert_eq!(tree.delete("/a/b"), Err(TreeError::NoNode));
        assert_eq!(tree.len(), 2);
        tree.create("/c", None, Acl::open(), Stat::default()).expect("room");
        assert_eq!(tree.nodes.len(), 3);
        assert!(tree.get("/a/b").is_none());
    }

    #[test]
    fn a_node_is_removed_with_all_below_it() {
        let mut tree = tree(&["/a", "/a/b", "/a/b/c", "/d"]);
        let before = self::tree(&["/d"]).bytes;
        tree.set_data("/a/b", Some(vec![7; 1000].into())).expect("it exists");
        tree.remove("/a");
        tree.remove("/none/such");
        tree.remove("/");
        assert_eq!((tree.len(), tree.bytes), (2, before));
    }

    #[test]
    fn unreadable_nodes_are_recorded_by_path() {
        let mut tree = tree(&["/k", "/k/a", "/k/a/b"]);
        tree.mark_unreadable("/k/a".to_owned());
        tree.mark_unreadable("/kk".to_owned());
        assert!(tree.get("/k/a").is_none());
        let below = tree.below("/k").expect("it exists");
        assert_eq!(below.unreadable().iter().collect::<Vec<_>>(), ["/a"]);
    }

    #[test]
    fn a_chroot_is_a_tree_of_its_own() {
        let tree = tree(&["/k", "/k/brokers", "/k/brokers/ids", "/other"]);
        let below = tree.clone().below("/k/").expect("it exists");
        assert_eq!(below.walk().map(|(path, _)| path).collect::<Vec<_>>(), ["/", "/brokers", "/brokers/ids"]);
        assert_eq!(below.get("/brokers").expect("copied").data.as_deref(), Some(&b"/k/brokers"[..]));
        assert!(tree.below("/none").is_none());
    }

    #[test]
    fn removed_node_is_neither_a_parent_nor_selected() {
        let mut tree = Tree::default();
        let create = |tree: &mut Tree, path: &str| {
            tree.create(path, Some(Box::default()), Acl::open(), Stat::default())
        };
        ["/a", "/a/b", "/a/c", "/b", "/b/b"].into_iter().for_each(|path| create(&mut tree, path).unwrap());
        tree.remove("/b");
        assert_eq!((create(&mut tree, "/b/c"), tree.nodes().count()), (Err(TreeError::NoParent), 4));
        let selected: Vec<_> = tree.select(|node| node.data.is_some()).map(|(path, _)| path).collect();
        assert_eq!(selected, ["/a", "/a/b", "/a/c"]);
    }
}
