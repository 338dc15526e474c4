//! The nodes' `server.properties` for each phase of a migration, generated from the existing files.
//!
//! ```text
//!  a broker's file ─┬─► B-controllers ─► G-final          controllers, before and after the point of no return
//!                   ├─► C-brokers ─► F-dual-write         brokers in migration mode, then in KRaft
//!                   └─► A-zookeeper                       brokers in ZooKeeper mode again
//! ```
//! Comments, order and unchanged settings are preserved byte for byte. Each change has a reason. This module only
//! returns the contents and writes no files.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;
use similar::TextDiff;

use crate::model::Model;
use crate::phase::Phase;
use crate::secrets::Mask;
use crate::source::properties::Properties;

mod broker;
mod channel;
mod controller;
mod draft;
mod quorum;

use channel::Channel;
pub(crate) use channel::option as login_option;
pub use draft::Change;
use draft::Draft;
pub use quorum::{ParseVoterError, Voter, list};

/// Setting that enables the migration.
pub(crate) const FLAG: &str = "zookeeper.metadata.migration.enable";
/// Kafka's authorizer in ZooKeeper mode.
pub(crate) const ACL_AUTHORIZER: &str = "kafka.security.authorizer.AclAuthorizer";
/// Kafka's authorizer in KRaft.
pub(crate) const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const PROTOCOL_VERSION: &str = "inter.broker.protocol.version";
/// Lines around a change in a diff.
const CONTEXT_LINES: usize = 2;

/// The phase of a migration that a file is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "Phase")]
pub enum Stage {
    /// Controllers that are ready to migrate.
    Controllers,
    /// Brokers in migration mode.
    Migrate,
    /// Brokers in KRaft.
    Kraft,
    /// Controllers without ZooKeeper: the point of no return.
    Finalize,
    /// Brokers in ZooKeeper mode again.
    Rollback,
}

impl Stage {
    /// All of them, in the order of a migration.
    pub const ALL: [Self; 5] =
        [Self::Controllers, Self::Migrate, Self::Kraft, Self::Finalize, Self::Rollback];

    /// The phase that nodes reach with these files.
    pub fn phase(self) -> Phase {
        match self {
            Self::Controllers => Phase::Controllers,
            Self::Migrate => Phase::Brokers,
            Self::Kraft => Phase::DualWrite,
            Self::Finalize => Phase::Final,
            Self::Rollback => Phase::ZooKeeper,
        }
    }

    /// Name of the directory of its files, such as `B-controllers`.
    pub fn directory(self) -> String {
        format!("{}-{}", self.phase().letter(), self.phase().name())
    }

    /// Name of that directory in release 0.1.
    pub fn old_directory(self) -> &'static str {
        match self {
            Self::Controllers => "1-controllers",
            Self::Migrate => "2-migrate",
            Self::Kraft => "3-kraft",
            Self::Finalize => "5-finalize",
            Self::Rollback => "rollback",
        }
    }
}

/// Input for the new files besides the existing ones.
#[derive(Clone, Debug, Default)]
pub struct ConfigOptions<'a> {
    /// The controllers; proposed when empty.
    pub controllers: Vec<Voter>,
    /// Directory of the controllers' log; `{id}` stands for the id. Defaults to a directory next to the broker's.
    pub directory: Option<String>,
    /// The brokers' protocol version if their files do not set one.
    pub version: String,
    /// Content of ZooKeeper, for ids that are in use.
    pub model: Option<&'a Model>,
}

/// A node's settings for a phase.
#[derive(Clone, Debug)]
pub struct File {
    /// The phase.
    pub stage: Stage,
    /// True if the node is a controller.
    pub is_controller: bool,
    /// The node's id.
    pub id: i32,
    /// The file, or the earlier phase's file, that it was made from.
    pub base: String,
    /// Changes with their real values; [`Mask`] hides secrets.
    pub changes: Vec<Change>,
    /// Unified diff from its base; secrets are hidden.
    pub diff: String,
    /// The settings.
    pub properties: Properties,
}

impl File {
    /// Relative path: `C-brokers/broker-1.properties`.
    pub fn path(&self) -> String {
        path(self.stage, self.is_controller, self.id)
    }

    /// Its name in the directory of its phase: `broker-1.properties`.
    pub fn name(&self) -> String {
        name(self.is_controller, self.id)
    }
}

fn path(stage: Stage, is_controller: bool, id: i32) -> String {
    format!("{}/{}", stage.directory(), name(is_controller, id))
}

