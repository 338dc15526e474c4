//! Finds the local cluster that a name, a context or an address refers to.

use kr_client::options::Address;
use kr_devcluster::{ClusterDir, State, is_localhost};

use crate::args::GlobalArgs;
use crate::commands::prelude::*;
use crate::config::ChosenContext;
use crate::context::dev_clusters::{cluster_directory, root};

const LIST_HINT: &str = "list local clusters with `kr dev list`";

/// Returns the cluster that the command line selects with `--name`, `-c`, `-b` or `--bootstrap-controller`.
///
/// Returns a usage error if one of them names no local cluster, or if they name different ones.
pub(super) fn selected_cluster(name: Option<&str>, context: &Context) -> Result<Option<String>, CliError> {
    // Each option with the cluster that it selects.
    let mut selected: Vec<(&str, String)> =
        name.map(|name| ("--name", name.to_owned())).into_iter().collect();
    if context.global.context.is_some()
        && let Some(chosen) = &context.config.context
    {
        let cluster = cluster_of_context(&chosen.value, context).ok_or_else(|| {
            let message =
                format!("context \"{}\" does not belong to a cluster of `kr dev`", chosen.value.name);
            CliError::usage(message).hint(LIST_HINT)
        })?;
        selected.push(("-c", cluster));
    }

    let GlobalArgs { bootstrap, bootstrap_controllers, .. } = &context.global;
    for (option, servers) in [("-b", bootstrap), ("--bootstrap-controller", bootstrap_controllers)] {
        if servers.is_empty() {
            continue;
        }
        let mut names = clusters_at(servers, context)?;
        let servers = servers.join(",");
        // Several clusters can have the same address. An earlier option then decides between them.
        let is_selected_already = selected.first().is_some_and(|(_, first)| names.contains(first));
        if is_selected_already {
            continue;
        }
        if names.len() != 1 {
            let count = if names.is_empty() { "no" } else { "more than one" };
            let error = CliError::usage(format!("{count} cluster of `kr dev` has the address {servers}"));
            return Err(error.hint(format!("{LIST_HINT}, and select one with --name")));
        }
        selected.push((option, names.remove(0)));
    }

    let Some((first_option, first)) = selected.first() else { return Ok(None) };
    match selected.iter().find(|(_, name)| name != first) {
        Some((option, other)) => {
            let message =
                format!("{first_option} selects cluster \"{first}\", but {option} selects \"{other}\"");
            Err(CliError::usage(message).hint("use only one of them"))
        }
        None => Ok(Some(first.clone())),
    }
}

/// Makes the command use the data directory in which `-c` finds its cluster, as the other commands do.
pub(super) fn enter_data_directory(context: &mut Context) {
    // The check fails if the name is ambiguous. It then stands for the cluster in the data directory of this process.
    let is_named = context.global.context.is_some() && context.config.check().is_ok();
    if is_named && let Some(other) = context.config.other_data_dir(&context.environment) {
        context.snapshot_root = root(context).ok();
        context.environment.set("KR_DATA_DIR", other.display().to_string());
    }
}

/// Returns the name of the cluster of a context, if `kr dev` manages the context.
pub(super) fn cluster_of_context(chosen: &ChosenContext, context: &Context) -> Option<String> {
    // If the user already has a context with the name of the cluster, the context of the cluster has a different name.
    let is_own = cluster_directory(context, &chosen.name).is_ok_and(|cluster_dir| cluster_dir.dir().exists());
    let name = if is_own { &chosen.name } else { chosen.cluster() };
    chosen.is_dev.then(|| name.to_owned())
}

/// Returns the names of the local clusters that have all these addresses. Stopped clusters count only if no running one
/// has them, because several clusters can use the same ports in turn.
pub(super) fn clusters_at(servers: &[String], context: &Context) -> Result<Vec<String>, CliError> {
    let mut found = Vec::new();
    for cluster_dir in ClusterDir::all(&root(context)?) {
        if let Ok(Some(state)) = cluster_dir.state()
            && servers.iter().all(|server| server.parse().is_ok_and(|address| listens_at(&state, &address)))
        {
            found.push((state.name, cluster_dir.is_running()));
        }
    }
    let has_running = found.iter().any(|(_, is_running)| *is_running);
    Ok(found.into_iter().filter(|(_, is_running)| *is_running == has_running).map(|(name, _)| name).collect())
}

fn listens_at(state: &State, address: &Address) -> bool {
    let is_own_host = address.host == "localhost"
        || address.host.parse().is_ok_and(|ip| is_localhost(ip) || state.listen == Some(ip));
    let is_own_port =
        state.nodes.iter().any(|node| [node.broker_port, node.controller_port].contains(&address.port));
    let is_advertised = |servers: String| servers.split(',').any(|server| server == address.to_string());
    (is_own_host && is_own_port) || state.advertised_servers().is_some_and(is_advertised)
}
