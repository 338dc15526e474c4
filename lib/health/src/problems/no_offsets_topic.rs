//! `__consumer_offsets` cannot be created.

use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_text::count::counted;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::symptoms::settings::too_few_brokers_for_offsets;

pub(super) const PROBLEM: Problem = Problem::of_cluster(110, &[CheckId::NoOffsetsTopic]);

/// Adds the cause, or only its evidence if a broker that is out of service explains it.
pub(crate) fn add(facts: &Facts, causes: &mut Vec<Cause>) {
    let Some(symptom) = too_few_brokers_for_offsets(facts).pop() else { return };
    let brokers = counted(facts.in_service().count(), "broker");
    let seen = format!("{CONSUMER_OFFSETS} cannot be created on {brokers}: {}", symptom.evidence);

    if let Some(broker) = causes.iter_mut().find(|cause| cause.scope.checks.contains(&CheckId::FencedBroker))
    {
        broker.scope.checks.extend(PROBLEM.checks);
        broker.evidence.push(seen);
        return;
    }

    let cause = Cause::new(CauseKind::NoOffsetsTopic, "cluster", "no consumer group can work")
        .because([seen])
        .then("add brokers, or lower that setting and restart them, then `kr doctor --only S07`");
    causes.push(cause.error());
}
