//! Changes single configs of any resource: predicts the new values, and verifies the values that the
//! cluster reports.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{
    ChangeWait, ConfigDetail, ConfigEdit, ConfigEntry, ConfigResult, ConfigSource, ConfigTarget,
};
use kr_client::{Client, Route};
use kr_kafka::configs::topic_key;
use kr_maps::CollectMap;
use kr_text::shell;
use kr_wire::api::ApiKey;

use super::key_change::{KeyChange, TargetName, add_fallback, format_value, is_fallback, lacks_fallback};
use super::unknown_key;
use crate::error::{Kind, OpsError};
use crate::finding::Finding;
use crate::observer::Observer;
use crate::report::{Failure, Report};

/// Values with the values that would apply without them.
const WITH_SYNONYMS: ConfigDetail<'static> =
    ConfigDetail { synonyms: true, documentation: false, keys: None };

/// Edits per resource.
pub type Edits = Vec<(ConfigTarget, Vec<ConfigEdit>)>;

/// Returns an error if the cluster has no request to change configs.
pub async fn require_support(client: &Client) -> Result<(), OpsError> {
    let versions = client.node_versions(Route::Any).await?;
    if versions.offers(ApiKey::IncrementalAlterConfigs) || versions.offers(ApiKey::AlterConfigs) {
        return Ok(());
    }
    Err(OpsError::failed(
        "cannot change configs: this cluster supports neither AlterConfigs nor IncrementalAlterConfigs",
    )
    .hint("use the console or the API of its provider"))
}

/// Adds the expected effect of each edit to the report, and returns the findings about unknown keys. An edit of an unknown topic config
/// that would change nothing is a failure, and so is one that would replace an inherited list. `name` formats a target for failures.
pub async fn add_expected_effects(
    client: &Client,
    edits: Edits,
    name: TargetName,
    report: &mut Report<KeyChange>,
) -> Result<Vec<Finding>, OpsError> {
    let targets = Vec::from_iter(edits.iter().map(|(target, _)| target));
    let mut routes: Vec<Route<'_>> = targets.iter().map(|target| target.route()).collect();
    routes.dedup();
    // Log levels are not in the metadata log, and can be changed without a controller.
    if !targets.iter().all(|target| matches!(target, ConfigTarget::BrokerLogger(_))) {
        client.catch_up_to_change(&routes).await;
    }

    let mut unknown = Vec::new();
    for ((target, edits), (_, configs)) in edits.iter().zip(describe_edited(client, &edits).await?) {
        let configs = match configs {
            Ok(configs) => configs,
            Err(error) => {
                report.failures.push(Failure::of(name(target), &error));
                continue;
            }
        };

        for edit in edits {
            let change = KeyChange::of(target, edit, &configs);
            if let Some(wanted) = change.missed_list() {
                report.failures.push(inherited_list(name(target), &change, &wanted));
                continue;
            }
            match (target, change.is_known) {
                // A typing error would otherwise remain unnoticed, because no request is sent.
                (ConfigTarget::Topic(_), false) if change.is_idle() => {
                    report.failures.push(unknown_key::failure(name(target), target, &edit.name, &configs));
                    continue;
                }
                (ConfigTarget::Topic(_), false) => {
                    unknown.push(Finding::note(unknown_key::warning(target, &edit.name, &configs)))
                }
                // Brokers accept unknown configs for plugins.
                (ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault, _)
                    if unknown_key::lacks_effect(edit, &configs) =>
                {
                    unknown.push(unknown_key::of_broker(target, edit, &configs));
                }
                _ => {}
            }
            report.items.push(change);
        }
    }

    Ok(unknown)
}

fn inherited_list(name: String, change: &KeyChange, wanted: &str) -> Failure {
    let KeyChange { key, target, .. } = change;
    let message = format!(
        "did not change {key} of {target}: Kafka ignores the inherited value {}, and would store {}",
        format_value(&change.key, change.before.as_ref(), false),
        change.shown_after()
    );
    let pair = shell::word(&format!("{key}={wanted}"));
    Failure { kind: Kind::Refused, ..Failure::new("INHERITED_LIST", name, message) }
        .hint(format!("to set the whole list, use the verb `set` with {pair}"))
}

/// Returns the configs of resources, including the values that would apply without those set on the resource.
pub async fn describe(
    client: &Client,
    targets: &[ConfigTarget],
) -> Result<ConfigResult<Vec<ConfigEntry>>, OpsError> {
    describe_keys(client, targets, None).await
}

/// Like [`describe`], but may leave out the configs that do not matter for these edits.
pub(crate) async fn describe_edited(
    client: &Client,
    edits: &Edits,
) -> Result<ConfigResult<Vec<ConfigEntry>>, OpsError> {
    let targets = Vec::from_iter(edits.iter().map(|(target, _)| target.clone()));
    let keys =
        edits.iter().flat_map(|(target, edits)| edits.iter().map(move |edit| (target, edit.name.as_str())));
    describe_keys(client, &targets, sufficient_keys(keys).as_deref()).await
}

