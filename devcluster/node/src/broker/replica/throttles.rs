//! Replication throttles (KIP-73), which slow down replicas that are not in sync.
//!
//! A broker has one rate as leader and one as follower. Each applies to the replicas that their topics list. Traffic of
//! listed replicas that are in sync counts towards the rate, but is never delayed.

use std::time::Duration;

use kr_kafka::configs::list;
use kr_wire::ids::NodeId;

use super::partition::Partition;
use crate::quota::meter::{Meter, Rate};
use crate::view::ClusterView;

/// Throttle of a broker for one direction.
#[derive(Debug)]
pub(super) struct ReplicationThrottle {
    /// Broker config with the rate.
    rate_key: &'static str,
    /// Topic config with the throttled replicas.
    replicas_key: &'static str,
    /// `None` if the broker has no rate, or does not enforce quotas.
    meter: Option<Meter>,
}

impl ReplicationThrottle {
    pub(super) const LEADER: Self = Self {
        rate_key: "leader.replication.throttled.rate",
        replicas_key: "leader.replication.throttled.replicas",
        meter: None,
    };
    pub(super) const FOLLOWER: Self = Self {
        rate_key: "follower.replication.throttled.rate",
        replicas_key: "follower.replication.throttled.replicas",
        meter: None,
    };

    /// Reads the rate, and advances the meter to the current time.
    pub(super) fn refresh(&mut self, view: &ClusterView<'_>) {
        if !view.settings.enforces_quotas {
            return;
        }
        let bytes = view.configs().broker(self.rate_key).and_then(|rate| rate.trim().parse::<f64>().ok());
        self.meter = bytes.map(|bytes| {
            let rate = Rate::steady(bytes.max(1.0), view.settings.replication_quota_window);
            let mut meter = self.meter.unwrap_or_else(|| Meter::new(rate, view.now.mono));
            meter.advance(rate, view.now.mono);
            meter
        });
    }

    pub(super) fn has_rate(&self) -> bool {
        self.meter.is_some()
    }

    /// Returns the meter if the throttle applies to this broker's replica of a partition.
    fn meter_of(&mut self, view: &ClusterView<'_>, partition: &Partition) -> Option<&mut Meter> {
        let meter = self.meter.as_mut()?;
        let replicas = view.configs().topic(&partition.topic, self.replicas_key);
        let is_own = |entry: &str| {
            entry.split_once(':').is_some_and(|(index, broker)| {
                index.trim().parse() == Ok(partition.key.partition.0)
                    && broker.trim().parse() == Ok(view.config.node_id.0)
            })
        };
        let is_listed = list(&replicas).any(|entry| entry == "*" || is_own(entry));
        is_listed.then_some(meter)
    }

    /// Returns the meter if the throttle delays the replication of a partition to a follower.
    fn delaying(
        &mut self,
        view: &ClusterView<'_>,
        partition: &Partition,
        follower: NodeId,
    ) -> Option<&mut Meter> {
        let meter = self.meter_of(view, partition)?;
        let is_in_sync = partition.assignment.isr.contains(&follower);
        if is_in_sync { None } else { Some(meter) }
    }

    /// Returns the number of bytes that a follower may get now, or `None` if there is no limit.
    pub(super) fn allowance(
        &mut self,
        view: &ClusterView<'_>,
        partition: &Partition,
        follower: NodeId,
    ) -> Option<usize> {
        self.delaying(view, partition, follower).map(|meter| meter.balance().max(0.0) as usize)
    }

    /// Returns the time for which a follower must not get more of a partition.
    pub(super) fn delay(
        &mut self,
        view: &ClusterView<'_>,
        partition: &Partition,
        follower: NodeId,
    ) -> Duration {
        self.delaying(view, partition, follower).map_or(Duration::ZERO, |meter| meter.throttle_time())
    }

    /// Records the bytes of a partition that were replicated to a follower.
    pub(super) fn record(
        &mut self,
        view: &ClusterView<'_>,
        partition: &Partition,
        follower: NodeId,
        bytes: usize,
    ) {
        let Some(meter) = self.meter_of(view, partition) else { return };
        meter.record(bytes as f64);
        if partition.assignment.isr.contains(&follower) {
            meter.limit_debt();
        }
    }
}
