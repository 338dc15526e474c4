//! Reads the state that changes touch. It sends no request that changes the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::ClusterNode;
use kr_client::admin::{
    Acl, AclFilter, AclIndex, AclOperation, Bounds, ConfigTarget, ConsumedPartitions, Listing, NewTopic,
    OffsetSpec, Permission, ResourceType, TopicPartition,
};
use kr_client::cluster_view::Topic;
use kr_client::connection::{CertificateView, distinguished_name, identity};
use kr_client::{Client, Error};
use kr_collect::config_values;
use kr_health::nodes::Settings;
use kr_health::{Fact, Facts};
use kr_kafka::acl::VISIBILITY_PROBE;
use kr_kafka::configs::MIN_ISR;
use kr_kafka::listener::SecurityProtocol;
use kr_kafka::scram::ScramMechanism;
use kr_kafka::throttle_keys::{RATES, REPLICAS};
use kr_kafka::topic_name;
use kr_maps::CollectMap;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::NodeId;
use tokio::time::timeout;

use super::features::enables_eligible_leaders;
use super::state::{AccessState, Caller, ScramLogin, State};
use super::{judge, limits, predict};
use crate::acl::authorizer::{Authorizer, broker_configs, knows_subnets, super_users, why_not_enforced};
use crate::acl::right::Right;
use crate::change::{Change, GroupOffsets, record_steps, service_steps};
use crate::cluster::unconfirmed;
use crate::config::key_change::KeyChange;
use crate::error::OpsError;
use crate::identity::Identities;
use crate::partition::observe;
use crate::reassign::disk_demand::Disks;
use crate::reassign::throttle;
use crate::topic::deletion::definitions;
use crate::topic::measure::{self, Ends};
use crate::topic::usage::known_readers;
use crate::topic_creation::require_numbers;

/// Maximum time to wait for data that only adds findings.
const OPTIONAL_WAIT: Duration = Duration::from_secs(3);

/// Maximum time to wait for a broker that may become a leader.
const BROKER_WAIT: Duration = Duration::from_secs(2);

/// Maximum number of topics whose visibility is checked to recognise a super user.
const PROBES_MAX: usize = 10;

/// Reads everything that the review of these changes needs. Fails if this user may not set their throttle.
pub async fn state(client: &Client, changes: &[Change]) -> Result<State, OpsError> {
    // The changes were planned for the topics that the client has seen until now.
    let mut identities = Identities::default();
    identities.add_known_topics(client, changes);
    identities.add_transactions(changes);

    // Reading the ACLs discards the client's notes of data that it could not read, so it comes first.
    let access = access(client, changes).await?;
    let keys = judged_keys(changes);
    let mut state = State { now: Timestamp::now(), access, ..partitions(client, changes, &keys).await? };
    identities.add_replicas(changes, &state.facts.under_way);
    read_offline_partitions(client, &mut state).await;
    if changes.iter().any(can_change_leaders) {
        read_unreachable(client, &mut state.facts).await;
    }

    for change in changes {
        Box::pin(read_for_step(client, change, &mut state)).await?;
    }

    let silent = state.facts.unreachable.keys().copied().collect();
    state.disks = client.without_gaps(Box::pin(Disks::read(client, changes, &silent))).await;

    identities.add_known_topics(client, changes);
    optional(client, identities.add_topics_of_offsets(client, changes)).await;
    Ok(State { identities, ..state })
}

/// Returns the topic configs that the review looks at. All configs of thousands of topics take much time and memory.
fn judged_keys(changes: &[Change]) -> Vec<&str> {
    let mut keys = BTreeSet::new();
    if changes.iter().any(judge::can_affect_health) {
        keys.extend(kr_health::TOPIC_KEYS);
    }
    for change in changes {
        if let Change::SetConfigs(edits, _) = change {
            keys.extend(limits::OTHER_KEYS);
            keys.extend(edits.iter().filter_map(KeyChange::topic_key));
        }
    }
    Vec::from_iter(keys)
}

