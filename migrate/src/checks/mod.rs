//! Numbered checks that find obstacles to a migration and report the evidence.
//!
//! A check is a row of a table and a pure function of [`Facts`]. If an input is missing, the check reports that instead
//! of running. Numbers never change their meaning.

use std::collections::BTreeSet;

use clap::ValueEnum;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::convert::Settings;
use crate::model::Model;
use crate::release::Release;
use crate::source::certificates::Certificate;
use crate::source::disks::Disk;
use crate::source::kafka::{KafkaNode, Mode};
use crate::source::logs::Logs;
use crate::source::metadata_log::MetadataLog;
use crate::source::names::{Lookup, look_up};
use crate::source::properties::Properties;
use crate::source::texts::Text;
use crate::source::zk_servers::ZkServer;
use crate::tree::Tree;

mod configs;
mod disks;
mod ensemble;
mod identities;
mod operations;
mod properties;
mod quorum;
mod registrations;
mod releases;
mod security;
mod settings;
mod topic_configs;
mod topics;
mod versions;

pub(crate) use settings::{is_known, is_removed};

/// Severity of a finding.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema, ValueEnum,
)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Worth knowing, not a problem
    #[value(alias = "i")]
    Information,
    /// May cause problems
    #[value(alias = "w")]
    Warning,
    /// Very likely causes problems
    #[value(alias = "e")]
    Error,
    /// Makes the migration fail or loses metadata
    #[value(alias = "b")]
    Blocker,
}

impl Severity {
    /// Name of the severity.
    pub fn name(self) -> &'static str {
        match self {
            Self::Information => "information",
            Self::Warning => "warning",
            Self::Error => "error",
            Self::Blocker => "blocker",
        }
    }
}

/// Step of a migration that a check belongs to, with the name of release 0.1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Software, health and backup
    Prepare,
    /// Set up the controllers
    Controllers,
    /// Restart the brokers in migration mode; the metadata is copied
    Migrate,
    /// Restart the brokers in KRaft mode
    Kraft,
    /// End the migration mode of the controllers; no way back after this step
    Finalize,
    /// Clean up after the migration
    Later,
}

impl Step {
    /// The phase before which a finding must be solved.
    pub fn phase(self) -> &'static str {
        match self {
            Self::Prepare => "zookeeper",
            Self::Controllers => "controllers",
            Self::Migrate => "brokers",
            Self::Kraft => "dual-write",
            Self::Finalize => "final",
            Self::Later => "later",
        }
    }
}

/// Input of a check. With "or", either input is enough.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Input {
    /// The tree in ZooKeeper.
    ZooKeeper,
    /// The metadata log of the controllers.
    MetadataLog,
    /// Properties files of the nodes.
    Properties,
    /// Properties files of planned controllers.
    ControllerProperties,
    /// The tree or the files.
    ZooKeeperOrProperties,
    /// The metadata log or controllers that answer.
    MetadataLogOrControllers,
    /// Files of controllers or controllers that answer.
    PropertiesOrControllers,
    /// Log directories of formatted controllers or controllers that answer.
    DisksOrControllers,
    /// Log directories on a disk.
    Disks,
    /// Log directories, on a disk or as reported by a broker.
    DisksOrNodes,
    /// Mounted file systems of a broker's machine.
    Mounts,
    /// Kafka's nodes.
    Nodes,
    /// Release of the nodes, from any source.
    Release,
    /// Exact patch release of the nodes.
    PatchRelease,
    /// ZooKeeper's servers.
    ZkServers,
    /// The nodes' logs.
    Logs,
    /// Scripts, runbooks, alert rules, dashboards.
    Texts,
    /// Certificates of controllers.
    Certificates,
}

