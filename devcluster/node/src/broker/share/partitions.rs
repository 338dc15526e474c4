//! The share partitions that a broker leads: loading their state, saving it, and dropping them.
//!
//! A share partition is loaded when the first member fetches from it. It is dropped when the leadership ends, when the
//! share coordinator has a newer state, or when no member of the group has a session (Kafka: `SharePartitionManager`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_coordinator::{
    DeadLetters, SharePartition, ShareState, ShareStateAction, ShareStateRequest, ShareStateResponse,
    ShareStateResult,
};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::share_records::SharePartitionKey;
use kr_wire::time::Mono;

use super::config::OffsetReset;
use super::sessions::ShareMember;
use super::{ShareDriver, ShareKey};
use crate::broker::replica::partition::Partition;
use crate::output::Level;
use crate::partition_key::PartitionKey;

/// Share partitions of a broker.
#[derive(Default)]
pub(crate) struct SharePartitions {
    partitions: BTreeMap<ShareKey, LedSharePartition>,
    /// Those with something to save, or with records that waiting members may acquire.
    changed: BTreeSet<ShareKey>,
    /// Times at which locks may expire. An outdated entry stays until its time.
    expiries: BTreeSet<(Mono, ShareKey)>,
    next_number: u64,
}

struct LedSharePartition {
    /// Distinguishes it from an earlier one with the same key.
    number: u64,
    epoch: LeaderEpoch,
    stage: Stage,
}

enum Stage {
    /// The share coordinator has not answered.
    Loading,
    /// The start offset depends on a high watermark that the new leader does not know yet.
    Locating(ShareState),
    Open {
        state_epoch: i32,
        partition: SharePartition,
    },
    /// Loading has failed. The next fetch gets the error.
    Failed(ErrorCode),
}

impl SharePartitions {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.expiries.first().map(|(at, _)| *at)
    }

    /// Notes when the next lock of a share partition expires.
    pub(super) fn schedule_expiry(&mut self, key: &ShareKey) {
        if let Some(at) = self.open(key).and_then(|partition| partition.next_deadline()) {
            self.expiries.insert((at, key.clone()));
        }
    }

    /// The share partition if it is loaded.
    pub(super) fn open(&mut self, key: &ShareKey) -> Option<&mut SharePartition> {
        match &mut self.partitions.get_mut(key)?.stage {
            Stage::Open { partition, .. } => Some(partition),
            _ => None,
        }
    }

    /// Returns true if loading has failed, and no fetch has got the error yet.
    pub(super) fn has_failed(&self, key: &ShareKey) -> bool {
        self.partitions.get(key).is_some_and(|led| matches!(led.stage, Stage::Failed(_)))
    }

    /// Looks at a share partition again in this turn: something of it has changed.
    pub(super) fn touch(&mut self, key: &ShareKey) {
        self.changed.insert(key.clone());
    }

    /// Share partitions of all groups in a partition.
    fn in_partition(&self, partition: PartitionKey) -> Vec<ShareKey> {
        let first = ShareKey { partition, group: Arc::from("") };
        let keys = self.partitions.range(first..).map(|(key, _)| key);
        keys.take_while(|key| key.partition == partition).cloned().collect()
    }

    fn of_group(&self, group: &str) -> Vec<ShareKey> {
        self.partitions.keys().filter(|key| &*key.group == group).cloned().collect()
    }

    /// Returns true if the share partition with this number was not dropped.
    pub(super) fn is_current(&self, key: &ShareKey, number: u64) -> bool {
        self.partitions.get(key).is_some_and(|led| led.number == number)
    }

    fn current(&mut self, key: &ShareKey, number: u64) -> Option<&mut LedSharePartition> {
        self.partitions.get_mut(key).filter(|led| led.number == number)
    }
}

