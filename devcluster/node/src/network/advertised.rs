//! Addresses in responses to clients.
//!
//! A client receives the ports of the listener that it connected to, and the host that the properties give that listener.
//! Without such a host, it receives the address that it connected to, because `localhost` would not work from a
//! container. The address for other machines, if there is one, overrides both unless the client used 127.0.0.1 or ::1.
//! A client that has logged in as a node receives the addresses at which the nodes reach each other.

use std::net::IpAddr;

use kr_metadata::image::{Broker, Image};
use kr_wire::ids::{NodeId, PartitionId};
use kr_wire::leader_hint::{CurrentLeader, NodeEndpoint};
use kr_wire::message::StrBytes;
use kr_wire::metadata_records::Endpoint;
use kr_wire::topic_ref::TopicRef;

use crate::config::NodeConfig;
use crate::config::listeners::{ListenerConfig, Listeners};
use crate::event::{BROKER_LISTENER, NODES_LISTENER};
use crate::request::Context;
use crate::request::endpoint::LocalEndpoint;
use crate::view::ClusterView;

/// Node with the address that a client should use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Advertised {
    pub(crate) id: NodeId,
    pub(crate) host: StrBytes,
    pub(crate) port: i32,
    pub(crate) rack: Option<StrBytes>,
    pub(crate) fenced: bool,
}

/// Returns the endpoints with which a broker registers.
pub(crate) fn own_endpoints(config: &NodeConfig, listeners: &Listeners) -> Vec<Endpoint> {
    let endpoint = |name: String, listener: &ListenerConfig, host: &String, port| Endpoint {
        name,
        host: host.clone(),
        port,
        security_protocol: listener.protocol as i16,
    };
    let mut endpoints = Vec::new();
    for (index, listener) in listeners.brokers.iter().enumerate() {
        let host = listener.advertised_host.as_ref().unwrap_or(&config.host);
        endpoints.push(endpoint(listener.name.clone(), listener, host, listener.advertised_port));
        if let Some((host, first_port)) = &config.advertised {
            let is_moved = index == 0 && *first_port != listener.port;
            let port = if is_moved { *first_port } else { listener.advertised_port };
            endpoints.push(endpoint(listeners.remote_name(listener), listener, host, port));
        }
    }
    if listeners.is_custom {
        // Nodes never connect to an advertised host, which may be another machine.
        let listener = &listeners.brokers[listeners.inter_broker];
        endpoints.push(endpoint(NODES_LISTENER.to_owned(), listener, &config.host, listener.port));
    }
    endpoints
}

/// Returns the endpoint at which other nodes reach a broker.
pub(crate) fn node_endpoint(broker: &Broker) -> Option<&Endpoint> {
    broker.endpoint(NODES_LISTENER).or_else(|| broker.endpoint(BROKER_LISTENER))
}

/// Returns the host for a client that connected to `local`.
pub(crate) fn host(advertised: &str, local: IpAddr) -> StrBytes {
    let stays_inside = advertised.eq_ignore_ascii_case("localhost")
        || advertised
            .parse::<IpAddr>()
            .is_ok_and(|ip| ip.to_canonical().is_loopback() || ip.is_unspecified());
    let local = local.to_canonical();
    if stays_inside && !local.is_unspecified() {
        StrBytes::from_string(local.to_string())
    } else {
        StrBytes::from_string(advertised.to_owned())
    }
}

/// Returns a broker with the address for a client that connected to `local`. Returns `None` if it does not have that
/// listener.
pub(crate) fn broker(broker: &Broker, local: &LocalEndpoint) -> Option<Advertised> {
    let for_nodes = if local.is_node { broker.endpoint(NODES_LISTENER) } else { None };
    let own = for_nodes.or_else(|| broker.endpoint(&local.listener))?;
    let endpoint = local.remote_listener.as_ref().and_then(|name| broker.endpoint(name)).unwrap_or(own);

    Some(Advertised {
        id: broker.id,
        host: if local.has_fixed_host {
            endpoint.host.clone().into()
        } else {
            host(&endpoint.host, local.ip)
        },
        port: i32::from(endpoint.port),
        rack: broker.rack.clone().map(StrBytes::from_string),
        fenced: broker.fenced,
    })
}

/// Returns a broker that serves clients. Returns `None` if it is fenced or unknown, or has no listener for clients.
pub(crate) fn alive_broker(image: &Image, id: NodeId, ctx: &Context) -> Option<Advertised> {
    image.broker(id).filter(|b| !b.fenced).and_then(|b| broker(b, &ctx.local))
}

