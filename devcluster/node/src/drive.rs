//! Drivers inside the node. Each one passes events to a state machine and performs its outputs.
//!
//! In this crate, `X.rs` contains a state and its rules, which do not know the
//! node. If the methods of `Node` that use them would make the file long, they are in `X/run.rs`.

pub(crate) mod controller;
pub(crate) mod coordinators;
mod group;
pub(crate) mod group_metadata;
mod group_requests;
pub(crate) mod raft;
pub(crate) mod raft_fetch;
pub(crate) mod raft_messages;
pub(crate) mod raft_store;
pub(crate) mod share_group_offsets;
mod share_state;
pub(crate) mod share_state_calls;
pub(crate) mod share_state_messages;
pub(crate) mod share_state_queries;
pub(crate) mod snapshots;
mod txn;
pub(crate) mod txn_markers;
mod txn_requests;
pub(crate) mod txn_writes;
