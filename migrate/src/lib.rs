//! Migration from ZooKeeper to KRaft: reads the metadata of a Kafka cluster and predicts the result of migrating it.
//!
//! ```text
//!  ZooKeeper live, its files, a dump ─► Tree ─► model::Model ─► convert: the records that Kafka's driver would write
//!                                        ├───────────────────► checks: obstacles, with evidence
//!                                        └───────────────────► phase: progress and problems of a migration
//!  controllers live, their files ─► MetadataLog ─────────────► verify: compares both sides at one offset
//!  server.properties ─► Properties ─► config: the same files for each phase ─► runbook: steps and rollback
//! ```
//!
//! This crate never changes ZooKeeper, a broker or their files. Formats and behaviour follow Apache Kafka 3.9 and
//! Apache ZooKeeper 3.8.

pub mod bugs;
pub mod checks;
pub mod compose;
pub mod config;
pub mod convert;
pub mod deployment;
pub mod folder;
pub mod inputs;
pub mod model;
mod parallel;
pub mod password;
pub mod phase;
pub mod prepared;
pub mod runbook;
pub mod secrets;
pub mod source;
pub mod state;
pub mod timeline;
pub mod tree;
pub mod verify;
