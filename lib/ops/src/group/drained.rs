//! Finds the partitions in which a group has read every record, although its offset is before the end of the log.
//!
//! Many clients commit the offset after their last record, so the marker of its transaction remains as lag.

use std::cmp::Reverse;

use kr_client::admin::{Positions, TotalLag};
use kr_client::{Client, Error};
use kr_maps::CollectMap;

/// Number of partitions that are checked at once. It limits the traffic of each poll while a group has a backlog.
const PARTITIONS_PER_STEP: usize = 16;

/// Sets the lag of drained partitions to 0, as far as that decides if the total is below a limit. Returns the error of
/// a partition that could not be checked.
pub(crate) async fn clear_lag(client: &Client, positions: &mut Positions, below: i64) -> Option<Error> {
    let total: TotalLag = positions.values().collect();
    let has_offsets = positions.values().any(|position| position.committed.is_some());
    if !has_offsets || total.exact().is_some_and(|lag| lag < below) {
        return None;
    }

    let mut lagging: Vec<_> =
        positions.clone().into_iter().filter(|(_, position)| position.unread() != Some(0)).collect();
    lagging.sort_by_key(|(_, position)| Reverse(position.unread().unwrap_or(i64::MAX)));

    let mut unreadable = None;
    let mut remaining_lag = 0_i64;
    for step in lagging.chunks(PARTITIONS_PER_STEP) {
        let step: Positions = step.iter().cloned().collect_map();
        let mut has_records = kr_collect::has_unread_records(client, &step).await;
        for (partition, mut position) in step {
            match has_records.remove(&partition) {
                // For this group, the log is as good as empty.
                Some(Ok(false)) => position.log.start = position.log.end,
                Some(Err(error)) => unreadable = Some(error),
                Some(Ok(true)) | None => {}
            }
            remaining_lag = remaining_lag.saturating_add(position.unread().unwrap_or(i64::MAX));
            positions.insert(partition, position);
        }
        if remaining_lag >= below {
            break;
        }
    }
    unreadable
}
