//! Automatic creation of topics that Metadata requests, and of the coordinators' internal topics for FindCoordinator
//! (Kafka: `AutoTopicCreationManager`).
//!
//! Only one CreateTopics request is pending at a time. No client waits for its result: clients retry, and each retry
//! requests the topic again.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_kafka::topic_name::{CLUSTER_METADATA, CONSUMER_OFFSETS, SHARE_GROUP_STATE, TRANSACTION_STATE};
use kr_metadata::Delta;
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use kr_wire::messages::{CreateTopicsRequest, TopicName};
use kr_wire::time::Mono;

use crate::config::Settings;
use crate::env::Env;
use crate::network::links::CallTag;
use crate::output::Level;
use crate::quorum::Quorum;

/// Maximum number of waiting topics. Clients retry if their topic was not added.
const MAX_WANTED: usize = 1000;
/// Time after the last client request for which a topic is kept while there is no controller.
const MAX_WAIT: Duration = Duration::from_secs(30);
/// Delay before a failed creation is repeated.
const BACKOFF: Duration = Duration::from_millis(100);
/// `timeout.ms` of the CreateTopics requests.
const TIMEOUT_MS: i32 = 10_000;

/// Topics that must be created.
#[derive(Debug, Default)]
pub(crate) struct AutoCreate {
    /// Topic names, with the time at which they are dropped.
    wanted: BTreeMap<String, Mono>,
    /// Topics with their own settings among them: internal topics of streams groups, and dead-letter topics.
    specified: BTreeMap<String, CreatableTopic>,
    /// Reasons why topics with their own settings could not be created.
    failures: BTreeMap<String, String>,
    in_flight: bool,
    retry_at: Option<Mono>,
}

impl AutoCreate {
    /// Returns the time at which a request must be sent.
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        if self.in_flight || self.wanted.is_empty() {
            return None;
        }
        Some(self.retry_at.unwrap_or_default())
    }

    /// Schedules the creation of a topic with default settings.
    pub(crate) fn want(&mut self, name: &str, now: Mono) {
        if name == CLUSTER_METADATA {
            return;
        }
        if let Some(until) = self.wanted.get_mut(name) {
            *until = now + MAX_WAIT;
        } else if self.wanted.len() < MAX_WANTED {
            self.wanted.insert(name.to_owned(), now + MAX_WAIT);
        }
    }

    /// Returns the topics to create now. Returns none while a request is pending or has just failed.
    fn due(&mut self, now: Mono) -> Vec<String> {
        if self.next_deadline().is_none_or(|at| at > now) {
            return Vec::new();
        }
        self.wanted.retain(|_, until| *until > now);
        self.specified.retain(|name, _| self.wanted.contains_key(name));
        self.wanted.keys().cloned().collect()
    }

    /// Adds a topic with its own settings. Returns the reason if its last creation failed.
    pub(crate) fn want_specified(&mut self, topic: CreatableTopic, now: Mono) -> Option<String> {
        let name = topic.name.as_str().to_owned();
        self.want(&name, now);
        if self.wanted.contains_key(&name) {
            self.specified.insert(name.clone(), topic);
        }
        self.failures.get(&name).cloned()
    }

    /// Removes a topic that exists or cannot be created.
    fn remove(&mut self, name: &str) {
        self.wanted.remove(name);
        self.failures.remove(name);
        self.specified.remove(name);
    }

    fn failed(&mut self, now: Mono) {
        self.retry_at = Some(now + BACKOFF);
    }
}

/// Returns the settings for an automatically created topic.
fn creatable(name: &str, env: &Env) -> CreatableTopic {
    let settings = &env.settings;
    let is_set = |property: &str| env.properties.contains_key(property);
    let topic = CreatableTopic::default().with_name(TopicName(StrBytes::from_string(name.to_owned())));

    let (partitions, replicas, configs) = match name {
        CONSUMER_OFFSETS => (
            settings.offsets_topic_partitions,
            settings.offsets_topic_replication_factor,
            offsets_configs(settings),
        ),
        TRANSACTION_STATE => (
            settings.transactions_topic_partitions,
            settings.transactions_topic_replication_factor,
            transactions_configs(settings),
        ),
        SHARE_GROUP_STATE => (
            settings.share_state_topic_partitions,
            settings.share_state_topic_replication_factor,
            share_state_configs(settings),
        ),
        // With -1, the default of the controller applies.
        _ => (
            if is_set("num.partitions") { settings.num_partitions } else { -1 },
            if is_set("default.replication.factor") { settings.default_replication_factor } else { -1 },
            Vec::new(),
        ),
    };

    let configs = configs.into_iter().map(|(key, value)| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from_static_str(key))
            .with_value(Some(StrBytes::from_string(value)))
    });
    topic.with_num_partitions(partitions).with_replication_factor(replicas).with_configs(configs.collect())
}

/// Returns the configs of `__transaction_state`.
fn transactions_configs(settings: &Settings) -> Vec<(&'static str, String)> {
    vec![
        ("cleanup.policy", "compact".to_owned()),
        ("compression.type", "uncompressed".to_owned()),
        ("min.insync.replicas", settings.transactions_topic_min_isr.to_string()),
        ("segment.bytes", settings.transactions_topic_segment_bytes.to_string()),
        ("unclean.leader.election.enable", "false".to_owned()),
    ]
}

