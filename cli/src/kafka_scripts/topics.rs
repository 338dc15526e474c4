//! `kafka-topics`: lists, creates, describes, grows and deletes topics.
//!
//! As in Kafka, `--topic` is a regular expression except with `--create`.

use kr_client::ErrorClass;
use kr_client::admin::{ConfigTarget, Reassignment, TopicPartition};
use kr_health::{MinIsr, Replication};
use kr_text::causes::with_causes;
use kr_text::list::comma_separated;
use kr_wire::ids::{NodeId, PartitionId, TopicId};
use serde::Deserialize;

use super::call::{Call, ScriptError, joined, words};
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= command-config= zookeeper= list create describe alter delete \
    topic= topic-id= partitions= replication-factor= replica-assignment= config= if-not-exists if-exists exclude-internal \
    topics-with-overrides under-replicated-partitions unavailable-partitions under-min-isr-partitions at-min-isr-partitions \
    yes y dry-run";

/// First line of Kafka's output if the name of a new topic has a period or an underscore.
const COLLISION_WARNING: &str = "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') \
    could collide. To avoid issues it is best to use either, but not both.";

#[derive(Deserialize)]
struct ListedTopic {
    name: String,
    id: Option<String>,
}

#[derive(Deserialize)]
struct CreatedTopic {
    existed: bool,
}

#[derive(Deserialize)]
struct DescribedTopic {
    name: String,
    id: Option<String>,
    partitions: Vec<DescribedPartition>,
    configs: Option<Vec<DescribedConfig>>,
}

#[derive(Deserialize)]
struct DescribedPartition {
    partition: i32,
    leader: Option<i32>,
    replicas: Vec<i32>,
    isr: Vec<i32>,
    eligible_leader_replicas: Option<Vec<i32>>,
    last_known_eligible: Option<Vec<i32>>,
    target_replicas: Option<Vec<i32>>,
    #[serde(skip)]
    reassignment: Option<Reassignment>,
}

impl DescribedPartition {
    fn matches(&self, filters: &[PartitionFilter], min_isr: MinIsr) -> bool {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let replication = Replication {
            leader: self.leader.map(NodeId),
            replicas: &nodes(&self.replicas),
            isr: &nodes(&self.isr),
            adding: self.reassignment.as_ref().map_or(&[], |moving| &moving.adding),
        };
        filters.iter().any(|filter| filter(replication, min_isr))
    }
}

#[derive(Deserialize)]
struct DescribedConfig {
    name: String,
    value: Option<String>,
    source: String,
}

/// Condition for a partition, given the `min.insync.replicas` of its topic.
type PartitionFilter = fn(Replication<'_>, MinIsr) -> bool;

const FILTERS: [(&str, PartitionFilter); 4] = [
    ("under-replicated-partitions", |partition, _| partition.is_under_replicated()),
    ("unavailable-partitions", |partition, _| partition.leader.is_none()),
    ("under-min-isr-partitions", |partition, min_isr| partition.is_under_min(Some(min_isr)) == Some(true)),
    ("at-min-isr-partitions", |partition, min_isr| partition.is_at_min(Some(min_isr)) == Some(true)),
];

/// Runs `kafka-topics`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let action =
        ["list", "create", "describe", "alter", "delete"].into_iter().find(|name| call.options.flag(name));
    let outcome = match action {
        Some("list") => list(call).await,
        Some("create") => create(call).await,
        Some("describe") => describe(call).await,
        Some("alter") => alter(call).await,
        Some(_) => delete(call).await,
        None => Err(call.options.missing("--list, --create, --describe, --alter or --delete").into()),
    };
    // Scripts search standard output for this line, or for `already exists` in it.
    let message = match &outcome {
        Err(ScriptError::Reported(message)) => message.clone(),
        Err(ScriptError::Unreported(error)) if error.kind == kr_ops::error::Kind::Failed => {
            with_causes(error)
        }
        _ => return outcome,
    };
    call.print(&format!("Error while executing topic command : {}", kr_text::escape::escape(&message)))?;
    outcome
}

/// Returns the names of the topics that match a value of `--topic`, in which a comma separates alternatives.
pub(super) async fn matching(
    call: &mut Call,
    pattern: Option<&str>,
    has_internal: bool,
) -> Result<Vec<String>, ScriptError> {
    let pattern = pattern.map(|text| text.trim_matches(['"', '\'']).replace(',', "|").replace(' ', ""));
    let mut line = vec!["topic", "list"];
    line.extend(has_internal.then_some("--include-internal"));
    line.extend(pattern.iter().flat_map(|pattern| ["--regex", "--", pattern]));
    Ok(call.items::<ListedTopic>(&line).await?.into_iter().map(|topic| topic.name).collect())
}

/// Connects, and returns the topics of `--topic`. It is an error if there is none, except with `--if-exists`.
async fn existing(call: &mut Call, pattern: Option<String>) -> Result<Vec<String>, ScriptError> {
    let is_optional = call.options.flag("if-exists");
    let has_internal = !call.options.flag("exclude-internal");
    call.connect().await?;
    let names = matching(call, pattern.as_deref(), has_internal).await?;
    if names.is_empty()
        && !is_optional
        && let Some(pattern) = pattern
    {
        return Err(CliError::failed(format!("topic '{pattern}' does not exist")).into());
    }
    Ok(names)
}

