//! Replication throttles: set for a reassignment, and removed afterwards without affecting those of other users.
//!
//! Two configs of each broker contain the rates, and two configs of each topic the throttled replicas (KIP-73). The
//! previous values are stored in a file next to the journal until they are restored, so that they are not lost if the
//! process is killed. An unresponsive broker causes a warning after [`BROKER_TIMEOUT`].

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use kr_client::admin::{ConfigSource, ConfigTarget};
use kr_client::undo::ConfigsBefore;
use kr_wire::ids::NodeId;
use tokio::time::timeout;

use crate::commands::config::key_change::{restoring, target};
use crate::commands::prelude::*;
use crate::plan::Move;

/// Configs with the rates of a broker in bytes per second.
pub const RATES: [&str; 2] = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];
/// Configs with the throttled replicas of a topic: `PARTITION:BROKER` or `*`.
pub const REPLICAS: [&str; 2] =
    ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

/// Maximum time to wait for one broker.
const BROKER_TIMEOUT: Duration = Duration::from_secs(10);

/// Config with the rate in bytes per second at which a broker moves replicas between its directories (KIP-113).
pub const DIRECTORY_RATE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";

/// Throttle configs to set.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// Rates of each broker in bytes per second, by config.
    pub brokers: BTreeMap<NodeId, BTreeMap<&'static str, u64>>,
    /// Throttled replicas of each topic: leaders, then followers.
    pub topics: BTreeMap<String, [String; 2]>,
}

impl Limits {
    /// Returns true if there are no configs to set.
    pub fn is_empty(&self) -> bool {
        self.brokers.is_empty()
    }

    /// Adds a throttle for moves between the directories of these brokers.
    pub fn add_directories(&mut self, brokers: impl IntoIterator<Item = NodeId>, rate: u64) {
        for broker in brokers {
            self.brokers.entry(broker).or_default().insert(DIRECTORY_RATE, rate);
        }
    }
}

/// Builds a throttle for exactly the moving replicas: all existing replicas may send, all new ones receive.
pub fn limits(moves: &[Move], rate: u64) -> Limits {
    let mut brokers = BTreeSet::new();
    let mut topics: BTreeMap<String, [Vec<String>; 2]> = BTreeMap::new();
    for change in moves.iter().filter(|change| change.adding().next().is_some()) {
        let name = &change.partition;
        let entry = |node: NodeId| format!("{}:{node}", name.partition);
        let [leaders, followers] = topics.entry(name.topic.to_string()).or_default();
        leaders.extend(change.from.iter().copied().map(entry));
        followers.extend(change.adding().map(entry));
        brokers.extend(change.from.iter().copied().chain(change.adding()));
    }
    let topics = topics.into_iter().map(|(topic, lists)| (topic, lists.map(|list| list.join(",")))).collect();
    let brokers = brokers.into_iter().map(|broker| (broker, RATES.map(|key| (key, rate)).into()));
    Limits { brokers: brokers.collect(), topics }
}

/// Adds `ours` to a list of replicas. `*` already includes them.
fn add_to_list(before: Option<&str>, ours: &str) -> String {
    match before {
        None | Some("") => ours.to_owned(),
        Some("*") => "*".to_owned(),
        Some(list) => {
            let mut all: Vec<&str> = list.split(',').collect();
            all.extend(ours.split(',').filter(|entry| !list.split(',').any(|known| known == *entry)));
            all.join(",")
        }
    }
}

/// Sets throttles and returns the previous values. Brokers that are not in `live` are skipped.
pub async fn set(
    client: &Client,
    limits: &Limits,
    live: &BTreeSet<NodeId>,
    context: &mut Context,
) -> Result<Vec<ConfigsBefore>, CliError> {
    let mut resources = Vec::new();
    for (broker, rates) in &limits.brokers {
        if !live.contains(broker) {
            context.note(&format!("broker {broker} does not answer, so it is not throttled"));
            continue;
        }
        let after = rates.iter().map(|(key, rate)| ((*key).to_owned(), Some(rate.to_string()))).collect();
        let keys: Vec<&str> = rates.keys().copied().collect();
        let target = ConfigTarget::Broker(*broker);
        match timeout(BROKER_TIMEOUT, before(client, &target, &keys)).await {
            Ok(Ok(before)) => resources.push(resource(&target, before, after)),
            Ok(Err(error)) => {
                context.warn(&format!("warning: broker {broker} is not throttled: {error}"));
            }
            Err(_) => context.warn(&format!("warning: broker {broker} is not throttled: it does not answer")),
        }
    }
    for (topic, ours) in &limits.topics {
        let target = ConfigTarget::Topic(topic.clone());
        let before = before(client, &target, &REPLICAS).await?;
        let after = REPLICAS.iter().zip(ours).map(|(key, ours)| {
            let list = add_to_list(before.get(*key).and_then(Option::as_deref), ours);
            ((*key).to_owned(), Some(list))
        });
        let after = after.collect();
        resources.push(resource(&target, before, after));
    }
    for earlier in read_stored_throttles(context, client) {
        let same = resources.iter_mut().filter(|resource| target(resource) == target(&earlier));
        same.for_each(|resource| keep_original_values(resource, &earlier));
    }
    store_previous_values(context, client, &resources)?;
    apply(client, &resources, context, |resource| &resource.after).await;
    Ok(resources)
}