fn name(is_controller: bool, id: i32) -> String {
    let role = if is_controller { "controller" } else { "broker" };
    format!("{role}-{id}.properties")
}

/// All files of a migration.
#[derive(Clone, Debug)]
pub struct Files {
    /// Level that controllers are formatted with: the brokers' protocol version.
    pub version: String,
    /// The controllers.
    pub voters: Vec<Voter>,
    /// True if the controllers were proposed, and not given.
    pub is_proposed: bool,
    /// The files, by phase and id.
    pub files: Vec<File>,
    /// Settings to add manually, because the existing files do not contain them.
    pub missing: Option<String>,
}

/// Reason why the files cannot be generated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    /// Only controllers were given, or nothing.
    #[error("none of the files belongs to a broker")]
    NoBroker,
    /// A broker's id is generated and cannot be determined.
    #[error("{0} has no broker.id")]
    NoId(String),
    /// Two files have the same node id.
    #[error("{0} and {1} have the same id {2}")]
    SameId(String, String, i32),
    /// A file belongs to a node that already runs in KRaft mode.
    #[error("{0} already belongs to a KRaft broker")]
    IsKraft(String),
    /// A broker has no `zookeeper.connect`.
    #[error("{0} has no zookeeper.connect")]
    NoZooKeeper(String),
    /// A controller would have an id that is taken.
    #[error("controller {0} has the id of a broker or replica")]
    TakenId(i32),
    /// Brokers are at different versions.
    #[error("brokers have different inter.broker.protocol.version: {0}")]
    Versions(String),
}

/// Properties that all files share.
#[derive(Clone, Debug)]
struct Cluster {
    voters: Vec<Voter>,
    /// `controller.quorum.bootstrap.servers`, where planned controllers use it instead of voters.
    bootstrap: Option<String>,
    channel: Channel,
    version: String,
    directory: Option<String>,
}

/// Generates the files of all phases from those of the brokers and of any planned controllers.
///
/// # Errors
/// The input does not allow a migration: see [`ConfigError`].
pub fn files(given: &[Properties], options: &ConfigOptions<'_>, mask: &Mask) -> Result<Files, ConfigError> {
    let brokers = brokers(given, options)?;
    let nodes: Vec<&Properties> = brokers.values().copied().collect();
    let planned: Vec<&Properties> = given.iter().filter(|node| !node.is_broker()).collect();
    let version = version(&nodes, &options.version)?;
    let taken = taken(&brokers, options.model);
    let mut voters = options.controllers.clone();
    if voters.is_empty() {
        let lists = planned.iter().map(|node| node.list("controller.quorum.voters"));
        let named = lists.flat_map(|list| list.into_iter().filter_map(|voter| voter.parse().ok()));
        voters = named.collect::<BTreeSet<Voter>>().into_iter().collect();
    }
    let bootstrap = planned.iter().find_map(|node| node.get("controller.quorum.bootstrap.servers"));
    let bootstrap = bootstrap.filter(|_| voters.is_empty()).map(str::to_owned);
    let is_proposed = voters.is_empty() && bootstrap.is_none();
    if is_proposed {
        voters = quorum::propose(&nodes, &taken);
    }
    let ids = voters.iter().map(|voter| voter.id).chain(planned.iter().filter_map(|node| node.node_id()));
    if let Some(id) = ids.into_iter().find(|id| taken.contains(id)) {
        return Err(ConfigError::TakenId(id));
    }
    let channel = Channel::of(&nodes, &planned);
    let missing = channel.missing.clone();
    let directory = options.directory.clone();
    let cluster = Cluster { voters, bootstrap, channel, version, directory };
    let mut files = of_controllers(&nodes, &planned, &cluster, mask);
    for (id, broker) in &brokers {
        files.extend(of_broker(broker, *id, &cluster, mask));
    }
    files.sort_by_key(|file| (file.stage, file.id));
    Ok(Files { version: cluster.version, voters: cluster.voters, is_proposed, files, missing })
}

