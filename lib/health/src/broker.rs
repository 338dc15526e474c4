//! State of a broker. The diagnosis, the explanations and the screen all derive it here.

use kr_kafka::profile::MetadataStore;

use crate::nodes::Process;

/// Observations from which the state of a broker follows.
#[derive(Clone, Debug)]
pub struct BrokerEvidence {
    /// True if the list of brokers has been read.
    pub is_list_known: bool,
    /// True if the broker is fenced; `None` if the cluster does not list it.
    pub is_fenced: Option<bool>,
    /// True if a controlled shutdown preceded its last fencing.
    pub is_shut_down: bool,
    /// Reason why it does not answer this client.
    pub silence: Option<String>,
    /// Storage of the cluster's metadata.
    pub store: MetadataStore,
}

/// State of a broker, as far as it is known.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum BrokerState {
    /// It is unfenced.
    #[default]
    Up,
    /// Its state is unknown.
    Unknown,
    /// It is registered but sends no heartbeats.
    Fenced,
    /// It is fenced after a controlled shutdown.
    ShutDown,
    /// It is not part of the cluster.
    Missing,
    /// The cluster considers it alive, but it does not respond to this client. Contains the reason, if known.
    Silent(String),
}

impl BrokerState {
    /// Derives the state of a broker.
    pub fn from_evidence(evidence: BrokerEvidence) -> Self {
        match evidence.is_fenced {
            Some(false) => evidence.silence.map_or(Self::Up, Self::Silent),
            _ if evidence.is_shut_down => Self::ShutDown,
            // The screen keeps a broker that has left ZooKeeper in its list.
            Some(true) if evidence.store == MetadataStore::ZooKeeper => Self::Missing,
            Some(true) => Self::Fenced,
            None if evidence.is_list_known => Self::Missing,
            None => Self::Unknown,
        }
    }

    /// Derives the state for a command that has only listed the brokers, and sent a request to each. `is_fenced` is `None`
    /// if the cluster does not list the broker, and `has_answered` if it was not asked. The list alone never shows that a
    /// broker is up, because no broker is fenced while there is no controller.
    pub fn from_listing(is_fenced: Option<bool>, has_answered: Option<bool>) -> Self {
        let state = Self::from_evidence(BrokerEvidence {
            is_list_known: true,
            is_fenced,
            is_shut_down: false,
            silence: (has_answered == Some(false)).then(String::new),
            store: MetadataStore::default(),
        });
        state.unknown_unless(has_answered.is_some())
    }

    /// Returns the state, but [`Self::Unknown`] instead of [`Self::Up`] if the broker was not asked.
    #[must_use]
    pub fn unknown_unless(self, was_asked: bool) -> Self {
        if self == Self::Up && !was_asked { Self::Unknown } else { self }
    }

    /// Returns true if the broker's process has ended. Until the controller fences a broker, only the quorum can confirm
    /// that other nodes miss it too.
    pub fn is_down(&self, process: Option<&Process>, is_missed_by_quorum: bool) -> bool {
        let is_refused = process == Some(&Process::Down);
        match self {
            Self::Up | Self::Unknown => false,
            Self::ShutDown => is_refused || process.is_none(),
            Self::Silent(_) => is_refused && is_missed_by_quorum,
            Self::Fenced | Self::Missing => is_refused,
        }
    }

    /// Returns true if the broker is in service, but does not answer.
    pub fn is_silent(&self) -> bool {
        matches!(self, Self::Silent(_))
    }

    /// Returns true if the cluster itself does not count the broker as alive.
    pub fn is_out_of_service(&self) -> bool {
        matches!(self, Self::Fenced | Self::ShutDown | Self::Missing)
    }
}

/// Returns true if the partitions that the metadata lists with a leader in this state are offline. Without a controller, a
/// leader that has failed is never replaced.
pub fn is_leader_lost(has_no_controller: bool, leader: impl FnOnce() -> BrokerState) -> bool {
    has_no_controller && leader().is_silent()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listed_broker_is_up_only_if_it_has_answered() {
        for (is_fenced, has_answered, state) in [
            (Some(false), Some(true), BrokerState::Up),
            (Some(false), Some(false), BrokerState::Silent(String::new())),
            (Some(false), None, BrokerState::Unknown),
            (Some(true), None, BrokerState::Fenced),
            (None, None, BrokerState::Missing),
        ] {
            assert_eq!(BrokerState::from_listing(is_fenced, has_answered), state);
        }
    }
}
