//! Shortens a plan to the bytes that it may copy, so that every topic gets a part of them.

use kr_placement::layout::scatter;
use kr_wire::ids::NodeId;

use super::caveats::Caveat;
use super::scope::Scope;

/// Resolution of a move's position among those of its topic.
const STEPS: usize = 1 << 16;

/// Returns the planned lists that exceed the limit to their present state. Moves of unknown size stay.
pub fn shorten(scope: &Scope<'_>, lists: &mut [Vec<NodeId>], max_bytes: u64) -> Option<Caveat> {
    let before = |index: usize| &scope.partitions[index].state.replicas;
    let changed: Vec<usize> = (0..lists.len()).filter(|index| lists[*index] != *before(*index)).collect();

    // Moves that separate racks come first. Otherwise all topics advance at the same pace.
    let mut queue = Vec::new();
    for topic in changed.chunk_by(|one, next| scope.partitions[*one].topic == scope.partitions[*next].topic) {
        for (position, &index) in topic.iter().enumerate() {
            let gains_rack =
                scope.cluster.shared_racks(&lists[index]) < scope.cluster.shared_racks(before(index));
            let progress = (position * STEPS + STEPS / 2) / topic.len();
            queue.push((!gains_rack, progress, scatter(index), index));
        }
    }
    queue.sort_unstable();

    let mut remaining = max_bytes;
    let mut left_out = Vec::new();
    for (.., index) in queue {
        let copies = lists[index].iter().filter(|id| !before(index).contains(id)).count();
        let bytes = scope.partitions[index].state.bytes.unwrap_or(0).saturating_mul(copies as u64);
        if bytes <= remaining {
            remaining -= bytes;
        } else {
            lists[index].clone_from(before(index));
            left_out.push(bytes);
        }
    }
    Some(Caveat::Shortened { moves: left_out.len(), max_bytes, largest_bytes: *left_out.iter().max()? })
}
