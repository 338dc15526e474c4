//! Checks that a record for a compacted topic goes to the partition that has its key, where it replaces the old value.
//!
//! A sample shows the partitioner of the topic's producers, and records without a partition follow it. All keys are read
//! only for a tombstone, or if the sample or a record departs from that partitioner.

use std::sync::Arc;

use kr_client::produce::partitioner::Partitioner;
use kr_client::{Client, NewRecord};
use kr_text::shell;
use kr_wire::ids::PartitionId;

use super::{
    IGNORE_PARTITION, OutgoingRecord, RecordFinding, ReviewOptions, is_tombstone, odds, partitioner_hint,
};
use crate::finding::{Finding, Mistake};
use crate::keys::{Fit, Gap, KeyLog, KeyPattern, LiveKeys, ReadLimit, Sample, fits};
use crate::review::keys::{describe_gap, partitioner_name};

/// Number of keys below which too many fit a partitioner by chance.
const KEYS_MIN: usize = 5;

/// Odds against a fit by chance from which another partitioner replaces the default.
const ADOPTION_ODDS: u64 = 1_000;

/// A topic still follows a partitioner if one of this many keys is elsewhere.
const KEYS_PER_STRAY: usize = 20;

/// Keys that a compacted topic had before the run.
#[derive(Debug)]
pub(super) struct CompactedTopic {
    rule: PlacementRule,
    log: KeyLog,
    /// `None` until a record needs them.
    live_keys: Option<Result<LiveKeys, Gap>>,
    /// True if the topic cannot be read, or its mistake was reported.
    is_settled: bool,
}

impl CompactedTopic {
    /// Reads a sample. `is_compacted` is `None` if the cleanup policy is unknown.
    pub async fn read(
        client: &Client,
        name: &Arc<str>,
        partition_count: i32,
        options: ReviewOptions,
        is_compacted: Option<bool>,
    ) -> Self {
        let mut log = KeyLog::locate(client, name, partition_count).await;
        let sampled = log.sample(client).await;
        let is_settled = sampled.is_err();
        let (samples, live_keys) = sampled.map_err(|gap| log.gap = Some(gap)).unwrap_or_default();

        let topic =
            TopicFacts { name: Arc::clone(name), partition_count, is_policy_known: is_compacted.is_some() };
        let rule = PlacementRule::new(topic, &samples, options);
        Self { rule, log, live_keys: live_keys.map(Ok), is_settled }
    }

    /// Returns the notes about the sample.
    pub fn notes(&self) -> impl Iterator<Item = Finding> {
        let PlacementRule { topic, partitioner, is_adopted, .. } = &self.rule;
        let name = &topic.name;
        let adoption = is_adopted.then(|| {
            format!(
                "the keys of \"{name}\" fit the partitioner {}, so kr uses it",
                partitioner_name(*partitioner)
            )
        });
        let gap = self.log.gap.as_ref().filter(|_| topic.is_policy_known);
        let gap = gap.map(|gap| format!("cannot check where \"{name}\" has its keys: {}", describe_gap(gap)));
        adoption.into_iter().chain(gap).map(Finding::note)
    }

    /// Selects the partitions of records, and finds the first one that misses its key.
    pub async fn check(
        &mut self,
        client: &Client,
        records: &mut [OutgoingRecord<'_>],
    ) -> Option<RecordFinding> {
        let mut first = None;
        for (index, outgoing) in records.iter_mut().enumerate() {
            if !self.is_settled {
                first = self.check_record(client, outgoing).await.map(|finding| (index, finding));
                self.is_settled = first.is_some();
            }
            if self.rule.is_adopted {
                outgoing.record.partition = self.rule.partition(outgoing.record);
            }
        }
        first
    }

    async fn check_record(&mut self, client: &Client, outgoing: &mut OutgoingRecord<'_>) -> Option<Finding> {
        let record = &*outgoing.record;
        if let Some(finding) = self.rule.check_serialization(record) {
            return Some(finding);
        }

        let limit = self.rule.read_limit(record)?;
        let live_keys = match &mut self.live_keys {
            Some(live_keys) => live_keys,
            unread => unread.insert(Box::pin(client.without_gaps(self.log.live_keys(client, limit))).await),
        };
        match live_keys {
            Ok(live_keys) => {
                outgoing.reaches_key = self.rule.reaches_key(record, live_keys);
                self.rule.check(record, live_keys)
            }
            Err(gap) => self.rule.check_unsearched(record, gap),
        }
    }
}

/// Agreement of the keys of a topic with the partitioner of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Agreement {
    All,
    /// A few keys are elsewhere.
    Most,
    Few,
}

