//! Log directories of a node, their partitions and failures (KIP-112, KIP-858).
//!
//! The first directory also contains the metadata log, so a node cannot run without it. If another directory fails,
//! only its replicas go offline.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use kr_log::meta_properties::MetaProperties;
use kr_log::{Disk, LogError, clean_shutdown};
use kr_wire::ids::{DirectoryId, PartitionId};

use crate::config::NodeConfig;

/// Log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LogDir {
    pub(crate) path: PathBuf,
    /// Directory id. `None` if it could not be read at startup.
    id: Option<DirectoryId>,
    pub(crate) is_online: bool,
    /// Number of logs in the directory.
    logs: usize,
}

/// Log directories of a node. There is at least one.
#[derive(Debug)]
pub(crate) struct LogDirs {
    dirs: Vec<LogDir>,
    /// Directories selected for replicas that do not exist yet.
    wanted: BTreeMap<(String, PartitionId), PathBuf>,
}

impl LogDir {
    fn new(path: &Path, id: Option<DirectoryId>) -> Self {
        Self { path: path.to_owned(), id, is_online: id.is_some(), logs: 0 }
    }

    fn holds(&self, path: &Path) -> bool {
        // This runs for each new replica, and comparing bytes is much faster than comparing components.
        let rest = path.as_os_str().as_encoded_bytes().strip_prefix(self.path.as_os_str().as_encoded_bytes());
        rest.is_some_and(|rest| rest.starts_with(b"/")) || path.starts_with(&self.path)
    }
}

