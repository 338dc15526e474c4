//! Brokers and topics that a plan or a demotion leaves out.

use std::collections::BTreeSet;

use kr_text::wildcard;
use kr_wire::ids::NodeId;

use super::request::PlanError;

/// Brokers and topics to leave out.
#[derive(Clone, Debug, Default)]
pub struct Exclusions {
    /// Brokers that gain neither replicas nor preferred leaderships. Balancing takes none from them either.
    pub brokers: BTreeSet<NodeId>,
    /// Topics that do not change. `*` matches any text.
    pub topics: Vec<String>,
}

impl Exclusions {
    /// Returns true if the topic is left out.
    pub fn has_topic(&self, topic: &str) -> bool {
        self.topics.iter().any(|pattern| wildcard::matches(pattern, topic))
    }

    /// Fails if an exclusion matches nothing in the cluster, because a typo would move what should stay.
    pub fn check<'a>(
        &self,
        is_broker: impl Fn(NodeId) -> bool,
        topics: &(impl Iterator<Item = &'a str> + Clone),
    ) -> Result<(), PlanError> {
        if let Some(unknown) = self.brokers.iter().find(|id| !is_broker(**id)) {
            return Err(PlanError::UnknownBroker(*unknown));
        }
        for pattern in &self.topics {
            if !topics.clone().any(|topic| wildcard::matches(pattern, topic)) {
                return Err(PlanError::UnmatchedExclusion(pattern.clone()));
            }
        }
        Ok(())
    }
}
