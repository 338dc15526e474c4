//! Nodes that play the roles of a scenario.

use kr_wire::ids::NodeId;

kr_text::named_enum! {
    /// Role of a node when the scenario starts. The node keeps it after a failover.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Role {
        /// Leader of the scenario's partition.
        Leader = "{leader}",
        /// Active controller.
        Controller = "{controller}",
        /// Another voter.
        Standby = "{standby}",
    }

    /// Returns the text that stands for the id of the node in the sentences of a step.
    pub fn placeholder;
}

/// Nodes of a scenario.
#[derive(Clone, Debug)]
pub(crate) struct Cast {
    pub(crate) leader: NodeId,
    pub(crate) controller: NodeId,
    /// All voters, including the active controller.
    pub(crate) voters: Vec<NodeId>,
}

impl Cast {
    /// Returns the node that has a role.
    pub(crate) fn node(&self, role: Role) -> NodeId {
        match role {
            Role::Leader => self.leader,
            Role::Controller => self.controller,
            Role::Standby => self.standbys().next().expect("a scenario has at least three voters"),
        }
    }

    /// Returns the voters other than the active controller.
    pub(crate) fn standbys(&self) -> impl Iterator<Item = NodeId> {
        self.voters.iter().copied().filter(|id| *id != self.controller)
    }

    /// Replaces the placeholders in a sentence.
    pub(crate) fn fill(&self, sentence: &str) -> String {
        let fill = |text: String, role: Role| text.replace(role.placeholder(), &self.node(role).to_string());
        Role::ALL.into_iter().fold(sentence.to_owned(), fill)
    }
}
