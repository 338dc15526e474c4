//! The options that a cluster file decides. A cluster remembers them, so that one that leaves the file returns to its default.

use std::collections::BTreeSet;
use std::path::PathBuf;

use kr_kafka::features::METADATA_VERSION;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::spec::Spec;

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
        for (name, value) in &of_file.properties {
            if !self.properties.contains_key(name) {
                self.properties.insert(name.clone(), value.clone());
                declared.settings.insert(name.clone());
            }
        }
        Self { declared: Some(declared), ..self }
    }
}
