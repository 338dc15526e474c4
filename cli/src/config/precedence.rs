//! Selects the target of a command from options, variables and contexts, in the order of [`PRECEDENCE`].
//!
//! The properties and safety rules of a context that `-c` or `$KR_CONTEXT` names apply even if another source replaces its
//! addresses.

use std::path::Path;
use std::sync::Arc;

use kr_client::options::properties;
use kr_client::options::secret::redact_argument;
use kr_client::options::service::Service;
use kr_ops::error::Kind;
use kr_text::causes::with_causes;
use kr_text::spelling;

use super::paths::PathBase;
use super::servers::overlap;
use super::sources::Sources;
use super::{
    ChosenContext, Config, ContextEntry, DEFAULT_BOOTSTRAP, MissingCluster, Property, Safety, SourcedValue,
    ValueSource, are_among, dev_login, doubts, property_file, secrets, services, split, tunnel,
    variable_of_property,
};
use crate::args::{GlobalArgs, ShellContext};
use crate::error::CliError;
use crate::process::environment::Environment;

/// Variable with the name of a context.
pub(crate) const CONTEXT_VARIABLE: &str = "KR_CONTEXT";

/// Variables of `kr` with brokers.
pub(super) const BROKER_VARIABLES: [&str; 2] = ["KR_BOOTSTRAP_SERVERS", "KR_BOOTSTRAP"];

/// Variables of other tools with brokers.
pub(super) const FALLBACK_VARIABLES: [&str; 2] = ["KAFKA_BOOTSTRAP_SERVERS", "KAFKA_BROKERS"];

/// Place that can name the brokers.
#[derive(Clone, Copy)]
enum BrokerSource {
    /// `-b`.
    BootstrapOption,
    /// The context of `-c`.
    ContextOption,
    /// `bootstrap.servers` of `-X` or `--command-config`.
    Properties,
    /// [`BROKER_VARIABLES`].
    Variables,
    /// The context of `$KR_CONTEXT`.
    ContextVariable,
    CurrentContext,
    /// [`FALLBACK_VARIABLES`].
    FallbackVariables,
}

/// The first of these that is set selects the brokers, as in the manual. Without any, they are [`DEFAULT_BOOTSTRAP`].
const PRECEDENCE: [BrokerSource; 7] = [
    BrokerSource::BootstrapOption,
    BrokerSource::ContextOption,
    BrokerSource::Properties,
    BrokerSource::Variables,
    BrokerSource::ContextVariable,
    BrokerSource::CurrentContext,
    BrokerSource::FallbackVariables,
];

/// Returns the variables that select a context, a schema registry or workers of Kafka Connect.
pub(crate) fn selecting_variables() -> impl Iterator<Item = String> {
    let of_services = Service::ALL.map(|service| variable_of_property(service.url_property()));
    [CONTEXT_VARIABLE, dev_login::VARIABLE].map(str::to_owned).into_iter().chain(of_services)
}

/// Combines all sources.
///
/// If a `--command-config` file or a variable specifies no cluster, this is an error. Otherwise a source of lower
/// precedence would apply, and a change could affect the wrong cluster. This error and errors in the current context are
/// reported only when the command needs a cluster, because many commands work without one.
pub(super) fn resolve(
    sources: Arc<Sources>,
    global: &GlobalArgs,
    environment: &Environment,
) -> Result<Config, CliError> {
    let layers = Layers { global, environment, sources: &sources };
    let Some(error) = sources.home_error() else { return layers.combine() };
    // The safety rules of a context must not be skipped.
    if layers.named_context().is_some_and(|name| !name.source.is_default()) {
        return Err(error);
    }

    // The current context is unknown, so no default may take its place.
    let mut config = layers.combine()?;
    if !config.names_cluster() && global.bootstrap_controllers.is_empty() {
        return Err(error.hint("select the cluster with -b, or set HOME to a directory of this user"));
    }
    config.warnings.push(format!("{}; its contexts are not used", with_causes(&error)));
    Ok(config)
}

/// Context in the file.
struct FoundContext {
    name: String,
    /// Source of the name.
    selected_by: ValueSource,
    entry: ContextEntry,
}

