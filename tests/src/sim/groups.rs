//! Committed state of all groups, from the records of `__consumer_offsets` in order.
//!
//! Each commit of a simulated client contains a [`Tag`] as metadata, so that its sender is known. Commits outside their
//! generation must be rejected, acknowledged ones must never be lost (I14), and a partition must have only one owner
//! per generation (I15).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kr_client::consumer_protocol::decode_assignment;
use kr_wire::batch::{Batch, Limit};
use kr_wire::group_records::{GroupMetadataValue, GroupRecord, OffsetCommitValue};
use kr_wire::ids::{Offset, TopicId};

use super::consumer_groups::{ConsumerGroup, PartitionOfTopic};
use super::plan::SCRATCH;
use super::streams_groups::{StreamsGroup, Task};

/// Partition by topic name and index.
pub type PartitionKey = (String, i32);

/// Generation of a commit from outside the group.
pub const NO_GENERATION: i32 = -1;

/// Identifies a commit by member, generation and offset. Only repetitions of a request have the same tag.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tag {
    /// Id of the member.
    pub member: String,
    /// Generation of the member at the time of the commit.
    pub generation: i32,
    /// Committed offset.
    pub offset: i64,
}

/// Groups from all partitions of `__consumer_offsets`.
#[derive(Debug, Default)]
pub struct CommittedGroups {
    groups: BTreeMap<String, Group>,
    /// Current commit of the developer's group, which has one partition and no members.
    pub scratch_commit: Option<OffsetCommitValue>,
}

#[derive(Debug, Default)]
struct Group {
    generation: i32,
    members: BTreeSet<String>,
    /// Every assignment of a member in a generation.
    assigned: BTreeSet<(i32, String, Vec<u8>)>,
    /// Owner of each partition in each generation: instance id of a static member, otherwise member id.
    owners: BTreeMap<(i32, PartitionKey), String>,
    /// All commits for each partition, oldest first.
    commits: BTreeMap<PartitionKey, Vec<Tag>>,
    /// State of the group if it uses the consumer protocol, which has no generations.
    consumers: Option<ConsumerGroup>,
    /// State of the group if it uses the streams protocol.
    streams: Option<StreamsGroup>,
}

impl CommittedGroups {
    /// Processes a newly committed batch. Below `cleaned_to`, compaction may have removed records that were never observed.
    ///
    /// # Errors
    /// Fails if a record contradicts earlier ones.
    pub fn learn(&mut self, batch: &Batch<'_>, cleaned_to: Offset) -> Result<(), String> {
        let payload = batch.payload(Limit::default()).map_err(|e| format!("bad batch: {e}"))?;
        for record in payload.records() {
            let record = record.map_err(|e| format!("bad record: {e}"))?;
            let key = record.key.ok_or("a record of a group without its key")?;
            let decoded = GroupRecord::decode(key, record.value).map_err(|e| format!("bad record: {e}"))?;
            let has_gaps = record.offset < cleaned_to;
            match decoded {
                Some(GroupRecord::OffsetCommit(key, value)) if key.group == SCRATCH => {
                    self.scratch_commit = value
                }
                Some(GroupRecord::GroupMetadata(key, _)) if key.group_id == SCRATCH => {}
                Some(GroupRecord::GroupMetadata(key, Some(value))) => {
                    let group = self.groups.entry(key.group_id.clone()).or_default();
                    group.settled(&value).map_err(|what| format!("I15: group {}: {what}", key.group_id))?;
                }
                Some(GroupRecord::OffsetCommit(key, Some(value))) => {
                    let group = self.groups.entry(key.group.clone()).or_default();
                    let partition = (key.topic, key.partition.0);
                    group
                        .commit(partition, &value)
                        .map_err(|what| format!("I14: group {}: {what}", key.group))?;
                }
                Some(record) if self.learn_of_consumers(&record, has_gaps)? => {}
                Some(record) if self.learn_of_shares(&record)? => {}
                Some(record) if self.learn_of_streams(&record, has_gaps)? => {}
                // No other client deletes groups or offsets, and nothing is old enough to expire.
                other => return Err(format!("I14: {other:?} was written, which no client requested")),
            }
        }
        Ok(())
    }

    /// Processes a record of the consumer protocol. Returns false for other records.
    fn learn_of_consumers(&mut self, record: &GroupRecord, has_gaps: bool) -> Result<bool, String> {
        use GroupRecord as R;
        let id = match record {
            R::ConsumerGroupMetadata(key, _) | R::ConsumerGroupTargetAssignmentMetadata(key, _) => {
                &key.group_id
            }
            R::ConsumerGroupMemberMetadata(key, _)
            | R::ConsumerGroupTargetAssignmentMember(key, _)
            | R::ConsumerGroupCurrentMemberAssignment(key, _) => &key.group_id,
            R::ConsumerGroupRegularExpression(key, _) => &key.group_id,
            _ => return Ok(false),
        };
        let group = self.groups.entry(id.clone()).or_default();
        let consumers = group.consumers.get_or_insert_default();
        let is_known =
            consumers.learn(record, has_gaps).map_err(|what| format!("I15: group {id}: {what}"))?;
        group.generation = consumers.epoch();
        Ok(is_known)
    }

