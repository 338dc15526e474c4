//! Tests of finalizing feature levels.

use kr_kafka::features::{
    ELR_VERSION, GROUP_VERSION, KRAFT_VERSION, METADATA_VERSION, SHARE_VERSION, TRANSACTION_VERSION,
};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::messages::UpdateFeaturesRequest;
use kr_wire::messages::update_features_request::FeatureUpdateKey;

use super::{TestCluster, s};
use crate::controller::QuorumKind;
use crate::image::ResourceType;

const UPGRADE: i8 = 1;
const SAFE_DOWNGRADE: i8 = 2;
const UNSAFE_DOWNGRADE: i8 = 3;

fn update(cluster: &mut TestCluster, updates: &[(&str, i16, i8)]) -> ErrorCode {
    ErrorCode(update_with_message(cluster, updates).0)
}

/// Returns the error code and message of an update.
fn update_with_message(cluster: &mut TestCluster, updates: &[(&str, i16, i8)]) -> (i16, String) {
    let key = |(name, level, kind): &(&str, i16, i8)| {
        FeatureUpdateKey::default()
            .with_feature(s(name))
            .with_max_version_level(*level)
            .with_upgrade_type(*kind)
    };
    let request = UpdateFeaturesRequest::default().with_feature_updates(updates.iter().map(key).collect());
    let answer = cluster.request(2, |c, call| c.update_features(&request, call));
    assert!(answer.results.is_empty());
    (answer.error_code, answer.error_message.map(|message| message.to_string()).unwrap_or_default())
}

#[test]
fn feature_level_changes_need_the_matching_upgrade_type() {
    let mut cluster = TestCluster::with_features(21, &[]);
    assert_eq!(
        update(&mut cluster, &[(METADATA_VERSION, 27, SAFE_DOWNGRADE)]),
        ErrorCode::INVALID_UPDATE_VERSION
    );
    assert_eq!(update(&mut cluster, &[(METADATA_VERSION, 27, UPGRADE)]), ErrorCode::NONE);
    assert_eq!(cluster.image().metadata_version(), Some(27));
    assert_eq!(update(&mut cluster, &[(METADATA_VERSION, 25, UPGRADE)]), ErrorCode::INVALID_UPDATE_VERSION);
    assert_eq!(update(&mut cluster, &[(METADATA_VERSION, 25, SAFE_DOWNGRADE)]), ErrorCode::NONE);
    let lossy = [(METADATA_VERSION, 21, UNSAFE_DOWNGRADE)];
    assert_eq!(update(&mut cluster, &lossy), ErrorCode::INVALID_UPDATE_VERSION);
    assert_eq!(cluster.image().metadata_version(), Some(25));
}

#[test]
fn kraft_version_is_upgraded_by_the_quorum_and_never_downgraded() {
    let upgrade = [(KRAFT_VERSION, 1, UPGRADE)];
    let mut cluster = TestCluster::with_features(20, &[]);
    assert!(update_with_message(&mut cluster, &upgrade).1.contains("depends on metadata.version level 21"));
    assert_eq!(update(&mut cluster, &[(METADATA_VERSION, 21, UPGRADE)]), ErrorCode::NONE);
    let observe = |cluster: &mut TestCluster, kind| cluster.controller.observe_quorum(Vec::new(), kind);
    observe(&mut cluster, QuorumKind::Static { obstacle: Some("voter 3 is down".to_owned()) });
    assert!(update_with_message(&mut cluster, &upgrade).1.ends_with("voter 3 is down."));
    assert!(!cluster.controller.take_quorum_upgrade());

    observe(&mut cluster, QuorumKind::Static { obstacle: None });
    assert_eq!(update(&mut cluster, &upgrade), ErrorCode::NONE);
    assert!(cluster.controller.take_quorum_upgrade());
    assert!(!cluster.image().features().contains_key(KRAFT_VERSION));

    observe(&mut cluster, QuorumKind::Dynamic);
    assert_eq!(update(&mut cluster, &upgrade), ErrorCode::NONE);
    assert!(!cluster.controller.take_quorum_upgrade());
    assert_eq!(
        update(&mut cluster, &[(KRAFT_VERSION, 0, SAFE_DOWNGRADE)]),
        ErrorCode::INVALID_UPDATE_VERSION
    );
}

#[test]
fn one_invalid_update_rejects_all_feature_updates() {
    let mut cluster = TestCluster::with_elr();
    let updates = [(ELR_VERSION, 0, SAFE_DOWNGRADE), ("no.such.version", 1, UPGRADE)];
    assert_eq!(update(&mut cluster, &updates), ErrorCode::INVALID_UPDATE_VERSION);
    assert_eq!(cluster.image().feature_level(ELR_VERSION), 1);
    assert_eq!(update(&mut cluster, &updates[..1]), ErrorCode::NONE);
    assert_eq!(cluster.image().feature_level(ELR_VERSION), 0);
}

