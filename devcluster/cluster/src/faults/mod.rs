//! Faults of nodes, links, disks and groups, as values. Faults of single requests are rules, which the nodes apply.
//!
//! [`crate::cluster`] turns a [`fault::Fault`] into its effects on the nodes that its [`targets`] select now. The
//! dispatcher applies them, and keeps them in the [`ledger`] until they end.

pub(crate) mod fault;
pub(crate) mod ledger;
pub(crate) mod links;
pub(crate) mod targets;
