//! Reads the topic and selects the records to send. Changes nothing, and keeps only their offsets in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use kr_client::admin::{AclOperation, OffsetSpec, TopicPartition};
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Client, ConsumedRecord, NewRecord, ReadPlan, StartAt, StopBefore};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{Offset, PartitionId};

use super::originals::Originals;
use super::progress::{Mark, Progress};
use super::route::{Router, key_source};
use super::source::{Letter, Source};
use super::tally::Tally;
use super::{Destination, History, ResendRequest, Scope, headers};
use crate::change::{Resend, ResendTarget, ResentKeys};
use crate::denied;
use crate::error::{Kind, OpsError};
use crate::group::changeable::find_changeable_groups;
use crate::keys::{self, Doubt, KeyQuery, KeySearchProgress, KeyWatch, SearchedTopic, TopicKeys};
use crate::report::{Failure, successes};
use crate::topic::partition_set::unknown_partition;
use crate::topic::usage::known_readers;

/// Name of the failure of a single record that is done.
pub(super) const ALREADY_SENT: &str = "ALREADY_SENT";

/// Maximum number of keys that are searched in one target, and of the records that are checked for them.
pub(super) const KEYS_MAX: usize = 10_000;
const CHECKED_RECORDS_MAX: usize = 500_000;

/// Records that a run sends.
#[derive(Debug)]
pub struct ResendPlan {
    /// Number of records for each target, and the records that cannot be sent.
    pub tally: Tally,
    /// Group that stores the progress; `None` for a single record that is no dead letter.
    pub(super) group: Option<String>,
    pub(super) partitions: BTreeMap<TopicPartition, PartitionPlan>,
    pub(super) router: Router,
    /// Keys of the compacted targets. A record is sent only while its key is unchanged.
    pub(super) watches: BTreeMap<Arc<str>, KeyWatch>,
    topic: Arc<str>,
    keys: BTreeMap<Arc<str>, SelectedKeys>,
}

/// Keys of the selected records for one target.
#[derive(Debug, Default)]
struct SelectedKeys {
    /// Position and key of each record, in the order of sending.
    records: Vec<((PartitionId, Offset), KeyQuery)>,
    /// Index of the last record of each key, which is the one that compaction keeps.
    last_records: BTreeMap<Vec<u8>, usize>,
    /// Number of records that exceed the limits.
    unchecked: u64,
}

impl SelectedKeys {
    fn add(&mut self, stored: &ConsumedRecord, record: &NewRecord) {
        let Some(query) = KeyQuery::from_source(record, Some(key_source(stored, record))) else { return };
        let is_searched = self.last_records.len() < KEYS_MAX || self.last_records.contains_key(&query.key);
        if is_searched && self.records.len() < CHECKED_RECORDS_MAX {
            self.last_records.insert(query.key.clone(), self.records.len());
            self.records.push(((stored.partition, stored.offset), query));
        } else {
            self.unchecked += 1;
        }
    }

    /// Returns the last record of each key.
    fn last(&self) -> impl Iterator<Item = &((PartitionId, Offset), KeyQuery)> {
        self.last_records.values().map(|index| &self.records[*index])
    }

    /// Judges the records by the keys that their target has.
    fn judge(&self, topic: &str, found: &TopicKeys) -> ResentKeys {
        let placements = self
            .last()
            .map(|((partition, offset), query)| (format!("{partition}:{offset}"), found.place(query)));

        let is_outdated = |query| found.place(query).doubts.iter().any(Doubt::is_outdated);
        let mut outdated: Vec<_> = self
            .records
            .iter()
            .filter(|(_, query)| is_outdated(query))
            .map(|(position, _)| *position)
            .collect();
        outdated.sort();

        ResentKeys {
            topic: topic.to_owned(),
            is_compacted: found.is_compacted(),
            doubtful: placements.filter(|(_, placement)| !placement.doubts.is_empty()).collect(),
            outdated,
            unchecked: if found.may_be_compacted() { self.unchecked } else { 0 },
        }
    }
}

