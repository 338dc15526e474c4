//! `kr group explain`: explains whether a group is stuck, rebalancing, slow or dead. It observes the group two
//! or three times, with enough time in between for members to commit. The rules are in [`kr_client::health`].

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::Args;
use jiff::Timestamp;
use kr_client::admin::Listing;
use kr_client::health::{
    GroupEvidence, GroupFinding, GroupObservation, RecordLookup, needs_third_observation,
};
use kr_client::{Client, Error};
use kr_collections::CollectMap as _;
use kr_ops::cluster::unconfirmed;
use kr_ops::report::{Failure, Report, successes};
use kr_text::duration::parse_duration;
use kr_wire::ids::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::select::GroupSelection;
use crate::context::Context;
use crate::error::{CliError, Exit};
use crate::output::{Item, Page};
use crate::rows::lag::LagFields;
use crate::schemas::published;

const EXAMPLES: &str = "\
Examples:
  kr group explain billing
  kr group explain billing --between 30s -o json";

/// Limits for reading the first unread record of partitions in which a group makes no progress.
const STALLED_RECORDS: RecordLookup = RecordLookup { reads_all: false, rounds: 64, bytes: 64 * 1024 * 1024 };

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

/// Severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum Severity {
    /// The group is not consuming as it should.
    Problem,
    /// Worth knowing.
    Note,
}

/// Something found.
#[derive(Debug, Serialize, JsonSchema)]
struct Finding {
    /// Stable identifier of the finding.
    id: &'static str,
    severity: Severity,
    /// Title.
    what: String,
    /// Supporting values.
    evidence: Vec<String>,
    /// Suggested fix.
    advice: Option<&'static str>,
}

impl From<GroupFinding> for Finding {
    fn from(found: GroupFinding) -> Self {
        let severity = if found.is_problem { Severity::Problem } else { Severity::Note };
        Self {
            id: found.id,
            severity,
            what: found.what,
            evidence: found.evidence,
            advice: Some(found.advice),
        }
    }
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
    let mut cases: Vec<GroupEvidence> = names.iter().filter_map(|name| cases.remove(name)).collect();
    let mut newest: Vec<&mut GroupObservation> = cases.iter_mut().map(|case| &mut case.second).collect();
    client.read_next_records(&mut newest, STALLED_RECORDS).await;
    client.add_group_facts(&mut cases).await;
    for case in cases {
        report.items.push(explanation(GroupEvidence { hidden: hidden.clone(), ..case }));
    }
    let has_problem =
        report.items.iter().flat_map(|item| &item.findings).any(|f| f.severity == Severity::Problem);
    let exit = context.show(&report)?;
    Ok(if exit == Exit::DONE && has_problem { Exit::CONDITION } else { exit })
}

fn explanation(case: GroupEvidence) -> Explanation {
    let findings = case.findings();
    let verdict = case.verdict(&findings).name();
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
        findings: findings.into_iter().map(Finding::from).collect(),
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
    let first = observe(client, names, &silent, &BTreeMap::new(), failures).await?.into_iter();
    let mut cases: BTreeMap<String, GroupEvidence> =
        first.map(|(name, seen)| (name, GroupEvidence::of(seen.clone(), seen))).collect_map();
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
        let mut newest = observe(client, &again, &silent, &cases, failures).await?;
        for name in again {
            let (Some(case), Some(seen)) = (cases.remove(&name), newest.remove(&name)) else { continue };
            let earlier = is_third.then_some(case.first);
            cases.insert(name, GroupEvidence { earlier, ..GroupEvidence::of(case.second, seen) });
        }
    }
    Ok(cases)
}

/// Observes groups once, after the observations in `cases`. Leaders that are `silent` are not asked.
async fn observe(
    client: &Client,
    names: &[String],
    silent: &BTreeSet<NodeId>,
    cases: &BTreeMap<String, GroupEvidence>,
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<String, GroupObservation>, Error> {
    let groups = client.group_positions(names, silent).await?;
    let at_ms = Timestamp::now().as_millisecond();
    let observed = groups.into_iter().map(|(name, found)| {
        let previous = cases.get(&name).map(|case| &case.second);
        let seen = found
            .and_then(|(group, positions)| Ok(GroupObservation::new(at_ms, group, positions?, previous)));
        (name, seen)
    });
    Ok(successes(observed, failures).into_iter().collect_map())
}
