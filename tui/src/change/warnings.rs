//! Texts that say what a kind of change does, before it is confirmed. Everything that depends on the state of the cluster
//! comes from the review, which the dry run prints.

use kr_monitor::format::words::count_more;
use kr_monitor::state::ClusterState;
use kr_wire::ids::NodeId;

use super::ChangeRequest;

impl ChangeRequest {
    /// Warnings about lost data or reduced safety, as sentences for the confirmation.
    pub fn warnings(&self) -> Vec<String> {
        match self {
            Self::ElectUnclean(_) => {
                vec!["records that only the missing replicas have are lost permanently".to_owned()]
            }
            Self::DeleteTopic(topic) if topic.starts_with("__") => {
                vec!["this is an internal topic: consumer groups or transactions depend on it".to_owned()]
            }
            Self::DeleteTopic(_) => vec!["its records cannot be restored".to_owned()],
            Self::DeleteGroup(_) => {
                vec!["its consumers will start at auto.offset.reset, not where they stopped".to_owned()]
            }
            Self::ResetOffsets(..) => vec!["its consumers will read records again, or skip some".to_owned()],
            Self::SkipRecords { .. } => {
                vec!["its consumers will never process the skipped records".to_owned()]
            }
            Self::Resend { .. } => vec!["every group of the target topic will get the record".to_owned()],
            Self::AddPartitions(..) => vec!["partitions cannot be removed again".to_owned()],
            Self::AbortTransaction(..) => {
                vec![
                    "consumers with read_committed will never see the records of this transaction".to_owned(),
                ]
            }
            Self::TerminateTransaction(_) => {
                vec!["its open records are aborted, and the next request of its producer fails".to_owned()]
            }
            // The dry runs of these commands print their own warnings.
            Self::CreateTopic(_) | Self::EditConfig { .. } | Self::Reassign(..) => Vec::new(),
            Self::ElectPreferred(_) | Self::Drain(_) | Self::Lab(..) | Self::Rebalance(_) => Vec::new(),
        }
    }

    /// Expected effects, from the displayed state; other changes rely on the dry run.
    pub fn effects(&self, cluster: &ClusterState) -> Vec<String> {
        let Self::ElectPreferred(partitions) = self else { return Vec::new() };
        let one = |id: Option<NodeId>| id.map_or("none".to_owned(), |id| id.to_string());
        let mut lines =
            vec!["each partition gets a new leader; clients switch to it by themselves".to_owned()];
        lines.extend(partitions.iter().take(6).filter_map(|topic_partition| {
            let partition = cluster.partition(topic_partition)?;
            Some(format!(
                "{topic_partition}: {} > {}",
                one(partition.leader),
                one(partition.replicas.first().copied())
            ))
        }));
        if partitions.len() > 6 {
            lines.push(count_more(partitions.len() - 6));
        }
        lines
    }
}