/// Uses the original values stored by an interrupted run, if the current value is the throttle that it set.
fn keep_original_values(resource: &mut ConfigsBefore, earlier: &ConfigsBefore) {
    for (key, value) in &mut resource.before {
        if let Some(before) = earlier.before.get(key).filter(|_| earlier.after.get(key) == Some(value)) {
            value.clone_from(before);
        }
    }
}

/// Restores configs that still have the value set by [`set`]. Returns the names of the failed resources.
pub async fn restore(client: &Client, resources: &[ConfigsBefore], context: &mut Context) -> Vec<String> {
    let mut due = Vec::new();
    for resource in resources {
        let target = target(resource);
        let keys: Vec<&str> = resource.after.keys().map(String::as_str).collect();
        match timeout(BROKER_TIMEOUT, before(client, &target, &keys)).await {
            Ok(Ok(now)) => {
                let mut back = resource.clone();
                // Values that someone else has changed since then are kept.
                back.before.retain(|key, _| now.get(key) == resource.after.get(key));
                if back.before.len() < resource.before.len() {
                    context.warn(&format!(
                        "warning: someone else changed the throttle of {target}, so it stays"
                    ));
                }
                due.push(back);
            }
            Ok(Err(error)) => {
                context.warn(&format!("warning: cannot check the throttle of {target}: {error}"));
            }
            Err(_) => context.warn(&format!("warning: the throttle of {target} stays: no answer")),
        }
    }
    let mut left = apply(client, &due, context, |resource| &resource.before).await;
    let looked_at: BTreeSet<String> = due.iter().map(|resource| target(resource).to_string()).collect();
    let unseen = resources.iter().map(|resource| target(resource).to_string());
    left.extend(unseen.filter(|name| !looked_at.contains(name)));
    if left.is_empty() {
        delete_stored_values(context, client);
    }
    left
}

/// Sets configs with one request per resource, so that an unresponsive broker does not delay the others.
async fn apply(
    client: &Client,
    resources: &[ConfigsBefore],
    context: &mut Context,
    values: impl Fn(&ConfigsBefore) -> &BTreeMap<String, Option<String>>,
) -> Vec<String> {
    let mut left = Vec::new();
    for resource in resources {
        let edits = restoring(values(resource));
        if edits.is_empty() {
            continue;
        }
        let target = target(resource);
        let change = [(target.clone(), edits)];
        let failure = match timeout(BROKER_TIMEOUT, client.alter_configs(&change, false)).await {
            Ok(Ok(results)) => {
                results.into_iter().find_map(|(_, result)| result.err()).map(|e| e.to_string())
            }
            Ok(Err(error)) => Some(error.to_string()),
            Err(_) => Some(format!("no answer within {BROKER_TIMEOUT:?}")),
        };
        if let Some(failure) = failure {
            context.warn(&format!("warning: cannot set the throttle of {target}: {failure}"));
            left.push(target.to_string());
        }
    }
    left
}

/// Returns the current overrides of a resource; null for keys without one.
async fn before(
    client: &Client,
    target: &ConfigTarget,
    keys: &[&str],
) -> Result<BTreeMap<String, Option<String>>, kr_client::Error> {
    let own = match target {
        ConfigTarget::Topic(_) => ConfigSource::Topic,
        _ => ConfigSource::Broker,
    };
    let entries = client.describe_configs(target).await?;
    let value = |key: &&str| {
        let entry = entries.iter().find(|entry| entry.name == **key && entry.source == own);
        ((*key).to_owned(), entry.and_then(|entry| entry.value.clone()))
    };
    Ok(keys.iter().map(value).collect())
}

