//! Warnings about a change of configs, for all commands that make one, including `kr undo apply`.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_client::admin::{ConfigDetail, ConfigSource, ConfigTarget};
use kr_client::cluster_view::Topic;
use kr_client::health::MinIsr;
use kr_text::count::counted;

use super::min_isr::{PlannedReplication, rejected_writes, warn_of_too_few_replicas};
use crate::change::Risk;
use crate::config::key_change::KeyChange;
use crate::observer::{Observer, warn_each};
use crate::topic::measure::caps_min_isr;

const MIN_ISR: &[&str] = &["min.insync.replicas"];

/// Reports the warnings for these changes and returns their risk.
pub async fn review(client: &Client, changes: &[KeyChange], observer: &mut dyn Observer) -> Risk {
    let mut losses: BTreeMap<(&str, &str), Vec<&ConfigTarget>> = BTreeMap::new();
    for change in changes {
        if let Some(loss) = change.loses_data() {
            losses.entry((&change.key, loss)).or_default().push(&change.target);
        }
    }
    let risk = if losses.is_empty() { Risk::Careful } else { Risk::Lossy };
    let warning = |((key, loss), targets): ((&str, &str), Vec<&ConfigTarget>)| match targets.as_slice() {
        [one] => format!("{key} of {one}: {loss}"),
        many => format!("{key} of {}: {loss}", counted(many.len(), "resource")),
    };
    warn_each(observer, losses.into_iter().map(warning));
    warn_of_min_isr(&new_min_isr(client, changes).await, caps_min_isr(client).await, observer);
    risk
}

/// Warns of topics with fewer replicas than their new `min.insync.replicas`, and of partitions with too few in sync.
fn warn_of_min_isr(topics: &[(Topic, i32)], is_capped: bool, observer: &mut dyn Observer) {
    let planned = topics.iter().filter_map(|(topic, min_isr)| {
        let replicas = topic.partitions.iter().map(|partition| partition.replicas.len()).min()?;
        Some(PlannedReplication { topic: topic.name.clone(), replicas, min_isr: *min_isr })
    });
    warn_of_too_few_replicas(observer, planned);
    let rejecting = topics.iter().flat_map(|(topic, configured)| {
        let min_isr = MinIsr { configured: *configured, is_capped };
        topic.partitions.iter().filter(|p| p.isr.len() < p.replicas.len()).filter_map(move |p| {
            rejected_writes(&format!("{}-{}", topic.name, p.id), p.replicas.len(), p.isr.len(), min_isr)
        })
    });
    warn_each(observer, rejecting);
}

/// Returns the topics that get a new `min.insync.replicas`, as their own config or as the default of the brokers. Topics
/// that cannot be read are left out.
async fn new_min_isr(client: &Client, changes: &[KeyChange]) -> Vec<(Topic, i32)> {
    let changes = changes.iter().filter(|change| change.key == MIN_ISR[0] && !change.is_idle());
    let (mut own, mut default) = (BTreeMap::new(), None);
    for change in changes {
        let Some(value) = change.after.as_ref().and_then(|value| value.parse::<i32>().ok()) else { continue };
        match &change.target {
            ConfigTarget::Topic(name) => {
                own.insert(name.as_str(), value);
            }
            ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault => default = Some(value),
            _ => {}
        }
    }
    let mut found = Vec::new();
    if !own.is_empty() {
        let names: Vec<&str> = own.keys().copied().collect();
        let described = client.describe_topics(&names).await.unwrap_or_default().into_iter();
        found.extend(described.filter_map(|(name, topic)| Some((topic.ok()?, *own.get(name.as_str())?))));
    }
    if let Some(value) = default {
        found.extend(without_own_min_isr(client).await.into_iter().map(|topic| (topic, value)));
    }
    found
}

async fn without_own_min_isr(client: &Client) -> Vec<Topic> {
    let topics = client.list_topics().await.unwrap_or_default();
    let targets: Vec<_> = topics.iter().map(|topic| ConfigTarget::Topic(topic.name.clone())).collect();
    let detail = ConfigDetail { keys: Some(MIN_ISR), ..ConfigDetail::default() };
    let described = client.describe_all_configs(&targets, detail).await.unwrap_or_default();
    let inheriting = topics.into_iter().zip(described).filter_map(|(topic, (_, configs))| {
        let has_own = configs.ok()?.iter().any(|c| c.name == MIN_ISR[0] && c.source == ConfigSource::Topic);
        (!has_own).then_some(topic)
    });
    inheriting.collect()
}
