//! Reads the identities of the targets of changes.
//!
//! A failed read leaves its targets out. The comparison stops at one that was known before, and skips one that never was.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigDetail, ConfigTarget, GroupType};
use kr_client::safety::{Guard, Operation};
use kr_client::{Client, ErrorCode};
use kr_connect::Connect;
use kr_maps::CollectMap;
use kr_registry::{Deleted, Registry, Version};

use super::evidence::{Found, Identity};
use super::{replicas, transactions};
use crate::change::{Change, GroupOffsets, record_steps};
use crate::target::Target;
use crate::topic::lookup::is_unknown;
use crate::topic::measure::{Ends, all_partitions};

/// Servers that changes are sent to.
pub struct Servers {
    /// Brokers.
    pub client: Option<Client>,
    /// Schema registry.
    pub registry: Option<Registry>,
    /// Workers of Kafka Connect.
    pub connect: Option<Connect>,
}

impl Servers {
    /// Returns the guards of their requests.
    pub fn guards(&self) -> impl Iterator<Item = &Guard> {
        let of_client = self.client.iter().map(|client| &*client.options().guard);
        of_client
            .chain(self.registry.iter().map(Registry::guard))
            .chain(self.connect.iter().map(Connect::guard))
    }

    /// Lets the guards pass operations that the user has confirmed.
    pub fn consent(&self, operations: &[Operation]) {
        for operation in operations {
            self.guards().for_each(|guard| guard.consent(*operation));
        }
    }

    pub(super) async fn identities(&self, changes: &[Change]) -> Found {
        let targets = targets(changes);
        let mut found = Found::new();
        if let Some(client) = &self.client {
            found.extend(client.without_gaps(Box::pin(of_brokers(client, changes, &targets))).await);
        }

        for target in targets {
            let identity = match (&target, &self.connect, &self.registry) {
                (Target::Connector(name), Some(connect), _) => connector(connect, name).await,
                (Target::Named(subject), _, Some(registry)) => versions(registry, subject).await,
                _ => None,
            };
            found.extend(identity.map(|identity| (target, identity)));
        }
        found
    }
}

/// Returns the objects that could be replaced by others with the same names.
pub(super) fn targets(changes: &[Change]) -> BTreeSet<Target> {
    let mut targets = BTreeSet::new();
    for change in changes {
        targets.extend(change.topics().into_iter().map(|name| Target::Topic(name.to_owned())));
        match change {
            Change::DeleteTopics(topics) => {
                // The dialog of the screen may have shown a topic as empty that has records in this review.
                targets.extend(topics.iter().map(|(topic, _)| Target::Records(topic.name.clone())))
            }
            Change::SetConfigs(edits, _) => {
                let changing = edits.iter().filter(|edit| !edit.is_idle());
                targets.extend(changing.map(|edit| Target::Configs(edit.target.clone())));
            }
            Change::MoveReplicas(step) => {
                targets.extend(step.moves.iter().map(|one| Target::Partition(one.partition.clone())))
            }
            Change::CancelMoves(under_way, _) => {
                targets.extend(under_way.keys().cloned().map(Target::Partition))
            }
            Change::CreateGroups(groups) | Change::SetOffsets(groups) => {
                targets.extend(groups.iter().flat_map(offsets_of))
            }
            Change::DeleteGroups(groups) => {
                targets.extend(groups.iter().map(|group| Target::Group(group.group.clone())))
            }
            Change::AddVersions(versions) => {
                targets.extend(versions.iter().map(|(new, _)| Target::Named(new.subject.clone())))
            }
            Change::SetCredentials(new) => {
                targets.extend(new.iter().map(|new| Target::User(new.user.clone())))
            }
            Change::DeleteCredentials(old) => {
                targets.extend(old.iter().map(|(user, _)| Target::User(user.clone())))
            }
            Change::SetQuotas(quotas) => {
                targets.extend(quotas.iter().map(|edit| Target::Quota(edit.key().0.clone())))
            }
            Change::AbortTransactions(_) | Change::FenceProducer { .. } => {
                targets.extend(transactions::planned(std::slice::from_ref(change)).into_keys())
            }
            Change::UnregisterBroker(id) => targets.extend([Target::Node(*id)]),
            Change::DeleteSchemas(deleted) => {
                targets.extend(deleted.iter().map(|schemas| Target::Named(schemas.target.clone())))
            }
            Change::Connectors(steps) => targets.extend(steps.actions.keys().cloned().map(Target::Connector)),
            Change::CreateTopics(_)
            | Change::AddPartitions(_)
            | Change::TrimPartitions(_)
            | Change::MoveDirectories(_)
            | Change::ElectLeaders(..)
            | Change::AddAcls(_)
            | Change::RemoveAcls(_)
            | Change::CreateToken { .. }
            | Change::RenewTokens(..)
            | Change::ExpireTokens(..)
            | Change::RemoveMembers { .. }
            | Change::SetFeatures(..)
            | Change::AddVoter { .. }
            | Change::RemoveVoter { .. }
            | Change::UnregisterController(_)
            | Change::RegisterSchemas(_)
            | Change::CopySchemas(_)
            | Change::RestoreSchemas(_)
            | Change::SetCompatibility(_)
            | record_steps!() => {}
        }
    }
    targets
}

