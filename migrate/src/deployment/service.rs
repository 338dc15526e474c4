//! Reads the volumes, ports and networks of a Compose service, each in its short and its long syntax.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::path::Path;

use kr_kafka::image::IMAGES;
use kr_kafka::listener::Listener;
use kr_kafka::properties::Properties;
use kr_text::settings_file::ComposeDocument;
use serde_json::Value;

use super::images::ZooKeeperImage;

const ZOOKEEPER_PORT: u16 = 2181;

/// Fate of the files in a directory of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Storage {
    /// A named volume or a directory of the host keeps them.
    Lasting,
    /// Compose hands the volume to the next container, but not after `docker compose down`.
    Anonymous,
    /// They end with the container.
    Temporary,
}

/// Entry of `volumes` or `tmpfs`.
pub(crate) struct Mount<'a> {
    pub source: Option<&'a str>,
    pub target: &'a Path,
    pub storage: Storage,
}

impl<'a> Mount<'a> {
    pub(crate) fn parse(entry: &'a Value) -> Option<Self> {
        let (source, target) = match entry.as_str() {
            // A source on Windows has a colon too.
            Some(text) => {
                text.rfind(":/").map_or((None, text), |colon| (Some(&text[..colon]), &text[colon + 1..]))
            }
            None => (entry["source"].as_str(), entry["target"].as_str()?),
        };
        let storage = match source {
            Some(_) => Storage::Lasting,
            None if entry["type"] == "tmpfs" => Storage::Temporary,
            None => Storage::Anonymous,
        };
        Some(Self { source, target: Path::new(target.split(':').next()?), storage })
    }
}

/// Returns the entries of a field that is a list, a single entry, or absent.
pub(crate) fn entries(field: &Value) -> &[Value] {
    match field {
        Value::Null => &[],
        Value::Array(entries) => entries,
        single => std::slice::from_ref(single),
    }
}

/// Returns the names in a field that is a list or a map.
pub(crate) fn names(field: &Value) -> Vec<&str> {
    match field.as_object() {
        Some(map) => map.keys().map(String::as_str).collect(),
        None => entries(field).iter().filter_map(Value::as_str).collect(),
    }
}

/// Returns the names and values in the `environment` of a service.
pub(crate) fn environment(service: &Value) -> impl Iterator<Item = (&str, &str)> {
    let field = &service["environment"];
    names(field)
        .into_iter()
        .filter_map(|entry| entry.split_once('=').or(Some(entry).zip(field[entry].as_str())))
}

pub(crate) fn variable<'a>(service: &'a Value, name: &str) -> Option<&'a str> {
    environment(service).find(|(other, _)| *other == name).map(|(_, value)| value)
}

pub(crate) fn mounts(service: &Value) -> Vec<Mount<'_>> {
    let parse = |field: &str| entries(&service[field]).iter().filter_map(Mount::parse);
    parse("volumes")
        .chain(parse("tmpfs").map(|mount| Mount { storage: Storage::Temporary, ..mount }))
        .collect()
}

/// Returns the fate of a directory. The innermost mount decides, which can be a volume that the image declares.
pub(crate) fn storage(service: &Value, declared: &[&str], directory: &str) -> Storage {
    let declared = declared.iter().map(|path| Mount {
        source: None,
        target: Path::new(path),
        storage: Storage::Anonymous,
    });
    let around =
        declared.chain(mounts(service)).filter(|mount| Path::new(directory).starts_with(mount.target));
    around
        .max_by_key(|mount| mount.target.components().count())
        .map_or(Storage::Temporary, |mount| mount.storage)
}

/// Returns the log directories of a node. The images set `log.dirs`, so `log.dir` has no effect.
pub(crate) fn log_directories(node: &Properties) -> Vec<String> {
    let own = node.list("log.dirs");
    match node.known_image() {
        Some(image) if own.is_empty() => vec![image.log_directory_of(node.node_id().unwrap_or_default())],
        _ => own.into_iter().map(str::to_owned).collect(),
    }
}

/// Returns true if a directory is in a tmpfs, from which nothing can be copied once the container has stopped.
pub(crate) fn is_in_memory(service: &Value, directory: &str) -> bool {
    let mounts = mounts(service);
    mounts
        .iter()
        .any(|mount| mount.storage == Storage::Temporary && Path::new(directory).starts_with(mount.target))
}

/// Returns a path at which a service has a volume, and at which one of the known images keeps its data.
pub(crate) fn misplaced_volume(service: &Value) -> Option<&Path> {
    let is_for_data = |path: &Path| IMAGES.iter().any(|image| path == Path::new(image.data_volume));
    Some(
        mounts(service).into_iter().find(|mount| mount.source.is_some() && is_for_data(mount.target))?.target,
    )
}

