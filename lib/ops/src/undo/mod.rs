//! Undo of a change in the journal.
//!
//! [`entry`] finds the change, [`parts`] compares the cluster with it, [`replaced`] finds the objects that only share
//! a name with the changed ones, and [`intent`] derives the steps that are reviewed and sent.
//! The other files handle one kind of change each.

mod acls;
pub mod connector_secrets;
pub mod connectors;
mod credentials;
pub mod entry;
pub mod intent;
pub mod leftovers;
mod offsets;
pub mod parts;
mod quotas;
pub mod registry;
pub mod registry_checks;
pub mod replaced;
pub mod undo_plan;
pub mod value;
