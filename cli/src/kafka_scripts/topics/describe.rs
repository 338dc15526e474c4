//! `kafka-topics --describe`. It reads configs and eligible replicas only for the lines that it prints.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_client::admin::{
    ConfigDetail, ConfigEntry, ConfigSource, ConfigTarget, EligibleReplicas, Reassignment, Reassignments,
    TopicPartition,
};
use kr_client::cluster_view::{Partition, Topic};
use kr_health::{MinIsr, Replication};
use kr_ops::report::Failure;
use kr_text::list::comma_separated;
use kr_wire::ids::{NodeId, TopicId};

use crate::error::CliError;
use crate::kafka_scripts::call::{Call, ScriptError};

const MIN_ISR: &str = "min.insync.replicas";

/// Option that selects partitions.
#[derive(Clone, Copy)]
enum Filter {
    UnderReplicated,
    Unavailable,
    UnderMinIsr,
    AtMinIsr,
}

const FILTERS: [(&str, Filter); 4] = [
    ("under-replicated-partitions", Filter::UnderReplicated),
    ("unavailable-partitions", Filter::Unavailable),
    ("under-min-isr-partitions", Filter::UnderMinIsr),
    ("at-min-isr-partitions", Filter::AtMinIsr),
];

impl Filter {
    fn needs_min_isr(self) -> bool {
        matches!(self, Self::UnderMinIsr | Self::AtMinIsr)
    }

    fn selects(self, partition: Replication<'_>, min_isr: Option<MinIsr>) -> bool {
        match self {
            Self::UnderReplicated => partition.is_under_replicated(),
            Self::Unavailable => partition.leader.is_none(),
            Self::UnderMinIsr => partition.is_under_min(min_isr) == Some(true),
            Self::AtMinIsr => partition.is_at_min(min_isr) == Some(true),
        }
    }
}

/// Runs `--describe`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let pattern = call.options.value("topic")?;
    let filters: Vec<Filter> =
        FILTERS.iter().filter(|(name, _)| call.options.flag(name)).map(|(_, filter)| *filter).collect();
    let only_overrides = call.options.flag("topics-with-overrides");
    if only_overrides && !filters.is_empty() {
        return Err(CliError::usage("--topics-with-overrides excludes the filters of partitions").into());
    }

    let id = call.options.value("topic-id")?.filter(|id| *id != TopicId::ZERO.to_string());
    let topics = super::existing(call, pattern.as_deref(), id.as_deref()).await?;
    let topics: Vec<&Topic> = topics.iter().map(AsRef::as_ref).collect();
    let client = call.context.client().await?;
    let mut failures = Vec::new();
    let (reassignments, configs) = tokio::join!(
        client.reassignments_of(topics.iter().copied()),
        needed_configs(&client, &topics, &filters, &mut failures)
    );
    let configs = configs?;
    call.report(&failures)?;
    let configs_of = |topic: &Topic| configs.get(&topic.name).map_or(&[][..], Vec::as_slice);

    let shown: Vec<Vec<&Partition>> = topics
        .iter()
        .map(|topic| match only_overrides {
            true => Vec::new(),
            false => selected(topic, &filters, configs_of(topic), &reassignments),
        })
        .collect();
    // Kafka's tool looks up an id with a request that has no eligible leader replicas.
    let with_lines =
        topics.iter().zip(&shown).filter(|(_, partitions)| id.is_none() && !partitions.is_empty());
    let names = Vec::from_iter(with_lines.map(|(topic, _)| topic.name.as_str()));
    let eligible = client.eligible_replicas(&names).await.ok().flatten().unwrap_or_default();

    let lines = topics.iter().zip(shown).flat_map(|(topic, partitions)| {
        let overrides = overrides(configs_of(topic));
        let has_summary = filters.is_empty() && !(only_overrides && overrides.is_empty());
        let summary = has_summary.then(|| summary(topic, &overrides, &reassignments));
        summary.into_iter().chain(partitions.into_iter().map(|partition| {
            let eligible = eligible.get(&TopicPartition::new(topic.name.as_str(), partition.id));
            partition_line(&topic.name, partition, reassignments.of(&topic.name, partition.id), eligible)
        }))
    });
    call.print_all_escaped(lines)?;
    call.report(&[])
}

