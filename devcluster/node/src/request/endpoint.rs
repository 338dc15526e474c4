//! Local end of an inbound connection, which selects its login and the addresses in its responses.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use kr_kafka::listener::SecurityProtocol;

use crate::config::listeners::Listeners;
use crate::event::Listener;

/// Listener and address that a client connected to.
#[derive(Clone, Debug)]
pub(crate) struct LocalEndpoint {
    pub(crate) ip: IpAddr,
    /// Name of the listener.
    pub(crate) listener: String,
    pub(crate) protocol: SecurityProtocol,
    /// Name of the endpoint for other machines, unless the client connected to localhost.
    pub(crate) remote_listener: Option<String>,
    /// True if the properties define the advertised host.
    pub(crate) has_fixed_host: bool,
    /// True if the client has logged in as a node.
    pub(crate) is_node: bool,
}

impl LocalEndpoint {
    pub(crate) fn new(listeners: &Listeners, kind: Listener, address: SocketAddr) -> Self {
        let by_port = || listeners.brokers.iter().find(|listener| listener.port == address.port());
        let listener = match kind {
            Listener::Broker => by_port().unwrap_or(&listeners.brokers[0]),
            Listener::Controller => &listeners.controller,
        };
        Self {
            ip: address.ip(),
            listener: listener.name.clone(),
            protocol: listener.protocol,
            remote_listener: (!is_localhost(address.ip())).then(|| listeners.remote_name(listener)),
            has_fixed_host: listener.advertised_host.is_some(),
            is_node: false,
        }
    }
}

/// Returns true if the client connected to a loopback address on which all nodes listen.
fn is_localhost(local: IpAddr) -> bool {
    let local = local.to_canonical();
    local == Ipv4Addr::LOCALHOST || local == Ipv6Addr::LOCALHOST
}
