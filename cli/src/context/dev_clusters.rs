//! Access to the clusters of `kr dev`, which `kr migrate` and `kr tui` use too: their directories, and temporary
//! clusters.

use std::path::{Path, PathBuf};

use kr_devcluster::{
    Cluster, ClusterDir, DeletedCluster, RUN_VARIABLE, Spec, StateError, UpError, is_valid_name, name_hint,
    up_temporary,
};
use kr_interchange::Snapshots;
use kr_ops::error::Kind;
use kr_os::file::{is_own_dir, is_writable, user_dir_in};
use kr_os::private_file::create_private_dir;

use crate::config::forget_dev_context;
use crate::context::Context;
use crate::error::{CliError, ownership_hint};

/// A new cluster that begins with the metadata of a file.
pub struct ClusterFromMetadata {
    /// Its name. An earlier cluster of this name is replaced.
    pub name: String,
    /// Port of the first broker.
    pub port: Option<u16>,
    /// True if it runs in the background.
    pub detach: bool,
    /// The metadata snapshot.
    pub metadata: PathBuf,
    /// Id of the cluster that the snapshot comes from.
    pub cluster_id: Option<String>,
}

/// Returns the directory of all clusters: `$KR_DATA_DIR`, or the user's data directory.
pub fn root(context: &Context) -> Result<PathBuf, CliError> {
    let dir = context.environment.clusters_dir().ok_or_else(|| {
        CliError::new(Kind::Config, "cannot find the data directory: neither $KR_DATA_DIR nor $HOME is set")
    })?;
    std::path::absolute(&dir).map_err(|error| {
        CliError::new(Kind::Config, format!("{} is not a valid path", dir.display())).caused_by(error)
    })
}

/// Returns the snapshots of the user, which belong to no cluster.
pub fn snapshots(context: &Context) -> Result<Snapshots, CliError> {
    Ok(Snapshots::of(&context.snapshot_root.clone().map_or_else(|| root(context), Ok)?))
}

/// Selects a private temporary directory for the clusters if the user's data directory cannot be written, as in many CI
/// containers. A directory that `$KR_DATA_DIR` names is never replaced.
pub fn ensure_writable_root(context: &mut Context) -> Result<(), CliError> {
    let environment = &mut context.environment;
    let is_usable = |dir: PathBuf| create_private_dir(&dir).is_ok() && is_writable(&dir);
    if environment.var("KR_DATA_DIR").is_some() || environment.data_dir().is_some_and(is_usable) {
        return Ok(());
    }

    let dir = user_dir_in(Path::new(environment.var(kr_os::habits::TEMP_VARIABLE).unwrap_or("/tmp")));
    // Another user may have created the name.
    if create_private_dir(&dir).is_err() || !is_own_dir(&dir) {
        let message =
            format!("cannot write to the home directory, or create the private directory {}", dir.display());
        return Err(CliError::failed(message).hint("set KR_DATA_DIR to a writable directory"));
    }
    environment.set("KR_DATA_DIR", dir.display().to_string());
    Ok(())
}

/// Returns the directory of a cluster, which may not exist.
pub fn cluster_directory(context: &Context, name: &str) -> Result<ClusterDir, CliError> {
    if !is_valid_name(name) {
        return Err(CliError::usage(format!("\"{name}\" is not a valid cluster name")).hint(name_hint(name)));
    }
    Ok(ClusterDir::of(&root(context)?, name))
}

/// Removes ephemeral clusters whose process was killed, and their contexts. Names each one.
pub async fn remove_leftovers(context: &mut Context) -> Result<(), CliError> {
    let own_run = context.environment.var(RUN_VARIABLE);
    let removed = kr_devcluster::remove_leftovers(&root(context)?, own_run).await;
    for DeletedCluster { name, .. } in removed {
        context.status(format!("deleted the ephemeral cluster \"{name}\", whose process had ended"));
        // This fails only if the configuration is invalid, and then no context was created either.
        let _ = forget_dev_context(&context.environment, context.global.config.as_deref(), &name);
    }
    Ok(())
}

/// Converts an error of the start of a cluster.
pub fn up_error(error: UpError) -> CliError {
    let kind = match &error {
        // Without --fresh, the cluster itself refuses such a topic.
        UpError::Plan(kr_devcluster::PlanError::Topic { .. }) => Kind::Failed,
        UpError::Plan(_) | UpError::Ambiguous { .. } => Kind::Usage,
        UpError::NotReady { .. } | UpError::NoQuorum { .. } => Kind::Condition,
        _ => Kind::Failed,
    };
    let ownership = match &error {
        UpError::Disk { path, source, .. } => ownership_hint(path, source),
        _ => None,
    };
    ownership.into_iter().chain(error.hint()).fold(CliError::new(kind, error.to_string()), CliError::hint)
}

/// Returns advice for a cluster whose state file cannot be read.
pub fn state_hint(cluster_dir: &ClusterDir, error: &StateError) -> Option<String> {
    match error {
        StateError::Io(error) => ownership_hint(cluster_dir.dir(), error),
        StateError::Damaged(_) => {
            Some(format!("delete it with `kr dev down --name {} --delete`", cluster_dir.name()))
        }
        StateError::Newer(_) => None,
    }
}

/// Starts a cluster for this process under an unused name. The caller ends it with [`Cluster::crash`];
/// if the process is killed before, the next one deletes the data.
pub async fn start_temporary(spec: Spec, context: &mut Context) -> Result<Cluster, CliError> {
    remove_leftovers(context).await?;
    up_temporary(&root(context)?, spec).await.map_err(up_error)
}