/// Returns the keys to request for edits, or `None` for all. Configs of brokers depend on others, and an unknown key is
/// compared with all real ones.
fn sufficient_keys<'a>(edited: impl Iterator<Item = (&'a ConfigTarget, &'a str)>) -> Option<Vec<&'a str>> {
    let stands_alone =
        |target: &ConfigTarget, key| matches!(target, ConfigTarget::Topic(_)) && topic_key(key).is_some();
    let keys: Option<BTreeSet<&str>> =
        edited.map(|(target, key)| stands_alone(target, key).then_some(key)).collect();
    keys.map(Vec::from_iter)
}

async fn describe_keys(
    client: &Client,
    targets: &[ConfigTarget],
    keys: Option<&[&str]>,
) -> Result<ConfigResult<Vec<ConfigEntry>>, OpsError> {
    let mut described = client.describe_all_configs(targets, ConfigDetail { keys, ..WITH_SYNONYMS }).await?;
    let mut entries = described.iter().flat_map(|(_, configs)| configs.iter().flatten());
    if !targets.contains(&ConfigTarget::BrokerDefault) && !entries.any(lacks_fallback) {
        return Ok(described);
    }
    let Some(broker) = client.nearest_broker() else { return Ok(described) };
    // If the broker does not respond, these values remain unknown.
    let of_broker = client.describe_all_configs(&[ConfigTarget::Broker(broker)], WITH_SYNONYMS).await;
    let of_broker = of_broker.ok().and_then(|mut found| found.pop()?.1.ok()).unwrap_or_default();
    let fallbacks: Vec<ConfigEntry> = of_broker.iter().filter(|entry| is_fallback(entry)).cloned().collect();
    for (target, configs) in &mut described {
        let Ok(configs) = configs else { continue };
        match target {
            ConfigTarget::BrokerDefault => add_defaults(configs, &of_broker),
            _ => configs.iter_mut().filter(|entry| lacks_fallback(entry)).for_each(|entry| {
                add_fallback(entry, &fallbacks);
            }),
        }
    }
    Ok(described)
}

/// The cluster-wide broker defaults contain only configs that are set. The effective values of the others come from a
/// broker.
fn add_defaults(configs: &mut Vec<ConfigEntry>, of_broker: &[ConfigEntry]) {
    for mut entry in of_broker.iter().cloned() {
        entry.synonyms.retain(|synonym| synonym.source != ConfigSource::Broker);
        // The synonyms of `log.retention.hours` begin with `log.retention.ms`, which has another unit.
        let Some(first) = entry.synonyms.iter().find(|synonym| synonym.name == entry.name) else { continue };
        match configs.iter_mut().find(|known| known.name == entry.name) {
            Some(known) => known
                .synonyms
                .extend(entry.synonyms.into_iter().filter(|it| it.source != ConfigSource::BrokerDefault)),
            None => {
                (entry.value, entry.source) = (first.value.clone(), first.source);
                configs.push(entry);
            }
        }
    }
}

/// Groups edits by their resource.
pub fn by_target(edits: impl Iterator<Item = (ConfigTarget, ConfigEdit)>) -> Edits {
    let mut grouped = Edits::new();
    let mut indexes = BTreeMap::new();
    for (target, edit) in edits {
        let index = *indexes.entry(target.clone()).or_insert_with(|| {
            grouped.push((target, Vec::new()));
            grouped.len() - 1
        });
        grouped[index].1.push(edit);
    }
    grouped
}

/// Waits until the cluster reports the new values, and updates the report with them. Only warns if they cannot be read, or
/// still differ at the end of the wait.
pub async fn read_back(client: &Client, report: &mut Report<KeyChange>, observer: &mut dyn Observer) {
    let mut targets: Vec<ConfigTarget> = report.items.iter().map(|change| change.target.clone()).collect();
    targets.dedup();
    let foreseen = report.items.clone();
    let keys = sufficient_keys(foreseen.iter().map(|change| (&change.target, change.key.as_str())));
    let detail = ConfigDetail { keys: keys.as_deref(), ..WITH_SYNONYMS };
    let mut wait = ChangeWait::new(client);

    loop {
        let described = client.describe_all_configs(&targets, detail).await.unwrap_or_default();
        let configs: BTreeMap<ConfigTarget, Vec<ConfigEntry>> =
            described.into_iter().filter_map(|(target, configs)| Some((target, configs.ok()?))).collect_map();
        if configs.len() < targets.len() {
            observer.note("the change was accepted, but the new values cannot be read back".to_owned());
            report.items.clone_from(&foreseen);
            return;
        }

        let mut differing = Vec::new();
        for (item, foreseen) in report.items.iter_mut().zip(&foreseen) {
            // Observing overwrites the item, so each round starts from the prediction again.
            item.clone_from(foreseen);
            if !item.is_idle() && !item.observe(&configs[&foreseen.target]) {
                differing.push(format!("{} of {}", foreseen.key, foreseen.target));
            }
        }

        if differing.is_empty() {
            return;
        }
        if !wait.pause().await {
            observer.note(format!("the change was accepted, but the cluster reports another value for {}: someone else changed it, \
        or a broker is behind",
                differing.join(", ")
            ));
            return;
        }
    }
}
