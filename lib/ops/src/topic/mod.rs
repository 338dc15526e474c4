//! Topics: their selection, sizes, health and readers, and the data for deleting them.

pub mod activity;
pub mod connectors;
pub mod deletion;
pub mod health;
pub mod internal;
pub mod lookup;
pub mod measure;
pub mod partition_set;
pub mod pattern;
pub mod readers;
pub mod retention;
pub mod temporary;
pub mod usage;
pub mod users;
pub mod writes;
