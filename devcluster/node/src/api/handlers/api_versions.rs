//! ApiVersions: supported APIs of the listener, and the features of the cluster (KIP-35, KIP-511, KIP-584).
//!
//! versions: 0-5
//! behaviours: only implemented APIs are advertised, but Produce from version 0, because older versions of librdkafka
//! require it; an unknown version is answered in version 0 with UNSUPPORTED_VERSION; invalid client
//! software names are rejected; a client that expects another node is told to bootstrap again (v5)
//! kips: 35, 511, 584, 1022, 1242
//! left out: the intersection with the controller's versions (all nodes run the same binary)

use kr_kafka::features::KRAFT_VERSION;
use kr_wire::api::{self, ApiKey, ApiRow};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::api_versions_response::{ApiVersion, FinalizedFeatureKey, SupportedFeatureKey};
use kr_wire::messages::{ApiVersionsRequest, ApiVersionsResponse};

use crate::api::table;
use crate::config::NodeConfig;
use crate::env::Env;
use crate::event::Listener;
use crate::quorum::Quorum;
use crate::request::{Answer, Context};

/// First version with the name of the client software and with features.
const FIRST_WITH_FEATURES: i16 = 3;
/// First version in which the minimum level of a feature may be 0.
const FIRST_WITH_LEVEL_ZERO: i16 = 4;

/// Node id that a client sends if it does not expect a specific node.
const ANY_NODE: i32 = -1;

/// Handles ApiVersions. Also records the client's software, and the exchange in the login stage of the connection.
pub(crate) fn handle(env: &mut Env, quorum: &Quorum, ctx: &Context, request: &ApiVersionsRequest) -> Answer {
    if let Err(code) = check(&env.config, ctx, request) {
        let refused = ApiVersionsResponse::default().with_error_code(code.0);
        return Answer::now(ResponseKind::ApiVersions(refused));
    }

    if ctx.version >= FIRST_WITH_FEATURES {
        let software = format!("{} {}", request.client_software_name, request.client_software_version);
        env.conns.introduced(ctx.token, software);
    }
    if let Some(state) = env.conns.conn_of(ctx.token).and_then(|conn| env.conns.get_mut(conn)) {
        state.stage.versions_sent();
    }

    let image = quorum.image();
    let supported = kr_kafka::features::supported()
        .into_iter()
        .filter(|(_, min, _)| *min > 0 || ctx.version >= FIRST_WITH_LEVEL_ZERO)
        .map(|(name, min, max)| {
            let name = StrBytes::from_static_str(name);
            SupportedFeatureKey::default().with_name(name).with_min_version(min).with_max_version(max)
        })
        .collect();

    // The level of `kraft.version` is stored by the quorum, not in the metadata image.
    let kraft_version = Some((KRAFT_VERSION, quorum.raft.kraft_version())).filter(|(_, level)| *level > 0);
    let finalized = image
        .features()
        .iter()
        .map(|(name, level)| (name.as_str(), *level))
        // The cluster may have been created by an earlier release with features that are no longer supported.
        .filter(|(name, _)| kr_kafka::features::is_served(name))
        .chain(kraft_version)
        .map(|(name, level)| {
            FinalizedFeatureKey::default()
                .with_name(StrBytes::from_string(name.to_owned()))
                .with_max_version_level(level)
                .with_min_version_level(level)
        })
        .collect();

    // The epoch is the offset of the last applied metadata record, or -1 if the features are not known yet.
    let epoch = if image.features().is_empty() { -1 } else { quorum.applied().0 - 1 };
    let response = ApiVersionsResponse::default()
        .with_api_keys(api_keys(ctx.listener))
        .with_supported_features(supported)
        .with_finalized_features_epoch(epoch)
        .with_finalized_features(finalized);
    Answer::now(ResponseKind::ApiVersions(response))
}

fn check(config: &NodeConfig, ctx: &Context, request: &ApiVersionsRequest) -> Result<(), ErrorCode> {
    if ctx.version >= FIRST_WITH_FEATURES
        && !(is_software(&request.client_software_name) && is_software(&request.client_software_version))
    {
        return Err(ErrorCode::INVALID_REQUEST);
    }
    // Versions without these fields use the defaults.
    match (&request.cluster_id, request.node_id) {
        (None, ANY_NODE) => Ok(()),
        (None, _) | (Some(_), ANY_NODE) => Err(ErrorCode::INVALID_REQUEST),
        (Some(cluster), id) => {
            let is_meant = cluster.as_str() == config.cluster_id && id == config.node_id.0;
            // As in Kafka, controllers ignore these fields.
            if is_meant || ctx.listener == Listener::Controller {
                Ok(())
            } else {
                Err(ErrorCode::REBOOTSTRAP_REQUIRED)
            }
        }
    }
}

/// Builds the response to an unsupported version. It is encoded in version 0.
/// Returns `None` for all other APIs, which have no such response.
pub(crate) fn unsupported_version(row: &ApiRow) -> Option<ResponseKind> {
    if row.key != ApiKey::ApiVersions as i16 {
        return None;
    }
    let own = ApiVersion::default().with_api_key(row.key).with_min_version(row.min).with_max_version(row.max);
    let response = ApiVersionsResponse::default()
        .with_error_code(ErrorCode::UNSUPPORTED_VERSION.0)
        .with_api_keys(vec![own]);
    Some(ResponseKind::ApiVersions(response))
}

fn api_keys(listener: Listener) -> Vec<ApiVersion> {
    api::rows()
        .iter()
        .filter(|row| table::serves(row.key, listener))
        .map(|row| {
            let min = if row.key == ApiKey::Produce as i16 { 0 } else { row.min };
            ApiVersion::default().with_api_key(row.key).with_min_version(min).with_max_version(row.max)
        })
        .collect()
}

/// Returns true if the text consists of letters and digits, with dots and dashes between them (KIP-511).
fn is_software(text: &StrBytes) -> bool {
    let bytes = text.as_bytes();
    let inner = |b: &u8| b.is_ascii_alphanumeric() || *b == b'-' || *b == b'.';
    match (bytes.first(), bytes.last()) {
        (Some(first), Some(last)) => {
            first.is_ascii_alphanumeric() && last.is_ascii_alphanumeric() && bytes.iter().all(inner)
        }
        _ => false,
    }
}

/// Returns the name of the client library, which can be empty. Returns `None` for requests of other APIs.
pub(crate) fn software_name(request: &RequestKind) -> Option<&str> {
    let RequestKind::ApiVersions(request) = request else { return None };
    Some(request.client_software_name.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn software_names_follow_kip_511() {
        for good in ["kr", "apache-kafka-java", "4.1.2", "a"] {
            assert!(is_software(&StrBytes::from_static_str(good)), "{good}");
        }
        for bad in ["", "-kr", "kr.", "k r", "kr\n", "ü"] {
            assert!(!is_software(&StrBytes::from_static_str(bad)), "{bad}");
        }
    }

    #[test]
    fn produce_is_advertised_from_version_0_on_brokers_only() {
        let keys = api_keys(Listener::Broker);
        let produce = keys.iter().find(|k| k.api_key == 0).expect("served");
        assert_eq!((produce.min_version, produce.max_version), (0, 13));
        assert!(api_keys(Listener::Controller).iter().all(|k| k.api_key != 0));
    }
}
