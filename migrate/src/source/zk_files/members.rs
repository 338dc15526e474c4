//! Reads the data directories of several servers of one ensemble. The newest tree is used, and the others are compared
//! with it.
//!
//! All servers apply the same transactions. So an older tree must agree with a newer one for every node that has not
//! changed since according to the newer tree. Otherwise one of the servers is damaged.

use std::path::{Path, PathBuf};

use kr_text::causes::with_causes;

use super::{Loaded, ZkFiles, ZkFilesError};
use crate::tree::Tree;

/// Maximum number of paths in a note.
const SHOWN: usize = 5;

/// Files of several servers.
#[derive(Clone, Debug)]
pub struct Members {
    members: Vec<(PathBuf, ZkFiles)>,
}

impl Members {
    /// Finds the files of each server. A directory that contains only logs or only snapshots is combined with the
    /// previous one.
    ///
    /// # Errors
    /// Returns an error if a directory cannot be listed or contains neither snapshots nor logs.
    pub fn open(directories: &[&Path]) -> Result<Self, ZkFilesError> {
        let mut members: Vec<(PathBuf, ZkFiles)> = Vec::new();
        for directory in directories {
            let files = ZkFiles::open(&[directory])?;
            match members.last_mut() {
                Some((_, member)) if files.snapshots.is_empty() || member.snapshots.is_empty() => {
                    member.snapshots.extend(files.snapshots);
                    member.logs.extend(files.logs);
                    member.logs.sort();
                }
                _ => members.push(((*directory).to_owned(), files)),
            }
        }
        Ok(Self { members })
    }

    /// Returns the newest tree and its directory. Problems of the other servers are added to its notes.
    ///
    /// # Errors
    /// Returns the error of the first server if no server has a readable tree.
    pub fn load(&self) -> Result<(&Path, Loaded), ZkFilesError> {
        let mut newest: Option<ServerTree<'_>> = None;
        let mut first_error = None;
        let mut notes = Vec::new();
        // Notes about trees that were the newest until a later server replaced them.
        let mut replaced_notes = Vec::new();
        for (path, files) in &self.members {
            let loaded = match files.load() {
                Ok(loaded) => loaded,
                Err(error) => {
                    notes.push(format!("ignoring {}: {}", path.display(), with_causes(&error)));
                    first_error.get_or_insert(error);
                    continue;
                }
            };

            let current = ServerTree { path, loaded };
            newest = Some(match newest {
                None => current,
                Some(previous) if current.loaded.zxid > previous.loaded.zxid => {
                    replaced_notes.extend(compare(&current, &previous));
                    current
                }
                Some(previous) => {
                    notes.extend(compare(&previous, &current));
                    previous
                }
            });
        }

        let Some(ServerTree { path, mut loaded }) = newest else {
            return Err(first_error.expect("at least one directory was read, and all failed"));
        };
        loaded.notes.extend(notes);
        loaded.notes.extend(replaced_notes);
        Ok((path, loaded))
    }
}

/// Tree of one server, with its directory.
struct ServerTree<'a> {
    path: &'a Path,
    loaded: Loaded,
}

/// Returns notes about how an older tree differs from the newest one.
fn compare(newest: &ServerTree<'_>, ServerTree { path, loaded: older }: &ServerTree<'_>) -> Vec<String> {
    let mut notes = Vec::new();
    if older.zxid < newest.loaded.zxid {
        notes.push(format!(
            "{} ends at zxid 0x{:x}, before {} at 0x{:x}",
            path.display(),
            older.zxid,
            newest.path.display(),
            newest.loaded.zxid,
        ));
    }
    let differing = contradictions(&newest.loaded.tree, &older.tree, older.zxid);
    if !differing.is_empty() {
        let more = if differing.len() > SHOWN { ", ..." } else { "" };
        notes.push(format!(
            "{} and {} differ in {} nodes, so one of these servers is damaged: {}{more}",
            path.display(),
            newest.path.display(),
            differing.len(),
            differing[..differing.len().min(SHOWN)].join(", "),
        ));
    }
    notes
}

/// Returns the nodes that have not changed since `zxid` according to the newer tree, but differ in the older tree as of
/// `zxid`.
fn contradictions(newer: &Tree, older: &Tree, zxid: i64) -> Vec<String> {
    let is_other = |path: &str, node: &crate::tree::Node| {
        let other = older.get(path);
        other.is_none_or(|other| other.data != node.data || other.stat.version != node.stat.version)
    };
    let unchanged = newer.walk().filter(|(path, node)| path != "/" && node.stat.mzxid <= zxid);
    let mut found: Vec<String> =
        unchanged.filter(|(path, node)| is_other(path, node)).map(|(path, _)| path).collect();
    // Deleting a node changes the `pzxid` of its parent.
    let gone = older.walk().filter(|(path, _)| newer.get(path).is_none());
    found.extend(gone.map(|(path, _)| path).filter(|path| {
        let parent =
            path.rsplit_once('/').map_or("/", |(parent, _)| if parent.is_empty() { "/" } else { parent });
        newer.get(parent).is_some_and(|parent| parent.stat.pzxid <= zxid)
    }));
    found
}
