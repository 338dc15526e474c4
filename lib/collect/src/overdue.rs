//! Finds unread records that are older than the limit of their group, without reading them.
//!
//! A lookup by time needs only Describe on the topic, and serves all groups of a partition at once. It covers the records
//! that the user may not read, or for which the limits of a poll left no room.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::TopicPartition;
use kr_health::{Expectations, GroupObservation, Limit, NextRecord, Since};

use crate::groups::first_offsets_since;

/// Raises the lower bound of each wait above the limit, where the timestamps show that it is longer.
pub async fn find_overdue_records(
    client: &Client,
    observations: &mut [&mut GroupObservation],
    expectations: &Expectations,
) {
    find_records_before(client, observations, |seen| overdue_ms(seen, expectations)).await;
}

/// Raises the lower bound of each wait to a time that depends on its group, where the timestamps show that it is longer.
pub(super) async fn find_records_before(
    client: &Client,
    observations: &mut [&mut GroupObservation],
    time_ms: impl Fn(&GroupObservation) -> Option<i64>,
) {
    let mut lookups: BTreeMap<i64, BTreeSet<TopicPartition>> = BTreeMap::new();
    for seen in observations.iter() {
        let Some(overdue_ms) = time_ms(seen) else { continue };
        lookups.entry(overdue_ms).or_default().extend(undated_partitions(seen, overdue_ms));
    }
    let found = first_offsets_since(client, &lookups).await;

    for seen in observations {
        let Some(overdue_ms) = time_ms(seen) else { continue };
        for partition in undated_partitions(seen, overdue_ms) {
            let Some(first_newer) = found[&overdue_ms].get(&partition) else { continue };
            let position = &seen.positions[&partition];
            // A single older offset may be a transaction marker.
            if first_newer.or(position.log.end) > position.next_offset().map(|next| next + 1) {
                seen.times.partitions.entry(partition).or_default().unread =
                    Some(Since { at_ms: overdue_ms, is_exact: false });
            }
        }
    }
}

/// Returns the newest timestamp that is over the limit of a group.
fn overdue_ms(seen: &GroupObservation, expectations: &Expectations) -> Option<i64> {
    let limit = match expectations.max_lag_of(&seen.group.id) {
        Some(declared) => Limit::Declared(declared),
        None if seen.has_recent_members() => Limit::WithMembers,
        None => return None,
    };
    // Negative times have other meanings in a lookup.
    (seen.at_ms > limit.ms()).then(|| seen.at_ms - limit.ms() - 1)
}

/// Returns the partitions whose oldest unread record was neither read nor seen to arrive, and is not yet known to be overdue.
fn undated_partitions(seen: &GroupObservation, overdue_ms: i64) -> Vec<TopicPartition> {
    let undated = seen.times.partitions.iter().filter(|(partition, times)| {
        times.unread.is_some_and(|since| !since.is_exact && since.at_ms > overdue_ms)
            && !matches!(times.next, Some(NextRecord::Found(_)))
            && seen.lag(partition) > Some(1)
            && seen.arrived_after_ms(partition).is_none()
    });
    undated.map(|(partition, _)| partition.clone()).collect()
}
