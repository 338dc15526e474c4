//! Operations on a Kafka cluster, without arguments or tables.
//!
//! Functions return plans, findings and results as values. The commands parse arguments, call this crate and print.
//!
//! - [`error`], [`report`], [`observer`] and [`change`] are the types that all operations use.
//! - [`topic`], [`partition`], [`cluster`], [`config`], [`acl`], [`group`] and [`reassign`] read and change one kind of
//!   resource.
//! - [`review`] determines the risk, warnings and refusals of every change. [`advice`] applies it to the remedies of the diagnosis.
//! - [`manifest`] parses and compares cluster files. [`export`] and [`apply`] connect them to a cluster.
//! - [`undo`], [`facts`], [`diff`] and [`condition`] implement `kr undo`, `kr doctor`, `kr diff` and `kr wait`.
//! - [`existing`] compares a topic or group with the one that `--if-not-exists` would have created.
//! - [`produce`] reviews a stream of records, and [`resend`] sends dead letters back.
//!   [`keys`] finds the records that a written one would replace.

pub mod acl;
pub mod advice;
pub mod apply;
pub mod change;
pub mod cluster;
pub mod cluster_state;
pub mod condition;
pub mod config;
pub mod connectors;
pub mod credentials;
pub mod denied;
pub mod diff;
pub mod edit;
pub mod error;
pub mod existing;
pub mod export;
pub mod export_schemas;
pub mod facts;
pub mod finding;
pub mod group;
pub mod identity;
pub mod keys;
pub mod manifest;
pub mod observer;
pub mod partition;
pub mod passwords;
pub mod produce;
pub mod reassign;
pub mod report;
pub mod resend;
pub mod resource;
pub mod restored_value;
pub mod review;
pub mod schema_deletion;
pub mod schema_diff;
pub mod send;
mod subject;
pub mod subject_settings;
mod target;
pub mod topic;
pub mod topic_creation;
mod topic_query;
pub mod undo;
mod used_defaults;
