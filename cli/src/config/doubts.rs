//! Finds what names a server, but is not used. A change is then refused, because it may be meant for that server.
//!
//! A source that the order of precedence overrules is no doubt. Commands that only read go on.

use kr_client::options::properties;
use kr_client::options::service::Service;
use kr_client::safety::Operation;
use kr_ops::error::Kind;
use kr_text::spelling::distance;

use super::place::changed_servers;
use super::precedence::{BROKER_VARIABLES, CONTEXT_VARIABLE, FALLBACK_VARIABLES};
use super::project::{IgnoredBecause, IgnoredProject};
use super::servers::overlap;
use super::services::is_same_url;
use super::store::PROJECT_FILE;
use super::{Config, Property, Safety, Store, ValueSource, property_file, split, variable_of_property};
use crate::args::GlobalArgs;
use crate::error::CliError;
use crate::process::environment::Environment;

/// Names for the brokers that are no client properties, in lower case and without separators.
const WRONG_NAMES_OF_BROKERS: [&str; 5] = ["broker", "brokers", "brokerlist", "server", "servers"];

const CONFIG_VARIABLE: &str = "KR_CONFIG";

/// Start of a variable of a config provider. A value with one cannot be compared with the selected addresses.
const PROVIDER_VARIABLE: &str = "${";

/// Maximum number of typing errors in a name that is still taken for that of a server.
const TYPOS_MAX: usize = 2;

/// Reason to believe that the user means other servers than the selected ones.
#[derive(Clone, Debug)]
pub(super) struct Doubt {
    /// Kinds of the servers; `None` stands for the brokers.
    servers: Vec<Option<Service>>,
    reason: String,
    hint: String,
}

impl Config {
    /// Returns an error if these operations may reach another server than the user means.
    pub fn check_target(&self, operations: &[Operation]) -> Result<(), CliError> {
        let applies =
            |doubt: &&Doubt| changed_servers(operations).any(|server| doubt.servers.contains(&server));
        let Some(Doubt { reason, hint, .. }) = self.doubts.iter().find(applies) else { return Ok(()) };

        let message = format!("changes {} are refused, because {reason}", self.place(operations));
        Err(CliError::new(Kind::Refused, message).hint(hint))
    }

    /// Adds the doubts about the brokers from which a copy reads. Records of the wrong cluster must not be written either.
    pub fn add_doubts_about_source(&mut self, source: &Self) {
        let of_brokers = source.doubts.iter().filter(|doubt| doubt.servers.contains(&None));
        self.doubts.extend(of_brokers.cloned());
    }
}

/// Returns all doubts about a target. `bootstrap` has the client properties that name brokers, whether they apply or not.
pub(super) fn find(
    config: &Config,
    global: &GlobalArgs,
    bootstrap: &[Property],
    environment: &Environment,
) -> Vec<Doubt> {
    let mut doubts: Vec<Doubt> = global.contradictions.iter().cloned().map(contradiction).collect();
    doubts.extend(of_repeated_key(config));
    for property in bootstrap.iter().chain(&config.properties) {
        doubts.extend(of_overruled_property(config, property));
        doubts.extend(of_unknown_property(config, property));
    }

    for (name, value) in environment.variables() {
        doubts.extend(of_unknown_variable(config, name, value, environment));
    }
    for service in Service::ALL {
        doubts.extend(of_empty_variable(config, service, environment));
    }
    doubts.extend(config.sources.ignored_projects.iter().filter_map(|project| of_project(config, project)));
    doubts
}

fn contradiction(reason: String) -> Doubt {
    let hint = "name the cluster once; separate the addresses of one cluster with commas".to_owned();
    Doubt { servers: all_servers().collect(), reason, hint }
}

fn of_overruled_property(config: &Config, Property { key, value }: &Property) -> Option<Doubt> {
    let server = all_servers().find(|server| property_of(*server) == key)?;
    let is_comparable =
        value.source == ValueSource::PROPERTY_OPTION && !value.value.contains(PROVIDER_VARIABLE);
    let is_overruled = is_comparable && !is_selected(config, server, &value.value);
    is_overruled.then(|| contradiction(format!("-X {key} names another server")))
}

