//! Connectors of Kafka Connect that copy nothing. A failed task stays failed while its connector says RUNNING, and a sink that
//! fails at its start has no group whose lag would show it.

use kr_connect::{State, Summary};
use kr_kafka::finding::Severity;
use kr_text::shell::operand;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::data::Data;
use crate::fact::Missing;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule, Symptom};
use crate::target::Target;

pub(super) const DOWN: Problem = Problem::of_cluster(174, &[]);
pub(super) const FAILED: Problem = Problem::of_cluster(175, &[CheckId::FailedConnector]);
pub(super) const IDLE: Problem = Problem::of_cluster(176, &[CheckId::UnassignedConnector]);

pub(crate) const CHECKS: &[Check] = &[
    Check {
        id: CheckId::FailedConnector,
        severity: Severity::Error,
        title: "connector or one of its tasks has failed",
        fix: "solve the cause in `kr connect describe CONNECTOR`, then run `kr connect restart CONNECTOR`",
        rule: Rule { needs: &[Data::Connectors], judge: |facts| symptoms(facts, State::Failed) },
    },
    Check {
        id: CheckId::UnassignedConnector,
        severity: Severity::Information,
        title: "connector or one of its tasks has no worker",
        fix: "start the missing worker, or wait until the others take over",
        rule: Rule { needs: &[Data::Connectors], judge: |facts| symptoms(facts, State::Unassigned) },
    },
    Check {
        id: CheckId::ForeignWorkers,
        severity: Severity::Warning,
        title: "Connect workers belong to another Kafka cluster",
        fix: "correct connect.url, or give these workers a context with their own brokers",
        rule: Rule { needs: &[Data::Connectors], judge: foreign_workers },
    },
];

fn symptoms(facts: &Facts, state: State) -> Vec<Symptom> {
    let affected = facts.connect.connectors.iter().filter(|connector| connector.state == state);
    affected
        .map(|connector| Symptom::about(Target::Connector(connector.name.clone()), connector.describe()))
        .collect()
}

fn foreign_workers(facts: &Facts) -> Vec<Symptom> {
    let other = facts.connect.other_cluster.iter();
    other.map(|id| Symptom::about(Target::Cluster, format!("the workers use cluster {id}"))).collect()
}

pub(crate) fn find(facts: &Facts) -> Vec<Cause> {
    if let Some(Missing::NoAnswer(why)) = facts.connect.why_missing() {
        return vec![workers_down(why)];
    }
    facts.connect.connectors.iter().filter_map(|connector| cause_of(facts, connector)).collect()
}

fn workers_down(why: &str) -> Cause {
    Cause::new(CauseKind::ConnectDown, "Connect workers", "no Connect worker answers")
        .error()
        .because([why.to_owned()])
        .then("start the workers, because no connector runs without them")
        .then("if they run, test the connection from this machine: `kr context doctor`")
}

/// Returns the cause for a connector that has failed, lacks a worker, or is paused or stopped while its group has a problem.
fn cause_of(facts: &Facts, connector: &Summary) -> Option<Cause> {
    // The groups and topics of another cluster may have the same names.
    let other_cluster = facts.connect.other_cluster.as_ref();
    let group_id = if other_cluster.is_some() { None } else { connector.group.as_deref() };
    let group = facts.groups.iter().find(|group| Some(&*group.id) == group_id);
    let has_group_problem = group.is_some_and(|group| group.problem.is_some());

    let target = format!("connector {}", connector.name);
    let name = operand(&connector.name);
    let idle = |what: &str| Cause::new(CauseKind::IdleConnector, &target, format!("{target} {what}")).noted();
    let mut cause = match connector.state {
        State::Failed => {
            let failed = Cause::new(CauseKind::FailedConnector, &target, format!("{target} has failed"));
            Cause { next: connector.remedy(), ..failed.error().because([connector.describe()]) }
        }
        State::Unassigned => idle("lacks a worker")
            .then("start the missing worker; the others take over after scheduled.rebalance.max.delay.ms, by default 5 minutes")
            .then(format!("follow it with `kr connect describe {name}`")),
        State::Paused | State::Stopped if has_group_problem => {
            idle(&format!("is {}, and its records wait", connector.state.name())).then(format!("run `kr connect resume {name}`"))
        }
        _ => return None,
    };

    cause.scope.connectors.insert(connector.name.clone());
    if let Some(id) = other_cluster {
        return Some(cause.because([format!("its workers use another Kafka cluster, {id}")]));
    }
    cause.scope.groups.extend(group_id.map(Into::into));
    for topic in &connector.topics {
        cause.scope.partitions.entry(topic.as_str().into()).or_default();
    }
    Some(cause.because(group.map(|group| format!("its group {} has a lag of {}", group.id, group.lag()))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::with_sink;
    use crate::diagnose::tests::summaries;

    #[test]
    fn failed_sink_is_found_without_a_group_and_explains_its_lag() {
        for problem in [None, Some(CauseKind::StoppedGroup), Some(CauseKind::StuckGroup)] {
            assert_eq!(summaries(&with_sink(State::Failed, None, problem)), ["connector archive has failed"]);
        }
    }

    #[test]
    fn sink_of_another_cluster_explains_no_lag() {
        assert_eq!(
            crate::diagnose(&with_sink(State::Failed, Some("other"), Some(CauseKind::StuckGroup))).len(),
            2
        );
    }

    #[test]
    fn connector_that_has_not_failed_is_no_alarm() {
        for state in State::ALL.into_iter().filter(|state| *state != State::Failed) {
            assert!(!crate::diagnose(&with_sink(state, None, None)).iter().any(Cause::is_alarm), "{state:?}");
        }
        let paused = crate::diagnose(&with_sink(State::Paused, None, Some(CauseKind::StuckGroup)));
        assert_eq!(
            paused.iter().map(|cause| (cause.kind, cause.is_alarm())).collect::<Vec<_>>(),
            [(CauseKind::IdleConnector, false)]
        );
    }
}
