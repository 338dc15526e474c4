//! Subscriptions and owned partitions of all members of a consumer group, so that a request need not read each member.
//!
//! The index follows from the members, and is not recorded.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_maps::SharedMap;
use kr_wire::ids::{PartitionId, TopicId};

use super::ConsumerMember;

/// Topics and assignor that a member asks for. Usually, all members of a group have the same subscription.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Subscription {
    pub(super) names: Vec<String>,
    pub(super) regex: Option<String>,
    pub(super) assignor: Option<String>,
}

impl Subscription {
    fn new(member: &ConsumerMember) -> Self {
        Self {
            names: member.metadata.subscribed_topic_names.clone(),
            regex: member.regex().map(str::to_owned),
            assignor: member.metadata.server_assignor.clone(),
        }
    }
}

/// Members by subscription, and owners by partition.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct MemberIndex {
    subscribers: BTreeMap<Arc<Subscription>, SharedMap<Arc<str>, ()>>,
    /// Number of members that own or may still own a partition. The replay of a compacted log can give it several.
    owners: SharedMap<(TopicId, PartitionId), usize>,
}

impl MemberIndex {
    /// Returns the different subscriptions, each with the ids of its members.
    pub(super) fn subscriptions(&self) -> impl Iterator<Item = (&Subscription, &SharedMap<Arc<str>, ()>)> {
        self.subscribers.iter().map(|(subscription, members)| (&**subscription, members))
    }

    /// Returns true if a member other than this one owns or may still own a partition.
    pub(super) fn is_taken(&self, topic: TopicId, partition: PartitionId, except: &ConsumerMember) -> bool {
        let own = usize::from(except.assignment_epoch(topic, partition).is_some());
        self.owners.get(&(topic, partition)).is_some_and(|owners| *owners > own)
    }

    /// Follows a change of a member. `None` means that it does not exist.
    pub(super) fn update(&mut self, before: Option<&ConsumerMember>, after: Option<&ConsumerMember>) {
        if before.map(|member| &member.metadata) != after.map(|member| &member.metadata) {
            before.into_iter().for_each(|member| self.unsubscribe(member));
            after.into_iter().for_each(|member| self.subscribe(member));
        }

        let (owned_before, owned_after) = (owned(before), owned(after));
        for partition in owned_before.difference(&owned_after) {
            match self.owners.get_mut(partition) {
                Some(owners) if *owners > 1 => *owners -= 1,
                _ => _ = self.owners.remove(partition),
            }
        }
        for partition in owned_after.difference(&owned_before) {
            *self.owners.get_or_default(*partition) += 1;
        }
    }

    fn subscribe(&mut self, member: &ConsumerMember) {
        let members = self.subscribers.entry(Arc::new(Subscription::new(member))).or_default();
        members.insert(Arc::clone(&member.id), ());
    }

    fn unsubscribe(&mut self, member: &ConsumerMember) {
        let subscription = Subscription::new(member);
        let Some(members) = self.subscribers.get_mut(&subscription) else { return };
        members.remove(&member.id);
        if members.is_empty() {
            self.subscribers.remove(&subscription);
        }
    }
}

/// Returns the partitions that a member owns or may still own.
fn owned(member: Option<&ConsumerMember>) -> BTreeSet<(TopicId, PartitionId)> {
    let topics =
        member.into_iter().flat_map(|member| member.assigned.iter().chain(&member.pending_revocation));
    topics.flat_map(|(topic, partitions)| partitions.keys().map(|partition| (*topic, *partition))).collect()
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::Uuid;
    use rand_chacha::ChaCha8Rng;
    use rand_chacha::rand_core::{Rng, SeedableRng};

    use super::*;
    use crate::group::consumer::ConsumerGroup;
    use crate::group::consumer::member::with_epoch;

    const TOPIC: TopicId = TopicId(Uuid::from_u128(1));

    #[test]
    fn index_agrees_with_the_members_after_each_change() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mut below = |limit: u32| rng.next_u32() % limit;
        let mut group = ConsumerGroup::default();
        for _ in 0..2_000 {
            let id: Arc<str> = format!("m{}", below(4)).into();
            let mut member = ConsumerMember::new(Arc::clone(&id));
            member.metadata.subscribed_topic_names = vec![format!("t{}", below(3))];
            for assignment in [&mut member.assigned, &mut member.pending_revocation] {
                *assignment = with_epoch(&[(TOPIC, [PartitionId(below(6) as i32)].into())].into(), 1);
            }
            group.set_member(&id, (below(4) > 0).then_some(member));

            let names = group.members().flat_map(|member| &member.metadata.subscribed_topic_names);
            assert_eq!(group.subscribed_topics(), names.map(String::as_str).collect());
            for member in group.members() {
                for partition in (0..6).map(PartitionId) {
                    let mut others = group.members().filter(|other| other.id != member.id);
                    let is_taken = others.any(|other| other.assignment_epoch(TOPIC, partition).is_some());
                    assert_eq!(group.protocol_state.index.is_taken(TOPIC, partition, member), is_taken);
                }
            }
        }
    }
}
