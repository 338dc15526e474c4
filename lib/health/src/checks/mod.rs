//! Numbered checks of `kr doctor`. Each one lists the objects with one symptom or one risky setting, for scripts.
//! [`crate::diagnose`] explains the symptoms.

#[cfg(test)]
pub(crate) mod tests;

use crate::facts::Facts;
use crate::problems::{
    blocked_group, connectors, expiring_certificate, expiring_records, failed_disk, full_disk,
    hanging_transaction, late_group, lost_records, lost_zookeeper, missing_group, rebalance_loop,
    slow_answers, slow_group, stopped_group, stuck_group, stuck_rebalance, throttled_move,
};
pub use crate::symptoms::check::{Check, Finding};
use crate::symptoms::{activity, brokers, groups, partitions, quorum, settings, topic_skew};

/// Checks that are declared with their problem.
const OF_PROBLEMS: &[Check] = &[
    stuck_rebalance::CHECK,
    hanging_transaction::HANGING,
    hanging_transaction::DOUBTFUL,
    throttled_move::CHECK,
    topic_skew::CHECK,
    failed_disk::CHECK,
    full_disk::FULL,
    full_disk::FILLING,
    expiring_certificate::CHECK,
    slow_answers::CHECK,
    lost_zookeeper::CHECK,
    late_group::CHECK,
    missing_group::CHECK,
    stuck_group::CHECK,
    slow_group::CHECK,
    stopped_group::CHECK,
    rebalance_loop::CHECK,
    expiring_records::CHECK,
    lost_records::CHECK,
    blocked_group::CHECK,
];

/// Returns all checks in the order of the output.
pub fn checks() -> impl Iterator<Item = &'static Check> {
    let lists = [
        partitions::CHECKS,
        brokers::CHECKS,
        settings::CHECKS,
        quorum::CHECKS,
        activity::CHECKS,
        groups::CHECKS,
        connectors::CHECKS,
        OF_PROBLEMS,
    ];
    let mut all: Vec<&Check> = lists.into_iter().flatten().collect();
    all.sort_by_key(|check| check.id);
    all.into_iter()
}

/// Returns true if a check concerns only the quorum, so that a controller can answer it.
pub fn is_of_quorum(check: &Check) -> bool {
    quorum::CHECKS.iter().any(|own| own.id == check.id)
}

/// Runs checks, and returns their findings, the most severe first.
pub fn run(facts: &Facts, checks: &[&'static Check]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for check in checks {
        findings.extend((check.rule.judge)(facts).into_iter().map(|symptom| Finding {
            check,
            symptom,
            waived: None,
        }));
    }
    findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity()));
    findings
}
