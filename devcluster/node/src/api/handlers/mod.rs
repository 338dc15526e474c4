//! API handlers, one file per API or family of small APIs. The rows of [`super::table`] name them.
//!
//! Handlers check requests and convert them. The rules for records, replicas, groups and metadata are in the parts that
//! they call. The access rules and filters of a single API are beside its handler.
//!
//! The header of each file lists the versions, behaviour and KIPs, and what is missing.

pub(super) mod alter_configs;
pub(super) mod alter_replica_log_dirs;
pub(super) mod api_versions;
pub(super) mod delegation_tokens;
pub(super) mod delete_records;
pub(super) mod describe_acls;
pub(super) mod describe_client_quotas;
pub(super) mod describe_cluster;
pub(super) mod describe_configs;
pub(super) mod describe_log_dirs;
pub(super) mod describe_producers;
pub(super) mod describe_quorum;
pub(super) mod describe_topic_partitions;
pub(super) mod describe_user_scram_credentials;
pub(super) mod envelope;
pub(super) mod fetch;
pub(super) mod find_coordinator;
pub(super) mod groups;
pub(super) mod init_producer_id;
pub(super) mod list_config_resources;
pub(super) mod list_offsets;
pub(super) mod metadata;
pub(super) mod metadata_log;
pub(super) mod offset_for_leader_epoch;
pub(super) mod produce;
pub(super) mod raft;
pub(super) mod raft_voters;
pub(super) mod sasl;
pub(super) mod share_acknowledge;
pub(super) mod share_fetch;
pub(super) mod share_groups;
pub(super) mod share_state;
pub(super) mod streams_groups;
pub(super) mod topics;
pub(super) mod transactions;
pub(super) mod txn_offset_commit;
pub(super) mod write_txn_markers;
