//! Nodes that play the roles of a scenario, and the names of its topic and its group.

use kr_wire::ids::NodeId;

/// Topic of a scenario.
pub const TOPIC: &str = "kr-lab";
/// Group of the consumers.
pub(crate) const GROUP: &str = "readers";
/// Letters of the consumers. The range assignor prefers the first one.
pub(crate) const CONSUMERS: [char; 2] = ['A', 'B'];
/// Number of partitions of `__consumer_offsets`.
pub(crate) const OFFSETS_PARTITIONS: i32 = 3;
/// Brokers, which are also the replicas of every topic.
pub(crate) const BROKERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
/// Voters of the quorum. None of them is a broker, so that a fault has only one effect.
pub(crate) const VOTERS: [NodeId; 3] = [NodeId(101), NodeId(102), NodeId(103)];

kr_text::named_enum! {
    /// Role of a node at the end of the first step. The node keeps it after a failover.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Role {
        /// Leader of the scenario's partition.
        Leader = "{leader}",
        /// Another broker.
        Follower = "{follower}",
        /// Active controller.
        Controller = "{controller}",
        /// Another voter.
        Standby = "{standby}",
        /// The third voter.
        OtherStandby = "{other standby}",
    }

    /// Returns the text that stands for the id of the node in the sentences of a step.
    pub fn placeholder;
}

/// Nodes of a scenario.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cast {
    pub(crate) leader: NodeId,
    pub(crate) controller: NodeId,
}

impl Cast {
    /// Roles before the first observation.
    pub(crate) const FIRST: Self = Self { leader: BROKERS[0], controller: VOTERS[0] };

    /// Returns the node that has a role.
    pub(crate) fn node(self, role: Role) -> NodeId {
        let others = |all: [NodeId; 3], chosen| Vec::from_iter(all.into_iter().filter(|id| *id != chosen));
        match role {
            Role::Leader => self.leader,
            Role::Follower => others(BROKERS, self.leader)[1],
            Role::Controller => self.controller,
            Role::Standby => others(VOTERS, self.controller)[0],
            Role::OtherStandby => others(VOTERS, self.controller)[1],
        }
    }

    /// Replaces the placeholders in a sentence.
    pub(crate) fn fill(self, sentence: &str) -> String {
        let fill = |text: String, role: Role| text.replace(role.placeholder(), &self.node(role).to_string());
        Role::ALL.into_iter().fold(sentence.to_owned(), fill)
    }
}

/// Returns the name of a node, such as `controller 101`.
pub(crate) fn node_name(id: NodeId) -> String {
    format!("{} {id}", if VOTERS.contains(&id) { "controller" } else { "broker" })
}
