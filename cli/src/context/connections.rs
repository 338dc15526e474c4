//! Clients of the selected cluster, of its schema registry, and of other clusters. Secrets are resolved on first use.

use std::path::Path;
use std::sync::Arc;

use kr_client::login_history::LoginHistory;
use kr_client::options::service::Service;
use kr_client::options::{Deadline, Needs, Tunnel};
use kr_client::safety::{Guard, Operation};
use kr_client::tap::Tap;
use kr_client::unanswered::UnansweredRequests;
use kr_client::{Client, Options, Route};
use kr_connect::Connect;
use kr_kafka::properties::Properties;
use kr_ops::cluster::lost_quorum::QuorumWatch;
use kr_ops::error::Kind;
use kr_registry::Registry;
use kr_text::settings_file::SettingsFile;

use super::shared_stderr::SharedStderr;
use super::{Context, quota_warning};
use crate::args::GlobalArgs;
use crate::config::controller_listener::ControllerListener;
use crate::config::{Config, SecretResolver};
use crate::error::CliError;
use crate::output::hint::Target;
use crate::process::io::Io;

/// Clients of a command, and the state that they share.
pub(crate) struct Connections {
    pub(super) selected: SelectedServers,
    /// Clients of other clusters, by the name that the user gave.
    pub(super) other_clients: Vec<(String, Client)>,
    /// Options of the command that runs this one, so that secrets are requested only once.
    pub known_options: Option<Options>,
    /// Time limit of the whole command, if there is one.
    pub deadline: Deadline,
    /// Connections and requests that the client starts early.
    pub needs: Needs,
    /// Requests of all clients that may still occupy brokers.
    pub unanswered: UnansweredRequests,
    /// Outcomes of all logins, because `--watch` resolves the options of other clusters again for each run.
    logins: LoginHistory,
    /// Listener that warns when brokers throttle the client.
    pub(super) quota_warning: Tap,
    /// Standard error for the listeners.
    pub(super) stderr: SharedStderr,
    /// True if a lost quorum can keep the command from succeeding.
    pub(super) needs_controller: bool,
    /// Observer of the quorum, once such a command has a client.
    pub(super) quorum_watch: Option<QuorumWatch>,
}

/// Clients of the selected cluster that were needed so far.
#[derive(Default)]
pub(super) struct SelectedServers {
    pub client: Option<Client>,
    pub registry: Option<Registry>,
    pub connect: Option<Connect>,
    /// Options with their secrets, which the client and the services share.
    resolved_options: Option<Options>,
}

impl Connections {
    /// Creates the state without any client. `target` completes the commands in warnings.
    pub(super) fn new(io: &mut Io, target: Target) -> Self {
        let stderr = SharedStderr::install(io);
        Self {
            selected: SelectedServers::default(),
            other_clients: Vec::new(),
            known_options: None,
            deadline: Deadline::default(),
            needs: Needs::default(),
            unanswered: UnansweredRequests::default(),
            logins: LoginHistory::default(),
            quota_warning: quota_warning::listener(stderr.clone(), target),
            stderr,
            needs_controller: false,
            quorum_watch: None,
        }
    }

    /// Forgets the selected cluster. Its client stays among the others, under this name.
    pub(super) fn deselect(&mut self, name: &str) {
        let client = std::mem::take(&mut self.selected).client;
        self.other_clients.extend(client.map(|client| (name.to_owned(), client)));
        self.known_options = None;
    }
}

impl Context {
    /// Returns the client for a command that reads the state before it changes it. It reads from a broker that has
    /// applied all earlier changes. If there is none, the command warns of this gap ([`Client::outdated`]).
    pub async fn client_to_change(&mut self) -> Result<Client, CliError> {
        let client = self.client().await?;
        client.catch_up_to_change(&[Route::Any]).await;
        Ok(client)
    }

    /// Returns the client of the selected cluster, if the command has connected to it.
    pub(crate) fn connected_client(&self) -> Option<&Client> {
        self.connections.selected.client.as_ref()
    }

