//! Copies into a node's file the dynamic settings that KRaft needs there.
//!
//! The dynamic configs stay as they are. They equal the file afterwards, so KRaft has nothing to change.

use kr_kafka::properties::keys;

use super::draft::Draft;
use super::effective::{
    DynamicConfig, EffectiveConfig, NodeMode, is_inactive_client_auth, is_listener_setting,
};

const AT_START: &str = "dynamic config in ZooKeeper; in KRaft mode, listeners start from the file alone";
const REJECTED: &str = "dynamic config in ZooKeeper; KRaft rejects it unless the file has it too";

/// Copies the settings of listeners, and those that KRaft would reject.
pub(super) fn copy(draft: &mut Draft, dynamic: &DynamicConfig) {
    let now = EffectiveConfig::of(&draft.properties, dynamic, NodeMode::ZooKeeper).running;
    let rejected = EffectiveConfig::of(&draft.properties, dynamic, NodeMode::Kraft).rejected;
    let encrypted: Vec<&str> =
        dynamic.entries().map(|(key, _)| key).filter(|key| dynamic.is_encrypted(key)).collect();
    // A new keystore with the old password would be worse than the old keystore.
    let store = |key: &str| {
        ["ssl.key", "ssl.trust"]
            .iter()
            .find_map(|store| key.find(store).map(|at| key[..at + store.len()].to_owned()))
    };
    let lacks_password =
        |key: &str| store(key).is_some() && encrypted.iter().any(|other| store(other) == store(key));
    for (key, value) in dynamic.entries().filter(|(key, value)| now.written(key) == Some(value.trim())) {
        if is_inactive_client_auth(&draft.properties, key) {
            continue;
        }
        if encrypted.contains(&key) || lacks_password(key) {
            draft.require(
                Some(key),
                format!("{key} from the dynamic config, or specify --password-encoder-secret"),
            );
        } else if is_listener_setting(key) || keys::is_provider_setting(key) {
            draft.set(key, value.trim(), AT_START);
        } else if rejected.iter().any(|violation| violation.key == key) {
            draft.set(key, value.trim(), REJECTED);
        }
    }
}
