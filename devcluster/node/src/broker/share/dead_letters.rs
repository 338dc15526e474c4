//! Copies of dead letters to the dead-letter topics of share groups (KIP-1191, Kafka: `ShareGroupDLQStateManager`).
//!
//! The share partition returns the records to copy when the share coordinator has saved that they are to be archived.
//! Members do not wait for the copy. If it fails permanently, the error is logged and the records are archived anyway.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_coordinator::DeadLetters;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset, PartitionId};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::ProduceRequest;
use kr_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kr_wire::time::Mono;

use super::ShareDriver;
use super::dead_letter_batch::{DeadLetterSource, Originals};
use super::key::ShareKey;
use crate::network::links::{CallTag, Purpose};
use crate::output::Level;

/// First pause before a copy is repeated; it doubles with each attempt.
const FIRST_BACKOFF: Duration = Duration::from_millis(10);
/// Longest pause before a copy is repeated.
const MAX_BACKOFF: Duration = Duration::from_millis(500);
/// Time without progress after which a copy has failed. Kafka's five attempts take about as long.
const MAX_WAIT: Duration = Duration::from_secs(15);

/// Copies that have not ended, by number.
#[derive(Default)]
pub(crate) struct DeadLetterCopies {
    copies: BTreeMap<u64, Copying>,
    due: BTreeSet<(Mono, u64)>,
    next: u64,
}

/// Dead letters of one share partition that are being copied.
struct Copying {
    key: ShareKey,
    /// Number of the share partition, which another leader or a later run of this one may have replaced.
    share_partition: u64,
    letters: DeadLetters,
    /// Offset of the first dead letter that is not copied.
    next: Offset,
    /// Offset after the last dead letter in the request that is under way.
    sent: Offset,
    give_up_at: Mono,
    backoff: Duration,
}

impl DeadLetterCopies {
    pub(super) fn next_deadline(&self) -> Option<Mono> {
        self.due.first().map(|(at, _)| *at)
    }

    /// Adds dead letters of a share partition, which are sent in this turn.
    pub(super) fn add(&mut self, key: &ShareKey, share_partition: u64, letters: DeadLetters, now: Mono) {
        let copying = Copying {
            key: key.clone(),
            share_partition,
            next: letters.first,
            sent: letters.first,
            letters,
            give_up_at: now + MAX_WAIT,
            backoff: FIRST_BACKOFF,
        };
        self.copies.insert(self.next, copying);
        self.due.insert((now, self.next));
        self.next += 1;
    }
}

/// `timeout.ms` of the Produce requests. The connection is closed a little later.
const TIMEOUT_MS: i32 = 4_000;

/// Reason for which dead letters were not sent.
enum NotSent {
    /// Another attempt may succeed.
    Yet(String),
    Ever(String),
}