impl Agreement {
    fn of(samples: &[Sample], partitioner: Partitioner, count: i32) -> Self {
        match samples.iter().filter(|sample| !fits(sample, partitioner, count)).count() {
            0 => Self::All,
            strays if strays * KEYS_PER_STRAY <= samples.len() => Self::Most,
            _ => Self::Few,
        }
    }
}

#[derive(Debug)]
struct TopicFacts {
    name: Arc<str>,
    partition_count: i32,
    /// False if the topic may not be compacted.
    is_policy_known: bool,
}

/// Partitioner of the run, and its agreement with the topic. Does no I/O.
#[derive(Debug)]
struct PlacementRule {
    topic: TopicFacts,
    partitioner: Partitioner,
    /// True if the sample has replaced the default partitioner.
    is_adopted: bool,
    agreement: Agreement,
    /// True if the sample proves the partitioner, so that the partitions in the input must follow it, also for new keys.
    binds_input: bool,
    /// Partitioner that fits the sample best.
    inferred: Partitioner,
    /// True if the sample shows that no key is text, and no option says how the keys are written.
    has_binary_keys: bool,
}

impl PlacementRule {
    fn new(topic: TopicFacts, samples: &[Sample], options: ReviewOptions) -> Self {
        let named = options.named_partitioner;
        let count = topic.partition_count;
        let KeyPattern { partitioner: inferred, fit } = KeyPattern::infer(samples, count, None);
        let has_evidence = topic.is_policy_known && samples.len() >= KEYS_MIN;
        // With two partitions, half of any keys fit each partitioner.
        let is_proven = match fit {
            Fit::Grown(_) => true,
            _ => {
                Agreement::of(samples, inferred, count) != Agreement::Few
                    && odds(count, samples.len()) >= ADOPTION_ODDS
            }
        };
        let is_adopted = named.is_none() && has_evidence && is_proven && inferred != Partitioner::default();

        let partitioner = if is_adopted { inferred } else { named.unwrap_or_default() };
        let agreement = Agreement::of(samples, partitioner, count);
        let binds_input = has_evidence && agreement == Agreement::All && !options.has_fixed_partition;
        let has_binary_keys =
            has_evidence && !options.has_typed_keys && samples.iter().all(|(key, _)| key.contains(&0));
        Self { topic, partitioner, is_adopted, agreement, binds_input, inferred, has_binary_keys }
    }

    fn by_key(&self, record: &NewRecord) -> Option<PartitionId> {
        self.partitioner.by_key(record.key.as_ref()?, self.topic.partition_count)
    }

    /// Returns the partition that a record goes to, or `None` if that is left to chance.
    fn partition(&self, record: &NewRecord) -> Option<PartitionId> {
        record.partition.or_else(|| self.by_key(record))
    }

    /// Returns true if a record goes where the partitioner puts its key.
    fn follows_partitioner(&self, record: &NewRecord) -> bool {
        self.partitioner != Partitioner::Random
            && (record.partition.is_none() || record.partition == self.by_key(record))
    }

    /// Returns the effort for finding the other records of a key, or `None` if they do not matter.
    fn read_limit(&self, record: &NewRecord) -> Option<ReadLimit> {
        let is_checked = self.topic.is_policy_known || is_tombstone(record);
        if record.key.is_none() || self.topic.partition_count == 1 || !is_checked {
            return None;
        }

        match self.agreement {
            _ if !self.follows_partitioner(record) => Some(ReadLimit::Search),
            // One key can be out of place, and a deletion that misses it is hard to notice.
            Agreement::All => is_tombstone(record).then_some(ReadLimit::Precaution),
            Agreement::Most => Some(ReadLimit::Precaution),
            Agreement::Few => Some(ReadLimit::Search),
        }
    }

    /// Refuses a key of text among binary ones, such as numbers and keys with a schema id, because it equals none of them.
    fn check_serialization(&self, record: &NewRecord) -> Option<Finding> {
        let key = record.key.as_deref().filter(|key| self.has_binary_keys && !key.is_empty())?;
        let is_text = str::from_utf8(key).is_ok_and(|text| !text.contains(char::is_control));
        is_text.then(|| {
            let text = format!("its key is text, but the keys of topic \"{}\" are binary", self.topic.name);
            Finding::mistake(Mistake::MisreadInput, text)
                .hint("name the type of the keys, as in --key-type long, or encode them with --encode")
        })
    }

    fn reaches_key(&self, record: &NewRecord, live_keys: &LiveKeys) -> bool {
        let partition = self.partition(record);
        record.key.as_ref().is_some_and(|key| live_keys.partitions(key).any(|home| Some(home) == partition))
    }

