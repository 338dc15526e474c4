//! Faults of nodes, links, disks and groups. Faults of single requests are rules, which the nodes apply.
//!
//! [`inject`] turns a [`Fault`] into its effects on the nodes that its targets select now ([`resolve`]). The dispatcher
//! applies them, and keeps them in the [`ledger`] until they end.

pub(crate) mod fault;
mod inject;
pub(crate) mod ledger;
mod rebalance;
mod resolve;