impl ShareDriver<'_> {
    /// Sends the dead letters whose time has come; true if there were any.
    pub(crate) fn run_dead_letters(&mut self) -> bool {
        let now = self.env.now.mono;
        let mut has_sent = false;
        while let Some((at, number)) = self.shares.dead_letters.due.first().copied()
            && at <= now
        {
            self.shares.dead_letters.due.pop_first();
            match self.send_dead_letters(number) {
                Ok(()) => {}
                Err(NotSent::Yet(reason)) => self.retry_dead_letters(number, &reason),
                Err(NotSent::Ever(reason)) => self.end_dead_letters(number, Err(&reason)),
            }
            has_sent = true;
        }
        has_sent
    }

    fn send_dead_letters(&mut self, number: u64) -> Result<(), NotSent> {
        let copying = self.shares.dead_letters.copies.get(&number);
        let Some(copying) = copying else { return Ok(()) };
        let group = copying.key.group.clone();
        if self.dead_letter_topic(&group).map_err(NotSent::Ever)?.is_none() {
            let reason = self.create_dead_letter_topic(&group);
            return Err(NotSent::Yet(reason.unwrap_or_else(|| "the topic does not exist yet".to_owned())));
        }

        let (leader, request, sent) = self.dead_letter_request(copying)?;
        if let Some(copying) = self.shares.dead_letters.copies.get_mut(&number) {
            copying.sent = sent;
        }

        let purpose = Purpose::DeadLetters(leader);
        let tag = CallTag::DeadLetters { copy: number };
        if !self.env.call_broker(self.quorum, purpose, tag, RequestKind::Produce(request)) {
            return Err(NotSent::Yet(format!("broker {leader} is not available")));
        }
        Ok(())
    }

    /// Returns the leader of the partition for dead letters, a request with the next of them, and the offset after it.
    fn dead_letter_request(&self, copying: &Copying) -> Result<(NodeId, ProduceRequest, Offset), NotSent> {
        let Copying { key, letters, next, .. } = copying;
        let topic = self.dead_letter_topic(&key.group).map_err(NotSent::Ever)?;
        let topic = topic.ok_or_else(|| NotSent::Yet("the topic does not exist yet".to_owned()))?;
        // The dead letters of one source partition all go to the same partition.
        let partition_count = i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX).max(1);
        let index = PartitionId(key.partition.partition.0 % partition_count);
        let leader = topic.partitions.get(&index).and_then(|partition| partition.leader);
        let leader = leader.ok_or_else(|| NotSent::Yet(format!("partition {index} has no leader")))?;
        let max_bytes = self.view().configs().topic_i64(&topic.name, "max.message.bytes");
        let max_bytes = usize::try_from(max_bytes).unwrap_or(0);

        let originals = match self.replicas.get(key.partition) {
            Some(replica) if self.view().copies_whole_records(&key.group) => {
                Originals::read(&replica.log, *next, letters.end, max_bytes)
            }
            _ => Originals::none(letters.end),
        };
        let source_topic = self.quorum.image().topic(key.partition.topic);
        let source = DeadLetterSource {
            group: &key.group,
            topic: source_topic.map_or("", |topic| &topic.name),
            partition: key.partition.partition,
            letters,
        };
        let (batch, end) = source.batch(*next, &originals, max_bytes, self.env.now.wall_ms);

        let partition = PartitionProduceData::default().with_index(index.0).with_records(Some(batch));
        let data = TopicProduceData::default()
            .with_name(StrBytes::from_string(topic.name.to_string()).into())
            .with_topic_id(topic.id.0)
            .with_partition_data(vec![partition]);
        let request =
            ProduceRequest::default().with_acks(-1).with_timeout_ms(TIMEOUT_MS).with_topic_data(vec![data]);
        Ok((leader, request, end))
    }

    /// The leader of the dead-letter partition has answered, or the connection to it is gone.
    pub(crate) fn dead_letters_answered(&mut self, number: u64, response: Option<ResponseKind>) {
        let code = match &response {
            Some(ResponseKind::Produce(response)) => {
                let partitions = response.responses.iter().flat_map(|topic| &topic.partition_responses);
                partitions.map(|partition| ErrorCode(partition.error_code)).next()
            }
            Some(_) => None,
            None => Some(ErrorCode::NETWORK_EXCEPTION),
        };
        match code.unwrap_or(ErrorCode::UNKNOWN_SERVER_ERROR) {
            ErrorCode::NONE => self.dead_letters_copied(number),
            code if code.is_retriable() => self.retry_dead_letters(number, &code.to_string()),
            code => self.end_dead_letters(number, Err(&code.to_string())),
        }
    }

    fn dead_letters_copied(&mut self, number: u64) {
        let now = self.env.now.mono;
        let DeadLetterCopies { copies, due, .. } = &mut self.shares.dead_letters;
        let Some(copying) = copies.get_mut(&number) else { return };
        if copying.sent >= copying.letters.end {
            return self.end_dead_letters(number, Ok(()));
        }
        (copying.next, copying.give_up_at, copying.backoff) = (copying.sent, now + MAX_WAIT, FIRST_BACKOFF);
        due.insert((now, number));
    }

    fn retry_dead_letters(&mut self, number: u64, reason: &str) {
        let now = self.env.now.mono;
        let DeadLetterCopies { copies, due, .. } = &mut self.shares.dead_letters;
        let Some(copying) = copies.get_mut(&number) else { return };
        if now >= copying.give_up_at {
            return self.end_dead_letters(number, Err(reason));
        }
        if !self.shares.partitions.is_current(&copying.key, copying.share_partition) {
            // The next leader copies the records.
            copies.remove(&number);
            return;
        }
        due.insert((now + copying.backoff, number));
        copying.backoff = (copying.backoff * 2).min(MAX_BACKOFF);
    }

    /// Archives dead letters, copied or not: the group continues in any case.
    fn end_dead_letters(&mut self, number: u64, result: Result<(), &str>) {
        let Some(copying) = self.shares.dead_letters.copies.remove(&number) else { return };
        let Copying { key, share_partition, letters, next, .. } = copying;
        if let Err(reason) = result {
            let topic = self.quorum.image().topic(key.partition.topic);
            let topic = topic.map_or_else(String::new, |topic| topic.name.to_string());
            let group = &key.group;
            let partition = key.partition.partition;
            let last = letters.end - 1;
            let what =
                format!("share group {group:?} archives offsets {next} to {last} of {topic}-{partition}");
            self.env.log(Level::Warn, format!("{what} without a copy in its dead-letter topic: {reason}"));
        }
        self.archive_dead_letters(&key, share_partition, &letters);
    }
}
