//! A reassignment cannot finish, because its throttle is too low for the writes. `ThrottleHistory` measures that.

use kr_kafka::finding::Severity;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule, Symptom};
use crate::target::Target;
use crate::throttle_shortfall::ThrottleShortfall;

pub(super) const PROBLEM: Problem = Problem::of_cluster(185, &[CHECK.id]);

pub(crate) const CHECK: Check = Check {
    id: CheckId::ThrottledMove,
    severity: Severity::Warning,
    title: "throttle of a reassignment is too low for the writes",
    fix: "the new replicas fall behind; `kr explain` names a rate that is enough",
    rule: Rule {
        needs: &[Data::Topics, Data::TopicConfigs, Data::BrokerConfigs, Data::LogDirs, Data::Reassignments],
        judge: |facts| {
            Vec::from_iter(shortfall(facts).map(|found| Symptom::about(Target::Cluster, found.evidence())))
        },
    },
};

pub(crate) fn find(facts: &Facts) -> Option<Cause> {
    let shortfall = shortfall(facts)?;
    let mut cause = Cause::new(CauseKind::ThrottledMove, "cluster", shortfall.title())
        .because([shortfall.evidence()])
        .on(shortfall.to_raise.keys().copied());

    cause.next.extend(shortfall.advice());
    for partition in &shortfall.partitions {
        cause.scope.add(partition);
    }
    Some(cause)
}

/// Returns the shortfall without the moves that have ended since it was measured, and without ignored topics.
fn shortfall(facts: &Facts) -> Option<ThrottleShortfall> {
    let mut shortfall = facts.nodes.throttle_shortfall.clone()?;
    shortfall.partitions.retain(|name| {
        let has_ended = facts.under_way.if_complete().is_some_and(|moving| !moving.contains_key(name));
        !has_ended && facts.topics.iter().any(|topic| *topic.name == *name.topic)
    });
    (!shortfall.partitions.is_empty()).then_some(shortfall)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cause::Subject;
    use crate::throttle_history::tests::falling_behind;

    #[test]
    fn cause_concerns_the_topic_until_the_move_ends() {
        let mut facts = falling_behind();
        assert!(find(&facts).unwrap().concerns(&Subject::Topic("orders".into())));

        facts.under_way.clear();
        assert_eq!(find(&facts), None);
    }
}