fn offsets_of(group: &GroupOffsets) -> impl Iterator<Item = Target> {
    group.offsets.iter().map(|edit| Target::Offset(group.group.clone(), edit.partition.clone()))
}

async fn of_brokers(client: &Client, changes: &[Change], targets: &BTreeSet<Target>) -> Found {
    let names: BTreeSet<&str> = changes.iter().flat_map(Change::topics).collect();
    let names = Vec::from_iter(names);
    let (topics, configs, offsets, users, quotas) = tokio::join!(
        topics(client, &names),
        configs(client, changes),
        offsets(client, changes, targets),
        users(client, targets),
        quotas(client, targets),
    );

    let mut found: Found = [topics, configs, offsets, users, quotas].into_iter().flatten().collect_map();
    found.extend(records(client, targets, &found).await);
    found.extend(replicas::of_changes(client, changes).await);
    found.extend(transactions::current(client, targets).await);
    for target in targets {
        // The request for the topics has also updated the list of the running brokers.
        if let Target::Node(id) = target {
            let is_running = client.view().broker(*id).is_some();
            found.insert(target.clone(), if is_running { Identity::RunningBroker } else { Identity::Absent });
        }
    }
    found
}

pub(super) async fn topics(client: &Client, names: &[&str]) -> Found {
    let described = client.describe_topics(names).await.unwrap_or_default();
    let identities = described.into_iter().filter_map(|(name, topic)| {
        let identity = match topic {
            Ok(topic) => topic.id.map_or(Identity::Partitions(topic.partitions.len()), Identity::TopicId),
            Err(error) if is_unknown(&error) => Identity::Absent,
            Err(_) => return None,
        };
        Some((Target::Topic(name), identity))
    });
    identities.collect_map()
}

/// Finds out which topics are empty. `topics` has their identities, for which the client has just read their metadata.
async fn records(client: &Client, targets: &BTreeSet<Target>, topics: &Found) -> Found {
    let mut found = Found::new();
    let mut existing = Vec::new();
    for target in targets {
        let Target::Records(name) = target else { continue };
        if topics.get(&Target::Topic(name.clone())) == Some(&Identity::Absent) {
            found.insert(target.clone(), Identity::Absent);
        }
        existing.extend(client.view().topic(name).cloned());
    }

    let ends = Ends::of(client, &all_partitions(&existing)).await;
    for topic in existing {
        let Some(count) = ends.records(&topic) else { continue };
        found.insert(
            Target::Records(topic.name),
            if count == 0 { Identity::Absent } else { Identity::SomeRecords },
        );
    }
    found
}

/// Reads the values that the changes replace. Other configs of their resources may change freely.
async fn configs(client: &Client, changes: &[Change]) -> Found {
    let mut keys: BTreeMap<ConfigTarget, BTreeSet<&str>> = BTreeMap::new();
    for change in changes {
        let Change::SetConfigs(edits, _) = change else { continue };
        for edit in edits.iter().filter(|edit| !edit.is_idle()) {
            keys.entry(edit.target.clone()).or_default().insert(&edit.key);
        }
    }
    if keys.is_empty() {
        return Found::new();
    }

    let resources: Vec<ConfigTarget> = keys.keys().cloned().collect();
    let all_keys = Vec::from_iter(BTreeSet::from_iter(keys.values().flatten().copied()));
    let detail = ConfigDetail { keys: Some(&all_keys), ..ConfigDetail::default() };
    let described = client.describe_all_configs(&resources, detail).await.unwrap_or_default();
    let identities = described.into_iter().filter_map(|(resource, entries)| {
        let entries = match entries {
            Err(error) if is_unknown(&error) => Vec::new(),
            entries => entries.ok()?,
        };
        let replaced = keys.get(&resource)?;
        let own = entries.into_iter().filter(|entry| entry.source == resource.own_source());
        let values = own.filter(|entry| replaced.contains(entry.name.as_str()));
        let values = values.map(|entry| (entry.name, entry.value)).collect_map();
        Some((Target::Configs(resource), unless_empty(values, Identity::Configs)))
    });
    identities.collect_map()
}

