//! Limits for the connections of a node.

use std::collections::BTreeMap;
use std::time::Duration;

/// Limits for the connections of one node. `docs/dev/differences.md` lists those that Kafka lacks.
#[derive(Clone, Debug)]
pub struct Limits {
    /// Maximum size of a request (`socket.request.max.bytes`). Buffers grow only as data arrives.
    pub frame_max_bytes: usize,
    /// Maximum number of inbound connections (`max.connections`). At the limit, a new connection replaces the oldest
    /// one that has not logged in or has never sent a complete request.
    pub connections: usize,
    /// Maximum number of inbound connections per remote address, except loopback (`max.connections.per.ip`).
    pub connections_per_ip: usize,
    /// Time without traffic after which a client connection is closed (`connections.max.idle.ms`). Connections to the
    /// controller listener stay open.
    pub idle: Duration,
    /// Time that a frame may take before it must have arrived at [`Limits::FRAME_MIN_BYTES_PER_SECOND`] on average.
    pub frame_grace: Duration,
    /// Maximum number of unanswered requests per connection. At the limit, the node stops reading from the connection.
    pub unanswered: usize,
    /// Maximum size of the responses that a client has not received yet. At the limit, the node stops reading from the
    /// connection.
    pub unsent_max_bytes: usize,
    /// Maximum size of all unanswered requests of the node. At the limit, it reads only from connections without
    /// unanswered requests.
    pub held_max_bytes: usize,
    /// Maximum time for the TLS handshake and the SASL login.
    pub login: Duration,
    /// Maximum size of the frames and TLS handshakes of all connections that have not logged in. At the limit, such a
    /// connection is closed if it sends a large one.
    pub login_max_bytes: usize,
    /// Maximum time to connect (`socket.connection.setup.timeout.ms`).
    pub dial: Duration,
}

impl Limits {
    /// Minimum rate of an incoming frame. Slower senders are treated as attempts to exhaust memory.
    pub const FRAME_MIN_BYTES_PER_SECOND: u64 = 1024;

    /// Returns the limits for these Kafka properties. Invalid values are ignored here, because the node itself rejects
    /// them at startup.
    pub fn from_properties(properties: &BTreeMap<String, String>) -> Self {
        let number = |name: &str| properties.get(name).and_then(|value| value.trim().parse::<i64>().ok());
        let size = |name: &str, default: usize| {
            number(name).and_then(|value| usize::try_from(value).ok()).unwrap_or(default)
        };
        let default = Self::default();
        let idle = number("connections.max.idle.ms").map_or(Some(default.idle), |ms| {
            // In Kafka, a negative value disables the limit.
            u64::try_from(ms).ok().map(Duration::from_millis)
        });
        Self {
            frame_max_bytes: size("socket.request.max.bytes", default.frame_max_bytes),
            connections: size("max.connections", default.connections),
            connections_per_ip: size("max.connections.per.ip", default.connections_per_ip),
            idle: idle.unwrap_or(Duration::MAX),
            ..default
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            frame_max_bytes: 100 << 20,
            connections: 1024,
            connections_per_ip: usize::MAX,
            idle: Duration::from_secs(600),
            frame_grace: Duration::from_secs(10),
            unanswered: 64,
            unsent_max_bytes: 1 << 20,
            held_max_bytes: 256 << 20,
            login: Duration::from_secs(30),
            login_max_bytes: 8 << 20,
            dial: Duration::from_secs(10),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn properties_set_limits_and_invalid_values_keep_defaults() {
        let properties = [
            ("max.connections", "7"),
            ("socket.request.max.bytes", "many"),
            ("connections.max.idle.ms", "-1"),
        ];
        let properties =
            properties.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let limits = Limits::from_properties(&properties);
        assert_eq!(limits.connections, 7);
        assert_eq!(limits.frame_max_bytes, 100 << 20);
        assert_eq!(limits.idle, Duration::MAX);
        assert_eq!(limits.connections_per_ip, usize::MAX);
    }
}
