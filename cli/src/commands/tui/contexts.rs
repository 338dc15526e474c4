//! Contexts for `kr tui`: the access to the cluster with which it starts, and to those that `:ctx` selects.
//!
//! Another context is opened as `kr -c NAME tui` would open it. Addresses and credentials from the command line apply
//! only to the first cluster, and are never sent to another one.

use std::sync::Arc;
use std::time::Duration;

use kr_client::Client;
use kr_client::options::service::Service;
use kr_client::safety::Guard;
use kr_devcluster::ClusterDir;
use kr_ops::error::Kind;
use kr_text::causes::with_causes;
use kr_text::shell::option;
use kr_tui::app::command_runner::MigrationFeed;
use kr_tui::app::session::{ClusterAccess, Contexts};
use kr_tui::model::Settings;
use kr_tui::model::contexts::{ContextColor, ContextSummary, ReplacedService};

use crate::args::GlobalArgs;
use crate::change::command_runner::{CommandRunner, new_runtime};
use crate::config::{Color, Config, ContextEntry, Safety};
use crate::context::Context;
use crate::context::program::Program;
use crate::error::CliError;
use crate::process::environment::Environment;
use crate::process::io::Io;

/// Maximum time for the first response of another cluster.
const CONNECT_WAIT: Duration = Duration::from_secs(10);

/// Contexts of the configuration files. These are read again for a switch, so that a new safety rule applies.
pub(super) struct ConfiguredContexts {
    program: Program,
    /// Global options without those that select a cluster or log in to it.
    global: GlobalArgs,
    config: Config,
    environment: Environment,
    /// True for `--read-only`, which applies to every context.
    is_read_only: bool,
    /// Cluster with which the program started. It is kept, because its password may have been typed.
    pub(super) first: ClusterAccess,
}

impl ConfiguredContexts {
    /// Resolves the cluster of the command line, without connecting to it.
    pub(super) fn new(
        context: &mut Context,
        is_read_only: bool,
        migration: Option<MigrationFeed>,
    ) -> Result<Self, CliError> {
        let first = access(context, is_read_only, migration)?;
        let environment = context.environment.clone();
        let given = &context.global;
        let global = GlobalArgs {
            config: given.config.clone(),
            timeout: given.timeout,
            utc: given.utc,
            ..GlobalArgs::default()
        };
        Ok(Self {
            program: context.program,
            global,
            config: context.config.clone(),
            environment,
            is_read_only,
            first,
        })
    }

    /// Returns an error if the first cluster was opened with rules or addresses that its context no longer has.
    fn check_first(&self) -> Result<(), CliError> {
        let Some(name) = self.config.context_name() else { return Ok(()) };
        let settings = |config: &Config| {
            let ContextEntry { safety, bootstrap_servers, properties, .. } =
                config.store.contexts.get(name)?.clone();
            Some((safety, bootstrap_servers, properties))
        };
        if settings(&self.config) == settings(&self.config.reload(&self.global, &self.environment)?) {
            return Ok(());
        }
        Err(CliError::new(Kind::Refused, format!("context \"{name}\" has changed"))
            .hint("start `kr tui` again to use it"))
    }

    fn open(&self, name: &str) -> Result<ClusterAccess, CliError> {
        if name == self.first.settings.cluster {
            return self.check_first().map(|()| self.first.clone());
        }
        // Credentials in variables belong to the first cluster.
        let global =
            GlobalArgs { context: Some(name.to_owned()), is_second_cluster: true, ..self.global.clone() };
        let config = self.config.reload(&global, &self.environment)?;
        let io = Io::behind_screen();
        let mut context = Context::new(self.program, global, config, self.environment.clone(), io);
        context.connections.unanswered = self.first.client.unanswered.clone();
        access(&mut context, self.is_read_only, None).map_err(|mut error| {
            if error.kind == Kind::Refused || error.message.starts_with("sasl.password") {
                error.hints.insert(0, format!("to type a password, start `kr tui {}`", option("-c", name)));
            }
            error
        })
    }
}

