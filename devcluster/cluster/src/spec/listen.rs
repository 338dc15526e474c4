//! Addresses on which brokers listen, and the address that they advertise to clients on other machines.
//!
//! Brokers always listen on loopback as well, because the nodes use it to reach each other. Controllers listen only
//! there.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

use serde::{Deserialize, Serialize};

const LOCALHOST_V4: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const LOCALHOST_V6: IpAddr = IpAddr::V6(Ipv6Addr::LOCALHOST);

/// Returns true if the address is loopback, where brokers always listen.
pub fn is_localhost(address: IpAddr) -> bool {
    address == LOCALHOST_V4 || address == LOCALHOST_V6
}

/// Returns the addresses to bind for a broker that listens on `address`. The first one must exist on this machine.
///
/// As in Kafka, `::` means all IPv4 and IPv6 addresses.
pub(crate) fn addresses(address: Option<IpAddr>) -> Vec<IpAddr> {
    match address {
        None => vec![LOCALHOST_V4, LOCALHOST_V6],
        Some(address) if is_localhost(address) => addresses(None),
        Some(IpAddr::V4(address)) if address.is_unspecified() => vec![address.into(), LOCALHOST_V6],
        Some(IpAddr::V6(address)) if address.is_unspecified() => {
            vec![Ipv4Addr::UNSPECIFIED.into(), address.into()]
        }
        Some(address) => vec![address, LOCALHOST_V4, LOCALHOST_V6],
    }
}

/// Address advertised to clients on other machines, or that of a proxy: `HOST[:PORT]`. An IPv6 address with a port is written in brackets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct AdvertisedAddress {
    /// Host name or address, without brackets.
    pub host: String,
    /// Port of the first broker; the next brokers have the next ports. If absent, each broker advertises the port that
    /// it listens on.
    pub port: Option<u16>,
}

impl AdvertisedAddress {
    /// Returns true if the host is certainly this machine.
    pub(crate) fn is_loopback(&self) -> bool {
        self.host.eq_ignore_ascii_case("localhost")
            || self.host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
    }
}

/// Error for an advertised address with invalid syntax.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("\"{0}\" is not HOST[:PORT]")]
pub struct BadAddress(String);

impl FromStr for AdvertisedAddress {
    type Err = BadAddress;

    fn from_str(text: &str) -> Result<Self, BadAddress> {
        let bad = || BadAddress(text.to_owned());
        let (host, port) = match text.strip_prefix('[') {
            Some(rest) => {
                let (host, port) = rest.split_once(']').ok_or_else(bad)?;
                host.parse::<Ipv6Addr>().map_err(|_| bad())?;
                match port {
                    "" => (host, None),
                    port => (host, Some(port.strip_prefix(':').ok_or_else(bad)?)),
                }
            }
            None if text.parse::<Ipv6Addr>().is_ok() => (text, None),
            None => text.split_once(':').map_or((text, None), |(host, port)| (host, Some(port))),
        };
        let port = port
            .map(|port| port.parse::<u16>().ok().filter(|port| *port != 0).ok_or_else(bad))
            .transpose()?;
        let is_unspecified = host.parse::<IpAddr>().is_ok_and(|address| address.is_unspecified());
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._:".contains(c);
        if host.is_empty() || is_unspecified || !host.chars().all(is_allowed) {
            return Err(bad());
        }
        Ok(Self { host: host.to_owned(), port })
    }
}

impl fmt::Display for AdvertisedAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.port {
            Some(port) => f.write_str(&server(&self.host, port)),
            None => f.write_str(&self.host),
        }
    }
}

impl TryFrom<String> for AdvertisedAddress {
    type Error = BadAddress;

    fn try_from(text: String) -> Result<Self, BadAddress> {
        text.parse()
    }
}

impl From<AdvertisedAddress> for String {
    fn from(address: AdvertisedAddress) -> Self {
        address.to_string()
    }
}

/// Formats an address as in `bootstrap.servers`: `host:port`.
pub(crate) fn server(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bound(text: &str) -> Vec<String> {
        let address = text.parse().expect("an address");
        addresses(Some(address)).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn brokers_always_listen_on_loopback_as_well() {
        assert_eq!(addresses(None), [LOCALHOST_V4, LOCALHOST_V6]);
        assert_eq!(bound("127.0.0.1"), ["127.0.0.1", "::1"]);
        assert_eq!(bound("0.0.0.0"), ["0.0.0.0", "::1"]);
        assert_eq!(bound("::"), ["0.0.0.0", "::"]);
        assert_eq!(bound("172.17.0.1"), ["172.17.0.1", "127.0.0.1", "::1"]);
    }

    #[test]
    fn advertised_address_is_a_host_with_or_without_a_port() {
        let parsed = |text: &str| {
            let address: AdvertisedAddress = text.parse().expect("an address");
            assert_eq!(
                address.to_string().parse(),
                Ok(address.clone()),
                "{text} changes when it is printed and parsed again"
            );
            (address.host, address.port)
        };
        assert_eq!(parsed("host.docker.internal"), ("host.docker.internal".to_owned(), None));
        assert_eq!(parsed("10.0.0.1:19092"), ("10.0.0.1".to_owned(), Some(19092)));
        assert_eq!(parsed("fd00::2"), ("fd00::2".to_owned(), None));
        assert_eq!(parsed("[fd00::2]:19092"), ("fd00::2".to_owned(), Some(19092)));
        for bad in ["", ":9092", "host:", "host:0", "host:x", "a b", "0.0.0.0", "::", "[fd00::2]9092", "a,b"]
        {
            assert!(bad.parse::<AdvertisedAddress>().is_err(), "{bad}");
        }
    }
}
