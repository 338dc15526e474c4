//! Replication throttles: set for a reassignment, and removed afterwards without affecting those of other users.
//!
//! Two configs of each broker contain the rates, and two configs of each topic the throttled replicas (KIP-73). The
//! previous values are stored in a file next to the journal until they are restored, so that they are not lost if the
//! process is killed. An unresponsive broker causes a warning after [`BROKER_TIMEOUT`].
//!
//! Moves that overlap share the rates of their brokers. The lowest rate applies until the last of these moves ends.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use kr_client::admin::{ConfigDetail, ConfigEdit, ConfigEntry, ConfigResult, ConfigTarget, list_items};
use kr_client::file_lock::UpdateLock;
use kr_client::private_file::write_private;
use kr_client::undo::ConfigsBefore;
use kr_client::{Client, ErrorClass};
use kr_collect::config_values;
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;
use tokio::time::timeout;

use super::plan::Move;
use crate::config::key_change::{restoring, target};
use crate::error::{Kind, OpsError};
use crate::observer::Observer;
use kr_kafka::throttle_keys::{DIRECTORY_RATE, KEYS, RATES, REPLICAS};

/// Maximum time to wait for one broker.
const BROKER_TIMEOUT: Duration = Duration::from_secs(10);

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
    let topics =
        topics.into_iter().map(|(topic, lists)| (topic, lists.map(|list| list.join(",")))).collect_map();
    let brokers = brokers.into_iter().map(|broker| (broker, RATES.map(|key| (key, rate)).into()));
    Limits { brokers: brokers.collect_map(), topics }
}

/// Adds `ours` to a list of replicas. `*` already includes them.
fn add_to_list(before: Option<&str>, ours: &str) -> String {
    match before {
        None | Some("") => ours.to_owned(),
        Some("*") => "*".to_owned(),
        Some(list) => {
            let mut all: Vec<&str> = list.split(',').collect();
            let known: BTreeSet<&str> = all.iter().copied().collect();
            all.extend(ours.split(',').filter(|entry| !known.contains(entry)));
            all.join(",")
        }
    }
}

/// Returns an error if this user may not set the throttles, because the replicas would then move at full speed.
pub async fn check_rights(client: &Client, limits: &Limits) -> Result<(), OpsError> {
    if limits.is_empty() {
        return Ok(());
    }
    // The defaults of all brokers need the same right as each broker, and no broker has to answer for them.
    let mut changes = vec![(ConfigTarget::BrokerDefault, vec![ConfigEdit::unset(RATES[0])])];
    let topics = limits.topics.keys().map(|name| ConfigTarget::Topic(name.clone()));
    changes.extend(topics.map(|topic| (topic, vec![ConfigEdit::unset(REPLICAS[0])])));
    let errors = match client.alter_configs(&changes, true).await {
        Ok(results) => results.into_iter().filter_map(|(_, result)| result.err()).collect(),
        Err(error) => vec![error],
    };
    match errors.into_iter().find(|error| error.class() == ErrorClass::Denied) {
        Some(error) => Err(OpsError::new(Kind::Denied, "cannot throttle the reassignment").caused_by(error)),
        None => Ok(()),
    }
}

/// Sets throttles and returns the previous values, which it also writes to the file `store`. Brokers that are not in
/// `live` are skipped.
pub async fn set(
    client: &Client,
    limits: &Limits,
    live: &BTreeSet<NodeId>,
    store: Option<&Path>,
    observer: &mut dyn Observer,
) -> Result<Vec<ConfigsBefore>, OpsError> {
    for broker in limits.brokers.keys().filter(|broker| !live.contains(broker)) {
        observer.note(format!("broker {broker} does not answer, so it is not throttled"));
    }

    let brokers = || limits.brokers.iter().filter(|(broker, _)| live.contains(broker));
    let topics = limits.topics.keys().map(|topic| ConfigTarget::Topic(topic.clone()));
    let targets = brokers().map(|(broker, _)| ConfigTarget::Broker(*broker)).chain(topics);
    // The results have the order of the targets: the first loop takes those of the brokers, and the second the rest.
    let mut described = describe(client, targets.collect()).await.into_iter();

    let mut resources = Vec::new();
    for ((broker, rates), (target, entries)) in brokers().zip(described.by_ref()) {
        match entries {
            Ok(entries) => resources.push(broker_throttle(&target, &entries, rates)),
            Err(why) => observer.warn(format!("broker {broker} is not throttled: {why}")),
        }
    }
    for (replica_lists, (target, entries)) in limits.topics.values().zip(described) {
        let entries = entries.map_err(|why| OpsError::failed(format!("cannot throttle {target}: {why}")))?;
        resources.push(topic_throttle(&target, &entries, replica_lists));
    }

    // Another reassignment may use the same throttles, and an interrupted run may have left its own.
    let of_earlier_runs = by_target(read_stored_throttles(store));
    let shared = used_by_others(client, &limits.topics).await;
    for resource in &mut resources {
        if shared.contains(&target(resource)) {
            keep_lower_rates(resource, observer);
        }
        if let Some(earlier) = of_earlier_runs.get(&target(resource)) {
            keep_original_values(resource, earlier);
        }
    }

    // The previous values are saved first, so that they survive an interruption.
    store_previous_values(store, &resources)?;
    apply(client, &resources, observer, |resource| &resource.after).await;
    Ok(resources)
}

