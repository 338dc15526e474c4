//! A log directory is offline.

use kr_kafka::finding::Severity;
use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::symptoms::brokers::of_dirs;
use crate::symptoms::check::{Check, Rule};

pub(super) const PROBLEM: Problem = Problem::of_cluster(80, &[CHECK.id]);

pub(crate) const CHECK: Check = Check {
    id: CheckId::FailedDisk,
    severity: Severity::Error,
    title: "log directory is offline",
    fix: "check the disk and the log of the broker; the replicas in this directory are offline",
    rule: Rule { needs: &[Data::LogDirs], judge: |facts| of_dirs(facts, |dir| dir.failure.clone()) },
};

/// Examines a broker that is in service.
pub(crate) fn find(facts: &Facts, id: NodeId, is_partly_offline: bool) -> Option<Cause> {
    let dirs = facts.nodes.log_dirs.get(&id).into_iter().flatten();
    let failed = dirs.filter(|dir| dir.failure.is_some());
    let mut evidence: Vec<String> =
        failed.map(|dir| format!("log directory {} is offline", dir.path)).collect();
    if evidence.is_empty() {
        if !is_partly_offline {
            return None;
        }
        evidence.push(
            "the broker is in service, but the cluster lists some of its replicas as offline".to_owned(),
        );
    }

    let name = format!("broker {id}");
    let cause = Cause::new(CauseKind::DiskFailed, &name, format!("a disk of {name} has failed"))
        .because(evidence)
        .then(format!("repair the disk or free space on it, restart {name}, then `kr wait --for isr-full`"));
    Some(cause.on([id]).error())
}
