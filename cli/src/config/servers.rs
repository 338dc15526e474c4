//! Lists of bootstrap servers.

use kr_client::options::Address;

/// Splits a comma-separated list of servers.
pub fn split(servers: &str) -> Vec<String> {
    servers.split(',').map(str::trim).filter(|server| !server.is_empty()).map(str::to_owned).collect()
}

/// Returns true if every address is one of `known`. `localhost` stands for `127.0.0.1`.
pub(crate) fn are_among(addresses: &[String], known: &[String]) -> bool {
    let parse = |server: &String| {
        let address: Address = server.parse().ok()?;
        let host = if address.host == "localhost" { "127.0.0.1".to_owned() } else { address.host };
        Some(Address { host, ..address })
    };
    let known: Vec<Address> = known.iter().filter_map(parse).collect();
    addresses.iter().all(|server| parse(server).is_some_and(|address| known.contains(&address)))
}

/// Returns true if two lists share an address, so that they lead to one cluster.
pub(super) fn overlap(one: &[String], other: &[String]) -> bool {
    one.chunks(1).any(|server| other.contains(&server[0]) || are_among(server, other))
}
