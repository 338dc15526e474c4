//! `kr group list`: lists the groups of all types and coordinators.
//!
//! Brokers before 2.6 do not include the states in the list. A filter by state then requires a description of each
//! group. Topics and lag are requested only if a filter needs them.

use kr_client::admin::Bounds;
use kr_client::admin::GroupListing;
use kr_maps::CollectMap;
use kr_ops::topic::lookup::missing_topics;
use kr_wire::ids::NodeId;

use super::select::{Pattern, leaderless, with_topic_patterns};
use crate::args::{candidates, one_of};
use crate::commands::prelude::*;
use crate::context::unmatched::Matching;
use crate::inputs::selection::patterns::PatternArgs;
use crate::output::rows::lag::LagFields;

declare!("group list", selects: Cluster, needs: [Brokers], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr group list
  kr group list --state empty --type classic
  kr group list --topic orders --lagging 1000
  kr group list 'billing-.*' --regex -o name";

/// Arguments of `kr group list`.
#[derive(Debug, Default, Args)]
#[command(after_help = EXAMPLES, mut_args = with_topic_patterns)]
pub struct ListArgs {
    /// Only show the group with this name
    #[arg(value_name = "PATTERN", add = Names::GROUPS, add = Dash::AsTyped)]
    pattern: Option<String>,
    /// Treat PATTERN as a regular expression that matches whole names
    #[arg(long, conflicts_with = "prefix")]
    regex: bool,
    /// Treat PATTERN as a name prefix
    #[arg(long)]
    prefix: bool,
    /// Only show groups in these states: Stable, Empty, ...
    #[arg(long, value_name = "STATE", value_delimiter = ',', value_parser = state)]
    #[arg(add = candidates(&STATES))]
    state: Vec<String>,
    /// Only show groups of these types: classic, consumer, share, streams
    #[arg(long = "type", alias = "group-type", value_name = "TYPE", value_delimiter = ',', value_parser = group_type)]
    #[arg(add = candidates(&TYPES))]
    types: Vec<String>,
    /// Only show groups with this protocol: consumer, connect, share, ...
    #[arg(long, value_name = "PROTOCOL", add = Names::Words(&["connect", "consumer", "share", "streams"]))]
    protocol: Option<String>,
    /// Only show groups that read these topics or have committed offsets in them; `-` reads them from standard input
    #[arg(short = 't', long = "topic", value_name = "TOPIC", add = Names::TOPICS, add = Dash::PipedNames)]
    topics: Vec<String>,
    /// Only show groups with at least this lag, or with unknown lag
    #[arg(long, value_name = "RECORDS", add = Names::FreeText)]
    lagging: Option<i64>,
}

/// States of groups of all types (Kafka: `GroupState`).
const STATES: [&str; 9] = [
    "Stable",
    "Empty",
    "PreparingRebalance",
    "CompletingRebalance",
    "Assigning",
    "Reconciling",
    "NotReady",
    "Dead",
    "Unknown",
];
/// Types of groups.
const TYPES: [&str; 4] = ["Classic", "Consumer", "Share", "Streams"];

/// Parses a state. Unknown states are rejected, because the empty result would be misleading.
pub(crate) fn state(text: &str) -> Result<String, String> {
    one_of(&STATES, text)
}

/// Parses a type of group.
fn group_type(text: &str) -> Result<String, String> {
    one_of(&TYPES, text)
}

/// Result of [`ListArgs::find`].
pub(crate) struct FoundGroups {
    pub(crate) groups: Vec<GroupListing>,
    pub(crate) failures: Vec<Failure>,
    /// True if the cluster certainly has no group with such a name.
    is_unmatched: bool,
}

impl ListArgs {
    /// Applies the filters that need only the list; groups with unknown state pass.
    fn may_match(&self, group: &GroupListing, pattern: &Pattern) -> bool {
        let is_in = |wanted: &[String], value: &str| {
            wanted.is_empty() || wanted.iter().any(|wanted| wanted.eq_ignore_ascii_case(value))
        };
        pattern.matches(&group.id)
            && group.state.as_ref().is_none_or(|state| is_in(&self.state, state))
            && is_in(&self.types, group.group_type.as_deref().unwrap_or_default())
            && self.protocol.as_ref().is_none_or(|wanted| wanted.eq_ignore_ascii_case(&group.protocol_type))
    }

    /// Returns the arguments that select the groups in these states and of these types. An empty list selects all.
    pub(crate) fn with_states_and_types(state: Vec<String>, types: Vec<String>) -> Self {
        Self { state, types, ..Self::default() }
    }

    /// Lists the groups that the pattern and the options for state, type and protocol select.
    pub(crate) async fn find(
        &self,
        client: &Client,
        pattern: &Pattern,
        needs_states: bool,
    ) -> Result<FoundGroups, CliError> {
        let (listed, leaderless) = tokio::join!(pattern.list_candidates(client), leaderless(client));
        let (mut groups, failed) = listed?;
        let is_complete = failed.is_empty() && leaderless.is_none();
        let is_unmatched = is_complete && !groups.iter().any(|group| pattern.matches(&group.id));

        groups.retain(|group| self.may_match(group, pattern));
        let mut failures: Vec<Failure> =
            failed.iter().map(|(node, error)| Failure::of(format!("broker {node}"), error)).collect();
        if needs_states || !self.state.is_empty() {
            learn_states(client, &mut groups, &mut failures).await;
            groups.retain(|group| {
                (group.state.is_some() || self.state.is_empty()) && self.may_match(group, pattern)
            });
        }
        failures.extend(leaderless);
        Ok(FoundGroups { groups, failures, is_unmatched })
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct GroupRow {
    group: String,
    /// Classic, Consumer, Share or Streams; null on clusters older than 3.8.
    #[serde(rename = "type")]
    group_type: Option<String>,
    /// Null on clusters older than 2.6, unless the list is filtered by state.
    state: Option<String>,
    /// Empty for groups that have offsets and never had members.
    protocol_type: String,
    coordinator: i32,
    /// Lag in the requested topics or in all topics; absent unless the line asks for it.
    #[serde(flatten)]
    total: Option<LagFields>,
}

impl GroupRow {
    fn of(group: GroupListing) -> Self {
        let GroupListing { id, protocol_type, state, group_type, coordinator } = group;
        Self { group: id, group_type, state, protocol_type, coordinator: coordinator.0, total: None }
    }

    fn listing(&self) -> GroupListing {
        GroupListing {
            id: self.group.clone(),
            protocol_type: self.protocol_type.clone(),
            state: self.state.clone(),
            group_type: self.group_type.clone(),
            coordinator: NodeId(self.coordinator),
        }
    }
}

impl Item for GroupRow {
    const KIND: &'static str = "kr.group.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("GROUP", |row| Cell::text(&row.group)),
        ("TYPE", |row| Cell::text_or_dash(row.group_type.as_deref().filter(|text| !text.is_empty()))),
        ("STATE", |row| Cell::text_or_dash(row.state.as_deref().filter(|text| !text.is_empty()))),
        ("PROTOCOL|PROTOCOL TYPE", |row| {
            Cell::text_or_dash(Some(&row.protocol_type).filter(|text| !text.is_empty()))
        }),
        ("COORDINATOR", |row| Cell::number(row.coordinator)),
    ];

    fn write(items: &[Self], page: &mut Page) {
        let mut table = Table::of_items(items, Self::COLUMNS);
        if items.iter().flat_map(|row| &row.total).any(|total| total.lag_at_least.is_some()) {
            let cell = |row: &Self| row.total.clone().unwrap_or_default().cell();
            table.add_column("LAG", items.iter().map(cell).collect());
        }
        page.table_or(&table, "no groups");
    }
}

published!(GroupRow, "group list", "group get");

/// Runs `kr group list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (pattern, topic_patterns) = match &args.pattern {
        Some(text) => (Pattern::of(vec![text.clone()], args.regex, args.prefix)?, PatternArgs::default()),
        None if args.topics.is_empty() && (args.regex || args.prefix) => {
            return Err(CliError::usage("--prefix and --regex need a group or --topic"));
        }
        None => (Pattern::All, PatternArgs { regex: args.regex, prefix: args.prefix }),
    };
    let topics = topic_patterns.names(&args.topics, context).await?;
    let client = context.client().await?;
    let FoundGroups { groups, mut failures, is_unmatched } =
        args.find(&client, &pattern, context.view.asks_for(&["state"])).await?;
    let mut rows: Vec<GroupRow> = groups.into_iter().map(GroupRow::of).collect();
    let asks_for_lag = context.view.asks_for(&["lag", "lag_at_least", "lag_unknown_in"]);
    if !topics.is_empty() || args.lagging.is_some() || asks_for_lag {
        rows = learn_lag(&client, rows, &topics, &mut failures).await?;
        rows.retain(|row| {
            args.lagging.is_none_or(|least| row.total.as_ref().is_some_and(|total| total.may_reach(least)))
        });
    }
    let exit = context.show_list(Report { items: rows, failures, applied: None })?;
    if is_unmatched && let Some(name) = &args.pattern {
        context.note_unmatched("group", name, Matching::from_options(args.regex, args.prefix));
    }
    Ok(exit)
}

