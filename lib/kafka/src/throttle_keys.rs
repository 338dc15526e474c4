//! Names of the configs that throttle replication (KIP-73) and moves between log directories (KIP-113).

/// Configs with the rates of a broker in bytes per second.
pub const RATES: [&str; 2] = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];

/// Configs with the throttled replicas of a topic: `PARTITION:BROKER` or `*`.
pub const REPLICAS: [&str; 2] =
    ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

/// Config with the rate in bytes per second at which a broker moves replicas between its directories (KIP-113).
pub const DIRECTORY_RATE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";

/// All configs of throttles.
pub const KEYS: [&str; 5] = [RATES[0], RATES[1], REPLICAS[0], REPLICAS[1], DIRECTORY_RATE];
