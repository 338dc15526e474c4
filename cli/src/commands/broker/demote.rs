//! `kr broker demote`: moves the leadership of all partitions off brokers, without copying data.

use kr_client::ErrorCode;
use kr_client::admin::Listing;
use kr_client::cluster_view::Topic;
use kr_ops::reassign::ids;
use kr_ops::reassign::order::demote;
use kr_ops::reassign::plan::{Exclusions, PlanError, promoted_brokers};
use kr_ops::report::hidden_failure;
use kr_ops::send::Target;
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;
use crate::inputs::selection::brokers::BrokerSet;
use crate::inputs::selection::exclusions::ExclusionArgs;
use crate::inputs::selection::patterns::PatternArgs;
use kr_ops::reassign::plan::Caveat;

declare!("broker demote", selects: Cluster, needs: []);

/// Arguments of `kr broker demote`.
#[derive(Debug, Args)]
pub struct DemoteArgs {
    /// Brokers that should lead nothing: 3, 1-3 or 0,2-4
    #[arg(value_name = "BROKER", required = true, add = Names::BROKERS, add = Dash::PipedNames)]
    brokers: Vec<BrokerSet>,
    #[command(flatten)]
    exclusions: ExclusionArgs,
    #[command(flatten)]
    patterns: PatternArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct DemotionRow {
    topic: String,
    partition: i32,
    /// Previous leader.
    leader_before: Option<i32>,
    /// New leader.
    leader: i32,
    /// Replicas in their new order.
    replicas: Vec<i32>,
}

impl Item for DemotionRow {
    const KIND: &'static str = "kr.broker.demote/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("LEADER BEFORE", |row| Cell::maybe(row.leader_before)),
        ("LEADER", |row| Cell::number(row.leader)),
        ("REPLICAS", |row| Cell::text(comma_separated(&row.replicas))),
        ("OUTCOME", |_| Cell::done("elected")),
    ];
    const IF_EMPTY: &str = "these brokers lead no partitions";
}

published!(DemotionRow, "broker demote");

/// Runs `kr broker demote`.
pub async fn run(args: &DemoteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let exclusions = args.exclusions.read(args.patterns, context).await?;
    let client = context.client_to_change().await?;
    let brokers = BrokerSet::ids(&args.brokers);
    let topics = client.list_topics().await?;
    check_selection(&client, &topics, &brokers, &exclusions)
        .map_err(|error| CliError::failed(error.to_string()).hint(error.hint()))?;

    let Report { items: planned, mut failures, .. } =
        demote(&topics, &client.reassignments_of(&topics).await, &brokers, &exclusions);
    failures.extend(client.hidden(Listing::Topics).await.as_ref().map(hidden_failure));

    let reorders = planned.iter().map(|(reorder, _)| reorder);
    let caveats = promoted_brokers(replica_lists(&topics), reorders, &exclusions.brokers);

    let intent = Intent {
        changes: Change::reorder_and_elect(&planned),
        action: Some(format!("move the leadership off broker {}", comma_separated(&brokers))),
        targets: Some(planned.iter().map(|(reorder, _)| reorder.partition.to_string()).collect()),
        findings: caveats.iter().map(Caveat::finding).collect(),
        ..Intent::default()
    };
    let reviewed = ChangeRun::review(context, intent, args.change).await?;

    let mut report = Report { failures, ..Report::default() };
    reviewed
        .send(context, &mut report, |report, sent| {
            let already_elected = sent.accept(ErrorCode::ELECTION_NOT_NEEDED);
            let is_made = |target| sent.is_made(&target) || already_elected.contains(&target);
            // The election is the last step.
            let is_election_sent = sent.steps == reviewed.intent().changes.len();
            let made = planned.iter().filter(|(reorder, _)| {
                is_election_sent && is_made(Target::Partition(reorder.partition.clone()))
            });
            report.items.extend(made.map(|(reorder, leader_before)| DemotionRow {
                topic: reorder.partition.topic.to_string(),
                partition: reorder.partition.partition.0,
                leader_before: leader_before.map(|id| id.0),
                leader: reorder.to[0].0,
                replicas: ids(&reorder.to),
            }));
        })
        .await?;
    context.show(&report)
}

/// Fails if a named broker or an excluded topic does not exist.
fn check_selection(
    client: &Client,
    topics: &[Topic],
    brokers: &[NodeId],
    exclusions: &Exclusions,
) -> Result<(), PlanError> {
    let is_listed = |id| client.view().brokers().any(|broker| broker.id == id);
    // A broker that is down is not listed, but still has replicas.
    let is_broker = |id| is_listed(id) || replica_lists(topics).any(|list| list.contains(&id));
    if let Some(unknown) = brokers.iter().find(|id| !is_broker(**id)) {
        return Err(PlanError::UnknownBroker(*unknown));
    }
    exclusions.check(is_broker, &topics.iter().map(|topic| topic.name.as_str()))
}

fn replica_lists(topics: &[Topic]) -> impl Iterator<Item = &[NodeId]> {
    topics.iter().flat_map(|topic| &topic.partitions).map(|partition| &partition.replicas[..])
}
