//! Opens the sources that the options of `status`, `watch` and `gate` name, and has their state read.

use std::time::Duration;

use kr_health::FaultTolerance;
use kr_migrate::inputs::Inputs;
use kr_migrate::phase::{Facts, assess, is_silence_undecided};
use kr_migrate::prepared::OpenFolder;
use kr_migrate::source::dump::Dump;
use kr_migrate::source::zookeeper::PhaseNodes;
use kr_migrate::state::{Depth, MigrationState, StateError, StateReader, StateSources};
use kr_ops::error::Kind;
use kr_text::causes::with_causes;
use tokio::time::Instant;

use super::folder::folder_error;
use super::inputs::InputArgs;
use super::metadata::{MetadataArgs, log_error};
use super::nodes::print_warnings;
use super::source::{CachedSource, SourceArgs};
use crate::context::Context;
use crate::error::CliError;

/// Pause between two polls of a registered broker that does not answer.
const SILENCE_PAUSE: Duration = Duration::from_secs(1);

/// Sources of the state of a migration, which stay open from poll to poll.
pub(super) struct StatePoller<'a> {
    source: &'a SourceArgs,
    metadata: &'a MetadataArgs,
    folder: Option<&'a OpenFolder>,
    tree: CachedSource,
    reader: StateReader,
    /// Reason why ZooKeeper did not respond to the last request.
    pub(super) outage: Option<CliError>,
}

impl<'a> StatePoller<'a> {
    /// Creates a poller of these sources. It does not connect yet.
    pub(super) fn new(source: &'a SourceArgs, metadata: &'a MetadataArgs) -> Self {
        let reader = StateReader::new(|quorum| FaultTolerance::of(quorum, None).lost);
        Self { source, metadata, folder: None, tree: CachedSource::default(), reader, outage: None }
    }

    /// Creates a poller whose checks accept only the cluster of the folder, if there is one.
    pub(super) fn from_inputs(args: &'a InputArgs) -> Self {
        Self { folder: args.open_folder.as_ref(), ..Self::new(&args.source, &args.metadata) }
    }

    /// Closes the session with ZooKeeper.
    pub(super) async fn close(self) {
        self.tree.close().await;
    }

    /// Reads the facts that determine the phase.
    ///
    /// Returns an error if nothing was specified or a source is invalid. Unresponsive servers are not an error.
    pub(super) async fn read_phase(&mut self, context: &mut Context) -> Result<Facts, CliError> {
        self.read(context, Depth::PhaseOnly).await.map(|state| state.facts)
    }

    /// Like [`StatePoller::read_phase`], but the number of requests does not grow with the number of topics.
    pub(super) async fn read_minimal(&mut self, context: &mut Context) -> Result<Facts, CliError> {
        self.read(context, Depth::Minimal).await.map(|state| state.facts)
    }

    /// Reads the whole state, adds it to the other inputs, and runs the checks.
    ///
    /// Returns the same errors as [`StatePoller::read_phase`].
    pub(super) async fn read_with_verdict(
        &mut self,
        inputs: &mut Inputs,
        context: &mut Context,
    ) -> Result<Facts, CliError> {
        let mut state = self.read(context, Depth::Everything).await?;
        if is_silence_undecided(&state.facts, &assess(&state.facts)) {
            self.await_silent_brokers(context).await?;
            state = self.read(context, Depth::Everything).await?;
        }

        if let Some(open) = self.folder {
            open.folder.require_cluster(state.model()).map_err(folder_error)?;
        }
        Ok(state.with_verdict(inputs))
    }

    /// Polls until each silent broker has answered, has lost its registration, or has kept it for too long. `--timeout`
    /// ends the wait earlier.
    async fn await_silent_brokers(&mut self, context: &mut Context) -> Result<(), CliError> {
        context.status("a registered broker does not answer: waiting up to 30 s in case it is restarting");
        let began = Instant::now();
        while context.global.timeout.is_none_or(|timeout| began.elapsed() + SILENCE_PAUSE < timeout) {
            tokio::time::sleep(SILENCE_PAUSE).await;
            context.start_poll();
            let facts = self.read_minimal(context).await?;
            if !is_silence_undecided(&facts, &assess(&facts)) {
                break;
            }
        }
        context.start_poll();
        Ok(())
    }