fn resource(
    target: &ConfigTarget,
    before: BTreeMap<String, Option<String>>,
    after: BTreeMap<String, Option<String>>,
) -> ConfigsBefore {
    let (resource_type, name) = target.resource();
    ConfigsBefore { resource_type, name, before, after }
}

fn file(context: &Context, client: &Client) -> Option<PathBuf> {
    let cluster = client.view().cluster_id.clone()?;
    let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let name: String = cluster.chars().filter(|c| is_plain(*c)).collect();
    Some(context.environment.state_dir()?.join("throttles").join(format!("{name}.json")))
}

/// Reads throttles that earlier runs did not remove.
pub fn read_stored_throttles(context: &Context, client: &Client) -> Vec<ConfigsBefore> {
    let text = file(context, client).and_then(|file| std::fs::read(file).ok());
    text.and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default()
}

/// Stores previous values. Those that an earlier run stored for the same resource are older and take precedence.
fn store_previous_values(
    context: &Context,
    client: &Client,
    resources: &[ConfigsBefore],
) -> Result<(), CliError> {
    let Some(file) = file(context, client) else { return Ok(()) };
    let mut all = read_stored_throttles(context, client);
    for resource in resources {
        let is_same = |known: &&mut ConfigsBefore| {
            (known.resource_type, &known.name) == (resource.resource_type, &resource.name)
        };
        match all.iter_mut().find(is_same) {
            Some(known) => known.after.clone_from(&resource.after),
            None => all.push(resource.clone()),
        }
    }
    let failed = |error: std::io::Error| {
        CliError::failed(format!("cannot save the previous throttles to {}", file.display())).caused_by(error)
    };
    let text = serde_json::to_vec(&all).map_err(|error| failed(error.into()))?;
    if let Some(dir) = file.parent() {
        std::fs::create_dir_all(dir).map_err(failed)?;
    }
    std::fs::write(&file, text).map_err(failed)
}

/// Deletes the stored values after they were restored.
fn delete_stored_values(context: &Context, client: &Client) {
    if let Some(file) = file(context, client) {
        // If the file cannot be deleted, its values are restored again, which changes nothing.
        let _ = std::fs::remove_file(file);
    }
}

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_wire::ids::PartitionId;

    use super::*;

    fn change(partition: i32, from: &[i32], to: &[i32]) -> Move {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect();
        let partition = TopicPartition::new("orders", PartitionId(partition));
        Move { partition, from: nodes(from), to: nodes(to), bytes: None }
    }

    #[test]
    fn only_moving_replicas_are_throttled() {
        let moves =
            [change(0, &[1, 2], &[1, 3]), change(1, &[2, 1], &[1, 2]), change(2, &[1, 2, 3], &[1, 2])];
        let mut limits = limits(&moves, 7);
        let lists = ["0:1,0:2".to_owned(), "0:3".to_owned()];
        assert_eq!(limits.topics, BTreeMap::from([("orders".to_owned(), lists)]));
        let rates: BTreeMap<&str, u64> = RATES.map(|key| (key, 7)).into();
        assert_eq!(limits.brokers, [1, 2, 3].map(|id| (NodeId(id), rates.clone())).into());
        limits.add_directories([NodeId(3), NodeId(4)], 9);
        assert_eq!(limits.brokers[&NodeId(3)].len(), 3);
        assert_eq!(limits.brokers[&NodeId(4)], BTreeMap::from([(DIRECTORY_RATE, 9)]));
    }

    #[test]
    fn continued_run_restores_the_original_values() {
        let configs = |rate: Option<&str>| BTreeMap::from([("rate".to_owned(), rate.map(str::to_owned))]);
        let record = |before, after| ConfigsBefore {
            resource_type: 4,
            name: "1".to_owned(),
            before: configs(before),
            after: configs(after),
        };
        let earlier = record(None, Some("7"));
        let mut again = record(Some("7"), Some("9"));
        keep_original_values(&mut again, &earlier);
        assert_eq!(again.before, configs(None));
        // This value was set by someone else.
        let mut other = record(Some("8"), Some("9"));
        keep_original_values(&mut other, &earlier);
        assert_eq!(other.before, configs(Some("8")));
    }

    /// Exactly the set values are stored. Previous values, including `*`, are restored, and throttles of others are
    /// never changed.
    #[test]
    fn throttle_extends_existing_lists_and_keeps_a_star() {
        assert_eq!(add_to_list(None, "0:1,0:2"), "0:1,0:2");
        assert_eq!(add_to_list(Some("*"), "0:1"), "*");
        assert_eq!(add_to_list(Some("7:1,0:1"), "0:1,0:2"), "7:1,0:1,0:2");
    }
}