    /// Returns the mistake of a record, or else applies the record to the keys.
    fn check(&mut self, record: &NewRecord, live_keys: &mut LiveKeys) -> Option<Finding> {
        let key = record.key.as_ref()?;
        let partition = self.partition(record);
        let reaches_key = self.reaches_key(record, live_keys);

        // A key that is already split can be updated, and deleted in one partition after the other.
        let may_leave_others = reaches_key && (record.partition.is_some() || !is_tombstone(record));
        let other_home = live_keys.partitions(key).find(|home| Some(*home) != partition);
        if !may_leave_others && let Some(home) = other_home {
            return Some(self.missed_key(record, home));
        }
        if !reaches_key
            && !is_tombstone(record)
            && let Some(finding) = self.check_new_key(record)
        {
            return Some(finding);
        }

        live_keys.apply(key, partition?, !is_tombstone(record));
        if self.agreement == Agreement::All && !self.follows_partitioner(record) {
            self.agreement = Agreement::Most;
        }
        None
    }

    /// Refuses a partition from the input in which later records of the topic's producers would miss the key.
    fn check_new_key(&self, record: &NewRecord) -> Option<Finding> {
        let (partition, expected) = record.partition.zip(self.by_key(record))?;
        (self.binds_input && partition != expected).then(|| {
            let text = format!(
                "it names partition {partition}, but the producers of topic \"{}\" put its key into partition {expected}",
                self.topic.name
            );
            Finding::mistake(Mistake::MisplacedKey, text).hint(IGNORE_PARTITION)
        })
    }

    fn missed_key(&self, record: &NewRecord, home: PartitionId) -> Finding {
        let effect = if is_tombstone(record) {
            "this tombstone would not delete it"
        } else {
            "compaction would keep both values"
        };
        let destination = match self.partition(record) {
            Some(partition) => format!("partition {partition}"),
            None => "any partition".to_owned(),
        };
        let text = format!(
            "it goes to {destination} of topic \"{}\", but its key has a value in partition {home}, so {effect}",
            self.topic.name
        );

        let key = record.key.as_deref().unwrap_or_default();
        let is_explained = self.inferred.by_key(key, self.topic.partition_count) == Some(home);
        let hint = if self.binds_input && record.partition.is_some() {
            IGNORE_PARTITION.to_owned()
        } else if is_explained && self.inferred != self.partitioner {
            partitioner_hint(self.inferred)
        } else {
            format!("send the records of this key with -p {home}")
        };
        Finding::mistake(Mistake::MisplacedKey, text).hint(hint)
    }

