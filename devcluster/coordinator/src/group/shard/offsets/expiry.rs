//! Expiry of offsets. Offsets of unused groups are deleted after `offsets.retention.minutes`, together with groups that
//! are then empty (KIP-211).

use std::sync::Arc;

use kr_wire::group_records::OffsetCommitValue;
use kr_wire::time::Now;

use crate::group::any_group::Group;
use crate::group::appends::Completion;
use crate::group::classic::Phase;
use crate::group::offsets::OffsetKey;
use crate::group::shard::GroupShard;

/// Start of the retention time of an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AgeFrom {
    /// Wall-clock time at which the last member left the group.
    Departure(i64),
    /// Commit timestamp of the offset.
    Commit,
}

impl GroupShard {
    /// Deletes expired offsets, with one append per group.
    pub(crate) fn expire(&mut self, now: Now) {
        // Offsets remain without a group if the deletion of the group was not replicated.
        self.adopt_offsets(now);
        let is_settled = |id: &&Arc<str>| !self.changes.contains_key(*id);
        let ids: Vec<Arc<str>> = self.groups.keys().filter(is_settled).cloned().collect();
        for id in ids {
            self.expire_group(&id, now);
        }
    }

    fn expire_group(&mut self, id: &Arc<str>, now: Now) {
        let Some(group) = self.groups.get(id) else { return };
        let known = self.offsets.keys_of_group(id);
        let open = self.offsets.unstable(id);
        let to_delete: Vec<OffsetKey> = match age_from(group) {
            None => Vec::new(),
            Some(age_from) => {
                let is_expired = |key: &OffsetKey| {
                    !group.is_subscribed_to(&key.topic)
                        && !open.contains(key)
                        && self
                            .offsets
                            .committed(&key.group, &key.topic, key.partition)
                            .is_some_and(|c| self.is_expired(c, age_from, now))
                };
                known.iter().filter(|key| is_expired(key)).cloned().collect()
            }
        };
        let mut records: Vec<_> = to_delete.iter().map(|key| key.record(None)).collect();
        let is_last = to_delete.len() == known.len() && open.is_empty();
        if is_last && group.is_disposable() {
            records.extend(group.tombstones(id));
            self.groups.remove(id);
        }
        if records.is_empty() {
            return;
        }
        let append = self.fx.append(records, Completion::Nothing, now);
        self.offsets.stage(append, to_delete.into_iter().map(|key| (key, None)).collect());
    }

    fn is_expired(&self, committed: &OffsetCommitValue, from: AgeFrom, now: Now) -> bool {
        if let Some(expire_at) = committed.expire_timestamp {
            return now.wall_ms >= expire_at;
        }
        let since = match from {
            AgeFrom::Departure(at) => at,
            AgeFrom::Commit => committed.commit_timestamp,
        };
        let retention = self.fx.config.offsets_retention.as_millis();
        let retention = i64::try_from(retention).unwrap_or(i64::MAX);
        now.wall_ms.saturating_sub(since) >= retention
    }
}

/// Returns the start of the retention time of the group's offsets, or `None` if they cannot expire now.
fn age_from(group: &Group) -> Option<AgeFrom> {
    let group = match group {
        Group::Classic(group) => group,
        Group::Consumer(_) | Group::Share(_) | Group::Streams(_) => return Some(AgeFrom::Commit),
    };
    // No member ever joined, so the group only holds offsets.
    if group.protocol_type().is_none() {
        return Some(AgeFrom::Commit);
    }
    match group.phase() {
        Phase::Empty => Some(group.phase_since_ms().map_or(AgeFrom::Commit, AgeFrom::Departure)),
        // Only offsets of topics that the members no longer subscribe to can expire.
        Phase::Stable { .. } if group.members_are_consumers() && group.knows_subscriptions() => {
            Some(AgeFrom::Commit)
        }
        _ => None,
    }
}
