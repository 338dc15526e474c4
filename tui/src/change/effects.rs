//! Effects of a preferred election, which has no dry run. All other changes show the review that their dry run prints.

use kr_monitor::state::ClusterState;
use kr_text::list::first_lines;
use kr_wire::ids::NodeId;

use super::ChangeRequest;

impl ChangeRequest {
    /// Expected effects, from the displayed state; other changes rely on the dry run.
    pub fn effects(&self, cluster: &ClusterState) -> Vec<String> {
        let Self::ElectPreferred(partitions) = self else { return Vec::new() };
        let one = |id: Option<NodeId>| id.map_or("none".to_owned(), |id| id.to_string());
        let mut lines =
            vec!["each partition gets a new leader; clients switch to it by themselves".to_owned()];
        let (listed, more) = first_lines(partitions, 6);
        lines.extend(listed.iter().filter_map(|topic_partition| {
            let partition = cluster.partition(topic_partition)?;
            Some(format!(
                "{topic_partition}: {} > {}",
                one(partition.leader),
                one(partition.replicas.first().copied())
            ))
        }));
        lines.extend(more);
        lines
    }
}
