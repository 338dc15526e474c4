//! Measures whether a group is stuck, rebalancing, slow or stopped. The rules are in [`kr_health`].

use std::time::Duration;

use kr_client::{Client, Error};
use kr_collect::GroupSurvey;
use kr_health::{COMMITTED_WITHIN_MS, Cause, Expectations, GroupEvidence, GroupFinding, GroupSummary};
use kr_ops::cluster::unconfirmed;
use kr_text::duration::millis;
use schemars::JsonSchema;
use serde::Serialize;

use crate::output::rows::lag::LagFields;

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct GroupDetails {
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

/// Observes a group several times, with enough time in between for members to commit. Returns `None` if it cannot be read.
pub(super) async fn watch(
    client: &Client,
    id: &str,
    interval: Option<Duration>,
    expectations: &Expectations,
) -> Result<Option<GroupEvidence>, Error> {
    let silent = unconfirmed::find_unconfirmed_state(client).await.brokers;
    let interval = interval.unwrap_or(millis(COMMITTED_WITHIN_MS));
    let mut cases =
        GroupSurvey::new(client, &silent, expectations).examine(&[id.to_owned()], interval).await?;
    let Some(case) = cases.pop() else { return Ok(None) };
    let hidden = client.hidden_offsets_of(id).await.map(|hidden| hidden.to_string());
    Ok(Some(GroupEvidence { hidden, ..case }))
}

impl GroupDetails {
    /// Lists the `causes` in the cluster that block a group, and then its own findings.
    pub(super) fn of(case: GroupEvidence, causes: &[Cause]) -> Self {
        let GroupSummary { findings: own, verdict, .. } = case.summary();
        let blocking = causes.iter().filter(|cause| cause.blocks(&case.second.group.id));
        let mut findings: Vec<Finding> = blocking.map(Finding::of_cause).collect();
        let is_blocked = !findings.is_empty();
        for found in own {
            let finding = Finding::from_group(found, &case);
            // The advice would blame the members.
            findings.push(Finding { advice: finding.advice.filter(|_| !is_blocked), ..finding });
        }

        let looked_for_ms = case.second.at_ms - case.oldest().at_ms;
        let latest = case.second;
        Self {
            total: latest.positions.iter().collect(),
            group: latest.group.id,
            group_type: latest.group.group_type.name(),
            state: latest.group.state,
            coordinator: latest.group.coordinator.map(|id| id.0),
            members: latest.group.members.len(),
            verdict: verdict.name(),
            findings,
            looked_for_ms,
        }
    }

    /// Returns the labelled facts of a detailed answer.
    pub(super) fn facts(&self) -> [(&'static str, String); 5] {
        [
            ("Type", self.group_type.to_owned()),
            ("State", self.state.clone()),
            ("Coordinator", self.coordinator.map_or("-".to_owned(), |id| id.to_string())),
            ("Members", self.members.to_string()),
            ("Lag", self.total.text()),
        ]
    }
}