impl FoundContext {
    /// Returns the source of the values in the entry.
    fn value_source(&self) -> ValueSource {
        ValueSource::Context { name: self.name.clone(), file: self.entry.file.clone() }
    }

    fn properties(&self) -> Vec<Property> {
        let property = |(key, value): (&String, &String)| Property {
            key: key.clone(),
            value: SourcedValue { value: value.clone(), source: self.value_source() },
        };
        self.entry.properties.iter().map(property).collect()
    }

    fn servers(&self) -> SourcedValue<Vec<String>> {
        SourcedValue { value: self.entry.bootstrap_servers.clone(), source: self.value_source() }
    }

    fn chosen(&self) -> SourcedValue<ChosenContext> {
        let cluster = self.entry.dev.cluster_name(&self.name);
        let value = ChosenContext { name: self.name.clone(), is_dev: self.entry.is_dev(), cluster };
        SourcedValue { value, source: self.selected_by.clone() }
    }
}

/// Brokers to connect to, and the context whose properties and safety rules apply.
struct SelectedCluster {
    servers: SourcedValue<Vec<String>>,
    context: Option<FoundContext>,
}

impl SelectedCluster {
    /// Returns an error if the context is that of a development cluster in another data directory.
    fn check_data_dir(&self) -> Result<(), CliError> {
        let Some(context) = &self.context else { return Ok(()) };
        context.entry.dev.check(&context.name, context.selected_by.is_of_command_line())
    }

    fn of_default(servers: Vec<String>) -> Self {
        Self { servers: SourcedValue { value: servers, source: ValueSource::Default }, context: None }
    }
}

/// Client properties of variables and options, in increasing order of precedence.
struct GivenProperties {
    /// Those that name brokers.
    bootstrap: Vec<Property>,
    others: Vec<Property>,
}

impl GivenProperties {
    fn new(all: Vec<Property>) -> Self {
        let names_brokers =
            |property: &Property| matches!(&*property.key, "bootstrap.servers" | "metadata.broker.list");
        let (bootstrap, others) = all.into_iter().partition(names_brokers);
        Self { bootstrap, others }
    }

    fn servers(&self) -> Option<SourcedValue<Vec<String>>> {
        let SourcedValue { value, source } = &self.bootstrap.last()?.value;
        Some(SourcedValue { value: split(value), source: source.clone() })
    }
}

/// Returns true for rpk's way to name a cluster with `-X`. With a mere warning, a command would change another cluster.
pub(crate) fn is_brokers_of_rpk(pair: &str) -> bool {
    pair.starts_with("brokers=")
}

/// Rejects a plain number as a server, because `--brokers` expects ids in other tools.
fn check_servers(servers: &SourcedValue<Vec<String>>) -> Result<(), CliError> {
    match servers.value.iter().find(|server| server.parse::<u32>().is_ok()) {
        Some(number) => Err(CliError::usage(format!("\"{number}\" is not a broker address"))
            .hint(format!("it was set by {}, which expects HOST:PORT", servers.source))),
        None => Ok(()),
    }
}

/// Returns the error for a `--command-config` file without servers, if no other source specifies a cluster.
fn without_servers(file: &Path, properties: &[Property]) -> CliError {
    let message = format!("{} does not specify a cluster: bootstrap.servers is missing", file.display());
    let error = CliError::new(Kind::Config, message);
    let keys = properties.iter().map(|property| property.key.as_str());
    let error = match spelling::nearest("bootstrap.servers", keys) {
        Some(near) => error.hint(format!("it contains \"{near}\", which is not a known property")),
        None => error,
    };
    error.hint("specify the cluster with -b HOST:PORT or -c CONTEXT")
}

/// Inputs of [`resolve`].
struct Layers<'a> {
    global: &'a GlobalArgs,
    environment: &'a Environment,
    sources: &'a Arc<Sources>,
}

