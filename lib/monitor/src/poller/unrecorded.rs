//! Requests of the polls that recordings do not contain: the readers and configs of a topic, transactional ids, and
//! ACLs. A failure is part of the result, so that a page never shows an unknown list as empty.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{
    AclFilter, ConfigEntry, ConfigSource, ConfigTarget, Listing, TransactionFilter, is_open_transaction,
};
use kr_client::{Client, ErrorCode};
use kr_maps::CollectMap;
use kr_ops::reassign::progress::{MoveProgress, progress};
use kr_ops::topic::writes::LastWrite;
use kr_wire::ids::NodeId;
use tokio::time::timeout;

use super::convert;
use crate::snapshot::unrecorded::{AclList, EffectiveConfig, EffectiveConfigs, Readers, TransactionList};
use crate::snapshot::{Broker, Known, UnknownReason};

/// Maximum number of transactional ids that a poll describes.
const DESCRIBED_MAX: usize = 2_000;

/// Maximum time for the leaders of a topic to report its last write.
const LAST_WRITE_WAIT: Duration = Duration::from_secs(1);

/// Returns the groups of all topics. Brokers that are `silent` are not asked.
pub async fn readers(client: &Client, brokers: &[Broker], silent: &BTreeSet<NodeId>) -> Readers {
    let (listed, gap) = super::diagnosis::listed_groups(client, brokers, silent).await;
    let subscriptions = client.subscriptions(&listed).await;
    let types = subscriptions.iter().map(|(id, group)| (id.clone(), group.group_type)).collect_map();
    let offsets = client.offsets_of_groups(&types).await;
    let mut readers = Readers { gap, ..Readers::default() };
    for (id, subscription) in &subscriptions {
        let assigned = subscription.assigned.iter().map(|partition| &partition.topic);
        let mut topics: BTreeSet<&Arc<str>> = subscription.topics.iter().chain(assigned).collect();
        match offsets.get(id) {
            Some(Ok(offsets)) => topics.extend(offsets.keys().map(|partition| &partition.topic)),
            Some(Err(error)) if readers.gap.is_none() => readers.gap = Some(convert::gap(error)),
            _ => {}
        }
        let id: Arc<str> = id.as_str().into();
        for topic in topics {
            readers.by_topic.entry(Arc::clone(topic)).or_default().push(Arc::clone(&id));
        }
    }
    readers
}

/// Returns all configs of a topic, and its last write.
pub async fn configs(client: &Client, topic: Arc<str>) -> EffectiveConfigs {
    let config = |entry: ConfigEntry| EffectiveConfig {
        name: entry.name.into(),
        value: if entry.is_sensitive { None } else { entry.value.map(Arc::from) },
        source: entry.source,
    };
    let last_write = async {
        let (_, described) = client.describe_topics(&[&topic]).await.ok()?.into_iter().next()?;
        timeout(client.patience(LAST_WRITE_WAIT), LastWrite::of(client, &described.ok()?)).await.ok()
    };
    let target = ConfigTarget::Topic(topic.to_string());
    let (configs, last_write) = tokio::join!(client.describe_configs(&target), Box::pin(last_write));
    let configs = match configs {
        Ok(mut entries) => {
            entries.sort_by_key(|entry| entry.source != ConfigSource::Topic);
            Ok(entries.into_iter().map(config).collect())
        }
        Err(error) => Err(convert::gap(&error)),
    };
    EffectiveConfigs { topic, configs, last_write: last_write.unwrap_or_default() }
}

/// Returns all transactional ids. The `selected` one is described even if the list is long.
pub async fn transactions(client: &Client, selected: Option<&str>) -> Known<TransactionList> {
    let brokers = client.view().brokers().count();
    let listed = client.list_transactions(&TransactionFilter::default()).await;
    let listed = listed.map_err(|error| convert::gap(&error))?;
    let have_all_failed = listed.failures.len() >= brokers;
    if have_all_failed && let Some((_, error)) = listed.failures.first() {
        return Err(convert::gap(error));
    }

    let mut wanted: Vec<_> = listed.transactions.iter().collect();
    wanted.sort_by_key(|listing| (Some(&*listing.id) != selected, !is_open_transaction(&listing.state)));
    wanted.truncate(DESCRIBED_MAX);
    let (described, undescribed) = client.describe_listed_transactions(&wanted).await;

    let hidden = client.hidden(Listing::TransactionalIds).await;
    let gap = match (listed.failures.first(), hidden, undescribed.first()) {
        (Some((_, error)), ..) => {
            Some(format!("transactional ids may be missing: {}", convert::chain(error)))
        }
        (_, Some(hidden), _) => Some(hidden.to_string()),
        (.., Some((_, error))) => Some(format!("details are missing: {}", convert::chain(error))),
        _ => None,
    };
    Ok(TransactionList { listed: listed.transactions, described, gap: gap.map(Arc::from) })
}

/// Returns the sizes of all partitions that are being reassigned.
pub async fn move_sizes(client: &Client) -> Known<Vec<MoveProgress>> {
    let under_way = client.list_reassignments_now().await.map_err(|error| convert::gap(&error))?;
    // A row is marked if it lacks the sizes of a broker that failed.
    let (rows, _) = progress(client, &under_way).await;
    Ok(rows)
}

/// Returns all ACLs.
pub async fn acls(client: &Client) -> Known<AclList> {
    match client.list_acls(&AclFilter::default()).await {
        Ok(acls) => {
            let not_enforced = client.why_acls_are_not_enforced().await;
            Ok(AclList { acls: acls.into_iter().map(Arc::new).collect(), not_enforced })
        }
        Err(error) if error.code() == Some(ErrorCode::SECURITY_DISABLED) => Err(UnknownReason::Unsupported(
            "the cluster has no authorizer, so every user may do everything; ACLs require authorizer.class.name on \
             the brokers"
                .into(),
        )),
        Err(error) => Err(convert::gap(&error)),
    }
}
