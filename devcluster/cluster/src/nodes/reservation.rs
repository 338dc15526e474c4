//! Reserves the ports of planned nodes, and avoids those that other clusters of this user keep.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use kr_maps::CollectMap;
use kr_node::Listener;

use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::nodes::host::Host;
use crate::os::ports::{Port, PortError};
use crate::plan::{NodePlan, Plan, PortRule};
use crate::spec::listen::addresses;

/// Maximum time to wait for a port of another `kr`, which may be shutting down, and the pause between two attempts.
const PORT_TIMEOUT: Duration = Duration::from_secs(1);
const PORT_POLL: Duration = Duration::from_millis(20);

/// Returns the ports that are reserved for other clusters, with the names of these clusters.
pub(crate) fn ports_of_other_clusters(root: &Path, name: &str) -> BTreeMap<u16, String> {
    let states = ClusterDir::all(root).into_iter().filter_map(|cluster_dir| {
        let state = cluster_dir.state().ok()??;
        // An ephemeral cluster that is not running keeps no ports.
        (state.name != name && (!state.ephemeral || cluster_dir.is_running())).then_some(state)
    });
    states
        .flat_map(|state| state.ports().map(|port| (port, state.name.clone())).collect::<Vec<_>>())
        .collect_map()
}

/// Reserves the ports of all nodes. Waits for a port that another `kr` uses, because that process may be about to end
/// after its directory was deleted. While it ends, the port has no visible owner.
pub(crate) async fn reserve_ports_with_retry(
    plan: &Plan,
    others: &BTreeMap<u16, String>,
) -> Result<Vec<Host>, UpError> {
    let began = Instant::now();
    loop {
        match reserve_ports(plan, others) {
            Err(PortError::Taken { by, .. })
                if by.as_ref().is_none_or(|by| by.starts_with("kr (")) && began.elapsed() < PORT_TIMEOUT =>
            {
                tokio::time::sleep(PORT_POLL).await;
            }
            taken => return Ok(taken?),
        }
    }
}

/// Reserves the ports of all planned nodes, and returns the nodes with their port numbers filled in. `others` has the
/// ports of other clusters, with the names of these clusters.
fn reserve_ports(plan: &Plan, others: &BTreeMap<u16, String>) -> Result<Vec<Host>, PortError> {
    let for_brokers = addresses(plan.state.listen);
    let for_controllers = addresses(None);

    let mut promised = promised_ports(plan, others);
    // Linux may let a second socket bind a port that does not listen yet, so binding alone does not exclude it.
    let mut reserve = |rule: PortRule, addresses: &[IpAddr]| {
        let port = take(rule, addresses, &promised, others)?;
        promised.insert(port.number());
        Ok::<_, PortError>(port)
    };

    // Brokers come first, because users type their ports.
    let mut reserved = Vec::new();
    for NodePlan { node, broker_port, .. } in &plan.nodes {
        let mut node = node.clone();
        let mut ports = Vec::new();
        if let Some(rule) = broker_port {
            let first = reserve(*rule, &for_brokers)?;
            node.broker_port = first.number();
            ports.push((Listener::Broker, first));
            for (name, rule) in &plan.more_listeners {
                let rule = node.listener_ports.get(name).copied().map_or(*rule, PortRule::Exactly);
                let port = reserve(rule, &for_brokers)?;
                node.listener_ports.insert(name.clone(), port.number());
                ports.push((Listener::Broker, port));
            }
        }
        reserved.push((node, ports));
    }

    for ((node, ports), planned) in reserved.iter_mut().zip(&plan.nodes) {
        if let Some(rule) = planned.controller_port {
            let port = reserve(rule, &for_controllers)?;
            node.controller_port = port.number();
            ports.push((Listener::Controller, port));
        }
    }
    Ok(reserved.into_iter().map(|(node, ports)| Host::new(node, ports)).collect())
}

/// Returns the ports that are reserved for another cluster or requested by a node. A node that accepts any port must not
/// use them.
fn promised_ports(plan: &Plan, others: &BTreeMap<u16, String>) -> BTreeSet<u16> {
    let mut promised: BTreeSet<u16> = others.keys().copied().collect();
    for planned in &plan.nodes {
        promised.extend(planned.node.listener_ports.values());
        for rule in [planned.broker_port, planned.controller_port] {
            if let Some(PortRule::Exactly(port)) = rule {
                promised.insert(port);
            }
        }
    }
    promised
}

/// Reserves a port that is not `promised`, unless the rule names it.
pub(crate) fn take(
    rule: PortRule,
    addresses: &[IpAddr],
    promised: &BTreeSet<u16>,
    others: &BTreeMap<u16, String>,
) -> Result<Port, PortError> {
    let mut refused = Vec::new();
    let mut rule = rule;
    loop {
        let port = Port::reserve(rule, addresses).map_err(|error| named(error, others))?;
        if matches!(rule, PortRule::Exactly(_)) || !promised.contains(&port.number()) {
            return Ok(port);
        }
        if let PortRule::From(_) = rule {
            rule = port.number().checked_add(1).map_or(PortRule::Any, PortRule::From);
        }
        // Kept until the search ends, so that the same port is not selected again.
        refused.push(port);
    }
}

/// Replaces the process by the name of the cluster that the port is reserved for, which is more helpful.
fn named(error: PortError, others: &BTreeMap<u16, String>) -> PortError {
    match error {
        PortError::Taken { port, by } => match others.get(&port) {
            Some(name) => PortError::Taken { port, by: Some(format!("cluster \"{name}\"")) },
            None => PortError::Taken { port, by },
        },
        other => other,
    }
}