/// Selected records and progress of one partition.
#[derive(Debug)]
pub(super) struct PartitionPlan {
    /// Progress that the group has.
    pub stored: Progress,
    /// Progress to store next.
    pub progress: Progress,
    /// Offsets of the selected records, marked as unconfirmed.
    pub selected: Progress,
}

impl PartitionPlan {
    fn select(&mut self, offsets: Range<Offset>) {
        self.selected.set(offsets, Mark::Unconfirmed);
    }

    pub fn is_selected(&self, offset: Offset) -> bool {
        self.selected.mark(offset) == Mark::Unconfirmed
    }
}

/// Selects the records for which `matches` returns true. Its error is the reason why it cannot test a record. A dry run
/// also predicts what the brokers would deny.
pub(super) async fn plan(
    client: &Client,
    request: &ResendRequest,
    is_dry_run: bool,
    mut matches: impl AsyncFnMut(&ConsumedRecord) -> Result<bool, Box<Failure>>,
) -> Result<ResendPlan, OpsError> {
    let mut tally = Tally::default();
    let partitions = partitions(client, request, &mut tally.failures).await?;
    let group = uses_group(client, request).await?.then(|| request.group.clone());
    let partitions = read_progress(client, group.as_deref(), partitions, is_dry_run, &mut tally).await?;

    let mut source = Source::new(client, partitions.iter().map(|part| read_plan(request, part)).collect());
    let router = Router::new(client, request, is_dry_run);
    let topic = Arc::clone(&request.topic);
    let mut plan = ResendPlan {
        tally,
        group,
        partitions,
        router,
        watches: BTreeMap::new(),
        topic,
        keys: BTreeMap::new(),
    };

    let mut remaining = match request.scope {
        Scope::Range { limit: Some(limit), .. } => usize::try_from(limit).unwrap_or(usize::MAX),
        _ => usize::MAX,
    };
    while remaining > 0
        && let Some((partition, letters)) = source.next(&mut plan.tally).await?
    {
        let Some(part) = plan.partitions.get_mut(&partition) else { continue };

        let mut matching = Vec::new();
        for letter in letters {
            let is_excluded = request.excluded.contains(&(letter.record.partition, letter.record.offset));
            if is_excluded || !earlier_runs_allow(&letter, request, part, &mut plan.tally) {
                continue;
            }
            match matches(&letter.record).await {
                Ok(true) => matching.push(letter),
                Ok(false) => plan.tally.unmatched += 1,
                Err(reason) => plan.tally.fail(&letter.record, *reason),
            }
        }

        let sendable = plan.router.route(matching, &mut plan.tally).await?;
        for (letter, record) in sendable.into_iter().take(remaining) {
            plan.tally.add_example(&letter.record, record.as_ref());
            part.select(letter.offsets);
            if let Some(record) = record.as_ref().filter(|record| record.key.is_some()) {
                plan.keys.entry(Arc::clone(&record.topic)).or_default().add(&letter.record, record);
            }
            let target = record.map(|record| record.topic);
            *plan.tally.records.entry(target).or_default() += 1;
            remaining -= 1;
        }
    }
    Ok(plan)
}

/// Returns the selected partitions.
async fn partitions(
    client: &Client,
    request: &ResendRequest,
    failures: &mut Vec<Failure>,
) -> Result<Vec<TopicPartition>, OpsError> {
    let mut selected = Vec::new();
    for (_, topic) in client.describe_topics(&[&request.topic]).await? {
        let topic = topic?;
        let named = |id| TopicPartition::new(Arc::clone(&request.topic), id);
        let ids = topic.partitions.iter().map(|partition| partition.id);
        match &request.scope {
            Scope::Record(id, _) if ids.clone().any(|known| known == *id) => selected.push(named(*id)),
            Scope::Record(id, _) => {
                return Err(as_error(unknown_partition(&named(*id), topic.partitions.len())));
            }
            Scope::Range { partitions: sets, .. } => {
                failures.extend(sets.iter().filter_map(|set| set.missing(&topic)));
                let is_wanted = |id: &_| sets.is_empty() || sets.iter().any(|set| set.contains(*id));
                selected.extend(ids.filter(is_wanted).map(named));
            }
        }
    }
    Ok(selected)
}

