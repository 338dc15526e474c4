//! Brokers answer, except for the requests that need ZooKeeper. No API reports the state of ZooKeeper itself.

use kr_kafka::finding::Severity;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule, Symptom};
use crate::target::Target;

pub(super) const PROBLEM: Problem = Problem::of_cluster(35, &[CHECK.id]);

pub(crate) const CHECK: Check = Check {
    id: CheckId::LostZooKeeper,
    severity: Severity::Warning,
    title: "ZooKeeper is probably down",
    fix: "check ZooKeeper and the links to it; restart no broker until it is back",
    rule: Rule { needs: &[], judge: symptoms },
};

fn evidence(facts: &Facts) -> Option<String> {
    let id = facts.nodes.waits_for_zookeeper?;
    Some(format!("broker {id} answers other requests, but not those that need ZooKeeper"))
}

fn symptoms(facts: &Facts) -> Vec<Symptom> {
    evidence(facts).into_iter().map(|seen| Symptom::about(Target::Cluster, seen)).collect()
}

pub(crate) fn find(facts: &Facts) -> Option<Cause> {
    let seen = evidence(facts)?;
    let cause = Cause::new(CauseKind::ZooKeeperDown, "cluster", CHECK.title).because([seen]);
    Some(cause.then("check ZooKeeper, and restart no broker; when it is back, run `kr doctor`"))
}
