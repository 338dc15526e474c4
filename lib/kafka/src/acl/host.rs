//! Host of an ACL: all addresses, one address, or a subnet (KIP-1276; Kafka 4.4 and newer).
//!
//! Kafka compares a single address as text, in the form that Java prints. Any other text never matches.

use std::net::IpAddr;

/// Parsed host of an ACL or a request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Host {
    /// All addresses.
    Any,
    /// Subnet or single address.
    Network(Network),
    /// Text that is neither.
    Text(String),
}

/// Addresses with the same leading bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Network {
    is_ipv6: bool,
    /// Number of trailing bits that may differ; 0 for a single address.
    pub(super) free_bits: u32,
    leading: u128,
}

impl Network {
    fn of(address: IpAddr) -> Self {
        let leading = match address {
            IpAddr::V4(address) => address.to_bits().into(),
            IpAddr::V6(address) => address.to_bits(),
        };
        Self { is_ipv6: address.is_ipv6(), free_bits: 0, leading }
    }

    /// Parses `ADDRESS/LENGTH`.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (address, length) = text.split_once('/')?;
        let address = Self::of(address.parse().ok()?);
        address.widened(address.width().checked_sub(length.parse().ok()?)?)
    }

    /// Returns the subnet of this size that contains this one, or `None` if there is none.
    pub(super) fn widened(self, free_bits: u32) -> Option<Self> {
        if free_bits > self.width() {
            return None;
        }
        let dropped = free_bits.checked_sub(self.free_bits)?;
        Some(Self { free_bits, leading: self.leading.checked_shr(dropped).unwrap_or(0), ..self })
    }

    fn width(self) -> u32 {
        if self.is_ipv6 { 128 } else { 32 }
    }
}

impl Host {
    /// Parses a host as a broker reads it.
    pub(super) fn parse(text: &str, knows_subnets: bool) -> Self {
        let network = match text.parse() {
            Ok(address) => (address_in_acls(address) == text).then(|| Network::of(address)),
            Err(_) if knows_subnets => Network::parse(text),
            Err(_) => None,
        };
        match network {
            Some(network) => Self::Network(network),
            None if text == "*" => Self::Any,
            None => Self::Text(text.to_owned()),
        }
    }
}

/// Returns the only spelling of an address that matches in an ACL (Java's `InetAddress.getHostAddress`).
pub fn address_in_acls(address: IpAddr) -> String {
    match address.to_canonical() {
        IpAddr::V4(address) => address.to_string(),
        IpAddr::V6(address) => address.segments().map(|segment| format!("{segment:x}")).join(":"),
    }
}
