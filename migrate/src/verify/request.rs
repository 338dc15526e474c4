//! Requests all data from brokers that is compared with the metadata log.

use kr_client::admin::{AclFilter, ConfigDetail, ConfigTarget, Listing};
use kr_client::{Client, Error};
use kr_text::causes::with_causes;
use kr_wire::error_code::ErrorCode;

use super::BrokerMetadata;

/// Number of topics per config request. The response has about 2 KB per topic.
const CONFIGS_AT_ONCE: usize = 1_000;

/// Requests all data. The result lists everything that brokers did not return.
///
/// # Errors
/// No broker responds.
pub async fn request_broker_metadata(client: &Client) -> Result<BrokerMetadata, Error> {
    let cluster = client.describe_cluster().await?;
    let topics = client.list_topics().await?;
    let mut reported = BrokerMetadata { cluster_id: cluster.cluster_id, ..BrokerMetadata::default() };

    let mut targets: Vec<ConfigTarget> =
        cluster.brokers.iter().map(|broker| ConfigTarget::Broker(broker.id)).collect();
    targets.push(ConfigTarget::BrokerDefault);
    // Brokers in ZooKeeper mode do not know a topic without partitions.
    let known_to_all = topics.iter().filter(|topic| !topic.partitions.is_empty());
    targets.extend(known_to_all.map(|topic| ConfigTarget::Topic(topic.name.clone())));
    reported.topics = topics;
    if let Some(hidden) = client.hidden(Listing::Topics).await {
        reported.may_hide_topics = true;
        reported.missing.push(hidden.to_string());
    }

    for targets in targets.chunks(CONFIGS_AT_ONCE) {
        for (target, entries) in client.describe_all_configs(targets, ConfigDetail::default()).await? {
            match entries {
                Ok(entries) => reported.configs.push((target, entries)),
                Err(error) => {
                    reported.missing.push(describe_gap(&format!("the configuration of {target}"), &error))
                }
            }
        }
    }

    reported.quotas = response_or_gap("quotas", client.list_quotas().await, &mut reported.missing);
    reported.acls = match client.list_acls(&AclFilter::default()).await {
        // Without an authorizer there are no ACLs, and those in the log are ignored.
        Err(error) if error.code() == Some(ErrorCode::SECURITY_DISABLED) => None,
        answer => response_or_gap("ACLs", answer, &mut reported.missing),
    };
    let users = response_or_gap("users", client.describe_users(None).await, &mut reported.missing);
    reported.users = users
        .map(|users| users.into_iter().filter_map(|(name, reported)| Some((name, reported.ok()?))).collect());
    Ok(reported)
}

/// Returns the response, or adds the failed request to the missing data.
fn response_or_gap<T>(what: &str, answer: Result<T, Error>, missing: &mut Vec<String>) -> Option<T> {
    answer.map_err(|error| missing.push(describe_gap(what, &error))).ok()
}

fn describe_gap(what: &str, error: &Error) -> String {
    format!("the brokers do not report {what}: {}", with_causes(error))
}