/// Port of a container that has a fixed port on the host.
struct PublishedPort<'a> {
    host: &'a str,
    published: u16,
    target: u16,
}

fn published_ports(service: &Value) -> Vec<PublishedPort<'_>> {
    let range = |text: Option<&str>| {
        let (first, last) = text?.split_once('-').unwrap_or((text?, text?));
        Some(first.parse::<u16>().ok()?..=last.parse().ok()?)
    };

    let mut ports = Vec::new();
    for entry in entries(&service["ports"]) {
        let mut parts =
            entry.as_str().into_iter().flat_map(|text| text.trim_end_matches("/tcp").rsplitn(3, ':'));
        let [target, published, host] =
            ["target", "published", "host_ip"].map(|field| parts.next().or(entry[field].as_str()));
        let host = host.filter(|host| *host != "0.0.0.0").unwrap_or("127.0.0.1");
        if let Some((published, target)) = range(published).zip(range(target)) {
            ports.extend(published.zip(target).map(|(published, target)| PublishedPort {
                host,
                published,
                target,
            }));
        }
    }
    ports
}

pub(crate) fn services(document: &ComposeDocument) -> impl Iterator<Item = (&String, &Value)> {
    document.services.as_object().into_iter().flatten()
}

/// Returns the ports of the host that the services of a file use.
pub(crate) fn host_ports(document: &ComposeDocument) -> BTreeSet<u16> {
    services(document).flat_map(|(_, service)| published_ports(service)).map(|port| port.published).collect()
}

/// Returns the fixed port of the host that leads to a port of a container.
pub(crate) fn host_port(service: &Value, port: u16) -> Option<u16> {
    published_ports(service).into_iter().find(|published| published.target == port).map(|port| port.published)
}

pub(crate) fn uses_host_network(service: &Value) -> bool {
    service["network_mode"] == "host"
}

/// Returns the address at which the host reaches a port of a container.
pub(crate) fn address_on_host(service: &Value, port: u16) -> Option<String> {
    if uses_host_network(service) {
        return Some(format!("127.0.0.1:{port}"));
    }
    let found = published_ports(service).into_iter().find(|published| published.target == port)?;
    Some(format!("{}:{}", found.host, found.published))
}

/// Returns the port of a listener, unless only its own container can connect to it.
pub(crate) fn open_port(broker: &Properties, listener: &str) -> Option<u16> {
    let bound = broker.bound_listeners().into_iter().find(|bound| bound.is_named(listener))?;
    (!is_loopback(bound.host) || uses_host_network(&broker.service()?.fields)).then_some(bound.port)
}

/// Returns the advertised listeners of a broker that the host reaches, each with its address there.
pub(crate) fn published_listeners(broker: &Properties) -> Vec<(Listener<'_>, String)> {
    let advertised = broker.advertised_listeners().into_iter().filter(Listener::is_one_address);
    let published = advertised.filter_map(|listener| {
        Some((listener, address_on_host(&broker.service()?.fields, open_port(broker, listener.name)?)?))
    });
    published.collect()
}

pub(crate) fn is_loopback(host: &str) -> bool {
    let host = host.trim_matches(['[', ']', '.']).to_lowercase();
    match host.parse::<IpAddr>() {
        Ok(address) => address.to_canonical().is_loopback(),
        Err(_) => {
            ["localhost", "localhost.localdomain", "ip6-localhost"].contains(&host.as_str())
                || host.ends_with(".localhost")
        }
    }
}

/// Returns true for a host name that can belong to a container.
pub(crate) fn is_container_name(host: &str) -> bool {
    host != "localhost" && host.parse::<std::net::Ipv4Addr>().is_err() && !host.contains(':')
}

/// Returns the name of the service that other containers reach under a host name.
pub(crate) fn service_at<'a>(document: &'a ComposeDocument, host: &str) -> Option<&'a str> {
    let named = services(document).find(|(name, service)| {
        let mut networks = service["networks"].as_object().into_iter().flat_map(|networks| networks.values());
        *name == host
            || service["hostname"] == host
            || service["container_name"] == host
            || networks
                .any(|network| network["ipv4_address"] == host || names(&network["aliases"]).contains(&host))
    });
    let mut links = services(document).flat_map(|(_, service)| names(&service["links"]));
    named
        .map(|(name, _)| name.as_str())
        .or_else(|| links.find_map(|link| link.strip_suffix(host)?.strip_suffix(':')))
}