impl Layers<'_> {
    fn combine(&self) -> Result<Config, CliError> {
        let Self { global, environment, sources } = *self;
        // These warnings concern an unused project file, which does not matter if `-b` names the cluster.
        let mut warnings = if global.bootstrap.is_empty() { sources.warnings.clone() } else { Vec::new() };
        warnings.extend_from_slice(&global.contradictions);

        let command_config = global.command_config.as_deref().map(|file| sources.client_file(file));
        let command_config = command_config.transpose()?.unwrap_or_default();
        let of_flags = self.properties_of_flags(command_config.expose(), &mut warnings)?;
        let given = GivenProperties::new([self.properties_of_environment(), of_flags].concat());

        let (selected, usable) = match self.select_cluster(&given) {
            Ok(selected) => {
                let usable = selected.check_data_dir();
                (selected, usable)
            }
            Err(error) if global.context.is_some() => return Err(error),
            // The error is kept until a command needs the cluster.
            Err(error) => (SelectedCluster::of_default(Vec::new()), Err(error)),
        };
        check_servers(&selected.servers)?;
        let properties = [self.properties_of_cluster(&selected), given.others.clone()].concat();
        let SelectedCluster { servers, context } = selected;

        let mut entry = context.as_ref().map(|context| context.entry.clone()).unwrap_or_default();
        // Its credentials stay with the current context, but another way to name its brokers must not skip its rules.
        if context.is_none()
            && let Some(current) =
                sources.store.current.as_ref().and_then(|name| sources.store.contexts.get(name))
            && overlap(&servers.value, &current.bootstrap_servers)
        {
            entry.safety.add(&current.safety);
            // The address may lead to another cluster by now, as a forwarded port does.
            entry.safety.expect_cluster_id = None;
        }
        let mut config = Config {
            bootstrap: servers,
            controllers: global.bootstrap_controllers.clone(),
            dev_cluster: None,
            context: context.as_ref().map(FoundContext::chosen),
            safety: entry.safety,
            expectations: Arc::new(entry.expectations),
            topic_formats: entry.topic_formats,
            color: entry.color,
            store: Arc::clone(&sources.store),
            warnings,
            file: sources.file.clone(),
            command_config,
            properties,
            named_by_properties: given.servers(),
            unusable: usable.err().map(|error| MissingCluster { message: error.message, hints: error.hints }),
            doubts: Vec::new(),
            withheld_credentials: None,
            sources: Arc::clone(sources),
            timeout: global.timeout,
            password_stdin: global.sasl_password_stdin,
        };
        config.expand_servers(environment);
        config.withhold_credentials(global, environment);
        config.doubts = doubts::find(&config, global, &given.bootstrap, environment);
        if config.has_brokers_of_context() {
            config.dev_cluster = entry.dev.directory().cloned();
        } else if config.context.is_none() {
            config.dev_cluster = config.dev_cluster_of_variables(environment);
        }
        for (_, format) in &mut config.topic_formats.0 {
            format.map_paths(|path| PathBase { environment, beside: None }.locate_beside(path));
        }

        let command = config.context_command(global);
        Arc::make_mut(&mut config.expectations).context = Some(command);
        Ok(config)
    }

    /// Returns the context of `-c`, of `$KR_CONTEXT`, or else the current one.
    fn named_context(&self) -> Option<SourcedValue<String>> {
        if let Some(name) = &self.global.context {
            return Some(SourcedValue { value: name.clone(), source: ValueSource::Flag("--context") });
        }
        if let Some(name) = self
            .environment
            .var(CONTEXT_VARIABLE)
            .filter(|name| self.shell_context(name) != ShellContext::Nothing)
        {
            let source = ValueSource::Variable(CONTEXT_VARIABLE.to_owned());
            return Some(SourcedValue { value: name.to_owned(), source });
        }
        self.sources.store.current.clone().map(|value| SourcedValue { value, source: ValueSource::Default })
    }

    /// Returns the part of the context of `$KR_CONTEXT` that applies. That is all of it at one of its own addresses.
    fn shell_context(&self, context: &str) -> ShellContext {
        let has_address = |entry: &ContextEntry| overlap(&self.global.bootstrap, &entry.bootstrap_servers);
        let is_own_cluster = self.sources.store.contexts.get(context).is_some_and(has_address);
        if is_own_cluster { ShellContext::Whole } else { self.global.shell_context }
    }

    /// Returns the client properties that are stored for the selected cluster: in its context, or by `kr dev env`.
    fn properties_of_cluster(&self, SelectedCluster { servers, context }: &SelectedCluster) -> Vec<Property> {
        let Some(context) = context else { return self.properties_of_dev_cluster(&servers.value) };
        let mut properties = context.properties();
        if self.shell_context(&context.name) == ShellContext::WithoutServices {
            properties.retain(|property| Service::of_property(&property.key).is_none());
        }
        if matches!(servers.source, ValueSource::Variable(_)) {
            properties.extend(self.properties_of_dev_cluster(&servers.value));
        }
        properties
    }

    /// Returns the brokers of the first source that has any, and the context that applies.
    fn select_cluster(&self, given: &GivenProperties) -> Result<SelectedCluster, CliError> {
        let named = self.named_context().filter(|name| !name.source.is_default());
        let named = named.map(|name| self.find_context(&name)).transpose()?;

        for source in PRECEDENCE {
            let of_named = || named.as_ref().map(FoundContext::servers);
            let servers = match source {
                BrokerSource::BootstrapOption => self.servers_of_option(),
                BrokerSource::ContextOption => of_named().filter(|_| self.global.context.is_some()),
                BrokerSource::Properties => {
                    given.servers().filter(|servers| servers.source.is_of_command_line())
                }
                BrokerSource::Variables => self.of_variables(BROKER_VARIABLES)?.or(given.servers()),
                BrokerSource::ContextVariable => {
                    self.refuse_empty(CONTEXT_VARIABLE, "the name of a context")?;
                    of_named()
                }
                BrokerSource::CurrentContext => match self.current_context(given)? {
                    Some(current) => {
                        return Ok(SelectedCluster { servers: current.servers(), context: Some(current) });
                    }
                    None => None,
                },
                BrokerSource::FallbackVariables => self.of_variables(FALLBACK_VARIABLES)?,
            };
            if let Some(servers) = servers {
                return Ok(SelectedCluster { servers, context: named });
            }
        }
        Ok(SelectedCluster::of_default(vec![DEFAULT_BOOTSTRAP.to_owned()]))
    }

    fn servers_of_option(&self) -> Option<SourcedValue<Vec<String>>> {
        let source = ValueSource::Flag(self.global.bootstrap_option.unwrap_or("--bootstrap-server"));
        let value = self.global.bootstrap.clone();
        (!value.is_empty()).then_some(SourcedValue { value, source })
    }

    /// Returns the current context. Fails if the user has named a file that should have selected the cluster.
    fn current_context(&self, given: &GivenProperties) -> Result<Option<FoundContext>, CliError> {
        // With the addresses of controllers, the user has named the cluster, and the file needs no brokers.
        if let Some(file) = &self.global.command_config
            && self.global.bootstrap_controllers.is_empty()
        {
            return Err(without_servers(file, &given.others));
        }
        if self.global.config.is_none() {
            self.refuse_empty("KR_CONFIG", "the path of a configuration")?;
        }

        if let Some(name) = self.named_context() {
            return self.find_context(&name).map(Some);
        }
        if let (None, Some(file)) = (&self.global.config, self.environment.var("KR_CONFIG"))
            && !Path::new(file).exists()
        {
            return Err(CliError::new(Kind::Config, format!("$KR_CONFIG is {file}, which does not exist")));
        }
        Ok(None)
    }

    /// Returns the servers in the first of these variables that contains any.
    fn of_variables(&self, variables: [&str; 2]) -> Result<Option<SourcedValue<Vec<String>>>, CliError> {
        for variable in variables {
            if let Some(value) = self.environment.var(variable) {
                let source = ValueSource::Variable(variable.to_owned());
                return Ok(Some(SourcedValue { value: split(value), source }));
            }
        }
        variables.iter().try_for_each(|variable| self.refuse_empty(variable, "brokers, HOST:PORT"))?;
        Ok(None)
    }

    /// Returns an error for an empty variable. A script may have set it from another variable that does not exist.
    fn refuse_empty(&self, variable: &str, wanted: &str) -> Result<(), CliError> {
        if !self.environment.is_empty(variable) {
            return Ok(());
        }
        let error = CliError::new(Kind::Config, format!("${variable} is set but empty"));
        Err(error.hint(format!("set it to {wanted}, or unset it")))
    }

    fn find_context(&self, name: &SourcedValue<String>) -> Result<FoundContext, CliError> {
        let store = &self.sources.store;
        let file = self.sources.file.as_deref().unwrap_or(Path::new("the configuration"));
        let Some(entry) = store.contexts.get(&name.value) else {
            let mut error = store.unknown(&name.value, file);
            error.hints.extend(self.sources.warnings.iter().cloned());
            if store.contexts.is_empty() {
                error = error.hint("no contexts are defined; use -b HOST:PORT");
            }
            if let Some(near) = spelling::nearest(&name.value, store.contexts.keys().map(String::as_str)) {
                error = error.hint(format!("did you mean \"{near}\"?"));
            }
            return Err(error);
        };
        Ok(FoundContext { name: name.value.clone(), selected_by: name.source.clone(), entry: entry.clone() })
    }

    /// Returns the client properties in environment variables such as `KR_CLIENT_ID`.
    fn properties_of_environment(&self) -> Vec<Property> {
        properties::known()
            .filter(|property| property.scope() != properties::Scope::CommandLine)
            .flat_map(properties::Property::names)
            .filter(|name| *name != "bootstrap.servers")
            .filter_map(|name| {
                let variable = variable_of_property(name);
                let value = self.environment.var(&variable)?.to_owned();
                let source = ValueSource::Variable(variable);
                Some(Property { key: name.to_owned(), value: SourcedValue { value, source } })
            })
            .collect()
    }

    /// Returns the login that `kr dev env` exported for these brokers.
    fn properties_of_dev_cluster(&self, brokers: &[String]) -> Vec<Property> {
        let source = ValueSource::Variable(dev_login::VARIABLE.to_owned());
        let property = |(key, value)| Property { key, value: SourcedValue { value, source: source.clone() } };
        dev_login::properties(self.environment, brokers).into_iter().map(property).collect()
    }

    /// Returns the properties in the text of `--command-config`, then those of `-X` and of the options for tunnels and
    /// services. Adds a warning for each repeated key in the file, and rejects plain secrets in `-X`.
    fn properties_of_flags(&self, text: &str, warnings: &mut Vec<String>) -> Result<Vec<Property>, CliError> {
        let mut properties = Vec::new();
        if let Some(file) = &self.global.command_config {
            let source = ValueSource::File(file.clone());
            let property =
                |(key, value)| Property { key, value: SourcedValue { value, source: source.clone() } };
            let (pairs, repeated) = property_file::last_values(property_file::parse(text));
            warnings.extend(repeated.iter().map(|warning| format!("{}: {warning}", file.display())));
            properties.extend(pairs.into_iter().map(property));
        }

        for flag in &self.global.properties {
            let Some((key, value)) = secrets::split_pair(flag) else {
                return Err(CliError::usage(format!("-X {} is not KEY=VALUE", redact_argument(flag))));
            };
            if is_brokers_of_rpk(flag) {
                if !self.global.bootstrap.is_empty() && are_among(&split(value), &self.global.bootstrap) {
                    continue;
                }
                let error = CliError::usage("-X brokers is a setting of rpk, and selects no cluster in kr");
                return Err(error.hint("name the brokers with -b HOST:PORT"));
            }

            let key = key.trim().to_owned();
            let value = value.to_owned();
            Safety::refuse_as_property(&key)?;
            if secrets::is_literal(&key, &value) {
                let message =
                    format!("-X {key}: every user of this machine can read secrets on the command line");
                return Err(CliError::usage(message).hint(format!(
                    "use a reference: {key}=env:NAME, {key}=file:PATH, {key}=cmd:COMMAND, {key}=keyring:SERVICE/USER or {key}=prompt:, or use --sasl-password-stdin"
                )));
            }
            properties
                .push(Property { key, value: SourcedValue { value, source: ValueSource::PROPERTY_OPTION } });
        }

        properties.extend(tunnel::properties_of_options(self.global)?);
        properties.extend(services::properties_of_options(self.global)?);
        Ok(properties)
    }
}
