//! Status codes in the response to a StreamsGroupHeartbeat. Kafka: `StreamsGroupHeartbeatResponse.Status`.

/// The member runs an older topology than the group.
pub(crate) const STALE_TOPOLOGY: i8 = 0;
/// Source topics do not exist.
pub(crate) const MISSING_SOURCE_TOPICS: i8 = 1;
/// Topics have the wrong number of partitions.
pub(crate) const INCORRECTLY_PARTITIONED_TOPICS: i8 = 2;
/// Internal topics do not exist yet.
pub const MISSING_INTERNAL_TOPICS: i8 = 3;
/// A member requested the shutdown of the whole application.
pub(crate) const SHUTDOWN_APPLICATION: i8 = 4;
/// The next assignment is delayed.
pub(crate) const ASSIGNMENT_DELAYED: i8 = 5;
/// The member lacks client tags over which standby tasks are spread.
pub(crate) const MISSING_CLIENT_TAGS: i8 = 6;
