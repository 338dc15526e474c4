//! Everything that was read about a cluster, and its verdict. With the same inputs, every command gets the same verdict.
//!
//! The caller reads the inputs. Nothing here touches a file or a node.

mod evidence;
mod overview;
mod readiness;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use jiff::Timestamp;
use kr_kafka::finding::Symptom;
use kr_kafka::properties::Properties;
use kr_maps::CollectMap;

use crate::checks::{self, Check, Facts, Verdict, Waiver};
use crate::config::effective::broker_id;
use crate::config::{ConfigOptions, Files, JaasFiles, Voter, files};
use crate::convert::Settings;
use crate::deployment::Deployment;
use crate::folder::{
    Fingerprints, PhaseFile, brokers_without_files, changed_by_cluster, file_without_phase, fingerprints,
    has_begun, is_before_migration,
};
use crate::model::Model;
use crate::phase::UpgradeState;
use crate::runbook::{Route, RoutePosition, Upgrade};
use crate::secrets::Mask;
use crate::source::dump::Dump;
use crate::source::kafka::KafkaNode;
use crate::source::metadata_log::MetadataLog;

pub use evidence::{Evidence, GivenRelease};
pub use readiness::{Obstacle, Readiness, is_upgrade_due};

/// Content of ZooKeeper, and its parsed model.
pub type ZooKeeperData = (Dump, Model);

/// Everything that was read for the checks.
pub struct Inputs {
    /// Planned setup of the controllers.
    pub settings: Settings,
    /// Files of the nodes. With a folder, those of the brokers before the migration and those of the controllers.
    pub properties: Vec<Properties>,
    /// JAAS files of the brokers.
    pub jaas: JaasFiles,
    /// Data of ZooKeeper.
    pub zookeeper: Option<ZooKeeperData>,
    /// Metadata log of the controllers.
    pub log: Option<MetadataLog>,
    /// Nodes that responded.
    pub nodes: Vec<KafkaNode>,
    /// Folder of the migration.
    pub folder: Option<FolderInputs>,
    /// True for the sample cluster, embedded or in a folder.
    pub is_sample: bool,
    /// True if the question is whether the migration can be finalized now.
    pub is_finalizing: bool,
    /// Release or `metadata.version` with which the controllers are formatted.
    pub version: String,
    /// Copies of the files that are on the machines of the nodes now.
    pub installed: Vec<Properties>,
    /// True if the brokers were asked, so that each running one should be in `nodes`.
    pub has_asked_brokers: bool,
    /// True if `properties` are the settings that the brokers reported.
    pub has_live_properties: bool,
    /// Inputs of the further checks.
    pub evidence: Evidence,
    /// Accepted findings.
    pub waivers: Vec<Waiver>,
}

/// State of a migration as a whole. [`crate::phase`] has the details.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// The brokers or their Compose file must change first.
    UpgradeDue,
    /// The migration is next, or under way.
    Migrating,
    /// The cluster no longer uses ZooKeeper.
    Finished,
}

/// Returns true if these are the files of brokers and controllers after a migration.
pub fn are_final(files: &[Properties]) -> bool {
    let has_both_roles =
        files.iter().any(Properties::is_controller) && files.iter().any(Properties::is_broker);
    has_both_roles && files.iter().all(knows_no_zookeeper)
}

fn knows_no_zookeeper(node: &Properties) -> bool {
    node.is_kraft() && node.get("zookeeper.connect").is_none()
}

/// Content of the folder of a migration, as far as the verdict depends on it.
pub struct FolderInputs {
    /// Path as the user typed it.
    pub path: PathBuf,
    /// Settings of the nodes in each phase, with the user's edits.
    pub files: Vec<PhaseFile>,
    /// Names of those files that the user has not edited.
    pub unedited: BTreeSet<String>,
    /// Fingerprints of the generated files as they were generated.
    pub file_fingerprints: Fingerprints,
    /// Current content of the files that they were made from.
    pub sources: Vec<Properties>,
    /// Fingerprints of those sources when the folder was prepared.
    pub source_fingerprints: Fingerprints,
    /// Reasons why the folder is out of date, as far as files show them.
    pub outdated: Vec<Symptom>,
    /// Controllers that the user specified.
    pub voters: Vec<Voter>,
    /// Directory of the controllers' data, if the user specified it.
    pub controller_dir: Option<String>,
    /// True if the folder has the Compose files of the phases.
    pub has_compose_files: bool,
}

