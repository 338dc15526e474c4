//! Tests of responses to clients, through the public interface of a node: all supported versions, and values that tools
//! depend on.

mod access;
mod compaction;
mod consumer_groups;
mod dead_letters;
mod delegation_tokens;
mod fault_errors;
mod fault_rules;
mod housekeeping;
mod log_dirs;
mod login;
mod long_tasks;
mod no_rights;
mod observation;
mod offsets;
mod producers;
mod queries;
mod quotas;
pub mod recreated_topics;
mod refusals;
mod sessions;
mod share_fetch;
mod share_groups;
mod share_state;
mod solo;
mod streams_groups;
mod transactions;
mod versions;
mod waiting_fetches;
