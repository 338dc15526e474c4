//! Facts and rules of Apache Kafka that several parts of the program need, so that they cannot disagree.
//!
//! - Versions: [`release`], [`features`], and the [`profile`] of a connected cluster with its [`rules`].
//! - Settings: [`configs`], [`properties`], [`listener`] and [`secrets`].
//! - Security: [`acl`], [`sasl`], [`scram`], [`jaas`], [`principal_rules`] and [`quota`].
//! - Names and patterns: [`topic_name`] and [`re2`].
//! - Checks of a cluster: [`finding`].
//!
//! The crate is pure: it has no I/O, no clock and no source of randomness.

pub mod acl;
pub mod configs;
pub mod coordinator;
pub mod features;
pub mod finding;
pub mod image;
pub mod image_release;
pub mod jaas;
pub mod java;
pub mod listener;
pub mod principal_rules;
pub mod profile;
pub mod properties;
pub mod quota;
pub mod re2;
pub mod release;
pub mod rules;
pub mod sasl;
pub mod scram;
pub mod secrets;
pub mod throttle_keys;
pub mod topic_name;
mod wire_enum;