    /// Returns a client for reading another cluster, given by the name of its context or the HOST:PORT of a broker.
    pub async fn client_of(&mut self, name: &str) -> Result<Client, CliError> {
        let global = GlobalArgs { is_second_cluster: true, ..self.options_for(name, None) };
        let config = self.config.select(&global, &self.environment)?;
        let mut options = self.options_of(&config)?;
        options.guard = Arc::new(Guard::strict(true));
        let connected = Box::pin(self.connect_within(options, global.timeout.unwrap_or_default())).await;
        let client = connected.map_err(|error| {
            let mut error = CliError::from(error);
            let target = Target::of(&global, &config, &self.environment);
            error.hints.iter_mut().for_each(|hint| *hint = target.in_text(hint));
            error.hints.extend(config.withheld_credentials.clone());
            error.hint(format!("the address was set by {}", config.bootstrap.source))
        })?;
        self.connections.other_clients.push((name.to_owned(), client.clone()));
        Ok(client)
    }

    /// Returns a client for controllers with these addresses. `properties` is a file with settings for their listeners,
    /// if these differ from those of the brokers: client properties, or the `server.properties` of a node. The client does
    /// not connect yet, and is read-only.
    pub fn client_at(
        &mut self,
        controllers: &[String],
        properties: Option<&Path>,
    ) -> Result<Client, CliError> {
        // A pipe can be read only once, and is taken for client properties.
        let server_properties = properties
            .filter(|file| file.is_file())
            .and_then(|file| SettingsFile::read(file).and_then(Properties::of_file).ok());
        let listener =
            server_properties.as_ref().and_then(|node| ControllerListener::of(node, &self.environment));
        let config = match (properties, listener) {
            (None, _) => self.config.clone(),
            (Some(file), Some(listener)) => {
                let mut config = self.config.clone();
                listener.apply(&mut config, file);
                config
            }
            // The file names no controller listener, so it holds client properties.
            (Some(file), None) => {
                let global = GlobalArgs {
                    command_config: Some(file.to_owned()),
                    bootstrap_controllers: controllers.to_vec(),
                    ..self.global.clone()
                };
                self.config.select(&global, &self.environment)?
            }
        };

        let mut options = self.options_of(&config)?;
        options.set_bootstrap(controllers).map_err(|error| {
            CliError::usage(error.to_string()).hint("the address was set by --controllers")
        })?;
        options.controllers = true;
        let is_read_only = true;
        options.guard = Arc::new(Guard::strict(is_read_only));
        Ok(Client::unconnected(options)?)
    }

    /// Returns the options for a client of the selected cluster, with secrets resolved.
    pub fn client_options(&mut self) -> Result<Options, CliError> {
        let guard = Arc::new(Guard::strict(self.config.safety.read_only));
        if let Some(known) = &self.connections.known_options {
            return Ok(Options { guard, ..known.clone() });
        }
        let config = self.config.clone();
        config.check_context()?;
        config.check()?;
        let mut options = self.resolved_options(&config)?;
        if !self.global.bootstrap_controllers.is_empty() {
            options.set_bootstrap(&self.global.bootstrap_controllers).map_err(|error| {
                CliError::usage(error.to_string()).hint("the address was set by --bootstrap-controller")
            })?;
            options.controllers = true;
        }
        options.guard = guard;
        options.deadline = self.connections.deadline.clone();
        Ok(options)
    }

    /// Returns the client of the schema registry, or `None` if none is configured. It does not connect. Cheap to clone.
    pub fn registry(&mut self) -> Result<Option<Registry>, CliError> {
        if self.connections.selected.registry.is_none() && self.config.has_registry() {
            self.connections.selected.registry = Registry::new(&self.service_options(Service::Registry)?)?;
        }
        Ok(self.connections.selected.registry.clone())
    }

    /// Replaces the configured registry, for a command that runs inside another one.
    pub fn use_registry(&mut self, registry: Option<Registry>) {
        self.connections.selected.registry = registry;
    }

    /// Returns the options for the client of a service, which works without brokers.
    pub(super) fn service_options(&mut self, service: Service) -> Result<Options, CliError> {
        let mut options = match &self.connections.known_options {
            Some(known) => known.clone(),
            None => {
                self.config.check_context()?;
                self.resolved_options(&self.config.without_need_of_brokers())?
            }
        };
        self.add_service(service, &mut options)?;
        let guard = Arc::new(Guard::strict(self.config.safety.read_only));
        Ok(Options { guard, deadline: self.connections.deadline.clone(), ..options })
    }

