//! Polls that search for hanging transactions and failed nodes, and that check what the user may see. A failure is
//! part of the result, so that an old finding never stays on the screen.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_client::admin::{GroupListing, Listing, TopicPartition};
use kr_client::{Client, ErrorCode};
use kr_collect::{NodeRequest, Survey};
use kr_health::Data;
use kr_wire::ids::NodeId;

use super::convert::{self, no_answer};
use crate::clock::system_time;
use crate::snapshot::{
    Broker, HiddenLists, Observation, ObservedValue, Search, Source, TopicColumns, TopicList, UnknownReason,
};

/// Number of partitions after which a poll for transactions takes no further topic. Such a poll transfers about 400 KB.
const PARTITIONS_PER_POLL: usize = 5_000;

/// Position of the search for transactions, which goes through a large cluster in several polls.
#[derive(Debug, Default)]
pub(super) struct TransactionScan {
    next_topic: usize,
    /// Topics with findings in the last poll. Every poll examines them again.
    pub(super) suspects: BTreeSet<Arc<str>>,
}

impl TransactionScan {
    /// Returns the topics of the next poll: the next ones in turn, the suspects and the `displayed` partitions' topics.
    pub(super) fn next(
        &mut self,
        topics: &TopicList,
        displayed: &[TopicPartition],
    ) -> Vec<Arc<TopicColumns>> {
        let all = topics.iter().as_slice();
        let mut names: BTreeSet<&Arc<str>> =
            self.suspects.iter().chain(displayed.iter().map(|partition| &partition.topic)).collect();
        let mut partitions = 0;
        for topic in all.iter().cycle().skip(self.next_topic).take(all.len()) {
            if partitions >= PARTITIONS_PER_POLL {
                break;
            }
            partitions += topic.len();
            names.insert(&topic.name);
            self.next_topic = (self.next_topic + 1) % all.len();
        }
        names.into_iter().filter_map(|name| topics.get(name).cloned()).collect()
    }
}

/// Searches topics for transactions that hang. Leaders that are `silent` are not asked.
pub async fn transactions(
    client: &Client,
    topics: &[Arc<TopicColumns>],
    silent: &BTreeSet<NodeId>,
) -> Observation {
    let mut partitions = Vec::new();
    let mut gap = None;
    for topic in topics {
        for (id, partition) in topic.partitions() {
            match partition.leader {
                Some(leader) if silent.contains(&leader) => gap = gap.or_else(|| Some(no_answer(leader))),
                Some(_) => partitions.push(TopicPartition::new(Arc::clone(&topic.name), id)),
                None => {}
            }
        }
    }

    let found = search(kr_collect::blocking_transactions(client, partitions).await, gap);
    Observation::Transactions(ObservedValue::new(found, system_time(), Source::ListOffsets))
}

/// Returns the groups of the brokers that are not `silent`, and the reason why some may be missing.
pub(super) async fn listed_groups(
    client: &Client,
    brokers: &[Broker],
    silent: &BTreeSet<NodeId>,
) -> (Vec<GroupListing>, Option<UnknownReason>) {
    let in_service = brokers.iter().filter(|broker| !broker.is_fenced).map(|broker| broker.id);
    let (skipped, asked): (Vec<NodeId>, Vec<NodeId>) = in_service.partition(|id| silent.contains(id));
    let (listed, failed) = client.list_groups_on(asked).await;
    (listed, skipped.first().copied().map(no_answer).or_else(|| Some(convert::gap(&failed.first()?.1))))
}

/// Asks single nodes for the causes of failures.
pub async fn nodes(client: &Client, request: &NodeRequest) -> Observation {
    let (facts, mut errors) = request.send(client).await;
    // Such a broker has left the cluster during this poll. Only the disks of brokers in service are examined.
    errors.retain(|(.., error)| error.code() != Some(ErrorCode::BROKER_NOT_AVAILABLE));

    let mut gaps =
        errors.iter().filter(|(data, ..)| *data == Data::LogDirs).map(|(.., error)| convert::gap(error));
    let gap = gaps.find(|gap| !matches!(gap, UnknownReason::Unsupported(_)));
    Observation::Nodes(Box::new(ObservedValue::new((facts, gap), system_time(), Source::Probe)))
}

/// Checks whether topics or groups may be hidden from the user.
pub async fn hidden(client: &Client) -> Observation {
    let (topics, groups) = tokio::join!(client.hidden(Listing::Topics), client.hidden(Listing::Groups));
    let [topics, groups] = [topics, groups].map(|hidden| hidden.map(|hidden| hidden.to_string().into()));
    let sees_only_own_topics = topics.is_some() && client.sees_only_own_topics().await;
    let lists = HiddenLists { topics, groups, sees_only_own_topics };
    Observation::Hidden(ObservedValue::new(lists, system_time(), Source::Metadata))
}

fn search<T>(survey: Survey<T>, gap: Option<UnknownReason>) -> Search<T> {
    Search { found: survey.found, gap: gap.or_else(|| Some(convert::gap(&survey.unread.first()?.1))) }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;
    use crate::snapshot::Partition;

    #[test]
    fn large_cluster_is_searched_in_turns_and_suspects_every_time() {
        let mut topics = TopicList::default();
        for name in ["a", "b", "c", "d", "e"] {
            let mut topic = TopicColumns::new(name, None, false);
            for _ in 0..PARTITIONS_PER_POLL / 2 {
                topic.push(Partition { leader: None, epoch: None, replicas: &[], isr: &[], offline: &[] });
            }
            topics.insert(Arc::new(topic));
        }
        let names = |scan: &mut TransactionScan, displayed: &[TopicPartition]| -> String {
            scan.next(&topics, displayed).iter().map(|topic| &*topic.name).collect()
        };
        let mut scan = TransactionScan::default();
        assert_eq!([(); 3].map(|()| names(&mut scan, &[])), ["ab", "cd", "ae"]);
        scan.suspects.insert("a".into());
        assert_eq!(names(&mut scan, &[TopicPartition::new("e", PartitionId(0))]), "abce");
    }
}