/// Reads what only one kind of step needs.
async fn read_for_step(client: &Client, change: &Change, state: &mut State) -> Result<(), OpsError> {
    match change {
        Change::CreateTopics(topics) => {
            require_numbers(client, topics).await?;
            let (free_names, ()) =
                tokio::join!(free_names(client, topics), read_defaults(client, topics, state));
            state.old_topics.free_names.extend(free_names);
            read_fenced_brokers(client, topics, state).await;
        }
        Change::DeleteTopics(topics) => {
            let topics: Vec<Topic> = topics.iter().map(|(topic, _)| topic.clone()).collect();
            state.old_topics.definitions.extend(definitions(client, &topics).await);
        }
        Change::AddPartitions(_) => {
            read_for_new_partitions(client, &Vec::from_iter(change.topics()), state).await
        }
        Change::SetFeatures(_, levels) if enables_eligible_leaders(levels) => {
            state.cluster_min_isr = cluster_min_isr(client).await;
        }
        Change::TrimPartitions(trims) if !trims.is_empty() => {
            let (readers, knows_all) = known_readers(client, &Vec::from_iter(change.topics())).await;
            state.readers = readers;
            state.hides_readers = !knows_all;
        }
        Change::SetConfigs(changes, _) => read_for_configs(client, changes, state).await,
        Change::MoveReplicas(moves) if !moves.moves.is_empty() => {
            let targets = moves.moves.iter().flat_map(|one| one.to.iter().copied()).collect();
            state.cordoned.extend(optional(client, client.cordoned_brokers(targets)).await);
            if let Some(rate) = moves.how.throttle {
                throttle::check_rights(client, &throttle::limits(&moves.moves, rate)).await?;
            } else {
                read_throttles(client, &mut state.facts).await;
            }
        }
        Change::SetOffsets(groups) => read_deleted_positions(client, groups, state).await,
        Change::DeleteGroups(groups) if !groups.is_empty() => {
            state.hides_offsets = client.hidden_offsets().await.is_some();
        }
        Change::TrimPartitions(_)
        | Change::MoveReplicas(_)
        | Change::CancelMoves(..)
        | Change::MoveDirectories(_)
        | Change::ElectLeaders(..)
        | Change::AddAcls(_)
        | Change::RemoveAcls(_)
        | Change::SetCredentials(_)
        | Change::DeleteCredentials(_)
        | Change::SetQuotas(_)
        | Change::CreateToken { .. }
        | Change::RenewTokens(..)
        | Change::ExpireTokens(..)
        | Change::CreateGroups(_)
        | Change::DeleteGroups(_)
        | Change::RemoveMembers { .. }
        | Change::AbortTransactions(_)
        | Change::FenceProducer { .. }
        | Change::SetFeatures(..)
        | Change::AddVoter { .. }
        | Change::RemoveVoter { .. }
        | Change::UnregisterBroker(_)
        | Change::UnregisterController(_)
        | service_steps!()
        | record_steps!() => {}
    }
    Ok(())
}

async fn read_for_new_partitions(client: &Client, topics: &[&str], state: &mut State) {
    let both = async { tokio::join!(known_readers(client, topics), read_ends(client, topics, &state.facts)) };
    let ((readers, _), ends) = optional(client, both).await;
    state.readers = readers;
    state.empty_topics.extend(empty_topics(topics, &ends, &state.facts));
}

async fn cluster_min_isr(client: &Client) -> Option<String> {
    let values = config_values(client, [ConfigTarget::BrokerDefault].into_iter(), &[MIN_ISR]);
    optional(client, values).await.pop_first()?.1.remove(MIN_ISR)
}

/// Reads the records that new configs affect, and the configs of the brokers if these change.
async fn read_for_configs(client: &Client, changes: &[KeyChange], state: &mut State) {
    let affected =
        Vec::from_iter(BTreeSet::from_iter(changes.iter().filter_map(topic_with_affected_records)));
    let ends = optional(client, read_ends(client, &affected, &state.facts)).await;
    state.empty_topics.extend(empty_topics(&affected, &ends, &state.facts));
    let expiring = optional(client, expiring_records(client, changes, &ends, state)).await;
    state.expiring_records.extend(expiring);

    let is_of_brokers =
        |change: &KeyChange| matches!(change.target, ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault);
    if changes.iter().any(is_of_brokers) {
        read_broker_configs(client, &mut state.facts).await;
    }
}