/// Returns a doubt if the file that selects the brokers also names others.
fn of_repeated_key(config: &Config) -> Option<Doubt> {
    let source = &config.bootstrap.source;
    if !matches!(source, ValueSource::File(_)) || !config.controllers.is_empty() {
        return None;
    }

    let pairs = property_file::parse(config.command_config.expose());
    let mut values =
        pairs.iter().filter(|(key, value)| key == property_of(None) && !value.contains(PROVIDER_VARIABLE));
    let names_others = values.any(|(_, value)| !is_selected(config, None, value));
    names_others
        .then(|| contradiction(format!("{source} has bootstrap.servers twice, with different values")))
}

fn all_servers() -> impl Iterator<Item = Option<Service>> {
    changed_servers(Operation::ALL)
}

fn property_of(server: Option<Service>) -> &'static str {
    server.map_or("bootstrap.servers", Service::url_property)
}

fn letters(name: &str) -> String {
    name.replace(['_', '-', '.'], "").to_ascii_lowercase()
}

/// Returns true if a value names the selected server of this kind.
fn is_selected(config: &Config, server: Option<Service>, value: &str) -> bool {
    match server {
        Some(service) => config.service_url(service).is_some_and(|url| is_same_url(&url.value, value)),
        None => overlap(&split(value), config.addresses()),
    }
}

/// Returns the kind of server that an unknown name seems to select, unless the value is the selected one.
fn misspelled_server(config: &Config, name: &str, value: &str) -> Option<Option<Service>> {
    let name = letters(name);
    let server = all_servers().find(|server| {
        let known = letters(property_of(*server));
        let is_of_brokers = WRONG_NAMES_OF_BROKERS.contains(&name.as_str())
            || name.starts_with("bootstrap")
            || name.contains("bootstrapserver");
        // This includes `schema.registry`, and prefixes such as `spring.kafka`.
        let is_part = name.ends_with(&known) || known.strip_suffix("url") == Some(&name);
        server.is_none() && is_of_brokers || is_part || distance(&name, &known) <= TYPOS_MAX
    })?;
    (!is_selected(config, server, value)).then_some(server)
}

fn of_unknown_property(config: &Config, Property { key, value }: &Property) -> Option<Doubt> {
    if !value.source.is_of_command_line() || properties::find(key).is_some() {
        return None;
    }
    let server = misspelled_server(config, key, &value.value)?;
    // A file for another program may have further addresses. An option would overrule it anyway.
    let is_overruled = is_named_by_option(config, server) || source_of(config, server) == Some(&value.source);
    if matches!(value.source, ValueSource::File(_)) && is_overruled {
        return None;
    }

    Some(Doubt {
        servers: affected_by(server),
        reason: format!("the unknown property \"{key}\" of {} may name another server", value.source),
        hint: format!("did you mean \"{}\"?", property_of(server)),
    })
}

fn of_unknown_variable(config: &Config, name: &str, value: &str, environment: &Environment) -> Option<Doubt> {
    let key = name.strip_prefix("KR_").filter(|_| !BROKER_VARIABLES.contains(&name))?;
    let word = letters(key);
    let (server, meant) = if word.starts_with("context") || distance(&word, "context") <= 1 || word == "ctx" {
        (config.context_name() != Some(value)).then(|| (None, CONTEXT_VARIABLE.to_owned()))?
    } else if ["configfile", "configpath"].contains(&word.as_str()) || distance(&word, "config") <= 1 {
        (None, CONFIG_VARIABLE.to_owned())
    } else if key.starts_with("ADVERTISED_") || key.starts_with("PASSWORD_") {
        // `kr dev env` sets the first for containers, and the second ends with the name of a user.
        return None;
    } else {
        let server = misspelled_server(config, key, value)?;
        (server, variable_of_property(property_of(server)))
    };

    let is_of_variable =
        matches!(source_of(config, server), Some(ValueSource::Variable(own)) if own.starts_with("KR_"));
    let is_overruled = match meant.as_str() {
        // Another file may define the same context.
        CONFIG_VARIABLE => {
            config.sources.option.is_some() || config.context.is_none() && config.names_cluster()
        }
        _ => is_named_by_option(config, server) || is_of_variable,
    };
    let is_overruled = is_overruled || environment.var(&meant).is_some();
    (!is_overruled && name != meant).then(|| Doubt {
        servers: affected_by(server),
        reason: format!("the unknown variable ${name} may select another cluster"),
        hint: format!("did you mean {meant}?"),
    })
}