impl Input {
    /// Name for messages.
    pub fn name(self) -> &'static str {
        match self {
            Self::ZooKeeper => "the ZooKeeper tree",
            Self::MetadataLog => "the controllers' metadata log",
            Self::Properties => "the nodes' server.properties",
            Self::ControllerProperties => "the planned controllers' server.properties",
            Self::ZooKeeperOrProperties => "the ZooKeeper tree or the nodes' server.properties",
            Self::MetadataLogOrControllers => "the controllers' metadata log or their addresses",
            Self::PropertiesOrControllers => "the controllers' server.properties or their addresses",
            Self::DisksOrControllers => "a controller's log directory or its address",
            Self::Disks => "a broker's log directories",
            Self::DisksOrNodes => "a broker's log directories or the brokers' addresses",
            Self::Mounts => "a broker's log directories, read on its machine",
            Self::Nodes => "the brokers' addresses",
            Self::Release => "the release of Kafka, the nodes' logs or their addresses",
            Self::PatchRelease => "the release of Kafka or the nodes' logs",
            Self::ZkServers => "the addresses of ZooKeeper's servers",
            Self::Logs => "the nodes' logs",
            Self::Texts => "scripts, alert rules and dashboards",
            Self::Certificates => "the controllers' certificates",
        }
    }

    /// The options of `kr migrate check` that provide this input.
    pub fn options(self) -> &'static str {
        match self {
            Self::ZooKeeper => "--zookeeper or --zk-data",
            Self::MetadataLog => "--controllers or --metadata-dir",
            Self::Properties | Self::ControllerProperties => "--properties",
            Self::ZooKeeperOrProperties => "--zookeeper, --zk-data or --properties",
            Self::MetadataLogOrControllers => "--controllers, --metadata-dir or --bootstrap-controller",
            Self::PropertiesOrControllers => "--properties or --bootstrap-controller",
            Self::DisksOrControllers => "--fs or --bootstrap-controller",
            Self::Disks | Self::Mounts => "--fs",
            Self::DisksOrNodes => "--fs or --bootstrap-server",
            Self::Nodes => "--bootstrap-server",
            Self::Release => "--kafka-release, --logs or --bootstrap-server",
            Self::PatchRelease => "--kafka-release or --logs",
            Self::ZkServers => "--zk-servers",
            Self::Logs => "--logs",
            Self::Texts => "--scan",
            Self::Certificates => "--certificates",
        }
    }
}

/// Inputs of the checks.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    /// The tree below the chroot, and its parsed model.
    pub zookeeper: Option<(&'a Tree, &'a Model)>,
    /// The controllers' log.
    pub metadata_log: Option<&'a MetadataLog>,
    /// The settings of brokers and controllers; empty when none were given.
    pub properties: &'a [Properties],
    /// The nodes of Kafka that answered.
    pub nodes: &'a [KafkaNode],
    /// Log directories.
    pub disks: &'a [Disk],
    /// Mount table of a broker's machine, in the format of `/proc/mounts`.
    pub mounts: Option<&'a str>,
    /// ZooKeeper's servers; one without a version did not answer.
    pub zk_servers: &'a [ZkServer],
    /// Logs of the nodes.
    pub logs: Option<&'a Logs>,
    /// Texts that may rely on ZooKeeper.
    pub texts: &'a [Text],
    /// Certificates of controllers.
    pub certificates: &'a [Certificate],
    /// The release that all nodes run, if specified.
    pub release: Option<Release>,
    /// The target `metadata.version`, and the driver's settings.
    pub settings: &'a Settings,
    /// Looks up a host name, as brokers would.
    pub look_up: fn(&str) -> Lookup,
    /// Current time in milliseconds since 1970.
    pub now_ms: i64,
}

impl<'a> Facts<'a> {
    /// Creates facts without any input.
    pub fn new(settings: &'a Settings, now_ms: i64) -> Self {
        Self {
            zookeeper: None,
            metadata_log: None,
            properties: &[],
            nodes: &[],
            disks: &[],
            mounts: None,
            zk_servers: &[],
            logs: None,
            texts: &[],
            certificates: &[],
            release: None,
            settings,
            look_up,
            now_ms,
        }
    }

