//! Finds what a cluster loses if its brokers restart with other properties.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_client::admin::{ConfigEdit, ConfigSource, ConfigSynonym, ConfigTarget};
use kr_kafka::configs::{broker_key, topic_key};
use kr_kafka::topic_name::{SCHEMAS, is_internal};

use super::{Reviewed, read};
use crate::change::Change;
use crate::config::edit;
use crate::config::key_change::{KeyChange, in_units_of};
use crate::error::OpsError;

/// Configs of topics by which brokers delete records.
const DELETING: [&str; 5] =
    ["cleanup.policy", "delete.retention.ms", "min.compaction.lag.ms", "retention.bytes", "retention.ms"];

const OFFSETS_RETENTION: &str = "offsets.retention.minutes";

/// Describes each topic that loses records with the properties `after`, now or later, and the loss of committed offsets.
pub async fn losses(
    client: &Client,
    before: &BTreeMap<String, String>,
    after: &BTreeMap<String, String>,
) -> Result<Vec<String>, OpsError> {
    let mut losses = Vec::new();
    let changes =
        [Change::SetConfigs(inherited_changes(client, before, after).await?, ConfigTarget::to_string)];
    if !changes[0].topics().is_empty() {
        let state = Box::pin(read::state(client, &changes)).await?;
        let [change] = changes;
        losses = Reviewed::of(&state, change.into()).review().record_losses();
    }

    let minutes = |properties: &BTreeMap<String, String>| {
        let text =
            properties.get(OFFSETS_RETENTION).map(String::as_str).or(broker_key(OFFSETS_RETENTION)?.default);
        text?.parse::<i64>().ok()
    };
    if minutes(after) < minutes(before) && !client.list_groups().await?.0.is_empty() {
        losses.push(format!("committed offsets ({OFFSETS_RETENTION})"));
    }
    Ok(losses)
}

/// Returns the changes of the topics that take a deleting config from the properties of the brokers.
async fn inherited_changes(
    client: &Client,
    before: &BTreeMap<String, String>,
    after: &BTreeMap<String, String>,
) -> Result<Vec<KeyChange>, OpsError> {
    let changed = DELETING.iter().filter(|key| default_of(key, before) != default_of(key, after));
    let edits =
        Vec::from_iter(changed.filter_map(|key| Some(ConfigEdit::set(*key, default_of(key, after)?))));
    if edits.is_empty() {
        return Ok(Vec::new());
    }

    let topics = client
        .list_topics()
        .await?
        .into_iter()
        .filter(|topic| !is_internal(&topic.name) && topic.name != SCHEMAS);
    let targets = Vec::from_iter(topics.map(|topic| ConfigTarget::Topic(topic.name)));
    let mut changes = Vec::new();
    for (target, configs) in edit::describe(client, &targets).await? {
        let configs = configs?;
        let inherits = |edit: &&ConfigEdit| {
            configs.iter().any(|config| {
                config.name == edit.name
                    && matches!(config.source, ConfigSource::Static | ConfigSource::Default)
            })
        };
        changes.extend(edits.iter().filter(inherits).map(|edit| KeyChange::of(&target, edit, &configs)));
    }
    Ok(changes)
}

/// Returns the value that brokers with these properties give to a config of topics.
fn default_of(key: &str, properties: &BTreeMap<String, String>) -> Option<String> {
    let known = topic_key(key)?;
    match known.synonyms.iter().find_map(|name| properties.get_key_value(*name)) {
        Some((name, value)) => in_units_of(
            key,
            &ConfigSynonym { name: name.clone(), value: Some(value.clone()), source: ConfigSource::Static },
        ),
        None => known.default.map(str::to_owned),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finest_unit_decides_the_retention() {
        let retention = |properties: &[(&str, &str)]| {
            let properties =
                properties.iter().map(|(name, value)| (format!("log.retention.{name}"), (*value).to_owned()));
            default_of("retention.ms", &properties.collect()).unwrap()
        };

        assert_eq!(retention(&[]), "604800000");
        assert_eq!(retention(&[("hours", "2")]), "7200000");
        assert_eq!(retention(&[("hours", "2"), ("minutes", "1")]), "60000");
        assert_eq!(retention(&[("hours", "2"), ("ms", "-1")]), "-1");
    }
}
