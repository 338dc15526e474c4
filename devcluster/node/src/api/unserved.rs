//! Features of Kafka that this cluster does not support. Their requests are rejected with an error that clients report
//! immediately, and the log mentions the feature.
//!
//! Most clients detect missing APIs with ApiVersions. Some send the request anyway. They receive an error instead of a
//! closed connection, because they would treat that as an outage and retry.

/// Unsupported feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Unserved {
    /// Name of the feature.
    pub(crate) what: &'static str,
    /// Alternative for the user.
    pub(crate) advice: &'static str,
}

/// Apache Kafka stores them only with a plugin.
const TOPOLOGY_DESCRIPTIONS: Unserved =
    Unserved { what: "descriptions of streams topologies", advice: "applications run without them" };
const TELEMETRY: Unserved = Unserved { what: "client telemetry", advice: "set enable.metrics.push=false" };

/// Returns the unsupported feature that an API belongs to, if any.
pub(crate) fn part_of(api_key: i16) -> Option<Unserved> {
    Some(match api_key {
        71 | 72 => TELEMETRY,
        93 => TOPOLOGY_DESCRIPTIONS,
        _ => return None,
    })
}

impl Unserved {
    /// Returns the error message.
    pub(crate) fn message(self) -> String {
        let Self { what, advice } = self;
        format!("kr dev does not support {what}: {advice}")
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::api;

    use super::*;
    use crate::event::Listener;

    #[test]
    fn every_broker_api_is_served_or_belongs_to_a_part_that_is_missing() {
        for row in api::rows().iter().filter(|row| row.broker) {
            let is_served = crate::api::table::serves(row.key, Listener::Broker);
            assert_ne!(is_served, part_of(row.key).is_some(), "{}", row.name);
        }
    }
}