    /// Adds the settings of a service to client options, and prints warnings.
    pub fn add_service(&mut self, service: Service, options: &mut Options) -> Result<(), CliError> {
        let mut lookup = SecretResolver { environment: &self.environment, io: Some(&mut self.io) };
        for warning in self.config.add_service(service, options, &mut lookup)? {
            self.warning(warning);
        }
        Ok(())
    }

    /// Like [`Context::registry`], for a command that cannot work without one.
    pub fn required_registry(&mut self) -> Result<Registry, CliError> {
        if let Some(registry) = self.registry()? {
            return Ok(registry);
        }
        self.config.check()?;
        let advice = match self.config.context.as_ref().map(|context| &context.value) {
            Some(context) if context.is_dev => {
                "start the cluster with `kr dev up --schema-registry`".to_owned()
            }
            Some(context) => {
                let name = kr_text::shell::word(&context.name);
                format!(
                    "use --schema-registry-url URL, or store it with `kr context edit {name} --schema-registry-url URL`"
                )
            }
            None if self.config.dev_cluster.is_some() => {
                "start the cluster with --schema-registry".to_owned()
            }
            None => "use --schema-registry-url URL, or set schema.registry.url in the client file".to_owned(),
        };
        Err(CliError::new(Kind::Config, "no schema registry is configured").hint(advice))
    }

    /// Returns the address map and the proxy for servers that the command line names, such as ZooKeeper.
    pub fn tunnel(&mut self) -> Result<Tunnel, CliError> {
        self.config.tunnel(&mut SecretResolver { environment: &self.environment, io: Some(&mut self.io) })
    }

    fn resolved_options(&mut self, config: &Config) -> Result<Options, CliError> {
        if let Some(options) = &self.connections.selected.resolved_options {
            return Ok(options.clone());
        }
        let options = self.options_of(config)?;
        Ok(self.connections.selected.resolved_options.insert(options).clone())
    }

    /// Derives client options from a configuration and prints warnings.
    fn options_of(&mut self, config: &Config) -> Result<Options, CliError> {
        let mut lookup = SecretResolver { environment: &self.environment, io: Some(&mut self.io) };
        let (options, warnings) = config.client_options(&mut lookup)?;
        for warning in warnings {
            self.warning(warning);
        }
        Ok(Options {
            logins: self.connections.logins.clone(),
            unanswered: self.connections.unanswered.clone(),
            ..options
        })
    }

    /// Returns the client for producing, consuming or joining a group. These operations need no confirmation, but are
    /// rejected in a context that is read-only or expects another cluster.
    pub async fn client_for(&mut self, operations: &[Operation]) -> Result<Client, CliError> {
        if !operations.is_empty() {
            self.config.check_target(operations)?;
        }
        let client = self.client().await?;
        let mismatch = self.config.safety.unexpected_cluster(client.view().cluster_id.as_deref());
        if let Some((operation, mismatch)) = operations.first().zip(mismatch) {
            return Err(CliError::new(Kind::Refused, format!("{operation} is refused: {mismatch}"))
                .hint("the configured addresses now belong to another cluster; check bootstrap_servers"));
        }

        for operation in operations {
            client.options().guard.consent(*operation);
        }
        Ok(client)
    }

    /// Warns if the command line selects a cluster, for a command whose result is the same for all clusters.
    pub fn warn_of_unused_cluster(&mut self) {
        let GlobalArgs { bootstrap, bootstrap_controllers, context, .. } = &self.global;
        if !bootstrap.is_empty() || !bootstrap_controllers.is_empty() || context.is_some() {
            self.warning("the selected cluster is not used: this command needs no connection");
        }
    }

    /// Makes the next run of a repeated command see the brokers that have left or returned.
    pub async fn refresh_brokers(&self) {
        if let Some(client) = &self.connections.selected.client {
            // The run itself reports a cluster that does not answer.
            let _ = client.refresh_brokers().await;
        }
    }
}
