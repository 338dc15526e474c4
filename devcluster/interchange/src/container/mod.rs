//! A dev cluster in the place of the broker of `apache/kafka` or `confluentinc/cp-kafka`.
//!
//! The variables and files of the container are its whole configuration, and the options of `kr dev up` override them.
//! Unlike [`ForeignSettings`] alone, this includes ids, the data directory, listeners and logins.

mod listeners;
mod logins;
mod nodes;
mod storage;

use std::fs;
use std::path::{Path, PathBuf};

use kr_devcluster::{ClusterDir, Spec, State, is_deployment_property, parse_cluster_id};
use kr_kafka::properties::Properties;
use kr_text::env_file::Variables;
use kr_text::settings_file::SettingsFile;

pub use self::logins::{jaas_file, system_property};
pub use self::storage::StorageFormat;
use crate::error::InterchangeError;
use crate::settings::ForeignSettings;

/// Settings that become options of the cluster, and not properties of its nodes.
const OPTIONS: [&str; 10] = [
    "broker.id",
    "broker.rack",
    "cluster.id",
    "controller.quorum.bootstrap.servers",
    "controller.quorum.voters",
    "log.dir",
    "log.dirs",
    "node.id",
    "process.roles",
    "zookeeper.connect",
];

/// Configuration of a broker in a container.
pub struct Container {
    settings: Properties,
    variables: Variables,
    format: StorageFormat,
    notes: Vec<String>,
}

/// Cluster that takes the place of a broker.
#[derive(Debug)]
pub struct ContainerCluster {
    /// Options for its start.
    pub spec: Spec,
    /// Settings that became properties, and the names of those that were skipped.
    pub settings: ForeignSettings,
    /// Differences from Apache Kafka that the user should know.
    pub notes: Vec<String>,
}

impl Container {
    /// Reads properties files, and then the variables, of which empty ones count as not set. Key stores and the files with
    /// their passwords are in `secrets`.
    ///
    /// # Errors
    /// Fails if a file cannot be read, or if the broker is one of several containers of a cluster.
    pub fn read(
        files: &[PathBuf],
        mut variables: Variables,
        secrets: &Path,
    ) -> Result<Self, InterchangeError> {
        variables.retain(|_, value| !value.is_empty());
        let mut sources = Vec::new();
        for path in files {
            let file = SettingsFile::read(path).and_then(Properties::of_file);
            sources.push(file.map_err(|error| InterchangeError::at("read", path)(error.source))?);
        }
        sources.push(Properties::of_variables("the environment", variables.clone()));
        let mut settings = Properties::parse("the container", b"");
        sources.iter().flat_map(Properties::entries).for_each(|(key, value)| settings.set(key, value, None));
        nodes::check_is_alone(&settings)?;
        logins::resolve_stores(&mut settings, secrets)?;
        Ok(Self { settings, variables, format: StorageFormat::default(), notes: Vec::new() })
    }

    /// Reads what `kafka-storage format` has left in `root`, the directory of all clusters. If that is a symbolic link
    /// and `may_move` is true, points it to the first log directory in the settings, where a volume may be.
    ///
    /// # Errors
    /// Fails if the log directory cannot be created, or the link cannot be replaced.
    pub fn open_data_directory(&mut self, root: &Path, may_move: bool) -> Result<(), InterchangeError> {
        self.format = StorageFormat::read(root)?;
        let Some(dir) = nodes::log_dirs(&self.settings).first().map(PathBuf::from) else { return Ok(()) };
        if !may_move || !root.is_symlink() {
            self.notes.push(format!("the data is in {}, not in {}", root.display(), dir.display()));
            return Ok(());
        }
        fs::create_dir_all(&dir).map_err(InterchangeError::at("create", &dir))?;
        let dir = dir.canonicalize().map_err(InterchangeError::at("read", &dir))?;
        let moved = fs::remove_file(root).and_then(|()| std::os::unix::fs::symlink(dir, root));
        moved.map_err(InterchangeError::at("replace", root))
    }

    /// Combines the configuration with the options of the user. The cluster may exist in `root`.
    ///
    /// # Errors
    /// Fails if a value is invalid, the listeners do not fit the options, or `root` is not writable or has
    /// the data of another broker.
    pub fn plan(mut self, options: Spec, root: &Path) -> Result<ContainerCluster, InterchangeError> {
        let cluster_dir = ClusterDir::of(root, &options.name);
        if root.exists() && rustix::fs::access(root, rustix::fs::Access::WRITE_OK).is_err() {
            return Err(InterchangeError::refused(
                format!("cannot write to {}", real_path(root).display()),
                "give the user of the container write access to the volume",
            ));
        }
        if root.join("meta.properties").exists() && !cluster_dir.holds_state() {
            return Err(InterchangeError::refused(
                format!("{} contains the data of Apache Kafka", real_path(root).display()),
                "mount an empty volume, or copy the data with `kr dev import`; the files are unchanged",
            ));
        }
        // The start reports a state that cannot be read.
        let existing = cluster_dir.state().ok().flatten().filter(|state| !options.fresh && !state.ephemeral);
        options.properties.iter().for_each(|(key, value)| self.settings.set(key, value, None));
        let mut spec = Spec {
            replaces_settings: true,
            secure: options.secure.or_else(|| existing.as_ref()?.secure),
            copy_of: self.cluster_id(&options, existing.is_none())?,
            scram_users: self.format.scram_users,
            ..options
        };
        let brokers = nodes::apply(&self.settings, existing.as_ref(), &mut spec, &mut self.notes)?;
        listeners::apply(&mut self.settings, brokers, &mut spec, &mut self.notes)?;
        if spec.secure.is_none() {
            logins::apply_jaas_file(&mut self.settings, &self.variables)?;
        }
        OPTIONS.iter().for_each(|key| self.settings.remove(key));
        let is_own = |key: &str| key.starts_with("metadata.") && is_deployment_property(key);
        let settings = ForeignSettings::sort(&self.settings, is_own)?;
        // Properties of the options stay even if they were skipped, so that the start rejects them.
        spec.properties.extend(settings.properties.clone());
        Ok(ContainerCluster { spec, settings, notes: self.notes })
    }

    /// Returns the id that the cluster must have. Scripts format with a random id at each start, so that one applies only
    /// to a new cluster.
    fn cluster_id(&self, options: &Spec, is_new: bool) -> Result<Option<String>, InterchangeError> {
        let variable = self.variables.get("CLUSTER_ID").map(|id| id.trim());
        let chosen = options.copy_of.as_deref().or(variable).or_else(|| self.settings.get("cluster.id"));
        let id = chosen.or(self.format.cluster_id.as_deref().filter(|_| is_new));
        id.map(parse_cluster_id).transpose().map_err(|reason| {
            InterchangeError::refused(
                format!("cannot use CLUSTER_ID: {reason}"),
                "correct it, or leave it out",
            )
        })
    }
}

fn real_path(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// Returns the log lines from which Testcontainers and scripts conclude that Kafka is ready, in KRaft and ZooKeeper mode.
pub fn ready_lines(state: &State) -> String {
    let id = state.brokers().next().map_or(1, |broker| broker.id);
    format!(
        "[BrokerLifecycleManager id={id}] Transitioning from RECOVERY to RUNNING\n\
         [KafkaRaftServer nodeId={id}] Kafka Server started (kafka.server.KafkaRaftServer)\n\
         [KafkaServer id={id}] started (kafka.server.KafkaServer)\n"
    )
}