pub(super) fn as_error(failure: Failure) -> OpsError {
    failure.hint.into_iter().fold(OpsError::new(failure.kind, failure.message), OpsError::hint)
}

/// Returns false for a single record that is no dead letter or stays in its topic. The group would only add a false lag.
async fn uses_group(client: &Client, request: &ResendRequest) -> Result<bool, OpsError> {
    let Scope::Record(partition, offset) = request.scope else { return Ok(true) };
    let partition = TopicPartition::new(Arc::clone(&request.topic), partition);
    let wanted = BTreeMap::from([(partition.clone(), BTreeSet::from([offset]))]);
    let found = Originals::read(client, wanted).await;
    let record = found.at(&partition, offset).map_err(|failure| as_error(*failure))?;
    Ok(match &request.destination {
        Destination::Skip => true,
        Destination::Topic(topic) if *topic == request.topic => false,
        _ => headers::origin(&record.headers, &request.topic).is_some(),
    })
}

/// Returns the progress of the partitions that can be read. Fails if the group cannot store it. A dry run also checks the
/// right to commit.
async fn read_progress(
    client: &Client,
    group: Option<&str>,
    partitions: Vec<TopicPartition>,
    is_dry_run: bool,
    tally: &mut Tally,
) -> Result<BTreeMap<TopicPartition, PartitionPlan>, OpsError> {
    let mut committed = BTreeMap::new();
    if let Some(group) = group {
        let groups = [group.to_owned()];
        let verb = "store the progress in";
        let (_, mut failures) = find_changeable_groups(client, &groups, verb, None).await;
        if let Some(failure) = failures.pop() {
            return Err(as_error(failure.hint("select another group with -g")));
        }
        if is_dry_run {
            denied::groups(client, &groups, AclOperation::Read, verb)
                .await
                .into_iter()
                .try_for_each(|(_, denial)| denial)?;
        }
        committed = client.committed_offsets(group).await?;
    }

    let starts: Vec<_> = partitions.into_iter().map(|partition| (partition, OffsetSpec::Earliest)).collect();
    let starts =
        successes(client.offsets(&starts, IsolationLevel::ReadUncommitted).await, &mut tally.failures);

    let mut plans = BTreeMap::new();
    for (partition, start) in starts {
        let stored = Progress::of(committed.get(&partition));
        let mut progress = stored.clone();
        // Records before the log start offset are gone, so they count as done.
        progress.set(Offset::ZERO..start.offset.unwrap_or(Offset::ZERO), Mark::Done);
        plans.insert(partition, PartitionPlan { stored, progress, selected: Progress::of(None) });
    }
    Ok(plans)
}

fn read_plan(request: &ResendRequest, (partition, part): (&TopicPartition, &PartitionPlan)) -> ReadPlan {
    let (start, stop) = match request.scope {
        Scope::Record(_, offset) => (StartAt::Offset(offset), Some(StopBefore::Offset(offset + 1))),
        Scope::Range { start: Some(start), stop, .. } => (start, stop),
        Scope::Range { stop, .. } if request.history == History::Any => (StartAt::Earliest, stop),
        Scope::Range { stop, .. } => (StartAt::Offset(part.progress.start()), stop),
    };
    ReadPlan { topic_partition: partition.clone(), start, to_the_end: true, stop }
}