impl LogDirs {
    /// Reads the directory ids. The id of the first directory is already known.
    pub(crate) fn load(config: &NodeConfig, disk: &dyn Disk, first: DirectoryId) -> Self {
        let more = config.more_log_dirs.iter().map(|path| {
            let id = MetaProperties::read(disk, path).ok().flatten().and_then(|meta| meta.directory_id);
            LogDir::new(path, id)
        });
        let dirs = [LogDir::new(&config.log_dir, Some(first))].into_iter().chain(more).collect();
        Self { dirs, wanted: BTreeMap::new() }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &LogDir> {
        self.dirs.iter()
    }

    /// Returns the paths of the online directories.
    pub(crate) fn online(&self) -> Vec<PathBuf> {
        self.iter().filter(|dir| dir.is_online).map(|dir| dir.path.clone()).collect()
    }

    /// Returns the paths of the failed directories.
    pub(crate) fn offline(&self) -> Vec<PathBuf> {
        self.iter().filter(|dir| !dir.is_online).map(|dir| dir.path.clone()).collect()
    }

    /// Returns the ids of the online or the failed directories.
    pub(crate) fn ids(&self, online: bool) -> Vec<DirectoryId> {
        self.iter().filter(|dir| dir.is_online == online).filter_map(|dir| dir.id).collect()
    }

    /// Returns true if a directory has this id.
    pub(crate) fn contains(&self, id: DirectoryId) -> bool {
        self.iter().any(|dir| dir.id == Some(id))
    }

    /// Returns true if there is only one directory.
    pub(crate) fn is_single(&self) -> bool {
        self.dirs.len() == 1
    }

    /// Returns the log directory that contains a path.
    pub(crate) fn holding(&self, path: &Path) -> Option<&LogDir> {
        self.iter().find(|dir| dir.holds(path))
    }

    /// Returns the id of the directory that contains a log.
    pub(crate) fn id_of(&self, log: &Path) -> Option<DirectoryId> {
        self.holding(log)?.id
    }

    /// Selects the directory for a replica that does not exist yet.
    pub(crate) fn want(&mut self, topic: &str, partition: PartitionId, path: PathBuf) {
        self.wanted.insert((topic.to_owned(), partition), path);
    }

    /// Returns the directory for a new log: the one selected by a client, the one that the controller knows, or the one
    /// with the fewest logs. Returns `None` if the log may be in a failed directory.
    pub(crate) fn choose(
        &mut self,
        topic: &str,
        partition: PartitionId,
        assigned: Option<DirectoryId>,
    ) -> Option<PathBuf> {
        let wanted = match self.wanted.is_empty() {
            true => None,
            false => self.wanted.remove(&(topic.to_owned(), partition)),
        };
        let assigned = assigned.filter(|id| !id.is_reserved());
        let is_complete = self.iter().all(|dir| dir.is_online);
        let online = || self.dirs.iter().filter(|dir| dir.is_online);
        let known = online().find(|dir| assigned.is_some() && dir.id == assigned);
        if known.is_none() && assigned.is_some() && !is_complete {
            return None;
        }
        let chosen = online().find(|dir| Some(&dir.path) == wanted.as_ref()).or(known);
        chosen.or_else(|| online().min_by_key(|dir| dir.logs)).map(|dir| dir.path.clone())
    }

    pub(crate) fn count(&mut self, path: &Path) {
        if let Some(dir) = self.dirs.iter_mut().find(|dir| dir.holds(path)) {
            dir.logs += 1;
        }
    }

    /// Marks a directory as failed and returns it, or `None` if the node cannot run without it.
    pub(crate) fn fail(&mut self, path: &Path) -> Option<&LogDir> {
        let dir = self.dirs.iter_mut().skip(1).find(|dir| dir.holds(path))?;
        dir.is_online = false;
        Some(dir)
    }

    /// Deletes the clean-shutdown files. Returns the content of the first one if all directories had one.
    pub(crate) fn take_clean(
        &self,
        disk: &dyn Disk,
    ) -> Result<Option<clean_shutdown::CleanShutdown>, LogError> {
        let mut clean = None;
        for (index, dir) in self.online().iter().enumerate() {
            let found = clean_shutdown::take(disk, dir)?;
            if index == 0 || found.is_none() {
                clean = found;
            }
        }
        Ok(clean)
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{NodeId, Uuid};

    use super::*;
    use crate::config::Roles;

    fn id(number: u128) -> DirectoryId {
        DirectoryId(Uuid::from_u128(1000 + number))
    }

    fn three() -> LogDirs {
        let dir = |number| LogDir::new(Path::new(&format!("/data-{number}")), Some(id(number)));
        LogDirs { dirs: (0..3).map(dir).collect(), wanted: BTreeMap::new() }
    }

    fn chosen(dirs: &mut LogDirs, assigned: Option<DirectoryId>) -> Option<PathBuf> {
        let chosen = dirs.choose("t", PartitionId(0), assigned);
        chosen.iter().for_each(|path| dirs.count(path));
        chosen
    }

    #[test]
    fn new_logs_use_the_selected_directory_or_the_one_with_fewest_logs() {
        let mut dirs = three();
        let path = |number| Some(PathBuf::from(format!("/data-{number}")));
        let new = Some(DirectoryId::UNASSIGNED);
        assert_eq!([chosen(&mut dirs, new), chosen(&mut dirs, None)], [path(0), path(1)]);
        assert_eq!(chosen(&mut dirs, Some(id(1))), path(1));
        assert_eq!(chosen(&mut dirs, new), path(2));
        dirs.want("t", PartitionId(0), "/data-1".into());
        assert_eq!([chosen(&mut dirs, new), chosen(&mut dirs, new)], [path(1), path(0)]);
    }

    #[test]
    fn log_in_a_failed_directory_is_not_created_again() {
        let mut dirs = three();
        assert_eq!(dirs.fail(Path::new("/data-0/t-0")), None, "the metadata log is there");
        assert!(dirs.fail(Path::new("/data-1/t-0")).is_some());
        assert_eq!(chosen(&mut dirs, Some(id(1))), None);
        assert!(chosen(&mut dirs, Some(DirectoryId::UNASSIGNED)).is_some());
        assert_eq!((dirs.ids(true), dirs.ids(false)), (vec![id(0), id(2)], vec![id(1)]));
    }

    #[test]
    fn directory_that_cannot_be_read_is_offline() {
        let mut config = NodeConfig::new(NodeId(1), "cluster".to_owned(), Roles::Combined, "/data".into());
        config.more_log_dirs = vec!["/missing".into()];
        let dirs = LogDirs::load(&config, &kr_log::testing::MemDisk::new(0), id(0));
        assert_eq!(dirs.online(), [PathBuf::from("/data")]);
    }
}
