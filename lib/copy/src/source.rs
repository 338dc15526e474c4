//! Determines what a copy contains. The offsets of groups are read before the ends of the partitions, and the schemas
//! after them, so that the records cover the first and need only the second.

mod archive;
mod checks;
mod deleted;
mod stray_ids;
mod transactions;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kr_client::admin::{
    AclOperation, ConfigDetail, ConfigSource, ConfigTarget, GroupType, Listing, OffsetSpec, TopicPartition,
};
use kr_client::cluster_view::Topic;
use kr_client::{Client, ConsumerOptions, ReadPlan, RecordRef};
use kr_maps::CollectMap;
use kr_ops::error::OpsError;
use kr_ops::group::record_times::record_times;
use kr_ops::manifest::config_value::is_throttle;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::report::{Failure, failures, hidden_failure};
use kr_ops::review::copies::RETAINING_CONFIGS;
use kr_ops::topic::retention::COMPACTION_DELAYS;
use kr_records::newest;
use kr_records::schemas::{DecoderOptions, RecordDecoder};
use kr_registry::Registry;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{LeaderEpoch, Offset};

use crate::archive::Archive;
use crate::contents::{Contents, Ranges, SourceGroup, SourceOffset, SourceTopic, is_compacted, partition_of};
use crate::convert::{Converter, Purpose};
use crate::copied_keys::CopiedKeys;
use crate::losses::{Difference, Gap, Loss, is_purged, unchecked_truncation};
use crate::problems::{Affected, Problem, Problems};
use crate::reader::{Input, ReadStep, Reader, consumer_of};
use crate::schemas::{SourceSchemas, StrayIds};
use crate::selection::{GroupChoice, Selection};
use crate::tally::Tally;

enum Origin {
    Cluster(Client),
    Archive(Box<Archive>),
}

/// Cluster or archive with the part of it to copy.
pub struct Source {
    /// Topics and groups to copy.
    pub contents: Contents,
    /// Parts that were asked for but cannot be copied.
    problems: Problems,
    /// Schemas, if the source has any, until a target takes them.
    pub(crate) schemas: Option<SourceSchemas>,
    pub(crate) converter: Converter,
    /// Partitions that an archive has only partly, so that committed offsets cannot be translated.
    pub(crate) incomplete: BTreeSet<TopicPartition>,
    /// Known differences to the cluster that the records come from.
    shortcomings: Vec<Difference>,
    /// Groups that have members in the source.
    active_groups: Vec<String>,
    /// Offset before which a truncation can no longer be ruled out, by partition.
    pub(crate) unchecked: BTreeMap<TopicPartition, i64>,
    /// Ends of ranges that the cluster has listed, by partition.
    listed_ends: BTreeMap<TopicPartition, Offset>,
    /// The selection, whose filter is in the converter.
    pub(crate) selection: Selection,
    origin: Origin,
}

impl Source {
    /// Creates a source, and moves the filter of the selection to its converter. The filter uses `schemas` to decode
    /// records even if they are not copied.
    fn new(
        origin: Origin,
        contents: Contents,
        mut selection: Selection,
        schemas: Option<SourceSchemas>,
    ) -> Self {
        let decoder = || {
            let registry = schemas.as_ref().and_then(|schemas| schemas.registry.clone());
            let known = schemas.as_ref().map(SourceSchemas::parse_all).unwrap_or_default();
            RecordDecoder::new(DecoderOptions { registry, known, ..Default::default() })
        };
        let converter = Converter {
            filter: selection.filter.take().map(|filter| (filter, decoder())),
            stray_ids: (selection.has_schemas && schemas.is_none()).then(StrayIds::default),
            codec: selection.codec,
            ..Converter::default()
        };

        let schemas = if selection.has_schemas { schemas } else { None };
        Self {
            contents,
            problems: Problems::default(),
            schemas,
            converter,
            incomplete: BTreeSet::new(),
            shortcomings: Vec::new(),
            active_groups: Vec::new(),
            unchecked: BTreeMap::new(),
            listed_ends: BTreeMap::new(),
            selection,
            origin,
        }
    }