/// Returns the change from the present configs of a broker to these rates.
fn broker_throttle(
    target: &ConfigTarget,
    entries: &[ConfigEntry],
    rates: &BTreeMap<&'static str, u64>,
) -> ConfigsBefore {
    let before = overrides(target, entries, rates.keys().copied());
    let after = rates.iter().map(|(key, rate)| ((*key).to_owned(), Some(rate.to_string()))).collect_map();
    resource(target, before, after)
}

/// Returns the change that adds these lists of leaders and followers to the throttled replicas of a topic.
fn topic_throttle(
    target: &ConfigTarget,
    entries: &[ConfigEntry],
    replica_lists: &[String; 2],
) -> ConfigsBefore {
    let before = overrides(target, entries, REPLICAS);
    let mut after = BTreeMap::new();
    for (key, added) in REPLICAS.into_iter().zip(replica_lists) {
        let list = add_to_list(before.get(key).and_then(Option::as_deref), added);
        after.insert(key.to_owned(), Some(list));
    }
    resource(target, before, after)
}

/// Returns the brokers and topics of the throttled moves in progress, except those with these throttled followers.
async fn used_by_others(client: &Client, own: &BTreeMap<String, [String; 2]>) -> BTreeSet<ConfigTarget> {
    let under_way = client.list_reassignments(None).await.unwrap_or_default();
    let topics: BTreeSet<_> =
        under_way.keys().map(|name| ConfigTarget::Topic(name.topic.to_string())).collect();
    let lists = config_values(client, topics.into_iter(), &[REPLICAS[1]]).await;

    let mut used = BTreeSet::new();
    for (name, moving) in under_way {
        let prefix = format!("{}:", name.partition);
        let has = |list: &String| list_items(list).any(|entry| entry == "*" || entry.starts_with(&prefix));
        let is_own = own.get(&*name.topic).is_some_and(|[_, followers]| has(followers));
        if !is_own && lists.get(&*name.topic).is_some_and(|values| values.values().any(has)) {
            used.extend(moving.replicas.into_iter().map(ConfigTarget::Broker));
            used.insert(ConfigTarget::Topic(name.topic.to_string()));
        }
    }
    used
}

fn keep_lower_rates(resource: &mut ConfigsBefore, observer: &mut dyn Observer) {
    for key in RATES {
        let [now, wanted] =
            [&resource.before, &resource.after].map(|values| values.get(key)?.as_ref()?.parse::<u64>().ok());
        if let Some(now) = now.filter(|now| Some(*now) < wanted) {
            resource.after.insert(key.to_owned(), Some(now.to_string()));
            observer.note(format!("{} keeps {key}={now} for another reassignment", target(resource)));
        }
    }
}

/// Sets throttles again that another run has removed between two waves, when it saw no move that needs them.
pub async fn renew(client: &Client, resources: &[ConfigsBefore], observer: &mut dyn Observer) {
    let mut due = resources.to_vec();
    for (resource, (target, entries)) in
        due.iter_mut().zip(describe(client, resources.iter().map(target).collect()).await)
    {
        let now = entries.map(|entries| overrides(&target, &entries, KEYS)).unwrap_or_default();
        resource.after.retain(|key, _| now.get(key) == resource.before.get(key));
    }
    apply(client, &due, observer, |resource| &resource.after).await;
}

fn by_target(resources: Vec<ConfigsBefore>) -> BTreeMap<ConfigTarget, ConfigsBefore> {
    resources.into_iter().map(|resource| (target(&resource), resource)).collect_map()
}

