//! API handlers, one file per API. This file passes each handler the parts of the node that it uses.
//!
//! Handlers check requests and convert them. They return an [`Answer`], or an [`Action`] if another part of the node has
//! to continue. The rules for records, replicas, groups and metadata are in other modules.
//! The header of each file lists the versions, behaviour and KIPs, and what is missing.

use bytes::Bytes;
use kr_wire::api::ApiKey;
use kr_wire::message::RequestKind;

use super::action::Action;
use crate::broker::Broker;
use crate::event::{ConnId, Listener};
use crate::network::request::{Answer, Context};
use crate::node::Node;
use crate::view::ClusterView;

pub(crate) mod alter_configs;
pub(crate) mod alter_replica_log_dirs;
pub(crate) mod api_versions;
pub(crate) mod delegation_tokens;
pub(crate) mod delete_records;
pub(crate) mod describe_acls;
pub(crate) mod describe_client_quotas;
pub(crate) mod describe_cluster;
pub(crate) mod describe_configs;
pub(crate) mod describe_log_dirs;
pub(crate) mod describe_producers;
pub(crate) mod describe_quorum;
pub(crate) mod describe_topic_partitions;
pub(crate) mod describe_user_scram_credentials;
pub(crate) mod envelope;
pub(crate) mod fetch;
pub(crate) mod find_coordinator;
pub(crate) mod groups;
pub(crate) mod init_producer_id;
pub(crate) mod list_config_resources;
pub(crate) mod list_offsets;
pub(crate) mod metadata;
pub(crate) mod metadata_log;
pub(crate) mod offset_for_leader_epoch;
pub(crate) mod produce;
pub(crate) mod raft_voters;
pub(crate) mod sasl;
pub(crate) mod share_acknowledge;
pub(crate) mod share_fetch;
pub(crate) mod share_groups;
pub(crate) mod share_state;
pub(crate) mod streams_groups;
pub(crate) mod transactions;
pub(crate) mod txn_offset_commit;
pub(crate) mod write_txn_markers;

/// Returns the response to a request if it does not depend on the state of the cluster.
pub(crate) fn constant(request: &RequestKind) -> Option<Answer> {
    let response = sasl::answer(request)
        .or_else(|| delegation_tokens::answer(request))
        .or_else(|| raft_voters::answer(request));
    response.map(Answer::now)
}

/// Handles Produce and Fetch, whose frames are not decoded as messages. Returns `None` for other APIs.
pub(crate) fn hot(node: &mut Node, ctx: &Context, body: &Bytes) -> Option<Action> {
    const PRODUCE: i16 = ApiKey::Produce as i16;
    const FETCH: i16 = ApiKey::Fetch as i16;
    match (ctx.api_key, ctx.listener, node.broker_parts()) {
        (PRODUCE, Listener::Broker, Some((view, broker))) => {
            Some(produce::handle(&view, &mut broker.replicas, ctx, body))
        }
        (FETCH, Listener::Broker, Some((view, broker))) => {
            Some(fetch::handle(&view, &mut broker.replicas, &mut broker.fetch_sessions, ctx, body).into())
        }
        (FETCH, Listener::Controller, _) => Some(metadata_log::handle(ctx, body)),
        _ => None,
    }
}

/// Handles the APIs of the broker listener.
pub(crate) fn broker(node: &mut Node, ctx: &Context, request: RequestKind) -> Action {
    let Node { config, quorum, conns, log_dirs, disk, broker, .. } = node;
    match (request, broker) {
        (RequestKind::ApiVersions(r), _) => api_versions::handle(config, quorum, conns, ctx, &r).into(),
        (RequestKind::DescribeLogDirs(r), Some(broker)) => {
            describe_log_dirs::handle(log_dirs, &broker.replicas, &**disk, ctx, &r).into()
        }
        (RequestKind::AlterReplicaLogDirs(r), Some(broker)) => {
            alter_replica_log_dirs::handle(quorum.image(), &broker.replicas, log_dirs, &r)
        }
        (request, _) => match (conns.conn_of(ctx.token), node.broker_parts()) {
            (conn, Some((view, broker))) => with_broker_parts(&view, broker, conn, ctx, request),
            (_, None) => Answer::HangUp("not a broker".to_owned()).into(),
        },
    }
}