/// Returns the configs by topic: all for the summaries, and with filters only those that they compare.
async fn needed_configs(
    client: &Client,
    topics: &[&Topic],
    filters: &[Filter],
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<String, Vec<ConfigEntry>>, kr_client::Error> {
    let mut configs = BTreeMap::new();
    let needs_min_isr = filters.iter().any(|filter| filter.needs_min_isr());
    if !filters.is_empty() && !needs_min_isr {
        return Ok(configs);
    }

    let detail = ConfigDetail { keys: needs_min_isr.then_some(&[MIN_ISR]), ..ConfigDetail::default() };
    let targets = Vec::from_iter(topics.iter().map(|topic| ConfigTarget::Topic(topic.name.clone())));
    for (topic, (_, entries)) in topics.iter().zip(client.describe_all_configs(&targets, detail).await?) {
        match entries {
            Ok(entries) => drop(configs.insert(topic.name.clone(), entries)),
            // Producers and consumers are usually denied the configs. The client has recorded the gap.
            Err(error) if !needs_min_isr && error.required_right().is_some() => {}
            Err(error) => failures.push(Failure::of(topic.name.as_str(), &error)),
        }
    }
    Ok(configs)
}

/// Returns the partitions that one of the filters selects, or all if there is no filter.
fn selected<'t>(
    topic: &'t Topic,
    filters: &[Filter],
    configs: &[ConfigEntry],
    reassignments: &Reassignments,
) -> Vec<&'t Partition> {
    let configured = configs.iter().find(|config| config.name == MIN_ISR);
    let configured = configured.and_then(|config| config.value.as_ref()?.parse().ok());
    // Kafka's tool compares with the configured minimum, even if a partition has fewer replicas.
    let min_isr = configured.map(|configured| MinIsr { configured, is_capped: false });

    let is_selected = |partition: &&Partition| {
        let replication = Replication::of(partition, reassignments.adding(&topic.name, partition.id));
        filters.is_empty() || filters.iter().any(|filter| filter.selects(replication, min_isr))
    };
    topic.partitions.iter().filter(is_selected).collect()
}

/// Formats the configs that are not defaults.
fn overrides(configs: &[ConfigEntry]) -> String {
    let configs = configs.iter().filter(|config| config.source != ConfigSource::Default);
    let pair =
        |config: &ConfigEntry| format!("{}={}", config.name, config.value.as_deref().unwrap_or("null"));
    Vec::from_iter(configs.map(pair)).join(",")
}

fn summary(topic: &Topic, overrides: &str, reassignments: &Reassignments) -> String {
    let Topic { name, partitions, .. } = topic;
    // Kafka's tool shows the replicas of the first partition, without those that a reassignment is adding.
    let replication_factor = partitions.first().map_or(0, |first| {
        reassignments.of(name, first.id).map_or(first.replicas.len(), |moving| moving.origin().len())
    });
    let id = topic.id.map(|id| format!("\tTopicId: {id}")).unwrap_or_default();
    format!(
        "Topic: {name}{id}\tPartitionCount: {}\tReplicationFactor: {replication_factor}\tConfigs: {overrides}",
        partitions.len(),
    )
}

fn partition_line(
    topic: &str,
    partition: &Partition,
    reassignment: Option<&Reassignment>,
    eligible: Option<&EligibleReplicas>,
) -> String {
    let if_known = |ids: Option<&Vec<NodeId>>| ids.map_or_else(|| "N/A".to_owned(), comma_separated);
    let moving = reassignment.map_or_else(String::new, |moving| {
        format!(
            "\tAdding Replicas: {}\tRemoving Replicas: {}",
            comma_separated(&moving.adding),
            comma_separated(&moving.removing)
        )
    });
    format!(
        "\tTopic: {topic}\tPartition: {}\tLeader: {}\tReplicas: {}\tIsr: {}{moving}\tElr: {}\tLastKnownElr: {}",
        partition.id,
        partition.leader.map_or_else(|| "none".to_owned(), |id| id.to_string()),
        comma_separated(&partition.replicas),
        comma_separated(&partition.isr),
        if_known(eligible.and_then(|known| known.eligible.as_ref())),
        if_known(eligible.and_then(|known| known.last_known.as_ref())),
    )
}
