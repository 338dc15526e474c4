//! Lists the requests that the cluster of a failed `kr dev run` has refused, each with the setting behind it.
//!
//! ```text
//! kr: the cluster refused 4 requests
//!   3 x Produce to orders: MESSAGE_TOO_LARGE (max.message.bytes is 1MiB)
//!   1 x Metadata of ordres: UNKNOWN_TOPIC_OR_PARTITION (auto.create.topics.enable is false)
//! ```

use std::time::Duration;

use kr_client::ErrorCode;
use kr_client::admin::{ConfigEntry, ConfigTarget};
use kr_client::cluster_view::Topic;
use kr_devcluster::{Cluster, RefusalCount, admin_options};
use kr_kafka::configs::{MIN_ISR, broker_key, topic_key};
use kr_ops::config::edit;
use kr_ops::manifest::config_value::show_value;
use kr_text::list::remainder;
use kr_text::shorten::shorten;

use crate::commands::prelude::*;
use crate::output::escape::escape;

/// Maximum number of lines after the first.
const LINES_MAX: usize = 9;

/// Maximum length of a message of the cluster.
const MESSAGE_MAX: usize = 160;

/// Maximum time to read the topics and their configs. The nodes may have faults.
const READ_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns the settings of topics or brokers that cause an error.
fn settings_behind(code: ErrorCode) -> &'static [&'static str] {
    match code {
        ErrorCode::MESSAGE_TOO_LARGE => &["max.message.bytes"],
        ErrorCode::RECORD_LIST_TOO_LARGE => &["segment.bytes"],
        ErrorCode::INVALID_RECORD => &["cleanup.policy"],
        ErrorCode::INVALID_TIMESTAMP => {
            &["message.timestamp.before.max.ms", "message.timestamp.after.max.ms"]
        }
        ErrorCode::NOT_ENOUGH_REPLICAS => &[MIN_ISR],
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => &["auto.create.topics.enable"],
        ErrorCode::INVALID_SESSION_TIMEOUT => {
            &["group.min.session.timeout.ms", "group.max.session.timeout.ms"]
        }
        ErrorCode::INVALID_TRANSACTION_TIMEOUT => &["transaction.max.timeout.ms"],
        ErrorCode::OFFSET_METADATA_TOO_LARGE => &["offset.metadata.max.bytes"],
        ErrorCode::TOPIC_DELETION_DISABLED => &["delete.topic.enable"],
        _ => &[],
    }
}

/// Topics and settings at the end of the run, as far as they could be read.
#[derive(Default)]
struct Facts {
    topics: Option<Vec<Topic>>,
    configs: Vec<(ConfigTarget, Vec<ConfigEntry>)>,
}

/// Prints the refusals since the command has started, if there are any.
pub(super) async fn print(cluster: &Cluster, context: &mut Context) {
    let mut refusals = cluster.take_refusals().await;
    if refusals.is_empty() {
        return;
    }

    // Without the facts, the lines only lack the values of the settings.
    let facts = tokio::time::timeout(READ_TIMEOUT, Facts::read(cluster, &refusals))
        .await
        .ok()
        .flatten()
        .unwrap_or_default();
    refusals.retain(|refusal| !refusal.is_retriable || facts.has_lasted(refusal));
    if refusals.is_empty() {
        return;
    }

    let total: u64 = refusals.iter().map(|refusal| refusal.count).sum();
    let shown = if refusals.len() > LINES_MAX { LINES_MAX - 1 } else { refusals.len() };
    context.statement(format!("kr: the cluster refused {}", counted(total, "request")));
    for line in
        refusals[..shown].iter().map(|refusal| facts.line(refusal)).chain(remainder(refusals.len() - shown))
    {
        context.statement(format!("  {}", escape(&line)));
    }
}