/// Handles the APIs that need only the view of the cluster and parts of the broker.
fn with_broker_parts(
    view: &ClusterView<'_>,
    broker: &mut Broker,
    conn: Option<ConnId>,
    ctx: &Context,
    request: RequestKind,
) -> Action {
    let Broker { replicas, auto_create, groups, shares, share_state_waits, .. } = broker;
    let image = view.image;
    match request {
        RequestKind::Metadata(r) => metadata::handle(view, auto_create, ctx, &r).into(),
        RequestKind::Produce(r) => produce::handle_own(view, replicas, ctx, r).into(),
        RequestKind::ListOffsets(r) => list_offsets::handle(image, replicas, ctx, &r).into(),
        RequestKind::OffsetForLeaderEpoch(r) => offset_for_leader_epoch::handle(image, replicas, &r).into(),
        RequestKind::DeleteRecords(r) => delete_records::handle(view, replicas, ctx, &r).into(),
        RequestKind::InitProducerId(r) => init_producer_id::handle(&r),
        RequestKind::FindCoordinator(r) => find_coordinator::handle(view, auto_create, ctx, &r).into(),
        RequestKind::DescribeConfigs(r) => describe_configs::handle(view, ctx, &r).into(),
        RequestKind::DescribeCluster(r) => describe_cluster::handle(view, ctx, &r).into(),
        RequestKind::DescribeTopicPartitions(r) => describe_topic_partitions::handle(view, &r).into(),
        RequestKind::DescribeAcls(r) => describe_acls::handle(image, &r).into(),
        RequestKind::DescribeClientQuotas(r) => describe_client_quotas::handle(image, &r).into(),
        RequestKind::DescribeUserScramCredentials(r) => {
            describe_user_scram_credentials::handle(image, &r).into()
        }
        RequestKind::DescribeProducers(r) => describe_producers::handle(image, replicas, &r).into(),
        RequestKind::ShareFetch(r) => share_fetch::handle(view, &mut shares.sessions, conn, ctx, &r),
        RequestKind::ShareAcknowledge(r) => share_acknowledge::handle(view, &mut shares.sessions, ctx, &r),
        RequestKind::ListConfigResources(r) => list_config_resources::handle(image, ctx, &r).into(),
        RequestKind::WriteTxnMarkers(r) => write_txn_markers::handle(view, replicas, groups, ctx, &r).into(),
        RequestKind::TxnOffsetCommit(r) => txn_offset_commit::handle(view, replicas, ctx, r),
        request @ (RequestKind::AddPartitionsToTxn(_)
        | RequestKind::AddOffsetsToTxn(_)
        | RequestKind::EndTxn(_)
        | RequestKind::DescribeTransactions(_)
        | RequestKind::ListTransactions(_)) => transactions::handle(view, ctx, request),
        request @ (RequestKind::InitializeShareGroupState(_)
        | RequestKind::ReadShareGroupState(_)
        | RequestKind::WriteShareGroupState(_)
        | RequestKind::DeleteShareGroupState(_)
        | RequestKind::ReadShareGroupStateSummary(_)) => share_state::handle(share_state_waits, ctx, request),
        request @ (RequestKind::ShareGroupHeartbeat(_)
        | RequestKind::ShareGroupDescribe(_)
        | RequestKind::DescribeShareGroupOffsets(_)
        | RequestKind::AlterShareGroupOffsets(_)
        | RequestKind::DeleteShareGroupOffsets(_)) => share_groups::handle(image, ctx, request),
        request @ (RequestKind::StreamsGroupHeartbeat(_) | RequestKind::StreamsGroupDescribe(_)) => {
            streams_groups::handle(image, ctx, request)
        }
        request @ (RequestKind::OffsetCommit(_)
        | RequestKind::OffsetFetch(_)
        | RequestKind::JoinGroup(_)
        | RequestKind::Heartbeat(_)
        | RequestKind::LeaveGroup(_)
        | RequestKind::SyncGroup(_)
        | RequestKind::DescribeGroups(_)
        | RequestKind::ListGroups(_)
        | RequestKind::DeleteGroups(_)
        | RequestKind::ConsumerGroupHeartbeat(_)
        | RequestKind::ConsumerGroupDescribe(_)
        | RequestKind::OffsetDelete(_)) => groups::handle(image, ctx, request),
        _ => Answer::HangUp(format!("API key {} is not a broker's", ctx.api_key)).into(),
    }
}

/// Handles the APIs of the controller listener, and forwarded requests.
pub(crate) fn controller(node: &mut Node, ctx: &Context, request: RequestKind) -> Action {
    if let Some(answer) = node.raft_request(ctx, &request) {
        return answer.into();
    }
    match request {
        RequestKind::ApiVersions(r) => {
            api_versions::handle(&node.config, &node.quorum, &mut node.conns, ctx, &r).into()
        }
        RequestKind::Envelope(r) => envelope::handle(node.is_active_controller(), &mut node.conns, ctx, &r),
        RequestKind::DescribeCluster(r) => describe_cluster::handle(&node.view(), ctx, &r).into(),
        RequestKind::DescribeQuorum(r) => describe_quorum::handle(&node.quorum.raft, ctx, &r).into(),
        RequestKind::DescribeConfigs(r) => describe_configs::handle(&node.view(), ctx, &r).into(),
        request => {
            if let RequestKind::BrokerHeartbeat(heartbeat) = &request {
                node.heartbeat_received(ctx, heartbeat.broker_id.0.into());
            }
            node.controller_request(ctx, request).into()
        }
    }
}
