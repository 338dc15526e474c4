//! Reads and writes throttle configs. A broker that does not answer fails alone, after [`BROKER_TIMEOUT`].

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::{
    ChangeWait, ConfigDetail, ConfigEdit, ConfigEntry, ConfigResult, ConfigTarget, ExpectedMetadata,
    TopicPartition,
};
use kr_client::{Client, Error, ErrorClass, ErrorCode};
use kr_health::ThrottleKey;
use kr_kafka::throttle_keys::KEYS;
use kr_text::duration::show_duration;
use tokio::time::timeout;

use super::saved::items;
use crate::config::edit::{Edits, by_target};
use crate::error::Kind;
use crate::report::Failure;

/// Maximum time for a broker to answer.
const BROKER_TIMEOUT: Duration = Duration::from_secs(10);

/// New values of throttle configs. `None` removes a config.
pub(super) type NewValues = BTreeMap<ThrottleKey, Option<String>>;

/// Throttle configs that are set on brokers and topics themselves.
#[derive(Debug, Default)]
pub(super) struct PresentValues {
    pub values: BTreeMap<ThrottleKey, String>,
    /// Resources whose values are unknown.
    pub unread: BTreeMap<ConfigTarget, Failure>,
}

impl PresentValues {
    pub fn get(&self, key: &ThrottleKey) -> Option<&str> {
        self.values.get(key).map(String::as_str)
    }
}

/// Reads the throttles of these resources. A topic that was deleted has none.
pub(super) async fn read(client: &Client, targets: BTreeSet<ConfigTarget>) -> PresentValues {
    let mut present = PresentValues::default();
    for part in Vec::from_iter(targets).chunk_by(are_topics) {
        let request = client.without_gaps(client.describe_all_configs(part, detail()));
        for (target, entries) in successes(client, part, request, &mut present.unread).await {
            present.values.extend(own_throttles(&target, entries));
        }
    }
    present
}

/// Returns the selection of the throttle configs in a request.
pub(super) fn detail() -> ConfigDetail<'static> {
    ConfigDetail { keys: Some(&KEYS), ..ConfigDetail::default() }
}

/// Returns the throttles that are set on a resource itself. The defaults of all brokers are a resource of their own.
pub(super) fn own_throttles(
    target: &ConfigTarget,
    mut entries: Vec<ConfigEntry>,
) -> impl Iterator<Item = (ThrottleKey, String)> {
    entries.retain(|entry| entry.source == target.own_source() && KEYS.contains(&entry.name.as_str()));
    entries.into_iter().map(|entry| ((target.clone(), entry.name), entry.value.unwrap_or_default()))
}

/// Sets configs, and waits until they are in force. Returns the resources for which that has failed.
pub(super) async fn write(client: &Client, values: &NewValues) -> BTreeMap<ConfigTarget, Failure> {
    let mut failures = BTreeMap::new();
    if values.is_empty() {
        return failures;
    }

    // Brokers apply changes in order, so one that shows its new rate also has the lists.
    let mut edits = edits(values);
    edits.sort_by_key(|(target, _)| !matches!(target, ConfigTarget::Topic(_)));
    let mut accepted = BTreeSet::new();
    for part in edits.chunk_by(|(one, _), (other, _)| are_topics(one, other)) {
        let targets: Vec<_> = part.iter().map(|(target, _)| target.clone()).collect();
        let results = successes(client, &targets, client.alter_configs(part, false), &mut failures).await;
        accepted.extend(results.into_iter().map(|(target, ())| target));
    }

    wait_for_brokers(client).await;
    failures.extend(read_back(client, values, accepted).await);
    failures
}

/// Waits until the reachable brokers know all earlier changes, so that it does not matter which of them answers.
pub(super) async fn wait_for_brokers(client: &Client) {
    client.wait_until_shown(ExpectedMetadata { whole_log: true, ..ExpectedMetadata::default() }).await;
}

/// Waits until these resources show their new values, and returns those that do not.
async fn read_back(
    client: &Client,
    values: &NewValues,
    mut pending: BTreeSet<ConfigTarget>,
) -> BTreeMap<ConfigTarget, Failure> {
    let mut wait = ChangeWait::in_full(client);
    let mut failures = BTreeMap::new();
    loop {
        let present = read(client, pending.clone()).await;
        let differing =
            values.iter().filter(|(key, value)| items(present.get(key)) != items(value.as_deref()));
        let differing = targets(differing.map(|(key, _)| key));
        pending.retain(|target| differing.contains(target) && !present.unread.contains_key(target));
        failures.extend(present.unread);
        if pending.is_empty() || !wait.pause().await {
            break;
        }
    }

    for target in pending {
        let failure =
            Failure::new("NOT_SHOWN", target.to_string(), format!("{target} does not show its new throttle"));
        failures.insert(target, failure);
    }
    failures
}

/// Returns the edits that set these values.
pub(super) fn edits(values: &NewValues) -> Edits {
    by_target(values.iter().map(|((target, name), value)| {
        let edit = match value {
            Some(value) => ConfigEdit::set(name, value),
            None => ConfigEdit::unset(name),
        };
        (target.clone(), edit)
    }))
}

/// Returns the resources of these configs.
pub(super) fn targets<'a>(keys: impl Iterator<Item = &'a ThrottleKey>) -> BTreeSet<ConfigTarget> {
    keys.map(|(target, _)| target.clone()).collect()
}

/// Returns the topics of these partitions.
pub(super) fn topics<'a>(partitions: impl Iterator<Item = &'a TopicPartition>) -> BTreeSet<ConfigTarget> {
    partitions.map(|name| ConfigTarget::Topic(name.topic.to_string())).collect()
}

/// Returns true for a broker that the cluster does not list.
pub(super) fn is_down(client: &Client, target: &ConfigTarget) -> bool {
    matches!(target, ConfigTarget::Broker(id) if !client.view().brokers().any(|broker| broker.id == *id))
}

/// Returns true if two resources can share a request.
fn are_topics(one: &ConfigTarget, other: &ConfigTarget) -> bool {
    matches!((one, other), (ConfigTarget::Topic(_), ConfigTarget::Topic(_)))
}

/// Waits for a request about these resources, and adds its failures. Deleted topics are left out.
async fn successes<T>(
    client: &Client,
    targets: &[ConfigTarget],
    request: impl Future<Output = Result<ConfigResult<T>, Error>>,
    failures: &mut BTreeMap<ConfigTarget, Failure>,
) -> Vec<(ConfigTarget, T)> {
    let wait = client.options().lengthened(BROKER_TIMEOUT);
    let answer = match targets {
        [broker @ ConfigTarget::Broker(_)] => {
            let Ok(answer) = timeout(wait, request).await else {
                let message = format!("{broker} did not answer within {}", show_duration(wait));
                let failure = Failure::new(ErrorClass::TimedOut.name(), broker.to_string(), message);
                failures.insert(broker.clone(), Failure { kind: Kind::Unreachable, ..failure });
                return Vec::new();
            };
            answer
        }
        _ => request.await,
    };

    let results = answer.unwrap_or_else(|error| {
        failures
            .extend(targets.iter().map(|target| (target.clone(), Failure::of(target.to_string(), &error))));
        Vec::new()
    });
    let mut values = Vec::new();
    for (target, result) in results {
        match result {
            Ok(value) => values.push((target, value)),
            Err(error) if error.code() == Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) => {}
            Err(error) => drop(failures.insert(target.clone(), Failure::of(target.to_string(), &error))),
        }
    }
    values
}
