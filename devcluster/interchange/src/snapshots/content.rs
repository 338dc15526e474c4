//! Content of one snapshot: copies it from a cluster, and into a new one.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use kr_devcluster::{
    Adoption, ClusterDir, Load, SNAPSHOT_INFO, Spec, State, copy_security, is_file_manager_file,
    record_snapshot,
};
use kr_kafka::topic_name;
use kr_log::layout::{self, Leftover};
use kr_log::{Closing, RealDisk, clean_shutdown};
use kr_metadata::ResourceType;
use kr_os::lock::DirLock;
use kr_wire::metadata_records::ConfigRecord;
use kr_wire::time::Now;
use serde::{Deserialize, Serialize};

use crate::copy::{FileFilter, LogDir, Transfer, copy_log_dirs, write_file};
use crate::detach::{DetachedLog, identify, machine_configs};
use crate::error::InterchangeError;
use crate::metadata_log::MetadataLog;
use crate::recovery::close_logs;

const FORMAT: u32 = 1;

/// Dynamic configs with the ports of the original brokers.
const ADDRESS_CONFIGS: [&str; 2] = ["advertised.listeners", "listeners"];

/// Description of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotInfo {
    version: u32,
    /// Time of the copy, in milliseconds since 1970.
    pub saved_ms: i64,
    /// Number of topics, without Kafka's internal ones.
    pub topics: usize,
    /// Size of all log directories in bytes.
    pub size_bytes: u64,
    /// Directory of the original cluster, which its dynamic configs may name.
    origin: PathBuf,
}

/// Snapshot that can be read. It is neither deleted nor replaced while this value lives.
#[derive(Debug)]
pub struct Snapshot {
    /// Its name.
    pub name: String,
    /// Its directory.
    pub dir: PathBuf,
    /// Its description.
    pub info: SnapshotInfo,
    /// Nodes and settings of the original cluster.
    pub state: State,
    _lock: DirLock,
}

impl Snapshot {
    pub(super) fn read(name: &str, dir: PathBuf, lock: DirLock) -> Result<Self, InterchangeError> {
        let unusable = |why: &dyn std::fmt::Display| unusable(name, why);
        let text = fs::read(dir.join(SNAPSHOT_INFO))
            .map_err(|error| unusable(&format!("{SNAPSHOT_INFO}: {error}")))?;
        let info: SnapshotInfo = serde_json::from_slice(&text).map_err(|error| unusable(&error))?;
        if info.version > FORMAT {
            return Err(unusable(&"a newer version of kr wrote it"));
        }
        let state = State::read(&dir).map_err(|error| unusable(&error))?;
        let state = state.ok_or_else(|| unusable(&"the file with its nodes is missing"))?;
        Ok(Self { name: name.to_owned(), dir, info, state, _lock: lock })
    }

    /// Checks that no file was removed or changed in size.
    ///
    /// # Errors
    /// Fails if the snapshot is damaged.
    pub fn verify(&self) -> Result<(), InterchangeError> {
        let size = total_size(&self.state, &self.dir, is_cluster_file)?;
        // Releases up to 0.6.0 also saved and counted the files of other programs.
        if size == self.info.size_bytes
            || total_size(&self.state, &self.dir, |_| true)? == self.info.size_bytes
        {
            return Ok(());
        }
        Err(unusable(&self.name, &format!("its files have {size} bytes instead of {}", self.info.size_bytes)))
    }

    /// Locks the cluster of `spec` below `root`, and reserves its ports.
    ///
    /// # Errors
    /// Fails if the cluster exists or runs, or an option does not fit the snapshot.
    pub async fn begin_restore(&self, root: &Path, spec: &Spec) -> Result<Adoption, InterchangeError> {
        Ok(Adoption::begin_copy(root, spec, &self.state, &self.dir).await?)
    }