/// Reads the bounds of the logs in which committed offsets are deleted.
async fn read_deleted_positions(client: &Client, groups: &[GroupOffsets], state: &mut State) {
    let mut deleted: BTreeMap<String, ConsumedPartitions> = BTreeMap::new();
    for group in groups {
        for edit in group.deletions() {
            deleted
                .entry(group.group.clone())
                .or_default()
                .insert(edit.partition.clone(), edit.before.clone());
        }
    }

    if !deleted.is_empty() {
        let positions = Box::pin(client.positions(deleted, Bounds::OfLag));
        state.deleted_positions.extend(optional(client, positions).await);
    }
}

fn needs_partitions(change: &Change) -> bool {
    let affects_records = |edit| topic_with_affected_records(edit).is_some();
    judge::can_affect_health(change)
        || matches!(change, Change::SetConfigs(edits, _) if edits.iter().any(affects_records))
}

/// Topics that changes touch.
#[derive(Default)]
struct Touched<'a> {
    names: BTreeSet<&'a str>,
    is_all: bool,
}

/// Returns the topics whose partitions the review must read. A change to a broker can touch all topics.
fn touched(changes: &[Change]) -> Touched<'_> {
    let mut touched = Touched::default();
    for change in changes {
        match change {
            Change::AddPartitions(_)
            | Change::MoveReplicas(_)
            | Change::CancelMoves(..)
            | Change::ElectLeaders(..) => touched.names.extend(change.topics()),
            Change::UnregisterBroker(_) => touched.is_all = true,
            Change::SetConfigs(edits, _) => {
                touched.names.extend(change.topics());
                touched.is_all |= edits.iter().any(reaches_all_topics);
            }
            Change::CreateTopics(_)
            | Change::TrimPartitions(_)
            | Change::DeleteTopics(_)
            | Change::MoveDirectories(_)
            | Change::AddAcls(_)
            | Change::RemoveAcls(_)
            | Change::SetCredentials(_)
            | Change::DeleteCredentials(_)
            | Change::SetQuotas(_)
            | Change::CreateToken { .. }
            | Change::RenewTokens(..)
            | Change::ExpireTokens(..)
            | Change::CreateGroups(_)
            | Change::SetOffsets(_)
            | Change::DeleteGroups(_)
            | Change::RemoveMembers { .. }
            | Change::AbortTransactions(_)
            | Change::FenceProducer { .. }
            | Change::SetFeatures(..)
            | Change::AddVoter { .. }
            | Change::RemoveVoter { .. }
            | Change::UnregisterController(_)
            | service_steps!()
            | record_steps!() => {}
        }
    }
    touched
}

fn reaches_all_topics(change: &KeyChange) -> bool {
    let affects_topics = change.topic_key().is_some() || RATES.contains(&change.key.as_str());
    affects_topics && !change.is_idle() && !matches!(change.target, ConfigTarget::Topic(_))
}

