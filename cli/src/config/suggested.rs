//! Parts of suggested commands that repeat the configuration of the running command.

use kr_client::options::properties;
use kr_health::ContextCommand;
use kr_text::shell::{option, word};

use super::Config;
use super::secrets::{SecretReference, with_redacted_commands};
use crate::args::GlobalArgs;

/// Suggested name of a new context.
const NEW_CONTEXT: &str = "kafka";

impl Config {
    /// Returns the command that stores expectations for the selected cluster. Without a context, it adds one.
    pub(super) fn context_command(&self, global: &GlobalArgs) -> ContextCommand {
        if let Some(name) = self.context_name() {
            return self.edit_command(name, global);
        }

        let contexts = &self.store.contexts;
        let servers = &self.bootstrap.value;
        let select = |name: &str| format!(", and then use {}", option("-c", name));
        if let Some((name, _)) = contexts.iter().find(|(_, entry)| entry.bootstrap_servers == *servers) {
            let command = self.edit_command(name, global);
            return ContextCommand { start: command.start, afterwards: command.afterwards + &select(name) };
        }

        let mut name = NEW_CONTEXT.to_owned();
        let mut number = 1;
        while contexts.contains_key(&name) {
            number += 1;
            name = format!("{NEW_CONTEXT}-{number}");
        }
        // The servers may come from a variable, which `kr context add` does not read.
        let cluster = cluster_options(&GlobalArgs { bootstrap: servers.clone(), ..global.clone() });
        let start = format!("kr context add {name}{}{cluster}", config_option(global));
        ContextCommand { start, afterwards: select(&name) }
    }

    fn edit_command(&self, name: &str, global: &GlobalArgs) -> ContextCommand {
        let file = self.store.contexts.get(name).map(|entry| &entry.file);
        let other_file = file.filter(|file| Some(*file) != self.file.as_ref());
        let config = match other_file {
            Some(file) => format!(" {}", option("--config", &file.to_string_lossy())),
            None => config_option(global),
        };

        let is_of_project = other_file.is_some_and(|file| file.ends_with(super::store::PROJECT_FILE));
        let afterwards = if is_of_project { " and `kr context trust`" } else { "" };
        ContextCommand {
            start: format!("kr context edit {}{config}", word(name)),
            afterwards: afterwards.to_owned(),
        }
    }
}

/// Returns the option that selects the configuration file, after a blank.
pub(crate) fn config_option(global: &GlobalArgs) -> String {
    global.config.iter().map(|path| format!(" {}", option("--config", &path.to_string_lossy()))).collect()
}

/// Returns the options that select the cluster and the login, each after a blank.
pub(crate) fn cluster_options(global: &GlobalArgs) -> String {
    let list = |addresses: &[String]| (!addresses.is_empty()).then(|| addresses.join(","));
    let given = [
        ("-c", global.context.clone()),
        ("-b", list(&global.bootstrap)),
        ("--bootstrap-controller", list(&global.bootstrap_controllers)),
        ("--schema-registry-url", global.schema_registry_url.clone()),
        ("--connect-url", global.connect_url.clone()),
        ("--command-config", global.command_config.as_ref().map(|path| path.display().to_string())),
    ];
    let properties = global.properties.iter().map(|property| ("-X", repeatable(property)));
    let tunnel = global
        .tunnel_options()
        .map(|option| (option.flag, Some(with_redacted_commands(option.property, &option.value))));
    let options = given.into_iter().chain(properties).chain(tunnel);
    options.filter_map(|(name, value)| Some(format!(" {}", option(name, &value?)))).collect()
}

/// Returns a property of `-X` as a hint may show it. Secrets are only accepted as references there, but a command or an
/// unknown property may contain one.
fn repeatable(property: &str) -> Option<String> {
    let (key, value) = property.split_once('=')?;
    let key = key.trim();
    if matches!(SecretReference::parse(value), Some(SecretReference::Command(_))) {
        return Some(format!("{key}=prompt:"));
    }
    properties::find(key)
        .filter(|known| known.has_effect() && known.role().is_none())
        .map(|_| format!("{key}={}", with_redacted_commands(key, value)))
}
