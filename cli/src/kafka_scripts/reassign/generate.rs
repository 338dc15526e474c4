//! `--generate`: proposes an even assignment of topics to a list of brokers.
//!
//! Kafka's tool places every replica at random. This one uses the planner of `kr`, which leaves most of them in place.

use std::collections::BTreeSet;

use kr_maps::CollectMap;
use kr_ops::reassign::plan::{Move, PlanCluster, PlanRequest, Strategy, write_assignment};
use kr_ops::reassign::plan_cluster;
use kr_wire::ids::NodeId;
use serde::Deserialize;

use super::directories::current_assignment;
use super::{Assignment, topics_of};
use crate::change::reassignment::make_plan;
use crate::error::CliError;
use crate::inputs::files::read_text;
use crate::kafka_scripts::call::{Call, ScriptError};

#[derive(Deserialize)]
struct TopicsFile {
    topics: Vec<TopicInFile>,
}

#[derive(Deserialize)]
struct TopicInFile {
    topic: String,
}

/// Runs `--generate`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let topics = read_topics(call)?;
    let brokers = broker_list(call)?;
    let ignores_racks = call.options.flag("disable-rack-aware");
    call.connect().await?;

    let client = call.context.client().await?;
    let mut cluster = plan_cluster::describe_cluster(&client, &mut call.context).await?;
    plan_cluster::refuse_hidden(&client, &cluster, topics.iter().map(String::as_str)).await?;
    let current = current_assignment(&client, &cluster, &assignment_of(&cluster, &topics)).await;
    if let Some(missing) = topics.difference(&topics_of(&current)).next() {
        return Err(CliError::failed(format!("Topic {missing} not found.")).into());
    }
    if ignores_racks {
        cluster.brokers.values_mut().for_each(|broker| broker.rack = None);
    }

    // The replicas first leave the other brokers, and are then spread over the listed ones.
    let others = cluster.brokers.keys().copied().filter(|id| !brokers.contains(id)).collect();
    for strategy in [Strategy::Drain { from: others }, Strategy::Rebalance] {
        let request =
            PlanRequest { topics: Some(topics.clone()), targets: brokers.clone(), ..strategy.into() };
        let (plan, warnings) = make_plan(&cluster, &request).map_err(|mut error| {
            error.hints.clear();
            error.hint("compare --broker-list with `kr broker list`")
        })?;
        warnings.iter().for_each(|warning| call.context.warning(warning));
        for Move { partition, to, .. } in plan.moves {
            cluster.partitions.entry(partition).and_modify(|state| state.replicas = to);
        }
    }

    let proposed = assignment_of(&cluster, &topics);
    call.print(&format!("Current partition replica assignment\n{}\n", write_assignment(&current)))?;
    call.print(&format!("Proposed partition reassignment configuration\n{}", write_assignment(&proposed)))
}

fn assignment_of(cluster: &PlanCluster, topics: &BTreeSet<String>) -> Assignment {
    let selected = cluster.partitions.iter().filter(|(name, _)| topics.contains(&*name.topic));
    selected.map(|(name, partition)| (name.clone(), partition.replicas.clone().into())).collect_map()
}

fn read_topics(call: &mut Call) -> Result<BTreeSet<String>, CliError> {
    let path = call.options.required("topics-to-move-json-file")?;
    let text = read_text(&path, &mut call.context)?;
    let file: TopicsFile = kr_text::document::json(&text).map_err(|error| {
        CliError::usage(format!("{path} contains no topics"))
            .caused_by(error)
            .hint(r#"expected {"version": 1, "topics": [{"topic": "orders"}]}"#)
    })?;
    Ok(file.topics.into_iter().map(|entry| entry.topic).collect())
}

fn broker_list(call: &mut Call) -> Result<BTreeSet<NodeId>, CliError> {
    let mut brokers = BTreeSet::new();
    for id in call.options.required("broker-list")?.split_terminator(',') {
        let id =
            id.trim().parse().map_err(|_| call.options.missing("ids such as 1,2,3 after --broker-list"))?;
        if !brokers.insert(NodeId(id)) {
            return Err(CliError::usage(format!("--broker-list has broker {id} twice")));
        }
    }
    if brokers.is_empty() {
        return Err(call.options.missing("a broker after --broker-list"));
    }
    Ok(brokers)
}