/// Like [`existing`], for the topic of `--topic-id`.
async fn existing_with_id(call: &mut Call, id: &str) -> Result<Vec<String>, ScriptError> {
    let is_optional = call.options.flag("if-exists");
    let mut line = vec!["topic", "list"];
    line.extend((!call.options.flag("exclude-internal")).then_some("--include-internal"));
    call.connect().await?;

    let mut topics: Vec<ListedTopic> = call.items(&line).await?;
    topics.retain(|topic| topic.id.as_deref() == Some(id));
    if topics.is_empty() && !is_optional {
        return Err(CliError::failed(format!("topic id '{id}' does not exist")).into());
    }
    Ok(topics.into_iter().map(|topic| topic.name).collect())
}

async fn list(call: &mut Call) -> Result<(), ScriptError> {
    let pattern = call.options.value("topic")?;
    let has_internal = !call.options.flag("exclude-internal");
    call.connect().await?;
    let names = matching(call, pattern.as_deref(), has_internal).await?;
    call.print(&names.join("\n"))
}

async fn create(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let name = options.required("topic")?;
    let mut line = vec!["topic".to_owned(), "create".to_owned()];
    for option in ["partitions", "replication-factor"] {
        match options.number(option)? {
            None | Some(-1) => {}
            Some(count @ 1..) => line.push(format!("--{option}={count}")),
            // Kafka's tool reports this like an error of the cluster.
            Some(_) => return Err(CliError::failed(format!("--{option} must be at least 1")).into()),
        }
    }
    line.extend(
        options.value("replica-assignment")?.map(|brokers| format!("--assign={}", brokers.replace(' ', ""))),
    );
    line.extend(options.values("config").iter().map(|entry| format!("--config-entry={entry}")));
    line.extend(options.flag("if-not-exists").then(|| "--if-not-exists".to_owned()));
    line.extend(["--".to_owned(), name.clone()]);
    call.connect().await?;

    if name.contains(['.', '_']) {
        call.print(COLLISION_WARNING)?;
    }
    let created: Vec<CreatedTopic> = call.changed_items(&words(&line)).await?;
    if created.iter().any(|topic| !topic.existed) {
        call.print(&format!("Created topic {name}."))
    } else {
        Ok(())
    }
}

async fn describe(call: &mut Call) -> Result<(), ScriptError> {
    let pattern = call.options.value("topic")?;
    let filters: Vec<_> =
        FILTERS.iter().filter(|(name, _)| call.options.flag(name)).map(|(_, filter)| *filter).collect();
    let only_overrides = call.options.flag("topics-with-overrides");
    if only_overrides && !filters.is_empty() {
        return Err(CliError::usage("--topics-with-overrides excludes the filters of partitions").into());
    }

    // As in Kafka, the id takes precedence over the name, unless it is the id that stands for none.
    let id = call.options.value("topic-id")?.filter(|id| *id != TopicId::ZERO.to_string());
    let names = match &id {
        Some(id) => existing_with_id(call, id).await?,
        None => existing(call, pattern).await?,
    };
    if names.is_empty() {
        return Ok(());
    }
    let line = [&["topic", "describe", "--all-configs", "--"], &words(&names)[..]].concat();
    let mut topics: Vec<DescribedTopic> = call.items(&line).await?;
    add_reassignments(call, &mut topics).await?;
    if id.is_some() {
        // Kafka's tool looks up an id with a request that has no eligible leader replicas.
        for partition in topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
            partition.eligible_leader_replicas = None;
            partition.last_known_eligible = None;
        }
    }
    topics
        .iter()
        .flat_map(|topic| description(topic, &filters, only_overrides))
        .try_for_each(|line| call.print(&line))
}

/// Asks the cluster directly, because `kr topic describe` does not tell which replicas are being added.
async fn add_reassignments(call: &mut Call, topics: &mut [DescribedTopic]) -> Result<(), CliError> {
    if topics.iter().flat_map(|topic| &topic.partitions).all(|partition| partition.target_replicas.is_none())
    {
        return Ok(());
    }

    let mut under_way = call.context.client().await?.list_reassignments(None).await?;
    for topic in topics {
        for partition in &mut topic.partitions {
            let Some(target) = &partition.target_replicas else { continue };
            let name = TopicPartition::new(topic.name.as_str(), PartitionId(partition.partition));
            // A move that has just ended was adding those of its targets that were not in sync.
            let ended = || Reassignment {
                replicas: partition.replicas.iter().copied().map(NodeId).collect(),
                adding: nodes_except(target, &partition.isr),
                removing: nodes_except(&partition.replicas, target),
            };
            partition.reassignment = Some(under_way.remove(&name).unwrap_or_else(ended));
        }
    }
    Ok(())
}

fn nodes_except(ids: &[i32], excluded: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().filter(|id| !excluded.contains(id)).map(NodeId).collect()
}

