//! Arguments that select topics, groups, brokers and partitions, for all commands that take them.

pub mod brokers;
pub mod counted_topics;
pub mod exclusions;
pub mod health;
pub mod names;
pub mod patterns;
pub mod topics;
