//! `kr topic describe`: describes topics in sections. Tables have a single header for all topics, so that scripts can
//! process any number of topics in the same way.

mod tables;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::{
    Acl, AclFilter, AclIndex, ConfigDetail, ConfigEntry, ConfigSource, ConfigTarget, EligibleReplicas,
    Reassignments, ResourceType, TopicPartition,
};
use kr_client::cluster_view::{Partition, Topic};
use kr_maps::CollectMap;
use kr_ops::topic::measure::{self, Ends};

use super::config::ConfigRow;
use super::groups::{self, TopicGroupRow};
use crate::commands::prelude::*;
use crate::context::warnings::warn_without_controller;
use crate::inputs::selection::topics::TopicSelection;
use crate::output::rows::acl::AclRow;
use crate::output::rows::partition::{PartitionRow, partitions_table};
use crate::output::rows::producer::{self, ProducerRow};
use crate::output::{Fetched, ViewOptions};

declare!("topic describe", selects: Cluster, needs: [Quorum, Brokers], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr topic describe orders
  kr topic describe orders payments --section summary,groups
  kr topic describe orders --section configs --all-configs -o wide
  kr topic list -o name | kr topic describe - -o json";

/// Arguments of `kr topic describe`.
#[derive(Clone, Debug, Default, Args)]
#[command(after_help = EXAMPLES)]
pub struct DescribeArgs {
    #[command(flatten)]
    topics: TopicSelection,
    /// Describe the topic with this id; may be repeated
    #[arg(long = "id", value_name = "ID", conflicts_with_all = ["regex", "prefix"], add = Names::FreeText)]
    ids: Vec<String>,
    /// Parts to show, separated by commas [default: summary,configs,partitions]
    #[arg(long = "section", value_name = "SECTIONS", value_enum, value_delimiter = ',')]
    sections: Vec<Section>,
    /// Include defaults and inherited configs
    #[arg(long)]
    all_configs: bool,
    /// Further sections, whose fields the output options name.
    #[arg(skip)]
    named_sections: Vec<Section>,
}

/// Part of a description.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Section {
    /// Id and number of partitions and replicas
    Summary,
    /// Leaders, replicas and offsets
    Partitions,
    /// Config overrides
    Configs,
    /// Groups that read the topic, with their lag
    Groups,
    /// Active producers
    Producers,
    /// ACLs for the topic
    Acls,
}

impl DescribeArgs {
    /// Returns the arguments for the default description of these topics.
    pub fn of(topics: TopicSelection) -> Self {
        Self { topics, ..Self::default() }
    }

    /// Adds the sections whose fields the output options name.
    fn with_named_sections(&self, view: &ViewOptions) -> Self {
        let of_fields =
            [("groups", Section::Groups), ("producers", Section::Producers), ("acls", Section::Acls)];
        let named = of_fields.into_iter().filter(|(field, _)| view.asks_for(&[field]));
        Self { named_sections: named.map(|(_, section)| section).collect(), ..self.clone() }
    }