/// Reads the topics that the changes touch, with their reassignments and the brokers that run. `keys` limits their configs.
pub(super) async fn partitions(client: &Client, changes: &[Change], keys: &[&str]) -> Result<State, Error> {
    let Touched { names, is_all } = touched(changes);
    let mut state = State::default();
    // Controllers do not describe topics.
    if client.options().controllers {
        return Ok(State { hides_topics: is_all, ..state });
    }

    let configs_of = async |names: Vec<&str>| {
        let targets: Vec<_> = names.into_iter().map(|name| ConfigTarget::Topic(name.to_owned())).collect();
        kr_collect::configs(client, &targets, Some(keys)).await.0
    };
    let mut topics = Vec::new();
    let mut topic_configs = BTreeMap::new();
    if is_all {
        topics = client.list_topics().await?;
        state.hides_topics = client.hidden(Listing::Topics).await.is_some();
        topic_configs = configs_of(topics.iter().map(|topic| topic.name.as_str()).collect()).await;
    } else if !names.is_empty() {
        let names = Vec::from_iter(names);
        // Most configs concern neither replicas nor records. For those, the review only needs the ids of the topics.
        let has_ids = names.iter().all(|name| client.view().topic(name).is_some());
        let with_partitions = if has_ids && !changes.iter().any(needs_partitions) { &[] } else { &names[..] };
        let described;
        (described, topic_configs) =
            tokio::join!(client.describe_topics(with_partitions), configs_of(names.clone()));
        topics.extend(described?.into_iter().filter_map(|(_, topic)| topic.ok()));
    }
    // The prediction finds topics by binary search.
    topics.sort_by(|one, other| one.name.cmp(&other.name));

    let (reassignments, profile) = tokio::join!(client.reassignments_of(&topics), client.profile());
    let view = client.view();
    let brokers = view.brokers().map(|broker| ClusterNode {
        id: broker.id,
        address: broker.address.clone(),
        rack: broker.rack.clone(),
        is_fenced: None,
    });
    state.facts = Facts {
        // The client's metadata has no fenced brokers.
        brokers: Fact::selection(brokers.collect()),
        topics: Fact::selection(topics),
        topic_configs: Fact::selection(topic_configs),
        profile,
        // Without the list, the new replicas of a moving partition count as failed ones.
        under_way: Fact::complete(reassignments.under_way),
        ..Facts::unread()
    };
    Ok(state)
}

/// Reads the logs and the eligible leader replicas of the partitions without a leader.
async fn read_offline_partitions(client: &Client, state: &mut State) {
    let offline = state.facts.partitions().filter(|(_, partition)| partition.leader.is_none());
    let offline: Vec<_> =
        offline.map(|(topic, partition)| TopicPartition::new(topic.name.as_str(), partition.id)).collect();
    if !offline.is_empty() {
        state.logs = observe::replicas(client, &state.facts.topics, &offline, &BTreeSet::new()).await;
        state.facts.eligible = crate::facts::eligible_replicas(client, &state.facts.topics).await;
    }
}

fn can_change_leaders(change: &Change) -> bool {
    if let Change::ElectLeaders(_, partitions) = change {
        !partitions.is_empty()
    } else if let Change::MoveReplicas(moves) = change {
        !moves.moves.is_empty() || !moves.elections.is_empty()
    } else {
        false
    }
}

/// Finds the brokers in service that do not answer, as the diagnosis does.
async fn read_unreachable(client: &Client, facts: &mut Facts) {
    let brokers: Vec<NodeId> = facts.in_service().map(|broker| broker.id).collect();
    let answers =
        optional(client, unconfirmed::versions(client, brokers, client.patience(BROKER_WAIT))).await;
    facts.unreachable = Fact::selection(
        answers.into_iter().filter_map(|(id, answer)| Some((id, answer.err()?.why))).collect_map(),
    );
}

/// Adds the fenced brokers if a new topic has more replicas than brokers run. The controller then uses them as well.
async fn read_fenced_brokers(client: &Client, topics: &[NewTopic], state: &mut State) {
    let running = state.facts.brokers.len();
    let needs_more = |topic: &NewTopic| predict::replication_factor(topic, &state.defaults) > Some(running);
    if client.options().controllers || !topics.iter().any(needs_more) {
        return;
    }

    let listed = optional(client, async { client.describe_cluster().await.ok() }).await;
    let brokers = listed.into_iter().flat_map(|cluster| cluster.brokers);
    state.facts.brokers.extend(brokers.filter(|broker| !broker.is_in_service()));
}

/// Reads data that only adds findings. A change needs neither the right to it nor the brokers that have it.
async fn optional<T: Default>(client: &Client, read: impl Future<Output = T>) -> T {
    client.without_gaps(timeout(client.patience(OPTIONAL_WAIT), read)).await.unwrap_or_default()
}

