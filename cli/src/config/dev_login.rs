//! Logins to dev clusters: that of the administrator, and the one in the environment of `kr dev env` or `kr dev run`.
//!
//! These commands export the path of a client file. Unlike variables such as `KR_SASL_PASSWORD`, it applies only to the brokers that
//! it names, so a command for another cluster in the same shell is not affected.

use std::path::Path;

use kr_devcluster::{ADMIN, ClusterDir, Login, is_valid_name};

use super::{Store, property_file, split};
use crate::args::{GlobalArgs, ShellContext};
use crate::process::environment::Environment;

/// Variable with the name of the cluster for a shell or a command, set by `kr dev env` and `kr dev run`.
pub(crate) const NAME_VARIABLE: &str = "KR_DEV_NAME";

/// Default name of a cluster.
pub(crate) const DEFAULT_NAME: &str = "dev";

/// Variable with the path of the file.
pub(crate) const VARIABLE: &str = "KR_JAVA_CONFIG";

/// Returns the other properties in the file if it names all these brokers. A file that cannot be read is ignored, because
/// the variable outlives its cluster.
pub(super) fn properties(environment: &Environment, brokers: &[String]) -> Vec<(String, String)> {
    let text = environment.var(VARIABLE).and_then(|path| property_file::read(Path::new(path)).ok());
    let pairs = property_file::parse(&text.unwrap_or_default()).into_iter();
    let (servers, others): (Vec<_>, Vec<_>) = pairs.partition(|(key, _)| key == "bootstrap.servers");
    let is_named = |broker: &String| {
        let broker = broker.replace("localhost:", "127.0.0.1:");
        servers.iter().flat_map(|(_, list)| list.split(',')).any(|server| server == broker)
    };
    if !brokers.is_empty() && brokers.iter().all(is_named) { others } else { Vec::new() }
}

/// Returns the options that connect to a dev cluster as its administrator: its context, or else its brokers and the
/// client file. The cluster of `kr dev run` has no context, and a project can hide one.
pub(crate) fn admin_of(
    name: &str,
    global: &GlobalArgs,
    store: &Store,
    environment: &Environment,
) -> GlobalArgs {
    let plain = GlobalArgs { config: global.config.clone(), ..GlobalArgs::default() };
    let root = environment.clusters_dir().and_then(|root| std::path::absolute(root).ok());
    let cluster_dir = if is_valid_name(name) { root.map(|root| ClusterDir::of(&root, name)) } else { None };
    let state = cluster_dir.as_ref().and_then(|cluster_dir| cluster_dir.state().ok()?);
    let contexts = &store.contexts;

    let Some((cluster_dir, state)) = cluster_dir.zip(state) else {
        // This is the context that the cluster will get.
        let is_taken = contexts.get(name).is_some_and(|entry| !entry.is_dev());
        return GlobalArgs {
            context: Some(if is_taken { format!("dev-{name}") } else { name.to_owned() }),
            ..plain
        };
    };

    let bootstrap = split(&state.bootstrap());
    let is_own = |context: &String| {
        contexts.get(context).is_some_and(|entry| entry.is_dev() && entry.bootstrap_servers == bootstrap)
    };
    if let Some(context) = [name.to_owned(), format!("dev-{name}")].into_iter().find(is_own) {
        return GlobalArgs { context: Some(context), ..plain };
    }

    let login = Login::read(&cluster_dir, &state, ADMIN).ok().flatten();
    let file = login.and_then(|login| login.variables().into_iter().find(|(name, _)| *name == VARIABLE));
    GlobalArgs {
        bootstrap,
        command_config: file.map(|(_, path)| path.into()),
        shell_context: ShellContext::Nothing,
        ..plain
    }
}