impl Contexts for ConfiguredContexts {
    fn list(&self) -> Result<Vec<ContextSummary>, String> {
        let store =
            self.config.reload(&self.global, &self.environment).map_err(|error| describe(&error))?.store;
        let summary = |(name, entry): (&String, &ContextEntry)| ContextSummary {
            name: name.clone(),
            servers: entry.shown_servers().join(","),
            color: color(entry.color, &entry.safety),
            is_protected: is_protected(&entry.safety),
            is_read_only: self.is_read_only || entry.safety.read_only,
            is_dev: entry.dev.directory().is_some(),
        };
        let Settings { cluster, color, is_protected, is_read_only, is_dev, .. } = self.first.settings.clone();
        let servers =
            self.first.client.bootstrap.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
        let first = ContextSummary { name: cluster, servers, color, is_protected, is_read_only, is_dev };
        let mut all: Vec<_> =
            store.contexts.iter().map(summary).filter(|other| other.name != first.name).collect();
        all.push(first);
        all.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(all)
    }

    fn connect(&self, name: &str) -> Result<ClusterAccess, String> {
        let access = self.open(name).map_err(|error| describe(&error))?;
        let mut options = access.client.clone();
        options.logins.allow_retry();
        let wait = options.lengthened(CONNECT_WAIT);
        options.connect_timeout = options.connect_timeout.min(wait);
        options.request_timeout = options.request_timeout.min(wait);

        let connected = new_runtime()?.block_on(async { Client::connect(options).await.map(drop) });
        connected.map_err(|error| describe(&error.into()))?;
        Ok(access)
    }
}

/// Returns the access to a cluster, with the safety rules of its context.
///
/// `is_read_only` forbids changes even if the context allows them.
fn access(
    context: &mut Context,
    is_read_only: bool,
    migration: Option<MigrationFeed>,
) -> Result<ClusterAccess, CliError> {
    let mut client = context.client_options()?;
    let global = context.global.clone();
    let mut config = context.config.clone();
    config.safety.read_only |= is_read_only;
    client.guard = Arc::new(Guard::strict(config.safety.read_only));

    let dev_name = config.dev_cluster.as_ref().map(ClusterDir::name);
    let brokers = config.named_server(None);
    let settings = Settings {
        cluster: match &brokers {
            Some(brokers) => brokers.address.clone(),
            None => config.context_name().unwrap_or_default().to_owned(),
        },
        cluster_source: brokers.and_then(|brokers| brokers.source).map(|source| source.to_string()),
        replaced_services: replaced_services(&config),
        is_dev: dev_name.is_some(),
        is_read_only: config.safety.read_only,
        may_delete: config.safety.tui_deletes || dev_name.is_some(),
        has_lab: dev_name.is_some(),
        dev_name: dev_name.unwrap_or_default(),
        cli_options: context.hint_target().options().trim_start().to_owned(),
        color: color(config.color, &config.safety),
        is_protected: is_protected(&config.safety),
        expectations: Arc::clone(&config.expectations),
    };

    let dev_cluster = config.dev_cluster.clone();
    let environment = context.environment.clone();
    // An invalid registry setting is kept as an error message, so that the UI still starts.
    let registry = context.registry().map_err(|error| with_causes(&error).into());
    let runner = CommandRunner {
        program: context.program,
        global,
        config,
        environment,
        client: client.clone(),
        registry,
        connect: context.connect()?,
        adviser: context.adviser(),
        dev_cluster,
        migration,
        latest_preview: Default::default(),
    };
    Ok(ClusterAccess { settings, client, runner: Arc::new(runner) })
}

/// Returns the services that replace those of the context.
fn replaced_services(config: &Config) -> Vec<ReplacedService> {
    let replaced = |service: Service| {
        let server = config.named_server(Some(service)).filter(|_| config.context.is_some())?;
        Some(ReplacedService {
            noun: service.noun(),
            address: server.address,
            source: server.source?.to_string(),
        })
    };
    Service::ALL.into_iter().filter_map(replaced).collect()
}

fn is_protected(safety: &Safety) -> bool {
    !safety.protected.is_empty() || safety.type_name
}

/// Returns the configured colour, or red for a protected context without one.
fn color(configured: Option<Color>, safety: &Safety) -> Option<ContextColor> {
    Some(match configured.or(is_protected(safety).then_some(Color::Red))? {
        Color::Red => ContextColor::Red,
        Color::Yellow => ContextColor::Yellow,
        Color::Green => ContextColor::Green,
        Color::Blue => ContextColor::Blue,
        Color::Magenta => ContextColor::Magenta,
        Color::Cyan => ContextColor::Cyan,
    })
}

/// Formats an error with its causes and its first hint.
fn describe(error: &CliError) -> String {
    let hint = error.hints.first().map(|hint| format!("; {hint}")).unwrap_or_default();
    format!("{}{hint}", with_causes(error))
}