/// Describes the groups whose state is not in the list.
async fn learn_states(client: &Client, groups: &mut [GroupListing], failures: &mut Vec<Failure>) {
    let unknown: Vec<String> =
        groups.iter().filter(|group| group.state.is_none()).map(|group| group.id.clone()).collect();
    if unknown.is_empty() {
        return;
    }
    let mut described = client.describe_groups(&unknown).await;
    for group in groups.iter_mut().filter(|group| group.state.is_none()) {
        match described.remove(&group.id) {
            Some(Ok(description)) => group.state = Some(description.state),
            Some(Err(error)) => failures.push(Failure::of(&group.id, &error)),
            None => {}
        }
    }
}

/// Adds the lag of the groups, and removes those that do not read the requested topics.
async fn learn_lag(
    client: &Client,
    mut rows: Vec<GroupRow>,
    topics: &[String],
    failures: &mut Vec<Failure>,
) -> Result<Vec<GroupRow>, CliError> {
    let listed: Vec<GroupListing> = rows.iter().map(GroupRow::listing).collect();
    let subscriptions = client.subscriptions(&listed).await;
    let topics: Vec<&str> = topics.iter().map(String::as_str).collect();
    let only = (!topics.is_empty()).then_some(topics.as_slice());
    let consumed = client.consumed_partitions(&subscriptions, only).await?;
    let consumed = successes(consumed, failures).into_iter().collect_map();
    let positions = client.positions(consumed, Bounds::OfLag).await;
    let matched: Vec<_> = positions.values().flatten().map(|(partition, _)| partition).collect();
    failures.extend(missing_topics(client, &topics, matched).await?);

    rows.retain_mut(|row| {
        let positions = positions.get(&row.group);
        row.total = Some(positions.map_or_else(LagFields::default, |positions| positions.iter().collect()));
        topics.is_empty() || positions.is_some_and(|positions| !positions.is_empty())
    });
    Ok(rows)
}