impl FolderInputs {
    /// Returns true if the Compose project needed changes when the folder was prepared.
    pub fn has_upgrade_script(&self) -> bool {
        self.file_fingerprints.contains_key(Upgrade::SCRIPT)
    }

    /// Returns the generated files that `kr migrate prepare` would write again, each with the input file of its node.
    fn origins(&self, model: Option<&Model>) -> BTreeMap<String, Option<String>> {
        let is_regenerated =
            |file: &&Properties| !has_begun(&self.sources, model) && self.unedited.contains(&file.name);
        let files = self.files.iter().map(|file| &file.properties).filter(is_regenerated);
        let origin = |file: &Properties| {
            let source = self.sources.iter().find(|source| broker_id(source, model) == file.node_id());
            (file.name.clone(), source.map(|source| source.name.clone()))
        };
        files.map(origin).collect_map()
    }
}

impl Inputs {
    /// Uses the settings that the brokers report in place of their files, if no files were given.
    pub fn use_live_properties(&mut self) {
        if self.properties.is_empty() {
            self.properties = self.live_properties();
            self.has_live_properties = !self.properties.is_empty();
        }
    }

    /// Returns the settings with which the brokers were started, as far as they report them.
    fn live_properties(&self) -> Vec<Properties> {
        self.nodes.iter().filter_map(|node| Some(node.running.as_ref()?.file.clone())).collect()
    }

    /// Returns the way in which the nodes run. The scripts of a folder without Compose files do not use Compose.
    pub fn deployment(&self) -> Deployment {
        if self.folder.as_ref().is_some_and(|folder| folder.has_compose_files) {
            Deployment::Compose
        } else {
            Deployment::from_nodes(&self.properties)
        }
    }

    /// Returns the way of the cluster to Kafka 4.
    pub fn route(&self) -> Route {
        let facts = self.facts();
        let reported = self.live_properties();
        let known = [facts.sources, facts.properties, &reported].into_iter().find(|files| !files.is_empty());
        Route::of(&Facts { properties: known.unwrap_or_default(), ..facts })
    }

    /// Returns the state of the migration as a whole.
    pub fn progress(&self, route: &Route) -> Progress {
        if self.is_finished() {
            Progress::Finished
        } else if route.upgrade.is_some() || route.position == RoutePosition::UpgradeToKafka3 {
            Progress::UpgradeDue
        } else {
            Progress::Migrating
        }
    }

    /// Returns true if the controllers have left the migration. Without their log, the operator's own files must show that.
    fn is_finished(&self) -> bool {
        if self.log.is_some() {
            return self.facts().is_migration_over();
        }
        let is_zookeeper_in_use = self.model().is_some_and(|model| !model.brokers.is_empty());
        self.folder.is_some() && are_final(self.given_files()) && !is_zookeeper_in_use
    }

    /// Returns the state of a Compose project's upgrade, or `None` if no script is involved.
    pub fn upgrade_state(&self, route: &Route) -> Option<UpgradeState> {
        if route.upgrade.is_some() {
            return Some(UpgradeState::Due);
        }

        let folder = self.folder.as_ref().filter(|folder| folder.has_upgrade_script())?;
        let has_changed =
            !folder.sources.is_empty() && fingerprints(&folder.sources) != folder.source_fingerprints;
        (has_changed && route.steps.is_empty() && !self.has_begun()).then_some(UpgradeState::Applied)
    }

    /// Replaces the default of `--metadata-version` by the version of the migration that has begun.
    pub fn adopt_version_in_use(&mut self) {
        if self.settings.metadata_version == Settings::default().metadata_version
            && let Some(level) = checks::version_in_use(&self.facts())
        {
            self.settings.metadata_version = level;
        }
    }

    /// Returns the model of ZooKeeper, if it was read.
    pub fn model(&self) -> Option<&Model> {
        self.zookeeper.as_ref().map(|(_, model)| model)
    }