/// Returns the configs of `__share_group_state`.
fn share_state_configs(settings: &Settings) -> Vec<(&'static str, String)> {
    vec![
        ("cleanup.policy", "delete".to_owned()),
        ("compression.type", "producer".to_owned()),
        ("min.insync.replicas", settings.share_state_topic_min_isr.to_string()),
        ("retention.ms", "-1".to_owned()),
        ("segment.bytes", settings.share_state_topic_segment_bytes.to_string()),
    ]
}

/// Returns the configs of `__consumer_offsets`.
fn offsets_configs(settings: &Settings) -> Vec<(&'static str, String)> {
    vec![
        ("cleanup.policy", "compact".to_owned()),
        ("compression.type", "producer".to_owned()),
        ("segment.bytes", settings.offsets_topic_segment_bytes.to_string()),
    ]
}

impl AutoCreate {
    /// Sends a CreateTopics request if it is due.
    pub(crate) fn tick(&mut self, env: &mut Env, quorum: &Quorum) {
        let now = env.now.mono;
        let names = self.due(now);
        if names.is_empty() {
            return;
        }
        self.in_flight = true;
        let specified = &self.specified;
        let topic = |name: &String| specified.get(name).cloned().unwrap_or_else(|| creatable(name, env));
        let topics = names.iter().map(topic).collect();
        let request = CreateTopicsRequest::default().with_topics(topics).with_timeout_ms(TIMEOUT_MS);
        if !env.call_controller(quorum, CallTag::AutoCreate, RequestKind::CreateTopics(request)) {
            self.answered(env, None);
        }
    }

    /// Handles the response of the controller. Without a response, the topics are requested again later. A topic that the
    /// controller refuses is dropped and logged. If it was requested with settings, the reason is also stored.
    pub(crate) fn answered(&mut self, env: &mut Env, response: Option<ResponseKind>) {
        let now = env.now.mono;

        self.in_flight = false;
        self.retry_at = None;
        let Some(ResponseKind::CreateTopics(response)) = response else { return self.failed(now) };

        for topic in &response.topics {
            match ErrorCode(topic.error_code) {
                ErrorCode::NOT_CONTROLLER | ErrorCode::REQUEST_TIMED_OUT => self.failed(now),
                ErrorCode::NONE | ErrorCode::TOPIC_ALREADY_EXISTS => {
                    self.remove(topic.name.as_str());
                }
                // A retry would fail again. The client will request the topic again if it still needs it.
                code => {
                    let name = topic.name.as_str();
                    let reason = format!("{code} {}", topic.error_message.as_deref().unwrap_or_default());
                    env.log(Level::Warn, format!("cannot create topic {name:?} on demand: {reason}"));

                    let has_requested_settings = self.specified.contains_key(name);
                    self.remove(name);
                    self.failed(now);
                    if has_requested_settings && self.failures.len() < MAX_WANTED {
                        self.failures.insert(name.to_owned(), reason);
                    }
                }
            }
        }
    }

    /// Removes topics that exist now.
    pub(crate) fn publish(&mut self, image: &Image, delta: &Delta) {
        for topic in delta.created.iter().filter_map(|id| image.topic(*id)) {
            self.remove(&topic.name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Mono = Mono(1_000_000);

    #[test]
    fn topic_is_requested_once_and_dropped_after_the_timeout() {
        let mut state = AutoCreate::default();
        assert_eq!(state.next_deadline(), None);
        state.want("a", NOW);
        state.want("a", NOW);
        assert!(state.next_deadline().is_some_and(|at| at <= NOW));
        assert_eq!(state.due(NOW), ["a"]);
        state.in_flight = true;
        assert!(state.due(NOW).is_empty());
        assert_eq!(state.next_deadline(), None);
        state.in_flight = false;
        assert!(state.due(NOW + MAX_WAIT).is_empty());
        assert_eq!(state.next_deadline(), None);
    }

    #[test]
    fn a_failure_delays_the_next_request() {
        let mut state = AutoCreate::default();
        state.want("a", NOW);
        state.failed(NOW);
        assert!(state.due(NOW).is_empty());
        assert_eq!(state.next_deadline(), Some(NOW + BACKOFF));
        assert_eq!(state.due(NOW + BACKOFF), ["a"]);
    }

    #[test]
    fn internal_topic_of_a_streams_group_keeps_its_settings_until_it_exists() {
        let topic = |name: &'static str| {
            CreatableTopic::default()
                .with_name(TopicName(StrBytes::from_static_str(name)))
                .with_num_partitions(7)
        };
        let mut state = AutoCreate::default();
        assert_eq!(state.want_specified(topic("counts-changelog"), NOW), None);
        assert_eq!(state.due(NOW), ["counts-changelog"]);
        assert_eq!(state.specified["counts-changelog"].num_partitions, 7);
        state.failures.insert("counts-changelog".to_owned(), "no brokers".to_owned());
        assert_eq!(state.want_specified(topic("counts-changelog"), NOW).as_deref(), Some("no brokers"));
        state.remove("counts-changelog");
        assert!(state.due(NOW).is_empty() && state.specified.is_empty() && state.failures.is_empty());
    }

    #[test]
    fn number_of_waiting_topics_is_limited() {
        let mut state = AutoCreate::default();
        for n in 0..MAX_WANTED + 5 {
            state.want(&n.to_string(), NOW);
        }
        assert_eq!(state.wanted.len(), MAX_WANTED);
    }
}