/// Server of the brokers' ZooKeeper that is a service of the same file.
pub(crate) struct ZooKeeperService<'a> {
    pub name: &'a str,
    /// Host and port as the brokers name them.
    pub address: String,
    pub address_on_host: Option<String>,
    port: u16,
}

pub(crate) fn zookeeper_services(broker: &Properties) -> Vec<ZooKeeperService<'_>> {
    let servers = broker.list("zookeeper.connect").into_iter().filter_map(|server| {
        let document = &broker.service()?.document;
        let server = server.split('/').next()?;
        let (host, port) = server.rsplit_once(':').unwrap_or((server, ""));
        let port = port.parse().unwrap_or(ZOOKEEPER_PORT);

        let (name, address_on_host) = match service_at(document, host) {
            Some(name) => (name, address_on_host(&document.services[name], port)),
            None if is_loopback(host) && uses_host_network(&broker.service()?.fields) => {
                (zookeeper_at_host_port(document, port)?, Some(format!("127.0.0.1:{port}")))
            }
            None => return None,
        };
        Some(ZooKeeperService { name, address: format!("{host}:{port}"), address_on_host, port })
    });
    servers.collect()
}

/// Returns the service of ZooKeeper that has this port of the host.
fn zookeeper_at_host_port(document: &ComposeDocument, port: u16) -> Option<&str> {
    let has_port = |service: &Value| {
        if !uses_host_network(service) {
            return published_ports(service).iter().any(|own| own.published == port);
        }
        client_port(service) == Some(port)
    };
    services(document)
        .find(|(_, service)| has_zookeeper_image(service) && has_port(service))
        .map(|(name, _)| name.as_str())
}

/// Returns the servers that the nodes name, and their peers. If the brokers reach ZooKeeper through the host, its image
/// identifies it.
pub(crate) fn zookeeper_ensemble<'a>(nodes: &[&'a Properties]) -> Vec<ZooKeeperService<'a>> {
    let mut servers: Vec<_> = nodes.iter().copied().flat_map(zookeeper_services).collect();
    let Some(first) = nodes.iter().copied().find_map(Properties::service) else { return servers };
    let named: BTreeSet<&str> = servers.iter().map(|server| server.name).collect();

    for (name, service) in services(&first.document) {
        if named.contains(name.as_str()) || !has_zookeeper_image(service) {
            continue;
        }
        // Brokers need not list all servers, but the servers list each other.
        let is_peer = named.iter().any(|other| {
            let other = &first.document.services[*other];
            let shares_host = uses_host_network(other) && uses_host_network(service);
            let host = if shares_host { "localhost" } else { name.as_str() };
            other["environment"].to_string().contains(&format!("{host}:"))
        });
        if is_peer || named.is_empty() {
            let port = client_port(service).unwrap_or(ZOOKEEPER_PORT);
            let address_on_host = address_on_host(service, port);
            servers.push(ZooKeeperService { name, address: format!("{name}:{port}"), address_on_host, port });
        }
    }
    servers
}

/// Returns the port on which a service of ZooKeeper accepts clients, or `None` if its variable has no number.
fn client_port(service: &Value) -> Option<u16> {
    const PORT_VARIABLES: [&str; 3] = ["ZOOKEEPER_CLIENT_PORT", "ZOO_PORT_NUMBER", "ZOO_PORT"];
    let own = PORT_VARIABLES.iter().find_map(|name| variable(service, name));
    own.map_or(Some(ZOOKEEPER_PORT), |port| port.parse().ok())
}

fn has_zookeeper_image(service: &Value) -> bool {
    service["image"].as_str().and_then(ZooKeeperImage::from_reference).is_some()
}

/// Port that a service of ZooKeeper must publish, so that the host reaches it.
pub(crate) struct MissingPort<'a> {
    pub service: &'a str,
    /// Entry for `ports`.
    pub entry: String,
    /// Address that the host then uses.
    pub address: String,
}

/// Returns the port to publish, if ZooKeeper is in the file of a broker and the host reaches none of its servers.
pub(crate) fn missing_zookeeper_port(broker: &Properties) -> Option<MissingPort<'_>> {
    let servers = zookeeper_services(broker);
    let first = servers.first().filter(|_| servers.iter().all(|server| server.address_on_host.is_none()))?;

    let used = host_ports(&broker.service()?.document);
    let free = (first.port..u16::MAX).find(|port| !used.contains(port))?;
    let address = format!("127.0.0.1:{free}");
    Some(MissingPort { service: first.name, entry: format!("{address}:{}", first.port), address })
}