impl ShareDriver<'_> {
    /// Loads a share partition unless that has been done. Returns true if records can be acquired.
    pub(super) fn load_share_partition(&mut self, key: &ShareKey) -> Result<bool, ErrorCode> {
        let replica = self.replicas.get(key.partition).filter(|replica| replica.is_leader());
        let epoch = replica.ok_or(ErrorCode::NOT_LEADER_OR_FOLLOWER)?.assignment.leader_epoch;
        let shares = &mut self.shares.partitions;
        match shares.partitions.get(key).map(|led| &led.stage) {
            Some(Stage::Open { partition, .. }) => return Ok(partition.is_ready()),
            Some(Stage::Loading | Stage::Locating(_)) => return Ok(false),
            Some(Stage::Failed(code)) => {
                let code = *code;
                shares.partitions.remove(key);
                return Err(code);
            }
            None => {}
        }
        let number = shares.next_number;
        shares.next_number += 1;
        shares.partitions.insert(key.clone(), LedSharePartition { number, epoch, stage: Stage::Loading });
        let action = ShareStateAction::Read { leader_epoch: epoch.0 };
        let request = ShareStateRequest { key: coordinator_key(key), action };
        let key = key.clone();
        let answered =
            move |shares: &mut ShareDriver<'_>, result| shares.share_state_read(&key, number, result);
        self.ask_share_coordinator(request, Box::new(answered));
        Ok(false)
    }

    fn share_state_read(&mut self, key: &ShareKey, number: u64, result: ShareStateResult) {
        let Some(led) = self.shares.partitions.current(key, number) else { return };
        led.stage = match result {
            Ok(ShareStateResponse::State(state)) => Stage::Locating(state),
            Ok(_) => Stage::Failed(ErrorCode::UNKNOWN_SERVER_ERROR),
            // Without a state, the group is new, or this broker has asked a share coordinator that was replaced.
            Err(code) if is_retriable(code) || code == ErrorCode::INVALID_REQUEST => {
                // The next fetch tries again: there is no error that members would take for a passing one.
                self.shares.partitions.partitions.remove(key);
                return;
            }
            Err(code) => Stage::Failed(code_for_members(code)),
        };
        self.shares.partitions.touch(key);
    }

    /// Opens a share partition whose state is known, as soon as its start offset is.
    fn open_share_partition(&mut self, key: &ShareKey) {
        let reset = self.view().share_offset_reset(&key.group);
        let config = self.view().share_config(&key.group);
        let wall_ms = self.env.now.wall_ms;
        let Some(replica) = self.replicas.get(key.partition) else { return };
        let Some(led) = self.shares.partitions.partitions.get_mut(key) else { return };
        let Stage::Locating(state) = &led.stage else { return };
        let initial = match state.start_offset {
            Some(start) => start,
            None => match initial_offset(replica, reset, wall_ms) {
                Ok(Some(offset)) => offset,
                Ok(None) => return,
                Err(code) => {
                    led.stage = Stage::Failed(code);
                    return;
                }
            },
        };
        let log = replica.log.start_offset()..replica.log.end_offset();
        let partition = SharePartition::load(state.start_offset, &state.batches, log, initial, &config);
        led.stage = Stage::Open { state_epoch: state.state_epoch, partition };
    }

    /// Releases records whose locks have expired.
    pub(crate) fn tick_share_partitions(&mut self) {
        let now = self.env.now.mono;
        while self.shares.partitions.next_deadline().is_some_and(|at| at <= now)
            && let Some((_, key)) = self.shares.partitions.expiries.pop_first()
        {
            let config = self.view().share_config(&key.group);
            if let Some(partition) = self.shares.partitions.open(&key) {
                partition.tick(&config, now);
            }
            self.shares.partitions.touch(&key);
        }
    }

    /// Saves changed share partitions and answers waiting members. Returns true if there were any changes.
    pub(crate) fn run_share_partitions(&mut self) -> bool {
        let changed = std::mem::take(&mut self.shares.partitions.changed);
        for key in &changed {
            self.open_share_partition(key);
            self.shares.partitions.schedule_expiry(key);
            self.save_share_partition(key);
            self.copy_dead_letters(key);
            self.wake_share_fetches(key.partition);
        }
        self.answer_woken_share_fetches();
        !changed.is_empty()
    }

    /// The log or the leader of a partition has changed.
    pub(crate) fn partition_moved_for_shares(&mut self, partition: PartitionKey) {
        if self.shares.partitions.partitions.is_empty() && self.shares.requests.is_empty() {
            return;
        }
        let replica = self.replicas.get(partition).filter(|replica| replica.is_leader());
        let epoch = replica.map(|replica| replica.assignment.leader_epoch);
        for key in self.shares.partitions.in_partition(partition) {
            let led = self.shares.partitions.partitions.get(&key);
            if led.is_some_and(|led| Some(led.epoch) != epoch) {
                self.drop_share_partition(&key, ErrorCode::NOT_LEADER_OR_FOLLOWER);
            }
            self.open_share_partition(&key);
        }
        self.wake_share_fetches(partition);
    }

    fn save_share_partition(&mut self, key: &ShareKey) {
        let Some(led) = self.shares.partitions.partitions.get_mut(key) else { return };
        let number = led.number;
        let leader_epoch = led.epoch.0;
        let Stage::Open { state_epoch, partition } = &mut led.stage else { return };
        let Some(write) = partition.next_write() else { return };

        let action = ShareStateAction::Write {
            state_epoch: *state_epoch,
            leader_epoch,
            start_offset: Some(write.start),
            delivery_complete_count: write.delivery_complete_count,
            batches: write.batches,
        };
        let request = ShareStateRequest { key: coordinator_key(key), action };
        let key = key.clone();
        let answered =
            move |shares: &mut ShareDriver<'_>, result| shares.share_state_written(&key, number, result);
        self.ask_share_coordinator(request, Box::new(answered));
    }

    fn share_state_written(&mut self, key: &ShareKey, number: u64, result: ShareStateResult) {
        let now = self.env.now.mono;
        let config = self.view().share_config(&key.group);
        let Some(led) = self.shares.partitions.current(key, number) else { return };
        let Stage::Open { partition, .. } = &mut led.stage else { return };
        let code = result.err().unwrap_or(ErrorCode::NONE);
        let decided = partition.written(code.is_ok(), &config, now);
        let is_usable = partition.is_ready();
        self.shares.partitions.touch(key);
        for update in decided {
            self.acknowledgement_saved(key, update, code_for_members(code));
        }
        if !code.is_ok() {
            self.env
                .log(Level::Warn, format!("cannot save the state of share group {:?}: {code}", key.group));
        }
        if !code.is_ok() && (!is_usable || !is_retriable(code)) {
            self.drop_share_partition(key, code_for_members(code));
        }
        self.drop_if_unused(key);
    }

    /// Begins to copy the records that the group has given up.
    fn copy_dead_letters(&mut self, key: &ShareKey) {
        let now = self.env.now.mono;
        let Some(led) = self.shares.partitions.partitions.get_mut(key) else { return };
        let Stage::Open { partition, .. } = &mut led.stage else { return };
        for letters in partition.take_dead_letters() {
            self.shares.dead_letters.add(key, led.number, letters, now);
        }
    }

    /// The copy of dead letters has ended.
    pub(super) fn archive_dead_letters(&mut self, key: &ShareKey, number: u64, letters: &DeadLetters) {
        let Some(led) = self.shares.partitions.current(key, number) else { return };
        let Stage::Open { partition, .. } = &mut led.stage else { return };
        partition.archive_dead_letters(letters);
        self.shares.partitions.touch(key);
        self.drop_if_unused(key);
    }

    /// Forgets a share partition. Acknowledgements that are not saved fail; the next fetch loads the state again.
    fn drop_share_partition(&mut self, key: &ShareKey, code: ErrorCode) {
        if self.shares.partitions.partitions.remove(key).is_some() {
            self.shares.partitions.touch(key);
            self.acknowledgements_lost(key, code);
        }
    }

    /// Forgets a share partition of a group without members, whose offsets an administrator may change.
    fn drop_if_unused(&mut self, key: &ShareKey) {
        let is_busy =
            |partition: &mut SharePartition| partition.has_unsaved_changes() || partition.has_dead_letters();
        if !self.shares.sessions.has_members(&key.group)
            && !self.shares.partitions.open(key).is_some_and(is_busy)
        {
            self.shares.partitions.partitions.remove(key);
        }
    }

    /// Ends the session of a member, and releases its records.
    pub(crate) fn end_share_session(&mut self, member: &ShareMember) {
        let config = self.view().share_config(&member.group);
        self.shares.sessions.end(member);
        for key in self.shares.partitions.of_group(&member.group) {
            if let Some(partition) = self.shares.partitions.open(&key)
                && partition.release_member(&member.member, &config)
            {
                self.shares.partitions.touch(&key);
            }
            self.drop_if_unused(&key);
        }
    }
}

