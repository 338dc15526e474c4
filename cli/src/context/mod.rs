//! Everything that a command needs: streams, configuration, a client that connects on first use, and the output of
//! reports.

pub(crate) mod alarm_exit;
pub(crate) mod cluster_identity;
mod connect;
mod connection_hints;
pub mod dev_clusters;
mod events;
mod late_broker;
mod lost_quorum;
mod messages;
pub(crate) mod open_change;
mod optional_registry;
mod other_cluster;
pub mod program;
mod quota_warning;
pub(crate) mod review_dialog;
mod shared_stderr;
pub(crate) mod suggest;
pub(crate) mod unmatched;
pub mod warnings;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use kr_client::login_history::LoginHistory;
use kr_client::options::service::Service;
use kr_client::options::{Deadline, Needs, Tunnel};
use kr_client::safety::{Guard, Operation};
use kr_client::unanswered::UnansweredRequests;
use kr_client::{Client, Options, Route};
use kr_connect::Connect;
use kr_kafka::properties::Properties;
use kr_ops::cluster::lost_quorum::QuorumWatch;
use kr_ops::error::Kind;
use kr_ops::finding::Overrides;
use kr_ops::reassign::throttle_alarm::ThrottleAlarm;
use kr_ops::report::{Failure, Report};
use kr_registry::Registry;
use kr_text::settings_file::SettingsFile;

use self::open_change::OpenEntry;
use self::program::Program;
use self::shared_stderr::SharedStderr;
use crate::args::GlobalArgs;
use crate::config::controller_listener::ControllerListener;
use crate::config::{Config, SecretResolver};
use crate::context::warnings::Notice;
use crate::declaration::Coverage;
use crate::error::{CliError, Exit};
use crate::output::answer::Answer;
use crate::output::hint::Target;
use crate::output::items::{AnyReport, TargetedItems};
use crate::output::metrics::Metrics;
use crate::output::progress::Progress;
use crate::output::render::{self, Destination};
use crate::output::{Format, Incomplete, Item, ViewOptions};
use crate::process::environment::Environment;
use crate::process::io::Io;

