//! Addresses in responses to clients.
//!
//! Clients that connected to 127.0.0.1 or ::1 receive that address again. All others receive the configured advertised
//! address, or the address that they connected to, because `localhost` would not work from a container.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use kr_metadata::image::{Broker, Image};
use kr_wire::ids::{NodeId, PartitionId};
use kr_wire::leader_hint::{CurrentLeader, NodeEndpoint};
use kr_wire::message::StrBytes;
use kr_wire::topic_ref::TopicRef;

use super::request::Context;
use crate::event::{BROKER_LISTENER, EXTERNAL_LISTENER};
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

/// Returns true if the client connected to a loopback address on which all nodes listen.
fn is_localhost(local: IpAddr) -> bool {
    let local = local.to_canonical();
    local == Ipv4Addr::LOCALHOST || local == Ipv6Addr::LOCALHOST
}

/// Returns a broker with the address for a client that connected to `local`. Returns `None` if it has no listener for
/// clients.
pub(crate) fn broker(broker: &Broker, local: IpAddr) -> Option<Advertised> {
    let own = broker.endpoint(BROKER_LISTENER)?;
    let endpoint = if is_localhost(local) { own } else { broker.endpoint(EXTERNAL_LISTENER).unwrap_or(own) };
    Some(Advertised {
        id: broker.id,
        host: host(&endpoint.host, local),
        port: i32::from(endpoint.port),
        rack: broker.rack.clone().map(StrBytes::from_string),
        fenced: broker.fenced,
    })
}

/// Returns a broker that serves clients. Returns `None` if it is fenced or unknown, or has no listener for clients.
pub(crate) fn alive_broker(image: &Image, id: NodeId, ctx: &Context) -> Option<Advertised> {
    image.broker(id).filter(|b| !b.fenced).and_then(|b| broker(b, ctx.local.ip()))
}

/// Returns the leader of a partition and its address, as a hint for clients that sent a request to the wrong broker
/// (KIP-951).
pub(crate) fn leader_hint(
    image: &Image,
    topic: &TopicRef,
    partition: PartitionId,
    local: IpAddr,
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
    let alive =
        |id: &NodeId| image.broker(*id).is_some_and(|b| !b.fenced && b.endpoint(BROKER_LISTENER).is_some());
    view.controller.filter(alive).or_else(|| image.brokers().map(|b| b.id).find(alive))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use kr_wire::ids::{BrokerEpoch, Uuid};
    use kr_wire::metadata_records::Endpoint;

    use super::*;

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
            is_migrating_zk_broker: false,
        };
        let given = |found: &Broker, dialled: &str| {
            let address = broker(found, dialled.parse().expect("an address")).expect("it serves clients");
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