    /// Processes a record of a share group. Returns false for other records.
    fn learn_of_shares(&mut self, record: &GroupRecord) -> Result<bool, String> {
        use GroupRecord as R;
        match record {
            R::ShareGroupMetadata(key, Some(value)) => {
                let group = self.groups.entry(key.group_id.clone()).or_default();
                if value.epoch < group.generation {
                    let (id, before, epoch) = (&key.group_id, group.generation, value.epoch);
                    return Err(format!("I15: group {id}: group epoch {before} is followed by {epoch}"));
                }
                group.generation = value.epoch;
                Ok(true)
            }
            R::ShareGroupMemberMetadata(..)
            | R::ShareGroupTargetAssignmentMetadata(..)
            | R::ShareGroupTargetAssignmentMember(..)
            | R::ShareGroupCurrentMemberAssignment(..)
            | R::ShareGroupStatePartitionMetadata(..) => Ok(true),
            _ => Ok(false),
        }
    }

    /// Processes a record of the streams protocol. Returns false for other records.
    fn learn_of_streams(&mut self, record: &GroupRecord, has_gaps: bool) -> Result<bool, String> {
        use GroupRecord as R;
        let id = match record {
            R::StreamsGroupMetadata(key, _)
            | R::StreamsGroupTargetAssignmentMetadata(key, _)
            | R::StreamsGroupTopology(key, _) => &key.group_id,
            R::StreamsGroupMemberMetadata(key, _)
            | R::StreamsGroupTargetAssignmentMember(key, _)
            | R::StreamsGroupCurrentMemberAssignment(key, _) => &key.group_id,
            _ => return Ok(false),
        };
        let group = self.groups.entry(id.clone()).or_default();
        let streams = group.streams.get_or_insert_default();
        let is_known = streams.learn(record, has_gaps).map_err(|what| format!("I24: group {id}: {what}"))?;
        group.generation = streams.epoch();
        Ok(is_known)
    }

    /// Returns the committed state of a streams group.
    pub fn streams(&self, group: &str) -> Option<&StreamsGroup> {
        self.groups.get(group)?.streams.as_ref()
    }

    /// Checks the active tasks that a member of a streams group received.
    ///
    /// # Errors
    /// Fails if it never had these tasks in the epoch.
    pub fn assigned_tasks(
        &self,
        group: &str,
        member: &str,
        epoch: i32,
        tasks: &BTreeSet<Task>,
    ) -> Result<(), String> {
        match self.streams(group).is_some_and(|streams| streams.had(member, epoch, tasks)) {
            true => Ok(()),
            false => Err(format!(
                "I24: {member} received {tasks:?} in epoch {epoch} of {group}, which is not committed"
            )),
        }
    }

    /// Checks the partitions that a member of a consumer group received.
    ///
    /// # Errors
    /// Fails if it never had this assignment in the epoch.
    pub fn reconciled(
        &self,
        group: &str,
        member: &str,
        epoch: i32,
        partitions: &[PartitionOfTopic],
    ) -> Result<(), String> {
        let mut partitions = partitions.to_vec();
        partitions.sort_unstable();
        let consumers = self.groups.get(group).and_then(|group| group.consumers.as_ref());
        match consumers.is_some_and(|consumers| consumers.had(member, epoch, partitions.clone())) {
            true => Ok(()),
            false => Err(format!(
                "I15: {member} received {partitions:?} in epoch {epoch} of {group}, which is not committed"
            )),
        }
    }

    /// Returns true if the partition is still assigned to the member of a consumer group.
    pub fn is_assigned_to(&self, group: &str, member: &str, partition: PartitionOfTopic) -> bool {
        let consumers = self.groups.get(group).and_then(|group| group.consumers.as_ref());
        consumers.is_none_or(|consumers| consumers.is_assigned_to(member, partition))
    }