    /// Copies the data for a cluster. Its metadata has none of the addresses of the original.
    ///
    /// # Errors
    /// Fails if the snapshot is damaged, or a file cannot be copied. A cluster that would be replaced is unchanged.
    pub fn restore(&self, adoption: &Adoption, transfer: &Transfer) -> Result<(), InterchangeError> {
        self.verify()?;
        let log =
            metadata(&self.state, &self.dir)?.ok_or_else(|| unusable(&self.name, &"it has no metadata"))?;

        let mut dirs = Vec::new();
        for node in &self.state.nodes {
            let sources = node.log_dir_names(self.state.log_dirs).into_iter().map(|name| self.dir.join(name));
            for (source, target) in sources.zip(adoption.log_dirs(node)).filter(|(source, _)| source.exists())
            {
                dirs.push((node, LogDir::list(&source)?, target));
            }
        }
        copy_log_dirs(
            &dirs.iter().map(|(_, dir, target)| (dir, target.clone())).collect::<Vec<_>>(),
            transfer,
        )?;
        // The copies get the cluster id of the new cluster.
        for (node, _, target) in &dirs {
            identify(adoption.state(), node, target)?;
        }

        let mut detached = DetachedLog::new(&log, adoption.state());
        // The copy runs on the same machine, so these configs stay, with the paths of its own directory. Joining an empty
        // path adds a trailing slash, so that only whole directory names match.
        let old_dir = self.info.origin.join("");
        let new_dir = adoption.dir().join("");
        let kept = machine_configs(&log.image).filter(|(_, key, _)| !ADDRESS_CONFIGS.contains(&key.as_str()));
        detached.append(kept.map(|(broker, key, value)| {
            let value = Some(value.replace(&*old_dir.to_string_lossy(), &new_dir.to_string_lossy()));
            let resource_type = ResourceType::Broker.to_wire();
            ConfigRecord { resource_type, resource_name: broker.to_owned(), name: key.clone(), value }.into()
        }));
        detached.write(|node| adoption.log_dirs(node).remove(0))
    }
}

/// Returns true if a directory has the description or the state file of a snapshot. One that is damaged may lack either.
pub(super) fn is_snapshot(dir: &Path) -> bool {
    let info = fs::read(dir.join(SNAPSHOT_INFO));
    info.is_ok_and(|text| serde_json::from_slice::<SnapshotInfo>(&text).is_ok())
        || matches!(State::read(dir), Ok(Some(_)))
}

/// Files of a cluster in the directory of a new snapshot.
#[derive(Debug)]
pub(super) struct CopiedCluster {
    state: State,
    /// Directory of the original.
    origin: PathBuf,
    log_dirs: Vec<LogDir>,
}

/// Copies the files of a cluster that is stopped or frozen.
pub(super) fn copy_cluster(
    cluster_dir: &ClusterDir,
    target: &Path,
    transfer: &Transfer,
) -> Result<CopiedCluster, InterchangeError> {
    let state = cluster_dir.state().ok().flatten().ok_or_else(|| {
        let reason = format!("cannot read the state of cluster \"{}\"", cluster_dir.name());
        InterchangeError::refused(reason, "check it with `kr dev list`")
    })?;
    kr_devcluster::check_log_dirs(cluster_dir, &state)?;
    let dirs = log_dirs(&state, cluster_dir.dir(), |name| is_cluster_file(name) && !is_cleaner_output(name))?;
    let pairs = dirs.iter().map(|dir| (dir, target.join(dir.path.file_name().unwrap_or_default())));
    let log_dirs = copy_log_dirs(&pairs.collect::<Vec<_>>(), transfer)?;
    copy_security(&state, cluster_dir.dir(), target)?;
    refuse_partial_records(cluster_dir, &state, target)?;
    Ok(CopiedCluster { state, origin: cluster_dir.dir().to_owned(), log_dirs })
}

/// Fails if the test data in the copy is incomplete. A cluster from the snapshot would take it for complete.
fn refuse_partial_records(
    cluster_dir: &ClusterDir,
    state: &State,
    copy: &Path,
) -> Result<(), InterchangeError> {
    let loads = cluster_dir.unfinished_loads()?;
    if loads.is_empty() {
        return Ok(());
    }
    let Some(log) = metadata(state, copy)? else { return Ok(()) };

    let exists = |id: &String| log.image.topics().any(|topic| topic.id.to_string() == *id);
    let partial = loads.iter().find_map(|load| match load {
        Load::Topic { name, id } => exists(id).then(|| format!("topic \"{name}\"")),
        Load::Archive(name) => Some(name.clone()),
    });
    partial.map_or(Ok(()), |data| {
        let hint = "wait for the start that has --file, or repeat it if it was interrupted";
        Err(InterchangeError::refused(format!("the load of {data} has not finished"), hint))
    })
}