/// Environment of a command.
pub struct Context {
    /// Entry points of the program.
    pub program: Program,
    /// Global options.
    pub global: GlobalArgs,
    /// Configuration from defaults, files, environment and options.
    pub config: Config,
    /// Environment variables and directories.
    pub environment: Environment,
    /// Standard streams.
    pub io: Io,
    /// Output options.
    pub view: ViewOptions,
    /// Words that the user has typed after `kr`; empty if another command has built the line.
    pub(crate) typed_words: Vec<String>,
    /// Mistakes that `--unsafe` overrides.
    pub(crate) overrides: Overrides,
    /// True if the command emulates one of Kafka's scripts.
    pub(crate) is_script: bool,
    /// True if a part of the result is known to be missing, so that the exit code must not be 0.
    is_result_incomplete: bool,
    /// Items by name, collected for the events of `--watch`; `None` if the command is not watched.
    pub(crate) watched: Option<Vec<(String, serde_json::Value)>>,
    /// Connection options from an earlier call, so that secrets are requested only once.
    pub(crate) known_options: Option<Options>,
    /// True if a report was shown.
    pub(crate) has_shown: bool,
    /// Time limit of the whole command, if there is one.
    pub(crate) deadline: Deadline,
    /// Change in progress.
    pub(crate) open_change: Option<OpenEntry>,
    /// Id of the latest entry in the journal, for the JSON document.
    pub(crate) journal_id: Option<String>,
    /// Hints about what goes on if the command is interrupted now.
    pub(crate) interruption_hints: Vec<String>,
    /// Change that the dry run of a dialog has shown, if the terminal UI runs the command.
    pub(crate) preview: Option<Arc<review_dialog::Preview>>,
    /// Dialog of the terminal UI that shows the review of this dry run.
    pub(crate) dialog: Option<Arc<review_dialog::ReviewDialog>>,
    /// Cluster that a verb of `kr dev` acts on.
    pub(crate) dev_cluster: OnceLock<String>,
    /// Folder that a verb of `kr migrate` acts on.
    pub(crate) migration_folder: Option<std::path::PathBuf>,
    /// Part of the cluster that the command is about.
    pub(crate) coverage: Coverage,
    /// Connections and requests that the client starts early.
    pub(crate) needs: Needs,
    /// Progress of the running step of an operation.
    step_progress: Option<Progress>,
    /// Measurements that `kr reassign status --watch` keeps between its rounds.
    pub throttle_alarm: ThrottleAlarm,
    /// Names that do not exist in the cluster.
    pub(crate) unknown: Vec<kr_client::ResourceName>,
    /// Listener that warns when brokers throttle the client.
    quota_warning: kr_client::tap::Tap,
    /// Standard error for the listeners.
    stderr: SharedStderr,
    /// True if a lost quorum can keep the command from succeeding.
    needs_controller: bool,
    /// Observer of the quorum, once such a command has a client.
    quorum_watch: Option<QuorumWatch>,
    /// Gaps in the data of the command that has ended, for the document of its failure.
    pub(crate) last_incomplete: Vec<Incomplete>,
    /// Verdict of a dry run or a refusal, for the JSON document.
    pub(crate) review: Option<serde_json::Value>,
    /// Hints for undoing the changes whose result has not been shown yet.
    undo_hints: Vec<String>,
    /// Messages of the previous poll, which are not printed again.
    previous_messages: BTreeSet<String>,
    /// Messages of the current poll; `None` if the command does not poll.
    current_messages: Option<BTreeSet<String>>,
    client: Option<Client>,
    registry: Option<Registry>,
    connect: Option<Connect>,
    /// Options of the selected cluster, so that its client and its registry ask for secrets only once.
    resolved_options: Option<Options>,
    /// Outcomes of all logins, because `--watch` resolves the options of other clusters again for each run.
    logins: LoginHistory,
    /// Requests of all clients that may still occupy brokers.
    pub(crate) unanswered: UnansweredRequests,
    /// Clients of other clusters, by the name that the user gave.
    other_clients: Vec<(String, Client)>,
    /// Gaps in the data of the command, each with the message that is still due.
    incomplete: Vec<(Incomplete, Notice)>,
}

impl Context {
    /// Creates the environment of a command.
    pub fn new(
        program: Program,
        global: GlobalArgs,
        config: Config,
        environment: Environment,
        mut io: Io,
    ) -> Self {
        let stderr = SharedStderr::install(&mut io);
        let quota_warning =
            quota_warning::listener(stderr.clone(), Target::of(&global, &config, &environment));

        Self {
            quota_warning,
            stderr,
            needs_controller: false,
            quorum_watch: None,
            program,
            global,
            config,
            environment,
            io,
            view: ViewOptions::default(),
            typed_words: Vec::new(),
            overrides: Overrides::None,
            is_script: false,
            is_result_incomplete: false,
            watched: None,
            known_options: None,
            has_shown: false,
            deadline: Deadline::default(),
            open_change: None,
            journal_id: None,
            interruption_hints: Vec::new(),
            preview: None,
            dialog: None,
            dev_cluster: OnceLock::new(),
            migration_folder: None,
            coverage: Coverage::Cluster,
            needs: Needs::default(),
            step_progress: None,
            throttle_alarm: ThrottleAlarm::default(),
            unknown: Vec::new(),
            last_incomplete: Vec::new(),
            review: None,
            undo_hints: Vec::new(),
            previous_messages: BTreeSet::new(),
            current_messages: None,
            client: None,
            registry: None,
            connect: None,
            resolved_options: None,
            logins: LoginHistory::default(),
            unanswered: UnansweredRequests::default(),
            other_clients: Vec::new(),
            incomplete: Vec::new(),
        }
    }