    /// Judges a record by the sample alone.
    fn check_unsearched(&self, record: &NewRecord, gap: &Gap) -> Option<Finding> {
        let is_trusted = match self.agreement {
            Agreement::All | Agreement::Most => self.follows_partitioner(record),
            // The user may know the rule that the topic follows.
            Agreement::Few => record.partition.is_some(),
        };
        if is_trusted {
            return None;
        }

        let text = format!(
            "topic \"{}\" places its keys in another way, so this record may miss the value of its key: {}",
            self.topic.name,
            describe_gap(gap)
        );
        let hint = format!(
            "find the partition of a key with `kr consume {} --key KEY -o wide`, and name it with -p",
            shell::operand(&self.topic.name)
        );
        Some(Finding::mistake(Mistake::MisplacedKey, text).hint(hint))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COUNT: i32 = 6;

    fn samples(keys: usize, partitioner: Partitioner) -> Vec<Sample> {
        let keys = (0..keys).map(|index| format!("key-{index}").into_bytes());
        keys.map(|key| (key.clone(), partitioner.by_key(&key, COUNT).unwrap())).collect()
    }

    fn rule(samples: &[Sample], named: Option<Partitioner>) -> PlacementRule {
        PlacementRule::new(
            TopicFacts { name: "t".into(), partition_count: COUNT, is_policy_known: true },
            samples,
            ReviewOptions { named_partitioner: named, ..ReviewOptions::default() },
        )
    }

    fn record(value: Option<&'static str>, partition: Option<PartitionId>) -> NewRecord {
        let (key, value) = (Some("k".into()), value.map(Into::into));
        NewRecord { topic: "t".into(), partition, key, value, headers: Vec::new(), timestamp_ms: None }
    }

    #[test]
    fn partitioner_of_the_topic_is_adopted_only_with_evidence_and_without_a_named_one() {
        let selected = |keys, named| rule(&samples(keys, Partitioner::Consistent), named).partitioner;
        assert_eq!(selected(30, None), Partitioner::Consistent);
        assert_eq!(selected(2, None), Partitioner::Murmur2);
        assert_eq!(selected(30, Some(Partitioner::Murmur2)), Partitioner::Murmur2);
    }

    #[test]
    fn keys_of_a_topic_that_had_one_partition_prove_no_partitioner() {
        for (keys, set) in [10, 300].into_iter().flat_map(|keys| (0..20).map(move |set| (keys, set))) {
            let samples = (0..keys).map(|key| (format!("{set}-user-{key}").into_bytes(), PartitionId(0)));
            let topic = TopicFacts { name: "t".into(), partition_count: 2, is_policy_known: true };
            let rule = PlacementRule::new(topic, &Vec::from_iter(samples), ReviewOptions::default());
            assert!(!rule.is_adopted, "{keys} keys of set {set}");
        }
    }

    #[test]
    fn values_for_a_regular_topic_need_no_search() {
        let regular = rule(&samples(30, Partitioner::Murmur2), None);
        assert_eq!(regular.read_limit(&record(Some("v"), None)), None);
        assert_eq!(regular.read_limit(&record(None, None)), Some(ReadLimit::Precaution));

        let irregular = rule(&samples(30, Partitioner::Fnv1a), Some(Partitioner::Murmur2));
        assert_eq!(irregular.read_limit(&record(Some("v"), None)), Some(ReadLimit::Search));
    }

    #[test]
    fn record_is_refused_if_it_leaves_a_value_of_its_key_behind() {
        let own = Partitioner::Murmur2.by_key(b"k", COUNT).unwrap();
        let other = PartitionId((own.0 + 1) % COUNT);
        // The results are those of a value and a tombstone, first by the partitioner and then with `other` as partition.
        for (homes, expected) in [
            (&[][..], [false, false, false, false]),
            (&[own], [false, false, true, true]),
            (&[other], [true, true, false, false]),
            (&[own, other], [false, true, false, false]),
        ] {
            let is_refused = |(value, partition)| {
                let mut live_keys = LiveKeys::default();
                homes.iter().for_each(|home| live_keys.apply(b"k", *home, true));
                rule(&[], None).check(&record(value, partition), &mut live_keys).is_some()
            };
            let records = [(Some("v"), None), (None, None), (Some("v"), Some(other)), (None, Some(other))];
            assert_eq!(records.map(is_refused), expected, "{homes:?}");
        }
    }

    #[test]
    fn new_key_from_the_input_must_follow_a_proven_partitioner() {
        let own = Partitioner::Consistent.by_key(b"k", COUNT).unwrap();
        let is_refused = |keys, partition| {
            let mut rule = rule(&samples(keys, Partitioner::Consistent), None);
            rule.check(&record(Some("v"), Some(partition)), &mut LiveKeys::default()).is_some()
        };
        let other = PartitionId((own.0 + 1) % COUNT);
        assert_eq!([is_refused(30, other), is_refused(30, own), is_refused(2, other)], [true, false, false]);
    }

    #[test]
    fn value_of_the_same_run_counts_as_an_earlier_record() {
        let other = PartitionId((Partitioner::Murmur2.by_key(b"k", COUNT).unwrap().0 + 1) % COUNT);
        let mut rule = rule(&[], None);
        let mut live_keys = LiveKeys::default();
        assert_eq!(rule.check(&record(Some("v"), Some(other)), &mut live_keys), None);

        let later = record(Some("w"), None);
        assert!(rule.read_limit(&later).is_some() && rule.check(&later, &mut live_keys).is_some());
    }

    #[test]
    fn one_stray_key_does_not_block_a_topic_that_is_too_large_to_search() {
        let mut samples = samples(100, Partitioner::Murmur2);
        samples[0].1 = PartitionId((samples[0].1.0 + 1) % COUNT);
        assert_eq!(rule(&samples, None).check_unsearched(&record(None, None), &Gap::CutShort(5)), None);
    }

    #[test]
    fn key_of_text_is_refused_only_among_binary_keys() {
        let numbers =
            Vec::from_iter((0..10_i64).map(|number| (number.to_be_bytes().to_vec(), PartitionId(0))));
        let is_refused = |samples: &[Sample], key: &'static [u8]| {
            let record = NewRecord { key: Some(key.into()), ..record(None, None) };
            rule(samples, None).check_serialization(&record).is_some()
        };
        assert!(is_refused(&numbers, b"123"));
        assert!(
            !is_refused(&numbers, b"\0\0\0\x7b") && !is_refused(&samples(10, Partitioner::Murmur2), b"123")
        );
    }

    #[test]
    fn topic_that_is_too_large_to_search_is_judged_by_its_sample() {
        let is_refused = |named, partition| {
            let rule = rule(&samples(30, Partitioner::Consistent), named);
            rule.check_unsearched(&record(None, partition), &Gap::CutShort(5)).is_some()
        };
        assert!(!is_refused(None, None));
        assert!(is_refused(Some(Partitioner::Murmur2), None));
        assert!(!is_refused(Some(Partitioner::Murmur2), Some(PartitionId(0))));
    }
}
