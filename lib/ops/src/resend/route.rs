//! Converts dead letters to the records for their targets.
//!
//! Anyone who writes to the dead-letter topic can name a target. So a target must exist, and must not be a topic in
//! which Kafka or an application keeps its state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::{AclOperation, TopicPartition};
use kr_client::{Client, ConsumedRecord, Error, NewRecord};
use kr_kafka::topic_name;
use kr_wire::ids::{Offset, PartitionId};

use super::headers::{self, Origin, Writer};
use super::originals::{NOT_FOUND, Originals};
use super::source::Letter;
use super::tally::Tally;
use super::{Destination, ResendRequest, Scope};
use crate::change::is_of_copy;
use crate::denied;
use crate::error::Kind;
use crate::keys::{KeyQuery, KeySource, LetterFacts, TopicKeys, hash_value};
use crate::report::{Failure, failures};
use crate::topic::internal::application_of;

/// Advice for records that cannot be sent.
const SKIP_HINT: &str = "to leave records behind, select them with --record or --where, and add --skip";

/// Maximum number of topics that are looked up.
const TOPICS_MAX: usize = 1_000;

/// Time by which the clock of a producer may be ahead of that of the writer of dead letters.
const CLOCK_SKEW_MS: i64 = 1_000;

/// Dead letter with the record to send; `None` if it is skipped.
pub type Routed = (Letter, Option<NewRecord>);

/// Finds the targets of records.
#[derive(Debug)]
pub struct Router {
    client: Client,
    destination: Destination,
    /// Topic for records without an origin.
    own_topic: Option<Arc<str>>,
    is_dry_run: bool,
    /// Record that is sent in place of the only selected one.
    pub correction: Option<NewRecord>,
    /// Keys that the targets have, which decide about the partitions of records.
    pub keys: BTreeMap<Arc<str>, TopicKeys>,
    /// Number of partitions of each topic that was looked up, or the reason why it cannot be used.
    topics: BTreeMap<Arc<str>, Result<usize, Box<Failure>>>,
}

impl Router {
    /// Creates a router. For a dry run, it also predicts the targets that the brokers would deny.
    pub fn new(client: &Client, request: &ResendRequest, is_dry_run: bool) -> Self {
        Self {
            client: client.clone(),
            destination: request.destination.clone(),
            own_topic: matches!(request.scope, Scope::Record(..)).then(|| Arc::clone(&request.topic)),
            is_dry_run,
            correction: None,
            keys: BTreeMap::new(),
            topics: BTreeMap::new(),
        }
    }

    /// Rejects all later records for a target.
    pub fn close(&mut self, target: Arc<str>, reason: Failure) {
        self.topics.insert(target, Err(Box::new(reason)));
    }

    /// Returns the records that can be sent, in their order. The others fail in the tally. Reads the originals of dead letters
    /// that lack parts of them.
    pub async fn route(&mut self, letters: Vec<Letter>, tally: &mut Tally) -> Result<Vec<Routed>, Error> {
        if self.destination == Destination::Skip {
            return Ok(letters.into_iter().map(|letter| (letter, None)).collect());
        }

        if let Some(correction) = &self.correction {
            return Ok(letters.into_iter().map(|letter| (letter, Some(correction.clone()))).collect());
        }

        let mut accepted = Vec::new();
        let mut wanted_originals: BTreeMap<TopicPartition, BTreeSet<Offset>> = BTreeMap::new();
        for letter in letters {
            let origin = headers::origin(&letter.record.headers, &letter.record.topic);
            let target = self.target(&letter.record, origin.as_ref()).await?;
            if target.is_ok()
                && let Some(origin) = &origin
                && needs_original(&letter.record, origin)
                && let Some((partition, offset)) = position_of_original(origin)
            {
                wanted_originals.entry(partition).or_default().insert(offset);
            }
            match target {
                Ok(target) => accepted.push((letter, origin, target)),
                Err(reason) => tally.fail(&letter.record, *reason),
            }
        }

        let originals = Originals::read(&self.client, wanted_originals).await;
        let mut routed = Vec::new();
        for (letter, origin, target) in accepted {
            match new_record(&letter.record, origin.as_ref(), target, &originals, tally) {
                Ok(record) => routed.push((letter, Some(self.placed(record)))),
                Err(reason) => tally.fail(&letter.record, *reason),
            }
        }
        Ok(routed)
    }

