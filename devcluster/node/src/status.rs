//! Status of a node, for its supervisor.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_metadata::Image;
use kr_wire::ids::{BrokerEpoch, DirectoryId, LeaderEpoch, NodeId, Offset};
use kr_wire::time::Mono;

use crate::config::Roles;

/// Status of a node in the quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumStatus {
    /// State of the raft state machine, such as `leader`, `follower` or `candidate`.
    pub state: &'static str,
    /// Known leader.
    pub leader: Option<NodeId>,
    /// Current epoch.
    pub epoch: LeaderEpoch,
    /// High watermark of `__cluster_metadata`, if known.
    pub high_watermark: Option<Offset>,
    /// Log end offset of the metadata log.
    pub log_end: Offset,
    /// End offset of the applied metadata.
    pub applied: Offset,
    /// Id of this node's metadata directory.
    pub directory: DirectoryId,
    /// `kraft.version` that this node knows to be committed: 0 for a static quorum, 1 for a dynamic one.
    pub kraft_version: i16,
    /// Latest voters in this node's log, committed or not. Static voters have no directory id.
    pub voters: BTreeMap<NodeId, Option<DirectoryId>>,
}

/// Status of a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerStatus {
    /// Broker epoch, if registered.
    pub epoch: Option<BrokerEpoch>,
    /// True if the broker is fenced, as far as it knows.
    pub fenced: bool,
    /// Number of hosted partitions.
    pub partitions: usize,
    /// Number of partitions that the broker leads.
    pub leading: usize,
    /// Number of partitions that the broker leads and whose ISR is incomplete.
    pub under_replicated: usize,
}

/// Maximum number of names in [`ControllerStatus::offline_examples`].
const OFFLINE_EXAMPLES: usize = 3;

/// Brokers and partitions in the committed metadata of the active controller.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ControllerStatus {
    /// Unfenced brokers with their epochs.
    pub unfenced: BTreeMap<NodeId, BrokerEpoch>,
    /// Brokers that lead partitions.
    pub leaders: BTreeSet<NodeId>,
    /// Number of partitions that are about to get a leader by an unclean recovery.
    pub recovering: usize,
    /// Number of partitions that none of the unfenced brokers can lead.
    pub offline: usize,
    /// Names of the first such partitions.
    pub offline_examples: Vec<String>,
    /// Number of partitions that another broker leads although their preferred leader is unfenced. Partitions that are
    /// being reassigned do not count.
    pub imbalanced: usize,
    /// Number of those partitions whose preferred leader is not in the ISR.
    pub preferred_out_of_sync: usize,
}

impl ControllerStatus {
    pub(crate) fn of(image: &Image, compares_logs: bool) -> Self {
        let unfenced =
            image.brokers().filter(|broker| !broker.fenced).map(|broker| (broker.id, broker.epoch));
        let mut status = Self { unfenced: unfenced.collect_map(), ..Self::default() };
        for topic in image.topics() {
            for (index, partition) in &topic.partitions {
                if let Some(preferred) = partition.preferred_leader()
                    && partition.leader.is_some_and(|leader| leader != preferred)
                    && status.unfenced.contains_key(&preferred)
                    && !partition.is_reassigning()
                {
                    status.imbalanced += 1;
                    status.preferred_out_of_sync += usize::from(!partition.isr.contains(&preferred));
                }

                match partition.leader {
                    Some(leader) => status.leaders.extend([leader]),
                    None if compares_logs && image.expects_recovery(partition) => status.recovering += 1,
                    None => {
                        status.offline += 1;
                        if status.offline <= OFFLINE_EXAMPLES {
                            status.offline_examples.push(format!("{}-{index}", topic.name));
                        }
                    }
                }
            }
        }
        status
    }
}

/// Times at which a node acts unless it hears from others.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Deadlines {
    /// The active controller resigns, or another voter starts an election.
    pub quorum: Option<Mono>,
    /// The active controller fences these brokers.
    pub sessions: BTreeMap<NodeId, Mono>,
}

/// Status of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeStatus {
    /// `node.id`
    pub node_id: NodeId,
    /// `process.roles`
    pub roles: Roles,
    /// Timers that are running.
    pub deadlines: Deadlines,
    /// Status in the quorum. Brokers without the controller role are observers.
    pub quorum: QuorumStatus,
    /// True if the node is the active controller and has applied all records of earlier epochs.
    pub active_controller: bool,
    /// State of the cluster. `None` unless this node is the active controller, and while its broker is fenced.
    pub controller: Option<ControllerStatus>,
    /// Status as a broker, if the node is one.
    pub broker: Option<BrokerStatus>,
}
