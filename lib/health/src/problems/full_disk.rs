//! A log directory is nearly full.

use std::ops::RangeBounds;

use kr_kafka::finding::Severity;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::nodes::Disk;
use crate::symptoms::brokers::of_dirs;
use crate::symptoms::check::{Check, Rule};

pub(super) const PROBLEM: Problem = Problem::of_cluster(180, &[FULL.id, FILLING.id]);

/// Usage from which a disk is a warning.
const FILLING_PERCENT: u128 = 85;
/// Usage from which it is an error.
const FULL_PERCENT: u128 = 95;

pub(crate) const FULL: Check = Check {
    id: CheckId::FullDisk,
    severity: Severity::Error,
    title: "log directory is nearly full",
    fix: "a full disk stops the broker: reduce retention, add disks, or move replicas with `kr reassign plan`",
    rule: Rule {
        needs: &[Data::LogDirs, Data::DiskSpace],
        judge: |facts| of_dirs(facts, |dir| usage(dir, FULL_PERCENT..=100)),
    },
};

pub(crate) const FILLING: Check = Check {
    id: CheckId::FillingDisk,
    severity: Severity::Warning,
    title: "log directory is filling up",
    fix: "reduce retention, add disks, or move replicas with `kr reassign plan rebalance --by bytes`",
    rule: Rule {
        needs: &[Data::LogDirs, Data::DiskSpace],
        judge: |facts| of_dirs(facts, |dir| usage(dir, FILLING_PERCENT..FULL_PERCENT)),
    },
};

pub(crate) fn find(facts: &Facts, id: NodeId) -> Option<Cause> {
    let dirs = facts.nodes.log_dirs.get(&id)?;
    let describe = |dir: &Disk| Some(format!("{}: {}", dir.path, usage(dir, FILLING_PERCENT..)?));
    let evidence: Vec<String> = dirs.iter().filter_map(describe).collect();
    if evidence.is_empty() {
        return None;
    }

    let name = format!("broker {id}");
    let cause = Cause::new(CauseKind::DiskFull, &name, format!("a disk of {name} is nearly full"))
        .because(evidence)
        .then("add space, move replicas, or shrink the largest topics: `kr topic list --size --sort-by size`")
        .on([id]);
    let is_full = dirs.iter().any(|dir| usage(dir, FULL_PERCENT..).is_some());
    Some(if is_full { cause.error() } else { cause })
}

/// Describes the usage of a disk if it is in this range of percentages.
fn usage(dir: &Disk, range: impl RangeBounds<u128>) -> Option<String> {
    let total = u64::try_from(dir.total_bytes?).ok().filter(|bytes| *bytes > 0)?;
    let free = u64::try_from(dir.usable_bytes?).ok()?;

    let used = 100 - (u128::from(free) * 100 / u128::from(total)).min(100);
    range.contains(&used).then(|| format!("{used}% used, {} free", human_bytes(free)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::healthy;

    #[test]
    fn disk_is_a_warning_before_it_is_an_error() {
        for (free_percent, severity) in
            [(16, None), (15, Some(Severity::Warning)), (5, Some(Severity::Error))]
        {
            let mut facts = healthy();
            facts.nodes.log_dirs.get_mut(&NodeId(1)).unwrap()[0].usable_bytes = Some(free_percent);
            assert_eq!(find(&facts, NodeId(1)).map(|cause| cause.severity), severity);
        }
    }
}
