//! Derives causes from facts, with one file for each family of causes. Pure.
//!
//! The families run from the quorum down to the groups. A symptom that an earlier cause explains counts as its effect.

mod groups;
mod nodes;
mod quorum;
mod replicas;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;

use crate::cause::{Cause, CauseKind};
use crate::facts::Facts;

/// Returns the causes of a cluster's problems, the most urgent first.
pub fn diagnose(facts: &Facts) -> Vec<Cause> {
    if let Some(why) = &facts.no_answer {
        let (kind, title) = if facts.is_login_failed {
            (CauseKind::LoginFailed, "cannot log in")
        } else {
            (CauseKind::NoAnswer, "no broker answers")
        };
        let cause = Cause::new(kind, "cluster", title).error();
        return vec![cause.because([why.clone()]).then("test the connection: `kr context doctor`")];
    }
    let mut causes = Vec::new();
    quorum::add_outages(facts, &mut causes);
    nodes::add(facts, &mut causes);
    quorum::add_voters(facts, &mut causes);
    replicas::add(facts, &mut causes);
    groups::add(facts, &mut causes);
    // Past elections come after what is wrong now, which often has caused them.
    let is_past =
        |cause: &Cause| matches!(cause.kind, CauseKind::UncleanElection | CauseKind::UnsteadyController);
    causes.sort_by_key(|cause| (!cause.is_alarm(), is_past(cause), Reverse(cause.severity), cause.kind));
    causes
}
