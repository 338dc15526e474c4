//! State of one share partition, and the records that change it.

use kr_wire::ids::Offset;
use kr_wire::share_records::{ShareSnapshotValue, ShareUpdateValue};

use super::batches;

/// Replicated state of a share partition.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct PartitionState {
    /// Current state, in the form of a snapshot.
    pub(crate) current: ShareSnapshotValue,
    /// Highest leader epoch of all records; older leaders are fenced.
    pub(crate) leader_epoch: i32,
    /// Highest state epoch of all records; older states are fenced.
    pub(crate) state_epoch: i32,
    /// Updates that count towards the next snapshot.
    pub(crate) updates: i32,
    /// Offset of the last snapshot in the log. Earlier records of this state are obsolete.
    pub(crate) snapshot_at: Option<Offset>,
}

impl PartitionState {
    /// The state after a snapshot record at an offset.
    pub(super) fn after_snapshot(
        before: Option<&Self>,
        snapshot: ShareSnapshotValue,
        at: Offset,
        updates_per_snapshot: i32,
    ) -> Self {
        let epochs = before.map_or((0, 0), |before| (before.leader_epoch, before.state_epoch));
        let updates = before.map_or(0, |before| before.updates);
        Self {
            leader_epoch: epochs.0.max(snapshot.leader_epoch.0),
            state_epoch: epochs.1.max(snapshot.state_epoch),
            // An early snapshot, written by an initialization, does not reset the count.
            updates: if updates >= updates_per_snapshot { 0 } else { updates },
            snapshot_at: Some(at),
            current: snapshot,
        }
    }

    /// Returns the state after an update record. If there is no state before it, the update takes the place of a snapshot.
    pub(super) fn after_update(before: Option<Self>, update: ShareUpdateValue) -> Self {
        let ShareUpdateValue {
            snapshot_epoch,
            leader_epoch,
            start_offset,
            delivery_complete_count,
            state_batches,
        } = update;

        let Some(mut state) = before else {
            let current = ShareSnapshotValue {
                snapshot_epoch,
                leader_epoch,
                start_offset,
                delivery_complete_count,
                state_batches,
                ..ShareSnapshotValue::default()
            };
            return Self {
                current,
                leader_epoch: leader_epoch.0,
                state_epoch: 0,
                updates: 1,
                snapshot_at: None,
            };
        };

        let current = &mut state.current;
        current.start_offset = start_offset.or(current.start_offset);
        current.delivery_complete_count = delivery_complete_count;
        current.leader_epoch = leader_epoch;
        current.state_batches = batches::merge(&current.state_batches, &state_batches, current.start_offset);
        state.leader_epoch = state.leader_epoch.max(leader_epoch.0);
        state.updates += 1;
        state
    }
}
