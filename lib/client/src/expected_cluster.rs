//! Decides if a server belongs to the cluster of a client: the first cluster id that a server reports is expected from
//! all others. `connection/cluster_check.rs` asks for the id.
//!
//! A dev cluster has a name as well. Its id is known before the first connection, and changes when it is replaced.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex};

use kr_wire::messages::MetadataResponse;

use crate::mutex::locked;
use crate::options::{Address, Options};
use crate::safety::Operation;

/// Cluster id that Redpanda reports until it has chosen one.
const PLACEHOLDER_ID: &str = "redpanda.initializing";

/// Reads the current ids of the dev clusters on this machine, by name.
pub type ReadDevIds = Arc<dyn Fn() -> BTreeMap<String, String> + Send + Sync>;

/// Cluster that all connections must lead to. Clones share it, so a screen changes only the cluster that it shows.
#[derive(Clone, Default)]
pub struct ExpectedCluster {
    seen: Arc<Mutex<SeenClusters>>,
    read_dev_ids: Option<ReadDevIds>,
    selected_dev: Option<String>,
}

#[derive(Debug, Default)]
struct SeenClusters {
    first: Option<FirstAnswer>,
    /// Addresses whose latest check has failed.
    others: BTreeMap<Address, OtherCluster>,
}

/// First answer with a cluster id.
#[derive(Debug)]
struct FirstAnswer {
    id: String,
    address: Address,
    dev_name: Option<String>,
    /// Advertised address of the node, if the cluster has only one.
    only_node: Option<Address>,
}

/// Server that belongs to another cluster than the expected one.
#[derive(Clone, Debug)]
pub struct OtherCluster {
    address: Address,
    found: String,
    expected: String,
    cause: MismatchCause,
}

#[derive(Clone, Debug)]
enum MismatchCause {
    /// The dev cluster with this name is selected.
    NotDevCluster(String),
    /// The same address has led to the expected cluster before.
    Replaced,
    /// Both addresses are bootstrap servers.
    MixedBootstrap { first: Address },
    /// The address is advertised. `reachable` leads to its node, if that is known.
    Advertised { first: Address, reachable: Option<Address> },
}

impl ExpectedCluster {
    /// Expects the `selected` dev cluster, or else the first cluster that answers.
    pub fn with_dev_clusters(read_ids: ReadDevIds, selected: Option<String>) -> Self {
        Self { seen: Arc::default(), read_dev_ids: Some(read_ids), selected_dev: selected }
    }

    /// Returns the cluster that an address led to at its latest check, if that was not the expected one.
    pub(crate) fn other_at(&self, address: &Address) -> Option<OtherCluster> {
        locked(&self.seen).others.get(address).cloned()
    }
}

impl fmt::Debug for ExpectedCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.seen.fmt(f)
    }
}

/// Fails if the metadata from an address is that of another cluster. A server without a cluster id passes.
pub(crate) fn check(
    options: &Options,
    address: &Address,
    metadata: &MetadataResponse,
) -> Result<(), Box<OtherCluster>> {
    let mut seen = locked(&options.cluster.seen);
    seen.others.remove(address);
    let Some(found) = metadata.cluster_id.as_deref().filter(|id| !id.is_empty() && *id != PLACEHOLDER_ID)
    else {
        return Ok(());
    };
    if seen.first.as_ref().is_some_and(|first| first.id == found) {
        return Ok(());
    }

    let dev_ids = options.cluster.read_dev_ids.as_ref().map(|read| read()).unwrap_or_default();
    let is_found = |name: &String| dev_ids.get(name).is_some_and(|id| id == found);
    let selected = options.cluster.selected_dev.as_ref().and_then(|name| dev_ids.get_key_value(name));
    let (expected, cause) = match (&seen.first, selected) {
        (None, Some((name, id))) if id != found => (id.clone(), MismatchCause::NotDevCluster(name.clone())),
        // A client follows a dev cluster that was replaced, unless the user has agreed to change the old one.
        (Some(first), _) if !first.dev_name.as_ref().is_some_and(is_found) || may_change(options) => {
            (first.id.clone(), first.cause_of_mismatch(address, options))
        }
        _ => {
            let dev_name =
                options.cluster.selected_dev.iter().chain(dev_ids.keys()).find(|name| is_found(name));
            let first = FirstAnswer {
                id: found.to_owned(),
                address: address.clone(),
                dev_name: dev_name.cloned(),
                only_node: only_node(metadata),
            };
            *seen = SeenClusters { first: Some(first), others: BTreeMap::new() };
            return Ok(());
        }
    };

    let other = OtherCluster { address: address.clone(), found: found.to_owned(), expected, cause };
    seen.others.insert(address.clone(), other.clone());
    Err(Box::new(other))
}

fn may_change(options: &Options) -> bool {
    Operation::ALL.iter().any(|operation| options.guard.check(*operation).is_ok())
}

fn only_node(metadata: &MetadataResponse) -> Option<Address> {
    let [node] = metadata.brokers.as_slice() else { return None };
    Some(Address { host: node.host.as_str().to_owned(), port: node.port.try_into().ok()? })
}

impl FirstAnswer {
    fn cause_of_mismatch(&self, address: &Address, options: &Options) -> MismatchCause {
        let first = self.address.clone();
        if *address == first {
            MismatchCause::Replaced
        } else if options.bootstrap.contains(address) {
            MismatchCause::MixedBootstrap { first }
        } else {
            let is_same_node = self.only_node.as_ref() == Some(address);
            let reachable = is_same_node.then(|| options.tunnel.target(&first));
            MismatchCause::Advertised { first, reachable }
        }
    }
}

impl OtherCluster {
    pub(crate) fn hint(&self) -> &'static str {
        match self.cause {
            MismatchCause::NotDevCluster(_) => {
                "another cluster uses its port; see `kr dev list`, and select that one with -c or -b"
            }
            MismatchCause::Replaced => {
                "check where the address leads now; to use that cluster, start kr again"
            }
            MismatchCause::MixedBootstrap { .. } => {
                "check the bootstrap servers and --address-map; if the cluster was replaced, start kr again"
            }
            MismatchCause::Advertised { .. } => {
                "the cluster advertises an address that leads elsewhere from here; forward a port to each node, \
                 and test the map with `kr context doctor`"
            }
        }
    }
}

impl fmt::Display for OtherCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { address, found, expected, cause } = self;
        write!(f, "{address} leads to cluster {found}, but ")?;
        match cause {
            MismatchCause::NotDevCluster(name) => write!(f, "dev cluster \"{name}\" has the id {expected}"),
            MismatchCause::Replaced => write!(f, "it led to cluster {expected} before"),
            MismatchCause::MixedBootstrap { first } => write!(f, "{first} led to cluster {expected}"),
            // The option is part of the message, because warnings and findings have no hints.
            MismatchCause::Advertised { first, reachable } => {
                let target = reachable.as_ref().map_or_else(|| "HOST:PORT".to_owned(), Address::to_string);
                write!(f, "{first} led to cluster {expected}; use --address-map {address}={target}")
            }
        }
    }
}

impl std::error::Error for OtherCluster {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholder_of_a_starting_redpanda_is_no_cluster_id() {
        let options = Options::unguarded();
        let address = "broker:9092".parse().unwrap();

        let passes = [PLACEHOLDER_ID, "redpanda.a", "redpanda.b"].map(|id| {
            check(&options, &address, &MetadataResponse::default().with_cluster_id(Some(id.into()))).is_ok()
        });

        assert_eq!(passes, [true, true, false]);
    }
}
