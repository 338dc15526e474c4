//! `kr group explain`: explains whether a group is stuck, rebalancing, slow or stopped. It observes the group
//! several times, with enough time in between for members to commit. The rules are in [`kr_health`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use kr_client::{Client, Error, ErrorClass, ErrorCode};
use kr_collect::GroupSurvey;
use kr_health::{
    Cause, Fact, Facts, FindingId, GroupEvidence, GroupFinding, GroupSummary, Subject, causes_of, diagnose,
};
use kr_maps::CollectMap;
use kr_ops::advice::advise;
use kr_ops::cluster::unconfirmed;
use kr_ops::facts::{Reading, Wanted};
use kr_ops::report::{Failure, Report};
use kr_text::duration::parse_duration;
use schemars::JsonSchema;
use serde::Serialize;

use super::select::GroupSelection;
use crate::context::Context;
use crate::context::alarm_exit::{AlarmExit, ExitCondition, FailOnAlarmArgs};
use crate::declaration::declare;
use crate::error::{CliError, Exit};
use crate::output::answer::Answer;
use crate::output::diagnosis::group_answer;
use crate::output::rows::lag::LagFields;
use crate::output::schemas::published;
use crate::output::{Item, Page};

declare!("group explain", selects: Cluster, needs: [Quorum, Records], covers: Visible);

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
    /// Time between two measurements; should exceed the members' auto.commit.interval.ms
    #[arg(long, value_name = "DURATION", default_value = "6s", value_parser = parse_duration)]
    between: Duration,
    #[command(flatten)]
    fail_on: FailOnAlarmArgs,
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
    /// The same for people.
    #[serde(skip)]
    answer: Answer,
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
    advice: Option<String>,
    /// Explanation in a few words; null without evidence for one.
    reason: Option<String>,
    /// True if the finding is an alarm. A problem within the group's limit is none.
    alarm: bool,
}

impl Finding {
    fn of_cause(cause: &Cause) -> Self {
        Self {
            id: cause.kind.name(),
            severity: Severity::Problem,
            what: cause.title.clone(),
            evidence: cause.evidence.clone(),
            advice: cause.next.first().cloned(),
            reason: None,
            alarm: cause.is_alarm(),
        }
    }

    fn from_group(found: GroupFinding, case: &GroupEvidence) -> Self {
        let is_expected = case.is_expected(&found);
        let severity = if found.is_problem && !is_expected { Severity::Problem } else { Severity::Note };
        Self {
            id: found.id.name(),
            severity,
            what: found.what,
            evidence: found.evidence,
            reason: found.reason,
            advice: Some(found.advice),
            alarm: found.is_alarm,
        }
    }
}

impl Item for Explanation {
    const KIND: &'static str = "kr.group.explain/v1";

    fn write(items: &[Self], page: &mut Page) {
        for group in items {
            page.gap();
            group.answer.write(page);
        }
    }

    fn name(&self) -> String {
        self.group.clone()
    }
}

published!(Explanation, "group explain");

/// Runs `kr group explain`: observes the groups, and prints their findings with the causes in the cluster. By default, exits with
/// [`Exit::CONDITION`] if a group has a problem and nothing failed.
pub async fn run(args: &ExplainArgs, context: &mut Context) -> Result<Exit, CliError> {
    let names = args.pick.read(context).await?;
    let client = context.client().await?;
    let mut report = Report::default();
    client.catch_up(&[]).await;
    let silent_brokers = unconfirmed::find_unconfirmed_state(&client).await.brokers;
    let mut survey = GroupSurvey::new(&client, &silent_brokers, &context.config.expectations);
    let cases = survey.examine(&names, args.between).await?;
    let may_be_late = cases.iter().any(|case| case.summary().unknown_lateness.is_some());

    let facts = facts_about(&client, &cases, &survey.unread, context).await?;
    let causes = diagnose(&facts);

    // The groups are reported in the order of `names`.
    let mut cases: BTreeMap<String, GroupEvidence> =
        cases.into_iter().map(|case| (case.second.group.id.clone(), case)).collect_map();
    for case in names.iter().filter_map(|name| cases.remove(name)) {
        let hidden = client.hidden_offsets_of(&case.second.group.id).await.map(|hidden| hidden.to_string());
        report.items.push(explanation(GroupEvidence { hidden, ..case }, &facts, &causes, context));
    }
    let mut missing = 0;
    for (id, error) in &survey.unread {
        let mut failure = failure_with_cause(id, error, &causes);
        if error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND)
            && context.config.expectations.requires_group(id)
        {
            missing += 1;
            failure.hint = Some(
                "this is an alarm, because the context declares its max_lag; see `kr explain`".to_owned(),
            );
        }
        report.failures.push(failure);
    }

    let exit = context.show(&report)?;

    let findings = || report.items.iter().flat_map(|item| &item.findings);
    let by_default = match findings().find(|finding| finding.severity == Severity::Problem) {
        Some(problem) if exit == Exit::DONE => {
            ExitCondition::Met(format!("found the problem \"{}\"", problem.id))
        }
        _ if missing > 0 => ExitCondition::Met("a declared group does not exist".to_owned()),
        _ => ExitCondition::NotMet,
    };
    let blocks_unread_group = |cause: &&Cause| {
        survey.unread.iter().any(|(id, _)| cause.concerns(&Subject::Group(id.as_str().into())))
    };
    let outages = causes.iter().filter(|cause| cause.is_alarm()).filter(blocks_unread_group).count();
    let gaps =
        [FindingId::HiddenTopics, FindingId::Unreadable, FindingId::UnknownWait, FindingId::NeedsWatching]
            .map(FindingId::name);
    let has_gap = findings().any(|finding| gaps.contains(&finding.id));
    let result = AlarmExit {
        alarms: findings().filter(|finding| finding.alarm).count() + outages + missing,
        condition: args.fail_on.or(by_default),
        otherwise: if may_be_late { Exit::FAILED } else { exit },
        is_complete: exit == Exit::DONE && !has_gap,
    };
    Ok(result.finish(context))
}

