//! Everything that was read about a cluster, as the checks see it.

use kr_kafka::finding::Symptom;
use kr_kafka::properties::Properties;
use kr_kafka::release::Release;

use super::{Input, Waiver};
use crate::config::JaasFiles;
use crate::convert::Settings;
use crate::model::Model;
use crate::source::certificates::Certificate;
use crate::source::disks::Disk;
use crate::source::kafka::{KafkaNode, Mode};
use crate::source::log_facts::{LogFacts, Migration};
use crate::source::logs::Logs;
use crate::source::metadata_log::MetadataLog;
use crate::source::names::{Lookup, look_up};
use crate::source::texts::Text;
use crate::source::zk_servers::ZkServer;
use crate::tree::Tree;

/// Inputs of the checks.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    /// The tree below the chroot, and its parsed model.
    pub zookeeper: Option<(&'a Tree, &'a Model)>,
    /// The controllers' log.
    pub metadata_log: Option<&'a MetadataLog>,
    /// The settings of brokers and controllers; empty when none were given.
    pub properties: &'a [Properties],
    /// True if `properties` are the settings that the brokers reported, because no files were given.
    pub has_live_properties: bool,
    /// Input files from which the files of a folder were generated.
    pub sources: &'a [Properties],
    /// Copies of the files that are on the machines of the nodes now.
    pub installed: &'a [Properties],
    /// True if the brokers were asked, so that each running one should be in `nodes`.
    pub has_asked_brokers: bool,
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
    /// True if only the line of that release was given. Its patch number is then 0.
    pub is_patch_unknown: bool,
    /// Differences between the folder of the migration and its inputs.
    pub outdated: &'a [Symptom],
    /// Settings that the generated files still need from the operator.
    pub unfinished: &'a [Symptom],
    /// JAAS files of the brokers.
    pub jaas: &'a JaasFiles,
    /// True if the question is whether the migration can be finalized now.
    pub is_finalizing: bool,
    /// Waivers that are in effect.
    pub waivers: &'a [Waiver],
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
            has_live_properties: false,
            sources: &[],
            installed: &[],
            has_asked_brokers: false,
            nodes: &[],
            disks: &[],
            mounts: None,
            zk_servers: &[],
            logs: None,
            texts: &[],
            certificates: &[],
            release: None,
            is_patch_unknown: false,
            outdated: &[],
            unfinished: &[],
            jaas: JaasFiles::NONE,
            is_finalizing: false,
            waivers: &[],
            settings,
            look_up,
            now_ms,
        }
    }

    pub(super) fn has(&self, input: Input) -> bool {
        let has_controllers = || self.controllers().next().is_some();
        let has_releases =
            || self.logs.is_some_and(|logs| !logs.releases.is_empty()) || !self.image_releases().is_empty();
        let has_files = || self.properties.iter().any(Properties::is_controller);
        match input {
            Input::ZooKeeper => self.zookeeper.is_some(),
            Input::MetadataLog => self.metadata_log.is_some(),
            Input::Properties => !self.properties.is_empty(),
            Input::ControllerProperties => has_files(),
            Input::ZooKeeperOrProperties => self.zookeeper.is_some() || !self.properties.is_empty(),
            Input::MetadataLogOrControllers => self.metadata_log.is_some() || has_controllers(),
            Input::PropertiesOrControllers => has_files() || has_controllers(),
            Input::DisksOrControllers => self.disks.iter().any(Disk::is_controller) || has_controllers(),
            Input::Disks => !self.disks.is_empty(),
            Input::DisksOrNodes => !self.disks.is_empty() || !self.nodes.is_empty(),
            Input::Mounts => self.mounts.is_some(),
            Input::Nodes => !self.nodes.is_empty(),
            Input::Release => self.release.is_some() || has_releases() || !self.nodes.is_empty(),
            Input::PatchRelease => (self.release.is_some() && !self.is_patch_unknown) || has_releases(),
            Input::ZkServers => !self.zk_servers.is_empty(),
            Input::Logs => self.logs.is_some(),
            Input::Texts => !self.texts.is_empty(),
            Input::Certificates => !self.certificates.is_empty(),
        }
    }

    /// Returns true if the metadata log shows that the migration is final, and that all controllers have left it.
    pub fn is_migration_over(&self) -> bool {
        let is_over = |log: LogFacts| {
            log.migration == Some(Migration::Post) && log.controllers.values().all(|has_flag| !has_flag)
        };
        self.metadata_log.map(LogFacts::of).is_some_and(is_over)
    }

    /// Runs a check on files that include the logins of the JAAS files.
    pub(super) fn with_logins(&self, judge: fn(&Facts<'_>) -> Vec<Symptom>) -> Vec<Symptom> {
        let complete: Vec<Properties> =
            self.properties.iter().map(|node| self.jaas.with_logins(node)).collect();
        judge(&Facts { properties: &complete, ..*self })
    }

    /// Files of planned controllers.
    pub(super) fn controller_files(&self) -> impl Iterator<Item = &'a Properties> + Clone {
        self.properties.iter().filter(|node| node.is_controller())
    }

    /// Files of brokers.
    pub(crate) fn broker_files(&self) -> impl Iterator<Item = &'a Properties> + Clone {
        self.properties.iter().filter(|node| node.is_broker())
    }

    /// Controllers of KRaft that answered.
    pub(super) fn controllers(&self) -> impl Iterator<Item = &'a KafkaNode> {
        self.nodes.iter().filter(|node| node.mode() == Mode::Controller)
    }

    pub(super) fn model(&self) -> &'a Model {
        self.zookeeper.expect("the check needs it").1
    }

    pub(super) fn tree(&self) -> &'a Tree {
        self.zookeeper.expect("the check needs it").0
    }

    pub(super) fn log(&self) -> &'a MetadataLog {
        self.metadata_log.expect("the check needs it")
    }
}
