//! Reads the state that changes touch. It sends no request that changes the cluster.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kr_client::admin::{
    AclFilter, AclIndex, AclOperation, ConfigDetail, ConfigSource, ConfigTarget, Listing, NewTopic,
    OffsetSpec, ResourceType, TopicPartition, list_items,
};
use kr_client::cluster_view::Topic;
use kr_client::connection::{CertificateView, distinguished_name, identity};
use kr_client::{Client, Error};
use kr_collections::CollectMap as _;
use kr_kafka::acl::VISIBILITY_PROBE;
use kr_kafka::listener::SecurityProtocol;
use kr_kafka::scram::ScramMechanism;
use kr_wire::fetch::IsolationLevel;

use super::state::{AccessState, Caller, MIN_ISR, Moving, PartitionState, ScramLogin, State, TopicState};
use crate::acl::authorizer::{Authorizer, broker_configs, knows_subnets, super_users, why_not_enforced};
use crate::acl::right::Right;
use crate::change::Change;
use crate::config::key_change::KeyChange;
use crate::error::OpsError;
use crate::reassign::throttle;
use crate::topic::lookup::existing_topics;
use crate::topic::measure::{self, Ends, broker_number, caps_min_isr};
use crate::topic::usage::known_readers;

/// Reads everything that the review of these changes needs. Fails if this user may not set their throttle.
pub async fn state(client: &Client, changes: &[Change]) -> Result<State, OpsError> {
    // This discards the gaps that the client has noted, so it comes first.
    let access = access(client, changes).await?;
    let mut state = State { access, ..partitions(client, changes).await? };
    for change in changes {
        match change {
            Change::CreateTopics(topics) => read_defaults(client, topics, &mut state).await,
            Change::TrimPartitions(trims) if !trims.is_empty() => {
                let topics: BTreeSet<&str> = trims.iter().map(|trim| &*trim.partition.topic).collect();
                let (readers, knows_all) = known_readers(client, &Vec::from_iter(topics)).await;
                (state.readers, state.hides_readers) = (readers, !knows_all);
            }
            Change::SetConfigs(changes, _) => {
                state.expiring_records.extend(expiring_records(client, changes).await)
            }
            Change::MoveReplicas(moves) if !moves.moves.is_empty() => {
                if let Some(rate) = moves.throttle {
                    throttle::check_rights(client, &throttle::limits(&moves.moves, rate)).await?;
                }
            }
            Change::DeleteGroups(groups) if !groups.is_empty() => {
                state.hides_offsets = client.hidden(Listing::CommittedOffsets).await.is_some();
            }
            _ => {}
        }
    }
    Ok(state)
}

/// Topics that changes touch.
#[derive(Default)]
struct Touched<'a> {
    names: BTreeSet<&'a str>,
    is_all: bool,
}

fn touched(changes: &[Change]) -> Touched<'_> {
    let mut touched = Touched::default();
    for change in changes {
        match change {
            Change::AddPartitions(increases) => {
                touched.names.extend(increases.iter().map(|more| more.topic.as_str()))
            }
            Change::MoveReplicas(moves) => {
                touched.names.extend(moves.moves.iter().map(|one| &*one.partition.topic))
            }
            Change::CancelMoves(under_way) => touched.names.extend(under_way.keys().map(|name| &*name.topic)),
            Change::UnregisterBroker(_) => touched.is_all = true,
            Change::SetConfigs(changes, _) => {
                for change in changes.iter().filter(|change| change.key == MIN_ISR && !change.is_idle()) {
                    match &change.target {
                        ConfigTarget::Topic(name) => touched.names.extend([name.as_str()]),
                        ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault => touched.is_all = true,
                        _ => {}
                    }
                }
            }
            _ => {}
        }
    }
    touched
}

