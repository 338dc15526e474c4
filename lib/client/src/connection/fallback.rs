//! Versions of ApiVersions, and the second attempt for servers that close the connection at the first request.
//!
//! Kafka answers an unknown version with an error. Azure Event Hubs has reset the connection instead (twmb/franz-go#1025).

use std::sync::{Arc, OnceLock};

use kr_wire::api::ApiKey;

use crate::error::Error;
use crate::options::Options;
use crate::versions::NodeVersions;

/// Version with all features (KIP-1022).
const NEWEST: i16 = 4;
/// Version that most clients begin with (KIP-511).
const COMMON: i16 = 3;

/// Returns the versions in the order in which a connection tries them.
pub(super) fn versions_to_try(known: &OnceLock<i16>) -> impl Iterator<Item = i16> + use<> {
    let first = known.get().copied().unwrap_or(NEWEST);
    [NEWEST, COMMON, 0].into_iter().filter(move |version| *version <= first)
}

/// Records that a server has answered the handshake.
pub(super) fn note_answered(known: &OnceLock<i16>) {
    known.get_or_init(|| NEWEST);
}

/// Returns the options for a second attempt, if the connection was closed before any server answered a handshake. No
/// password has been sent by then.
pub(crate) fn cautious_after(error: &Error, options: &Options) -> Option<Options> {
    if !matches!(error, Error::Disconnected { .. }) || options.first_api_versions.get().is_some() {
        return None;
    }
    Some(Options { first_api_versions: Arc::new(COMMON.into()), ..options.clone() })
}

/// Lets all further connections begin like the second attempt.
pub(crate) fn stay_cautious(options: &Options) {
    options.first_api_versions.get_or_init(|| COMMON);
}

/// Returns true if nothing may be sent before the versions are known.
pub(crate) fn is_cautious(options: &Options) -> bool {
    options.first_api_versions.get() == Some(&COMMON)
}

/// Returns true if a server is a release of Apache Kafka that knows the newest version.
pub(crate) fn was_closed_by_chance(versions: &NodeVersions) -> bool {
    let knows_newest =
        versions.range(ApiKey::ApiVersions as i16).is_some_and(|(_, highest)| highest >= NEWEST);
    knows_newest && versions.profile().release.is_some()
}
