//! Finds the topics that connectors use: those that their configs name, and those that the workers have tracked (KIP-558).
//!
//! Plugins choose their own keys, so every key that mentions a topic counts. A stopped or failed connector still needs its topics.

use std::collections::BTreeMap;

use kr_connect::{Connect, ErrorKind, State, Summary};
use tokio::task::JoinSet;

use super::pattern::NamePattern;
use crate::report::Failure;

/// Maximum number of concurrent requests to the workers.
const CONCURRENT_REQUESTS_MAX: usize = 8;

/// Workers of Kafka Connect that belong to a cluster.
#[derive(Debug)]
pub enum Workers {
    /// The user has named none.
    NotConfigured,
    /// Client of the workers.
    Configured(Connect),
    /// Their settings are invalid, or a secret is missing.
    Unusable(Box<Failure>),
}

/// Topics of all connectors.
#[derive(Debug, Default)]
pub(super) struct ConnectorTopics {
    by_connector: BTreeMap<String, Vec<NamePattern>>,
    /// Reasons why connectors may use other topics too.
    pub(super) unknown: Vec<Failure>,
}

impl ConnectorTopics {
    /// Returns the names of the connectors that use a topic.
    pub(super) fn connectors_of(&self, topic: &str) -> Vec<String> {
        let matches = |patterns: &[NamePattern]| patterns.iter().any(|pattern| pattern.matches(topic));
        self.by_connector
            .iter()
            .filter(|(_, patterns)| matches(patterns))
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// Asks the workers. If the call is cancelled, the answers so far are kept.
    pub(super) async fn read(&mut self, workers: &Workers) -> Result<(), Failure> {
        let connect = match workers {
            Workers::NotConfigured => return Ok(()),
            Workers::Configured(connect) => connect,
            Workers::Unusable(failure) => return Err(Failure::clone(failure)),
        };

        let listed = connect.list_with_topic_settings().await;
        let mut sources = Vec::new();
        for (connector, settings) in listed.map_err(|error| Failure::of_service("connectors", &error))? {
            self.add_settings(&connector, &settings);
            if connector.group.is_none() {
                sources.push(connector.name);
            }
        }

        // A source can compute its topics from its data, so that only the workers know them.
        for names in sources.chunks(CONCURRENT_REQUESTS_MAX) {
            self.add_tracked_topics(connect, names).await?;
        }
        Ok(())
    }

    fn add_settings(&mut self, connector: &Summary, settings: &BTreeMap<String, String>) {
        let name = &connector.name;
        let is_running_sink = connector.group.is_some() && connector.state == State::Running;
        for (key, value) in settings {
            match patterns(key, value.trim()) {
                Some(found) => self.by_connector.entry(name.clone()).or_default().extend(found),
                // The members of its group show what a running sink reads.
                None if is_running_sink && matches!(key.as_str(), "topics" | "topics.regex") => {}
                None => {
                    let message = format!("cannot tell which topics connector \"{name}\" selects with {key}");
                    self.unknown.push(Failure::new("INCOMPLETE", name, message));
                }
            }
        }
    }

    async fn add_tracked_topics(&mut self, connect: &Connect, names: &[String]) -> Result<(), Failure> {
        let mut requests = JoinSet::new();
        for name in names {
            let name = name.clone();
            let connect = connect.clone();
            requests.spawn(async move { (connect.topics(&name).await, name) });
        }

        for (answer, name) in requests.join_all().await {
            match answer {
                Ok(topics) => {
                    self.by_connector
                        .entry(name)
                        .or_default()
                        .extend(topics.into_iter().map(NamePattern::Literal));
                }
                Err(error) if is_untracked(&error) => {}
                Err(error) => return Err(Failure::of_service(name, &error)),
            }
        }
        Ok(())
    }
}

/// Returns true if the workers track no topics, or the connector has been deleted. With `topic.tracking.enable=false`,
/// they answer with status 403.
fn is_untracked(error: &kr_connect::Error) -> bool {
    error.is_not_found() || error.is_unsupported() || error.kind() == ErrorKind::Forbidden
}

/// Returns the topics that a setting selects, or `None` if only a worker can evaluate it: a variable of a config provider, or a
/// regular expression that needs Java.
fn patterns(key: &str, value: &str) -> Option<Vec<NamePattern>> {
    let is_regex = key == "topics.regex";
    let is_prefix = key.ends_with("topic.prefix");
    let is_name = ["topic", "topics", "topic.name"].iter().any(|end| key.ends_with(end));
    let has_provider = value.split_once("${").is_some_and(|(_, variable)| variable.contains(':'));
    if has_provider && (is_regex || is_prefix || is_name) {
        return None;
    }

    if (is_regex || is_prefix) && !value.is_empty() {
        return Some(vec![NamePattern::read(value, is_regex, is_prefix).ok()?]);
    }

    // The value may be a list, or a map such as `orders:ORDERS_TABLE`.
    let words = value.split(|letter: char| !letter.is_ascii_alphanumeric() && !"._-".contains(letter));
    Some(words.map(|word| NamePattern::Literal(word.to_owned())).collect())
}