/// Reads the topics that the changes touch, with their reassignments and the brokers that run.
pub(super) async fn partitions(client: &Client, changes: &[Change]) -> Result<State, Error> {
    let Touched { names, is_all } = touched(changes);
    if names.is_empty() && !is_all {
        return Ok(State::default());
    }
    let topics: Vec<Topic> = if is_all {
        client.list_topics().await?
    } else {
        let described = client.describe_topics(&Vec::from_iter(names)).await?;
        described.into_iter().filter_map(|(_, topic)| topic.ok()).collect()
    };
    let live_brokers = client.view().brokers().map(|broker| broker.id).collect();
    let mut state = State {
        live_brokers,
        caps_min_isr: caps_min_isr(client).await,
        hides_topics: is_all && client.hidden(Listing::Topics).await.is_some(),
        topics: topics.iter().map(|topic| (topic.name.clone(), topic_state(topic))).collect_map(),
        ..State::default()
    };
    // Without the list, the new replicas of a moving partition count as failed ones.
    for (name, moving) in client.reassignments_of(&topics).await.under_way {
        let Some(partition) = state.partition_mut(&name) else { continue };
        let (origin, target) = (moving.origin(), moving.target());
        partition.moving = Some(Moving { origin, target, is_own: false, is_brief: false });
        partition.replicas = moving.replicas;
    }
    read_configs(client, &mut state.topics).await;
    Ok(state)
}

fn topic_state(topic: &Topic) -> TopicState {
    let partitions = topic.partitions.iter().map(|partition| {
        let (replicas, isr) = (partition.replicas.clone(), partition.isr.clone());
        (partition.id, PartitionState { replicas, isr, moving: None })
    });
    TopicState {
        partitions: partitions.collect_map(),
        is_internal: topic.is_internal,
        ..TopicState::default()
    }
}

async fn read_configs(client: &Client, topics: &mut BTreeMap<String, TopicState>) {
    const POLICY: &str = "cleanup.policy";
    let targets: Vec<ConfigTarget> = topics.keys().cloned().map(ConfigTarget::Topic).collect();
    let detail = ConfigDetail { keys: Some(&[MIN_ISR, POLICY]), ..ConfigDetail::default() };
    for (target, configs) in client.describe_all_configs(&targets, detail).await.unwrap_or_default() {
        let Some(topic) = topics.get_mut(&target.resource().1) else { continue };
        for config in configs.into_iter().flatten() {
            let value = config.value.as_deref().unwrap_or_default();
            if config.name == MIN_ISR {
                topic.min_isr = value.trim().parse().ok();
                topic.has_own_min_isr = config.source == ConfigSource::Topic;
            } else if config.name == POLICY {
                topic.is_compacted = list_items(value).any(|policy| policy == "compact");
            }
        }
    }
}

/// Reads the defaults that new topics depend on. The default of `min.insync.replicas` counts only if the brokers would
/// reject writes, because small topics are common in clusters whose default is meant for three replicas.
async fn read_defaults(client: &Client, topics: &[NewTopic], state: &mut State) {
    state.caps_min_isr = caps_min_isr(client).await;
    if !state.caps_min_isr {
        state.default_min_isr = broker_number(client, MIN_ISR).await;
    }
    let needs_default = |topic: &NewTopic| {
        (state.default_min_isr.is_some() || topic.configs.contains_key(MIN_ISR))
            && topic.assignments.is_empty()
            && topic.replication_factor.is_none()
    };
    if topics.iter().any(needs_default) {
        state.default_replicas = broker_number(client, "default.replication.factor").await;
    }
}

