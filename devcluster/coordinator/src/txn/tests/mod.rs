//! Test fixture and tests of the rules through the interface of the shard.

mod ending;
mod listing;
mod loading;
mod markers;
mod producers;
mod timeouts;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::KeyValue;
use kr_wire::ids::{PartitionId, ProducerId};
use kr_wire::messages::TransactionalId;
use kr_wire::messages::describe_transactions_response::TransactionState;
use kr_wire::time::{Mono, Now};

use super::*;
use crate::AppendId;
use crate::shard::{Replayed, Token};

/// Transactional id and transaction timeout of all producers in these tests.
const ID: &str = "payments";
const TIMEOUT_MS: i32 = 60_000;

/// Shard with a simulated clock and a log and markers that the test controls.
struct Rig {
    shard: TxnShard,
    now: Now,
    tokens: u64,
    answers: BTreeMap<Token, TxnResponse>,
    appends: VecDeque<(AppendId, Vec<KeyValue>)>,
    markers: VecDeque<Markers>,
    log: Vec<KeyValue>,
    next_producer_id: i64,
}

impl Rig {
    fn new() -> Self {
        Self::with(TxnConfig::default())
    }

    fn with(config: TxnConfig) -> Self {
        let mut rig = Self {
            shard: TxnShard::new(config),
            now: Now { mono: Mono(1_000_000), wall_ms: 1_700_000_000_000 },
            tokens: 0,
            answers: BTreeMap::new(),
            appends: VecDeque::new(),
            markers: VecDeque::new(),
            log: Vec::new(),
            next_producer_id: 4000,
        };
        rig.shard.loaded(rig.now);
        rig
    }

    /// Loads a new coordinator from the log.
    fn reloaded(mut self) -> Self {
        let log = std::mem::take(&mut self.log);
        let mut shard = TxnShard::new(TxnConfig::default());
        for (key, value) in &log {
            let record = Replayed { key, value: value.as_deref(), producer: None };
            shard.replay(record).expect("well formed");
        }
        shard.loaded(self.now);
        let mut rig = Self { shard, log, appends: VecDeque::new(), markers: VecDeque::new(), ..self };
        rig.drain();
        rig
    }

    fn drain(&mut self) {
        while let Some(output) = self.shard.poll_output() {
            match output {
                TxnOutput::Reply { token, response } => {
                    assert!(self.answers.insert(token, response).is_none(), "answered twice");
                }
                TxnOutput::Append { id, records } => self.appends.push_back((id, records)),
                TxnOutput::WriteMarkers(markers) => self.markers.push_back(markers),
            }
        }
    }

    fn send(&mut self, request: TxnRequest) -> Token {
        self.tokens += 1;
        let token = Token(self.tokens);
        let mut spare = Some(ProducerId(self.next_producer_id));
        self.shard.handle(request, token, &mut spare, self.now);
        if spare.is_none() {
            self.next_producer_id += 1000;
        }
        self.drain();
        token
    }

    /// Replicates all pending appends and those that result from them. Does not write markers.
    fn replicate(&mut self) {
        while let Some((id, records)) = self.appends.pop_front() {
            self.log.extend(records);
            self.shard.appended(id, Ok(()), self.now);
            self.drain();
        }
    }

    fn fail_append(&mut self, error: ErrorCode) {
        let (id, _) = self.appends.pop_front().expect("an append");
        self.shard.appended(id, Err(error), self.now);
        self.drain();
    }

    /// Writes all pending markers and replicates the resulting records.
    fn write_markers(&mut self) {
        self.replicate();
        while let Some(markers) = self.markers.pop_front() {
            for partition in &markers.partitions {
                self.marker(&markers, partition, Ok(()));
            }
            self.replicate();
        }
    }

    fn marker(&mut self, markers: &Markers, partition: &TopicPartition, result: Result<(), ErrorCode>) {
        let Markers { transactional_id, producer, .. } = markers;
        self.shard.marker_written(transactional_id, *producer, partition, result, self.now);
        self.drain();
    }

    fn advance(&mut self, time: Duration) {
        self.now.mono = self.now.mono + time;
        self.now.wall_ms += i64::try_from(time.as_millis()).expect("a short time");
        self.shard.tick(self.now);
        self.drain();
    }

    fn answer(&mut self, token: Token) -> TxnResponse {
        self.answers.remove(&token).expect("an answer")
    }

    fn init_as(&mut self, expected: Option<Producer>) -> Result<Producer, ErrorCode> {
        let request = InitProducer { transactional_id: ID.to_owned(), timeout_ms: TIMEOUT_MS, expected };
        let token = self.send(TxnRequest::Init(request));
        self.replicate();
        match self.answer(token) {
            TxnResponse::Init(result) => result,
            other => panic!("another answer: {other:?}"),
        }
    }

    fn init(&mut self) -> Producer {
        self.init_as(None).expect("a producer")
    }

    fn add(&mut self, producer: Producer, version: i16, partitions: &[i32]) -> Result<(), ErrorCode> {
        let token = self.send(TxnRequest::Add(addition(producer, version, partitions)));
        self.replicate();
        match self.answer(token) {
            TxnResponse::Add(result) => result,
            other => panic!("another answer: {other:?}"),
        }
    }

    fn verify(&mut self, producer: Producer, partitions: &[i32]) -> Vec<ErrorCode> {
        let token = self.send(TxnRequest::Verify(addition(producer, 0, partitions)));
        match self.answer(token) {
            TxnResponse::Verify(codes) => codes.into_values().collect(),
            other => panic!("another answer: {other:?}"),
        }
    }

    /// Ends the transaction. Its markers are not written yet.
    fn end(&mut self, producer: Producer, version: i16, ending: Ending) -> Result<Producer, ErrorCode> {
        let transactional_id = ID.to_owned();
        let request = EndTransaction { transactional_id, producer, ending, client_version: version };
        let token = self.send(TxnRequest::End(request));
        self.replicate();
        match self.answer(token) {
            TxnResponse::End(result) => result,
            other => panic!("another answer: {other:?}"),
        }
    }

    fn describe(&mut self) -> TransactionState {
        let token = self.send(TxnRequest::Describe(TransactionalId(ID.into())));
        match self.answer(token) {
            TxnResponse::Describe(state) => state,
            other => panic!("another answer: {other:?}"),
        }
    }

    fn state(&mut self) -> String {
        self.describe().transaction_state.to_string()
    }
}

fn partition(partition: i32) -> TopicPartition {
    TopicPartition { topic: "orders".to_owned(), partition: PartitionId(partition) }
}

fn addition(producer: Producer, client_version: i16, partitions: &[i32]) -> AddPartitions {
    let partitions: BTreeSet<_> = partitions.iter().copied().map(partition).collect();
    AddPartitions { transactional_id: ID.to_owned(), producer, partitions, client_version }
}
