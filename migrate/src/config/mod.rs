//! The nodes' `server.properties` for each phase of a migration, generated from the existing files.
//!
//! ```text
//!  a broker's file ─┬─► B-controllers ─► G-final          controllers, before and after the point of no return
//!                   ├─► C-brokers ─► F-dual-write         brokers in migration mode, then in KRaft
//!                   └─► A-zookeeper                       brokers in ZooKeeper mode again
//! ```
//! Each file is made from that node's own file and dynamic config ([`effective`] explains why KRaft needs both there).
//! Comments, order and unchanged settings are preserved byte for byte. Each change has a reason. This module only
//! returns the contents and writes no files.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::options::Secret;
use kr_kafka::properties::{PROTOCOL_MAP, Properties, listener_prefix, login_key};
use schemars::JsonSchema;
use serde::Serialize;
use similar::TextDiff;

use crate::model::Model;
use crate::secrets::Mask;
use crate::timeline::Phase;

mod addresses;
mod broker;
pub(crate) mod canonical;
mod channel;
pub(crate) mod comparison;
pub mod confluent;
mod controller;
mod draft;
pub mod effective;
mod from_dynamic;
pub(crate) mod image_stores;
pub(crate) mod inner_listener;
mod jaas_files;
pub(crate) mod kafka2;
pub(crate) mod kerberos_rules;
pub mod principal;
mod quorum;
pub mod rights;

pub use addresses::{Collision, collision};
pub(crate) use addresses::{neighbours, nested_directories, normalized as normalized_host};
use channel::Channel;
pub use draft::Change;
use draft::{Draft, MissingSetting};
use effective::{DynamicConfig, broker_id, encoder_secrets};
pub use jaas_files::JaasFiles;
pub(crate) use jaas_files::missing_login;
use principal::NodeListener;
pub use quorum::{ParseVoterError, Voter, list};

/// Setting that enables the migration.
pub(crate) const FLAG: &str = "zookeeper.metadata.migration.enable";
/// Kafka's authorizer in ZooKeeper mode.
pub(crate) const ACL_AUTHORIZER: &str = "kafka.security.authorizer.AclAuthorizer";
/// Kafka's authorizer in KRaft.
pub(crate) const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
/// Setting with the class of the authorizer.
pub(crate) const AUTHORIZER: &str = "authorizer.class.name";
/// Setting with the protocol version of a broker in ZooKeeper mode.
pub const PROTOCOL_VERSION: &str = "inter.broker.protocol.version";
const FROM_JAAS_FILE: &str = "credentials from the broker's JAAS file";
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
    #[serde(rename = "brokers")]
    Migrate,
    /// Brokers in KRaft.
    #[serde(rename = "dual-write")]
    Kraft,
    /// Controllers without ZooKeeper: the point of no return.
    #[serde(rename = "final")]
    Finalize,
    /// Brokers in ZooKeeper mode again.
    #[serde(rename = "zookeeper")]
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
    /// Content of ZooKeeper, for ids that are in use and for dynamic configs.
    pub model: Option<&'a Model>,
    /// `password.encoder.secret`, if the brokers' files do not show it.
    pub password_secret: Option<Secret>,
    /// JAAS files of the brokers.
    pub jaas: JaasFiles,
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
    missing: Vec<MissingSetting>,
}

impl File {
    /// Describes the settings that the operator has yet to add to an edited version of this file.
    pub fn unfinished<'a>(&'a self, edited: &'a Properties) -> impl Iterator<Item = &'a str> {
        let is_edited = move |end: &str| {
            let mut keys = edited.entries().map(|(key, _)| key).filter(|key| key.ends_with(end));
            keys.any(|key| edited.written(key) != self.properties.written(key))
        };
        let open = self
            .missing
            .iter()
            .filter(move |setting| setting.key.as_deref().is_some_and(|key| !is_edited(key)));
        open.map(|setting| setting.description.as_str())
    }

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
    /// True if they were proposed on hosts that do not exist.
    pub has_invented_hosts: bool,
    /// The files, by phase and id.
    pub files: Vec<File>,
    /// Settings to add manually, because the input does not contain them, each with the nodes that need it.
    pub missing: Vec<String>,
}