    async fn read(&mut self, context: &mut Context, depth: Depth) -> Result<MigrationState, CliError> {
        let has_brokers = self.has_brokers(context);
        if !self.source.has_tree() && !self.metadata.is_given() && !has_brokers {
            context.config.check()?;
            return Err(CliError::usage("specify what to check")
                .hint("use --zookeeper HOST:PORT, -b HOST:PORT for a broker, or --controllers"));
        }

        // Read ZooKeeper first, so that the log is at least as recent.
        let zookeeper = self.read_zookeeper(context, depth).await?;
        let controllers = self.metadata.client(context)?;
        let brokers = if has_brokers { Some(connect_to_brokers(context).await?) } else { None };
        let sources = StateSources {
            zookeeper,
            is_zookeeper_live: self.source.is_live(),
            controllers,
            are_controllers_planned: self.metadata.is_planned,
            metadata_dir: self.metadata.metadata_dir.clone(),
            brokers,
            bootstrap: context.config.bootstrap.value.join(","),
        };

        let state = self.reader.read(sources, depth).await;
        print_warnings(&self.reader.take_warnings(), context);
        state.map_err(|error| state_error(error, context))
    }

    /// Returns true if brokers are to be asked.
    fn has_brokers(&self, context: &Context) -> bool {
        // The files may belong to a different cluster, so the current context is not used with them.
        let has_zookeeper_files = self.source.has_tree() && !self.source.is_live();
        let has_log_files = self.metadata.is_given() && !self.metadata.is_live();
        let has_files = has_zookeeper_files || has_log_files;
        context.config.names_cluster() || (!has_files && !context.config.bootstrap.source.is_default())
    }

    /// Returns the data of ZooKeeper if it was specified, or the reason why it is unreachable.
    async fn read_zookeeper(
        &mut self,
        context: &mut Context,
        depth: Depth,
    ) -> Result<Option<Result<Dump, String>>, CliError> {
        self.outage = None;
        if !self.source.has_tree() {
            return Ok(None);
        }

        let nodes = if depth == Depth::Minimal { PhaseNodes::Basic } else { PhaseNodes::Topics };
        let read = match depth {
            Depth::Minimal | Depth::PhaseOnly => self
                .source
                .phase_nodes(nodes, &mut self.tree, context)
                .await
                .map(|tree| Dump { tree, ..Dump::default() }),
            Depth::Everything => self.source.tree(context).await,
        };

        match read {
            Ok(dump) => Ok(Some(Ok(dump))),
            Err(error) if error.kind == Kind::Unreachable => {
                let reason = with_causes(&error);
                self.outage = Some(error);
                Ok(Some(Err(reason)))
            }
            Err(error) => Err(error),
        }
    }
}

/// Returns a client for the brokers, or the reason why none is reachable.
async fn connect_to_brokers(context: &mut Context) -> Result<Result<kr_client::Client, String>, CliError> {
    match context.client_without_waiting().await {
        Err(error) if error.kind == Kind::Unreachable => Ok(Err(with_causes(&error))),
        connected => connected.map(Ok),
    }
}

fn state_error(error: StateError, context: &Context) -> CliError {
    let message = error.to_string();
    match error {
        StateError::Log(error) => log_error(error),
        StateError::Brokers(error) => error.into(),
        StateError::OtherCluster { in_zookeeper, .. } => {
            let source = &context.config.bootstrap.source;
            CliError::usage(message).hint(format!(
                "the brokers were set by {source}; select a broker of {in_zookeeper} with -b HOST:PORT"
            ))
        }
    }
}
