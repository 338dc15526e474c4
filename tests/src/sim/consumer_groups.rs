//! Committed state of consumer groups (KIP-848).
//!
//! Checks that no partition has two owners, epochs never go back, and members receive the committed assignments (I15).
//! A commit must come from a member that has had the partition since the epoch in the request (I14).

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::group_records::{AssignedPartitions, ConsumerGroupCurrentMemberAssignmentValue, GroupRecord};
use kr_wire::ids::TopicId;

/// Partition by topic id and index.
pub type PartitionOfTopic = (TopicId, i32);

/// Consumer group.
#[derive(Debug, Default)]
pub struct ConsumerGroup {
    epoch: i32,
    members: BTreeMap<String, Member>,
    /// Every assignment that a member had in an epoch.
    history: BTreeSet<(String, i32, Vec<PartitionOfTopic>)>,
}

#[derive(Debug, Default)]
struct Member {
    epoch: i32,
    /// Assigned partitions, each with the epoch of its assignment.
    assigned: BTreeMap<PartitionOfTopic, i32>,
    /// Partitions that the member must release and may still use.
    pending_revocation: BTreeMap<PartitionOfTopic, i32>,
}

impl ConsumerGroup {
    /// Processes a record. Returns false if it does not belong to the consumer protocol. With `has_gaps`, earlier
    /// records may be missing.
    ///
    /// # Errors
    /// Fails if the record contradicts earlier ones.
    pub fn learn(&mut self, record: &GroupRecord, has_gaps: bool) -> Result<bool, String> {
        match record {
            GroupRecord::ConsumerGroupMetadata(_, Some(value)) => {
                if value.epoch < self.epoch {
                    return Err(format!("group epoch {} is followed by {}", self.epoch, value.epoch));
                }
                self.epoch = value.epoch;
            }
            GroupRecord::ConsumerGroupMemberMetadata(key, value) => match value {
                Some(_) => drop(self.members.entry(key.member_id.clone()).or_default()),
                None => drop(self.members.remove(&key.member_id)),
            },
            GroupRecord::ConsumerGroupCurrentMemberAssignment(key, value) => {
                if has_gaps {
                    self.epoch = self.epoch.max(value.as_ref().map_or(0, |value| value.member_epoch));
                }
                self.assigned(&key.member_id, value.as_ref(), has_gaps)?;
            }
            GroupRecord::ConsumerGroupTargetAssignmentMember(..)
            | GroupRecord::ConsumerGroupTargetAssignmentMetadata(..)
            | GroupRecord::ConsumerGroupRegularExpression(..) => {}
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn assigned(
        &mut self,
        id: &str,
        value: Option<&ConsumerGroupCurrentMemberAssignmentValue>,
        has_gaps: bool,
    ) -> Result<(), String> {
        let member = match value {
            None => Member::default(),
            Some(value) => Member {
                epoch: value.member_epoch,
                assigned: assignment_epochs(&value.assigned_partitions),
                pending_revocation: assignment_epochs(&value.partitions_pending_revocation),
            },
        };
        for partition in member.assigned.keys().chain(member.pending_revocation.keys()) {
            // Compaction may have removed the record in which the previous owner released the partition.
            for other in self.members.values_mut().filter(|_| has_gaps) {
                other.assigned.remove(partition);
                other.pending_revocation.remove(partition);
            }
            let has = |(other, member): (&String, &Member)| {
                (other != id && member.may_have(*partition)).then(|| other.clone())
            };
            if let Some(other) = self.members.iter().find_map(has) {
                return Err(format!("{partition:?} is given to {id} while {other} may have it"));
            }
        }
        // In a compacted log, the record of the group can come after those of its members.
        if member.epoch > self.epoch && self.epoch > 0 {
            return Err(format!("{id} has epoch {} in group epoch {}", member.epoch, self.epoch));
        }
        self.history.insert((id.to_owned(), member.epoch, member.assigned.keys().copied().collect()));
        self.members.insert(id.to_owned(), member);
        Ok(())
    }

    /// Returns the latest group epoch.
    pub fn epoch(&self) -> i32 {
        self.epoch
    }

    /// Returns true if the member may commit the partition with this epoch, according to the latest record.
    pub fn may_commit(&self, member: &str, epoch: i32, partition: PartitionOfTopic) -> bool {
        let Some(member) = self.members.get(member) else { return false };
        let assignment_epochs =
            member.assigned.get(&partition).or_else(|| member.pending_revocation.get(&partition));
        epoch == member.epoch
            || epoch < member.epoch
                && assignment_epochs.is_some_and(|assignment_epochs| *assignment_epochs <= epoch)
    }

    /// Returns true if the member was assigned exactly these partitions in the epoch.
    pub fn had(&self, member: &str, epoch: i32, partitions: Vec<PartitionOfTopic>) -> bool {
        self.history.contains(&(member.to_owned(), epoch, partitions))
    }

    /// Returns true if the partition is still assigned to the member. Also true if the member is no longer in the
    /// group, because its partitions cannot be taken away too early then.
    pub fn is_assigned_to(&self, member: &str, partition: PartitionOfTopic) -> bool {
        self.members.get(member).is_none_or(|member| member.may_have(partition))
    }
}

impl Member {
    fn may_have(&self, partition: PartitionOfTopic) -> bool {
        self.assigned.contains_key(&partition) || self.pending_revocation.contains_key(&partition)
    }
}

fn assignment_epochs(topics: &[AssignedPartitions]) -> BTreeMap<PartitionOfTopic, i32> {
    let partitions = |topic: &AssignedPartitions| -> Vec<(PartitionOfTopic, i32)> {
        let epochs = topic.assignment_epochs.iter().flatten();
        topic
            .partitions
            .iter()
            .zip(epochs)
            .map(|(index, epoch)| ((topic.topic_id, index.0), *epoch))
            .collect()
    };
    topics.iter().flat_map(partitions).collect()
}
