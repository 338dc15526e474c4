//! Requests that confirm that all replicas are in sync and that all voters follow. Each check returns its result with a
//! description of the current state.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use kr_wire::ids::NodeId;
use tokio::time::timeout;

use kr_client::Error;
use kr_client::admin::{LogDir, LogDirs, Reassignments};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::connection::raw::dial;
use kr_client::{Client, Route, Topics};
use kr_health::{FaultTolerance, Replication};
use kr_kafka::profile::MetadataStore;

use crate::min_isr_by_name;

/// Maximum time to wait for one node.
const NODE_WAIT: Duration = Duration::from_secs(3);

/// Returns true if every broker confirms that all replicas of a topic, or of all topics, are in sync. Replicas that a
/// reassignment is adding count only if their partition is below min ISR without them.
///
/// # Errors
/// The topics cannot be read.
pub async fn is_isr_full(client: &Client, name: Option<&str>) -> Result<(bool, String), Error> {
    let topics = match name {
        None => client.list_topics().await?,
        Some(name) => match client.find_topic(name).await? {
            Some(topic) => vec![topic],
            None => return Ok((false, "the topic does not exist".to_owned())),
        },
    };
    let reassignments = client.reassignments_of(&topics).await;
    let behind: usize = topics.iter().map(|topic| under_replicated(topic, &reassignments)).sum();
    let all: usize = topics.iter().map(|topic| topic.partitions.len()).sum();
    let seen = format!("{behind} of {all} partitions are under-replicated");
    if behind > 0 {
        return Ok((false, seen));
    }

    if let Some(reason) = waits_for_new_replicas(client, &topics, &reassignments).await {
        return Ok((false, reason));
    }
    let doubt = unconfirmed_reason(client, name, &reassignments).await;
    Ok(doubt.map_or((true, seen), |doubt| (false, doubt)))
}

/// Returns true if all voters follow the leader. A voter that has just been stopped may still seem to follow, so its
/// listener is checked if the address is known.
///
/// # Errors
/// The quorum cannot be described.
pub async fn is_quorum_full(client: &Client) -> Result<(bool, String), Error> {
    let status = client.describe_quorum_now(Route::Any).await?;
    if status.leader.is_none() {
        return Ok((false, "the quorum has no active controller".to_owned()));
    }
    let mut missing: BTreeSet<NodeId> = FaultTolerance::of(&status, None).lost.into_iter().collect();
    for node in &status.nodes {
        let Some((_, address)) = node.listeners.first() else { continue };
        let connecting = dial(address, &client.options().tunnel);
        // Other errors concern the network, and do not show that the voter is down.
        let refused = |error: &io::Error| error.kind() == io::ErrorKind::ConnectionRefused;
        if matches!(timeout(NODE_WAIT, connecting).await, Ok(Err(error)) if refused(&error)) {
            missing.insert(node.id);
        }
    }
    let names: Vec<String> = missing.iter().map(NodeId::to_string).collect();
    let seen = match names.len() {
        0 => format!("all {} voters follow", status.voters.len()),
        _ => format!("{} of {} voters do not follow: {}", names.len(), status.voters.len(), names.join(", ")),
    };
    Ok((missing.is_empty(), seen))
}

/// Describes a partition that may reject writes until the replicas that a reassignment adds are in sync.
async fn waits_for_new_replicas(
    client: &Client,
    topics: &[Topic],
    reassignments: &Reassignments,
) -> Option<String> {
    let is_growing =
        |topic: &Topic, partition: &Partition| !reassignments.adding(&topic.name, partition.id).is_empty();
    let growing: Vec<&Topic> = topics
        .iter()
        .filter(|topic| topic.partitions.iter().any(|partition| is_growing(topic, partition)))
        .collect();
    let min_isrs = min_isr_by_name(client, growing.iter().map(|topic| topic.name.as_str())).await;

    for topic in growing {
        for partition in topic.partitions.iter().filter(|partition| is_growing(topic, partition)) {
            let replication = Replication::of(partition, reassignments.adding(&topic.name, partition.id));
            let state = match replication.is_under_min(min_isrs.get(&topic.name).copied()) {
                Some(false) => continue,
                Some(true) => "is below min ISR",
                None => "has an unknown min ISR, and may reject writes",
            };
            return Some(format!(
                "{}-{} {state} until its new replicas are in sync",
                topic.name, partition.id
            ));
        }
    }
    None
}

/// Counts partitions without a leader or with replicas that are missing from the ISR.
fn under_replicated(topic: &Topic, reassignments: &Reassignments) -> usize {
    let is_behind = |partition: &&Partition| {
        let replication = Replication::of(partition, reassignments.adding(&topic.name, partition.id));
        partition.leader.is_none() || replication.is_under_replicated()
    };
    topic.partitions.iter().filter(is_behind).count()
}