    /// Gives a record the partition of its key.
    fn placed(&self, record: NewRecord) -> NewRecord {
        let partition =
            self.keys.get(&record.topic).and_then(|keys| keys.partition(&KeyQuery::new(&record, None)?));
        NewRecord { partition: partition.or(record.partition), ..record }
    }

    /// Returns the target of a record. The inner error concerns only this record, and the outer one ends the run.
    async fn target(
        &mut self,
        record: &ConsumedRecord,
        origin: Option<&Origin>,
    ) -> Result<Result<Target, Box<Failure>>, Error> {
        let topic = match self.target_topic(record, origin) {
            Ok(topic) => topic,
            Err(reason) => return Ok(Err(reason)),
        };
        let partition_count = match self.partitions(&topic).await? {
            Ok(count) => count,
            Err(reason) => return Ok(Err(reason)),
        };

        // A record that returns to a topic that it was in keeps its partition, if that exists.
        let former_partition = if topic == record.topic {
            Some(record.partition)
        } else {
            origin.filter(|origin| origin.topic == topic).and_then(|origin| origin.partition)
        };
        let exists =
            |partition: &PartitionId| usize::try_from(partition.0).is_ok_and(|index| index < partition_count);
        Ok(Ok(Target { topic, partition: former_partition.filter(exists) }))
    }

    /// Returns the topic that the user or a header names. Fails if that topic, or the one from which the original would be
    /// read, must not be used.
    fn target_topic(
        &self,
        record: &ConsumedRecord,
        origin: Option<&Origin>,
    ) -> Result<Arc<str>, Box<Failure>> {
        let (topic, is_named_by_user) = if let Destination::Topic(topic) = &self.destination {
            (topic, true)
        } else if let Some(origin) = origin {
            (&origin.topic, false)
        } else if let Some(topic) = &self.own_topic {
            (topic, true)
        } else {
            let reason = Failure::new("NO_ORIGIN", &*record.topic, "no header names the topic to send it to");
            let hint = "name a topic with --to, or skip a record with --record PARTITION:OFFSET --skip";
            return Err(Box::new(reason.hint(hint)));
        };
        if let Some(reason) = refusal(topic, is_named_by_user) {
            return Err(Box::new(reason));
        }

        // Headers must not make the command read an internal topic either.
        if let Some(origin) = origin
            && needs_original(record, origin)
            && origin.topic != *topic
            && let Some(reason) = refusal(&origin.topic, false)
        {
            return Err(Box::new(reason));
        }
        Ok(Arc::clone(topic))
    }

    /// Returns the number of partitions of a target.
    pub async fn partitions(&mut self, topic: &Arc<str>) -> Result<Result<usize, Box<Failure>>, Error> {
        if let Some(known) = self.topics.get(topic) {
            return Ok(known.clone());
        }
        if self.topics.len() >= TOPICS_MAX {
            let message = format!("the headers name more than {TOPICS_MAX} topics");
            return Ok(Err(Box::new(Failure::new("TOO_MANY_TARGETS", "", message))));
        }
        let found = partition_count(&self.client, topic, self.is_dry_run).await?;
        self.topics.insert(Arc::clone(topic), found.clone());
        Ok(found)
    }
}

/// Returns the number of partitions of a target, or the reason why it cannot be used. A dry run also checks the right to write.
pub(super) async fn partition_count(
    client: &Client,
    topic: &Arc<str>,
    is_dry_run: bool,
) -> Result<Result<usize, Box<Failure>>, Error> {
    let mut found = Ok(0);
    for (name, described) in client.describe_topics(&[topic]).await? {
        found = described
            .map(|topic| topic.partitions.len())
            .map_err(|error| Box::new(Failure::of(name, &error)));
    }
    if is_dry_run && found.is_ok() {
        let denied = denied::topics(client, &[topic], AclOperation::Write, "write to").await;
        found = failures(denied).pop().map_or(found, |denial| Err(Box::new(denial)));
    }
    Ok(found)
}