/// Adds the throttled replicas of the touched topics. If there are any, it reads the rates of the brokers.
async fn read_throttles(client: &Client, facts: &mut Facts) {
    let [leaders, followers] = REPLICAS.map(|key| {
        let lists = facts
            .topic_configs
            .iter()
            .filter_map(|(topic, all)| Some((topic.clone(), all.get(key)?.value.clone())));
        lists.filter(|(_, list)| !list.is_empty()).collect_map()
    });
    if !leaders.is_empty() || !followers.is_empty() {
        facts.nodes.throttled_leaders = leaders;
        facts.nodes.throttled = followers;
        read_broker_configs(client, facts).await;
    }
}

async fn read_broker_configs(client: &Client, facts: &mut Facts) {
    let brokers: Vec<_> = facts.in_service().map(|broker| ConfigTarget::Broker(broker.id)).collect();
    let (configs, _) = optional(client, kr_collect::configs(client, &brokers, None)).await;
    facts.nodes.configs = configs
        .into_iter()
        .filter_map(|(id, settings)| Some((NodeId(id.parse().ok()?), settings)))
        .collect_map();
}

/// Reads the defaults that new topics depend on.
async fn read_defaults(client: &Client, topics: &[NewTopic], state: &mut State) {
    const KEYS: &[&str] = &[MIN_ISR, "default.replication.factor"];
    let is_complete = |topic: &NewTopic| {
        topic.configs.contains_key(MIN_ISR)
            && (topic.replication_factor.is_some() || !topic.assignments.is_empty())
    };

    let Some(broker) = client.nearest_broker() else { return };
    if client.options().controllers || topics.iter().all(is_complete) {
        return;
    }

    let (mut configs, _) =
        optional(client, kr_collect::configs(client, &[ConfigTarget::Broker(broker)], Some(KEYS))).await;
    state.defaults = configs.pop_first().unwrap_or_default().1;
}

/// Returns the names of the new topics that are known to be free.
async fn free_names(client: &Client, topics: &[NewTopic]) -> Vec<String> {
    let taken = client.taken_names(topics).await;
    taken.into_iter().filter(|(_, is_taken)| !is_taken).map(|(name, _)| name).collect()
}

async fn read_ends(client: &Client, names: &[&str], facts: &Facts) -> Ends {
    let partitions = measure::all_partitions(names.iter().filter_map(|name| predict::topic(facts, name)));
    if partitions.is_empty() { Ends::default() } else { Ends::of(client, &partitions).await }
}

/// Returns those of these topics that are known to have no records.
fn empty_topics(names: &[&str], ends: &Ends, facts: &Facts) -> Vec<String> {
    let topics = names.iter().filter_map(|name| predict::topic(facts, name));
    topics.filter(|topic| ends.records(topic) == Some(0)).map(|topic| topic.name.clone()).collect()
}

/// Returns the topic whose existing records a change may affect.
fn topic_with_affected_records(change: &KeyChange) -> Option<&str> {
    let ConfigTarget::Topic(name) = &change.target else { return None };
    limits::of_topic(change, &Settings::new()).iter().any(|effect| effect.needs_records).then_some(name)
}