fn coordinator_key(key: &ShareKey) -> SharePartitionKey {
    let PartitionKey { topic, partition } = key.partition;
    SharePartitionKey { group_id: key.group.to_string(), topic_id: topic, partition }
}

/// First offset of a group that has none; `None` while the high watermark may be too low.
fn initial_offset(
    replica: &Partition,
    reset: OffsetReset,
    wall_ms: i64,
) -> Result<Option<Offset>, ErrorCode> {
    if reset == OffsetReset::Earliest {
        return Ok(Some(replica.log.start_offset()));
    }
    let end = replica.high_watermark();
    if replica.leader().is_none_or(|leader| end < leader.epoch_start) {
        return Ok(None);
    }
    let OffsetReset::ByDuration(duration) = reset else { return Ok(Some(end)) };
    let since = wall_ms.saturating_sub(i64::try_from(duration.as_millis()).unwrap_or(i64::MAX));
    match replica.log.offset_for_timestamp(since.max(0), end) {
        Ok(found) => Ok(Some(found.map_or(end, |found| found.offset))),
        Err(_) => Err(ErrorCode::KAFKA_STORAGE_ERROR),
    }
}

/// Returns true if the share coordinator may answer the same request otherwise.
fn is_retriable(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::NOT_COORDINATOR
            | ErrorCode::COORDINATOR_NOT_AVAILABLE
            | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
            | ErrorCode::NETWORK_EXCEPTION
            | ErrorCode::REQUEST_TIMED_OUT
    )
}

/// The error that members see for an error of the share coordinator.
fn code_for_members(code: ErrorCode) -> ErrorCode {
    match code {
        ErrorCode::NONE | ErrorCode::GROUP_ID_NOT_FOUND | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => code,
        ErrorCode::FENCED_LEADER_EPOCH | ErrorCode::FENCED_STATE_EPOCH => ErrorCode::NOT_LEADER_OR_FOLLOWER,
        code if is_retriable(code) => ErrorCode::COORDINATOR_NOT_AVAILABLE,
        _ => ErrorCode::UNKNOWN_SERVER_ERROR,
    }
}
