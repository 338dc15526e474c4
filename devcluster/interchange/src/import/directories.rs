//! Finds the log directories that a user means, and groups them by node.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use kr_log::meta_properties::MetaProperties;
use kr_log::{RealDisk, layout};
use kr_os::path::canonical;
use kr_wire::ids::{DirectoryId, NodeId};

use crate::copy::LogDir;
use crate::error::InterchangeError;

/// Number of levels below a given directory in which log directories are searched, as in `cluster/node-1/data`.
const SEARCH_DEPTH: usize = 2;

/// Log directory of an original node.
#[derive(Debug)]
pub(super) struct SourceDir {
    pub(super) content: LogDir,
    pub(super) id: Option<DirectoryId>,
}

/// Log directories of one cluster.
#[derive(Debug, Default)]
pub(super) struct Directories {
    pub(super) cluster_id: String,
    pub(super) by_node: BTreeMap<NodeId, Vec<SourceDir>>,
    /// A directory with version 0 of `meta.properties`. It keeps this version after a migration to KRaft.
    formatted_for_zookeeper: Option<PathBuf>,
}

impl Directories {
    /// Reads the log directories at or below these paths.
    pub(super) fn find(paths: &[PathBuf]) -> Result<Self, InterchangeError> {
        let mut found = BTreeSet::new();
        for path in paths {
            let below = search(path, SEARCH_DEPTH)?;
            if below.is_empty() {
                return Err(InterchangeError::refused(
                    format!(
                        "{} is not a log directory: it has no {}",
                        path.display(),
                        layout::META_PROPERTIES
                    ),
                    "name the directories in log.dirs and metadata.log.dir of each node",
                ));
            }
            found.extend(below);
        }
        let mut directories = Self::default();
        found.iter().try_for_each(|path| directories.add(path))?;
        Ok(directories)
    }

    /// Returns all directories.
    pub(super) fn all(&self) -> impl Iterator<Item = &LogDir> {
        self.by_node.values().flatten().map(|dir| &dir.content)
    }

    /// Returns the error for directories without a metadata log.
    pub(super) fn without_metadata(&self) -> InterchangeError {
        match &self.formatted_for_zookeeper {
            Some(path) => uses_zookeeper(path),
            None => InterchangeError::refused(
                "the directories contain no metadata",
                "add the directory with __cluster_metadata-0 (metadata.log.dir) of a node that has run",
            ),
        }
    }

    /// Adds a log directory to those of its node. Refuses one that is in use, has no KRaft identity, belongs to another
    /// cluster, or is a second version of a directory that was added before.
    fn add(&mut self, path: &Path) -> Result<(), InterchangeError> {
        let shown = path.display();
        if is_locked(path) {
            return Err(InterchangeError::refused(
                format!("{shown} is in use by a running node"),
                "stop the node, or import a snapshot of its file system",
            ));
        }

        let meta = MetaProperties::read(&RealDisk::default(), path)?;
        let Some(MetaProperties {
            version,
            cluster_id: Some(cluster_id),
            node_id: Some(node),
            directory_id: id,
        }) = meta
        else {
            return Err(uses_zookeeper(path));
        };
        // Brokers in ZooKeeper mode write version 0 of the file, and KRaft nodes version 1.
        if version == 0 {
            self.formatted_for_zookeeper = Some(path.to_owned());
        }

        if cluster_id != self.cluster_id
            && let Some(first) = self.all().next()
        {
            return Err(InterchangeError::refused(
                format!(
                    "{shown} belongs to cluster {cluster_id}, but {} to {}",
                    first.path.display(),
                    self.cluster_id
                ),
                "import the directories of one cluster at a time",
            ));
        }
        self.cluster_id = cluster_id;

        let has_metadata = |dir: &Path| dir.join(layout::METADATA_DIR).exists();
        let is_other_version = |other: &&SourceDir| {
            let has_same_id = id.is_some() && other.id == id;
            // A node has only one metadata log, so two directories with one are versions of each other.
            has_same_id || (has_metadata(path) && has_metadata(&other.content.path))
        };
        let dirs_of_node = self.by_node.entry(node).or_default();
        if let Some(other) = dirs_of_node.iter().find(is_other_version) {
            return Err(InterchangeError::refused(
                format!(
                    "{shown} and {} are versions of one directory of node {node}",
                    other.content.path.display()
                ),
                "leave out one of them",
            ));
        }
        dirs_of_node.push(SourceDir { content: LogDir::list(path)?, id });
        Ok(())
    }
}

fn uses_zookeeper(path: &Path) -> InterchangeError {
    InterchangeError::refused(
        format!("{} belongs to a broker that keeps its metadata in ZooKeeper", path.display()),
        "`kr migrate rehearse` starts a cluster with the topics of a ZooKeeper cluster, without their records",
    )
}

/// Returns the real paths of the log directories at or below a path.
fn search(path: &Path, depth: usize) -> Result<Vec<PathBuf>, InterchangeError> {
    let failed = InterchangeError::at("read", path);
    if path.join(layout::META_PROPERTIES).try_exists().map_err(&failed)? {
        return Ok(vec![canonical(path).map_err(failed)?]);
    }
    let mut found = Vec::new();
    if depth > 0 {
        for entry in path.read_dir().map_err(&failed)? {
            let below = entry.map_err(&failed)?.path();
            // Only its owner can read this directory of a file system.
            if below.is_dir() && !below.ends_with("lost+found") {
                found.extend(search(&below, depth - 1)?);
            }
        }
    }
    Ok(found)
}

/// Returns true if another process holds Kafka's lock of a log directory. The test takes no lock itself.
fn is_locked(dir: &Path) -> bool {
    kr_os::file::has_java_lock(&dir.join(layout::LOCK))
}