/// Place to which a record is sent. Without a partition, its key selects one.
struct Target {
    topic: Arc<str>,
    partition: Option<PartitionId>,
}

/// Returns the reason why a topic must not be used, if there is one.
pub(super) fn refusal(topic: &str, is_named_by_user: bool) -> Option<Failure> {
    let refused = |owner: &str| {
        let message = format!("\"{topic}\" is an internal topic of {owner}");
        Failure { kind: Kind::Refused, ..Failure::new("INTERNAL_TOPIC", topic, message) }
    };
    if topic_name::is_internal(topic) {
        return Some(refused("Kafka").hint(SKIP_HINT));
    }
    if is_named_by_user {
        return None;
    }
    let owner = topic_name::system_owner(topic).or_else(|| application_of(topic));
    Some(
        refused(owner?).hint(
            "to send records to that topic anyway, select them with --where, and name the topic with --to",
        ),
    )
}

/// Returns true if a dead letter lacks parts of the failed record. That of a share group never has its headers. Streams
/// leaves out key and value if its producer has rejected a result.
fn needs_original(letter: &ConsumedRecord, origin: &Origin) -> bool {
    origin.writer == Writer::ShareGroup || (letter.key.is_none() && letter.value.is_none())
}

/// Describes a stored record as the source of its unedited `copy`.
pub(super) fn key_source(stored: &ConsumedRecord, copy: &NewRecord) -> KeySource {
    if stored.topic == copy.topic {
        return KeySource::Stored(stored.offset);
    }

    let origin = headers::origin(&stored.headers, &stored.topic);
    let is_redirected = origin.as_ref().is_some_and(|origin| origin.topic != copy.topic);
    KeySource::Letter(LetterFacts {
        value_hash: hash_value(copy.value.as_deref()),
        timestamp_ms: origin.as_ref().and_then(|origin| origin.timestamp_ms).or(stored.timestamp_ms),
        offset: if is_redirected { None } else { origin.and_then(|origin| origin.offset) },
        is_redirected,
    })
}

/// Returns the position of the record that has failed.
fn position_of_original(origin: &Origin) -> Option<(TopicPartition, Offset)> {
    let partition = TopicPartition::new(Arc::clone(&origin.topic), origin.partition?);
    Some((partition, origin.offset?))
}

/// Builds the record for the target: a copy of the dead letter, or of the original if the dead letter lacks parts of it.
/// Fails if the dead letter has no payload, and the original cannot be read or seems to be another record.
fn new_record(
    letter: &ConsumedRecord,
    origin: Option<&Origin>,
    target: Target,
    originals: &Originals,
    tally: &mut Tally,
) -> Result<NewRecord, Box<Failure>> {
    let copy_of_letter = copy_letter(letter, origin, target);
    let Some(origin) = origin else { return Ok(copy_of_letter) };
    if !needs_original(letter, origin) {
        return Ok(copy_of_letter);
    }

    let has_payload = letter.key.is_some() || letter.value.is_some();
    let original = match find_original(origin, originals) {
        Ok(original) => original,
        Err(_) if has_payload => {
            tally.copies += 1;
            return Ok(copy_of_letter);
        }
        Err(reason) => return Err(Box::new(nothing_to_send(*reason))),
    };

    // The offset has another record if the topic was created again.
    let is_other_record = has_payload && (original.key != letter.key || original.value != letter.value);
    if is_other_record {
        tally.copies += 1;
        return Ok(copy_of_letter);
    }

    if !has_payload && !timestamps_fit(letter.timestamp_ms, origin.timestamp_ms, original.timestamp_ms) {
        return Err(Box::new(other_record(original)));
    }

    if !has_payload && origin.timestamp_ms.is_none() && letter.batch.producer_id.is_some_and(is_of_copy) {
        return Err(Box::new(copied_letter(original)));
    }

    tally.originals.entry(Arc::clone(&copy_of_letter.topic)).or_default().insert(origin.topic.to_string());
    let ConsumedRecord { key, value, headers, .. } = original.clone();
    Ok(NewRecord { key, value, headers, ..copy_of_letter })
}