/// Reads all offsets of the groups to delete, and single ones of the others, which may consume further topics meanwhile.
async fn offsets(client: &Client, changes: &[Change], targets: &BTreeSet<Target>) -> Found {
    let mut types: BTreeMap<String, GroupType> = BTreeMap::new();
    for change in changes {
        if let Change::CreateGroups(groups) | Change::SetOffsets(groups) = change {
            types.extend(groups.iter().map(|group| (group.group.clone(), group.group_type)))
        } else if let Change::DeleteGroups(groups) = change {
            types.extend(groups.iter().map(|group| (group.group.clone(), group.group_type)))
        }
    }
    if types.is_empty() {
        return Found::new();
    }

    let by_group = client.offsets_of_groups(&types).await;
    let identity = |target: &Target| {
        let committed: Vec<_> = match target {
            Target::Group(id) => by_group.get(id)?.as_ref().ok()?.iter().collect(),
            Target::Offset(id, partition) => {
                by_group.get(id)?.as_ref().ok()?.get_key_value(partition).into_iter().collect()
            }
            _ => return None,
        };
        let offsets =
            committed.into_iter().map(|(partition, committed)| (partition.clone(), committed.offset));
        Some((target.clone(), unless_empty(offsets.collect_map(), Identity::Offsets)))
    };
    targets.iter().filter_map(identity).collect_map()
}

async fn users(client: &Client, targets: &BTreeSet<Target>) -> Found {
    let names = targets.iter().filter_map(|target| match target {
        Target::User(name) => Some(name.clone()),
        _ => None,
    });
    let names: Vec<String> = names.collect();
    if names.is_empty() {
        return Found::new();
    }

    let described = client.describe_users(Some(&names)).await.unwrap_or_default();
    let identities = described.into_iter().filter_map(|(name, credentials)| {
        let identity = match credentials {
            Err(error) if error.code() == Some(ErrorCode::RESOURCE_NOT_FOUND) => Identity::Absent,
            credentials => Identity::Credentials(credentials.ok()?),
        };
        Some((Target::User(name), identity))
    });
    identities.collect_map()
}

async fn quotas(client: &Client, targets: &BTreeSet<Target>) -> Found {
    if !targets.iter().any(|target| matches!(target, Target::Quota(_))) {
        return Found::new();
    }

    let Ok(all) = client.list_quotas().await else { return Found::new() };
    let identity = |target: &Target| {
        let Target::Quota(entity) = target else { return None };
        Some((target.clone(), all.get(entity).cloned().map_or(Identity::Absent, Identity::Quotas)))
    };
    targets.iter().filter_map(identity).collect_map()
}

async fn connector(connect: &Connect, name: &str) -> Option<Identity> {
    let Some(connector) = connect.find(name).await.ok()? else { return Some(Identity::Absent) };
    Some(Identity::Connector(connector.config.fingerprint()))
}

/// Reads the versions of `SUBJECT`, or the one of `SUBJECT@NUMBER`.
async fn versions(registry: &Registry, name: &str) -> Option<Identity> {
    let (subject, wanted) = Version::split(name);
    let mut numbers = registry.versions(subject, Deleted::Included).await.ok()?;
    if let Some(Version::Number(wanted)) = wanted {
        numbers.retain(|number| *number == wanted);
    }

    let mut ids = BTreeMap::new();
    for number in numbers {
        let version =
            registry.version_with(subject, Version::Number(number), Deleted::Included).await.ok()?;
        ids.insert(number, version.id);
    }
    Some(unless_empty(ids, Identity::Versions))
}

fn unless_empty<K, V>(values: BTreeMap<K, V>, identity: fn(BTreeMap<K, V>) -> Identity) -> Identity {
    if values.is_empty() { Identity::Absent } else { identity(values) }
}
