//! Test fixture and tests of the rules through the interface of the shard.

mod epochs;
mod maintenance;
mod waiting;
mod writing;

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::KeyValue;
use kr_wire::ids::{Offset, PartitionId, TopicId, Uuid};
use kr_wire::share_records::{SharePartitionKey, ShareRecord, StateBatch};
use kr_wire::time::{Mono, Now};

use super::*;
use crate::AppendId;
use crate::shard::{Replayed, Token};

const TOPIC: TopicId = TopicId(Uuid::from_u128(5));
/// Number of partitions of the topic.
const PARTITIONS: i32 = 4;
const NOW_MS: i64 = 1_700_000_000_000;

/// Shard with a simulated clock and a log whose replication the test controls.
struct Rig {
    shard: ShareStateShard,
    config: ShareStateConfig,
    now: Now,
    tokens: u64,
    answers: BTreeMap<Token, ShareStateResult>,
    appends: VecDeque<(AppendId, Vec<KeyValue>)>,
    log: Vec<KeyValue>,
    /// Offsets to which the shard deleted records.
    deleted_to: Vec<Offset>,
}

impl Rig {
    fn new() -> Self {
        Self::with(ShareStateConfig::default())
    }

    fn with(config: ShareStateConfig) -> Self {
        let mut rig = Self {
            shard: ShareStateShard::new(config.clone()),
            config,
            now: Now { mono: Mono(1_000_000), wall_ms: NOW_MS },
            tokens: 0,
            answers: BTreeMap::new(),
            appends: VecDeque::new(),
            log: Vec::new(),
            deleted_to: Vec::new(),
        };
        rig.shard.loaded(rig.now);
        rig
    }

    /// Loads a new coordinator from the log.
    fn reloaded(mut self) -> Self {
        self.shard = ShareStateShard::new(self.config.clone());
        let start = self.deleted_to.last().map_or(0, |offset| offset.0);
        for (at, (key, value)) in (0..).zip(&self.log).filter(|(at, _)| *at >= start) {
            let record = Replayed { key, value: value.as_deref(), producer: None };
            self.shard.replay(record, Offset(at)).expect("well formed");
        }
        self.shard.loaded(self.now);
        self.appends.clear();
        self
    }

    fn drain(&mut self) {
        while let Some(output) = self.shard.poll_output() {
            match output {
                ShareStateOutput::Reply { token, result } => {
                    assert!(self.answers.insert(token, result).is_none(), "answered twice");
                }
                ShareStateOutput::Append { id, records } => self.appends.push_back((id, records)),
                ShareStateOutput::DeleteRecords { before } => self.deleted_to.push(before),
            }
        }
    }

    fn send(&mut self, partition: i32, action: ShareStateAction) -> Token {
        self.tokens += 1;
        let token = Token(self.tokens);
        let request = ShareStateRequest { key: key(partition), action };
        self.shard.handle(request, PARTITIONS, token, self.now);
        self.drain();
        token
    }

    fn replicate_one(&mut self) {
        let (id, records) = self.appends.pop_front().expect("an append");
        let at = Offset(i64::try_from(self.log.len()).expect("a short log"));
        self.log.extend(records);
        self.shard.appended(id, Ok(at), self.now);
        self.drain();
    }

    /// Replicates all pending appends and those that result from them.
    fn replicate(&mut self) {
        while !self.appends.is_empty() {
            self.replicate_one();
        }
    }

    fn fail_append(&mut self, error: ErrorCode) {
        let (id, _) = self.appends.pop_front().expect("an append");
        self.shard.appended(id, Err(error), self.now);
        self.drain();
    }

    fn ask(&mut self, action: ShareStateAction) -> ShareStateResult {
        self.ask_about(0, action)
    }

    fn ask_about(&mut self, partition: i32, action: ShareStateAction) -> ShareStateResult {
        let token = self.send(partition, action);
        self.replicate();
        self.answers.remove(&token).expect("an answer")
    }

    fn advance(&mut self, time: Duration) {
        self.now.mono = self.now.mono + time;
        self.now.wall_ms += i64::try_from(time.as_millis()).expect("a short time");
        self.shard.tick(self.now);
        self.drain();
    }

    fn read(&mut self, leader_epoch: i32) -> ShareState {
        match self.ask(ShareStateAction::Read { leader_epoch }) {
            Ok(ShareStateResponse::State(state)) => state,
            other => panic!("another answer: {other:?}"),
        }
    }

    fn summary(&mut self) -> ShareStateSummary {
        match self.ask(ShareStateAction::ReadSummary) {
            Ok(ShareStateResponse::Summary(summary)) => summary,
            other => panic!("another answer: {other:?}"),
        }
    }

    /// The last record in the log.
    fn last_record(&self) -> ShareRecord {
        let (key, value) = self.log.last().expect("a record");
        ShareRecord::decode(key, value.as_deref()).expect("well formed").expect("known")
    }
}

fn key(partition: i32) -> SharePartitionKey {
    SharePartitionKey { group_id: "workers".to_owned(), topic_id: TOPIC, partition: PartitionId(partition) }
}

fn initialize(state_epoch: i32, start: i64) -> ShareStateAction {
    ShareStateAction::Initialize { state_epoch, start_offset: Offset::from_wire(start) }
}

/// A write by leader epoch 0 to state epoch 0.
fn write(start: i64, batches: &[(i64, i64, i8, i16)]) -> ShareStateAction {
    write_as(0, 0, start, batches)
}

fn write_as(
    leader_epoch: i32,
    state_epoch: i32,
    start: i64,
    rows: &[(i64, i64, i8, i16)],
) -> ShareStateAction {
    ShareStateAction::Write {
        state_epoch,
        leader_epoch,
        start_offset: Offset::from_wire(start),
        delivery_complete_count: 0,
        batches: batches(rows),
    }
}

/// First offset, last offset, delivery state, delivery count.
fn batches(rows: &[(i64, i64, i8, i16)]) -> Vec<StateBatch> {
    let batch = |(first, last, delivery_state, delivery_count): &(i64, i64, i8, i16)| StateBatch {
        first_offset: Offset(*first),
        last_offset: Offset(*last),
        delivery_state: *delivery_state,
        delivery_count: *delivery_count,
    };
    rows.iter().map(batch).collect()
}
