//! Looks up host names, as brokers do for the addresses in connection quotas.
//!
//! An IP address needs no look-up. Names that cannot belong to a host are not looked up: those below `.invalid` (RFC
//! 6761), and those that end in a number, such as `999.1.1.1`.

use std::net::{IpAddr, ToSocketAddrs};

/// Result of a look-up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lookup {
    /// The name belongs to a host.
    Found,
    /// There is no such host.
    NotFound,
    /// No name server answered.
    Unknown,
}

/// Looks up a name on this machine.
pub fn look_up(name: &str) -> Lookup {
    let last_label = name.trim_end_matches('.').rsplit('.').next().unwrap_or_default();
    // Java resolves an empty name to the local host.
    if name.is_empty() || is_address(name) || last_label.eq_ignore_ascii_case("localhost") {
        return Lookup::Found;
    }
    let is_number = last_label.chars().all(|c| c.is_ascii_digit());
    let can_be_host = name.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
    if is_number || last_label.eq_ignore_ascii_case("invalid") || !can_be_host {
        return Lookup::NotFound;
    }
    match (name, 0).to_socket_addrs() {
        Ok(addresses) if addresses.len() > 0 => Lookup::Found,
        Ok(_) => Lookup::NotFound,
        // The resolver has no code for it: "Temporary failure in name resolution", with musl "Try again".
        Err(error) if ["emporary", "ry again"].iter().any(|words| error.to_string().contains(words)) => {
            Lookup::Unknown
        }
        Err(_) => Lookup::NotFound,
    }
}

/// Returns true for IPv4 addresses, also with fewer than four numbers (`127.1`), and IPv6 addresses.
fn is_address(name: &str) -> bool {
    let numbers: Option<Vec<u64>> = name.split('.').map(|part| part.parse().ok()).collect();
    let is_short = |numbers: &[u64]| {
        let Some((last, rest)) = numbers.split_last() else { return false };
        rest.len() < 4 && rest.iter().all(|number| *number < 256) && *last < 1 << (8 * (4 - rest.len()))
    };
    let literal = name.strip_prefix('[').and_then(|name| name.strip_suffix(']')).unwrap_or(name);
    let literal = literal.split_once('%').map_or(literal, |(address, _zone)| address);
    numbers.is_some_and(|numbers| is_short(&numbers)) || literal.parse::<IpAddr>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_and_invalid_names_need_no_name_server() {
        for name in [
            "10.0.0.7",
            "127.1",
            "1.2.256",
            "3232235521",
            "::1",
            "[fe80::1]",
            "fe80::1%eth0",
            "localhost",
            "",
        ] {
            assert_eq!(look_up(name), Lookup::Found, "{name}");
        }
        for name in ["999.1.1.1", "1.2.3.4.5", "gone-host.invalid", "%3A%3A1"] {
            assert_eq!(look_up(name), Lookup::NotFound, "{name}");
        }
    }
}
