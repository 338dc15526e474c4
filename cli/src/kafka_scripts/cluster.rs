//! Scripts that check a cluster: `kafka-broker-api-versions`, `kafka-cluster` and Confluent's `cub kafka-ready`.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use kr_client::Route;
use kr_client::admin::ClusterNode;
use kr_maps::CollectMap;
use kr_ops::report::Failure;
use kr_text::count::counted;

use super::call::{Call, ScriptError, pause};
use crate::error::CliError;

pub(super) const VERSIONS_OPTIONS: &str = "bootstrap-server= command-config=";
pub(super) const OPTIONS: &str =
    "bootstrap-server= b= bootstrap-controller= C= command-config= config= c= include-fenced-brokers";
pub(super) const READY_OPTIONS: &str = "b= z= config= c=";

pub(super) const COMMANDS: &[&str] = &["cluster-id", "api-versions", "list-endpoints"];
pub(super) const READY_COMMANDS: &[&str] = &["kafka-ready", "zk-ready"];

pub(super) async fn cluster_id(call: &mut Call) -> Result<String, CliError> {
    crate::commands::cluster::id::of(&call.context.client().await?)
}

/// Runs `kafka-broker-api-versions`. Unlike the other scripts, it does not wait for a broker.
pub(super) async fn api_versions(call: &mut Call) -> Result<(), ScriptError> {
    call.select_cluster()?;
    print_api_versions(call).await
}

/// Returns the brokers, or the controllers if the line has their addresses.
pub(super) async fn nodes(call: &mut Call, includes_fenced: bool) -> Result<Vec<ClusterNode>, CliError> {
    let mut nodes = call.context.client().await?.describe_cluster().await?.brokers;
    nodes.retain(|node| includes_fenced || node.is_in_service());
    Ok(nodes)
}

/// Like Kafka's tools, it names the nodes that do not answer, and succeeds if another one does.
async fn print_api_versions(call: &mut Call) -> Result<(), ScriptError> {
    let client = call.context.client().await?;
    let nodes = nodes(call, false).await?;
    let mut failures = Vec::new();
    for ClusterNode { id, address, rack, .. } in &nodes {
        let rack = rack.as_deref().unwrap_or("null");
        let node = format!("{address} (id: {id} rack: {rack} isFenced: false)");
        let versions = match client.node_versions(Route::Broker(*id)).await {
            Ok(versions) => versions,
            Err(error) => {
                failures.push(Failure::of(id.to_string(), &error));
                call.print_escaped(&format!("{node} -> ERROR: no response"))?;
                continue;
            }
        };

        let known = kr_wire::api::rows().iter().filter(|api| api.broker);
        let mut lines: BTreeMap<i16, String> =
            known.map(|api| (api.key, format!("\t{}({}): UNSUPPORTED", api.name, api.key))).collect_map();
        lines.extend(versions.ranges().map(|(key, min, max)| (key, range_line(key, min, max))));
        let lines: Vec<String> = lines.into_values().collect();
        call.print(&format!("{node} -> (\n{}\n)", lines.join(",\n")))?;
    }
    let reported = call.report(&failures);
    if failures.len() == nodes.len() { reported } else { Ok(()) }
}

fn range_line(key: i16, min: i16, max: i16) -> String {
    let versions = if min == max { min.to_string() } else { format!("{min} to {max}") };
    match kr_wire::api::row(key) {
        Some(api) => format!("\t{}({key}): {versions} [usable: {max}]", api.name),
        None => format!("\tUNKNOWN({key}): {versions}"),
    }
}

/// Runs `kafka-cluster`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let command = call.options.subcommand(COMMANDS)?;
    let includes_fenced = command == "list-endpoints" && call.options.flag("include-fenced-brokers");
    call.options.rename("config", "command-config");
    call.connect().await?;

    match command.as_str() {
        "api-versions" => print_api_versions(call).await,
        "list-endpoints" => print_endpoints(call, includes_fenced).await,
        _ => {
            let id = cluster_id(call).await?;
            call.print(&format!("Cluster ID: {id}"))
        }
    }
}

async fn print_endpoints(call: &mut Call, includes_fenced: bool) -> Result<(), ScriptError> {
    let are_controllers = call.context.client().await?.options().controllers;
    if are_controllers && includes_fenced {
        return Err(CliError::usage("--include-fenced-brokers needs the address of a broker").into());
    }

    let nodes = nodes(call, includes_fenced).await?;
    let host_width = nodes.iter().map(|node| node.address.host.len()).max().unwrap_or_default();
    let rack_width = nodes.iter().filter_map(|node| node.rack.as_ref()).map(String::len).max().unwrap_or(10);
    let line = |[id, host, port, rack, state, kind]: [&str; 6]| {
        let state = if are_controllers { String::new() } else { format!("{state:10} ") };
        format!("{id:10} {host:host_width$} {port:10} {rack:rack_width$} {state}{kind:15}")
    };

    call.print(&line(["ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE"]))?;
    nodes.iter().try_for_each(|node| {
        call.print_escaped(&line([
            &node.id.to_string(),
            &node.address.host,
            &node.address.port.to_string(),
            node.rack.as_deref().unwrap_or("null"),
            if node.is_in_service() { "unfenced" } else { "fenced" },
            if are_controllers { "controller" } else { "broker" },
        ]))
    })
}

/// Runs `cub kafka-ready BROKERS SECONDS`, which waits for that many brokers.
pub(super) async fn ready(call: &mut Call) -> Result<(), ScriptError> {
    if call.options.subcommand(READY_COMMANDS)? == "zk-ready" {
        call.context.status("the cluster needs no ZooKeeper, so it is not checked");
        return Ok(());
    }

    let mut number = || call.options.operand().and_then(|word| word.parse::<u32>().ok());
    let (Some(wanted), Some(seconds)) = (number(), number()) else {
        return Err(call.options.missing("the number of brokers and a timeout in seconds").into());
    };
    call.options.rename("config", "command-config");
    call.select_cluster()?;

    let began = Instant::now();
    let timeout = Duration::from_secs(seconds.into());
    call.wait_for_broker(timeout).await?;
    loop {
        match nodes(call, false).await?.len() {
            count if count >= wanted as usize => return Ok(()),
            count if began.elapsed() >= timeout => {
                let message = format!("the cluster has {}, not {wanted}", counted(count, "active broker"));
                return Err(CliError::failed(message).into());
            }
            _ => pause().await?,
        }
    }
}