/// Returns the lines that `--describe` prints for a topic: its summary and its partitions.
///
/// With filters, only the partitions that match one of them are printed. With `only_overrides`, only the summary is
/// printed, and only if the topic has configs that are not defaults.
fn description(topic: &DescribedTopic, filters: &[PartitionFilter], only_overrides: bool) -> Vec<String> {
    let DescribedTopic { name, partitions, .. } = topic;
    // Kafka's tool shows the replicas of the first partition, without those that a reassignment is adding.
    let replication_factor = partitions.first().map_or(0, |first| {
        first.reassignment.as_ref().map_or(first.replicas.len(), |moving| moving.origin().len())
    });
    let configs = topic.configs.iter().flatten().filter(|config| config.source != "default");
    let configs: Vec<String> = configs
        .map(|config| format!("{}={}", config.name, config.value.as_deref().unwrap_or("null")))
        .collect();
    let id = topic.id.as_ref().map(|id| format!("\tTopicId: {id}")).unwrap_or_default();
    let summary = format!(
        "Topic: {name}{id}\tPartitionCount: {}\tReplicationFactor: {replication_factor}\tConfigs: {}",
        partitions.len(),
        configs.join(",")
    );

    if only_overrides {
        return if configs.is_empty() { Vec::new() } else { vec![summary] };
    }

    let mut lines = Vec::new();
    if filters.is_empty() {
        lines.push(summary);
    }
    let min_isr = topic.configs.iter().flatten().find(|config| config.name == "min.insync.replicas");
    let configured = min_isr.and_then(|config| config.value.as_ref()?.parse().ok()).unwrap_or(1);
    // Kafka's tool compares with the configured minimum, even if a partition has fewer replicas.
    let min_isr = MinIsr { configured, is_capped: false };
    for partition in partitions {
        if filters.is_empty() || partition.matches(filters, min_isr) {
            lines.push(partition_line(name, partition));
        }
    }
    lines
}

fn partition_line(topic: &str, partition: &DescribedPartition) -> String {
    let joined_if_known = |ids: &Option<Vec<i32>>| ids.as_deref().map_or_else(|| "N/A".to_owned(), joined);
    let moving = partition.reassignment.as_ref().map_or_else(String::new, |moving| {
        format!(
            "\tAdding Replicas: {}\tRemoving Replicas: {}",
            comma_separated(&moving.adding),
            comma_separated(&moving.removing)
        )
    });
    format!(
        "\tTopic: {topic}\tPartition: {}\tLeader: {}\tReplicas: {}\tIsr: {}{moving}\tElr: {}\tLastKnownElr: {}",
        partition.partition,
        partition.leader.map_or_else(|| "none".to_owned(), |id| id.to_string()),
        joined(&partition.replicas),
        joined(&partition.isr),
        joined_if_known(&partition.eligible_leader_replicas),
        joined_if_known(&partition.last_known_eligible),
    )
}

async fn alter(call: &mut Call) -> Result<(), ScriptError> {
    if call.options.has("config") {
        return Err(CliError::usage("--config cannot be used with --alter")
            .hint("to alter the configs of a topic, use kafka-configs --alter --topic TOPIC --add-config KEY=VALUE")
            .into());
    }

    let pattern = call.options.required("topic")?;
    let count = call.options.number("partitions")?;
    let count = count.ok_or_else(|| call.options.missing("--partitions"))?.to_string();
    let names = existing(call, Some(pattern)).await?;
    // Each topic would be reviewed alone, so that a refusal could leave half of the change.
    if names.len() > 1 && !call.is_link {
        let error = call.options.unsupported("--alter for several topics");
        return Err(error.hint("alter one topic at a time").into());
    }
    for name in names {
        call.change(&["topic", "add-partitions", "--", &name, &count]).await?;
    }
    Ok(())
}

async fn delete(call: &mut Call) -> Result<(), ScriptError> {
    let pattern = call.options.required("topic")?;
    let names = existing(call, Some(pattern)).await?;
    if names.is_empty() {
        return Ok(());
    }
    call.change(&[&["topic", "delete", "--"], &words(&names)[..]].concat()).await
}

/// Creates a missing topic if the brokers are known to do that for Kafka's clients. Otherwise, the command that uses the
/// topic says what is wrong with it.
pub(super) async fn create_if_missing(call: &mut Call, topic: &str) -> Result<(), ScriptError> {
    let client = call.context.client().await?;
    let described = client.describe_topics(&[topic]).await?;
    let is_missing =
        described.into_iter().any(|(_, found)| found.is_err_and(|error| error.unknown_resource().is_some()));
    let Some(broker) = client.view().brokers().next().map(|broker| broker.id).filter(|_| is_missing) else {
        return Ok(());
    };
    let configs = match client.describe_configs(&ConfigTarget::Broker(broker)).await {
        Err(error) if error.class() == ErrorClass::Denied => return Ok(()),
        configs => configs?,
    };
    let setting = configs.iter().find(|config| config.name == "auto.create.topics.enable");
    match setting.and_then(|config| config.value.as_deref()) {
        Some("true") => call.change(&["topic", "create", "--if-not-exists", "--", topic]).await,
        _ => Ok(()),
    }
}
