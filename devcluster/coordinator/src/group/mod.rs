//! Group coordinator: the groups and committed offsets in one partition of `__consumer_offsets`.
//!
//! [`shard`] is the interface. Each protocol has a folder: [`classic`], [`consumer`], [`share`] and [`streams`].
//! [`modern`] has what the last three have in common, and [`offsets`] the committed offsets of all groups.

pub(crate) mod any_group;
pub(crate) mod appends;
pub(crate) mod changes;
pub(crate) mod classic;
pub(crate) mod cluster_metadata;
pub(crate) mod config;
pub(crate) mod consumer;
pub(crate) mod effects;
pub(crate) mod forced_rebalance;
pub(crate) mod inspect;
pub(crate) mod load;
pub(crate) mod modern;
pub(crate) mod offsets;
pub(crate) mod request;
pub(crate) mod settle;
pub(crate) mod shard;
pub(crate) mod share;
pub(crate) mod streams;
pub(crate) mod timer;

#[cfg(test)]
mod tests;
