//! Gathers the state of a running migration from ZooKeeper's data, the controllers, the metadata log and the brokers.
//!
//! The caller reads ZooKeeper and creates the clients, because that needs its options and secrets. Unreachable sources
//! are part of the state, not an error. [`crate::phase`] draws the conclusions.

mod brokers;
mod controllers;
mod log;
mod nodes;

use std::collections::BTreeMap;
use std::path::PathBuf;

use jiff::Timestamp;
use kr_client::{Client, ErrorClass};
use kr_maps::CollectMap;
use kr_text::causes::with_causes;
use tokio::time::Instant;

use self::brokers::query_brokers;
use self::controllers::{ControllerResponses, query_controllers};
use self::log::CachedLog;
use crate::folder::is_before_migration;
use crate::inputs::{Inputs, ZooKeeperData};
use crate::model::Model;
use crate::phase::{Facts, Node, ZooKeeper};
use crate::source::dump::Dump;
use crate::source::log_facts::LogFacts;
use crate::source::metadata_log::MetadataLog;

pub use self::controllers::LostVoters;
pub use self::log::{LogSource, LogSourceError};
pub use self::nodes::{NODE_WAIT, describe_nodes};

/// Amount of data to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Depth {
    /// Like `PhaseOnly`, but without topics and settings, which only show what the phase waits for.
    Minimal,
    /// Only the ZooKeeper nodes that determine the phase, for frequent polling.
    PhaseOnly,
    /// All of ZooKeeper and of the metadata log, the log directories of the brokers, and the state of every partition.
    Everything,
}

/// Sources of one poll. A source that was not specified is `None`.
pub struct StateSources {
    /// Data of ZooKeeper that was just read, or the reason why the ensemble does not respond.
    pub zookeeper: Option<Result<Dump, String>>,
    /// True if that data comes from a running ensemble.
    pub is_zookeeper_live: bool,
    /// Client for the controllers.
    pub controllers: Option<Client>,
    /// True if the controllers come from a folder, so that they do not run before the migration.
    pub are_controllers_planned: bool,
    /// Files of the metadata log. Without them, the log is read from the controllers.
    pub metadata_dir: Option<PathBuf>,
    /// Client for the brokers, or the reason why none of them answers.
    pub brokers: Option<Result<Client, String>>,
    /// Bootstrap servers of that client, separated by commas.
    pub bootstrap: String,
}

/// Reason why the state cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    /// The files of the metadata log cannot be read.
    #[error(transparent)]
    Log(LogSourceError),
    /// The brokers answer, but reject a request.
    #[error(transparent)]
    Brokers(kr_client::Error),
    /// The sources belong to different clusters.
    #[error("ZooKeeper belongs to cluster {in_zookeeper}, but the brokers to {of_brokers}")]
    OtherCluster {
        /// Cluster id in ZooKeeper.
        in_zookeeper: String,
        /// Cluster id that the brokers report.
        of_brokers: String,
    },
}

/// Result of one poll.
#[derive(Default)]
pub struct MigrationState {
    /// Facts that determine the phase.
    pub facts: Facts,
    zookeeper: Option<ZooKeeperData>,
    /// Whole metadata log, which only [`Depth::Everything`] reads.
    log: Option<MetadataLog>,
}

impl MigrationState {
    /// Returns the model of ZooKeeper, if it was read.
    pub fn model(&self) -> Option<&Model> {
        self.zookeeper.as_ref().map(|(_, model)| model)
    }

    /// Adds the state to the other inputs, and runs the checks. Returns the facts with their verdict.
    pub fn with_verdict(self, inputs: &mut Inputs) -> Facts {
        let brokers = self.facts.nodes.iter().filter(|node| !node.is_controller);
        inputs.nodes = brokers.filter_map(|node| node.seen.clone().ok()).collect();
        inputs.zookeeper = self.zookeeper;
        inputs.log = self.log;
        inputs.adopt_version_in_use();
        Facts {
            verdict: Some(inputs.verdict()),
            upgrade: inputs.upgrade_state(&inputs.route()),
            ..self.facts
        }
    }

    fn add_zookeeper(&mut self, read: Result<Dump, String>, is_copy: bool) {
        match read {
            Ok(dump) => {
                let model = Model::read(&dump.tree);
                self.facts.zookeeper = Some(ZooKeeper { is_copy, ..ZooKeeper::of(&dump.tree, &model) });
                self.zookeeper = Some((dump, model));
            }
            Err(outage) => self.facts.outage = Some(outage),
        }
    }

    fn add_silent_brokers(&mut self, address: String, reason: String) {
        let node = Node { id: None, address, is_controller: false, seen: Err(reason), is_refusing: false };
        self.facts.nodes.push(node);
    }

    /// Returns true if no controller runs, and the migration has not begun.
    fn is_before_start_of(&self, controllers: &ControllerResponses) -> bool {
        self.model().is_some_and(is_before_migration) && !controllers.nodes.iter().any(Node::is_running)
    }

    /// Returns an error if the brokers belong to another cluster than ZooKeeper.
    fn require_cluster(&self, of_brokers: Option<String>) -> Result<(), StateError> {
        let in_zookeeper = self.model().and_then(|model| model.cluster_id.clone()?.ok());
        match in_zookeeper.zip(of_brokers) {
            Some((in_zookeeper, of_brokers)) if in_zookeeper != of_brokers => {
                Err(StateError::OtherCluster { in_zookeeper, of_brokers })
            }
            _ => Ok(()),
        }
    }
}

/// Reader of the state. It remembers what it has read, so that a poll reads only the changes.
pub struct StateReader {
    lost_voters: LostVoters,
    log: CachedLog,
    /// Time since which each address has not answered.
    silent_since: BTreeMap<String, Instant>,
    warnings: Vec<String>,
}