/// Returns a reason to doubt that all replicas are in sync. The broker that reported it may have lost the controller,
/// or may not know yet that another node has stopped.
async fn unconfirmed_reason(
    client: &Client,
    topic: Option<&str>,
    reassignments: &Reassignments,
) -> Option<String> {
    let brokers: Vec<NodeId> = client.view().brokers().map(|broker| broker.id).collect();
    let names = topic.map(|name| [name]);
    let mut partition_counts = Vec::new();
    for id in brokers {
        let wanted = names.as_ref().map_or(Topics::All, |names| Topics::Named(names));
        let wait = client.options().lengthened(NODE_WAIT);
        let Ok(Ok(answer)) = timeout(wait, client.metadata_bytes(Route::Broker(id), wanted)).await else {
            return Some(format!("broker {id} does not answer"));
        };
        let Ok(answer) = answer.decode() else {
            return Some(format!("broker {id} sent an invalid response"));
        };

        let topics: Vec<Topic> = answer.topics.into_iter().filter_map(Topic::of).collect();
        match topics.iter().map(|topic| under_replicated(topic, reassignments)).sum::<usize>() {
            0 => partition_counts.push((id, topics.iter().map(|topic| topic.partitions.len()).sum())),
            behind => return Some(format!("broker {id} reports {behind} under-replicated partitions")),
        }
    }

    let knows_nothing = topic.is_none() && partition_counts.iter().all(|(_, count)| *count == 0);
    if knows_nothing && client.profile().await.store == MetadataStore::ZooKeeper {
        // A new controller sends the list of brokers before the partitions. Only the disks show that there are some.
        let brokers: Vec<NodeId> = partition_counts.iter().map(|(id, _)| *id).collect();
        if let Some(id) = broker_with_replicas(&client.describe_log_dirs(&brokers, None).await) {
            return Some(format!("broker {id} stores replicas, but knows no partitions yet"));
        }
    }
    behind_on_metadata(&partition_counts)
}

fn broker_with_replicas(log_dirs: &LogDirs) -> Option<NodeId> {
    let has_replicas = |directory: &LogDir| !directory.replicas.is_empty();
    let found = log_dirs.iter().find(|(_, directories)| directories.iter().flatten().any(has_replicas));
    found.map(|(id, _)| *id)
}

/// Returns a description of the broker that knows the fewest partitions, unless all know the same number. A broker that
/// has just started knows none, and then finds nothing wrong.
fn behind_on_metadata(known: &[(NodeId, usize)]) -> Option<String> {
    let Some(most) = known.iter().map(|(_, partitions)| *partitions).max() else {
        return Some("no broker is active yet".to_owned());
    };
    let (id, partitions) = known.iter().min_by_key(|(_, partitions)| *partitions)?;
    (*partitions < most).then(|| format!("broker {id} knows only {partitions} of {most} partitions"))
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{LogDirReplica, TopicPartition};
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn disks_tell_a_starting_cluster_from_one_without_topics() {
        let log_dirs = |replicas| {
            let path = "/data".to_owned();
            let directory = LogDir {
                path,
                failure: None,
                total_bytes: None,
                usable_bytes: None,
                is_cordoned: false,
                replicas,
            };
            LogDirs::from([(NodeId(1), Ok(Vec::new())), (NodeId(2), Ok(vec![directory]))])
        };
        let partition = TopicPartition::new("orders", PartitionId(0));
        let replica = LogDirReplica { partition, bytes: 0, offset_lag: 0, is_future: false };

        assert_eq!(broker_with_replicas(&log_dirs(vec![replica])), Some(NodeId(2)));
        assert_eq!(broker_with_replicas(&log_dirs(Vec::new())), None);
    }

    #[test]
    fn broker_that_does_not_know_all_partitions_yet_cannot_confirm_the_isr() {
        let reason = |known: &[(i32, usize)]| {
            let known: Vec<_> = known.iter().map(|(id, partitions)| (NodeId(*id), *partitions)).collect();
            behind_on_metadata(&known)
        };
        assert_eq!(reason(&[(1, 6), (2, 0)]).as_deref(), Some("broker 2 knows only 0 of 6 partitions"));
        assert_eq!(reason(&[]).as_deref(), Some("no broker is active yet"));
        assert_eq!(reason(&[(1, 6), (2, 6)]), None);
        assert_eq!(reason(&[(1, 0), (2, 0)]), None);
    }
}