/// Returns true if the results of earlier runs allow to select a record.
fn earlier_runs_allow(
    letter: &Letter,
    request: &ResendRequest,
    part: &mut PartitionPlan,
    tally: &mut Tally,
) -> bool {
    let mark = part.progress.mark(letter.record.offset);
    if mark == Mark::Done {
        // A run for one record has not seen the offsets around it.
        part.progress.set(letter.offsets.clone(), Mark::Done);
    }
    let reason = match (request.history, mark) {
        (History::Any, _) | (History::Unsent, Mark::New) | (History::Unconfirmed, Mark::Unconfirmed) => {
            return true;
        }
        (History::Unconfirmed, _) => return false,
        (History::Unsent, Mark::Unconfirmed) => Failure::new(
            super::send::UNCONFIRMED,
            &*request.topic,
            "an earlier run ended before the broker confirmed the write",
        )
        .hint(super::send::UNCONFIRMED_HINT),
        (History::Unsent, Mark::Done) if matches!(request.scope, Scope::Record(..)) => {
            let message = format!(
                "the record was already sent or skipped, according to the progress stored in group \"{}\"",
                request.group
            );
            let failure = Failure::new(ALREADY_SENT, &*request.topic, message);
            Failure { kind: Kind::Refused, ..failure.hint("repeat it with --again") }
        }
        (History::Unsent, Mark::Done) => {
            tally.done_before += 1;
            return false;
        }
    };
    tally.fail(&letter.record, reason);
    false
}

/// Describes topics as the targets of one record, with the groups that read them.
pub(super) async fn targets(client: &Client, topics: &[&str]) -> Vec<ResendTarget> {
    if topics.is_empty() {
        return Vec::new();
    }

    let (readers, knows_all_groups) = known_readers(client, topics).await;
    let target = |topic: &&str| {
        let groups = readers.iter().filter(|reader| reader.topics().contains(*topic));
        let groups = groups.map(|reader| reader.group.id.clone()).collect();
        ResendTarget {
            topic: (*topic).to_owned(),
            records: 1,
            groups,
            knows_all_groups,
            originals: Vec::new(),
        }
    };
    topics.iter().map(target).collect()
}

impl ResendPlan {
    /// Returns true if earlier runs are done with the first records of a partition. These are not read, and so not counted.
    pub fn has_earlier_progress(&self) -> bool {
        self.partitions.values().any(|part| part.stored.start() > Offset::ZERO)
    }

    /// Reads the keys that the targets already have, and lets them decide about the partitions of the records.
    pub(super) async fn place_keys(
        &mut self,
        client: &Client,
        stored_partitioner: impl Fn(&str) -> Option<Partitioner>,
    ) -> Result<Vec<ResentKeys>, OpsError> {
        let mut results = Vec::new();
        for (name, selected) in std::mem::take(&mut self.keys) {
            let Ok(partition_count) = self.router.partitions(&name).await? else { continue };
            let topic =
                SearchedTopic { name: &name, partition_count, stored_partitioner: stored_partitioner(&name) };
            let queries: Vec<KeyQuery> = selected.last().map(|(_, query)| query.clone()).collect();
            let found = keys::search(client, topic, &queries, &KeySearchProgress::default()).await;

            results.push(selected.judge(&name, &found));
            if found.may_be_compacted() {
                self.watches.insert(Arc::clone(&name), KeyWatch::new(Arc::clone(&name), &found, &queries));
            }
            self.router.keys.insert(name, found);
        }
        Ok(results)
    }

    /// Completes the plan with the keys of its targets, and describes it for the review. `stored_partitioner` returns the
    /// one that the context stores for a topic.
    pub(super) async fn describe(
        &mut self,
        client: &Client,
        stored_partitioner: impl Fn(&str) -> Option<Partitioner>,
    ) -> Result<Resend, OpsError> {
        let keys = self.place_keys(client, stored_partitioner).await?;
        let names: Vec<&str> = self.tally.records.keys().filter_map(Option::as_deref).collect();
        let mut targets = targets(client, &names).await;
        for target in &mut targets {
            let topic = Arc::from(target.topic.as_str());
            target.originals = self.tally.originals.get(&topic).into_iter().flatten().cloned().collect();
            target.records = self.tally.records[&Some(topic)];
        }
        Ok(Resend {
            source: self.topic.to_string(),
            group: self.group.clone(),
            targets,
            skipped: self.tally.records.get(&None).copied().unwrap_or(0),
            examples: self.tally.describe_examples(),
            keys,
        })
    }
}
