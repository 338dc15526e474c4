//! Scripts that check a cluster: `kafka-broker-api-versions`, `kafka-cluster`, `kafka-metadata-quorum` and Confluent's
//! `cub kafka-ready`.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use kr_maps::CollectMap;
use kr_text::count::counted;
use serde::Deserialize;

use super::call::{Call, ScriptError, pause};
use crate::error::CliError;

pub(super) const VERSIONS_OPTIONS: &str = "bootstrap-server= command-config=";
pub(super) const ID_OPTIONS: &str = "bootstrap-server= b= bootstrap-controller= command-config= config= c=";
pub(super) const QUORUM_OPTIONS: &str = "bootstrap-server= bootstrap-controller= command-config= status";
pub(super) const READY_OPTIONS: &str = "b= z= config= c=";

pub(super) const ID_COMMANDS: &[&str] = &["cluster-id"];
pub(super) const QUORUM_COMMANDS: &[&str] = &["describe"];
pub(super) const READY_COMMANDS: &[&str] = &["kafka-ready", "zk-ready"];

/// Item of `kr broker list`.
#[derive(Deserialize)]
pub(super) struct ListedBroker {
    pub(super) id: i32,
    pub(super) address: Option<String>,
    rack: Option<String>,
    fenced: Option<bool>,
}

#[derive(Deserialize)]
struct ApiRange {
    node: i32,
    key: i16,
    name: Option<String>,
    min: i16,
    max: i16,
}

#[derive(Deserialize)]
struct ClusterId {
    cluster_id: String,
}

#[derive(Deserialize)]
struct QuorumStatus {
    leader: Option<i32>,
    leader_epoch: Option<i64>,
    high_watermark: Option<i64>,
    replicas: Vec<QuorumReplica>,
}

#[derive(Deserialize)]
struct QuorumReplica {
    node: i32,
    role: String,
    log_end_offset: Option<i64>,
    last_caught_up_age_ms: Option<i64>,
}

impl QuorumStatus {
    /// Returns the lag of the slowest voter in records and in milliseconds, as Kafka's tool computes it. An unknown log
    /// end offset counts as -1, so a voter that has never fetched lacks the whole log.
    fn max_follower_lag(&self) -> Option<(i64, Option<i64>)> {
        let end = |replica: &QuorumReplica| replica.log_end_offset.unwrap_or(-1);
        let voters = || self.replicas.iter().filter(|replica| replica.role != "observer");
        let leader = voters().find(|voter| Some(voter.node) == self.leader)?;
        let slowest = voters().min_by_key(|voter| end(voter))?;

        let ages = slowest.last_caught_up_age_ms.zip(leader.last_caught_up_age_ms);
        let lag_ms = if slowest.node == leader.node { Some(0) } else { ages.map(|(own, base)| own - base) };
        Some((end(leader) - end(slowest), lag_ms))
    }
}

pub(super) async fn active_brokers(call: &mut Call) -> Result<Vec<ListedBroker>, ScriptError> {
    let mut brokers: Vec<ListedBroker> = call.items(&["broker", "list"]).await?;
    brokers.retain(|broker| broker.address.is_some() && broker.fenced != Some(true));
    Ok(brokers)
}

async fn cluster_id(call: &mut Call) -> Result<String, ScriptError> {
    let ids: Vec<ClusterId> = call.items(&["cluster", "id"]).await?;
    Ok(ids.into_iter().map(|item| item.cluster_id).collect())
}

/// Runs `kafka-broker-api-versions`. Unlike the other scripts, it does not wait for a broker.
pub(super) async fn api_versions(call: &mut Call) -> Result<(), ScriptError> {
    call.select_cluster()?;
    let ranges: Vec<ApiRange> = call.items(&["cluster", "api-versions"]).await?;
    for ListedBroker { id, address, rack, .. } in active_brokers(call).await? {
        let known = kr_wire::api::rows().iter().filter(|api| api.broker);
        let mut lines: BTreeMap<i16, String> =
            known.map(|api| (api.key, format!("\t{}({}): UNSUPPORTED", api.name, api.key))).collect_map();
        lines.extend(
            ranges.iter().filter(|range| range.node == id).map(|range| (range.key, range_line(range))),
        );
        let lines: Vec<String> = lines.into_values().collect();

        let address = address.unwrap_or_default();
        let rack = rack.as_deref().unwrap_or("null");
        call.print(&format!(
            "{address} (id: {id} rack: {rack} isFenced: false) -> (\n{}\n)",
            lines.join(",\n")
        ))?;
    }
    Ok(())
}

fn range_line(ApiRange { key, name, min, max, .. }: &ApiRange) -> String {
    let versions = if min == max { min.to_string() } else { format!("{min} to {max}") };
    match name {
        Some(name) => format!("\t{name}({key}): {versions} [usable: {max}]"),
        None => format!("\tUNKNOWN({key}): {versions}"),
    }
}

/// Runs `kafka-cluster cluster-id`.
pub(super) async fn id(call: &mut Call) -> Result<(), ScriptError> {
    call.options.subcommand(ID_COMMANDS)?;
    call.options.rename("config", "command-config");
    call.connect().await?;
    let id = cluster_id(call).await?;
    call.print(&format!("Cluster ID: {id}"))
}

/// Runs `kafka-metadata-quorum describe --status`. Replicas are shown without their endpoints.
pub(super) async fn quorum(call: &mut Call) -> Result<(), ScriptError> {
    call.options.subcommand(QUORUM_COMMANDS)?;
    if !call.options.flag("status") {
        return Err(call.options.missing("--status").into());
    }
    call.connect().await?;
    let id = cluster_id(call).await?;
    for status in call.items::<QuorumStatus>(&["quorum", "status"]).await? {
        let number = |number: Option<i64>| number.unwrap_or(-1).to_string();
        let replicas = |are_observers: bool| {
            let chosen =
                status.replicas.iter().filter(|replica| (replica.role == "observer") == are_observers);
            let chosen: Vec<String> = chosen.map(|replica| format!("{{\"id\": {}}}", replica.node)).collect();
            format!("[{}]", chosen.join(", "))
        };
        let (lag, lag_ms) = status.max_follower_lag().unzip();

        for (label, value) in [
            ("ClusterId:", id.clone()),
            ("LeaderId:", number(status.leader.map(i64::from))),
            ("LeaderEpoch:", number(status.leader_epoch)),
            ("HighWatermark:", number(status.high_watermark)),
            ("MaxFollowerLag:", number(lag)),
            ("MaxFollowerLagTimeMs:", number(lag_ms.flatten())),
            ("CurrentVoters:", replicas(false)),
            ("CurrentObservers:", replicas(true)),
        ] {
            call.print(&format!("{label:24}{value}"))?;
        }
    }
    Ok(())
}

/// Runs `cub kafka-ready BROKERS SECONDS`, which waits for that many brokers.
pub(super) async fn ready(call: &mut Call) -> Result<(), ScriptError> {
    if call.options.subcommand(READY_COMMANDS)? == "zk-ready" {
        call.context.note("the cluster needs no ZooKeeper, so it is not checked");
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
        match active_brokers(call).await?.len() {
            count if count >= wanted as usize => return Ok(()),
            count if began.elapsed() >= timeout => {
                let message = format!("the cluster has {}, not {wanted}", counted(count, "active broker"));
                return Err(CliError::failed(message).into());
            }
            _ => pause().await?,
        }
    }
}
