//! Preparation of empty log directories, and loading of a node from prepared ones.

use std::borrow::Cow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kr_log::meta_properties::MetaProperties;
use kr_log::{Disk, Housekeeping, Log, LogConfig, LogError, OpenLog, TailCache, clean_shutdown, layout};
use kr_metadata::controller::ControllerConfig;
use kr_metadata::{bootstrap, snapshot};
use kr_raft::{Endpoint, KRAFT_VERSIONS, Raft, SnapshotId, Stored, Timers, Voter as RaftVoter, VoterSet};
use kr_wire::ids::{DirectoryId, NodeId, Offset, TopicId, Uuid};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::time::Now;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use crate::broker::Broker;
use crate::broker::replica::found::Found;
use crate::config::{NodeConfig, QuorumMode, Settings, SettingsError, Voter};
use crate::controller::ControllerState;
use crate::env::Env;
use crate::log_dirs::LogDirs;
use crate::network::login::rules::check_key_sets;
use crate::node::Node;
use crate::quorum::Quorum;
use crate::quorum::snapshots::Snapshots;
use crate::quorum::store::{QuorumStore, StoreError};
use crate::quorum::voter_records::{version_and_voters, voters_in_log};

/// Reason why a node cannot start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A property has an invalid value.
    #[error(transparent)]
    Property(#[from] SettingsError),
    /// The feature levels of a new cluster are invalid.
    #[error("{0}")]
    Features(String),
    /// An initial voter is not among the controllers.
    #[error("the initial voter {0} has no address")]
    NoAddress(NodeId),
    /// The directory has no `meta.properties`.
    #[error("{} is not a formatted log directory", .0.display())]
    NotFormatted(PathBuf),
    /// The directory belongs to another node or cluster.
    #[error("{} belongs to {found}, not to {expected}", path.display())]
    Foreign {
        /// Path of the directory.
        path: PathBuf,
        /// Actual owner.
        found: String,
        /// Expected owner.
        expected: String,
    },
    /// The metadata log does not start at offset 0, and there is no snapshot of the earlier records.
    #[error("{} begins at offset {start} but no snapshot covers what was before", path.display())]
    NoSnapshot {
        /// Directory of the metadata log.
        path: PathBuf,
        /// Log start offset.
        start: Offset,
    },
    /// I/O error or corrupt file of a partition.
    #[error(transparent)]
    Log(#[from] LogError),
    /// I/O error or corrupt file of the quorum.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// `bootstrap.checkpoint` cannot be read.
    #[error("{} cannot be read: {reason}", path.display())]
    Bootstrap {
        /// Path of the file.
        path: PathBuf,
        /// Description of the problem.
        reason: String,
    },
}

/// Prepares the log directories of a node. Writes `meta.properties` to each, and `bootstrap.checkpoint` to the first
/// one (Kafka: `StorageTool format`). `directory` is a random id.
///
/// Directories that are already prepared stay unchanged.
///
/// # Errors
/// I/O error, or a directory belongs to another node or cluster.
pub fn format(config: &NodeConfig, disk: &dyn Disk, directory: DirectoryId) -> Result<(), StartError> {
    for (number, dir) in (1..).zip(&config.more_log_dirs) {
        // Derived from the random id of the first directory.
        let id = DirectoryId(Uuid::from_u128(directory.0.as_u128() ^ number));
        match format_more(config, disk, dir, id) {
            // The node can start without a failed directory.
            Ok(()) | Err(StartError::Log(LogError::Io { .. })) => {}
            Err(error) => return Err(error),
        }
    }

    let dir = &config.log_dir;
    if let Some(meta) = MetaProperties::read(disk, dir)? {
        return check_identity(config, dir, &meta).map(|_| ());
    }

    let io = |action, path: PathBuf| move |source| LogError::Io { action, path, source };
    disk.create_dir(dir).map_err(io("create", dir.clone()))?;
    let path = dir.join(layout::BOOTSTRAP_CHECKPOINT);
    let records = match &config.seed {
        Some(seed) => seed.features(),
        None => bootstrap::first_records(&config.feature_levels, &config.first_records)
            .map_err(StartError::Features)?,
    };
    write_first_snapshot(config, disk)?;
    let bytes = snapshot::write(&records, kr_wire::ids::LeaderEpoch(0), 0);
    disk.put(&path, &bytes, true).map_err(io("write", path.clone()))?;

    // This file marks the directory as prepared, so it is written last.
    MetaProperties {
        version: 1,
        cluster_id: Some(config.cluster_id.clone()),
        node_id: Some(config.node_id),
        directory_id: Some(directory),
    }
    .write(disk, dir)?;
    Ok(())
}

/// Writes the snapshot that the metadata log starts with: the seed, or else the bootstrap snapshot. Both contain the
/// initial voters of a dynamic quorum. Without a seed and initial voters, there is none.
fn write_first_snapshot(config: &NodeConfig, disk: &dyn Disk) -> Result<(), StartError> {
    let voters = initial_voters(config)?;
    let (id, records) = match &config.seed {
        Some(seed) => seed.first_snapshot(&config.first_records),
        None if voters.is_some() => (SnapshotId::default(), Cow::default()),
        None => return Ok(()),
    };
    let bytes = snapshot::write_with(&records, &version_and_voters(voters.as_ref()), id.epoch, 0);
    let dir = config.log_dir.join(layout::METADATA_DIR);
    let path = dir.join(layout::snapshot_file(id.end, id.epoch));
    let written = disk.create_dir(&dir).and_then(|()| disk.put(&path, &bytes, true));
    Ok(written.map_err(|source| LogError::Io { action: "write", path, source })?)
}

fn initial_voters(config: &NodeConfig) -> Result<Option<VoterSet>, StartError> {
    let QuorumMode::Dynamic { initial_voters } = &config.quorum else { return Ok(None) };
    let voters = initial_voters.iter().map(|(id, directory)| {
        let voter = config.voters.iter().find(|voter| voter.id == *id).ok_or(StartError::NoAddress(*id))?;
        Ok((*id, raft_voter(config, voter, Some(*directory))))
    });
    let voters = VoterSet::new(voters.collect::<Result<Vec<_>, StartError>>()?);
    Ok((!voters.is_empty()).then_some(voters))
}

fn raft_voter(config: &NodeConfig, voter: &Voter, directory: Option<DirectoryId>) -> RaftVoter {
    let endpoint =
        Endpoint { listener: config.controller_listener(), host: voter.host.clone(), port: voter.port };
    RaftVoter { directory, endpoints: vec![endpoint], kraft_versions: KRAFT_VERSIONS }
}

/// Prepares an additional log directory, which contains only partitions.
fn format_more(
    config: &NodeConfig,
    disk: &dyn Disk,
    dir: &Path,
    directory: DirectoryId,
) -> Result<(), StartError> {
    if let Some(meta) = MetaProperties::read(disk, dir)? {
        return check_identity(config, dir, &meta).map(|_| ());
    }
    let made = disk.create_dir(dir);
    made.map_err(|source| LogError::Io { action: "create", path: dir.to_owned(), source })?;
    MetaProperties {
        version: 1,
        cluster_id: Some(config.cluster_id.clone()),
        node_id: Some(config.node_id),
        directory_id: Some(directory),
    }
    .write(disk, dir)?;
    // A new directory counts as cleanly shut down.
    Ok(clean_shutdown::write(disk, dir, None)?)
}

fn check_identity(config: &NodeConfig, dir: &Path, meta: &MetaProperties) -> Result<DirectoryId, StartError> {
    let foreign =
        |found: String, expected: String| StartError::Foreign { path: dir.to_owned(), found, expected };
    if let Some(cluster) = meta.cluster_id.as_ref().filter(|id| **id != config.cluster_id) {
        return Err(foreign(format!("cluster {cluster}"), format!("cluster {}", config.cluster_id)));
    }
    if let Some(node) = meta.node_id.filter(|id| *id != config.node_id) {
        return Err(foreign(format!("node {node}"), format!("node {}", config.node_id)));
    }
    Ok(meta.directory_id.unwrap_or(DirectoryId::MIGRATING))
}

impl Node {
    /// Starts a node from its directory, which must have been prepared with [`crate::format`].
    ///
    /// # Errors
    /// The directory belongs to another node, cannot be read, or contains unrecoverable data.
    pub fn start(config: NodeConfig, disk: Arc<dyn Disk>, seed: u64, now: Now) -> Result<Self, StartError> {
        load(config, disk, ChaCha8Rng::seed_from_u64(seed), now)
    }
}

/// Loads the components of a node from its directories. Deletes the clean-shutdown files, so that a crash from now on is
/// followed by a recovery.
fn load(config: NodeConfig, disk: Arc<dyn Disk>, mut rng: ChaCha8Rng, now: Now) -> Result<Node, StartError> {
    let housekeeping = Housekeeping::new(disk);
    let disk: Arc<dyn Disk> = Arc::new(housekeeping.clone());
    let settings = Settings::read(&config)?;
    check_key_sets(&settings.listeners, &*disk).map_err(SettingsError::from)?;

    let meta = MetaProperties::read(&*disk, &config.log_dir)?
        .ok_or_else(|| StartError::NotFormatted(config.log_dir.clone()))?;
    let directory = check_identity(&config, &config.log_dir, &meta)?;
    let mut log_dirs = LogDirs::load(&config, &*disk, directory);
    let clean = log_dirs.take_clean(&*disk)?;

    let quorum = load_quorum(&config, &settings, &disk, directory, &mut rng, now)?;
    let controller = if config.roles.is_controller() {
        let records = read_bootstrap(&config, &*disk)?;
        Some(ControllerState::new(controller_config(&config, &settings, &*disk), records, rng.next_u64()))
    } else {
        None
    };

    let mut unreadable_checkpoints = Vec::new();
    let broker = if config.roles.is_broker() {
        let mut found = Found::new(clean, quorum.log.end_offset());
        found.scan(&*disk, &mut log_dirs, &mut unreadable_checkpoints)?;
        Some(Broker::new(config.node_id, found, &settings, &mut rng, now))
    } else {
        None
    };

    Ok(Node::new(
        Env::new(config, settings, housekeeping, log_dirs, rng, now),
        quorum,
        controller,
        broker,
        unreadable_checkpoints,
    ))
}

/// Recovers the metadata log, loads the latest snapshot, and starts the raft state machine from them. A log that is
/// behind this snapshot is emptied and starts at its end.
fn load_quorum(
    config: &NodeConfig,
    settings: &Settings,
    disk: &Arc<dyn Disk>,
    directory: DirectoryId,
    rng: &mut ChaCha8Rng,
    now: Now,
) -> Result<Quorum, StartError> {
    let dir = config.log_dir.join(layout::METADATA_DIR);
    let mut log = recover_metadata_log(disk, &dir, settings, now)?;

    let store = QuorumStore::new(Arc::clone(disk), dir.clone());
    let snapshots = store.load_snapshots()?;
    let latest = snapshots.last().copied();
    let start = log.start_offset();
    // A snapshot must cover all records that were deleted from the log.
    if start > Offset::ZERO && latest.is_none_or(|s| s.id.end < start) {
        return Err(StartError::NoSnapshot { path: dir, start });
    }

    if let Some(latest) = latest
        && is_ahead_of_log(latest.id, &log)
    {
        log.truncate_fully_and_start_at(latest.id.end)?;
    }

    let applied = latest.map_or(Offset::ZERO, |latest| latest.id.end);
    let (image, snapshot_voters) = store.load_snapshot(latest.map(|latest| latest.id))?;
    let log_voters =
        voters_in_log(&log, applied).map_err(|reason| StoreError::Unreadable { path: dir, reason })?;
    let voter_history = snapshot_voters.map(|voters| (applied, voters)).into_iter().chain(log_voters);
    let stored = Stored {
        election: store.read_election()?,
        log_start: log.start_offset(),
        log_end: log.end_offset(),
        flushed: log.recovery_point(),
        epochs: log.epochs().entries().iter().map(|e| (e.epoch, e.start)).collect(),
        snapshots: snapshots.clone(),
        voters: voter_history.collect(),
    };

    let raft = Raft::new(raft_config(config, settings, directory), stored, rng.next_u64(), now);
    let snapshots = Snapshots::new(&snapshots, now.mono);
    Ok(Quorum::new(raft, log, store, image, applied, snapshots, now))
}

/// Opens the metadata log and checks all its batches. Creates its directory if necessary.
fn recover_metadata_log(
    disk: &Arc<dyn Disk>,
    dir: &Path,
    settings: &Settings,
    now: Now,
) -> Result<Log, LogError> {
    disk.create_dir(dir).map_err(|source| LogError::Io { action: "create", path: dir.to_owned(), source })?;
    let (log, _recovered) = Log::open(OpenLog {
        disk: Arc::clone(disk),
        dir: dir.to_owned(),
        topic_id: TopicId::METADATA,
        config: LogConfig {
            segment_bytes: settings.metadata_segment_bytes,
            segment_age: settings.metadata_segment_age,
            ..LogConfig::metadata()
        },
        tail: TailCache::new(METADATA_TAIL_BYTES, METADATA_TAIL_BYTES),
        clean: false,
        recovery_point: Offset::ZERO,
        log_start: None,
        high_watermark: Offset::ZERO,
        now,
    })?;
    Ok(log)
}

/// Returns true if a snapshot ends in a later epoch than the log, or later in the same epoch, or if the log has no epoch.
fn is_ahead_of_log(snapshot: SnapshotId, log: &Log) -> bool {
    let Some(last_epoch) = log.epochs().latest() else { return true };
    snapshot.epoch > last_epoch || (snapshot.epoch == last_epoch && snapshot.end > log.end_offset())
}

/// Maximum size of recent metadata batches cached for followers, which read them at once. A small batch keeps several
/// times its size in memory, and this cache does not expire.
const METADATA_TAIL_BYTES: usize = 16 << 10;

fn raft_config(config: &NodeConfig, settings: &Settings, directory: DirectoryId) -> kr_raft::Config {
    let controllers =
        VoterSet::new(config.voters.iter().map(|voter| (voter.id, raft_voter(config, voter, None))));
    let base = if settings.hints { Timers::fast() } else { Timers::real() };
    let timers = Timers {
        election_timeout: settings.quorum_election_timeout,
        fetch_timeout: settings.quorum_fetch_timeout,
        election_backoff_max: settings.quorum_election_backoff_max,
        request_timeout: settings.quorum_request_timeout,
        retry_backoff: settings.quorum_retry_backoff,
        ..base
    };
    let mut raft =
        kr_raft::Config::new(config.node_id, directory, config.cluster_id.as_str(), controllers, timers);
    if config.quorum != QuorumMode::Static {
        raft.voters = VoterSet::default();
    }
    raft.patience = config.quorum_patience();
    raft.can_become_voter = config.roles.is_controller();
    #[cfg(feature = "mutants")]
    {
        raft.mutants = config.mutants.raft;
    }
    raft
}

fn controller_config(config: &NodeConfig, settings: &Settings, disk: &dyn Disk) -> ControllerConfig {
    // The file exists in lower case. The log directories of all nodes are in one folder, so one test is enough.
    let in_upper_case = config.log_dir.join(layout::META_PROPERTIES.to_ascii_uppercase());
    ControllerConfig {
        node_id: config.node_id,
        cluster_id: config.cluster_id.clone(),
        session_timeout: settings.session_timeout,
        lost_grace: settings.hints.then_some(LOST_GRACE),
        patience: config.session_patience(),
        compares_logs: config.compares_logs,
        max_idle: settings.metadata_max_idle,
        quorum: config.voters.iter().map(|v| v.id).collect::<Vec<NodeId>>(),
        file_names_ignore_case: disk.exists(&in_upper_case),
        static_config: config.effective_properties(),
        #[cfg(feature = "mutants")]
        mutants: config.mutants.controller,
    }
}

/// Time that a broker has to send a new heartbeat after its connection closed (profile `fast`).
const LOST_GRACE: std::time::Duration = std::time::Duration::from_millis(5);

/// Reads the first records for an empty metadata log. Kafka 4.4 stores them as the snapshot at offset 0, and earlier
/// releases in `bootstrap.checkpoint`. Both files are optional (Kafka: `BootstrapMetadata.fromDirectory`).
fn read_bootstrap(config: &NodeConfig, disk: &dyn Disk) -> Result<Vec<MetadataRecord>, StartError> {
    let first_snapshot = layout::snapshot_file(Offset::ZERO, kr_wire::ids::LeaderEpoch(0));
    let paths = [
        config.log_dir.join(layout::BOOTSTRAP_CHECKPOINT),
        config.log_dir.join(layout::METADATA_DIR).join(first_snapshot),
    ];
    let Some(path) = paths.into_iter().find(|path| disk.exists(path)) else {
        return Ok(bootstrap::records(kr_kafka::features::LATEST_METADATA_VERSION));
    };
    let unreadable = |reason: String| StartError::Bootstrap { path: path.clone(), reason };
    let bytes = disk.read(&path).map_err(|error| unreadable(error.to_string()))?;
    snapshot::read(&bytes).map_err(|error| unreadable(error.to_string()))
}
