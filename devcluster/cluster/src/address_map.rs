//! Address map for the cluster's own clients.
//!
//! `advertised.listeners` can name addresses that work only from elsewhere, such as the published ports of a container. The faults
//! of a proxy must not affect these clients either.

use kr_client::options::tunnel::ADDRESS_MAP;
use kr_kafka::configs::list;
use kr_kafka::listener::Listener;
use kr_node::Listeners;

use crate::spec::listen::server;
use crate::spec::secure_properties::planned_properties;
use crate::state_file::{NodeState, State};

/// Returns the client property that maps the advertised addresses of the first listener to the ports on this machine.
/// Returns `None` if there is no proxy, and the properties advertise no port.
pub fn address_map(state: &State) -> Option<(&'static str, String)> {
    let rules = if state.is_proxied() { proxy_rules(state) } else { property_rules(state) };
    Some((ADDRESS_MAP, rules?.join(",")))
}

fn proxy_rules(state: &State) -> Option<Vec<String>> {
    let rule = |broker: &NodeState| {
        let (host, port) = state.advertised(broker.id)?;
        Some(format!("{}=127.0.0.1:{}", server(&host, port), broker.broker_port))
    };
    state.brokers().map(rule).collect()
}

fn property_rules(state: &State) -> Option<Vec<String>> {
    let properties = planned_properties(state.secure, &state.properties);
    let first = Listeners::read(&properties).ok()?.brokers.into_iter().next()?;
    let mut advertised = list(properties.get("advertised.listeners")?).filter_map(Listener::parse);
    let advertised = advertised.find(|listener| listener.is_named(&first.name))?;
    if advertised.port == 0 {
        return None;
    }
    let host = if advertised.is_one_address() { advertised.host } else { "127.0.0.1" };
    let rule = |broker: &NodeState| {
        let port = advertised.port.wrapping_add(match first.port {
            0 => state.broker_position(broker.id),
            listed => broker.broker_port.wrapping_sub(listed),
        });
        format!("{host}:{port}=127.0.0.1:{}", broker.broker_port)
    };
    Some(state.brokers().map(rule).collect())
}

#[cfg(test)]
mod tests {
    use kr_node::{Profile, Roles};

    use super::*;
    use crate::plan::NodePlan;

    #[test]
    fn advertised_port_of_each_broker_is_mapped_to_its_own() {
        let mut state = State::new("dev".to_owned(), "id".to_owned(), Profile::Fast, false);
        let broker = |id, broker_port| NodeState { broker_port, ..NodePlan::new(id, Roles::Broker).node };
        state.nodes = vec![broker(1, 9092), broker(2, 9093)];
        assert_eq!(address_map(&state), None);
        let properties =
            [("listeners", "PLAINTEXT://:9092"), ("advertised.listeners", "plaintext://box:32768")];
        state.properties = properties.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let (_, rules) = address_map(&state).expect("an address is advertised");
        assert_eq!(rules, "box:32768=127.0.0.1:9092,box:32769=127.0.0.1:9093");
        state.properties.remove("listeners");
        state.nodes[1].broker_port = 7000;
        let (_, rules) = address_map(&state).expect("an address is advertised");
        assert_eq!(rules, "box:32768=127.0.0.1:9092,box:32769=127.0.0.1:7000");
    }
}
