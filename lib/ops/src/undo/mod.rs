//! Undo of a change in the journal.
//!
//! [`entry`] finds the change, and [`planned`] turns it into an intent, which is reviewed and sent like any other. [`parts`]
//! compares the cluster with the change, and [`replaced`] finds the objects that only share a name with the changed ones.
//! [`log`] collects the undo while a change is sent. The other files handle one kind of change each.

pub mod connector_secrets;
pub mod connectors;
mod credentials;
pub mod entry;
mod intent;
mod leftovers;
pub mod log;
mod offsets;
pub mod parts;
pub mod planned;
pub mod registry;
pub mod registry_checks;
pub mod replaced;
pub mod undo_plan;
