//! Determines what a copy contains. The offsets of groups are read before the ends of the partitions, and the schemas
//! after them, so that the records cover the first and need only the second.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{
    AclOperation, ConfigDetail, ConfigSource, ConfigTarget, GroupType, Listing, OffsetSpec, TopicPartition,
};
use kr_client::cluster_view::Topic;
use kr_client::{Client, ConsumerOptions, ReadPlan, RecordRef, StartAt, StopBefore};
use kr_collections::CollectMap as _;
use kr_ops::error::OpsError;
use kr_ops::group::record_times::record_times;
use kr_ops::manifest::config_value::is_throttle;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::report::{Failure, failures, hidden_failure, successes};
use kr_ops::review::copies::RETAINING_CONFIGS;
use kr_ops::topic::partition_set::{PartitionSet, unknown_partition};
use kr_records::filter::Filter;
use kr_records::newest;
use kr_records::rate::Rate;
use kr_records::schemas::{DecoderOptions, RecordDecoder};
use kr_registry::Registry;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId};

use crate::archive::Archive;
use crate::contents::{Contents, Ranges, SourceGroup, SourceOffset, SourceTopic, partition_of};
use crate::convert::Converter;
use crate::reader::{Input, ReadStep, Reader, gap, truncated};
use crate::schemas::SourceSchemas;

/// Part of the topics to copy.
#[derive(Debug)]
pub struct Selection {
    /// Position to start at in each partition.
    pub start: StartAt,
    /// Position to stop at, besides the current end.
    pub stop: Option<StopBefore>,
    /// Partitions; all if empty.
    pub partitions: Vec<PartitionSet>,
    /// Condition for records.
    pub filter: Option<Filter>,
    /// Number of the newest records of all partitions to which the copy is limited.
    pub tail: Option<usize>,
    /// Groups whose offsets are copied.
    pub groups: GroupChoice,
    /// Maximum rate of reading.
    pub rate: Option<Rate>,
    /// Start, filter and tail as the user has typed them.
    pub text: String,
}

/// Groups whose offsets are copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupChoice {
    /// All groups with offsets in the topics.
    All,
    /// These groups, which may be none.
    Named(Vec<String>),
}

enum Origin {
    Cluster(Client),
    Archive(Box<Archive>),
}

/// Cluster or archive with the part of it to copy.
pub struct Source {
    /// Topics and groups to copy.
    pub contents: Contents,
    /// Parts that were asked for but cannot be copied.
    pub failures: Vec<Failure>,
    /// Schemas, if the source has any, until a target takes them.
    pub(crate) schemas: Option<SourceSchemas>,
    pub(crate) converter: Converter,
    /// Partitions that an archive has only partly, so that committed offsets cannot be translated.
    pub(crate) incomplete: BTreeSet<TopicPartition>,
    /// True if the copy has no other end than that of the partitions in a cluster.
    ends_with_log: bool,
    /// True if records are left out between those that are copied.
    pub(crate) is_filtered: bool,
    /// True if only the newest records are selected.
    pub(crate) has_tail: bool,
    pub(crate) rate: Option<Rate>,
    origin: Origin,
}

impl Selection {
    /// Returns the selected partitions of a topic, and adds a failure if it lacks one.
    fn partitions_of(&self, name: &str, count: i32, failures: &mut Vec<Failure>) -> Vec<i32> {
        let missing = self.partitions.iter().find_map(|set| set.first_from(count));
        let size = usize::try_from(count).unwrap_or(0);
        failures.extend(missing.map(|index| unknown_partition(&partition_of(name, index), size)));
        let has = |index: &i32| self.partitions.iter().any(|set| set.contains(PartitionId(*index)));
        (0..count).filter(|index| self.partitions.is_empty() || has(index)).collect()
    }
}

impl Source {
    fn new(origin: Origin, contents: Contents, selection: &Selection) -> Self {
        Self {
            contents,
            failures: Vec::new(),
            schemas: None,
            converter: Converter::default(),
            incomplete: BTreeSet::new(),
            ends_with_log: matches!(origin, Origin::Cluster(_)) && selection.stop.is_none(),
            is_filtered: selection.filter.is_some() || selection.tail.is_some(),
            has_tail: selection.tail.is_some(),
            origin,
            rate: selection.rate,
        }
    }