    /// Returns the inputs in the form that the checks require.
    pub fn facts(&self) -> Facts<'_> {
        Facts {
            zookeeper: self.zookeeper.as_ref().map(|(dump, model)| (&dump.tree, model)),
            metadata_log: self.log.as_ref(),
            properties: &self.properties,
            nodes: &self.nodes,
            jaas: &self.jaas,
            sources: self.folder.as_ref().map_or(&[], |folder| &folder.sources),
            installed: &self.installed,
            has_asked_brokers: self.has_asked_brokers,
            has_live_properties: self.has_live_properties,
            waivers: &self.waivers,
            is_finalizing: self.is_finalizing,
            ..self.evidence.facts(&self.settings, Timestamp::now().as_millisecond())
        }
    }

    /// Runs all checks.
    pub fn verdict(&self) -> Verdict {
        self.verdict_of(&checks::all().collect::<Vec<_>>(), None)
    }

    /// Runs these checks. Without a folder, they also judge the files that `kr migrate config` would write: the given
    /// ones, or those with proposed controllers.
    pub fn verdict_of(&self, checks: &[&'static Check], derived: Option<&Files>) -> Verdict {
        if !self.is_finished() {
            return self.verdict_with_files(checks, derived);
        }
        // Nobody maintains the data in ZooKeeper any more.
        let checks = Vec::from_iter(checks.iter().copied().filter(|check| !check.rule.ends_with_migration()));
        let mut verdict = self.verdict_with_files(&checks, derived);
        verdict.unread.clear();
        verdict.skipped.retain(|skipped| !skipped.missing.contains(&checks::Input::ZooKeeper));
        verdict
    }

    fn verdict_with_files(&self, checks: &[&'static Check], derived: Option<&Files>) -> Verdict {
        if let Some(folder) = &self.folder
            && !self.folder_awaits_files()
        {
            let now = self.derive(&folder.sources, Some(folder));
            let unfinished = &now.as_ref().map(|now| now.unfinished(&folder.files)).unwrap_or_default();
            let facts = Facts { outdated: &self.outdated(folder, now.as_ref()), unfinished, ..self.facts() };
            return Verdict::of_phases(&facts, &folder.files, checks)
                .with_origins(&folder.origins(self.model()), &self.waivers);
        }
        match derived.cloned().or_else(|| self.derive(&self.properties, None)) {
            // The sample takes no further inputs, so its skipped checks are shown like those of a folder.
            Some(files) => Verdict {
                has_all_phases: self.is_sample,
                ..Verdict::with_derived(
                    &Facts { unfinished: &files.unfinished(&[]), ..self.facts() },
                    &files.phase_files(),
                    checks,
                )
            },
            None => Verdict::before_upgrade(&self.facts(), checks)
                .unwrap_or_else(|| Verdict::of_checks(&self.facts(), checks.iter().copied())),
        }
    }

    /// Returns true if the folder has only an upgrade, and nothing is known that would give its nodes their files.
    fn folder_awaits_files(&self) -> bool {
        let is_unchanged = |folder: &FolderInputs| folder.files.is_empty() && folder.outdated.is_empty();
        self.zookeeper.is_none() && self.folder.as_ref().is_some_and(is_unchanged)
    }

    /// Returns true if the folder has proposed controllers, although it knows no host for them.
    pub fn folder_has_invented_hosts(&self) -> bool {
        let files = self.folder.as_ref().and_then(|folder| self.derive(&folder.sources, Some(folder)));
        files.is_some_and(|files| files.has_invented_hosts)
    }

    /// Generates the files of all phases. Returns `None` if that is impossible, or if the migration has begun.
    fn derive(&self, sources: &[Properties], folder: Option<&FolderInputs>) -> Option<Files> {
        if self.has_live_properties || self.log.is_some() || has_begun(sources, self.model()) {
            return None;
        }
        let options = ConfigOptions {
            controllers: folder.map(|folder| folder.voters.clone()).unwrap_or_default(),
            directory: folder.and_then(|folder| folder.controller_dir.clone()),
            version: self.version.clone(),
            model: self.model(),
            password_secret: self.settings.password_secret.clone(),
            jaas: self.jaas.clone(),
        };
        files(sources, &options, &Mask::default()).ok()
    }

    /// Returns the reasons why the folder is out of date, including those that the cluster shows.
    fn outdated(&self, folder: &FolderInputs, now: Option<&Files>) -> Vec<Symptom> {
        let mut found = folder.outdated.clone();
        let Some(model) = self.model() else { return found };
        found.extend(brokers_without_files(model, &folder.files));
        found.extend(file_without_phase(model, &folder.sources, &folder.path));
        if is_before_migration(model) && fingerprints(&folder.sources) == folder.source_fingerprints {
            found.extend(now.and_then(|now| changed_by_cluster(now, &folder.file_fingerprints)));
        }
        found
    }
}