/// Returns true if a record can be the original of a dead letter: it has the timestamp that a header names, or else it is
/// not newer than the dead letter.
fn timestamps_fit(letter_ms: Option<i64>, header_ms: Option<i64>, original_ms: Option<i64>) -> bool {
    match (header_ms, letter_ms, original_ms) {
        (Some(header), _, Some(original)) => header == original,
        (None, Some(letter), Some(original)) => original <= letter.saturating_add(CLOCK_SKEW_MS),
        _ => true,
    }
}

/// Returns the failure of a dead letter without a payload whose position has a record with an unfitting timestamp.
fn other_record(ConsumedRecord { topic, partition, offset, .. }: &ConsumedRecord) -> Failure {
    let message = format!(
        "the dead letter has no payload, and the timestamp of record {partition}:{offset} of \"{topic}\" does not fit it: \
        the topic may have been created again, or the clocks of the producers differ"
    );
    Failure::new("OTHER_RECORD", &**topic, message).hint(format!(
        "if it is the right record, send it with `kr resend {topic} --record {partition}:{offset}`; {SKIP_HINT}"
    ))
}

/// Returns the failure of a dead letter without a payload that `kr copy` has written.
fn copied_letter(ConsumedRecord { topic, partition, offset, .. }: &ConsumedRecord) -> Failure {
    let message = format!(
        "the dead letter has no payload, and was written by `kr copy`, which changes offsets: \
        {partition}:{offset} of \"{topic}\" may be another record"
    );
    Failure::new("OTHER_RECORD", &**topic, message).hint(format!(
        "find the record, and send it with `kr resend {topic} --record PARTITION:OFFSET`; {SKIP_HINT}"
    ))
}

/// Copies a dead letter without the headers that its writer has added. The copy gets the time of sending, because retention
/// could delete an old record at once.
fn copy_letter(letter: &ConsumedRecord, origin: Option<&Origin>, target: Target) -> NewRecord {
    let mut headers = letter.headers.clone();
    if let Some(origin) = origin {
        headers.retain(|header| !origin.writer.owns(header));
    }

    NewRecord {
        topic: target.topic,
        partition: target.partition,
        key: letter.key.clone(),
        value: letter.value.clone(),
        headers,
        timestamp_ms: None,
    }
}

/// Returns the record at the position that the headers of a dead letter name.
fn find_original<'a>(origin: &Origin, originals: &'a Originals) -> Result<&'a ConsumedRecord, Box<Failure>> {
    let Some((partition, offset)) = position_of_original(origin) else {
        return Err(Box::new(Failure::new(
            NOT_FOUND,
            &*origin.topic,
            "no header has its partition and offset",
        )));
    };
    originals.at(&partition, offset)
}

/// Returns the failure of a dead letter without a payload, from the reason why its original cannot be read.
fn nothing_to_send(reason: Failure) -> Failure {
    let message =
        format!("the dead letter has no payload, and the original cannot be read: {}", reason.message);
    let hint = reason.hint.or_else(|| Some(SKIP_HINT.to_owned()));
    Failure { message, hint, ..reason }
}

#[cfg(test)]
mod tests {
    use super::{refusal, timestamps_fit};

    #[test]
    fn original_has_the_timestamp_of_the_header_or_is_not_newer_than_its_dead_letter() {
        let fits = |header, original| timestamps_fit(Some(50_000), header, Some(original));
        assert_eq!(
            [0, 50_000, 50_900, 52_000].map(|original| fits(None, original)),
            [true, true, true, false]
        );
        assert_eq!([90_000, 7].map(|original| fits(Some(90_000), original)), [true, false]);
        assert!(timestamps_fit(None, None, Some(7)));
    }

    #[test]
    fn only_the_user_can_name_the_internal_topic_of_an_application() {
        let is_refused =
            |topic| [false, true].map(|is_named_by_user| refusal(topic, is_named_by_user).is_some());
        assert_eq!(is_refused("__consumer_offsets"), [true, true]);
        for topic in ["_schemas", "__amazon_msk_canary", "connect-configs", "shop-counts-changelog"] {
            assert_eq!(is_refused(topic), [true, false], "{topic}");
        }
        assert_eq!(is_refused("orders"), [false, false]);
    }
}