    /// Adds failures that may concern any part of the source.
    pub fn add_failures(&mut self, failures: impl IntoIterator<Item = Failure>) {
        self.problems.extend(failures);
    }

    /// Adds failures whose targets are names of topics.
    pub fn fail_topics(&mut self, failures: Vec<Failure>) {
        for failure in failures {
            self.problems.push_for(Affected::Topic(failure.target.clone()), failure);
        }
    }

    /// Looks up the offsets, configs and groups of topics in a cluster. Topics that may not be read become failures.
    pub async fn of_cluster(
        (client, registry): (&Client, Option<Registry>),
        mut topics: Vec<Topic>,
        selection: Selection,
        observer: &mut dyn Observer,
    ) -> Result<Self, OpsError> {
        let cluster_id = client.view().cluster_id.clone();
        let contents = Contents {
            cluster_id,
            selection: selection.text.clone(),
            has_all_groups: selection.groups == GroupChoice::All,
            started_ms: Some(jiff::Timestamp::now().as_millisecond()),
            has_stop: selection.stop.is_some(),
            ..Contents::default()
        };
        let mut source = Self::new(
            Origin::Cluster(client.clone()),
            contents,
            selection,
            registry.map(SourceSchemas::of_registry),
        );

        // Without this check, a topic that cannot be read would still be created in the target.
        let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
        source
            .fail_topics(failures(kr_ops::denied::topics(client, &names, AclOperation::Read, "read").await));
        topics.retain(|topic| source.problems.parts().all(|part| part.topic() != Some(&topic.name)));
        if topics.is_empty() {
            return Ok(source);
        }

        source.read_topics(client, &topics).await?;
        // Groups are read before the ends of the partitions, so that the records cover their offsets.
        source.active_groups = source.read_groups(client).await?;
        source.contents.has_unread_groups = source.problems.parts().any(|part| part.topic().is_none());
        source.read_offsets(client, observer).await?;
        source.read_leader_epochs(client).await;
        source.check_groups();
        source.track_copied_keys();
        Ok(source)
    }

    /// Leaves out all groups, and the failures to read them. Returns true if a group has offsets in the selected topics.
    pub(crate) fn leave_out_groups(&mut self) -> bool {
        self.contents.drop_other_offsets();
        let had_groups = !self.contents.groups.is_empty();

        self.selection.groups = GroupChoice::Named(Vec::new());
        self.contents.groups.clear();
        self.contents.has_all_groups = false;
        self.contents.has_unread_groups = false;
        self.problems.retain_parts(|part| part.topic().is_some());
        had_groups
    }

    async fn read_topics(&mut self, client: &Client, topics: &[Topic]) -> Result<(), OpsError> {
        let targets: Vec<_> = topics.iter().map(|topic| ConfigTarget::Topic(topic.name.clone())).collect();
        let mut described = client.describe_all_configs(&targets, ConfigDetail::default()).await?;
        let reassignments = client.reassignments_of(topics).await;
        for (topic, target) in topics.iter().zip(&targets) {
            let found = described.iter().position(|(known, _)| known == target);
            let entries = found.and_then(|at| described.swap_remove(at).1.ok());
            let values = |wanted: &dyn Fn(&str, ConfigSource) -> bool| {
                let entries = entries.iter().flatten().filter(|entry| wanted(&entry.name, entry.source));
                entries.filter_map(|entry| Some((entry.name.clone(), entry.value.clone()?))).collect_map()
            };
            let own = values(&|name, source| {
                source == ConfigSource::Topic && !is_throttle(name) && !self.selection.excludes_config(name)
            });
            let described = SourceTopic {
                id: topic.id.map(|id| id.to_string()),
                partitions: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
                replication_factor: i16::try_from(reassignments.replication_factor(topic).highest)
                    .unwrap_or(i16::MAX),
                configs: entries.is_some().then_some(own),
                effective_configs: values(&|name, _| {
                    RETAINING_CONFIGS.contains(&name) || COMPACTION_DELAYS.contains(&name)
                }),
                ..SourceTopic::default()
            };
            self.contents.topics.insert(topic.name.clone(), described);
        }
        Ok(())
    }