/// Uses the original values stored by an interrupted run, if the current value is the throttle that it set.
fn keep_original_values(resource: &mut ConfigsBefore, earlier: &ConfigsBefore) {
    for (key, value) in &mut resource.before {
        let is_set_by_earlier_run = earlier.after.get(key) == Some(value);
        if is_set_by_earlier_run && let Some(before) = earlier.before.get(key) {
            value.clone_from(before);
        }
    }
}

/// Restores configs that still have the value set by [`set`], unless another reassignment needs them. Returns the names of
/// the failed resources. If there are none, the previous values are removed from the file `store`.
pub async fn restore(
    client: &Client,
    resources: &[ConfigsBefore],
    store: Option<&Path>,
    observer: &mut dyn Observer,
) -> Vec<String> {
    let stored_throttles = by_target(read_stored_throttles(store));
    let shared = used_by_others(client, &BTreeMap::new()).await;
    let (still_needed, unneeded): (Vec<_>, Vec<_>) =
        resources.iter().cloned().partition(|resource| shared.contains(&target(resource)));
    if !still_needed.is_empty() {
        observer.note(
            "another reassignment still needs the throttle; afterwards, see `kr throttle list`".to_owned(),
        );
    }

    let mut to_restore = Vec::new();
    let described = describe(client, unneeded.iter().map(target).collect()).await;
    for (resource, (target, entries)) in unneeded.iter().zip(described) {
        match entries {
            Ok(entries) => {
                let now = overrides(&target, &entries, resource.after.keys().map(String::as_str));
                let restorable = without_foreign_changes(resource, stored_throttles.get(&target), &now);
                if restorable.before.len() < resource.before.len() {
                    observer.warn(format!("someone else changed the throttle of {target}, so it stays"));
                }
                to_restore.push(restorable);
            }
            Err(why) => observer.warn(format!("cannot check the throttle of {target}: {why}")),
        }
    }

    let mut failed = apply(client, &to_restore, observer, |resource| &resource.before).await;
    // Resources that could not be described have failed as well.
    let name = |resource: &ConfigsBefore| target(resource).to_string();
    let checked: BTreeSet<String> = to_restore.iter().map(name).collect();
    failed.extend(unneeded.iter().map(name).filter(|name| !checked.contains(name)));
    if failed.is_empty() {
        delete_stored_values(store, &unneeded);
    }
    failed
}

/// Leaves out the configs that someone else has changed. The value `now` must be the original, or the one that this run or
/// the `stored` run has set.
fn without_foreign_changes(
    resource: &ConfigsBefore,
    stored: Option<&ConfigsBefore>,
    now: &BTreeMap<String, Option<String>>,
) -> ConfigsBefore {
    let mut restorable = resource.clone();
    restorable.before.retain(|key, original| {
        let value = now.get(key);
        let is_set_by = |run: &ConfigsBefore| value == run.after.get(key);
        value == Some(original) || is_set_by(resource) || stored.is_some_and(is_set_by)
    });
    restorable
}

/// Returns true if two resources can share a request. Each broker gets its own, so that an unresponsive one does not
/// affect the others.
fn are_topics(one: &ConfigTarget, other: &ConfigTarget) -> bool {
    matches!((one, other), (ConfigTarget::Topic(_), ConfigTarget::Topic(_)))
}

/// Waits for a request about these resources. Returns the result of each, with errors as text.
async fn results_of<T>(
    client: &Client,
    targets: Vec<ConfigTarget>,
    request: impl Future<Output = Result<ConfigResult<T>, kr_client::Error>>,
) -> Vec<(ConfigTarget, Result<T, String>)> {
    let is_broker = matches!(targets.as_slice(), [ConfigTarget::Broker(_)]);
    let wait = client.options().lengthened(BROKER_TIMEOUT);
    let answered = if is_broker { timeout(wait, request).await } else { Ok(request.await) };
    let why = match answered {
        Ok(Ok(results)) => {
            let as_text = |error: kr_client::Error| error.to_string();
            return results.into_iter().map(|(target, result)| (target, result.map_err(as_text))).collect();
        }
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("no answer within {wait:.0?}"),
    };
    targets.into_iter().map(|target| (target, Err(why.clone()))).collect()
}

/// Returns the configs of resources in the given order.
async fn describe(
    client: &Client,
    targets: Vec<ConfigTarget>,
) -> Vec<(ConfigTarget, Result<Vec<ConfigEntry>, String>)> {
    let detail = ConfigDetail { keys: Some(&KEYS), ..ConfigDetail::default() };
    let mut described = Vec::new();
    for part in targets.chunk_by(are_topics) {
        described.extend(results_of(client, part.to_vec(), client.describe_all_configs(part, detail)).await);
    }
    described
}

