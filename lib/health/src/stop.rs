//! Effect of stopping nodes on partitions and on the metadata quorum. Does no I/O.
//!
//! Only the loss of a replica that is in sync counts. A node that is behind can always be stopped, or it could never be
//! repaired.

use std::collections::BTreeSet;

use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use super::{FaultTolerance, MinIsr, Replication};

/// Effect of a stop on a partition or the quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StopEffect {
    /// In-sync replicas or healthy voters that remain.
    pub remaining: Vec<NodeId>,
    /// Number that writes need: `min.insync.replicas`, or the majority of the voters.
    pub required: usize,
    /// True if all replicas are in sync and one is stopped, but none can be spared. Waiting does not help then.
    pub is_unavoidable: bool,
}

impl StopEffect {
    /// Returns the effect on a partition, or `None` if it still accepts writes with acks=all or loses nothing. If
    /// `min_isr` is unknown, only the loss of the last replica is detected.
    pub fn on_partition(
        replicas: &[NodeId],
        isr: &[NodeId],
        min_isr: Option<MinIsr>,
        stopped: &BTreeSet<NodeId>,
    ) -> Option<Self> {
        let required = min_isr.and_then(|min_isr| usize::try_from(min_isr.of(replicas.len())).ok());
        Self::of(replicas.len(), isr, required.unwrap_or(1).max(1), stopped)
    }

    /// Returns the effect on the quorum, or `None` if it keeps its majority or loses nothing.
    pub fn on_quorum(voters: &[NodeId], margin: &FaultTolerance, stopped: &BTreeSet<NodeId>) -> Option<Self> {
        let healthy: Vec<NodeId> = voters.iter().copied().filter(|id| !margin.lost.contains(id)).collect();
        Self::of(voters.len(), &healthy, margin.majority(), stopped)
    }

    fn of(replicas: usize, healthy: &[NodeId], required: usize, stopped: &BTreeSet<NodeId>) -> Option<Self> {
        let remaining: Vec<NodeId> = healthy.iter().copied().filter(|id| !stopped.contains(id)).collect();
        let is_unavoidable = remaining.len() + 1 == replicas;
        (remaining.len() < healthy.len() && remaining.len() < required).then_some(Self {
            remaining,
            required,
            is_unavoidable,
        })
    }
}

impl Replication<'_> {
    /// Describes the effect of one more failure, or of those that have happened. `silent` is a broker in the ISR that does not
    /// answer, and `no_failover` the reason why no election would follow.
    pub fn next_failure(
        self,
        min_isr: Option<i32>,
        silent: Option<NodeId>,
        no_failover: Option<String>,
    ) -> String {
        if self.leader.is_none() {
            return "offline: it can be neither read nor written".to_owned();
        }
        // Such a broker may be the failure that the ISR seems to tolerate.
        if let Some(id) = silent {
            return format!(
                "broker {id} is in the ISR but does not answer: writes may fail until it is removed"
            );
        }

        let in_sync = self.isr.len() as i64;
        let isr = comma_separated(self.isr);
        let Some(min) = min_isr.map(i64::from) else {
            return match in_sync {
                1 => format!("if broker {isr} fails, it goes offline"),
                _ => format!("{in_sync} in sync; min.insync.replicas is not known yet"),
            };
        };

        let counts = format!("{in_sync} in sync, min.insync.replicas {min}");
        let spare = in_sync - min.max(1);
        if spare > 0
            && let Some(reason) = no_failover
        {
            return format!("{counts}, but {reason}");
        }
        match spare {
            ..0 if in_sync == 1 => {
                format!("writes with acks=all are refused ({counts}); if broker {isr} fails, it goes offline")
            }
            ..0 => format!("writes with acks=all are refused ({counts})"),
            0 if in_sync == 1 => format!("if broker {isr} fails, it goes offline"),
            0 => format!("if one of brokers {isr} fails, writes with acks=all are refused ({counts})"),
            1 => format!("tolerates one more failure ({counts})"),
            spare => format!("tolerates {spare} more failures ({counts})"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes<T: FromIterator<NodeId>>(ids: &[i32]) -> T {
        ids.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn partition_suffers_if_it_loses_an_in_sync_replica_that_it_needs() {
        for (replicas, isr, min, stopped, wanted) in [
            (&[1, 2, 3][..], &[1, 2, 3][..], Some(2), &[1][..], None),
            (&[1, 2, 3], &[1, 2, 3], Some(2), &[1, 2], Some((1, false))),
            (&[1, 2, 3], &[1, 2], Some(2), &[1], Some((1, false))),
            (&[1, 2, 3], &[1], Some(2), &[3], None),
            (&[1, 2, 3], &[1], None, &[1], Some((0, false))),
            (&[1, 2], &[1, 2], Some(2), &[1], Some((1, true))),
            (&[1, 2], &[1], Some(2), &[1], Some((0, false))),
            (&[1], &[1], Some(2), &[1], Some((0, true))),
        ] {
            let min_isr = min.map(|configured| MinIsr { configured, is_capped: true });
            let (all, in_sync): (Vec<_>, Vec<_>) = (nodes(replicas), nodes(isr));
            let effect = StopEffect::on_partition(&all, &in_sync, min_isr, &nodes(stopped));
            let effect = effect.map(|effect| (effect.remaining.len(), effect.is_unavoidable));
            assert_eq!(effect, wanted, "{stopped:?} of {isr:?} of {replicas:?}");
        }
    }

    #[test]
    fn stopped_voter_still_counts_towards_the_size_of_the_quorum() {
        let suffers = |voters: &[i32], lost: &[i32], stopped: &[i32]| {
            let margin = FaultTolerance { voters: voters.len(), lost: nodes(lost) };
            StopEffect::on_quorum(&nodes::<Vec<_>>(voters), &margin, &nodes(stopped)).is_some()
        };
        assert!(!suffers(&[1, 2, 3], &[], &[1]));
        assert!(suffers(&[1, 2, 3], &[], &[1, 2]));
        assert!(suffers(&[1, 2, 3], &[3], &[1]));
        assert!(!suffers(&[1, 2, 3], &[3], &[3, 4]));
        assert!(suffers(&[1, 2, 3, 4], &[4], &[1]));
    }
}