#[test]
fn error_messages_are_those_of_kafka() {
    let mut cluster = TestCluster::with_features(33, &[]);
    let prefix = "The update failed for all features since the following feature had an error: ";
    for (name, level, kind, words) in [
        (ELR_VERSION, -1, SAFE_DOWNGRADE, "A feature version cannot be less than 0."),
        (ELR_VERSION, 7, UPGRADE, "Local controller 1 only supports versions 0-1"),
        (ELR_VERSION, 1, 0, "The controller does not support the given upgrade type."),
        (METADATA_VERSION, 34, UPGRADE, "Local controller 1 only supports versions 7-33"),
        (METADATA_VERSION, 0, UNSAFE_DOWNGRADE, "Local controller 1 only supports versions 7-33"),
        (SHARE_VERSION, 3, UPGRADE, "Local controller 1 only supports versions 0-2"),
        ("no.such.version", 1, UPGRADE, "Local controller 1 does not support this feature."),
    ] {
        let (code, message) = update_with_message(&mut cluster, &[(name, level, kind)]);
        assert_eq!(ErrorCode(code), ErrorCode::INVALID_UPDATE_VERSION);
        assert_eq!(message, format!("{prefix}Invalid update version {level} for feature {name}. {words}"));
    }
    let (_, message) = update_with_message(&mut cluster, &[(METADATA_VERSION, 31, SAFE_DOWNGRADE)]);
    assert_eq!(
        message,
        format!(
            "{prefix}Unsupported metadata.version downgrade from 33 to 31. Refusing to perform the requested \
             downgrade because it might delete metadata information."
        )
    );
}

/// Earlier releases finalized features that they did not support.
#[test]
fn cluster_of_an_earlier_release_can_be_upgraded() {
    let mut cluster = TestCluster::with_features(27, &[(GROUP_VERSION, 1), (TRANSACTION_VERSION, 2)]);
    cluster.start_brokers(&[1, 2]);
    assert_eq!(update(&mut cluster, &[(METADATA_VERSION, 33, UPGRADE)]), ErrorCode::NONE);
    assert_eq!(cluster.image().metadata_version(), Some(33));
    assert_eq!(cluster.image().feature_level(SHARE_VERSION), 0);
    assert_eq!(update(&mut cluster, &[(SHARE_VERSION, 1, UPGRADE)]), ErrorCode::NONE);
    assert_eq!(cluster.image().feature_level(SHARE_VERSION), 1);
    assert_eq!(update(&mut cluster, &[(GROUP_VERSION, 0, SAFE_DOWNGRADE)]), ErrorCode::NONE);
    assert_eq!(cluster.image().feature_level(GROUP_VERSION), 0);
}

#[test]
fn feature_level_must_be_supported_by_all_brokers_and_voters() {
    let mut cluster = TestCluster::with_features(21, &[]);
    let mut old = cluster.registration(1, 1);
    for feature in &mut old.features {
        feature.max_supported_version = feature.max_supported_version.min(21);
    }
    cluster.register(&old);
    assert_eq!(update(&mut cluster, &[(METADATA_VERSION, 27, UPGRADE)]), ErrorCode::INVALID_UPDATE_VERSION);
    let mut config = TestCluster::config();
    config.quorum = vec![NodeId(1), NodeId(2)];
    let mut cluster = TestCluster::with_config(config, 21, &[]);
    assert_eq!(update(&mut cluster, &[(METADATA_VERSION, 27, UPGRADE)]), ErrorCode::INVALID_UPDATE_VERSION);
}

#[test]
fn elr_needs_a_metadata_version_that_supports_it() {
    let mut cluster = TestCluster::with_features(21, &[]);
    assert_eq!(update(&mut cluster, &[(ELR_VERSION, 1, UPGRADE)]), ErrorCode::INVALID_UPDATE_VERSION);
    let both = [(METADATA_VERSION, 27, UPGRADE), (ELR_VERSION, 1, UPGRADE)];
    assert_eq!(update(&mut cluster, &both), ErrorCode::NONE);
    let min_isr = cluster.image().configs().get(ResourceType::Broker, "", "min.insync.replicas");
    assert_eq!(min_isr, Some("2"), "the cluster-wide value is stored explicitly");
}

#[test]
fn old_request_versions_return_one_result_per_feature() {
    let mut cluster = TestCluster::with_elr();
    let ask = |cluster: &mut TestCluster, allow_downgrade| {
        let key = FeatureUpdateKey::default().with_feature(s(ELR_VERSION)).with_max_version_level(0);
        let key = key.with_allow_downgrade(allow_downgrade);
        let request = UpdateFeaturesRequest::default().with_feature_updates(vec![key]);
        let answer = cluster.request(0, |c, call| c.update_features(&request, call));
        (ErrorCode(answer.error_code), answer.results.len())
    };
    assert_eq!(ask(&mut cluster, false), (ErrorCode::INVALID_UPDATE_VERSION, 0));
    assert_eq!(ask(&mut cluster, true), (ErrorCode::NONE, 1));
}