/// Sets configs. Returns the names of the failed resources.
async fn apply(
    client: &Client,
    resources: &[ConfigsBefore],
    observer: &mut dyn Observer,
    values: impl Fn(&ConfigsBefore) -> &BTreeMap<String, Option<String>>,
) -> Vec<String> {
    let changes = resources.iter().map(|resource| (target(resource), restoring(values(resource))));
    let changes: Vec<_> = changes.filter(|(_, edits)| !edits.is_empty()).collect();
    let mut left = Vec::new();
    for part in changes.chunk_by(|(one, _), (other, _)| are_topics(one, other)) {
        let targets = part.iter().map(|(target, _)| target.clone()).collect();
        for (target, result) in results_of(client, targets, client.alter_configs(part, false)).await {
            if let Err(why) = result {
                observer.warn(format!("cannot set the throttle of {target}: {why}"));
                left.push(target.to_string());
            }
        }
    }
    left
}

/// Returns the values that are set on a resource itself; null for keys without one.
fn overrides<'a>(
    target: &ConfigTarget,
    entries: &[ConfigEntry],
    keys: impl IntoIterator<Item = &'a str>,
) -> BTreeMap<String, Option<String>> {
    let value = |key: &str| {
        let entry = entries.iter().find(|entry| entry.name == key && entry.source == target.own_source());
        (key.to_owned(), entry.and_then(|entry| entry.value.clone()))
    };
    keys.into_iter().map(value).collect_map()
}

fn resource(
    target: &ConfigTarget,
    before: BTreeMap<String, Option<String>>,
    after: BTreeMap<String, Option<String>>,
) -> ConfigsBefore {
    let (resource_type, name) = target.resource();
    ConfigsBefore { resource_type, name, before, after }
}

/// Reads throttles that earlier runs did not remove.
fn read_stored_throttles(store: Option<&Path>) -> Vec<ConfigsBefore> {
    let text = store.and_then(|file| std::fs::read(file).ok());
    text.and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default()
}

/// Stores previous values. Those that an earlier run stored for the same resource are older and take precedence.
fn store_previous_values(store: Option<&Path>, resources: &[ConfigsBefore]) -> Result<(), OpsError> {
    let Some(file) = store else { return Ok(()) };
    let stored = update_stored_values(file, |all| {
        for resource in resources {
            all.entry(target(resource)).or_insert_with(|| resource.clone()).after.clone_from(&resource.after);
        }
    });
    stored.map_err(|error| {
        OpsError::failed(format!("cannot save the previous throttles to {}", file.display())).caused_by(error)
    })
}

/// Changes the stored values under a lock, because all moves in a cluster share the file. Deletes it if none are left.
fn update_stored_values(
    file: &Path,
    change: impl FnOnce(&mut BTreeMap<ConfigTarget, ConfigsBefore>),
) -> std::io::Result<()> {
    let _lock = UpdateLock::for_file(file)?;
    let mut all = by_target(read_stored_throttles(Some(file)));
    change(&mut all);

    if all.is_empty() {
        return if file.exists() { std::fs::remove_file(file) } else { Ok(()) };
    }
    write_private(file, serde_json::to_vec(&all.into_values().collect::<Vec<_>>())?)
}

/// Deletes the stored values of the resources that were restored. If that fails, they are restored again, which changes nothing.
fn delete_stored_values(store: Option<&Path>, restored: &[ConfigsBefore]) {
    let Some(file) = store else { return };
    let _ = update_stored_values(file, |all| {
        restored.iter().for_each(|resource| drop(all.remove(&target(resource))))
    });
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

    #[test]
    fn concurrent_moves_keep_all_previous_values() {
        let dir = tempfile::tempdir().unwrap();
        let file = &dir.path().join("throttles.json");
        std::thread::scope(|scope| {
            for id in 0..16 {
                let broker = resource(&ConfigTarget::Broker(NodeId(id)), BTreeMap::new(), BTreeMap::new());
                scope.spawn(move || store_previous_values(Some(file), &[broker]).unwrap());
            }
        });

        let stored = read_stored_throttles(Some(file));
        assert_eq!(stored.len(), 16);
        delete_stored_values(Some(file), &stored);
        assert!(!file.exists());
    }
}
