//! A rebalance makes no progress. [`crate::GroupEvidence::stuck_rebalance`] finds the members that it waits for.

use kr_kafka::finding::Severity;
use kr_text::duration::show_duration;

use super::declaration::{GroupRule, Problem};
use crate::check_id::CheckId;
use crate::group::{GroupProblem, StuckRebalance};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{GROUP_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    220,
    &[CHECK.id],
    GroupRule {
        findings: &[],
        explanation: Some("its rebalance is stuck"),
        title: |name, _| format!("stuck rebalance of {name}"),
    },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::StuckRebalance,
    severity: Severity::Warning,
    title: "rebalance is stuck",
    fix: "a member that does not poll delays it until max.poll.interval.ms; see `kr group describe GROUP`",
    rule: Rule { needs: GROUP_DATA, judge: |facts| problems(facts, CauseKind::StuckRebalance) },
};

impl GroupProblem {
    /// Returns the problem of a stuck rebalance.
    pub fn of_rebalance(stuck: &StuckRebalance) -> Self {
        let evidence = format!(
            "{} for at least {}: {}",
            stuck.state,
            show_duration(StuckRebalance::AFTER),
            stuck.describe()
        );
        Self { advice: Some(stuck.next()), ..Self::new(CauseKind::StuckRebalance, false, vec![evidence]) }
    }
}