    fn has(&self, input: Input) -> bool {
        let has_controllers = || self.controllers().next().is_some();
        let has_releases = || self.logs.is_some_and(|logs| !logs.releases.is_empty());
        let has_files = || self.properties.iter().any(Properties::is_controller);
        match input {
            Input::ZooKeeper => self.zookeeper.is_some(),
            Input::MetadataLog => self.metadata_log.is_some(),
            Input::Properties => !self.properties.is_empty(),
            Input::ControllerProperties => has_files(),
            Input::ZooKeeperOrProperties => self.zookeeper.is_some() || !self.properties.is_empty(),
            Input::MetadataLogOrControllers => self.metadata_log.is_some() || has_controllers(),
            Input::PropertiesOrControllers => has_files() || has_controllers(),
            Input::DisksOrControllers => self.disks.iter().any(disks::is_controller) || has_controllers(),
            Input::Disks => !self.disks.is_empty(),
            Input::DisksOrNodes => !self.disks.is_empty() || !self.nodes.is_empty(),
            Input::Mounts => self.mounts.is_some(),
            Input::Nodes => !self.nodes.is_empty(),
            Input::Release => self.release.is_some() || has_releases() || !self.nodes.is_empty(),
            Input::PatchRelease => self.release.is_some() || has_releases(),
            Input::ZkServers => !self.zk_servers.is_empty(),
            Input::Logs => self.logs.is_some(),
            Input::Texts => !self.texts.is_empty(),
            Input::Certificates => !self.certificates.is_empty(),
        }
    }

    /// Files of planned controllers.
    fn controller_files(&self) -> impl Iterator<Item = &'a Properties> + Clone {
        self.properties.iter().filter(|node| node.is_controller())
    }

    /// Files of brokers.
    fn broker_files(&self) -> impl Iterator<Item = &'a Properties> + Clone {
        self.properties.iter().filter(|node| node.is_broker())
    }

    /// Controllers of KRaft that answered.
    fn controllers(&self) -> impl Iterator<Item = &'a KafkaNode> {
        self.nodes.iter().filter(|node| node.mode() == Mode::Controller)
    }

    fn model(&self) -> &'a Model {
        self.zookeeper.expect("the check needs it").1
    }

    fn tree(&self) -> &'a Tree {
        self.zookeeper.expect("the check needs it").0
    }

    fn log(&self) -> &'a MetadataLog {
        self.metadata_log.expect("the check needs it")
    }
}

/// A check.
pub struct Check {
    /// Letter of its group and number.
    pub id: &'static str,
    /// Default severity.
    pub severity: Severity,
    /// Title of its findings.
    pub title: &'static str,
    /// The step before which the check must pass.
    pub step: Step,
    /// Required input.
    pub needs: &'static [Input],
    /// Suggested fix.
    pub fix: &'static str,
    /// Reference: an issue, a KIP or a class of Kafka.
    pub reference: &'static str,
    judge: fn(&Facts<'_>) -> Vec<Symptom>,
}

/// Observation of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Symptom {
    /// Path, topic, broker or key.
    pub subject: String,
    /// The value that was read. Never a secret.
    pub evidence: String,
    /// Severity, if it differs from the default.
    pub severity: Option<Severity>,
}

impl Symptom {
    fn of(subject: impl Into<String>, evidence: impl Into<String>) -> Self {
        Self { subject: subject.into(), evidence: evidence.into(), severity: None }
    }

    fn at(self, severity: Severity) -> Self {
        Self { severity: Some(severity), ..self }
    }
}

/// Result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The check ran. An empty list means that it passed.
    Checked(Vec<Symptom>),
    /// These inputs were not given.
    Missing(Vec<Input>),
}

impl Check {
    /// Runs the check.
    pub fn run(&self, facts: &Facts<'_>) -> Answer {
        let missing: Vec<Input> = self.needs.iter().copied().filter(|input| !facts.has(*input)).collect();
        if missing.is_empty() { Answer::Checked((self.judge)(facts)) } else { Answer::Missing(missing) }
    }
}