/// Counts the records that are older than the shorter `retention.ms` of their topics. Unknown topics are left out.
async fn expiring_records(client: &Client, changes: &[KeyChange]) -> BTreeMap<String, i64> {
    let now_ms = Timestamp::now().as_millisecond();
    let shorter =
        changes.iter().filter(|change| change.key == "retention.ms" && change.loses_data().is_some());
    let limits: BTreeMap<&str, i64> = shorter
        .filter_map(|change| match (&change.target, change.after.as_ref()?.parse::<i64>()) {
            (ConfigTarget::Topic(name), Ok(retention_ms)) => {
                Some((name.as_str(), (now_ms - retention_ms).max(0)))
            }
            _ => None,
        })
        .collect_map();
    if limits.is_empty() {
        return BTreeMap::new();
    }
    let names: Vec<&str> = limits.keys().copied().collect();
    let topics = existing_topics(client, &names).await.unwrap_or_default();
    let partitions = measure::all_partitions(topics.values());
    let at_limit = |name: &TopicPartition| (name.clone(), OffsetSpec::Timestamp(limits[&*name.topic]));
    let wanted: Vec<_> = partitions.iter().map(at_limit).collect();
    let (ends, kept) = tokio::join!(
        Ends::of(client, &partitions),
        client.offsets_now(&wanted, IsolationLevel::ReadUncommitted)
    );
    let older = |name: TopicPartition| {
        let first_kept = kept.get(&name)?.as_ref().ok()?.offset.or(ends.ends.get(&name).copied())?;
        Some((first_kept - *ends.starts.get(&name)?).max(0))
    };
    let count = |topic: &Topic| measure::all_partitions([topic]).into_iter().map(older).sum::<Option<i64>>();
    topics.values().filter_map(|topic| Some((topic.name.clone(), count(topic)?))).collect_map()
}

/// Reads the ACLs and the rights of this user, if the changes can take access away.
async fn access(client: &Client, changes: &[Change]) -> Result<AccessState, OpsError> {
    let changes_acls = changes
        .iter()
        .any(|change| matches!(change, Change::AddAcls(acls) | Change::RemoveAcls(acls) if !acls.is_empty()));
    let takes_logins = changes.iter().any(|change| match change {
        Change::SetCredentials(credentials) => credentials.iter().any(|credential| credential.replaces),
        Change::DeleteCredentials(credentials) => !credentials.is_empty(),
        _ => false,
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
    let sees_any_topic = client.hidden_topics(&[VISIBILITY_PROBE]).await?.is_empty();
    access.caller.observed.push((Right::on_topic(AclOperation::Describe, VISIBILITY_PROBE), sees_any_topic));
    let configs = broker_configs(client).await;
    let authorizer = configs.as_deref().map_or_else(Authorizer::default, Authorizer::of);
    let acls = AclIndex::new(&Vec::from_iter(access.acls.iter().flatten().cloned()), access.knows_subnets);
    let is_closed = !sees_any_topic && !acls.protects(ResourceType::Topic, VISIBILITY_PROBE);
    access.allow_everyone = authorizer.allow_everyone.or(is_closed.then_some(false));
    access.super_users = configs.as_deref().and_then(super_users);
    Ok(())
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
            let own = identity(security.tls()).ok().flatten().and_then(|own| own.chain.into_iter().next());
            let common_name = own.as_ref().and_then(CertificateView::of).and_then(|view| view.common_name);
            let names = own.as_ref().and_then(distinguished_name).into_iter().chain(common_name);
            caller.likely_principals = names.map(|name| as_principal(&name)).collect();
        }
        (SecurityProtocol::Plaintext | SecurityProtocol::Ssl, _) => {
            caller.principal = Some(as_principal("ANONYMOUS"))
        }
        _ if sasl.is_delegation_token => {}
        (_, Some(name)) if name.eq_ignore_ascii_case("PLAIN") || ScramMechanism::named(name).is_some() => {
            caller.principal = sasl.username.as_deref().map(as_principal);
            let login = |(user, mechanism)| ScramLogin { user, mechanism, password: sasl.password.clone() };
            caller.login = sasl.username.clone().zip(ScramMechanism::named(name)).map(login);
        }
        _ => {
            let names = sasl.oauth.client_id.iter().chain(&sasl.oauth.unsecured_subject);
            // Kafka's default rule keeps the first part of a Kerberos principal.
            let kerberos =
                client.options().kerberos().and_then(|own| own.principal()?.split(['/', '@']).next());
            let names =
                names.map(String::as_str).chain(sasl.oauth.strimzi.get("oauth.client.id")).chain(kerberos);
            caller.likely_principals = names.map(as_principal).collect();
        }
    }
    caller
}