    /// Returns the client for a command that reads the state before it changes it. It reads from a broker that has
    /// applied all earlier changes. If there is none, the command warns of this gap ([`Client::outdated`]).
    pub async fn client_to_change(&mut self) -> Result<Client, CliError> {
        let client = self.client().await?;
        client.catch_up_to_change(&[Route::Any]).await;
        Ok(client)
    }

    /// Returns the client of the selected cluster, if the command has connected to it.
    pub(crate) fn connected_client(&self) -> Option<&Client> {
        self.client.as_ref()
    }

    /// Returns a client for reading another cluster, given by the name of its context or the HOST:PORT of a broker.
    pub async fn client_of(&mut self, name: &str) -> Result<Client, CliError> {
        let GlobalArgs { bootstrap, context, .. } = self.options_for(name, None);
        let global = GlobalArgs {
            bootstrap,
            bootstrap_controllers: Vec::new(),
            context,
            is_second_cluster: true,
            ..self.global.clone()
        };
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
        self.other_clients.push((name.to_owned(), client.clone()));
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
        if let Some(known) = &self.known_options {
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
        options.deadline = self.deadline.clone();
        Ok(options)
    }

    /// Returns the client of the schema registry, or `None` if none is configured. It does not connect. Cheap to clone.
    pub fn registry(&mut self) -> Result<Option<Registry>, CliError> {
        if self.registry.is_none() && self.config.has_registry() {
            self.registry = Registry::new(&self.service_options(Service::Registry)?)?;
        }
        Ok(self.registry.clone())
    }

    /// Returns the options for the client of a service, which works without brokers.
    fn service_options(&mut self, service: Service) -> Result<Options, CliError> {
        let mut options = match &self.known_options {
            Some(known) => known.clone(),
            None => {
                self.config.check_context()?;
                self.resolved_options(&self.config.without_need_of_brokers())?
            }
        };
        self.add_service(service, &mut options)?;
        let guard = Arc::new(Guard::strict(self.config.safety.read_only));
        Ok(Options { guard, deadline: self.deadline.clone(), ..options })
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
        if let Some(options) = &self.resolved_options {
            return Ok(options.clone());
        }
        let options = self.options_of(config)?;
        Ok(self.resolved_options.insert(options).clone())
    }

    /// Derives client options from a configuration and prints warnings.
    fn options_of(&mut self, config: &Config) -> Result<Options, CliError> {
        let mut lookup = SecretResolver { environment: &self.environment, io: Some(&mut self.io) };
        let (options, warnings) = config.client_options(&mut lookup)?;
        for warning in warnings {
            self.warning(warning);
        }
        Ok(Options { logins: self.logins.clone(), unanswered: self.unanswered.clone(), ..options })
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

    /// Reads the configuration again, after this command has changed it.
    pub(crate) fn reload_config(&mut self) -> Result<(), CliError> {
        self.config = self.config.reload(&self.global, &self.environment)?;
        Ok(())
    }

    /// Prints a report in the format that the user selected. Failures are also printed to standard error and determine the exit code.
    pub fn show<T: Item>(&mut self, report: &Report<T>) -> Result<Exit, CliError> {
        self.show_contents(AnyReport::of(report), None)?;
        Ok(Exit::of(report))
    }

    /// Returns the error that the output options would cause for this report, and prints nothing.
    pub(crate) fn check_view<T: Item>(&self, report: &Report<T>) -> Result<(), CliError> {
        render::render(AnyReport::of(report), &self.view, Destination::default()).map(drop)
    }

    /// Returns true for the usual view, in which an [`Answer`] replaces the items.
    pub(crate) fn wants_answer(&self) -> bool {
        let view = &self.view;
        view.format == Format::Table && view.columns.is_empty() && view.sort.is_none() && !view.no_headers
    }

    /// Returns true if an [`Answer`] is to leave nothing out.
    pub(crate) fn wants_details(&self) -> bool {
        self.global.verbose > 0
    }

    /// Like [`Context::show`], but prints an answer in the usual view.
    pub(crate) fn show_answer<T: Item>(
        &mut self,
        report: &Report<T>,
        answer: &Answer,
    ) -> Result<Exit, CliError> {
        let answer = self.wants_answer().then_some(answer);
        self.show_contents(AnyReport { answer, ..AnyReport::of(report) }, None)?;
        Ok(Exit::of(report))
    }

    /// Like [`Context::show`], but adds the field `summary` to the document.
    pub(crate) fn show_with_summary<T: Item>(
        &mut self,
        report: &Report<T>,
        summary: &serde_json::Value,
    ) -> Result<(), CliError> {
        self.show_contents(AnyReport { summary: Some(summary), ..AnyReport::of(report) }, None)
    }

    /// Like [`Context::show`], but prints the metrics instead of the items for `-o prometheus`.
    pub fn show_with_metrics<T: Item>(
        &mut self,
        report: &Report<T>,
        metrics: impl FnOnce() -> Metrics,
    ) -> Result<Exit, CliError> {
        let wants_metrics = self.view.format == Format::Prometheus;
        if wants_metrics
            && (!self.view.columns.is_empty() || self.view.sort.is_some() || self.view.no_headers)
        {
            return Err(CliError::usage(
                "-o prometheus does not work with --columns, --sort-by or --no-headers",
            ));
        }
        self.show_contents(AnyReport::of(report), wants_metrics.then(metrics))?;
        Ok(Exit::of(report))
    }

    /// Prints a report, or `metrics` in its place, and then the warnings, gaps in the data, failures and undo hints.
    ///
    /// With `--watch -o jsonl`, the items are collected instead of printed.
    fn show_contents(&mut self, report: AnyReport<'_>, metrics: Option<Metrics>) -> Result<(), CliError> {
        self.has_shown = true;
        self.collect_incomplete();
        // A gap that a failure already explains is not reported a second time.
        let is_explained = |gap: &Incomplete| report.failures.iter().any(|f| gap.is_explained_by(&f.message));
        self.incomplete.retain(|(gap, _)| !is_explained(gap));
        let incomplete: Vec<Incomplete> = self.incomplete.iter().map(|(gap, _)| gap.clone()).collect();
        let failures: Vec<Failure> =
            report.failures.iter().map(|failure| self.shown_failure(failure)).collect();

        let target = self.hint_target();
        let items = TargetedItems { items: report.items, target: &target, answer: report.answer };
        let review = self.review.take();
        let journal_id = self.journal_id.take();
        let report = AnyReport {
            review: review.as_ref(),
            journal_id: journal_id.as_deref(),
            items: &items,
            failures: &failures,
            incomplete: &incomplete,
            ..report
        };

        let destination = Destination {
            context: self.config.context_name(),
            coloured: self.is_coloured(),
            width: self.io.screen().map(|screen| screen.columns),
        };
        match (&mut self.watched, metrics) {
            (_, Some(mut metrics)) => {
                metrics.require(report.failures.is_empty() && incomplete.is_empty());
                self.io.print_result(metrics.into_text())?;
            }
            (Some(watched), None) if self.view.format == Format::Jsonl => {
                watched.extend(render::named_items(report.items, &self.view)?)
            }
            _ => {
                let is_made = report.applied == Some(true) && report.failures.is_empty();
                let text = render::render(report, &self.view, destination).map_err(|error| {
                    if is_made {
                        error.hint("the change was made; only its result cannot be shown")
                    } else {
                        error
                    }
                })?;
                self.io.print_result(text)?;
            }
        }

        if let Some(warning) = crate::output::sort::warning(report.items, &self.view) {
            self.warning(warning);
        }
        self.print_incomplete();
        self.print_failures(report.failures);
        self.print_undo_hints();
        Ok(())
    }

    fn print_undo_hints(&mut self) {
        for hint in std::mem::take(&mut self.undo_hints) {
            self.tip(hint);
        }
    }

    /// Prints the gaps in the data that the command has read, unless they were printed before.
    pub fn print_incomplete(&mut self) {
        self.collect_incomplete();
        let mut incomplete = std::mem::take(&mut self.incomplete);
        let mut subjects = Vec::new();
        for (gap, notice) in &mut incomplete {
            match std::mem::replace(notice, Notice::Silent) {
                Notice::Warning => self.warning(&gap.message),
                Notice::Note if !subjects.contains(&gap.subject) => subjects.push(gap.subject.clone()),
                Notice::Note | Notice::Silent => {}
            }
        }
        if !subjects.is_empty() {
            self.note(format!("limited to what this user can see: {}", subjects.join(", ")));
        }
        self.incomplete = incomplete;
    }

    /// Prints the gaps that neither a report nor the error of the command has named, and starts a new list.
    pub(crate) fn end_command(&mut self, error: Option<&CliError>) {
        self.end_step_progress();
        self.collect_incomplete();
        let is_silent = |error: &CliError| matches!(error.kind, Kind::ClosedPipe | Kind::Interrupted);
        self.incomplete
            .retain(|(gap, _)| error.is_none_or(|e| !is_silent(e) && !gap.is_explained_by(&e.message)));
        self.print_incomplete();
        // Many commands go on without a broker that they cannot reach, and do not give the reason.
        if error.is_none_or(|error| !is_silent(error) && error.kind != Kind::Unreachable)
            && let Some(Err(other_cluster)) = self.client.as_ref().map(Client::check_broker_addresses)
        {
            self.warning(other_cluster);
        }
        self.print_undo_hints();
        self.last_incomplete = self.incomplete.drain(..).map(|(gap, _)| gap).collect();
        self.other_clients.clear();
    }

    /// Notes a gap in the result, to print it later.
    pub fn note_incomplete(&mut self, gap: Incomplete) {
        self.incomplete.push((gap, Notice::Warning));
    }

    /// Takes the gaps that the clients have noted, to print them later.
    pub(crate) fn collect_incomplete(&mut self) {
        let coverage = if self.wants_details() { Coverage::Cluster } else { self.coverage };
        let own = self.client.iter().map(|client| (String::new(), client));
        let others = self.other_clients.iter().map(|(name, client)| (format!("{name}: "), client));
        for (label, client) in own.chain(others) {
            for hidden in client.take_hidden() {
                let notice = Notice::new(&hidden, coverage);
                let gap = Incomplete { message: format!("{label}{hidden}"), ..hidden.into() };
                if self.incomplete.iter().all(|(known, _)| *known != gap) {
                    self.incomplete.push((gap, notice));
                }
            }
        }
    }

    /// Prints the gaps and failures of a command that shows no report. A gap that a failure explains is left out.
    pub fn print_gaps_and_failures(&mut self, failures: &[Failure]) {
        self.collect_incomplete();
        self.incomplete
            .retain(|(gap, _)| !failures.iter().any(|failure| gap.is_explained_by(&failure.message)));
        self.print_incomplete();
        self.print_failures(failures);
    }

    /// Returns true if standard output should be coloured: it is a terminal, and neither `--no-color` nor `NO_COLOR` is
    /// set.
    pub fn is_coloured(&self) -> bool {
        self.io.stdout_is_terminal && !self.global.no_color && self.environment.var("NO_COLOR").is_none()
    }

    /// Starts to show the progress of an operation on `total` bytes. The label is short, such as `moving replicas`.
    pub fn start_progress(&self, total: u64, label: &str) -> Progress {
        Progress::bytes(&self.io, self.global.quiet, total, label)
    }

    fn end_step_progress(&mut self) {
        if let Some(progress) = self.step_progress.take() {
            progress.finish();
        }
    }

    /// Makes the next run of a repeated command see the brokers that have left or returned.
    pub async fn refresh_brokers(&self) {
        if let Some(client) = &self.client {
            // The run itself reports a cluster that does not answer.
            let _ = client.refresh_brokers().await;
        }
    }

    /// Starts the next poll of a command that waits. Warnings and notes of the previous poll are not printed again.
    pub fn start_poll(&mut self) {
        self.previous_messages = self.current_messages.replace(BTreeSet::new()).unwrap_or_default();
    }
}