impl Files {
    /// Returns the settings of the controllers and of the brokers in migration mode, which are the ones to check.
    pub fn migrating(&self) -> Vec<Properties> {
        let files =
            self.files.iter().filter(|file| matches!(file.stage, Stage::Controllers | Stage::Migrate));
        files.map(|file| file.properties.clone()).collect()
    }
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
    /// A setting that decides the content of the new files has a placeholder that cannot be resolved.
    #[error("{1} of {0} has a placeholder that cannot be resolved here")]
    Unresolved(String, &'static str),
    /// A controller would listen on an address that is taken.
    #[error(transparent)]
    SameAddress(#[from] Collision),
    /// Two controllers on one host would share their log.
    #[error("controllers {0} and {1} are on one host and have the same directory")]
    SameDirectory(i32, i32),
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
    let secrets = encoder_secrets(given, options.password_secret.as_ref());
    let dynamic_config =
        |id| options.model.map(|model| DynamicConfig::of(model, id, &secrets)).unwrap_or_default();
    let broker_files = brokers(given, options)?;
    let controller_files: Vec<&Properties> = given.iter().filter(|node| !node.is_broker()).collect();

    // Complete each broker's file with its dynamic configs and logins.
    let mut broker_drafts = Vec::new();
    for (id, file) in &broker_files {
        broker_drafts.push(completed(file, *id, &dynamic_config(Some(*id)), &options.jaas));
    }
    let completed_brokers: Vec<&Properties> = broker_drafts.iter().map(|draft| &draft.properties).collect();
    require_resolved(&completed_brokers)?;

    // Decide what all files share.
    let version = version(&completed_brokers, &options.version)?;
    let taken_ids = taken(&broker_files, options.model);
    let Quorum { voters, bootstrap, is_proposed, has_invented_hosts } =
        choose_quorum(options, &completed_brokers, &controller_files, &taken_ids)?;
    let channel = Channel::of(&completed_brokers, &controller_files);
    let cluster = Cluster { voters, bootstrap, channel, version, directory: options.directory.clone() };

    // Draft the controllers, then the brokers in migration mode. Their rights depend on both.
    let originals: Vec<&Properties> = broker_files.values().copied().collect();
    let peers = [completed_brokers, controller_files.clone()].concat();
    let mut controllers = controllers(&originals, &broker_drafts, &controller_files, &cluster, options.model);
    for ControllerDraft { draft, .. } in &mut controllers {
        cluster.channel.add_to(draft, &peers);
        from_dynamic::copy(draft, &dynamic_config(None));
        image_stores::expand(draft, &cluster.channel.name);
    }
    let mut migrating_brokers = Vec::new();
    for (id, draft) in broker_files.keys().zip(&broker_drafts) {
        migrating_brokers.push(broker::migrating(draft.clone(), *id, &cluster));
    }

    let mut controller_drafts: Vec<&mut Draft> =
        controllers.iter_mut().map(|controller| &mut controller.draft).collect();
    if given.iter().any(confluent::is_server) {
        controller_drafts.iter_mut().for_each(|draft| confluent::enable_migration(draft));
        migrating_brokers.iter_mut().for_each(confluent::enable_migration);
    }
    rights::grant(&mut controller_drafts, &mut migrating_brokers, options.model);

    // Derive the files of the later phases from these drafts.
    let mut files: Vec<File> =
        controllers.into_iter().flat_map(|controller| of_controller(controller, mask)).collect();
    for ((id, broker), mut draft) in broker_files.iter().zip(migrating_brokers) {
        leave_logins_in_jaas_file(&mut draft, *id, &options.jaas);
        files.extend(of_broker(broker, draft, *id, &cluster, mask));
    }
    files.sort_by_key(|file| (file.stage, file.id));
    if let Some(id) = options.model.and_then(|model| model.cluster_id.as_ref()?.as_ref().ok()) {
        files
            .iter_mut()
            .filter(|file| file.properties.is_kraft())
            .for_each(|file| file.properties.set_cluster_id(id));
    }

    require_separate(&files, &cluster.voters)?;
    let missing = missing(&files);
    Ok(Files {
        version: cluster.version,
        voters: cluster.voters,
        is_proposed,
        has_invented_hosts,
        files,
        missing,
    })
}

/// Controllers of the new cluster.
#[derive(Default)]
struct Quorum {
    voters: Vec<Voter>,
    /// `controller.quorum.bootstrap.servers`, where planned controllers use it instead of voters.
    bootstrap: Option<String>,
    is_proposed: bool,
    has_invented_hosts: bool,
}

/// Chooses the given voters, else the bootstrap servers of a planned controller, else a proposal. Fails if a controller
/// has an id that is taken.
fn choose_quorum(
    options: &ConfigOptions<'_>,
    brokers: &[&Properties],
    planned: &[&Properties],
    taken_ids: &BTreeSet<i32>,
) -> Result<Quorum, ConfigError> {
    let voters = given_voters(options, planned);
    let bootstrap = planned.iter().find_map(|node| node.get("controller.quorum.bootstrap.servers"));
    let chosen = if !voters.is_empty() {
        Quorum { voters, ..Quorum::default() }
    } else if let Some(servers) = bootstrap {
        Quorum { bootstrap: Some(servers.to_owned()), ..Quorum::default() }
    } else {
        let quorum::Proposal { voters, has_invented_hosts } =
            quorum::propose(brokers, options.model, taken_ids);
        Quorum { voters, bootstrap: None, is_proposed: true, has_invented_hosts }
    };

    let voter_ids = chosen.voters.iter().map(|voter| voter.id);
    let planned_ids = planned.iter().filter_map(|node| node.node_id());
    if let Some(id) = voter_ids.chain(planned_ids).find(|id| taken_ids.contains(id)) {
        return Err(ConfigError::TakenId(id));
    }
    Ok(chosen)
}

/// Returns the voters in the options, or else in the files of planned controllers.
fn given_voters(options: &ConfigOptions<'_>, planned: &[&Properties]) -> Vec<Voter> {
    if !options.controllers.is_empty() {
        return options.controllers.clone();
    }
    let entries = planned.iter().flat_map(|node| node.list("controller.quorum.voters"));
    let voters: BTreeSet<Voter> = entries.filter_map(|voter| voter.parse().ok()).collect();
    voters.into_iter().collect()
}

/// Returns the settings of a broker with those that the new files need from its dynamic config and its JAAS file.
fn completed(broker: &Properties, id: i32, dynamic: &DynamicConfig, jaas: &JaasFiles) -> Draft {
    let mut draft = Draft::of(broker);
    from_dynamic::copy(&mut draft, dynamic);
    if let Some((key, login)) = jaas.setting(&draft.properties, Some(id), NodeListener::InterBroker) {
        draft.set(&key, &login, FROM_JAAS_FILE);
    }
    draft
}

/// Removes the copied logins that a broker finds in its JAAS file anyway. The file that was read may be that of another
/// broker, with another Kerberos principal.
fn leave_logins_in_jaas_file(draft: &mut Draft, id: i32, jaas: &JaasFiles) {
    if draft.changes.iter().all(|change| change.why != FROM_JAAS_FILE) {
        return;
    }
    for listener in [NodeListener::InterBroker, NodeListener::Controller] {
        let (name, mechanism) = listener.on(&draft.properties);
        let key = login_key(name, mechanism);
        if jaas.login(Some(id), name, mechanism).as_deref() == draft.get(&key) {
            draft.remove(&key, FROM_JAAS_FILE);
        }
    }
}

/// Settings of a controller that is ready to migrate.
struct ControllerDraft<'a> {
    id: i32,
    /// File that they are made from.
    base: &'a Properties,
    draft: Draft,
}

/// Drafts each controller, without the controller listener: from its file in `planned`, or else from a broker.
/// `originals` are the files of the brokers, and `drafts` their completed settings in the same order.
fn controllers<'a>(
    originals: &[&'a Properties],
    drafts: &[Draft],
    planned: &[&'a Properties],
    cluster: &Cluster,
    model: Option<&Model>,
) -> Vec<ControllerDraft<'a>> {
    let brokers: Vec<&Properties> = drafts.iter().map(|draft| &draft.properties).collect();
    // A quorum with bootstrap servers lists no voters, so the planned files provide them.
    let mut voters = cluster.voters.clone();
    if voters.is_empty() {
        voters.extend(planned.iter().filter_map(|file| {
            let (host, port) = file.address().map_or(("", 0), |listener| (listener.host, listener.port));
            Some(Voter { id: file.node_id()?, host: host.to_owned(), port })
        }));
    }

    let controller = |voter: &Voter| {
        // The broker on the voter's host is the template, or else the first broker.
        let neighbor = controller::neighbor(&brokers, voter, &voters, model);
        let template = neighbor.unwrap_or(0);
        let (base, mut draft) = match planned.iter().find(|node| node.node_id() == Some(voter.id)) {
            Some(file) => (*file, controller::completed(file, brokers[template], cluster)),
            None => (originals[template], controller::derived(drafts[template].clone(), voter, cluster)),
        };

        // Controllers only need the dynamic settings of the inter-broker listener.
        let prefix = listener_prefix(brokers[template].inter_broker_listener());
        draft.missing.retain(|setting| setting.description.starts_with(&prefix));
        if neighbor.is_none() {
            controller::require_own_identity(&mut draft, &brokers, &voter.host);
        }
        ControllerDraft { id: voter.id, base, draft }
    };
    voters.iter().map(controller).collect()
}

/// Returns the settings of a node without those that the migration removes.
pub(crate) fn without_zookeeper(node: &Properties) -> Properties {
    controller::finalized(node).properties
}

/// Checks that the settings from which the controller listener is derived are known.
fn require_resolved(brokers: &[&Properties]) -> Result<(), ConfigError> {
    let keys = [
        PROTOCOL_MAP,
        "inter.broker.listener.name",
        "security.inter.broker.protocol",
        "sasl.mechanism.inter.broker.protocol",
    ];
    let unresolved = brokers.iter().find_map(|node| {
        let key = keys.into_iter().find(|key| node.is_unresolved(key))?;
        Some(ConfigError::Unresolved(node.name.clone(), key))
    });
    unresolved.map_or(Ok(()), Err)
}

/// Checks that no controller shares a port with another node, or a directory with another controller.
fn require_separate(files: &[File], voters: &[Voter]) -> Result<(), ConfigError> {
    let nodes: Vec<&File> = files.iter().filter(|file| file.stage <= Stage::Migrate).collect();
    let directory = |file: &File| {
        let voter = voters.iter().find(|voter| voter.id == file.id)?;
        Some((addresses::normalized(&voter.host), file.properties.get("log.dirs")?.to_owned()))
    };
    for (at, controller) in nodes.iter().enumerate().filter(|(_, file)| file.is_controller) {
        for other in &nodes[at + 1..] {
            if let Some(found) = collision(&controller.properties, &other.properties) {
                return Err(found.into());
            }
            let is_on_host = other.is_controller && other.properties.variables().is_none();
            if is_on_host && directory(controller).is_some_and(|own| Some(own) == directory(other)) {
                return Err(ConfigError::SameDirectory(controller.id, other.id));
            }
        }
    }
    Ok(())
}

fn missing(files: &[File]) -> Vec<String> {
    let mut nodes: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for file in files {
        for setting in &file.missing {
            nodes.entry(&setting.description).or_default().push(file.name());
        }
    }
    nodes.into_iter().map(|(setting, names)| format!("{setting} ({})", names.join(", "))).collect()
}

fn of_controller(ControllerDraft { id, base, draft }: ControllerDraft<'_>, mask: &Mask) -> [File; 2] {
    let initial = finish(Stage::Controllers, true, id, base, draft, mask);
    let before = &initial.properties;
    let finalized = finish(Stage::Finalize, true, id, before, controller::finalized(before), mask);
    [finalized, initial]
}

fn of_broker(given: &Properties, draft: Draft, id: i32, cluster: &Cluster, mask: &Mask) -> [File; 3] {
    let migrating = finish(Stage::Migrate, false, id, given, draft, mask);
    let before = &migrating.properties;
    let kraft = finish(Stage::Kraft, false, id, before, broker::kraft(before, id), mask);
    // Rollback changes are relative to the settings that the broker has at that point.
    let restored = Draft::back(before, broker::restored(given, id, cluster).properties);
    let back = finish(Stage::Rollback, false, id, before, restored, mask);
    [migrating, kraft, back]
}

fn finish(
    stage: Stage,
    is_controller: bool,
    id: i32,
    base: &Properties,
    mut draft: Draft,
    mask: &Mask,
) -> File {
    draft.require_unspellable_keys();
    let path = path(stage, is_controller, id);
    let before = mask.text(base);
    let after = mask.text(&draft.properties);
    let diff = TextDiff::from_lines(&before, &after);
    let diff = diff.unified_diff().context_radius(CONTEXT_LINES).header(&base.name, &path).to_string();

    let mut properties = draft.properties;
    properties.name = path;
    let Draft { changes, missing, .. } = draft;
    File { stage, is_controller, id, base: base.name.clone(), changes, diff, properties, missing }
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
        // An image may derive the listeners, which then cannot identify the broker.
        let is_only_service =
            given.len() == 1 && node.service().is_some() && !node.is_unresolved("broker.id");
        let only_id = options
            .model
            .filter(|model| is_only_service && model.brokers.len() == 1)
            .and_then(|model| model.brokers.keys().next()?.parse().ok());
        let id = broker_id(node, options.model).or(only_id).ok_or_else(|| {
            match node.is_unresolved("broker.id") {
                true => ConfigError::Unresolved(name(), "broker.id"),
                false => ConfigError::NoId(name()),
            }
        })?;
        if let Some(other) = brokers.insert(id, node) {
            return Err(ConfigError::SameId(other.name.clone(), name(), id));
        }
    }
    if brokers.is_empty() { Err(ConfigError::NoBroker) } else { Ok(brokers) }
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
    let known = brokers.iter().filter(|broker| !broker.is_unresolved(PROTOCOL_VERSION));
    let versions: BTreeSet<&str> =
        known.map(|broker| broker.get(PROTOCOL_VERSION).unwrap_or(default)).collect();
    let mut all: Vec<&str> = versions.into_iter().collect();
    all.dedup_by_key(|version| canonical::canonical_spelling(PROTOCOL_VERSION, version));
    match all[..] {
        [] => Ok(default.to_owned()),
        [version] => Ok(version.to_owned()),
        _ => Err(ConfigError::Versions(all.join(", "))),
    }
}

#[cfg(test)]
mod tests;