/// Closes the logs of the brokers as a clean shutdown does. Returns the size of all log directories afterwards.
///
/// The mark of the shutdown has no broker epoch. The controller therefore still assumes that the broker may have lost records,
/// which is true after a simulated power loss.
fn close_log_dirs(state: &State, log_dirs: Vec<LogDir>, now: Now) -> Result<u64, InterchangeError> {
    let of_brokers: Vec<String> =
        state.brokers().flat_map(|node| node.log_dir_names(state.log_dirs)).collect();
    let mut size = 0;
    for mut dir in log_dirs {
        if close_logs(&dir, Closing::for_logs(dir.partitions.len()), now)? {
            dir = LogDir::list_with_metadata_log(&dir.path, is_cluster_file)?;
        }
        let is_of_broker = of_brokers.iter().any(|name| dir.path.ends_with(name));
        if is_of_broker && !dir.path.join(layout::CLEAN_SHUTDOWN).exists() {
            clean_shutdown::write(&RealDisk::default(), &dir.path, None)?;
            dir.update_shared_files()?;
        }
        size += dir.size();
    }
    Ok(size)
}

/// Completes the copy of a cluster in `dir` with its state, description and manifest.
pub(super) fn describe(copied: CopiedCluster, dir: &Path) -> Result<(), InterchangeError> {
    let CopiedCluster { mut state, origin, log_dirs } = copied;
    let log = metadata(&state, dir)?.ok_or_else(|| {
        let hint = format!("start it once with `kr dev up --name {}`", state.name);
        InterchangeError::refused(format!("cluster \"{}\" has no metadata", state.name), hint)
    })?;
    (state.has_dynamic_quorum, state.pid) = (log.has_dynamic_quorum, None);
    state.write(dir).map_err(InterchangeError::at("write", dir))?;
    let saved_ms = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64);
    let info = SnapshotInfo {
        version: FORMAT,
        saved_ms,
        topics: log.image.topics().filter(|topic| !topic_name::is_reserved(&topic.name)).count(),
        size_bytes: close_log_dirs(&state, log_dirs, Now { wall_ms: saved_ms, ..Now::default() })?,
        origin,
    };
    let text =
        serde_json::to_vec_pretty(&info).map_err(|error| InterchangeError::at("write", dir)(error.into()))?;
    write_file(&dir.join(SNAPSHOT_INFO), text)?;
    record_snapshot(dir).map_err(InterchangeError::at("write", dir))
}

/// Lists the log directories of all nodes. One is missing after a simulated disk failure.
fn log_dirs(state: &State, dir: &Path, is_wanted: FileFilter) -> Result<Vec<LogDir>, InterchangeError> {
    let paths =
        state.nodes.iter().flat_map(|node| node.log_dir_names(state.log_dirs)).map(|name| dir.join(name));
    paths.filter(|path| path.exists()).map(|path| LogDir::list_with_metadata_log(&path, is_wanted)).collect()
}

fn total_size(state: &State, dir: &Path, is_wanted: FileFilter) -> Result<u64, InterchangeError> {
    Ok(log_dirs(state, dir, is_wanted)?.iter().map(LogDir::size).sum())
}

/// Returns false for the files that file managers and archivers add to the directory of a log, such as `.DS_Store`.
fn is_cluster_file(name: &str) -> bool {
    !name.starts_with('.') && !is_file_manager_file(name)
}

/// Returns true for the unfinished output of a compaction. The cleaner threads of a frozen node keep writing and renaming
/// these files, but no others. A starting node would delete them.
fn is_cleaner_output(name: &str) -> bool {
    layout::parse_offset_file(name.trim_end_matches(".tmp"))
        .is_some_and(|file| file.leftover == Some(Leftover::Cleaned))
}

fn metadata(state: &State, dir: &Path) -> Result<Option<MetadataLog>, InterchangeError> {
    let dirs: Vec<PathBuf> = state.nodes.iter().map(|node| dir.join(node.dir_name())).collect();
    let log = MetadataLog::most_complete(dirs.iter().map(PathBuf::as_path))?;
    Ok(log.filter(|log| log.image.metadata_version().is_some()))
}

fn unusable(name: &str, why: &dyn std::fmt::Display) -> InterchangeError {
    let hint = format!("save it again, or remove it with `kr dev snapshot delete {name}`");
    InterchangeError::refused(format!("cannot use snapshot \"{name}\": {why}"), hint)
}