fn of_controllers(
    brokers: &[&Properties],
    planned: &[&Properties],
    cluster: &Cluster,
    mask: &Mask,
) -> Vec<File> {
    let mut files = Vec::new();
    let mut add = |id: i32, base: &Properties, draft: Draft| {
        let last = finish(Stage::Controllers, true, id, base, draft, mask);
        let before = &last.properties;
        files.push(finish(Stage::Finalize, true, id, before, controller::finalized(before), mask));
        files.push(last);
    };
    let own = |id: i32| planned.iter().find(|node| node.node_id() == Some(id));
    for voter in &cluster.voters {
        let is_near =
            |broker: &&&Properties| broker.address().is_some_and(|listener| listener.host == voter.host);
        let broker = brokers.iter().find(is_near).unwrap_or(&brokers[0]);
        match own(voter.id) {
            Some(file) => add(voter.id, file, controller::completed(file, broker, cluster)),
            None => add(voter.id, broker, controller::planned(broker, voter, cluster)),
        }
    }
    if cluster.voters.is_empty() {
        for file in planned {
            let Some(id) = file.node_id() else { continue };
            add(id, file, controller::completed(file, brokers[0], cluster));
        }
    }
    files
}

fn of_broker(given: &Properties, id: i32, cluster: &Cluster, mask: &Mask) -> [File; 3] {
    let migrating = finish(Stage::Migrate, false, id, given, broker::migrating(given, id, cluster), mask);
    let before = &migrating.properties;
    let kraft = finish(Stage::Kraft, false, id, before, broker::kraft(before, id), mask);
    // Rollback changes are relative to the settings that the broker has at that point.
    let restored = Draft::back(before, broker::restored(given, id, cluster).properties);
    let back = finish(Stage::Rollback, false, id, before, restored, mask);
    [migrating, kraft, back]
}

fn finish(stage: Stage, is_controller: bool, id: i32, base: &Properties, draft: Draft, mask: &Mask) -> File {
    let path = path(stage, is_controller, id);
    let (before, after) = (mask.text(base), mask.text(&draft.properties));
    let diff = TextDiff::from_lines(&before, &after);
    let diff = diff.unified_diff().context_radius(CONTEXT_LINES).header(&base.name, &path).to_string();
    let mut properties = draft.properties;
    properties.name = path;
    File { stage, is_controller, id, base: base.name.clone(), changes: draft.changes, diff, properties }
}

/// The brokers' files by id.
fn brokers<'a>(
    given: &'a [Properties],
    options: &ConfigOptions<'_>,
) -> Result<BTreeMap<i32, &'a Properties>, ConfigError> {
    let mut brokers: BTreeMap<i32, &Properties> = BTreeMap::new();
    for node in given.iter().filter(|node| node.is_broker()) {
        let name = || node.name.clone();
        if node.get("process.roles").is_some() {
            return Err(ConfigError::IsKraft(name()));
        }
        if node.get("zookeeper.connect").is_none() {
            return Err(ConfigError::NoZooKeeper(name()));
        }
        let id = node.node_id().or_else(|| registered(node, options.model?));
        let id = id.ok_or_else(|| ConfigError::NoId(name()))?;
        if let Some(other) = brokers.insert(id, node) {
            return Err(ConfigError::SameId(other.name.clone(), name(), id));
        }
    }
    if brokers.is_empty() { Err(ConfigError::NoBroker) } else { Ok(brokers) }
}

/// The id under which a broker is registered with one of its addresses.
fn registered(node: &Properties, model: &Model) -> Option<i32> {
    let own: Vec<&str> =
        ["advertised.listeners", "listeners"].into_iter().flat_map(|key| node.list(key)).collect();
    let found = model.brokers.iter().find(|(_, broker)| {
        let endpoints = broker.iter().flat_map(|broker| &broker.endpoints);
        endpoints.into_iter().any(|endpoint| own.contains(&endpoint.as_str()))
    });
    found.and_then(|(id, _)| id.parse().ok())
}

/// Ids that a controller must not have.
fn taken(brokers: &BTreeMap<i32, &Properties>, model: Option<&Model>) -> BTreeSet<i32> {
    let mut taken: BTreeSet<i32> = brokers.keys().copied().collect();
    if let Some(model) = model {
        let registered = model.brokers.keys().chain(model.leftover_brokers.keys());
        taken.extend(registered.filter_map(|id| id.parse::<i32>().ok()));
        taken.extend(model.replicas().map(|id| id.0));
    }
    taken
}

fn version(brokers: &[&Properties], default: &str) -> Result<String, ConfigError> {
    let versions: BTreeSet<&str> =
        brokers.iter().map(|broker| broker.get(PROTOCOL_VERSION).unwrap_or(default)).collect();
    let all: Vec<&str> = versions.into_iter().collect();
    match all[..] {
        [version] => Ok(version.to_owned()),
        _ => Err(ConfigError::Versions(all.join(", "))),
    }
}

#[cfg(test)]
mod tests;
