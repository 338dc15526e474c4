//! Choice of the replica that a consumer should read from (KIP-392). Kafka: `RackAwareReplicaSelector`.

use kr_wire::ids::{NodeId, Offset};

use super::followers::Progress;
use super::partition::Partition;
use crate::view::ClusterView;

/// Returns the in-sync follower in `rack` with the most records, from which the consumer should read at `offset`.
/// Returns `None` if the consumer should read from this leader, for example because the leader is in the same rack.
pub(crate) fn nearest_follower(
    view: &ClusterView<'_>,
    partition: &Partition,
    rack: &str,
    offset: Offset,
) -> Option<NodeId> {
    if rack.is_empty() || !view.settings.rack_aware_fetch {
        return None;
    }
    let image = view.image;
    let is_near = |id: NodeId| image.broker(id).is_some_and(|broker| broker.rack.as_deref() == Some(rack));
    if is_near(view.config.node_id) {
        return None;
    }
    let has_offset = |follower: &Progress| {
        follower.log_end.is_some_and(|end| end >= offset)
            && follower.log_start.is_none_or(|start| start <= offset)
    };
    let followers = partition.leader()?.followers.iter();
    let near = followers.filter(|(id, follower)| {
        partition.assignment.isr.contains(id) && is_near(**id) && has_offset(follower)
    });
    near.max_by_key(|(id, follower)| (follower.log_end, follower.caught_up_at, **id)).map(|(id, _)| *id)
}
