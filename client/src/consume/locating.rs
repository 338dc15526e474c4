//! Looks up the start offsets of new partitions. Each leader is asked separately, so that an unavailable partition does
//! not delay the others.

use std::collections::BTreeMap;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use tokio::time::Instant;

use super::delay::RetryDelay;
use super::ranges::{OffsetRange, ReadPlan};
use super::{Consumer, PartitionReader, RequestResult};
use crate::admin::{RetryLimit, TopicPartition};
use crate::error::Error;
use crate::retry::{self, RetryDecision};

/// Partition whose offsets are still unknown.
#[derive(Debug)]
pub(super) struct UnlocatedPartition {
    plan: ReadPlan,
    is_asking: bool,
    delay: RetryDelay,
}

impl Consumer {
    /// Adds partitions to read as planned. Their offsets are looked up in the background.
    pub fn add(&mut self, plans: Vec<ReadPlan>) {
        let now = Instant::now();
        let locating = |plan: ReadPlan| {
            (plan.place.clone(), UnlocatedPartition { plan, is_asking: false, delay: RetryDelay::since(now) })
        };
        self.locating.extend(plans.into_iter().map(locating));
    }

    /// Requests the missing offsets from the leaders. Returns the time of the next attempt, if there is one.
    pub(super) fn locate(&mut self, now: Instant) -> Option<Instant> {
        let mut wake_at: Option<Instant> = None;
        // One request per leader, so that a leader that does not respond affects only its own partitions.
        let mut by_leader: BTreeMap<Option<NodeId>, Vec<ReadPlan>> = BTreeMap::new();
        for (place, locating) in self.locating.iter_mut().filter(|(_, locating)| !locating.is_asking) {
            if let Some(at) = locating.delay.retry_at.filter(|at| *at > now) {
                wake_at = Some(wake_at.map_or(at, |known| known.min(at)));
                continue;
            }
            locating.is_asking = true;
            let leader = self.client.view().leader(&place.topic, place.partition).map(|(leader, _)| leader);
            by_leader.entry(leader).or_default().push(locating.plan.clone());
        }
        for plans in by_leader.into_values() {
            let (client, isolation) = (self.client.clone(), self.options.isolation);
            self.flights.spawn(async move {
                RequestResult::Located(client.find_spans(&plans, isolation, RetryLimit::None).await)
            });
        }
        wake_at
    }

    /// Starts to read the partitions whose offsets were found. The others are retried later.
    pub(super) fn located(
        &mut self,
        found: BTreeMap<TopicPartition, Result<OffsetRange, Error>>,
    ) -> Result<(), Error> {
        for (place, found) in found {
            let Some(mut locating) = self.locating.remove(&place) else { continue };
            let error = match found {
                Ok(span) => {
                    self.readings.insert(place, PartitionReader::of(span));
                    continue;
                }
                Err(error) => error,
            };
            if retry::after(&error, locating.delay.attempt) == RetryDecision::GiveUp {
                return Err(error);
            }
            let options = self.client.options();
            // The caller can start reading again later, and an election takes less than a third of the timeout.
            let is_offline = error.code() == Some(ErrorCode::LEADER_NOT_AVAILABLE);
            let most = if is_offline { options.timeout / 3 } else { options.timeout };
            locating.is_asking = false;
            let outcome =
                locating.delay.failed(options, locating.plan.has_end().then_some(most), Instant::now());
            self.stale_at = Some(Instant::now());
            if self.report_failure(&place, outcome, error) {
                self.locating.insert(place, locating);
            }
        }
        Ok(())
    }
}