    /// Looks up the offsets, configs and groups of topics in a cluster.
    pub async fn of_cluster(
        (client, registry): (&Client, Option<Registry>),
        mut topics: Vec<Topic>,
        mut selection: Selection,
        observer: &mut dyn Observer,
    ) -> Result<Self, OpsError> {
        let cluster_id = client.view().cluster_id.clone();
        let contents = Contents { cluster_id, selection: selection.text.clone(), ..Contents::default() };
        let mut source = Self::new(Origin::Cluster(client.clone()), contents, &selection);
        let decoder = RecordDecoder::new(DecoderOptions { registry: registry.clone(), ..Default::default() });
        source.converter.filter = selection.filter.take().map(|filter| (filter, decoder));
        source.schemas = registry.map(SourceSchemas::of_registry);

        // Without this check, a topic that cannot be read would still be created in the target.
        let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
        source.failures = failures(kr_ops::denied::topics(client, &names, AclOperation::Read, "read").await);
        topics.retain(|topic| source.failures.iter().all(|failure| failure.target != topic.name));
        if topics.is_empty() {
            return Ok(source);
        }
        source.read_topics(client, &topics).await?;
        let active = source.read_groups(client, &selection.groups).await?;
        source.read_offsets(client, &selection, observer).await?;
        source.read_leader_epochs(client).await;
        source.check_groups(&selection.groups);
        let active = active.iter().filter(|id| source.contents.groups.contains_key(*id));
        let outdated = "has members in the source, so its offsets will be outdated: stop it and copy again";
        warn_each(observer, active.map(|id| format!("group \"{id}\" {outdated}")));
        Ok(source)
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
            let own = values(&|name, source| source == ConfigSource::Topic && !is_throttle(name));
            let described = SourceTopic {
                id: topic.id.map(|id| id.to_string()),
                partitions: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
                replication_factor: i16::try_from(reassignments.replication_factor(topic))
                    .unwrap_or(i16::MAX),
                configs: entries.is_some().then_some(own),
                effective_configs: values(&|name, _| RETAINING_CONFIGS.contains(&name)),
                ..SourceTopic::default()
            };
            self.contents.topics.insert(topic.name.clone(), described);
        }
        Ok(())
    }

    /// Reads the committed offsets, and returns the groups that have members.
    async fn read_groups(&mut self, client: &Client, choice: &GroupChoice) -> Result<Vec<String>, OpsError> {
        let mut types: BTreeMap<String, GroupType> = match choice {
            GroupChoice::Named(ids) if ids.is_empty() => return Ok(Vec::new()),
            GroupChoice::Named(ids) => ids.iter().map(|id| (id.clone(), GroupType::Classic)).collect_map(),
            GroupChoice::All => BTreeMap::new(),
        };
        let (mut listed, unasked) = client.list_groups().await?;
        if *choice == GroupChoice::All {
            let hint = "name the groups with --group, or leave them out with --no-groups";
            let hidden = client.hidden(Listing::Groups).await;
            self.failures.extend(hidden.map(|hidden| hidden_failure(&hidden).hint(hint)));
            self.failures
                .extend(unasked.iter().map(|(broker, error)| Failure::of(format!("broker {broker}"), error)));
        } else {
            listed.retain(|group| types.contains_key(&group.id));
        }
        for group in &listed {
            let is_share = group.group_type.as_deref().is_some_and(|name| name.eq_ignore_ascii_case("share"));
            types.insert(group.id.clone(), if is_share { GroupType::Share } else { GroupType::Classic });
        }
        for (id, offsets) in successes(client.offsets_of_groups(&types).await, &mut self.failures) {
            let offsets = offsets.into_iter().map(|(partition, committed)| SourceOffset {
                topic: partition.topic.to_string(),
                partition: partition.partition.0,
                offset: committed.offset.0,
                metadata: committed.metadata,
            });
            let is_share_group = types.get(&id) == Some(&GroupType::Share);
            self.contents.groups.insert(id, SourceGroup { is_share_group, offsets: offsets.collect() });
        }
        listed
            .retain(|group| group.state.as_deref().is_some_and(|state| !["Empty", "Dead"].contains(&state)));
        Ok(listed.into_iter().map(|group| group.id).collect())
    }

    async fn read_offsets(
        &mut self,
        client: &Client,
        selection: &Selection,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let mut plans = Vec::new();
        for (name, topic) in &self.contents.topics {
            let indexes = selection.partitions_of(name, topic.partitions, &mut self.failures);
            plans.extend(indexes.into_iter().map(|index| ReadPlan {
                topic_partition: partition_of(name, index),
                start: selection.start,
                to_the_end: true,
                stop: selection.stop,
            }));
        }
        let located =
            successes(client.spans_of(&plans, IsolationLevel::ReadCommitted).await, &mut self.failures);
        let hidden = located.iter().filter(|(_, span)| span.open_transaction().is_some());
        warn_each(
            observer,
            hidden.map(|(partition, _)| {
                format!(
                    "{partition} is copied only up to its open transaction; copy again when that has ended"
                )
            }),
        );
        for (partition, span) in located {
            let end = span.range.until.unwrap_or(span.range.from).0;
            let Some(topic) = self.contents.topics.get_mut(&*partition.topic) else { continue };
            topic.offsets.insert(partition.partition.0, span.range.from.0.min(end)..end);
        }
        if let Some(count) = selection.tail {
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
                    self.failures.push(Failure::of(partition.to_string(), &error));
                }
            }
        }
    }

    /// Fails if a partition has lost records before `next`, which an earlier run has read in `epoch`. The partition may
    /// have grown again since, with other records at these offsets.
    pub(crate) async fn check_kept(
        &self,
        partition: &TopicPartition,
        next: i64,
        epoch: Option<i32>,
    ) -> Result<(), Failure> {
        let offsets = self.contents.topics.get(&*partition.topic).map(|topic| &topic.offsets);
        let end = offsets.and_then(|offsets| offsets.get(&partition.partition.0)).map(|range| range.end);
        let mut end = end.filter(|_| self.ends_with_log);
        if let (Some(client), Some(epoch)) = (self.client(), epoch)
            && self.contents.leader_epoch(partition) > Some(epoch)
        {
            let history = client.epoch_history(partition, LeaderEpoch(epoch), Offset(-1), 1).await;
            let history = history.map_err(|error| Failure::of(partition.to_string(), &error))?;
            end = end.into_iter().chain(history.steps.first().map(|step| step.end.0)).min();
        }
        end.filter(|end| *end < next).map_or(Ok(()), |end| Err(truncated(partition, end)))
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

    /// Selects from an archive that has been checked. `is_wanted` gets the name of each of its topics.
    pub async fn of_archive(
        mut archive: Archive,
        is_wanted: &dyn Fn(&str) -> bool,
        mut selection: Selection,
        observer: &mut dyn Observer,
    ) -> Result<Self, OpsError> {
        let (mut contents, mut failures) = (archive.contents.clone(), Vec::new());
        contents.selection = [contents.selection.as_str(), &selection.text].join(" ").trim().to_owned();
        contents.topics.retain(|name, _| is_wanted(name));
        for (name, topic) in &mut contents.topics {
            let selected = selection.partitions_of(name, topic.partitions, &mut failures);
            topic.offsets.retain(|index, _| selected.binary_search(index).is_ok());
        }
        if let GroupChoice::Named(ids) = &selection.groups {
            contents.groups.retain(|id, _| ids.contains(id));
        }
        warn_each(
            observer,
            archive.failures.iter().map(|failure| format!("the archive is incomplete: {failure}")),
        );
        let mut incomplete = archive.incomplete.clone();
        incomplete.retain(|partition| contents.range_mut(partition).is_some());
        failures.extend(incomplete.iter().map(|partition| {
            let message = format!("the archive has only a part of {partition}, so its groups get no offsets");
            Failure::new("INCOMPLETE", partition.to_string(), message)
        }));
        archive.narrow(&mut contents, selection.start, selection.stop).await?;
        let schemas = (!archive.schemas.is_empty()).then(|| SourceSchemas::of_list(archive.schemas.clone()));
        let known = schemas.as_ref().filter(|_| selection.filter.is_some()).map(SourceSchemas::parse_all);
        let decoder =
            RecordDecoder::new(DecoderOptions { known: known.unwrap_or_default(), ..Default::default() });
        let mut source = Self::new(Origin::Archive(Box::new(archive)), contents, &selection);
        source.converter.filter = selection.filter.take().map(|filter| (filter, decoder));
        (source.schemas, source.failures, source.incomplete) = (schemas, failures, incomplete);
        source.check_groups(&selection.groups);
        Ok(source)
    }

    /// Keeps the committed offsets of the selected partitions, and adds a failure for each named group that has none.
    fn check_groups(&mut self, choice: &GroupChoice) {
        self.contents.drop_other_offsets();
        let GroupChoice::Named(ids) = choice else { return };
        for id in ids.iter().filter(|id| !self.contents.groups.contains_key(*id)) {
            if self.failures.iter().all(|failure| failure.target != *id) {
                let message = format!("group \"{id}\" has no committed offsets in the selected partitions");
                self.failures.push(Failure::new("NOTHING_COMMITTED", id, message));
            }
        }
    }

    /// Makes the copy ignore schemas. A filter still uses them.
    pub fn leave_out_schemas(&mut self) {
        self.schemas = None;
    }

    /// Returns the client of the source, if that is a cluster.
    pub(crate) fn client(&self) -> Option<&Client> {
        match &self.origin {
            Origin::Cluster(client) => Some(client),
            Origin::Archive(_) => None,
        }
    }

    /// Starts to read these offsets.
    pub(crate) fn read(&mut self, ranges: Ranges) -> Result<Reader<'_>, OpsError> {
        let (input, gaps) = match &self.origin {
            Origin::Cluster(client) => (Input::of_cluster(client, &ranges), Vec::new()),
            Origin::Archive(archive) => {
                let stored = archive.contents.ranges();
                let gaps = ranges.iter().filter_map(|(partition, range)| {
                    let missing = range.start..stored.get(partition)?.start;
                    (!missing.is_empty()).then(|| gap(partition, missing))
                });
                (Input::Archive(archive.records()?), gaps.collect())
            }
        };
        let mut reader = Reader::new(input, ranges, &mut self.converter, self.rate);
        gaps.into_iter().for_each(|gap| reader.report(ReadStep::Gap(gap)));
        Ok(reader)
    }
}