    fn wants(&self, section: Section) -> bool {
        match self.sections.as_slice() {
            _ if self.named_sections.contains(&section) => true,
            [] => matches!(section, Section::Summary | Section::Configs | Section::Partitions),
            sections => sections.contains(&section) || section == Section::Configs && self.all_configs,
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct Description {
    name: String,
    id: Option<String>,
    internal: bool,
    /// Lowest replica count among the partitions, after the reassignments in progress.
    replication_factor: usize,
    partitions: Vec<PartitionRow>,
    /// Absent without that section; null if they could not be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    configs: Fetched<Vec<ConfigRow>>,
    /// Absent without that section.
    #[serde(skip_serializing_if = "Option::is_none")]
    groups: Option<Vec<TopicGroupRow>>,
    /// Absent without that section.
    #[serde(skip_serializing_if = "Option::is_none")]
    producers: Option<Vec<ProducerRow>>,
    /// Literal, prefixed and wildcard ACLs that apply to the topic. Absent without that section, or if they could not be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    acls: Option<Vec<AclRow>>,
    /// Highest replica count among the partitions; null if all have the same.
    highest_replication_factor: Option<usize>,
    #[serde(skip)]
    shows: ShownSections,
}

/// Sections of the text output. JSON always contains summary and partitions.
#[derive(Clone, Copy, Debug, Default)]
struct ShownSections {
    summary: bool,
    partitions: bool,
}

impl Description {
    /// Returns the configs that were read.
    fn configs(&self) -> impl Iterator<Item = &ConfigRow> {
        self.configs.iter().flatten().flatten()
    }
}

impl Item for Description {
    const KIND: &'static str = "kr.topic.describe/v1";

    fn write(items: &[Self], page: &mut Page) {
        let shows = items.first().map(|item| item.shows).unwrap_or_default();
        if shows.summary {
            page.table(&tables::summary(items));
        }
        if items.iter().any(|item| item.configs().next().is_some()) {
            page.gap();
            page.table(&tables::configs(items));
        }
        if shows.partitions {
            page.gap();
            let rows =
                items.iter().flat_map(|item| item.partitions.iter().map(|row| (item.name.as_str(), row)));
            page.table(&partitions_table(rows));
        }
        if items.iter().any(|item| item.groups.is_some()) {
            page.gap();
            let rows = items.iter().flat_map(|item| item.groups.iter().flatten());
            page.table_or(&groups::table(rows), "no group has committed offsets on it");
        }
        if items.iter().any(|item| item.producers.is_some()) {
            page.gap();
            let rows = items.iter().flat_map(|item| item.producers.iter().flatten());
            page.table_or(&producer::table(rows), "no idempotent or transactional producers");
        }
        if items.iter().any(|item| item.acls.is_some()) {
            page.gap();
            page.table_or(&tables::acls(items), "no ACL applies");
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(Description, "topic describe", "topic get");

/// Runs `kr topic describe`.
pub async fn run(args: &DescribeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let args = &args.with_named_sections(&context.view);
    let mut report = Report::default();
    let found = args.topics.find_with_ids(&args.ids, context, true).await?;
    let found = successes(found, &mut report.failures);
    let topics: Vec<Topic> = found.into_iter().map(|(_, topic)| topic).collect();
    let client = context.client().await?;
    let facts = Facts::look_up(&client, &topics, args, &mut report.failures).await?;
    report.items = describe(&topics, facts, args, &mut report.failures);
    if args.wants(Section::Partitions) {
        warn_without_controller(&client, context).await;
    }
    context.show(&report)
}

/// Data that was requested for all topics at once.
struct Facts {
    ends: Ends,
    reassignments: Reassignments,
    eligible: Option<BTreeMap<TopicPartition, EligibleReplicas>>,
    configs: Option<BTreeMap<String, Result<Vec<ConfigEntry>, kr_client::Error>>>,
    groups: Option<Vec<TopicGroupRow>>,
    producers: Option<BTreeMap<String, Vec<ProducerRow>>>,
    acls: Option<Vec<Acl>>,
}

impl Facts {
    /// Requests the data for the selected sections. Groups, producers and ACLs that cannot be read are added to `failures`.
    async fn look_up(
        client: &Client,
        topics: &[Topic],
        args: &DescribeArgs,
        failures: &mut Vec<Failure>,
    ) -> Result<Self, CliError> {
        let partitions = measure::all_partitions(topics);
        let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
        let (reassignments, ends, eligible) = tokio::join!(
            client.reassignments_of(topics),
            Ends::of(client, &partitions),
            client.eligible_replicas(&names)
        );
        // If a broker does not return this data, the columns are unknown instead of a failure.
        let mut facts = Self {
            ends,
            reassignments,
            eligible: eligible.ok().flatten(),
            configs: None,
            groups: None,
            producers: None,
            acls: None,
        };

        if args.wants(Section::Configs) {
            let targets: Vec<_> = topics.iter().map(|t| ConfigTarget::Topic(t.name.clone())).collect();
            let detail = ConfigDetail { synonyms: true, ..ConfigDetail::default() };
            let by_topic_name = |(target, configs)| match target {
                ConfigTarget::Topic(name) => Some((name, configs)),
                _ => None,
            };
            let described = client.describe_all_configs(&targets, detail).await?;
            facts.configs = Some(described.into_iter().filter_map(by_topic_name).collect_map());
        }

        if args.wants(Section::Groups) {
            facts.groups = Some(groups::rows(client, &names, failures).await?);
        }

        if args.wants(Section::Producers) {
            let mut by_topic: BTreeMap<String, Vec<ProducerRow>> =
                topics.iter().map(|topic| (topic.name.clone(), Vec::new())).collect_map();
            let partitions: BTreeSet<_> = partitions.into_iter().collect();
            for row in producer::rows(client, &partitions, None, failures).await {
                by_topic.entry(row.topic.clone()).or_default().push(row);
            }
            facts.producers = Some(by_topic);
        }

        if args.wants(Section::Acls) {
            match client.list_acls(&AclFilter::default()).await {
                Ok(acls) => facts.acls = Some(acls),
                Err(error) => failures.push(Failure::of("acls", &error)),
            }
        }
        Ok(facts)
    }
}

/// Splits the facts into one description per topic. Configs that could not be read are added to `failures`.
fn describe(
    topics: &[Topic],
    mut facts: Facts,
    args: &DescribeArgs,
    failures: &mut Vec<Failure>,
) -> Vec<Description> {
    let knows_subnets = true;
    let acls = facts.acls.as_deref().map(|acls| AclIndex::new(acls, knows_subnets));
    let mut groups: BTreeMap<String, Vec<TopicGroupRow>> = BTreeMap::new();
    let has_groups = facts.groups.is_some();
    for row in facts.groups.take().unwrap_or_default() {
        groups.entry(row.topic.clone()).or_default().push(row);
    }

    let has_default_sections = args.sections.is_empty();
    let mut described = Vec::new();
    for topic in topics {
        let configs = match facts.configs.as_mut().and_then(|all| all.remove(&topic.name)) {
            Some(Ok(configs)) => Some(configs),
            // Producers and consumers are usually denied the configs, so a denial is a failure only if the user has
            // selected sections. The client has recorded the gap.
            Some(Err(error)) if has_default_sections && error.required_right().is_some() => None,
            Some(Err(error)) => {
                failures.push(Failure::of(topic.name.as_str(), &error));
                // Without its configs, nothing is left to show of the topic.
                if args.sections == [Section::Configs] {
                    continue;
                }
                None
            }
            None => None,
        };

        let is_wanted = |config: &ConfigEntry| args.all_configs || config.source == ConfigSource::Topic;
        let configs = configs.map(|all| all.into_iter().filter(is_wanted).map(ConfigRow::from).collect());
        let name: Arc<str> = topic.name.as_str().into();
        let partition_row = |partition: &Partition| {
            let topic_partition = TopicPartition::new(Arc::clone(&name), partition.id);
            PartitionRow::of(
                &topic_partition,
                partition,
                &facts.ends,
                facts.eligible.as_ref(),
                &facts.reassignments,
            )
        };

        let factor = facts.reassignments.replication_factor(topic);
        described.push(Description {
            name: topic.name.clone(),
            id: topic.id.map(|id| id.to_string()),
            internal: topic.is_internal,
            replication_factor: factor.lowest,
            highest_replication_factor: factor.is_mixed().then_some(factor.highest),
            partitions: topic.partitions.iter().map(partition_row).collect(),
            configs: args.wants(Section::Configs).then_some(configs),
            groups: has_groups.then(|| groups.remove(&topic.name).unwrap_or_default()),
            producers: facts.producers.as_mut().and_then(|all| all.remove(&topic.name)),
            acls: acls.as_ref().map(|acls| {
                acls.about(ResourceType::Topic, &topic.name).into_iter().map(AclRow::of).collect()
            }),
            shows: ShownSections {
                summary: args.wants(Section::Summary),
                partitions: args.wants(Section::Partitions),
            },
        });
    }
    described
}
