//! Requests that can block a request thread of a broker, according to Kafka's `KafkaApis` and `ConfigHelper`. Pure.
//!
//! Reassignments, elections and forwarded requests wait in a queue instead. FindCoordinator can wait for ZooKeeper to create
//! an internal topic, but the broker lets only one request do so.

use std::time::Duration;

use bytes::Bytes;
use kr_kafka::profile::MetadataStore;
use kr_wire::api::ApiKey;
use kr_wire::message::{self, RequestKind, ResponseKind};

use crate::versions::NodeVersions;

/// `ConfigResource.Type.TOPIC`. A broker has the configs of other resources in memory.
const TOPIC: i8 = 2;

/// Reads that a broker in ZooKeeper mode passes on to ZooKeeper.
const ZOOKEEPER_READS: &[ApiKey] =
    &[ApiKey::DescribeConfigs, ApiKey::DescribeClientQuotas, ApiKey::DescribeUserScramCredentials];

/// Changes that it writes to ZooKeeper on a request thread.
const ZOOKEEPER_WRITES: &[ApiKey] = &[
    ApiKey::CreateTopics,
    ApiKey::DeleteTopics,
    ApiKey::CreatePartitions,
    ApiKey::AlterConfigs,
    ApiKey::IncrementalAlterConfigs,
    ApiKey::AlterClientQuotas,
    ApiKey::AlterUserScramCredentials,
    ApiKey::CreateAcls,
    ApiKey::DeleteAcls,
    ApiKey::CreateDelegationToken,
    ApiKey::RenewDelegationToken,
    ApiKey::ExpireDelegationToken,
];

/// Dependency for which a request can wait. Requests with the same one are counted together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Dependency {
    /// ZooKeeper, for which a broker waits without a time limit.
    ZooKeeper,
    /// A disk, a plugin or an unknown store that the API with this key uses.
    OfApi(i16),
}

impl Dependency {
    /// Returns the dependency of a request, or `None` if it does not block.
    pub fn from_request(node: Option<&NodeVersions>, key: i16, version: i16, body: &Bytes) -> Option<Self> {
        let api = ApiKey::try_from(key).ok()?;
        let has_zookeeper = || node.is_some_and(|node| node.profile().store == MetadataStore::ZooKeeper);

        match api {
            ApiKey::DescribeLogDirs | ApiKey::DescribeAcls => Some(Self::OfApi(key)),
            // Only one in a thousand needs a new block of ids, so producers must not wait for the other requests.
            ApiKey::InitProducerId if has_zookeeper() => Some(Self::OfApi(key)),
            ApiKey::DescribeConfigs if has_zookeeper() && !names_topic(version, body) => {
                Some(Self::OfApi(key))
            }
            _ if ZOOKEEPER_READS.contains(&api) => {
                Some(if has_zookeeper() { Self::ZooKeeper } else { Self::OfApi(key) })
            }
            _ if ZOOKEEPER_WRITES.contains(&api) && has_zookeeper() => Some(Self::ZooKeeper),
            _ => None,
        }
    }

    /// Returns true if a response proves that the dependency works. A broker reports a denial or an unknown topic without
    /// ZooKeeper.
    pub fn is_proved_by(self, key: i16, version: i16, body: &Bytes) -> bool {
        if self != Self::ZooKeeper {
            return true;
        }
        match message::decode_response(key, version, body.clone()) {
            Ok(ResponseKind::DescribeConfigs(response)) => {
                response.results.iter().any(|result| result.resource_type == TOPIC && result.error_code == 0)
            }
            Ok(ResponseKind::DescribeClientQuotas(response)) => response.error_code == 0,
            Ok(ResponseKind::DescribeUserScramCredentials(response)) => response.error_code == 0,
            _ => false,
        }
    }

    /// Returns the time from the last unanswered request to the next one, if nothing shows that the broker has recovered.
    /// It is finite, because a response can be lost, and only another request can then show the recovery.
    pub fn pause(self, blocked_threads: usize, can_be_answered: bool) -> Duration {
        let minutes = match (self, blocked_threads) {
            // A broker closes the connection after this time (`connections.max.idle.ms`).
            (Self::ZooKeeper, 1) if can_be_answered => 10,
            (_, 0 | 1) => 0,
            (Self::ZooKeeper, 2) => 40,
            (Self::ZooKeeper, 3) => 4 * 60,
            (Self::ZooKeeper, _) => 24 * 60,
            // The broker has closed all these connections, so it has probably restarted.
            (Self::OfApi(_), 2..=4) if !can_be_answered => 0,
            (Self::OfApi(_), 2) => 1,
            (Self::OfApi(_), 3) => 10,
            (Self::OfApi(_), _) => 60,
        };
        Duration::from_secs(minutes * 60)
    }
}

fn names_topic(version: i16, body: &Bytes) -> bool {
    match message::decode_request(ApiKey::DescribeConfigs as i16, version, body.clone()) {
        Ok(RequestKind::DescribeConfigs(request)) => {
            request.resources.iter().any(|resource| resource.resource_type == TOPIC)
        }
        _ => true,
    }
}