    /// Adds the committed offsets of the selected groups to the contents, and notes those that cannot be read as failures.
    /// Returns the groups that have members.
    async fn read_groups(&mut self, client: &Client) -> Result<Vec<String>, OpsError> {
        let choice = &self.selection.groups;
        // A named group counts as a classic one, unless the listing below has its type.
        let mut types: BTreeMap<String, GroupType> = match choice {
            GroupChoice::Named(ids) if ids.is_empty() => return Ok(Vec::new()),
            GroupChoice::Named(ids) => ids.iter().map(|id| (id.clone(), GroupType::Classic)).collect_map(),
            GroupChoice::All => BTreeMap::new(),
        };

        let (mut listed, broker_errors) = client.visible_groups().await?;
        // An incomplete listing is a failure only if the copy depends on it to find the groups.
        if *choice == GroupChoice::All {
            let broker_failures =
                broker_errors.iter().map(|(broker, error)| Failure::of(format!("broker {broker}"), error));
            for failure in broker_failures {
                self.problems.push_for(Affected::Groups, failure);
            }
        } else {
            listed.retain(|group| types.contains_key(&group.id));
        }
        for group in &listed {
            types.insert(group.id.clone(), group_type_of(group.group_type.as_deref()));
        }

        self.read_committed_offsets(client, &types).await;
        if self.selection.groups == GroupChoice::All {
            self.note_hidden_groups(client).await;
        }

        let has_members = |state: &str| !["Empty", "Dead"].contains(&state);
        listed.retain(|group| group.state.as_deref().is_some_and(has_members));
        Ok(listed.into_iter().map(|group| group.id).collect())
    }

    /// Notes a failure if groups may be hidden. A user with rights only on its own topics copies the groups that it sees,
    /// but cannot verify that they are all.
    async fn note_hidden_groups(&mut self, client: &Client) {
        let Some(hidden) = client.hidden(Listing::Groups).await else { return };
        if hidden.is_cluster_wide && !self.selection.verifies && client.sees_only_own_topics().await {
            self.contents.has_all_groups = false;
        } else {
            let hint = "name the groups with --group, or leave them out with --no-groups";
            self.problems.push_for(Affected::Groups, hidden_failure(&hidden).hint(hint));
        }
    }

    /// Adds the committed offsets of these groups to the contents, and notes those that cannot be read as failures.
    async fn read_committed_offsets(&mut self, client: &Client, types: &BTreeMap<String, GroupType>) {
        for (id, offsets) in client.offsets_of_groups(types).await {
            let offsets = match offsets {
                Ok(offsets) => offsets,
                Err(error) => {
                    self.problems.push_for(Affected::Group(id.clone()), Failure::of(id, &error));
                    continue;
                }
            };
            let offsets = offsets.into_iter().map(|(partition, committed)| SourceOffset {
                topic: partition.topic.to_string(),
                partition: partition.partition.0,
                offset: committed.offset.0,
                metadata: committed.metadata,
                is_of_earlier_run: false,
            });
            let is_share_group = types.get(&id) == Some(&GroupType::Share);
            self.contents.groups.insert(id, SourceGroup { is_share_group, offsets: offsets.collect() });
        }
    }

    /// Returns the plans for reading the selected partitions.
    fn read_plans(&mut self) -> Vec<ReadPlan> {
        let mut plans = Vec::new();
        for (name, topic) in &self.contents.topics {
            self.problems.extend(self.selection.missing_partition(name, topic.partitions));
            let indexes = (0..topic.partitions).filter(|index| self.selection.has_partition(*index));
            plans.extend(indexes.map(|index| ReadPlan {
                topic_partition: partition_of(name, index),
                start: self.selection.start,
                to_the_end: true,
                stop: self.selection.stop,
            }));
        }
        plans
    }

