//! File names on a disk: the visible ones, the durable ones, and the changes between them.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use super::not_found;

/// File or directory that a name refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Node {
    Dir,
    /// Index of the file's content.
    File(usize),
}

#[derive(Clone, Debug)]
pub(super) struct Names {
    seen: BTreeMap<PathBuf, Node>,
    durable: BTreeMap<PathBuf, Node>,
    /// Changes that are visible but not durable, oldest first.
    pending: Vec<Change>,
}

#[derive(Clone, Debug)]
enum Change {
    Create(PathBuf, Node),
    Remove(PathBuf),
    Rename(PathBuf, PathBuf, Node),
}

impl Change {
    fn touches(&self, dir: &Path) -> bool {
        let is_in = |path: &Path| path.parent() == Some(dir);
        match self {
            Self::Create(path, _) | Self::Remove(path) => is_in(path),
            Self::Rename(from, to, _) => is_in(from) || is_in(to),
        }
    }

    /// Updates the paths after a parent directory was renamed.
    fn follow(&mut self, from: &Path, to: &Path) {
        let moved = |path: &mut PathBuf| {
            if let Ok(rest) = path.strip_prefix(from)
                && !rest.as_os_str().is_empty()
            {
                *path = to.join(rest);
            }
        };
        match self {
            Self::Create(path, _) | Self::Remove(path) => moved(path),
            Self::Rename(before, after, _) => {
                moved(before);
                moved(after);
            }
        }
    }

    /// Returns true if the change determines which directory the path refers to.
    fn affects_location_of(&self, dir: &Path) -> bool {
        match self {
            Self::Create(path, _) | Self::Remove(path) => dir.starts_with(path),
            Self::Rename(from, to, _) => dir.starts_with(from) || dir.starts_with(to),
        }
    }
}

/// Files whose handles become invalid through a rename.
pub(super) struct Renamed {
    pub moved: Vec<usize>,
    pub replaced: Vec<usize>,
}

impl Default for Names {
    fn default() -> Self {
        let root = BTreeMap::from([(PathBuf::from("/"), Node::Dir)]);
        Self { seen: root.clone(), durable: root, pending: Vec::new() }
    }
}

impl Names {
    pub(super) fn find(&self, path: &Path) -> Option<Node> {
        self.seen.get(path).copied()
    }

    pub(super) fn pending(&self) -> usize {
        self.pending.len()
    }

    /// Returns the entries of a directory, sorted by name. Returns `None` if it is not a directory.
    pub(super) fn children(&self, dir: &Path) -> Option<impl Iterator<Item = (String, Node)>> {
        (self.find(dir) == Some(Node::Dir)).then(|| {
            subtree(&self.seen, dir)
                .into_iter()
                .filter(|(path, _)| path.parent() == Some(dir))
                .filter_map(|(path, node)| Some((path.file_name()?.to_str()?.to_owned(), node)))
        })
    }

    pub(super) fn create(&mut self, path: &Path, node: Node) -> io::Result<()> {
        if path.parent().and_then(|parent| self.find(parent)) != Some(Node::Dir) {
            return Err(not_found(path));
        }
        self.seen.insert(path.to_owned(), node);
        self.pending.push(Change::Create(path.to_owned(), node));
        Ok(())
    }

    pub(super) fn rename(&mut self, from: &Path, to: &Path) -> io::Result<Renamed> {
        let node = self.find(from).ok_or_else(|| not_found(from))?;
        let replaced = files(&subtree(&self.seen, to));
        let moved = files(&subtree(&self.seen, from));
        move_subtree(&mut self.seen, from, to, node);
        self.pending.push(Change::Rename(from.to_owned(), to.to_owned(), node));
        Ok(Renamed { moved, replaced })
    }

    /// Removes a file, or a directory with its content. Returns the removed files.
    pub(super) fn remove(&mut self, path: &Path) -> Vec<usize> {
        let removed = remove_subtree(&mut self.seen, path);
        self.pending.push(Change::Remove(path.to_owned()));
        files(&removed)
    }