/// Returns the leader of a partition and its address, as a hint for clients that sent a request to the wrong broker
/// (KIP-951).
pub(crate) fn leader_hint(
    image: &Image,
    topic: &TopicRef,
    partition: PartitionId,
    local: &LocalEndpoint,
) -> (CurrentLeader, Option<NodeEndpoint>) {
    let known = match topic {
        TopicRef::Id(id) => image.partition(*id, partition),
        TopicRef::Name(name) => image.partition_by_name(name.as_str(), partition),
    };
    let Some(known) = known else { return (CurrentLeader::default(), None) };
    let hint = CurrentLeader { leader: known.leader, epoch: Some(known.leader_epoch) };
    let leader = known.leader.and_then(|id| broker(image.broker(id)?, local));
    let endpoint =
        leader.map(|Advertised { id, host, port, rack, .. }| NodeEndpoint { node: id, host, port, rack });
    (hint, endpoint)
}

/// Returns the broker that clients should use as the controller.
///
/// Any broker works, because brokers forward requests. The active controller is preferred if it is also a broker.
pub(crate) fn controller_for_clients(view: &ClusterView<'_>) -> Option<NodeId> {
    let image = view.image;
    let alive = |id: &NodeId| image.broker(*id).is_some_and(|b| !b.fenced && node_endpoint(b).is_some());
    view.controller.filter(alive).or_else(|| image.brokers().map(|b| b.id).find(alive))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::net::SocketAddr;

    use kr_wire::ids::{BrokerEpoch, Uuid};

    use super::*;
    use crate::event::{EXTERNAL_LISTENER, Listener};

    fn advertised_host(advertised: &str, dialled: &str) -> String {
        host(advertised, dialled.parse().expect("an address")).to_string()
    }

    #[test]
    fn loopback_is_replaced_by_the_address_that_the_client_used() {
        assert_eq!(advertised_host("localhost", "192.168.1.5"), "192.168.1.5");
        assert_eq!(advertised_host("127.0.0.1", "10.0.0.1"), "10.0.0.1");
        assert_eq!(advertised_host("::1", "127.0.0.1"), "127.0.0.1");
        assert_eq!(advertised_host("0.0.0.0", "127.0.0.1"), "127.0.0.1");
        assert_eq!(advertised_host("localhost", "::ffff:127.0.0.1"), "127.0.0.1");
    }

    #[test]
    fn clients_from_elsewhere_are_given_the_advertised_address() {
        let endpoint = |name: &str, host: &str, port| Endpoint {
            name: name.to_owned(),
            host: host.to_owned(),
            port,
            security_protocol: 0,
        };
        let mut found = Broker {
            id: NodeId(1),
            epoch: BrokerEpoch(1),
            incarnation: Uuid::default(),
            endpoints: vec![
                endpoint(BROKER_LISTENER, "127.0.0.1", 9092),
                endpoint(EXTERNAL_LISTENER, "host.docker.internal", 19092),
            ],
            features: BTreeMap::new(),
            rack: None,
            fenced: false,
            in_controlled_shutdown: false,
            directories: Vec::new(),
            cordoned: None,
            is_migrating_zk_broker: false,
        };
        let given = |found: &Broker, dialled: &str| {
            let listeners = Listeners::read(&BTreeMap::new()).expect("the defaults are valid");
            let dialled = SocketAddr::new(dialled.parse().expect("an address"), 9092);
            let local = LocalEndpoint::new(&listeners, Listener::Broker, dialled);
            let address = broker(found, &local).expect("it serves clients");
            format!("{}:{}", address.host, address.port)
        };
        for (dialled, expected) in [
            ("127.0.0.1", "127.0.0.1:9092"),
            ("::1", "::1:9092"),
            ("172.17.0.1", "host.docker.internal:19092"),
            ("127.0.0.2", "host.docker.internal:19092"),
        ] {
            assert_eq!(given(&found, dialled), expected, "to a client that dialled {dialled}");
        }
        found.endpoints.pop();
        assert_eq!(given(&found, "172.17.0.1"), "172.17.0.1:9092", "nothing is advertised");
    }

    #[test]
    fn other_hosts_are_advertised_unchanged() {
        assert_eq!(advertised_host("kafka.example.org", "127.0.0.1"), "kafka.example.org");
        assert_eq!(advertised_host("10.1.2.3", "127.0.0.1"), "10.1.2.3");
    }
}
