//! The active controller changes often.

use super::declaration::Problem;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::kind::CauseKind;

pub(super) const PROBLEM: Problem = Problem::of_cluster(200, &[]);

/// Number of controller changes within ten minutes that are worth knowing.
const FREQUENT: usize = 3;

pub(crate) fn find(facts: &Facts) -> Option<Cause> {
    let changes = facts.history.controller_changes;
    if changes < FREQUENT {
        return None;
    }

    let title = format!("{changes} controller changes in 10 minutes");
    let cause = Cause::new(CauseKind::UnsteadyController, "quorum", title)
        .then("unless they were restarted, check the network and the disks of the controllers: `kr quorum replication`");

    // In a rolling restart, each voter can be the leader when its turn comes.
    let voters = facts.quorum.as_ref().map_or(0, |quorum| quorum.voters.len());
    Some(if changes <= voters { cause.noted() } else { cause })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::healthy;

    #[test]
    fn changes_that_one_rolling_restart_explains_are_no_alarm() {
        for (changes, is_alarm) in [(2, None), (3, Some(false)), (4, Some(true))] {
            let mut facts = healthy();
            facts.history.controller_changes = changes;
            assert_eq!(find(&facts).map(|cause| cause.is_alarm()), is_alarm, "{changes}");
        }
    }
}