impl Facts {
    async fn read(cluster: &Cluster, refusals: &[RefusalCount]) -> Option<Self> {
        let client =
            Client::connect(admin_options(cluster.cluster_dir(), &cluster.state()).ok()?).await.ok()?;
        let mut facts = Self { topics: Some(client.list_topics().await.ok()?), configs: Vec::new() };

        let topics = refusals.iter().filter_map(|refusal| facts.topic(refusal));
        let mut targets = Vec::from_iter(topics.map(|topic| ConfigTarget::Topic(topic.name.clone())));
        targets.extend(client.view().brokers().next().map(|broker| ConfigTarget::Broker(broker.id)));
        targets.sort();
        targets.dedup();

        let described = edit::describe(&client, &targets).await.ok()?;
        facts.configs =
            described.into_iter().filter_map(|(target, configs)| Some((target, configs.ok()?))).collect();
        Some(facts)
    }

    /// Returns the topic of a refusal, which names it or its id.
    fn topic(&self, refusal: &RefusalCount) -> Option<&Topic> {
        let resource = refusal.resource.as_ref()?;
        let is_named = |topic: &&Topic| {
            topic.name == *resource || topic.id.is_some_and(|id| id.to_string() == *resource)
        };
        self.topics.as_ref()?.iter().find(is_named)
    }

    fn value(&self, refusal: &RefusalCount, key: &str) -> Option<&str> {
        let is_owner = |target: &ConfigTarget| match target {
            ConfigTarget::Topic(name) => self.topic(refusal).is_some_and(|topic| topic.name == *name),
            _ => topic_key(key).is_none() && broker_key(key).is_some(),
        };
        let configs =
            self.configs.iter().filter(|(target, _)| is_owner(target)).flat_map(|(_, configs)| configs);
        configs.into_iter().find(|config| config.name == key)?.value.as_deref()
    }

    /// Returns true if no retry could have succeeded: the topic still lacks, or has too few replicas for its minimum.
    fn has_lasted(&self, refusal: &RefusalCount) -> bool {
        let topic = self.topic(refusal);
        if ErrorCode(refusal.error.code) == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION {
            return self.topics.is_some() && topic.is_none() && refusal.resource.is_some();
        }

        let minimum = self.value(refusal, MIN_ISR).and_then(|minimum| minimum.parse::<usize>().ok());
        let smallest_isr =
            topic.and_then(|topic| topic.partitions.iter().map(|partition| partition.isr.len()).min());
        smallest_isr.zip(minimum).is_some_and(|(in_sync, minimum)| in_sync < minimum)
    }

    fn line(&self, refusal: &RefusalCount) -> String {
        let RefusalCount { api, error, count, .. } = refusal;
        let resource = self.topic(refusal).map(|topic| &topic.name).or(refusal.resource.as_ref());
        let preposition = if api == "Produce" { "to" } else { "of" };
        let resource = resource.map(|name| format!(" {preposition} {name}")).unwrap_or_default();

        let causes = self.causes(refusal);
        let causes = if causes.is_empty() { String::new() } else { format!(" ({})", causes.join("; ")) };
        format!("{count} x {api}{resource}: {}{causes}", error.name)
    }

    fn causes(&self, refusal: &RefusalCount) -> Vec<String> {
        if let Some(rule) = refusal.error.rule {
            return vec![format!("fault rule {rule}")];
        }

        let code = ErrorCode(refusal.error.code);
        if code.name().ends_with("_AUTHORIZATION_FAILED") {
            return vec![format!(
                "the ACLs do not allow it for User:{}",
                refusal.user.as_deref().unwrap_or("ANONYMOUS")
            )];
        }

        let mut causes = Vec::new();
        for key in settings_behind(code) {
            match self.value(refusal, key) {
                // With these values, the setting is not the cause.
                Some("true" | "delete") => {}
                Some(value) => causes.push(format!("{key} is {}", show_value(key, value))),
                None => causes.push(format!("see {key}")),
            }
        }
        if causes.is_empty() || code == ErrorCode::INVALID_RECORD {
            causes.splice(..0, refusal.error.message.as_deref().map(|message| shorten(message, MESSAGE_MAX)));
        }
        causes
    }
}
