//! Predicts the result of a leader election, and reads the leaders afterwards.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{Election, TopicPartition};
use kr_client::cluster_view::Partition;
use kr_client::{Client, ErrorCode};
use kr_maps::CollectMap;

use crate::report::Failure;

/// Expected result of an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExpectedResult {
    /// The partition already has the right leader.
    Unchanged,
    /// This replica becomes the leader; `None` if Kafka chooses.
    Elects(Option<i32>),
    /// The preferred replica is not in sync, or no replica is alive.
    Cannot,
}

/// Predicts the result of an election. Pure.
pub fn predict_result(election: Election, partition: &Partition) -> ExpectedResult {
    let first = partition.replicas.first();
    match election {
        Election::Preferred if partition.leader.as_ref() == first => ExpectedResult::Unchanged,
        Election::Preferred => match first.filter(|first| partition.isr.contains(first)) {
            Some(first) if !partition.offline.contains(first) => ExpectedResult::Elects(Some(first.0)),
            _ => ExpectedResult::Cannot,
        },
        Election::Unclean if partition.leader.is_some() => ExpectedResult::Unchanged,
        Election::Unclean => {
            let mut live = partition.replicas.iter().filter(|node| !partition.offline.contains(node));
            live.next().map_or(ExpectedResult::Cannot, |first| ExpectedResult::Elects(Some(first.0)))
        }
    }
}

/// Returns the failure that the controller would report.
pub fn election_failure(election: Election, partition: &TopicPartition) -> Failure {
    let (code, reason) = match election {
        Election::Preferred => {
            (ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE, "the preferred replica is not in sync")
        }
        Election::Unclean => (ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE, "no replica is alive"),
    };
    let name = partition.to_string();
    let error = kr_client::Error::broker(format!("elect a leader of {name}"), code, Some(reason));
    Failure::of(name, &error)
}

/// Returns the current leaders of partitions.
pub async fn leaders(
    client: &Client,
    partitions: &BTreeSet<TopicPartition>,
) -> BTreeMap<String, Option<i32>> {
    let mut names: Vec<&str> = partitions.iter().map(|topic_partition| &*topic_partition.topic).collect();
    names.dedup();
    let topics = client.describe_topics(&names).await.unwrap_or_default().into_iter().collect_map();
    let leader = |topic_partition: &TopicPartition| {
        let partition =
            topics.get(&*topic_partition.topic)?.as_ref().ok()?.partition(topic_partition.partition)?;
        let leader = partition.leader.map(|node| node.0);
        Some((topic_partition.to_string(), leader))
    };
    partitions.iter().filter_map(leader).collect_map()
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{NodeId, PartitionId};

    use super::*;

    fn partition(leader: Option<i32>, isr: &[i32], offline: &[i32]) -> Partition {
        let nodes = |ids: &[i32]| ids.iter().map(|id| NodeId(*id)).collect();
        Partition {
            id: PartitionId(0),
            leader: leader.map(NodeId),
            leader_epoch: None,
            replicas: nodes(&[1, 2, 3]),
            isr: nodes(isr),
            offline: nodes(offline),
        }
    }

    #[test]
    fn preferred_leader_must_be_in_the_isr() {
        let preferred = |partition| predict_result(Election::Preferred, &partition);
        assert_eq!(preferred(partition(Some(1), &[1, 2, 3], &[])), ExpectedResult::Unchanged);
        assert_eq!(preferred(partition(Some(2), &[1, 2, 3], &[])), ExpectedResult::Elects(Some(1)));
        assert_eq!(preferred(partition(Some(2), &[2, 3], &[])), ExpectedResult::Cannot);
        assert_eq!(preferred(partition(Some(2), &[1, 2], &[1])), ExpectedResult::Cannot);
    }

    #[test]
    fn unclean_election_does_not_replace_leaders() {
        let unclean = |partition| predict_result(Election::Unclean, &partition);
        assert_eq!(unclean(partition(Some(2), &[2], &[1])), ExpectedResult::Unchanged);
        assert_eq!(unclean(partition(None, &[1], &[1])), ExpectedResult::Elects(Some(2)));
        assert_eq!(unclean(partition(None, &[1], &[1, 2, 3])), ExpectedResult::Cannot);
    }
}
