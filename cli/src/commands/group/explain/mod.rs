//! `kr group explain`: explains whether a group is stuck, rebalancing, slow or dead. It observes the group two
//! or three times, with enough time in between for members to commit.

mod findings;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::Args;
use jiff::Timestamp;
use kr_client::admin::{ActiveProducer, GroupDescription, TopicPartition};
use kr_client::{Client, Error};
use schemars::JsonSchema;
use serde::Serialize;

use super::positions::LagFields;
use super::select::GroupSelection;
use crate::context::Context;
use crate::error::{CliError, Exit};
use crate::output::{Failure, Item, Page, Report};
use crate::schemas::published;
use crate::spans::parse_duration;

use findings::{Finding, GroupEvidence, GroupObservation, Severity, needs_third_observation};

const EXAMPLES: &str = "\
Examples:
  kr group explain billing
  kr group explain billing --between 30s -o json";

/// Arguments of `kr group explain`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ExplainArgs {
    #[command(flatten)]
    pick: GroupSelection,
    /// Time between the two measurements; should exceed the members' auto.commit.interval.ms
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
    /// dead, rebalancing, blocked, stuck, slow, empty, caught up, working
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
    let mut observations: Vec<GroupObservation> = Vec::new();
    for name in names {
        match observe(&client, &name).await {
            Ok(observation) => observations.push(observation),
            Err(error) => report.failures.push(Failure::of(name, &error)),
        }
    }
    // In groups without members, nothing changes.
    if observations.iter().any(|observation| !observation.group.members.is_empty()) {
        tokio::time::sleep(args.between).await;
    }
    let mut pairs: Vec<(GroupObservation, GroupObservation)> = Vec::new();
    for first in observations {
        let second = match first.group.members.is_empty() {
            true => Ok(first.clone()),
            false => observe(&client, &first.group.id).await,
        };
        match second {
            Ok(second) => pairs.push((first, second)),
            Err(error) => report.failures.push(Failure::of(first.group.id, &error)),
        }
    }
    if pairs.iter().any(|(first, second)| needs_third_observation(first, second)) {
        tokio::time::sleep(args.between).await;
    }
    for (first, second) in pairs {
        if !needs_third_observation(&first, &second) {
            report.items.push(explanation(complete(&client, None, first, second).await));
            continue;
        }
        match observe(&client, &second.group.id).await {
            Ok(third) => report.items.push(explanation(complete(&client, Some(first), second, third).await)),
            Err(error) => report.failures.push(Failure::of(second.group.id, &error)),
        }
    }
    let has_problem =
        report.items.iter().flat_map(|item| &item.findings).any(|f| f.severity == Severity::Problem);
    let exit = context.show(&report)?;
    Ok(if exit == Exit::DONE && has_problem { Exit::CONDITION } else { exit })
}

fn explanation(case: GroupEvidence) -> Explanation {
    let findings = findings::findings(&case);
    let verdict = findings::verdict(&case, &findings);
    let GroupEvidence { earlier, first, second, .. } = case;
    Explanation {
        total: second.positions.iter().collect(),
        group: second.group.id,
        group_type: second.group.group_type.name(),
        state: second.group.state,
        coordinator: second.group.coordinator.map(|id| id.0),
        members: second.group.members.len(),
        verdict,
        findings,
        looked_for_ms: second.at_ms - earlier.unwrap_or(first).at_ms,
    }
}

async fn observe(client: &Client, name: &str) -> Result<GroupObservation, Error> {
    let group: GroupDescription = client.describe_group(name).await?;
    let positions = client.positions_of(&group).await?;
    Ok(GroupObservation { at_ms: Timestamp::now().as_millisecond(), group, positions })
}

/// Adds all partitions of the subscribed topics, and the producers with open transactions.
async fn complete(
    client: &Client,
    earlier: Option<GroupObservation>,
    first: GroupObservation,
    second: GroupObservation,
) -> GroupEvidence {
    let topics: BTreeSet<&str> = second
        .group
        .members
        .iter()
        .flat_map(|member| member.topics.iter().flatten())
        .map(String::as_str)
        .collect();
    let names: Vec<&str> = topics.into_iter().collect();
    let mut subscribed = BTreeMap::new();
    // Topics that cannot be described do not affect the result.
    for (name, topic) in client.describe_topics(&names).await.unwrap_or_default() {
        if let Ok(topic) = topic {
            let place = |id| TopicPartition::new(name.as_str(), id);
            let places = topic.partitions.iter().map(|partition| place(partition.id)).collect();
            subscribed.insert(name, places);
        }
    }
    let held: BTreeSet<TopicPartition> = second
        .positions
        .iter()
        .map(|(place, position)| (place, position.log))
        .filter(|(_, log)| log.stable_end.zip(log.end).is_some_and(|(stable, end)| stable < end))
        .map(|(place, _)| place.clone())
        .collect();
    let mut open: BTreeMap<TopicPartition, Vec<ActiveProducer>> = BTreeMap::new();
    if !held.is_empty() {
        for (place, producers) in client.describe_producers(&held, None).await {
            let mut producers = producers.unwrap_or_default();
            producers.retain(|producer| producer.transaction_start.is_some());
            open.insert(place, producers);
        }
    }
    GroupEvidence { earlier, first, second, subscribed, open }
}