    async fn read_offsets(&mut self, client: &Client, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let plans = self.read_plans();
        let mut located = BTreeMap::new();
        for (partition, span) in client.spans_of(&plans, IsolationLevel::ReadCommitted).await {
            match span {
                Ok(span) => drop(located.insert(partition, span)),
                Err(error) => {
                    self.problems.push_for((&partition).into(), Failure::of(partition.to_string(), &error))
                }
            }
        }
        self.wait_for_transactions(client, &plans, &mut located, observer).await;

        for (partition, span) in located {
            self.listed_ends.extend(span.listed_end.map(|end| (partition.clone(), end)));
            let end = span.range.until.unwrap_or(span.range.from).0;
            let Some(topic) = self.contents.topics.get_mut(&*partition.topic) else { continue };
            topic.offsets.insert(partition.partition.0, span.range.from.0.min(end)..end);
        }
        if let Some(count) = self.selection.tail {
            self.keep_newest(client, &plans, count).await?;
        }

        self.contents.topics.retain(|_, topic| !topic.offsets.is_empty());
        let starts = self.contents.ranges().into_iter().filter(|(_, range)| !range.is_empty());
        let starts = starts.map(|(partition, range)| (partition, Offset(range.start))).collect();
        for ((partition, _), time) in record_times(client, starts).await {
            let Some(topic) = self.contents.topics.get_mut(&*partition.topic) else { continue };
            topic.oldest_timestamp = topic.oldest_timestamp.into_iter().chain(time).min();
        }
        Ok(())
    }

    async fn read_leader_epochs(&mut self, client: &Client) {
        let latest: Vec<_> =
            self.contents.ranges().into_keys().map(|partition| (partition, OffsetSpec::Latest)).collect();
        for (partition, found) in client.offsets(&latest, IsolationLevel::ReadUncommitted).await {
            let Some(topic) = self.contents.topics.get_mut(&*partition.topic) else { continue };
            let index = partition.partition.0;
            match found {
                Ok(found) => topic.leader_epochs.extend(found.leader_epoch.map(|epoch| (index, epoch.0))),
                Err(error) => {
                    topic.offsets.remove(&index);
                    self.problems.push_for((&partition).into(), Failure::of(partition.to_string(), &error));
                }
            }
        }
    }

    /// Returns a problem if a partition has lost records before `next`, which an earlier run has read in `epoch`. It may
    /// have grown again since, with other records at these offsets.
    pub(crate) async fn check_kept(
        &mut self,
        partition: &TopicPartition,
        next: i64,
        epoch: Option<i32>,
    ) -> Option<Problem> {
        match self.first_lost_offset(partition, next, epoch).await {
            Ok(lost) => Some(Loss::SourceTruncated { partition: partition.clone(), offset: lost? }.into()),
            Err(failure) => Some(failure.into()),
        }
    }

    /// Returns the offset from which a partition has lost records that an earlier run has read in `epoch`, up to `next`.
    /// Notes the offsets that it cannot check for [`Self::warn_of_unchecked_offsets`].
    pub(crate) async fn first_lost_offset(
        &mut self,
        partition: &TopicPartition,
        next: i64,
        epoch: Option<i32>,
    ) -> Result<Option<i64>, Failure> {
        if let Some(archive) = self.archive() {
            let first_lost = epoch.and_then(|epoch| archive.runs.history.truncated_since(partition, epoch));
            return Ok(first_lost.filter(|offset| *offset < next));
        }

        let offsets = self.contents.topics.get(&*partition.topic).map(|topic| &topic.offsets);
        let selected = offsets.and_then(|offsets| offsets.get(&partition.partition.0));
        let start = selected.map(|range| range.start);
        let end = selected.map(|range| range.end);
        let is_open_ended = self.selection.stop.is_none();
        let mut end = if is_open_ended { end } else { None };

        if let (Some(client), Some(epoch)) = (self.client(), epoch)
            && self.contents.leader_epoch(partition) > Some(epoch)
        {
            let history = client.epoch_history(partition, LeaderEpoch(epoch), Offset(-1), 1).await;
            let history = history.map_err(|error| Failure::of(partition.to_string(), &error))?;
            let epoch_end = history.steps.first().map(|step| step.end.0);
            end = end.into_iter().chain(epoch_end).min();

            // A broker forgets the epochs of deleted records, and reports the log start offset as their end.
            let unchecked_end = match epoch_end {
                None => next,
                Some(offset) if self.selection.starts_at_log_start() && epoch_end <= start => {
                    offset.min(next)
                }
                Some(_) => 0,
            };
            if unchecked_end > 0 && !is_purged(partition) {
                self.unchecked.insert(partition.clone(), unchecked_end);
            }
        }

        Ok(end.filter(|end| *end < next))
    }

