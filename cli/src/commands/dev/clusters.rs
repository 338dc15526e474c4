//! Finds the clusters of `kr dev`: their names, directories and supervisors, and the errors of both.

use std::time::Duration;

use kr_devcluster::{ClusterDir, DeletionProof, Naming, Remote, RemoteError, State};

use super::selection::{cluster_of_context, clusters_at, selected_cluster};
use crate::commands::prelude::*;
use crate::config::dev_login::DEFAULT_NAME;
pub(super) use crate::config::dev_login::NAME_VARIABLE;
use crate::config::{Config, ValueSource};
use crate::context::dev_clusters::{cluster_directory, state_hint, up_error};
use kr_os::signal::Signals;

/// Default time to wait for readiness, which normally takes a fraction of a second.
pub const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// Name of a cluster that may not exist yet.
#[derive(Clone, Debug, Default, Args)]
pub struct NameArgs {
    /// Name of the cluster [default: $KR_DEV_NAME, or dev]
    #[arg(long, value_name = "NAME", add = Names::DevClusters)]
    pub(super) name: Option<String>,
}

impl NameArgs {
    pub(super) fn as_str(&self) -> &str {
        self.name.as_deref().unwrap_or(DEFAULT_NAME)
    }

    /// Uses the cluster that the global options select, or the name in the environment, unless a name was given.
    pub(super) fn resolve(&mut self, context: &Context) -> Result<(), CliError> {
        self.name = explicit_name(self.name.as_deref(), context)?;
        context.ui.dev_cluster.get_or_init(|| self.as_str().to_owned());
        Ok(())
    }

    /// Returns the way in which the user has selected the cluster, after [`NameArgs::resolve`].
    pub(super) fn naming(&self, context: &Context) -> Result<Naming, CliError> {
        naming(self.name.as_deref(), context)
    }
}

/// Name of an existing cluster.
#[derive(Clone, Debug, Args)]
pub struct WhichArgs {
    /// Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    #[arg(long, value_name = "NAME", add = Names::DevClusters)]
    name: Option<String>,
}

impl WhichArgs {
    /// Returns the name of the cluster from the first of these sources: the command line, the name in the environment,
    /// the brokers in the environment, the current context.
    ///
    /// Returns a usage error if the command line selects something else than one development cluster.
    pub(super) fn name(&self, context: &Context) -> Result<String, CliError> {
        let name = match explicit_name(self.name.as_deref(), context)? {
            Some(name) => name,
            None => current_cluster(context)?,
        };
        context.ui.dev_cluster.get_or_init(|| name.clone());
        Ok(name)
    }

    /// Returns the way in which the user has selected the cluster.
    pub(super) fn naming(&self, context: &Context) -> Result<Naming, CliError> {
        naming(explicit_name(self.name.as_deref(), context)?.as_deref(), context)
    }

    /// Returns the proof that the user means this cluster, or a usage error that asks for its name.
    pub(super) fn deletion_proof(&self, context: &Context) -> Result<DeletionProof, CliError> {
        let cluster_dir = cluster_directory(context, &self.name(context)?)?;
        DeletionProof::from_naming(&cluster_dir, &self.naming(context)?).map_err(up_error)
    }

    /// Returns a usage error if the user may mean another running cluster. It is for faults and resets that lose records.
    pub(super) fn require_one_running(&self, context: &Context) -> Result<(), CliError> {
        let cluster_dir = cluster_directory(context, &self.name(context)?)?;
        DeletionProof::from_naming_of_running(&cluster_dir, &self.naming(context)?)
            .map(drop)
            .map_err(up_error)
    }
}

/// Returns the cluster that `--name`, a global option or the environment names.
fn explicit_name(name: Option<&str>, context: &Context) -> Result<Option<String>, CliError> {
    let selected = selected_cluster(name, context)?;
    Ok(selected.or_else(|| context.environment.var(NAME_VARIABLE).map(str::to_owned)))
}

/// Returns the cluster of the brokers in the environment, or of the current context, or the default one.
fn current_cluster(context: &Context) -> Result<String, CliError> {
    let Config { bootstrap, context: chosen, .. } = &context.config;
    if matches!(bootstrap.source, ValueSource::Variable(_))
        && let [name] = clusters_at(&bootstrap.value, context)?.as_slice()
    {
        return Ok(name.clone());
    }
    let of_context = chosen.as_ref().and_then(|chosen| cluster_of_context(&chosen.value, context));
    Ok(of_context.unwrap_or_else(|| DEFAULT_NAME.to_owned()))
}

/// Without a name, some commands use the default cluster and others the current one, so the user may mean either.
fn naming(explicit_name: Option<&str>, context: &Context) -> Result<Naming, CliError> {
    Ok(match explicit_name {
        Some(_) => Naming::Explicit,
        None => {
            context.config.check_target(&[])?;
            Naming::Implied([DEFAULT_NAME.to_owned(), current_cluster(context)?].into())
        }
    })
}

/// Returns the directory and state of an existing cluster.
pub(super) fn existing(context: &Context, name: &str) -> Result<(ClusterDir, State), CliError> {
    let cluster_dir = cluster_directory(context, name)?;
    match cluster_dir.state() {
        Ok(Some(state)) => Ok((cluster_dir, state)),
        Ok(None) => {
            cluster_dir.check_links().map_err(up_error)?;
            Err(CliError::failed(format!("there is no cluster \"{name}\""))
                .hint("list the clusters with `kr dev list`, or create it with `kr dev up`"))
        }
        Err(error) => {
            let hint = state_hint(&cluster_dir, &error);
            let failed =
                CliError::failed(format!("cannot read the state of cluster \"{name}\"")).caused_by(error);
            Err(hint.into_iter().fold(failed, CliError::hint))
        }
    }
}

/// Returns the running cluster with this name.
pub(super) fn running(context: &Context, name: &str) -> Result<Remote, CliError> {
    let (cluster_dir, _) = existing(context, name)?;
    if !cluster_dir.is_running() {
        let error = CliError::new(Kind::Unreachable, format!("cluster \"{name}\" is not running"));
        return Err(error.hint("start it with `kr dev up`"));
    }
    Ok(remote(&cluster_dir, context))
}

/// Returns the supervisor in a directory, with the time limit of `--timeout`.
pub(super) fn remote(cluster_dir: &ClusterDir, context: &Context) -> Remote {
    Remote::new(cluster_dir.control_socket()).with_timeout(context.global.timeout)
}

/// Returns the time to wait until a cluster is ready: the shorter of `--wait` and `--timeout`, or the default.
pub(super) fn ready_timeout(wait: Option<Duration>, context: &Context) -> Duration {
    wait.into_iter().chain(context.global.timeout).min().unwrap_or(READY_TIMEOUT)
}

/// Registers the signal handlers, so that signals cause a clean shutdown.
pub(super) fn take_signals() -> Result<Signals, CliError> {
    Signals::take().map_err(|error| CliError::internal("cannot handle signals").caused_by(error))
}

pub(super) fn remote_error(error: RemoteError) -> CliError {
    let kind = match &error {
        RemoteError::Unreachable(_) | RemoteError::TimedOut(_) => Kind::Unreachable,
        RemoteError::InvalidResponse(_) => Kind::Internal,
        RemoteError::Refused { .. } => Kind::Failed,
    };
    let hint = match &error {
        RemoteError::Refused { hint, .. } => hint.clone(),
        RemoteError::TimedOut(_) => {
            Some("if the process is suspended, resume it with `fg` in its terminal".to_owned())
        }
        _ => None,
    };
    let error = CliError::new(kind, error.to_string());
    hint.into_iter().fold(error, CliError::hint)
}
