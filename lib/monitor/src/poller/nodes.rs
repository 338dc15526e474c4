//! Decides when single nodes are asked: at once when one fails or returns, and often while one is missing.

use std::time::Duration;

use kr_client::admin::QuorumStatus;
use kr_collect::{CertificateReader, NodeRequest, ThrottleWatch};
use kr_health::{ConfigChange, ConfigChanges, Fact, Facts, Missing, ReplicaProgress, ResponseTimes};
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use super::Poller;
use super::schedule::PollTask;
use crate::clock::system_time;
use crate::event::{Change, Event};
use crate::snapshot::{Broker, BrokerPulse};

/// Time between two polls while a node is missing.
const WHILE_MISSING: Duration = Duration::from_secs(5);

/// State that the polls of nodes share.
#[derive(Debug, Default)]
pub(super) struct NodeWatch {
    /// Last response of the quorum.
    pub(super) quorum: Option<QuorumStatus>,
    /// True if the last request to the quorum failed.
    pub(super) is_quorum_silent: bool,
    asked_for: Trouble,
    certificates: CertificateReader,
    throttles: ThrottleWatch,
    response_times: ResponseTimes,
    config_changes: ConfigChanges,
}

impl NodeWatch {
    /// Adds the response time of a broker, or forgets those of one that does not answer.
    pub(super) fn note_pulse(&mut self, pulse: &BrokerPulse) {
        match pulse.round_trip {
            Ok(took) => self.response_times.add(pulse.id, took),
            Err(_) => self.response_times.forget(pulse.id),
        }
    }

    /// Follows the changes of the configs of topics.
    pub(super) fn note_event(&mut self, event: &Event) {
        match &event.change {
            Change::Config { resource, key, value } if let Some(topic) = resource.strip_prefix("topic ") => {
                self.config_changes.add(ConfigChange {
                    topic: topic.to_owned(),
                    key: key.to_string(),
                    value: value.as_deref().map(str::to_owned),
                    at_ms: event.when.latest().0,
                });
            }
            Change::TopicDeleted { topic } => self.config_changes.forget(topic),
            _ => {}
        }
    }
}

/// Signs of a failure. Nodes are asked again when they change.
#[derive(Debug, Default, PartialEq, Eq)]
struct Trouble {
    missing: Vec<NodeId>,
    has_quorum: bool,
    is_quorum_lost: bool,
    lacks_replicas: bool,
    slow: Vec<NodeId>,
    has_config_changes: bool,
}

impl Poller {
    /// Returns the request for the nodes as they are known now.
    pub(super) fn node_request(&self) -> NodeRequest {
        let silence = self.nodes.is_quorum_silent.then(|| Missing::NoAnswer(String::new()));
        let mut request = NodeRequest::of(&Facts {
            brokers: Fact::complete(
                self.cluster.iter().flat_map(|cluster| &cluster.brokers).map(Broker::node).collect(),
            ),
            unreachable: Fact::complete(self.silent.iter().map(|id| (*id, String::new())).collect_map()),
            quorum: Fact::new(self.nodes.quorum.clone(), silence),
            ..Facts::unread()
        });
        request.certificates = self.nodes.certificates.clone();
        request.response_times = self.nodes.response_times.clone();
        // A leader that does not answer would delay the lookups.
        if self.silent.is_empty() {
            request.config_changes = self.nodes.config_changes.suspects(system_time().0);
        }
        request.throttles = Some(self.nodes.throttles.clone());
        request.lagging_topics =
            self.configs.unhealthy().take(NodeRequest::TOPICS_MAX).map(str::to_owned).collect();
        request.sample_topic = self.configs.first_topic().map(str::to_owned);
        // Only throttles differ between brokers.
        if request.lagging_topics.is_empty() {
            request.configs_of.truncate(1);
        }
        request
    }

    /// Brings the next poll of the nodes forward if one has failed or returned, or if a throttled reassignment runs.
    pub(super) fn schedule_nodes(&mut self) {
        let request = self.node_request();
        let behind = request.quorum.iter().flat_map(|quorum| {
            quorum
                .voters
                .iter()
                .chain(&quorum.observers)
                .filter(|replica| !ReplicaProgress::of(quorum, replica).keeps_up())
        });
        let trouble = Trouble {
            missing: request
                .absent
                .iter()
                .map(|(id, _)| *id)
                .chain(behind.map(|replica| replica.id))
                .collect(),
            has_quorum: request.quorum.is_some(),
            is_quorum_lost: request.is_quorum_lost,
            lacks_replicas: !request.lagging_topics.is_empty(),
            slow: request.response_times.slow().iter().map(|slow| slow.id).collect(),
            has_config_changes: !request.config_changes.is_empty(),
        };

        if trouble != self.nodes.asked_for {
            self.polls.ask_now(PollTask::Nodes);
        } else if trouble.is_quorum_lost || !trouble.missing.is_empty() {
            self.polls.ask_again(PollTask::Nodes, self.now() + WHILE_MISSING);
        } else if self.nodes.throttles.is_active() {
            self.polls.ask_again(PollTask::Nodes, self.now() + ThrottleWatch::INTERVAL);
        }
        self.nodes.asked_for = trouble;
    }
}
