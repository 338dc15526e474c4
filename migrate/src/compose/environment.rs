//! Decides which variables of a service a phase changes, and how a Compose file spells them.
//!
//! Compose removes a variable from any source if `environment` has its name without a value. The exception is a name
//! that is also set in `.env` or in the shell: Compose then passes that value on.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use kr_kafka::secrets::is_secret_name;
use kr_text::env_file::{Variables, parse_for_compose};
use kr_text::settings_file::Service;
use serde_json::{Map, Value};

use super::ComposeNode;
use crate::config::Stage;

/// Variables that a node needs in a phase, beside those of its service in the operator's file.
pub(super) struct NodeEnvironment<'a> {
    /// Service of the node. For a new controller, that of its broker.
    pub service: &'a Service,
    /// All variables of the container.
    pub wanted: Variables,
}

/// Fields with which a service gets its variables without inheriting any.
pub(super) struct EnvironmentFields {
    pub env_file: Vec<Value>,
    pub environment: Map<String, Value>,
}

impl<'a> NodeEnvironment<'a> {
    /// Reads the env file of a node for a phase, which the operator may have edited.
    pub(super) fn read(node: &'a ComposeNode, stage: Stage, folder: &Path) -> io::Result<Self> {
        let service = node.service_in_file();
        let name = node.env_file(stage);
        let text = kr_text::file::read(&folder.join(&name))?;
        let wanted = parse_for_compose(&text, &service.document.outer)
            .map_err(|why| io::Error::other(format!("{name}: {why}")))?;
        Ok(Self { service, wanted })
    }

    /// Returns the variables in which a container differs from the wanted ones. An unwanted one has no value.
    pub(super) fn changes_from(&self, variables: &Variables) -> BTreeMap<String, Option<Value>> {
        let names = variables.keys().chain(self.wanted.keys());
        let changed = names.filter(|name| variables.get(*name) != self.wanted.get(*name));
        changed
            .map(|name| (name.clone(), self.wanted.get(name).map(|value| self.written(name, value))))
            .collect()
    }

    /// Returns true if a name without a value does not remove a variable.
    pub(super) fn is_set_outside(&self, name: &str) -> bool {
        self.service.document.outer.contains_key(name)
    }

    /// Returns true if an env file of the service has a variable that is unwanted, and that no entry can remove.
    pub(super) fn must_drop_env_file(&self) -> bool {
        self.fields().env_file.len() < self.service.env_files.len()
    }

    /// Returns the fields for all wanted variables. They use the env files and references of the service.
    pub(super) fn fields(&self) -> EnvironmentFields {
        let is_removable = |name: &String| self.wanted.contains_key(name) || !self.is_set_outside(name);
        let files = self.service.env_files.iter().filter(|file| file.variables.keys().all(is_removable));
        let of_files: Variables = files.clone().flat_map(|file| file.variables.clone()).collect();

        let mut environment: Map<String, Value> = self
            .changes_from(&of_files)
            .into_iter()
            .map(|(name, value)| (name, value.unwrap_or_default()))
            .collect();
        // An entry can equal an env file today and differ tomorrow, and a name without a value can get one.
        for (name, written) in &self.service.environment {
            if self.service.variables.get(name) == self.wanted.get(name) {
                environment.insert(name.clone(), written.clone());
            }
        }
        environment.sort_keys();
        EnvironmentFields { env_file: files.map(|file| file.written.clone()).collect(), environment }
    }

    /// Returns the wanted variables that may contain a secret which the operator keeps out of the Compose file, and that
    /// no reference or env file of the service provides.
    pub(super) fn secrets(&self, is_new: bool) -> Variables {
        let is_new = is_new || self.must_drop_env_file();
        let is_hidden = |name: &String| {
            let written = self.service.environment.get(name);
            written.is_none_or(|value| value.is_null() || value.to_string().replace("$$", "").contains('$'))
        };
        // Confluent's image reads passwords from the files that such variables name.
        let has_hidden_secret = self
            .service
            .variables
            .keys()
            .any(|name| may_be_secret(name) && is_hidden(name) || name.ends_with("_CREDENTIALS"));
        let entries = self.fields().environment;

        let mut secrets = self.wanted.clone();
        secrets.retain(|name, value| {
            let is_unchanged = self.service.variables.get(name) == Some(value);
            let is_provided = is_unchanged && !(is_new && entries.contains_key(name));
            let is_secret = has_hidden_secret && may_be_secret(name) || is_unchanged;
            is_secret && !is_provided && self.existing_spelling(name, value).is_none()
        });
        secrets
    }

    /// Returns a value for `environment`.
    fn written(&self, name: &str, value: &str) -> Value {
        self.existing_spelling(name, value).unwrap_or_else(|| escaped(value).into())
    }

    /// Returns a value in the operator's words, which keep their references.
    fn existing_spelling(&self, name: &str, value: &str) -> Option<Value> {
        let own = self.service.variables.get(name);
        if own.is_some_and(|own| own == value) {
            return self.spelling_of(name);
        }

        // The migration extends lists, and copies logins and passwords to the listener of the controllers.
        let extended = own.and_then(|own| {
            let addition = value.strip_prefix(own.as_str())?.strip_prefix(',')?;
            Some(format!("{},{}", self.spelling_of(name)?.as_str()?, escaped(addition)).into())
        });
        let is_origin = |other: &str| is_secret_name(other) && is_secret_name(name);
        let mut origins =
            self.service.variables.iter().filter(|(other, own)| *own == value && is_origin(other));
        extended.or_else(|| origins.find_map(|(other, _)| self.spelling_of(other)))
    }

    /// Returns the text that gives a variable of the service its value, unless only an env file has that.
    fn spelling_of(&self, name: &str) -> Option<Value> {
        let written = self.service.environment.get(name).filter(|value| !value.is_null());
        let is_outer = self.service.document.outer.get(name) == self.service.variables.get(name);
        written.cloned().or_else(|| is_outer.then(|| format!("${{{name}}}").into()))
    }
}

/// Options of the JVM can contain passwords too.
fn may_be_secret(name: &str) -> bool {
    is_secret_name(name) || name.ends_with("_OPTS")
}

/// Returns a text in which Compose finds no references.
pub(super) fn escaped(text: &str) -> String {
    text.replace('$', "$$")
}
