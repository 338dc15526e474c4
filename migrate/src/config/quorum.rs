//! Voters of the controller quorum, and a proposal with unused ids and ports.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use kr_kafka::listener::Listener;
use kr_kafka::properties::Properties;

use super::addresses::normalized;
use super::effective::broker_id;
use crate::deployment::Deployment;
use crate::deployment::service::{host_ports, uses_host_network};
use crate::model::Model;

/// Voters of a proposed quorum.
const PROPOSED: usize = 3;
/// First id that is proposed; ids of brokers are seldom as high.
const FIRST_ID: i32 = 3001;
/// First port that is proposed, the one of Kafka's examples.
const FIRST_PORT: u16 = 9093;

/// Entry of `controller.quorum.voters`: `id@host:port`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Voter {
    /// Its `node.id`.
    pub id: i32,
    /// Host name or address.
    pub host: String,
    /// Its port.
    pub port: u16,
}

impl fmt::Display for Voter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}:{}", self.id, self.host, self.port)
    }
}

/// Error for a malformed voter.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not ID@HOST:PORT")]
pub struct ParseVoterError(String);

impl FromStr for Voter {
    type Err = ParseVoterError;

    fn from_str(text: &str) -> Result<Self, ParseVoterError> {
        let read = || {
            let (id, address) = text.trim().split_once('@')?;
            let (host, port) = address.rsplit_once(':')?;
            let id = id.parse().ok().filter(|id| *id >= 0)?;
            let port = port.parse().ok().filter(|port| *port > 0)?;
            (!host.is_empty()).then(|| Self { id, host: host.to_owned(), port })
        };
        read().ok_or_else(|| ParseVoterError(text.to_owned()))
    }
}

/// The value of `controller.quorum.voters`.
pub fn list(voters: &[Voter]) -> String {
    voters.iter().map(Voter::to_string).collect::<Vec<_>>().join(",")
}

/// Controllers that are proposed.
pub(super) struct Proposal {
    pub voters: Vec<Voter>,
    /// True if no host of a broker is known, so that the controllers have generated names.
    pub has_invented_hosts: bool,
}

/// Returns the host of a broker: from its file, or else from its registration in ZooKeeper.
pub(super) fn host_of<'a>(broker: &'a Properties, model: Option<&'a Model>) -> Option<&'a str> {
    if let Some(listener) = broker.address() {
        return Some(listener.host);
    }

    let registration = model?.brokers.get(&broker_id(broker, model)?.to_string())?.as_ref().ok()?;
    let endpoints = || {
        registration
            .endpoints
            .iter()
            .filter_map(|text| Listener::parse(text))
            .filter(Listener::is_one_address)
    };
    let between_brokers = endpoints().find(|endpoint| endpoint.is_named(broker.inter_broker_listener()));
    Some(between_brokers.or_else(|| endpoints().next())?.host)
}

/// Proposes a service for each controller, with a port that is also free on the host. One broker gets one controller.
fn propose_services(brokers: &[&Properties], taken_ids: &BTreeSet<i32>) -> Vec<Voter> {
    let services = || brokers.iter().filter_map(|broker| broker.service());
    let mut taken_ports: BTreeSet<u16> =
        services().flat_map(|service| host_ports(&service.document)).collect();
    taken_ports
        .extend(brokers.iter().flat_map(|broker| broker.bound_listeners()).map(|listener| listener.port));
    // A controller inherits the variables that open ports for monitoring.
    let variables = services().flat_map(|service| &service.variables);
    for (_, value) in variables.filter(|(name, _)| name.contains("JMX") || name.ends_with("_OPTS")) {
        taken_ports.extend(value.split(['=', ':', ' ']).flat_map(str::parse::<u16>));
    }
    let is_on_host = services().any(|service| uses_host_network(&service.fields));

    let ids = (FIRST_ID..).filter(|id| !taken_ids.contains(id));
    let ports = (FIRST_PORT..=u16::MAX).filter(|port| !taken_ports.contains(port));
    let host = |id| if is_on_host { "localhost".to_owned() } else { format!("controller-{id}") };
    let count = if taken_ids.len() == 1 { 1 } else { PROPOSED };
    ids.zip(ports).take(count).map(|(id, port)| Voter { id, host: host(id), port }).collect()
}

/// Proposes up to three controllers on the brokers' machines, with unused ids and ports. Containers have no known machine.
pub(super) fn propose(brokers: &[&Properties], model: Option<&Model>, taken_ids: &BTreeSet<i32>) -> Proposal {
    if Deployment::from_nodes(brokers.iter().copied()) == Deployment::Compose {
        return Proposal { voters: propose_services(brokers, taken_ids), has_invented_hosts: false };
    }

    let listeners = || {
        brokers.iter().flat_map(|broker| [broker.bound_listeners(), broker.advertised_listeners()].concat())
    };

    let mut hosts: Vec<String> = Vec::new();
    let is_in_container = |broker: &Properties| broker.variables().is_some();
    for broker in brokers.iter().filter(|broker| !is_in_container(broker)) {
        if let Some(host) = host_of(broker, model)
            && !hosts.iter().any(|known| known == host)
        {
            hosts.push(host.to_owned());
        }
    }

    let has_invented_hosts = hosts.is_empty();
    // ZooKeeper shows that the only broker has no other machine.
    let count = if model.is_some() && taken_ids.len() == 1 && !has_invented_hosts { 1 } else { PROPOSED };
    let ids: Vec<i32> = (FIRST_ID..).filter(|id| !taken_ids.contains(id)).take(count).collect();
    if has_invented_hosts {
        hosts.extend(ids.iter().map(|id| format!("controller-{id}")));
    }

    // With fewer hosts than voters, several voters share a host and need different ports.
    let mut assigned: BTreeSet<(String, u16)> = BTreeSet::new();
    let mut voters = Vec::new();
    for (id, host) in ids.into_iter().zip(hosts.iter().cycle()) {
        let is_free = |port: &u16| {
            !assigned.contains(&(normalized(host), *port))
                && listeners().all(|listener| listener.port != *port)
        };
        let port = (FIRST_PORT..).find(is_free).expect("fewer listeners than ports");
        assigned.insert((normalized(host), port));
        voters.push(Voter { id, host: host.clone(), port });
    }
    Proposal { voters, has_invented_hosts }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn voter_round_trips_through_text() {
        for text in ["1@a:9093", "3001@[::1]:1"] {
            assert_eq!(text.parse::<Voter>().map(|voter| voter.to_string()), Ok(text.to_owned()));
        }
        for text in ["", "a:1", "x@a:1", "1@a", "1@:1", "-1@a:1", "1@a:0", "1@a:70000"] {
            assert!(text.parse::<Voter>().is_err(), "{text}");
        }
    }

    #[test]
    fn proposal_avoids_used_ids_and_ports() {
        let files = ["listeners=P://localhost:9093", "listeners=P://localhost:9094"];
        let files = files.map(|text| Properties::parse("n", text.as_bytes()));
        let voters = propose(&files.iter().collect::<Vec<_>>(), None, &BTreeSet::from([3001])).voters;
        assert_eq!(list(&voters), "3002@localhost:9095,3003@localhost:9096,3004@localhost:9097");
        let files = ["a", "b", "c", "d"]
            .map(|host| Properties::parse("n", format!("advertised.listeners=P://{host}:9092").as_bytes()));
        let voters = propose(&files.iter().collect::<Vec<_>>(), None, &BTreeSet::new()).voters;
        assert_eq!(list(&voters), "3001@a:9093,3002@b:9093,3003@c:9093");
    }
}
