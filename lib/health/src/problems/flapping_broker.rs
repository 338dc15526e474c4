//! The controller fences a broker again and again. The cause lasts while the broker works in between.

use std::collections::BTreeSet;

use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::remedy::Remedy;

pub(super) const PROBLEM: Problem = Problem::of_cluster(105, &[]);

/// Number of fencings in [`crate::History::WINDOW`] that cause an alarm.
const FREQUENT: usize = 3;

pub(crate) fn find(facts: &Facts) -> Vec<Cause> {
    let brokers: BTreeSet<NodeId> = facts.history.broker_events.iter().map(|event| event.broker).collect();
    brokers.into_iter().filter_map(|id| of_broker(facts, id)).collect()
}

fn of_broker(facts: &Facts, id: NodeId) -> Option<Cause> {
    let fencings = facts.history.unplanned_fencings(id);
    if fencings < FREQUENT {
        return None;
    }

    let name = format!("broker {id}");
    let cause = Cause::new(CauseKind::FlappingBroker, &name, format!("{name} keeps failing and returning"))
        .because([
            format!("the controller has fenced it {fencings} times in 10 minutes"),
            "possible: crashes, long garbage collections, a slow disk, or its link to the controller"
                .to_owned(),
        ])
        .then("look in its log; `kr pulse -o wide` lists the times")
        .proposing("meanwhile, move its leadership", Remedy::Demote(id));
    Some(cause.on([id]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::BrokerStep::{Fenced, ShuttingDown, Unfenced};
    use crate::checks::tests::healthy;
    use crate::diagnose::tests::steps_of_broker_3;
    use crate::fact::Fact;

    #[test]
    fn only_repeated_fencings_without_a_shutdown_are_an_alarm() {
        for (steps, causes) in [
            ([Fenced, Unfenced].repeat(3), 1),
            ([Fenced, Unfenced].repeat(2), 0),
            ([ShuttingDown, Fenced, Unfenced].repeat(3), 0),
        ] {
            let facts = Facts { history: Fact::complete(steps_of_broker_3(&steps)), ..healthy() };
            assert_eq!(find(&facts).len(), causes, "{steps:?}");
        }
    }
}