/// Counts the records that are older than the shorter `retention.ms` of their topics. Empty and unknown topics are left out.
async fn expiring_records(
    client: &Client,
    changes: &[KeyChange],
    ends: &Ends,
    state: &State,
) -> BTreeMap<String, i64> {
    let with_cutoff = |change: &KeyChange| {
        let name = topic_with_affected_records(change).filter(|name| !state.empty_topics.contains(*name))?;
        let topic = predict::topic(&state.facts, name)?;
        let retention_ms: i64 = change.after.as_ref()?.parse().ok()?;
        Some((topic, OffsetSpec::Timestamp(state.now.as_millisecond().saturating_sub(retention_ms).max(0))))
    };
    let topics =
        Vec::from_iter(changes.iter().filter(|change| change.key == "retention.ms").filter_map(with_cutoff));
    if topics.is_empty() {
        return BTreeMap::new();
    }

    let mut wanted = Vec::new();
    for (topic, cutoff) in &topics {
        wanted.extend(measure::all_partitions([*topic]).into_iter().map(|name| (name, *cutoff)));
    }
    let first_after_cutoff = client.offsets_now(&wanted, IsolationLevel::ReadUncommitted).await;

    // After compaction, the first record can be far behind the start of the log.
    let compacts = |configs: &Settings| {
        configs.contains_key("cleanup.policy")
            && limits::missing_policy("min.compaction.lag.ms", configs).is_none()
    };
    let compacted = wanted
        .into_iter()
        .filter(|(name, _)| state.facts.topic_configs.get(&*name.topic).is_some_and(compacts));
    let wanted = Vec::from_iter(compacted.map(|(name, _)| (name, OffsetSpec::Timestamp(0))));
    let oldest = client.offsets_now(&wanted, IsolationLevel::ReadUncommitted).await;

    let count_expiring = |name: TopicPartition| {
        let start = oldest.get(&name).and_then(|found| found.as_ref().ok()?.offset);
        let start = start.or(ends.starts.get(&name).copied())?;
        let found = first_after_cutoff.get(&name)?.as_ref().ok()?;
        // Without a record after the cutoff, all records up to the end expire.
        let first_kept = found.offset.or(ends.ends.get(&name).copied())?;
        Some((first_kept - start).max(0))
    };
    let count =
        |topic: &Topic| measure::all_partitions([topic]).into_iter().map(count_expiring).sum::<Option<i64>>();
    topics.iter().filter_map(|(topic, _)| Some((topic.name.clone(), count(topic)?))).collect_map()
}

/// Reads the ACLs and the rights of this user, if the changes can take access away.
async fn access(client: &Client, changes: &[Change]) -> Result<AccessState, OpsError> {
    let changes_acls = changes
        .iter()
        .any(|change| matches!(change, Change::AddAcls(acls) | Change::RemoveAcls(acls) if !acls.is_empty()));
    let takes_logins = changes.iter().any(|change| {
        if let Change::SetCredentials(credentials) = change {
            credentials.iter().any(|credential| credential.replaces)
        } else if let Change::DeleteCredentials(credentials) = change {
            !credentials.is_empty()
        } else {
            false
        }
    });
    if !changes_acls && !takes_logins {
        return Ok(AccessState::default());
    }
    let mut access = AccessState { caller: caller(client), ..AccessState::default() };
    access.acls = match client.list_acls(&AclFilter::default()).await {
        Ok(acls) => Some(acls.into_iter().collect()),
        Err(error) if changes_acls => return Err(error.into()),
        // The cluster has no authorizer, or hides its ACLs.
        Err(_) => None,
    };
    access.knows_subnets = knows_subnets(client).await?;
    access.broker_hosts = client.view().brokers().map(|broker| broker.address.host.to_lowercase()).collect();
    access.not_enforced = why_not_enforced(client).await;
    if access.not_enforced.is_none() && access.acls.is_some() {
        read_authorizer(client, &mut access).await?;
    }
    // Without the right to the configs, all settings are considered, so nothing is missing.
    client.take_hidden();
    Ok(access)
}

/// Asks the brokers for the settings of the authorizer, and for the rights of this user.
async fn read_authorizer(client: &Client, access: &mut AccessState) -> Result<(), OpsError> {
    access.caller.observed = match client.cluster_operations().await {
        Some(allowed) => {
            let operations = ResourceType::Cluster.operations().iter();
            operations.map(|operation| (Right::on_cluster(*operation), allowed.allows(*operation))).collect()
        }
        // Old brokers do not report them. Without this right, no ACL changes.
        None => vec![(Right::on_cluster(AclOperation::Alter), true)],
    };

    let acls = AclIndex::new(&Vec::from_iter(access.acls.iter().flatten().cloned()), access.knows_subnets);
    let mut probes = topics_of_others(access, &acls);
    probes.push(VISIBILITY_PROBE);
    let hidden = client.hidden_topics(&probes).await?;
    let observed: Vec<_> = probes
        .iter()
        .map(|name| (Right::on_topic(AclOperation::Describe, name), !hidden.contains(*name)))
        .collect();
    access.caller.observed.extend(observed);

    let sees_any_topic = !hidden.contains(VISIBILITY_PROBE);
    let configs = broker_configs(client).await;
    let authorizer = configs.as_deref().map_or_else(Authorizer::default, Authorizer::of);
    let is_closed = !sees_any_topic && !acls.protects(ResourceType::Topic, VISIBILITY_PROBE);
    access.allow_everyone = authorizer.allow_everyone.or(is_closed.then_some(false));
    access.super_users = configs.as_deref().and_then(super_users);
    Ok(())
}

