//! DescribeCluster: brokers on a broker listener, controllers on a controller listener.
//!
//! versions: 0-2
//! behaviours: endpoint types; fenced brokers on request (v2); nodes have the address that the client connected to,
//! unless the cluster advertises another
//! kips: 430, 700, 919, 1073
//! left out: nothing

use std::collections::BTreeSet;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::describe_cluster_response::DescribeClusterBroker;
use kr_wire::messages::{BrokerId, DescribeClusterRequest, DescribeClusterResponse};

use crate::event::Listener;
use crate::network::advertised::{self, Advertised};
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Values of Kafka's `EndpointType`.
const BROKERS: i8 = 1;
const CONTROLLERS: i8 = 2;

/// Handles DescribeCluster.
pub(crate) fn handle(view: &ClusterView<'_>, ctx: &Context, request: &DescribeClusterRequest) -> Answer {
    let (endpoint_type, nodes, controller) = match ctx.listener {
        Listener::Broker => (
            BROKERS,
            described_brokers(view, ctx, request.include_fenced_brokers),
            advertised::controller_for_clients(view),
        ),
        Listener::Controller => (CONTROLLERS, described_controllers(view, ctx), view.controller),
    };
    if let Some((code, message)) = mismatch(request.endpoint_type, endpoint_type) {
        // Version 0 has neither endpoint types nor their errors.
        let code = if ctx.version == 0 { ErrorCode::INVALID_REQUEST } else { code };
        let response = DescribeClusterResponse::default()
            .with_error_code(code.0)
            .with_error_message(Some(StrBytes::from_string(message)));
        return Answer::now(ResponseKind::DescribeCluster(response));
    }

    let brokers = nodes.into_iter().map(|n| {
        DescribeClusterBroker::default()
            .with_broker_id(BrokerId(n.id.0))
            .with_host(n.host)
            .with_port(n.port)
            .with_rack(n.rack)
            .with_is_fenced(n.fenced)
    });
    let mut response = DescribeClusterResponse::default()
        .with_endpoint_type(endpoint_type)
        .with_cluster_id(StrBytes::from_string(view.config.cluster_id.clone()))
        .with_controller_id(BrokerId(NodeId::to_wire(controller)))
        .with_brokers(brokers.collect());
    if request.include_cluster_authorized_operations {
        response.cluster_authorized_operations = view.access(ctx).cluster_operations();
    }
    Answer::now(ResponseKind::DescribeCluster(response))
}

/// Returns an error if the listener does not have endpoints of the requested type.
fn mismatch(asked: i8, expected: i8) -> Option<(ErrorCode, String)> {
    match asked {
        _ if asked == expected => None,
        BROKERS | CONTROLLERS => Some((
            ErrorCode::MISMATCHED_ENDPOINT_TYPE,
            format!(
                "the request asks for endpoints of type {asked}, this listener has those of type {expected}"
            ),
        )),
        _ => Some((ErrorCode::UNSUPPORTED_ENDPOINT_TYPE, format!("endpoint type {asked} is unknown"))),
    }
}

fn described_brokers(view: &ClusterView<'_>, ctx: &Context, fenced_too: bool) -> Vec<Advertised> {
    let brokers = view.image.brokers().filter(|b| fenced_too || !b.fenced);
    brokers.filter_map(|b| advertised::broker(b, &ctx.local)).collect()
}

/// Returns the voters, and with a dynamic quorum also the registered controllers that are observers. Their addresses
/// come from their registrations, or from the quorum if they are not registered yet.
fn described_controllers(view: &ClusterView<'_>, ctx: &Context) -> Vec<Advertised> {
    let image = view.image;
    let voters = view.raft.voters();
    let mut ids: BTreeSet<NodeId> = voters.ids().collect();
    if voters.kraft_version() > 0 {
        ids.extend(image.controllers().map(|controller| controller.id));
    }

    let listener = &view.settings.listeners.controller.name;
    let controllers = ids.into_iter().filter_map(|id| {
        let endpoint = image.controller(id).and_then(|c| c.endpoints.iter().find(|e| e.name == *listener));
        let of_quorum = || view.raft.endpoints(id).first().map(|e| (&e.host, e.port));
        let (host, port) = endpoint.map(|e| (&e.host, e.port)).or_else(of_quorum)?;
        Some(Advertised {
            id,
            host: advertised::host(host, ctx.local.ip),
            port: i32::from(port),
            rack: None,
            fenced: false,
        })
    });
    controllers.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_listener_answers_for_its_own_kind_of_endpoints() {
        assert_eq!(mismatch(BROKERS, BROKERS), None);
        assert_eq!(mismatch(CONTROLLERS, CONTROLLERS), None);
        let code = |asked, expected| mismatch(asked, expected).map(|(code, _)| code);
        assert_eq!(code(CONTROLLERS, BROKERS), Some(ErrorCode::MISMATCHED_ENDPOINT_TYPE));
        assert_eq!(code(BROKERS, CONTROLLERS), Some(ErrorCode::MISMATCHED_ENDPOINT_TYPE));
        assert_eq!(code(0, BROKERS), Some(ErrorCode::UNSUPPORTED_ENDPOINT_TYPE));
        assert_eq!(code(3, CONTROLLERS), Some(ErrorCode::UNSUPPORTED_ENDPOINT_TYPE));
    }
}