    /// Returns the names of the groups.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.groups.keys()
    }

    /// Returns the latest generation of a group, or 0 if there is none.
    pub fn generation(&self, group: &str) -> i32 {
        self.groups.get(group).map_or(0, |group| group.generation)
    }

    /// Returns the number of commits for a partition.
    pub fn commits(&self, group: &str, partition: &PartitionKey) -> usize {
        self.groups.get(group).and_then(|group| group.commits.get(partition)).map_or(0, Vec::len)
    }

    /// Returns the latest commit for each partition of a group.
    pub fn newest(&self, group: &str) -> impl Iterator<Item = (&PartitionKey, &Tag)> {
        let commits = self.groups.get(group).into_iter().flat_map(|group| &group.commits);
        commits.filter_map(|(partition, tags)| Some((partition, tags.last()?)))
    }

    /// Checks a commit that was acknowledged to a client.
    ///
    /// # Errors
    /// Fails if it is not committed.
    pub fn acknowledged(&self, group: &str, partition: &PartitionKey, tag: &Tag) -> Result<(), String> {
        let commits = self.groups.get(group).and_then(|group| group.commits.get(partition));
        match commits.is_some_and(|tags| tags.contains(tag)) {
            true => Ok(()),
            false => {
                Err(format!("I14: the commit {tag} for {partition:?} was acknowledged and is not committed"))
            }
        }
    }

    /// Checks the offset that a client received. At the time of its request, there were `floor` commits that the
    /// response must take into account.
    ///
    /// # Errors
    /// Fails if the offset was never committed, or was replaced by one of these commits.
    pub fn fetched(
        &self,
        group: &str,
        partition: &PartitionKey,
        floor: usize,
        found: Option<&str>,
    ) -> Result<(), String> {
        let tags = self.groups.get(group).and_then(|group| group.commits.get(partition));
        let tags = tags.map(Vec::as_slice).unwrap_or_default();
        let known = match found {
            None => 0,
            Some(found) => {
                let at = tags.iter().rposition(|tag| tag.to_string() == found);
                1 + at.ok_or_else(|| {
                    format!("I14: {found} was fetched for {partition:?}, which was never committed")
                })?
            }
        };
        if known >= floor {
            return Ok(());
        }
        let due = &tags[floor - 1];
        Err(format!("I14: {found:?} was fetched for {partition:?} after {due} was committed"))
    }

    /// Checks the assignment that a member received.
    ///
    /// # Errors
    /// Fails if the member has another assignment in this generation.
    pub fn assigned(&self, group: &str, generation: i32, member: &str, bytes: &[u8]) -> Result<(), String> {
        let key = (generation, member.to_owned(), bytes.to_vec());
        match self.groups.get(group).is_some_and(|group| group.assigned.contains(&key)) {
            true => Ok(()),
            false => Err(format!(
                "I15: {member} received an assignment of generation {generation} of {group} that is not committed"
            )),
        }
    }
}

impl Group {
    fn settled(&mut self, value: &GroupMetadataValue) -> Result<(), String> {
        let generation = value.generation;
        if generation < self.generation {
            return Err(format!("generation {} is followed by {generation}", self.generation));
        }
        self.generation = generation;
        self.members = value.members.iter().map(|member| member.member_id.clone()).collect();
        for member in &value.members {
            let partitions =
                decode_assignment(&member.assignment).map_err(|e| format!("bad assignment: {e}"))?;
            let owner = member.group_instance_id.as_ref().unwrap_or(&member.member_id);
            for partition in partitions {
                let topic_partition = (partition.topic.to_string(), partition.partition.0);
                let known =
                    self.owners.entry((generation, topic_partition.clone())).or_insert_with(|| owner.clone());
                if known != owner {
                    return Err(format!(
                        "{topic_partition:?} belongs to {known} and {owner} in generation {generation}"
                    ));
                }
            }
            self.assigned.insert((generation, member.member_id.clone(), member.assignment.to_vec()));
        }
        Ok(())
    }

    fn commit(&mut self, partition: PartitionKey, value: &OffsetCommitValue) -> Result<(), String> {
        let tag = Tag::parse(&value.metadata)?;
        if tag.offset != value.offset.0 {
            return Err(format!("{tag} was committed for {partition:?} as {}", value.offset));
        }
        let topic = value.topic_id.unwrap_or(TopicId::ZERO);
        let is_member = match &self.consumers {
            Some(consumers) => consumers.may_commit(&tag.member, tag.generation, (topic, partition.1)),
            None => tag.generation == self.generation && self.members.contains(&tag.member),
        };
        if tag.generation != NO_GENERATION && !is_member {
            return Err(format!(
                "{tag} was committed for {partition:?} in generation {} of {:?}",
                self.generation, self.members
            ));
        }
        self.commits.entry(partition).or_default().push(tag);
        Ok(())
    }
}

impl Tag {
    fn parse(text: &str) -> Result<Self, String> {
        let bad = || format!("{text:?} is not the metadata of a simulated commit");
        let mut parts = text.split(' ');
        let (Some(member), Some(generation), Some(offset)) = (parts.next(), parts.next(), parts.next())
        else {
            return Err(bad());
        };
        Ok(Self {
            member: member.to_owned(),
            generation: generation.parse().map_err(|_| bad())?,
            offset: offset.parse().map_err(|_| bad())?,
        })
    }
}

impl fmt::Display for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.member, self.generation, self.offset)
    }
}
