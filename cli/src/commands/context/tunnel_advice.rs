//! Advice of `kr context doctor` on address maps and proxies. Does no I/O.

use std::collections::BTreeMap;
use std::net::IpAddr;

use kr_client::options::{Address, Tunnel};
use kr_text::shell::{option, word};

/// First local port that is suggested for port forwards.
const FIRST_PORT: u16 = 19092;

/// Maximum number of brokers for which an address map is suggested. A proxy is easier for more.
const MAX_RULES: usize = 12;

/// Broker in the metadata.
pub(super) struct Advertised<'a> {
    pub(super) address: &'a Address,
    /// True if its name cannot be resolved or its port cannot be reached.
    pub(super) is_unreachable: bool,
}

impl Advertised<'_> {
    /// Returns true if the tunnel already maps the broker to another address.
    fn is_mapped(&self, tunnel: &Tunnel) -> bool {
        tunnel.target(self.address) != *self.address
    }
}

/// Suggests tunnels for brokers that cannot be reached although the cluster answers at `bootstrap`. `context` names the
/// context in which they can be stored.
pub(super) fn suggest(
    brokers: &[Advertised<'_>],
    bootstrap: &Address,
    tunnel: &Tunnel,
    context: Option<&str>,
) -> Vec<String> {
    // If another broker can be reached directly, this one is probably down.
    let works_directly = brokers.iter().any(|broker| !broker.is_unreachable && !broker.is_mapped(tunnel));
    if works_directly || brokers.iter().all(|broker| broker.is_mapped(tunnel)) {
        return Vec::new();
    }

    let mut advice = Vec::new();
    if brokers.len() <= MAX_RULES {
        advice.push(suggest_address_map(brokers, &tunnel.target(bootstrap), tunnel));
    }
    advice.push(
        "to reach all brokers through another host, use --proxy-command 'ssh -W %h:%p HOST' or --proxy socks5://HOST:PORT"
            .to_owned(),
    );
    if let Some(name) = context {
        advice.push(format!("with the same options, `kr context edit {}` stores the tunnel", word(name)));
    }
    advice
}

/// Suggests an address map for all brokers, which keeps the rules of the tunnel. `bootstrap` is the address at which the
/// cluster answers, after mapping.
fn suggest_address_map(brokers: &[Advertised<'_>], bootstrap: &Address, tunnel: &Tunnel) -> String {
    if brokers.len() == 1 {
        let map = address_map(brokers, tunnel, |_| bootstrap.clone());
        return format!("to reach the broker at its bootstrap address, use {map}");
    }

    // Containers usually publish the ports that their brokers advertise. The bootstrap port is then that of one broker.
    let are_ports_published =
        brokers.iter().filter(|broker| broker.address.port == bootstrap.port).count() == 1;
    if are_ports_published {
        let same_port =
            |advertised: &Address| Address { host: bootstrap.host.clone(), port: advertised.port };
        let map = address_map(brokers, tunnel, same_port);
        return format!("if {} forwards the ports of all brokers, use {map}", bootstrap.host);
    }

    let mut free_ports = (FIRST_PORT..u16::MAX).filter(|port| {
        *port != bootstrap.port && brokers.iter().all(|broker| tunnel.target(broker.address).port != *port)
    });
    let local_port =
        |_: &Address| Address { host: "localhost".to_owned(), port: free_ports.next().unwrap_or(FIRST_PORT) };
    let map = address_map(brokers, tunnel, local_port);
    format!("forward a local port to each broker, and use {map}")
}

/// Formats `--address-map` with a rule for each broker. `new_target` chooses the targets of those that are not mapped yet.
fn address_map(
    brokers: &[Advertised<'_>],
    tunnel: &Tunnel,
    mut new_target: impl FnMut(&Address) -> Address,
) -> String {
    let mut rules = Vec::new();
    for broker in brokers {
        let target =
            if broker.is_mapped(tunnel) { tunnel.target(broker.address) } else { new_target(broker.address) };
        rules.push(format!("{}={target}", broker.address));
    }
    option("--address-map", &rules.join(","))
}

/// Returns a finding for each address to which several brokers are mapped.
pub(super) fn shared_targets(brokers: &BTreeMap<i32, Address>, tunnel: &Tunnel) -> Vec<String> {
    let mut by_target: BTreeMap<Address, Vec<String>> = BTreeMap::new();
    for (id, address) in brokers {
        by_target.entry(tunnel.target(address)).or_default().push(id.to_string());
    }
    let shared = by_target.into_iter().filter(|(_, ids)| ids.len() > 1);
    let finding = |(target, ids): (Address, Vec<String>)| {
        format!("brokers {} are all reached at {target}, but each needs its own address", ids.join(", "))
    };
    shared.map(finding).collect()
}

/// Suggests a mapping if a local port leads to a broker whose certificate has these other names.
pub(super) fn for_forwarded_port(address: &Address, names: &[String]) -> Option<String> {
    let is_local =
        address.host == "localhost" || address.host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    if !is_local {
        return None;
    }

    let name = names.iter().find(|name| !name.contains(['*', ':']))?;
    let broker = format!("{name}:{}", address.port);
    let options = [option("-b", &broker), option("--address-map", &format!("{broker}={address}"))];
    Some(format!("for a forwarded port, keep the name of the broker: {}", options.join(" ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tunnel(map: &str) -> Tunnel {
        let mut options = kr_client::Options::default();
        options.set_property("address.map", map).unwrap();
        options.tunnel
    }

    /// Returns the first hint. The first `reachable` brokers can be reached.
    fn first_hint(advertised: &[&str], reachable: usize, bootstrap: &str, map: &str) -> String {
        let addresses: Vec<Address> = advertised.iter().map(|address| address.parse().unwrap()).collect();
        let brokers = addresses.iter().enumerate();
        let brokers: Vec<_> =
            brokers.map(|(at, address)| Advertised { address, is_unreachable: at >= reachable }).collect();
        let hints = suggest(&brokers, &bootstrap.parse().unwrap(), &tunnel(map), None);
        hints.into_iter().next().unwrap_or_default().replace('\'', "")
    }

    #[test]
    fn suggested_map_fits_the_ports_of_the_cluster() {
        for (advertised, reachable, bootstrap, map, wanted) in [
            (&["a:1"][..], 0, "h:7", "", "a:1=h:7"),
            (&["a:1", "b:2"], 0, "h:2", "", "a:1=h:1,b:2=h:2"),
            (&["a:1", "b:1"], 0, "h:19092", "", "a:1=localhost:19093,b:1=localhost:19094"),
            (&["a:1", "b:1"], 1, "a:1", "a:1=h:19092", "a:1=h:19092,b:1=localhost:19093"),
        ] {
            let hint = first_hint(advertised, reachable, bootstrap, map);
            assert!(hint.ends_with(&format!("--address-map {wanted}")), "{hint}");
        }
    }

    #[test]
    fn broker_that_is_down_gets_no_suggestion() {
        assert_eq!(first_hint(&["a:1", "b:1"], 1, "a:1", ""), "");
        assert_eq!(first_hint(&["a:1", "b:1"], 1, "a:1", "a=h:1,b=h:2"), "");
    }

    #[test]
    fn brokers_that_are_mapped_to_the_same_address_are_reported() {
        let brokers =
            [(1, "a:1"), (2, "b:1"), (3, "c:1")].map(|(id, address)| (id, address.parse().unwrap()));
        let findings = shared_targets(&brokers.into(), &tunnel("a=h,b=h"));
        assert_eq!(findings, ["brokers 1, 2 are all reached at h:1, but each needs its own address"]);
    }
}
