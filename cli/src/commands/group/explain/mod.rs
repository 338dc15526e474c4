//! `kr group explain`: explains whether a group is stuck, rebalancing, slow or dead. It observes the group two
//! or three times, with enough time in between for members to commit.

mod findings;
mod observation;
mod progress;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::Args;
use jiff::Timestamp;
use kr_client::admin::{ActiveProducer, ConsumedPartitions, Listing, Position, Subscription, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::positions::LagFields;
use super::select::GroupSelection;
use crate::commands::unconfirmed;
use crate::context::Context;
use crate::error::{CliError, Exit, with_causes};
use crate::output::{Failure, Item, Page, Report, successes};
use crate::schemas::published;
use crate::spans::parse_duration;

use findings::{Finding, Severity};
use observation::{GroupEvidence, GroupObservation, needs_third_observation};

const EXAMPLES: &str = "\
Examples:
  kr group explain billing
  kr group explain billing --between 30s -o json";

/// Highest lag that is checked for consisting only of transaction markers.
const MARKERS_MAX: i64 = 100;

/// Arguments of `kr group explain`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ExplainArgs {
    #[command(flatten)]
    pick: GroupSelection,
    /// Time between two measurements; should exceed the members' auto.commit.interval.ms
    #[arg(long, value_name = "DURATION", default_value = "6s", value_parser = parse_duration)]
    between: Duration,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Explanation {
    group: String,
    #[serde(rename = "type")]
    group_type: &'static str,
    state: String,
    coordinator: Option<i32>,
    members: usize,
    #[serde(flatten)]
    total: LagFields,
    /// dead, rebalancing, blocked, stuck, slow, empty, caught up, working; unknown if no problem was found, but
    /// some partitions may be hidden or could not be read
    verdict: &'static str,
    /// Findings, problems first.
    findings: Vec<Finding>,
    /// Milliseconds between the first and the last observation; 0 if one was enough.
    looked_for_ms: i64,
}

impl Item for Explanation {
    const KIND: &'static str = "kr.group.explain/v1";

    fn write(items: &[Self], page: &mut Page) {
        for group in items {
            page.heading(&format!("Group {}: {}", group.group, group.verdict));
            page.fields([
                ("Type", group.group_type.to_owned()),
                ("State", group.state.clone()),
                ("Coordinator", group.coordinator.map_or("-".to_owned(), |id| id.to_string())),
                ("Members", group.members.to_string()),
                ("Lag", group.total.text()),
            ]);
            for finding in &group.findings {
                page.gap();
                let severity = match finding.severity {
                    Severity::Problem => "PROBLEM",
                    Severity::Note => "note",
                };
                page.line(&format!("{severity}  {}: {}", finding.id, finding.what));
                for evidence in &finding.evidence {
                    page.line(&format!("  {evidence}"));
                }
                if let Some(advice) = finding.advice {
                    page.line(&format!("  -> {advice}"));
                }
            }
            if group.findings.is_empty() {
                page.gap();
                page.line("no problems found");
            }
        }
    }

    fn name(&self) -> String {
        self.group.clone()
    }
}

published!(Explanation, "group explain");

/// Runs `kr group explain`.
pub async fn run(args: &ExplainArgs, context: &mut Context) -> Result<Exit, CliError> {
    let names = args.pick.read(context).await?;
    let client = context.client().await?;
    let mut report = Report::default();
    let mut cases = watch(&client, &names, args.between, &mut report.failures).await?;
    let hidden = client.hidden(Listing::CommittedOffsets).await.map(|hidden| hidden.to_string());
    let topics = describe_topics(&client, cases.values()).await?;
    for mut case in names.iter().filter_map(|name| cases.remove(name)) {
        add_topics(&mut case, &topics);
        add_transactions(&mut case, &client).await;
        report.items.push(explanation(GroupEvidence { hidden: hidden.clone(), ..case }));
    }
    let has_problem =
        report.items.iter().flat_map(|item| &item.findings).any(|f| f.severity == Severity::Problem);
    let exit = context.show(&report)?;
    Ok(if exit == Exit::DONE && has_problem { Exit::CONDITION } else { exit })
}

fn explanation(case: GroupEvidence) -> Explanation {
    let findings = findings::findings(&case);
    let verdict = findings::verdict(&case, &findings);
    let looked_for_ms = case.second.at_ms - case.oldest().at_ms;
    let second = case.second;
    Explanation {
        total: second.positions.iter().collect(),
        group: second.group.id,
        group_type: second.group.group_type.name(),
        state: second.group.state,
        coordinator: second.group.coordinator.map(|id| id.0),
        members: second.group.members.len(),
        verdict,
        findings,
        looked_for_ms,
    }
}

/// Observes each group as often as it needs, at most three times.
async fn watch(
    client: &Client,
    names: &[String],
    between: Duration,
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<String, GroupEvidence>, Error> {
    let silent = unconfirmed::find_unconfirmed_state(client).await.brokers;
    let first = observe(client, names, &silent, failures).await?.into_iter();
    let mut cases: BTreeMap<String, GroupEvidence> =
        first.map(|(name, seen)| (name, GroupEvidence::of(seen.clone(), seen))).collect();
    for is_third in [false, true] {
        let is_wanted = |case: &GroupEvidence| match is_third {
            true => needs_third_observation(&case.first, &case.second),
            false => case.second.may_change(),
        };
        let again: Vec<String> =
            cases.iter().filter(|(_, case)| is_wanted(case)).map(|(name, _)| name.clone()).collect();
        if again.is_empty() {
            break;
        }
        client.options().deadline.extend(between);
        tokio::time::sleep(between).await;
        let mut newest = observe(client, &again, &silent, failures).await?;
        for name in again {
            let (Some(case), Some(seen)) = (cases.remove(&name), newest.remove(&name)) else { continue };
            let earlier = is_third.then_some(case.first);
            cases.insert(name, GroupEvidence { earlier, ..GroupEvidence::of(case.second, seen) });
        }
    }
    Ok(cases)
}

/// Observes groups with one round of requests for all. Leaders that are `silent` are not asked for their offsets.
async fn observe(
    client: &Client,
    names: &[String],
    silent: &BTreeSet<NodeId>,
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<String, GroupObservation>, Error> {
    let groups = successes(client.describe_groups(names).await, failures);
    let subscriptions =
        groups.iter().map(|(name, group)| (name.clone(), Subscription::from(group))).collect();
    let consumed = successes(client.consumed_partitions(&subscriptions, None).await?, failures);
    let has_silent_leader = |topic_partition: &TopicPartition| {
        let leader = client.view().leader(&topic_partition.topic, topic_partition.partition);
        leader.is_some_and(|(leader, _)| silent.contains(&leader))
    };
    let mut asked: BTreeMap<String, ConsumedPartitions> = BTreeMap::new();
    let mut skipped: BTreeMap<String, ConsumedPartitions> = BTreeMap::new();
    for (name, partitions) in consumed {
        let (unreachable, reachable): (ConsumedPartitions, ConsumedPartitions) =
            partitions.into_iter().partition(|(topic_partition, _)| has_silent_leader(topic_partition));
        asked.insert(name.clone(), reachable);
        skipped.insert(name, unreachable);
    }
    let mut positions = client.positions(asked, true).await;
    let at_ms = Timestamp::now().as_millisecond();
    let observed = groups.into_iter().filter_map(|(name, group)| {
        let mut positions = positions.remove(&name)?;
        for (topic_partition, committed) in skipped.remove(&name)? {
            positions.insert(topic_partition, Position { committed, ..Position::default() });
        }
        Some((name, GroupObservation { at_ms, group, positions }))
    });
    Ok(observed.collect())
}

/// Topics by name, or the reason why they cannot be described.
type Topics = BTreeMap<String, Result<Topic, Error>>;

fn subscribed_topics(case: &GroupEvidence) -> impl Iterator<Item = &str> {
    case.second.group.members.iter().flat_map(|member| member.topics.iter().flatten()).map(String::as_str)
}

fn partitions_without_end(case: &GroupEvidence) -> impl Iterator<Item = &TopicPartition> {
    case.second
        .positions
        .iter()
        .filter(|(_, position)| position.log.end.is_none())
        .map(|(partition, _)| partition)
}

/// Describes the subscribed topics, and those with a partition whose end is unknown.
async fn describe_topics(
    client: &Client,
    cases: impl Iterator<Item = &GroupEvidence>,
) -> Result<Topics, Error> {
    let mut names: BTreeSet<&str> = BTreeSet::new();
    for case in cases {
        names.extend(
            subscribed_topics(case).chain(partitions_without_end(case).map(|partition| &*partition.topic)),
        );
    }
    if names.is_empty() {
        return Ok(Topics::new());
    }
    Ok(client.describe_topics(&names.into_iter().collect::<Vec<_>>()).await?.into_iter().collect())
}

/// Adds all partitions of the subscribed topics, and the partitions that only this client cannot read.
fn add_topics(case: &mut GroupEvidence, topics: &Topics) {
    let partitions = |name: &str| {
        let topic = topics.get(name)?.as_ref().ok()?;
        let topic_partitions =
            topic.partitions.iter().map(|partition| TopicPartition::new(name, partition.id));
        Some((name.to_owned(), topic_partitions.collect()))
    };
    let names: BTreeSet<&str> = subscribed_topics(case).collect();
    case.subscribed = names.into_iter().filter_map(partitions).collect();
    let reason = |topic_partition: &TopicPartition| match topics.get(&*topic_partition.topic)? {
        Ok(topic) => Some(format!(
            "its leader, broker {}, does not answer",
            topic.partition(topic_partition.partition)?.leader?
        )),
        Err(error) => error.unknown_resource().is_none().then(|| with_causes(error)),
    };
    case.unreadable = partitions_without_end(case)
        .filter_map(|topic_partition| Some((topic_partition.clone(), reason(topic_partition)?)))
        .collect();
}

/// Adds the producers with open transactions, and the partitions in which only the ends of transactions are unread.
async fn add_transactions(case: &mut GroupEvidence, client: &Client) {
    let (mut held, mut resting) = (BTreeSet::new(), BTreeMap::new());
    for (partition, position) in &case.second.positions {
        let log = position.log;
        if log.stable_end.zip(log.end).is_some_and(|(stable, end)| stable < end) {
            held.insert(partition.clone());
        } else if position.lag().is_some_and(|lag| (1..=MARKERS_MAX).contains(&lag))
            && !case.has_moved(partition)
        {
            resting.extend(position.offset().map(|offset| (partition.clone(), offset)));
        }
    }
    for (partition, producers) in client.describe_producers(&held, None).await {
        let mut producers: Vec<ActiveProducer> = producers.unwrap_or_default();
        producers.retain(|producer| producer.transaction_start.is_some());
        case.open.insert(partition, producers);
    }
    for (partition, next) in client.record_times(&resting, IsolationLevel::ReadCommitted).await {
        let end = case.first.log(&partition).end;
        if next.is_ok_and(|next| next.is_none_or(|record| Some(record.offset) >= end)) {
            case.only_markers.insert(partition);
        }
    }
}
