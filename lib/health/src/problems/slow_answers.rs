//! A broker answers far more slowly than its peers. It can stay in every ISR, and then delays all writes with `acks=all`.

use std::sync::Arc;

use kr_kafka::finding::Severity;
use kr_text::duration::show_duration;

use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::partition::BrokerState;
use crate::response_times::SlowBroker;
use crate::symptoms::check::{Check, Rule, Symptom};
use crate::target::Target;

pub(crate) const CHECK: Check = Check {
    id: CheckId::SlowBroker,
    severity: Severity::Warning,
    title: "broker is far slower than the others",
    fix: "check its garbage collection, disks and network, or stop it; see `kr broker can-stop BROKER`",
    rule: Rule { needs: &[Data::Versions], judge: symptoms },
};

/// Returns the slow brokers that are in service. One that starts or stops is expected to be slow.
fn slow_brokers(facts: &Facts) -> Vec<SlowBroker> {
    let mut slow = facts.nodes.response_times.slow();
    slow.retain(|slow| {
        facts.broker_state(slow.id) == BrokerState::Up && !facts.history.is_restarting(slow.id)
    });
    slow
}

fn describe_times(slow: &SlowBroker) -> String {
    format!("answers in {}; the others take {}", show_duration(slow.mean), show_duration(slow.of_peers))
}

fn symptoms(facts: &Facts) -> Vec<Symptom> {
    let symptom = |slow: &SlowBroker| Symptom::about(Target::Broker(slow.id), describe_times(slow));
    slow_brokers(facts).iter().map(symptom).collect()
}

/// Adds a cause for each slow broker. If it is known to disturb replication, the measurement explains that cause.
pub(crate) fn add(facts: &Facts, causes: &mut Vec<Cause>) {
    for slow in slow_brokers(facts) {
        let SlowBroker { id, longest, samples, .. } = slow;
        let name = format!("broker {id}");
        let known =
            causes.iter().position(|cause| cause.kind == CauseKind::SlowBroker && cause.target == name);
        let mut cause = match known {
            Some(index) => causes.remove(index),
            None => Cause::new(CauseKind::SlowBroker, &name, "").on([id]),
        };

        cause.title = format!("{name} {}", describe_times(&slow));
        cause.severity = cause.severity.max(Severity::Warning);
        let measured =
            format!("the longest of {samples} requests from this machine took {}", show_duration(longest));
        cause.evidence.insert(0, measured);
        cause.next = vec![
            "check its garbage collection, its disks and its network, and whether it is slow from another machine too".to_owned(),
            format!(
                "until it is repaired, stop it if `kr broker can-stop {id}` agrees: writes with acks=all wait for it even where it only follows"
            ),
        ];
        for topic in facts.topics.iter() {
            let in_sync = topic.partitions.iter().filter(|partition| partition.isr.contains(&id));
            let in_sync = Vec::from_iter(in_sync.map(|partition| partition.id));
            if !in_sync.is_empty() {
                cause.scope.partitions.entry(Arc::from(topic.name.as_str())).or_default().extend(in_sync);
            }
        }
        causes.push(cause);
    }
}
