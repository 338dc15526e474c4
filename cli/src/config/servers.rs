//! Lists of bootstrap servers.

use kr_client::options::Address;
use kr_devcluster::is_localhost;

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
pub(crate) fn overlap(one: &[String], other: &[String]) -> bool {
    one.chunks(1).any(|server| other.contains(&server[0]) || are_among(server, other))
}

/// Returns true if an address has the host of one of these servers. A local port may belong to any cluster.
pub(super) fn is_on_remote_host_of(address: &str, servers: &[String]) -> bool {
    let host = |server: &str| server.parse::<Address>().ok().map(|address| address.host);
    let own = host(address).filter(|host| !is_local(host));
    own.is_some() && servers.iter().any(|server| host(server) == own)
}

/// Returns true if a host is this machine.
pub(crate) fn is_local(host: &str) -> bool {
    host == "localhost" || host.parse().is_ok_and(is_localhost)
}