    /// Warns of truncations that cannot be ruled out. They are no failures, because a clean election leaves the same traces.
    pub(crate) fn warn_of_unchecked_offsets(&self, observer: &mut dyn Observer) {
        warn_each(
            observer,
            self.unchecked.iter().map(|(partition, end)| unchecked_truncation(partition, *end)),
        );
    }

    /// Limits the copy to the newest records of all partitions.
    async fn keep_newest(
        &mut self,
        client: &Client,
        plans: &[ReadPlan],
        count: usize,
    ) -> Result<(), OpsError> {
        let mut failure = None;
        let select = async |record: &RecordRef<'_>| match self.converter.selects(record).await {
            Ok(is_selected) => {
                is_selected.then(|| (partition_of(record.topic, record.partition.0), record.offset.0))
            }
            Err(error) => failure.replace(error).and(None),
        };
        let found = newest::find(client, plans, count, &ConsumerOptions::default(), select).await?;
        failure.map_or(Ok(()), Err)?;
        found.lost.into_iter().next().map_or(Ok(()), |(_, error)| Err(error))?;
        for (partition, offset) in found.records {
            self.converter.only.entry(partition).or_default().insert(offset);
        }
        for (partition, end) in found.ends {
            let first = self.converter.only.get(&partition).and_then(BTreeSet::first);
            self.contents
                .range_mut(&partition)
                .into_iter()
                .for_each(|range| *range = *first.unwrap_or(&end.0)..end.0);
        }
        Ok(())
    }

    /// Keeps the committed offsets of the selected partitions, and adds a failure for each named group that has none.
    fn check_groups(&mut self) {
        self.contents.drop_other_offsets();
        let GroupChoice::Named(ids) = &self.selection.groups else { return };
        let mut missing = ids.clone();
        missing.retain(|id| !self.contents.groups.contains_key(id));
        for id in missing {
            let group = Affected::Group(id.clone());
            if self.problems.parts().all(|part| *part != group) {
                let message = format!("group \"{id}\" has no committed offsets in the selected partitions");
                self.problems.push_for(group, Failure::new("NOTHING_COMMITTED", id, message));
            }
        }
    }

    /// Returns a tally with all that the source is known to lack.
    pub(crate) fn start_tally(&mut self, observer: &mut dyn Observer) -> Tally {
        let active = self.active_groups.iter().filter(|id| self.contents.groups.contains_key(*id));
        let outdated = "has members in the source, so its offsets will be outdated: stop it and copy again";
        warn_each(observer, active.map(|id| format!("group \"{id}\" {outdated}")));
        self.warn_of_earlier_offsets(observer);

        let mut tally = Tally::default();
        tally.problems = std::mem::take(&mut self.problems);
        tally.verifies = self.selection.verifies;
        tally.is_strict = self.selection.is_strict;

        for (name, topic) in &self.contents.topics {
            for (index, count) in &topic.hidden_offsets {
                let loss = Loss::OpenTransaction { partition: partition_of(name, *index), offsets: *count };
                match self.origin {
                    Origin::Cluster(_) => tally.problems.push(loss),
                    Origin::Archive(_) => {
                        self.shortcomings.push(Difference::LossIfVerifying(loss.describe()))
                    }
                }
            }
        }
        tally.differ(self.shortcomings.drain(..), observer);
        tally
    }

    /// Warns of the groups whose offsets in an archive are older than its records.
    fn warn_of_earlier_offsets(&self, observer: &mut dyn Observer) {
        let groups = self.contents.groups.iter();
        let kept =
            groups.filter(|(_, group)| group.offsets.iter().any(|committed| committed.is_of_earlier_run));
        let state = "has offsets of an earlier backup, which may be outdated: a later one left the group out, or did not see it";
        warn_each(observer, kept.map(|(id, _)| format!("group \"{id}\" {state}")));
    }

    /// Lets the filter delete the keys of compacted topics that no longer match.
    fn track_copied_keys(&mut self) {
        if self.converter.filter.is_none() {
            return;
        }
        for partition in self.contents.ranges().into_keys() {
            if is_compacted(&self.contents.topics[&*partition.topic].effective_configs) {
                self.converter.copied_keys.insert(partition, CopiedKeys::default());
            }
        }
    }

    /// Describes the offsets after `next`, the end of the previous run, that are too old for the tail.
    pub(crate) fn describe_tail_gap(
        &self,
        partition: &TopicPartition,
        selected: &Range<i64>,
        next: i64,
    ) -> Option<String> {
        let start = self.continue_at(selected, next);
        (next < start).then(|| {
            format!(
                "--tail skips offsets {next} to {} of {partition}, which are new since the previous run",
                start - 1
            )
        })
    }

    /// Returns the offset at which a partition continues after `next`. The newest records may start later.
    pub(crate) fn continue_at(&self, selected: &Range<i64>, next: i64) -> i64 {
        if self.selection.tail.is_some() { next.max(selected.start) } else { next }
    }

    /// Returns the archive, if the source is one.
    pub(crate) fn archive(&self) -> Option<&Archive> {
        match &self.origin {
            Origin::Cluster(_) => None,
            Origin::Archive(archive) => Some(archive),
        }
    }

    /// Returns the client of the source, if that is a cluster.
    pub(crate) fn client(&self) -> Option<&Client> {
        match &self.origin {
            Origin::Cluster(client) => Some(client),
            Origin::Archive(_) => None,
        }
    }

    /// Starts to read these offsets.
    pub(crate) fn read(&mut self, ranges: Ranges, purpose: Purpose) -> Result<Reader<'_>, OpsError> {
        self.converter.purpose = purpose;
        self.converter.copied_keys.values_mut().for_each(CopiedKeys::start_read);
        let (input, gaps) = match &self.origin {
            Origin::Cluster(client) => {
                let mut consumer = consumer_of(client, &ranges, IsolationLevel::ReadCommitted);
                consumer.check_listed_ends(&self.listed_ends);
                (Input::Cluster(Box::new(consumer)), Vec::new())
            }
            Origin::Archive(archive) => {
                let stored = archive.runs.contents.ranges();
                let gaps = ranges.iter().filter_map(|(partition, range)| {
                    let offsets = range.start..stored.get(partition)?.start;
                    (!offsets.is_empty())
                        .then(|| ReadStep::Gap(Gap { partition: partition.clone(), offsets }))
                });
                (Input::Archive(archive.records()?), gaps.collect())
            }
        };
        let mut reader = Reader::new(input, ranges, &mut self.converter, self.selection.rate);
        gaps.into_iter().for_each(|gap| reader.report(gap));
        Ok(reader)
    }
}

/// Returns the type with which the offsets of a listed group are read.
pub(crate) fn group_type_of(listed: Option<&str>) -> GroupType {
    if listed.is_some_and(|name| name.eq_ignore_ascii_case("share")) {
        GroupType::Share
    } else {
        GroupType::Classic
    }
}
