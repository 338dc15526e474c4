//! The options that a cluster file decides. A cluster remembers them, so that one that leaves the file returns to its default.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use kr_kafka::configs::TOPIC_KEYS;
use kr_kafka::features::METADATA_VERSION;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::spec::Spec;
use crate::state_file::State;

/// Option that a file can have, besides its settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DeclaredOption {
    Nodes,
    Controllers,
    Roles,
    Racks,
    Port,
    Secure,
    SchemaRegistry,
    MetadataVersion,
}

/// Names of the options whose values come from a file.
#[derive(Clone, Debug, Default, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct Declared {
    /// Real path of the file.
    pub file: PathBuf,
    pub(crate) options: BTreeSet<DeclaredOption>,
    pub(crate) settings: BTreeSet<String>,
}

/// Returns true if properties have this one, or the same in another unit.
pub fn has_setting(properties: &BTreeMap<String, String>, name: &str) -> bool {
    let units = TOPIC_KEYS.iter().map(|key| key.synonyms).find(|names| names.contains(&name));
    units.unwrap_or(&[name]).iter().any(|name| properties.contains_key(*name))
}

impl State {
    /// Returns the properties that come from no file.
    pub fn undeclared_properties(&self) -> BTreeMap<String, String> {
        let mut properties = self.properties.clone();
        properties.retain(|name, _| {
            self.declared.as_ref().is_none_or(|declared| !declared.settings.contains(name))
        });
        properties
    }
}

impl Declared {
    /// Takes the value of the file, unless there is another one.
    fn fill<T: Clone>(&mut self, option: DeclaredOption, value: &mut Option<T>, of_file: Option<&T>) {
        if value.is_none() && of_file.is_some() {
            *value = of_file.cloned();
            self.options.insert(option);
        }
    }
}

impl Spec {
    /// Adds the options of a file that these lack.
    #[must_use]
    pub fn with_file(mut self, file: PathBuf, of_file: &Self) -> Self {
        use DeclaredOption::*;
        let mut declared = Declared { file, ..Declared::default() };

        if self.node_ids.is_empty() {
            declared.fill(Nodes, &mut self.nodes, of_file.nodes.as_ref());
        }
        if self.controller_ids.is_empty() {
            declared.fill(Controllers, &mut self.controllers, of_file.controllers.as_ref());
            declared.fill(Roles, &mut self.layout, of_file.layout.as_ref());
        }
        declared.fill(Port, &mut self.port, of_file.port.as_ref());
        declared.fill(Secure, &mut self.secure, of_file.secure.as_ref());
        declared.fill(SchemaRegistry, &mut self.registry, of_file.registry.as_ref());

        let mut version = self.feature_levels.get(METADATA_VERSION).copied();
        declared.fill(MetadataVersion, &mut version, of_file.feature_levels.get(METADATA_VERSION));
        self.feature_levels.extend(version.map(|level| (METADATA_VERSION.to_owned(), level)));

        if self.racks.is_empty() && !of_file.racks.is_empty() {
            self.racks.clone_from(&of_file.racks);
            declared.options.insert(Racks);
        }
        let mut settings = of_file.properties.clone();
        settings.retain(|name, _| !has_setting(&self.properties, name));
        declared.settings.extend(settings.keys().cloned());
        self.properties.extend(settings);
        Self { declared: Some(declared), ..self }
    }
}
