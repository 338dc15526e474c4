//! Loading and unloading of a shard.

use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::{GroupMetadataValue, GroupRecord, LegacyOffsetCommitValue, OffsetCommitValue};
use kr_wire::ids::ProducerId;
use kr_wire::primitives::DecodeError;
use kr_wire::time::Now;

use crate::group::any_group::{Group, GroupProtocol};
use crate::group::classic::ClassicGroup;
use crate::group::consumer::Consumer;
use crate::group::modern::{ModernGroup, ModernRecord};
use crate::group::offsets::{OffsetKey, Offsets};
use crate::group::shard::GroupShard;
use crate::group::shard::settle::answer;
use crate::group::shard::share_topics::ShareTopicIndex;
use crate::group::share::Share;
use crate::group::streams::Streams;
use crate::mutants::mutant;
use crate::shard::{Lifecycle, Replayed};

impl GroupShard {
    /// Applies a record of the partition, in log order. Unknown types are skipped, as in Kafka.
    ///
    /// # Errors
    /// Returns an error if the record is malformed. The state is then unchanged.
    pub fn replay(&mut self, record: Replayed<'_>) -> Result<(), DecodeError> {
        let Replayed { key, value, producer } = record;
        let Some(decoded) = GroupRecord::decode(key, value)? else { return Ok(()) };
        match decoded {
            record if self.replay_modern(&record) => {}
            GroupRecord::OffsetCommit(..) if mutant!(self.fx.config, offsets_not_reloaded) => {}
            GroupRecord::OffsetCommit(key, value) => {
                self.offsets.replay(OffsetKey::from(key), value, producer);
            }
            GroupRecord::LegacyOffsetCommit(key, value) => {
                self.offsets.replay(OffsetKey::from(key), value.map(modern), producer);
            }
            GroupRecord::GroupMetadata(key, Some(mut value)) => {
                if mutant!(self.fx.config, generation_not_reloaded) {
                    value.generation = 0;
                }
                self.replay_classic(&key.group_id, Some(value));
            }
            GroupRecord::GroupMetadata(key, None) => self.replay_classic(&key.group_id, None),
            _ => {}
        }
        Ok(())
    }

    /// Applies a record of a group.
    pub(crate) fn apply(&mut self, record: &GroupRecord) {
        if let GroupRecord::GroupMetadata(key, value) = record {
            self.replay_classic(&key.group_id, value.clone());
        } else {
            self.replay_modern(record);
        }
    }

    /// Ends a transaction. Its offsets take effect if it was committed.
    pub fn replay_end_transaction(&mut self, producer: ProducerId, committed: bool) {
        self.offsets.end_transaction(producer, committed);
    }

    /// Activates the shard after all records were replayed, and starts the sessions of its members.
    pub fn loaded(&mut self, now: Now) {
        self.lifecycle = Lifecycle::Active;
        self.adopt_offsets(now);
        for group in self.groups.values_mut() {
            if let Group::Classic(group) = group {
                group.loaded(&mut self.fx, now);
            }
        }
        for id in self.groups.keys().cloned().collect::<Vec<_>>() {
            self.start_sessions::<Consumer>(&id, self.consumer_settings(&id).times.session_timeout, now);
            self.start_sessions::<Streams>(&id, self.streams_settings(&id).times.session_timeout, now);
            self.start_sessions::<Share>(&id, self.share_settings(&id).session_timeout, now);
        }
        self.schedule_expiry(now);
    }

    /// Deactivates the shard because another broker has become the coordinator. Pending and further requests are
    /// answered with NOT_COORDINATOR.
    pub fn unload(&mut self) {
        self.lifecycle = Lifecycle::Unloaded;
        let error = Err(ErrorCode::NOT_COORDINATOR);
        for group in self.groups.values_mut() {
            if let Group::Classic(group) = group {
                group.refuse_all(ErrorCode::NOT_COORDINATOR, &mut self.fx);
            }
        }
        self.refuse_all_deferred(ErrorCode::NOT_COORDINATOR);
        self.abandon_evictions(ErrorCode::NOT_COORDINATOR);
        for waiting in self.fx.appends.abandon() {
            if let Some((token, response)) = answer(waiting, error) {
                self.fx.reply(token, response);
            }
        }
        for (token, response) in
            self.share_calls.abandon().filter_map(|call| call.refuse(ErrorCode::NOT_COORDINATOR))
        {
            self.fx.reply(token, response);
        }
        self.groups.clear();
        self.share_topics = ShareTopicIndex::default();
        self.offsets = Offsets::default();
        self.fx.timers.clear();
    }

    /// Creates groups for offsets without a group. A group that only holds offsets has no record of its own.
    pub(crate) fn adopt_offsets(&mut self, now: Now) {
        for id in self.offsets.groups() {
            let group = || Group::Classic(Box::new(ClassicGroup::new(id.clone(), now.wall_ms)));
            self.groups.entry(id.clone()).or_insert_with(group);
        }
    }

    fn replay_classic(&mut self, id: &str, value: Option<GroupMetadataValue>) {
        match value {
            Some(value) => {
                let id: Arc<str> = id.into();
                let group = ClassicGroup::restore(id.clone(), value);
                self.groups.insert(id, Group::Classic(Box::new(group)));
            }
            None => {
                if let Some(Group::Classic(_)) = self.groups.get(id) {
                    self.groups.remove(id);
                }
            }
        }
    }

    /// Applies a record of a consumer, streams or share group. Returns false for other records.
    fn replay_modern(&mut self, record: &GroupRecord) -> bool {
        self.replay_in::<Consumer>(record) || self.replay_in::<Streams>(record) || self.replay_share(record)
    }

    fn replay_share(&mut self, record: &GroupRecord) -> bool {
        let GroupRecord::ShareGroupStatePartitionMetadata(key, _) = record else {
            return self.replay_in::<Share>(record);
        };
        let id = key.group_id.as_str();
        self.share_topics.remove(id, self.groups.get(id));
        self.replay_in::<Share>(record);
        self.share_topics.add(id, self.groups.get(id));
        true
    }

    fn replay_in<P: GroupProtocol>(&mut self, record: &GroupRecord) -> bool {
        let Some(change) = P::read(record) else { return false };
        let id = change.group_id();
        match self.groups.get_mut(id).and_then(P::of) {
            Some(_) if matches!(change, ModernRecord::Deletion(_)) => {
                self.groups.remove(id);
            }
            Some(group) => Arc::make_mut(group).replay(change),
            // Tombstones of a protocol that the group no longer uses have no effect.
            None if record.is_tombstone() => {}
            None => {
                let mut group = ModernGroup::default();
                group.replay(change);
                self.groups.insert(id.into(), P::INTO_GROUP(Arc::new(group)));
            }
        }
        true
    }
}

/// Converts an offset record written before Kafka 0.9 to the current format.
fn modern(legacy: LegacyOffsetCommitValue) -> OffsetCommitValue {
    OffsetCommitValue {
        offset: legacy.offset,
        metadata: legacy.metadata,
        commit_timestamp: legacy.commit_timestamp,
        ..Default::default()
    }
}
