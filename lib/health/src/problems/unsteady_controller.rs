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
    let cause = Cause::new(CauseKind::UnsteadyController, "quorum", title).then(
        "unless they were restarted, check the network and the disks of the controllers: `kr quorum status`",
    );

    // In a rolling restart, each voter can be the leader when its turn comes. The metadata log has the shutdowns of
    // brokers only, so these stand for the restarts of the cluster.
    let voters = facts.quorum.as_ref().map_or(0, |quorum| quorum.voters.len());
    let restarts = facts.history.most_controlled_shutdowns().max(1);
    Some(if changes <= voters * restarts { cause.noted() } else { cause })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::checks::tests::healthy;
    use crate::history::{BrokerEvent, BrokerStep};

    #[test]
    fn clean_restarts_explain_changes_but_crashes_do_not() {
        for (stop, is_alarm) in [(BrokerStep::ShuttingDown, false), (BrokerStep::Fenced, true)] {
            let mut facts = healthy();
            let broker = facts.quorum.as_ref().unwrap().voters[0].id;
            let restart =
                [stop, BrokerStep::Unfenced].map(|step| BrokerEvent { broker, step, age: Duration::ZERO });
            facts.history.broker_events = restart.repeat(5);
            facts.history.controller_changes = 5;

            assert_eq!(find(&facts).unwrap().is_alarm(), is_alarm, "{stop:?}");
        }
    }

    #[test]
    fn changes_that_one_rolling_restart_explains_are_no_alarm() {
        for (changes, is_alarm) in [(2, None), (3, Some(false)), (4, Some(true))] {
            let mut facts = healthy();
            facts.history.controller_changes = changes;
            assert_eq!(find(&facts).map(|cause| cause.is_alarm()), is_alarm, "{changes}");
        }
    }
}