/// Something that a check found.
#[derive(Clone)]
pub struct Finding {
    /// The check.
    pub check: &'static Check,
    /// Its observation.
    pub symptom: Symptom,
}

impl Finding {
    /// Severity of the observation.
    pub fn severity(&self) -> Severity {
        self.symptom.severity.unwrap_or(self.check.severity)
    }
}

impl std::fmt::Debug for Finding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}

impl std::fmt::Display for Finding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { check, symptom } = self;
        write!(f, "{} {}: {}: {}", check.id, check.title, symptom.subject, symptom.evidence)
    }
}

/// Returns the findings that block the migration up to and including a step. The dry run, the status, the plan and the
/// gates judge a cluster by this list, as `kr migrate check` does.
pub fn blockers(facts: &Facts<'_>, last: Step) -> Vec<Finding> {
    let mut found = findings(facts, last);
    found.retain(|finding| finding.severity() == Severity::Blocker);
    found
}

/// Runs all checks whose input was given and that matter up to a step.
pub fn findings(facts: &Facts<'_>, last: Step) -> Vec<Finding> {
    let mut found = Vec::new();
    for check in all().filter(|check| check.step <= last) {
        if let Answer::Checked(symptoms) = check.run(facts) {
            found.extend(symptoms.into_iter().map(|symptom| Finding { check, symptom }));
        }
    }
    found
}

/// Groups of checks by their letter, in the order in which they are shown.
pub const GROUPS: [(&str, &str); 8] = [
    ("V", "Versions"),
    ("Q", "Quorum and internal state"),
    ("B", "Settings of brokers and controllers"),
    ("T", "Topics and partitions"),
    ("C", "Configurations, quotas, credentials, ACLs"),
    ("F", "Files on brokers"),
    ("S", "Security"),
    ("O", "Operations"),
];

/// All checks, group by group and by number.
pub fn all() -> impl Iterator<Item = &'static Check> {
    let tables = [
        versions::CHECKS,
        releases::CHECKS,
        quorum::CHECKS,
        registrations::CHECKS,
        properties::CHECKS,
        settings::CHECKS,
        topics::CHECKS,
        topic_configs::CHECKS,
        configs::CHECKS,
        disks::CHECKS,
        security::CHECKS,
        identities::CHECKS,
        ensemble::CHECKS,
        operations::CHECKS,
    ];
    let mut all: Vec<&Check> = tables.into_iter().flatten().collect();
    all.sort_by_key(|check| (GROUPS.iter().position(|(letter, _)| check.id.starts_with(letter)), check.id));
    all.into_iter()
}

/// Formats a list for a message, truncated after a few items.
fn some<T: ToString>(items: impl IntoIterator<Item = T>) -> String {
    const SHOWN: usize = 10;
    let all: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    let more = all.len().saturating_sub(SHOWN);
    let shown = all[..all.len() - more].join(", ");
    if more == 0 { shown } else { format!("{shown} and {more} more") }
}

/// Formats milliseconds since 1970 as a timestamp.
pub(crate) fn time(ms: i64) -> String {
    let time = jiff::Timestamp::from_millisecond(ms).and_then(|time| time.round(jiff::Unit::Second));
    time.map_or_else(|_| format!("{ms} ms after 1970"), |time| time.to_string())
}

/// Returns true if a KRaft controller has taken over and copied the metadata: brokers leave ZooKeeper from then on.
fn is_copied(model: &Model) -> bool {
    model.is_led_by_kraft()
        && matches!(&model.migration, Some(Ok(migration)) if migration.metadata_offset > 0)
}

/// Ids of the brokers that run, by their registrations in ZooKeeper.
fn registered(model: &Model) -> BTreeSet<i32> {
    model.brokers.keys().filter_map(|name| crate::java::parse_int(name)).collect()
}

#[cfg(test)]
mod tests;