/// A script may have set the variable from another one that does not exist.
fn of_empty_variable(config: &Config, service: Service, environment: &Environment) -> Option<Doubt> {
    let variable = variable_of_property(service.url_property());
    let is_of_current_context = !is_context_named(config) && config.has_service_of_context(service);
    (environment.is_empty(&variable) && is_of_current_context && !is_named_by_option(config, Some(service)))
        .then(|| Doubt {
            servers: vec![Some(service)],
            reason: format!("${variable} is set but empty"),
            hint: format!("set it to the URL of the {}, or unset it", service.name()),
        })
}

/// Other brokers would come with other services.
fn affected_by(server: Option<Service>) -> Vec<Option<Service>> {
    if server.is_some() { vec![server] } else { all_servers().collect() }
}

fn source_of(config: &Config, server: Option<Service>) -> Option<&ValueSource> {
    match server {
        Some(service) => config.service_url(service).map(|url| &url.source),
        None => Some(&config.bootstrap.source),
    }
}

fn is_named_by_option(config: &Config, server: Option<Service>) -> bool {
    let has_context_option =
        config.context.as_ref().is_some_and(|context| context.source.is_of_command_line());
    has_context_option
        || matches!(source_of(config, server), Some(ValueSource::Flag(_)))
        || server.is_none() && !config.controllers.is_empty()
}

fn is_context_named(config: &Config) -> bool {
    config.context.as_ref().is_some_and(|context| !context.source.is_default())
}

/// Returns a doubt if the file of a project would select or define another context than the one that applies.
fn of_project(config: &Config, project: &IgnoredProject) -> Option<Doubt> {
    let entry = config.context_name().and_then(|name| config.store.contexts.get(name));
    let is_of_nearer_project = entry.is_some_and(|entry| entry.file.ends_with(PROJECT_FILE));
    let is_fallback = match &config.bootstrap.source {
        ValueSource::Default => true,
        ValueSource::Context { .. } => !is_context_named(config) && !config.sources.is_current_of_project,
        ValueSource::Variable(name) => FALLBACK_VARIABLES.contains(&name.as_str()),
        ValueSource::File(_) | ValueSource::Flag(_) => false,
    };

    let mut changes_brokers = false;
    let mut changes_context = false;
    for version in &project.versions {
        let Some(store) = version else {
            changes_brokers |= is_fallback;
            continue;
        };
        let own = config.context_name().filter(|name| !is_of_nearer_project && defines(store, name));
        let current =
            store.current.as_deref().filter(|name| is_fallback && config.context_name() != Some(name));
        if let Some(name) = current.or(own) {
            changes_context = true;
            changes_brokers |=
                project.reason == IgnoredBecause::Changed || !leads_to_same_brokers(config, store, name);
        }
    }

    let is_affected = |server: &Option<Service>| match server {
        Some(service) => (changes_context || changes_brokers) && config.has_service_of_context(*service),
        None => changes_brokers && config.controllers.is_empty(),
    };
    let servers: Vec<_> = all_servers().filter(is_affected).collect();
    let (state, advice) = match project.reason {
        IgnoredBecause::NotAccepted => ("is not accepted", "read the file, then run `kr context trust`"),
        IgnoredBecause::Changed => ("has changed", "read the file, then run `kr context trust`"),
        IgnoredBecause::Hidden => {
            ("does not apply in this directory", "run the command in the directory of that file")
        }
    };
    (!servers.is_empty()).then(|| Doubt {
        servers,
        reason: format!("{} {state} and may select another cluster", project.file.display()),
        hint: format!("{advice}; or name another context with -c"),
    })
}

fn defines(store: &Store, name: &str) -> bool {
    store.contexts.get(name).is_some_and(|entry| !entry.bootstrap_servers.is_empty())
}

/// Returns true if a context of a project has the selected brokers, and neither rules nor properties, such as a tunnel.
fn leads_to_same_brokers(config: &Config, project: &Store, name: &str) -> bool {
    project.contexts.get(name).is_some_and(|entry| {
        let has_own_settings = entry.properties.keys().any(|key| Service::of_property(key).is_none());
        let has_rules = Safety { tui_deletes: false, ..entry.safety.clone() } != Safety::default();
        !has_own_settings && !has_rules && overlap(&entry.bootstrap_servers, &config.bootstrap.value)
    })
}