/// Returns some topic names that have ACLs, none of which allows anything to this user. Only a super user sees them.
fn topics_of_others<'a>(access: &'a AccessState, index: &AclIndex) -> Vec<&'a str> {
    let caller = &access.caller;
    let is_own = |acl: &&Acl| {
        let mut principals = caller.principal.iter().chain(&caller.likely_principals);
        acl.permission == Permission::Allow
            && (acl.principal == "User:*" || principals.any(|principal| *principal == acl.principal))
    };

    let of_topics = access.acls.iter().flatten().filter(|acl| acl.resource_type == ResourceType::Topic);
    let names: BTreeSet<&str> = of_topics.map(|acl| acl.resource_name.as_str()).collect();
    let is_of_others = |name: &&str| {
        topic_name::check(name).is_ok() && !index.about(ResourceType::Topic, name).iter().any(is_own)
    };
    names.into_iter().filter(is_of_others).take(PROBES_MAX).collect()
}

/// Returns what the options of the connection tell about this user.
pub fn caller(client: &Client) -> Caller {
    let security = &client.options().security;
    let sasl = security.sasl();
    let as_principal = |name: &str| format!("User:{name}");
    let mut caller = Caller::default();

    match (security.protocol(), sasl.mechanism.as_deref()) {
        // The principal of a certificate depends on `ssl.principal.mapping.rules`.
        (SecurityProtocol::Ssl, _) if security.tls().key.is_some() => {
            caller.likely_principals =
                certificate_names(client).iter().map(|name| as_principal(name)).collect();
        }
        (SecurityProtocol::Plaintext | SecurityProtocol::Ssl, _) => {
            caller.principal = Some(as_principal("ANONYMOUS"))
        }
        // The principal is the owner of the token, which the options do not name.
        _ if sasl.is_delegation_token => {}
        (_, Some(name)) if name.eq_ignore_ascii_case("PLAIN") || ScramMechanism::named(name).is_some() => {
            caller.principal = sasl.username.as_deref().map(as_principal);
            let login = |(user, mechanism)| ScramLogin { user, mechanism, password: sasl.password.clone() };
            caller.login = sasl.username.clone().zip(ScramMechanism::named(name)).map(login);
        }
        // With OAuth and Kerberos, the broker derives the principal, so these names are guesses.
        _ => {
            caller.likely_principals =
                oauth_and_kerberos_names(client).into_iter().map(as_principal).collect()
        }
    }
    caller
}

/// Returns the distinguished name and the common name of the client's certificate, as far as they can be read.
fn certificate_names(client: &Client) -> Vec<String> {
    let Ok(Some(identity)) = identity(client.options().security.tls()) else { return Vec::new() };
    let Some(certificate) = identity.chain.first() else { return Vec::new() };

    let common_name = CertificateView::of(certificate).and_then(|view| view.common_name);
    distinguished_name(certificate).into_iter().chain(common_name).collect()
}

/// Returns the names in the options of OAuth and Kerberos from which a broker may derive the principal.
fn oauth_and_kerberos_names(client: &Client) -> Vec<&str> {
    let oauth = &client.options().security.sasl().oauth;
    let mut names = Vec::new();
    names.extend(oauth.client_id.as_deref());
    names.extend(oauth.unsecured_subject.as_deref());
    names.extend(oauth.strimzi.get("oauth.client.id"));

    if let Some(principal) = client.options().kerberos().and_then(|kerberos| kerberos.principal()) {
        // Kafka's default rule keeps the first part of a Kerberos principal.
        names.extend(principal.split(['/', '@']).next());
    }
    names
}
