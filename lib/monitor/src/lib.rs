//! Monitoring of a Kafka cluster for `kr tui`, `kr pulse` and `kr watch`: polling, snapshots, events and recordings.
//!
//! ```text
//!  cluster ──► poller ──ClusterUpdate──┬──► state ──► facts ──► causes
//!                                      └──► recording
//! ```
//!
//! The [`poller`] turns responses into observations ([`snapshot`]). It finds [`event`]s in the [`metadata_log`], or by
//! comparing polls. [`state`] combines both, [`kr_health`] judges the result, and [`explain`] adds the
//! events that support it. [`lab`] and [`probe`]
//! measure the effect of faults on a development cluster.
//!
//! Only [`poller`], [`probe`] and [`recording`] perform I/O. Nothing here draws or uses a terminal.

pub mod clock;
pub mod cluster_update;
pub mod event;
pub mod explain;
pub mod format;
pub mod lab;
pub mod metadata_log;
pub mod poller;
pub mod probe;
pub mod recording;
pub mod replicated_log;
pub mod requests;
pub mod snapshot;
pub mod state;
mod stored_as;
