//! Group coordinator: the groups and committed offsets in one partition of `__consumer_offsets`.
//!
//! [`shard`] is the interface. It owns all groups and has the handlers of requests and timers. No other part uses it.
//!
//! The state and the rules of each protocol are below it: [`classic`], [`consumer`], [`share`] and [`streams`].
//! [`modern`] has what the last three have in common, [`migrate`] converts between the first two, and [`offsets`] has
//! the committed offsets of all groups.

pub(crate) mod any_group;
pub(crate) mod appends;
pub(crate) mod classic;
pub(crate) mod cluster_metadata;
pub(crate) mod config;
pub(crate) mod consumer;
pub(crate) mod effects;
pub(crate) mod migrate;
pub(crate) mod modern;
pub(crate) mod offsets;
mod protocols;
pub(crate) mod request;
pub(crate) mod shard;
pub(crate) mod share;
pub(crate) mod streams;
pub(crate) mod timer;

#[cfg(test)]
mod tests;