impl StateReader {
    /// Creates a reader that has read nothing yet.
    pub fn new(lost_voters: LostVoters) -> Self {
        Self { lost_voters, log: CachedLog::default(), silent_since: BTreeMap::new(), warnings: Vec::new() }
    }

    /// Returns the warnings about data that could not be read since the last call.
    pub fn take_warnings(&mut self) -> Vec<String> {
        std::mem::take(&mut self.warnings)
    }

    /// Reads the controllers, the metadata log and the brokers, as far as they are given.
    ///
    /// # Errors
    /// A source is invalid. Unresponsive servers are not an error.
    pub async fn read(&mut self, sources: StateSources, depth: Depth) -> Result<MigrationState, StateError> {
        let mut state = MigrationState::default();
        if let Some(zookeeper) = sources.zookeeper {
            state.add_zookeeper(zookeeper, !sources.is_zookeeper_live);
        }

        let mut controllers = match &sources.controllers {
            Some(client) => Some(query_controllers(client, self.lost_voters).await),
            None => None,
        };
        let log =
            sources.metadata_dir.map(LogSource::Files).or(sources.controllers.map(LogSource::Controllers));
        let is_log_live = log.as_ref().is_some_and(LogSource::is_live);
        let quorum = controllers.as_ref().map(|controllers| &controllers.quorum);
        let are_not_started = sources.are_controllers_planned
            && is_log_live
            && controllers.as_ref().is_some_and(|controllers| state.is_before_start_of(controllers));
        if are_not_started {
            // Their silence is expected, so it is not reported.
            controllers = None;
        } else if is_log_live && quorum.is_none_or(|quorum| quorum.leader.is_none()) {
            let refusal = quorum.and_then(|quorum| quorum.refusal.as_deref());
            let reason = refusal.unwrap_or("the controllers report no leader");
            self.warnings.push(format!("{reason}, and their metadata log was not read"));
        } else if let Some(log) = &log {
            self.add_log(&mut state, log, depth).await?;
        }

        match sources.brokers {
            Some(Ok(client)) => self.add_brokers(&mut state, &client, sources.bootstrap, depth).await?,
            Some(Err(reason)) => state.add_silent_brokers(sources.bootstrap, reason),
            None => {}
        }

        let facts = &mut state.facts;
        if let Some(ControllerResponses { quorum, nodes }) = controllers {
            facts.quorum = Some(quorum);
            facts.nodes.extend(nodes);
        }
        facts.silent_ms = self.measure_silence(&facts.nodes);

        let has_live_data = sources.is_zookeeper_live
            || (is_log_live && facts.log.is_some())
            || facts.nodes.iter().any(|node| node.seen.is_ok());
        facts.now_ms = if has_live_data { Timestamp::now().as_millisecond() } else { newest_ms(facts) };
        Ok(state)
    }

    async fn add_log(
        &mut self,
        state: &mut MigrationState,
        source: &LogSource,
        depth: Depth,
    ) -> Result<(), StateError> {
        let read = match depth {
            Depth::Minimal | Depth::PhaseOnly => self.log.read(source).await.map(|facts| (facts, None)),
            Depth::Everything => source.read(None).await.map(|log| (LogFacts::of(&log), Some(log))),
        };
        match read {
            Ok((facts, log)) => {
                state.facts.log = Some(facts);
                state.log = log;
            }
            // Controllers that are down or deny access are part of the state. A wrong path is an error.
            Err(error) if source.is_live() => self.warnings.push(with_causes(&error)),
            Err(error) => return Err(StateError::Log(error)),
        }
        Ok(())
    }

    /// Adds the brokers and their health, or one unreachable node if none answers.
    async fn add_brokers(
        &mut self,
        state: &mut MigrationState,
        client: &Client,
        bootstrap: String,
        depth: Depth,
    ) -> Result<(), StateError> {
        let responses =
            query_brokers(client, state.facts.zookeeper.as_ref(), depth, &mut self.warnings).await;
        match responses {
            Ok(responses) => {
                state.require_cluster(responses.cluster)?;
                state.facts.nodes = responses.nodes;
                state.facts.health = responses.health;
            }
            Err(error) if matches!(error.class(), ErrorClass::Unreachable | ErrorClass::TimedOut) => {
                state.add_silent_brokers(bootstrap, with_causes(&error));
            }
            Err(error) => return Err(StateError::Brokers(error)),
        }
        Ok(())
    }

    /// Returns the time for which each silent node has not answered, and forgets the others.
    fn measure_silence(&mut self, nodes: &[Node]) -> BTreeMap<String, i64> {
        let now = Instant::now();
        let since = |address: &String| self.silent_since.get(address).copied().unwrap_or(now);
        let silent = nodes.iter().filter(|node| !node.is_running());
        self.silent_since = silent.map(|node| (node.address.clone(), since(&node.address))).collect_map();

        let elapsed_ms = |since: &Instant| i64::try_from((now - *since).as_millis()).unwrap_or(i64::MAX);
        self.silent_since.iter().map(|(address, since)| (address.clone(), elapsed_ms(since))).collect_map()
    }
}

/// Returns the latest time in the files, which may be old copies.
fn newest_ms(facts: &Facts) -> i64 {
    let zookeeper = facts.zookeeper.iter();
    let written = zookeeper.clone().filter_map(|zookeeper| Some(zookeeper.migration()?.modified_ms));
    let registered = zookeeper.flat_map(|zookeeper| zookeeper.brokers.values().copied());
    let appended = facts.log.iter().map(|log| log.appended_ms);
    written.chain(registered).chain(appended).max().unwrap_or_else(|| Timestamp::now().as_millisecond())
}