    /// Makes the changes in a directory durable, and also those that determine the location of the directory itself.
    /// Otherwise a new directory could share files with one that was renamed or deleted. Returns the files that no
    /// longer have any name, visible or durable.
    pub(super) fn sync(&mut self, dir: &Path) -> Vec<usize> {
        let mut lost = Vec::new();
        let mut kept = Vec::new();
        for change in std::mem::take(&mut self.pending) {
            if change.touches(dir) || change.affects_location_of(dir) {
                lost.extend(apply(&mut self.durable, &change));
                // Pending changes inside a renamed or deleted directory are renamed or deleted with it.
                match &change {
                    Change::Rename(from, to, _) => {
                        kept.iter_mut().for_each(|kept: &mut Change| kept.follow(from, to))
                    }
                    Change::Remove(gone) => kept.retain(|kept| !kept.touches(gone)),
                    Change::Create(..) => {}
                }
            } else {
                kept.push(change);
            }
        }
        self.pending = kept;
        lost.retain(|file| {
            let node = Node::File(*file);
            let renamed = |change: &Change| matches!(change, Change::Rename(_, _, moved) | Change::Create(_, moved) if *moved == node);
            !self.seen.values().any(|seen| *seen == node)
                && !self.durable.values().any(|durable| *durable == node)
                && !self.pending.iter().any(renamed)
        });
        lost
    }

    /// Makes all changes durable.
    pub(super) fn sync_all(&mut self) {
        self.pending.clear();
        self.durable = self.seen.clone();
    }

    /// Restores the durable names, with the first `keep` pending changes.
    pub(super) fn crash(&mut self, keep: usize) {
        for change in std::mem::take(&mut self.pending).iter().take(keep) {
            apply(&mut self.durable, change);
        }
        self.seen = self.durable.clone();
    }
}

/// Applies a change. Returns the files that lost a name.
fn apply(names: &mut BTreeMap<PathBuf, Node>, change: &Change) -> Vec<usize> {
    let mut ancestors = |path: &Path| {
        for dir in path.ancestors().skip(1) {
            names.entry(dir.to_owned()).or_insert(Node::Dir);
        }
    };
    match change {
        Change::Create(path, node) => {
            ancestors(path);
            names.insert(path.clone(), *node);
            Vec::new()
        }
        Change::Remove(path) => files(&remove_subtree(names, path)),
        Change::Rename(from, to, node) => {
            ancestors(to);
            let replaced = files(&subtree(names, to));
            move_subtree(names, from, to, *node);
            replaced
        }
    }
}

fn move_subtree(names: &mut BTreeMap<PathBuf, Node>, from: &Path, to: &Path, node: Node) {
    remove_subtree(names, to);
    for (path, node) in remove_subtree(names, from) {
        let rest = path.strip_prefix(from).expect("a path of the subtree has its prefix");
        let moved = if rest.as_os_str().is_empty() { to.to_owned() } else { to.join(rest) };
        names.insert(moved, node);
    }
    names.insert(to.to_owned(), node);
}

fn remove_subtree(names: &mut BTreeMap<PathBuf, Node>, path: &Path) -> Vec<(PathBuf, Node)> {
    let removed = subtree(names, path);
    for (path, _) in &removed {
        names.remove(path);
    }
    removed
}

/// Returns a path with everything below it. These paths are adjacent, because paths are ordered by component.
fn subtree(names: &BTreeMap<PathBuf, Node>, path: &Path) -> Vec<(PathBuf, Node)> {
    names
        .range(path.to_owned()..)
        .take_while(|(name, _)| name.starts_with(path))
        .map(|(name, node)| (name.clone(), *node))
        .collect()
}

fn files(names: &[(PathBuf, Node)]) -> Vec<usize> {
    names
        .iter()
        .filter_map(|(_, node)| match node {
            Node::File(file) => Some(*file),
            Node::Dir => None,
        })
        .collect()
}