/// Returns the failure for a group that cannot be read. Its hint names the cause in the cluster, if there is one.
fn failure_with_cause(id: &str, error: &Error, causes: &[Cause]) -> Failure {
    let failure = Failure::of(id, error);
    let cause = causes.iter().find(|cause| cause.concerns(&Subject::Group(id.into())));
    let hint = cause.map(|cause| format!("{}; see `kr explain`", cause.title));
    Failure { hint: hint.or(failure.hint), ..failure }
}

/// Lists the causes in the cluster that block a group, and then its own findings. Prints a note if the context expects a
/// finding.
fn explanation(case: GroupEvidence, facts: &Facts, causes: &[Cause], context: &mut Context) -> Explanation {
    let summary = case.summary();
    let is_detailed = context.wants_details() || !context.wants_answer();
    let own_causes = advise(facts, causes_of(&Subject::Group(Arc::clone(&summary.id)), facts, causes));
    let mut answer = group_answer(&summary, &own_causes, is_detailed);
    let GroupSummary { findings, verdict, .. } = summary;

    let is_wait_known =
        findings.iter().all(|found| !matches!(found.id, FindingId::UnknownWait | FindingId::NeedsWatching));
    if case.expectations.ignores_group(&case.second.group.id) {
        context.status(format!(
            "the context ignores group {}, so its problems are only notes",
            case.second.group.id
        ));
    } else if is_wait_known && findings.iter().any(|found| case.is_expected(found)) {
        context.status(format!(
            "as far as is known, the lag of group {} is within the time limit that the context sets",
            case.second.group.id
        ));
    }

    let looked_for_ms = case.second.at_ms - case.oldest().at_ms;
    let mut listed: Vec<Finding> =
        causes.iter().filter(|cause| cause.blocks(&case.second.group.id)).map(Finding::of_cause).collect();
    let is_blocked_by_cluster = !listed.is_empty();
    for mut finding in findings.into_iter().map(|found| Finding::from_group(found, &case)) {
        // The advice would blame the members.
        if is_blocked_by_cluster {
            finding.advice = None;
        }
        listed.push(finding);
    }

    let latest = case.second;
    let total: LagFields = latest.positions.iter().collect();
    if is_detailed {
        answer.facts = vec![
            ("Type", latest.group.group_type.name().to_owned()),
            ("State", latest.group.state.clone()),
            ("Coordinator", latest.group.coordinator.map_or("-".to_owned(), |id| id.to_string())),
            ("Members", latest.group.members.len().to_string()),
            ("Lag", total.text()),
        ];
    }
    Explanation {
        total,
        group: latest.group.id,
        group_type: latest.group.group_type.name(),
        state: latest.group.state,
        coordinator: latest.group.coordinator.map(|id| id.0),
        members: latest.group.members.len(),
        verdict: verdict.name(),
        answer,
        findings: listed,
        looked_for_ms,
    }
}

/// Returns the groups that have problems, with the facts about the cluster that can explain them. Healthy groups need no requests.
async fn facts_about(
    client: &Client,
    cases: &[GroupEvidence],
    unread: &[(String, Error)],
    context: &mut Context,
) -> Result<Facts, CliError> {
    let connect = context.connect()?;
    let groups: Vec<_> = cases
        .iter()
        .map(GroupEvidence::summary)
        .filter(|group| group.problem.is_some() || group.lag().exact().is_none())
        .map(Arc::new)
        .collect();
    let is_outage = |error: &Error| {
        matches!(error.class(), ErrorClass::Unreachable | ErrorClass::TimedOut | ErrorClass::Temporary)
    };
    let unread_groups: Vec<_> =
        unread.iter().filter(|(_, error)| is_outage(error)).map(|(id, _)| id.as_str().into()).collect();
    if groups.is_empty() && unread_groups.is_empty() {
        return Ok(Facts::unread());
    }

    let topics = groups.iter().flat_map(|group| &group.topics).map(|topic| topic.topic.to_string()).collect();
    let cluster =
        match Reading::of(client, &Wanted { topics: Some(topics), connect, ..Wanted::causes() }).await {
            Ok(reading) => reading.facts,
            Err(error) => {
                context.warning(format!("cannot check the cluster for causes: {error}"));
                Facts::unread()
            }
        };
    Ok(Facts { groups: Fact::selection(groups), unread_groups, ..cluster })
}
