//! Holds back the faults of nodes while a test sets up or tears down.
//!
//! If its connection is lost, librdkafka fails a change of topics. It also drops a pending Metadata request when the broker
//! leaves the cluster, after which a new consumer does not join its group. A broker that is paused or cut off leaves too.

use std::time::{Duration, Instant};

use kr_wire::api::ApiKey;

use super::schedule::StepAction;

/// Requests with which tests change topics, and start and close consumers.
pub(super) const SETUP_REQUESTS: [ApiKey; 5] = [
    ApiKey::CreateTopics,
    ApiKey::CreatePartitions,
    ApiKey::DeleteTopics,
    ApiKey::FindCoordinator,
    ApiKey::LeaveGroup,
];
/// Time after one of these requests in which no node gets a fault.
const CALM: Duration = Duration::from_millis(1500);

/// The [`SETUP_REQUESTS`] of the command so far.
#[derive(Debug, Default)]
pub(super) struct SetupRequests {
    count: u64,
    /// Time at which the count was last seen to grow.
    changed: Option<Instant>,
}

impl SetupRequests {
    /// Notes the total number of requests. New ones count as sent `now`.
    pub(super) fn observe(&mut self, count: u64, now: Instant) {
        if count > self.count {
            (self.count, self.changed) = (count, Some(now));
        }
    }

    /// Returns true if a step must wait.
    pub(super) fn hold_back(&self, action: &StepAction, now: Instant) -> bool {
        matches!(action, StepAction::Fault(..)) && self.changed.is_some_and(|changed| now < changed + CALM)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chaos::schedule::{ChaosKind, Schedule};

    #[test]
    fn every_fault_of_a_node_waits_after_a_new_request() {
        let kinds = ChaosKind::of_cluster().collect();
        let schedule = Schedule { seed: 1, kinds, restarts: 1, brokers: vec![1, 2, 3], nodes: 3 };
        let start = Instant::now();
        for step in (0..10).flat_map(|round| schedule.round(round)) {
            let mut requests = SetupRequests::default();
            let waits = [(0, start), (1, start), (1, start + CALM), (2, start + CALM)].map(|(count, now)| {
                requests.observe(count, now);
                requests.hold_back(&step.action, now)
            });
            let is_of_node = step.kind == ChaosKind::Node;
            assert_eq!(waits, [false, is_of_node, false, is_of_node], "{step}");
        }
    }
}
