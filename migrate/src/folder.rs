//! The node files in the folder of a migration, and the rules that tell when they are out of date.
//!
//! The migration itself replaces the file of every node several times. A source file is therefore out of date only if
//! it has a value that is neither the original one nor that of one of the node's phases.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::Properties;
use kr_maps::CollectMap;
use ring::digest::{SHA256, digest};

use crate::checks::{registered, some};
use crate::compose::lacks_phase;
use crate::config::{FLAG, File, Files, Stage};
use crate::model::Model;

/// Remedy for a folder that is out of date.
pub const PREPARE_AGAIN: &str = "run `kr migrate prepare DIR` again; after the migration has begun, make the same change in the files of the folder";

/// Fingerprints by the name of a file or node.
pub type Fingerprints = BTreeMap<String, String>;

/// Settings of a node for one phase.
#[derive(Clone, Debug)]
pub struct PhaseFile {
    /// The phase.
    pub stage: Stage,
    /// The settings.
    pub properties: Properties,
}

impl Files {
    /// Returns the settings of all nodes in all phases.
    pub fn phase_files(&self) -> Vec<PhaseFile> {
        let files = self.files.iter();
        files.map(|file| PhaseFile { stage: file.stage, properties: file.properties.clone() }).collect()
    }

    /// Returns the settings that the operator must add, and that are not in the written files yet.
    pub fn unfinished(&self, written: &[PhaseFile]) -> Vec<Symptom> {
        let mut found = Vec::new();
        for file in &self.files {
            let is_same =
                |other: &&PhaseFile| other.stage == file.stage && other.properties.node_id() == Some(file.id);
            let edited = written.iter().find(is_same).map_or(&file.properties, |other| &other.properties);
            found.extend(
                file.unfinished(edited).map(|setting| Symptom::of(&edited.name, format!("needs {setting}"))),
            );
        }
        found
    }
}

/// Returns the settings for these phases, in the order of the phases.
pub fn of_stages(files: &[PhaseFile], stages: &[Stage]) -> Vec<Properties> {
    let files = stages.iter().flat_map(|stage| files.iter().filter(move |file| file.stage == *stage));
    files.map(|file| file.properties.clone()).collect()
}

/// Returns the SHA-256 of a content in hexadecimal.
pub fn fingerprint(content: &[u8]) -> String {
    hex::encode(digest(&SHA256, content))
}

/// Returns the fingerprint of each node's file.
pub fn fingerprints(nodes: &[Properties]) -> Fingerprints {
    nodes.iter().map(|node| (node.name.clone(), fingerprint(&node.text()))).collect_map()
}

/// Returns true if a broker's file or ZooKeeper shows that a migration is running or has ended.
pub fn has_begun(nodes: &[Properties], model: Option<&Model>) -> bool {
    nodes.iter().any(|node| node.is_broker() && (node.is_kraft() || node.is_true(FLAG)))
        || model.is_some_and(|model| model.migration.is_some() || model.is_led_by_kraft())
}

/// Returns true if brokers use ZooKeeper, and no controller has begun a migration.
pub fn is_before_migration(model: &Model) -> bool {
    !has_begun(&[], Some(model)) && !model.brokers.is_empty()
}

/// Compares the source files with the folder. `recorded` has their fingerprints from the time when it was written.
pub fn changed_sources(sources: &[Properties], recorded: &Fingerprints, files: &[PhaseFile]) -> Vec<Symptom> {
    let changed = sources.iter().filter(|node| recorded.get(&node.name) != Some(&fingerprint(&node.text())));
    let changed = changed.filter_map(|node| {
        let phases = files.iter().map(|file| &file.properties);
        let is_same_node = |file: &&Properties| file.node_id().is_some() && file.node_id() == node.node_id();
        let phases: Vec<&Properties> = phases.filter(is_same_node).collect();
        if phases.is_empty() {
            let what = if recorded.contains_key(&node.name) { "has changed" } else { "is new" };
            return Some(Symptom::of(&node.name, what));
        }
        let keys = phases.iter().copied().chain([node]).flat_map(Properties::entries).map(|(key, _)| key);
        let is_foreign = |key: &&str| phases.iter().all(|file| file.written(key) != node.written(key));
        let keys: BTreeSet<&str> = keys.filter(is_foreign).filter(|key| !is_ignored(node, key)).collect();
        (!keys.is_empty()).then(|| Symptom::of(&node.name, format!("has changed: {}", some(keys))))
    });
    // A file that has only moved is among the sources under its new name.
    let is_gone =
        |name: &&String| sources.len() < recorded.len() && sources.iter().all(|node| node.name != **name);
    let gone = recorded.keys().filter(is_gone);
    changed.chain(gone.map(|name| Symptom::of(name, "no longer exists"))).collect()
}

/// Returns true if a service has a variable for a key, but its image ignores it. Older folders have it as a setting.
fn is_ignored(node: &Properties, key: &str) -> bool {
    let name = key.replace('.', "_").to_uppercase();
    let variables = ["KAFKA_", "KAFKA_CFG_"].map(|prefix| format!("{prefix}{name}"));
    let has_variable = node
        .service()
        .is_some_and(|service| variables.iter().any(|name| service.variables.contains_key(name)));
    node.get(key).is_none() && has_variable
}

/// Compares the files that the same sources give now with the fingerprints of the generated ones.
pub fn changed_by_cluster(now: &Files, recorded: &Fingerprints) -> Option<Symptom> {
    let is_changed = |file: &&File| recorded.get(&file.path()) != Some(&fingerprint(&file.properties.text()));
    let changed: Vec<String> = now.files.iter().filter(is_changed).map(File::path).collect();
    let evidence = format!("the folder is out of date: its current data would change {}", some(&changed));
    let symptom = Symptom::of("ZooKeeper", evidence)
        .with_sentence("The current data in ZooKeeper would change {files}");
    (!changed.is_empty()).then(|| symptom.with_value("files", some(&changed)))
}

/// Reports a Compose file that still describes the time before a migration that is under way.
pub fn file_without_phase(model: &Model, sources: &[Properties], folder: &Path) -> Option<Symptom> {
    const FIX: &str =
        "copy compose.yml from the folder of the current phase over it; `kr migrate status` names the phase";
    let file = &sources.first()?.service()?.document.path;
    let is_outdated = model.is_led_by_kraft() && !has_begun(sources, None) && lacks_phase(file, folder);
    let evidence = "would take the brokers back to ZooKeeper mode";
    is_outdated.then(|| Symptom::of(file.display().to_string(), evidence).with_fix(FIX))
}

/// Returns a blocker for each broker that runs or has replicas, but has no files: the copy would wait for it forever.
pub fn brokers_without_files(model: &Model, files: &[PhaseFile]) -> Vec<Symptom> {
    let mut ids = registered(model);
    ids.extend(model.brokers_with_replicas());
    ids.retain(|id| files.iter().all(|file| file.properties.node_id() != Some(*id)));
    let symptom = |id| {
        Symptom::of(format!("broker {id}"), "the folder is out of date: it has no files for this broker")
            .with_sentence("The folder has no files for {subject}")
            .at(Severity::Blocker)
            .with_fix("run `kr migrate prepare DIR` with the files of all brokers in --properties")
    };
    ids.into_iter().map(symptom).collect()
}
