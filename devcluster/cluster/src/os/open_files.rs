//! Raises the limit of open files, and distributes it among the nodes of a cluster.

use kr_os::open_files::{FOR_CLIENTS, raise_limit};

/// Files reserved for the process itself: standard streams, control socket, event loops and temporary files.
const FIXED: u64 = 64;
/// Minimum number of data files that all nodes together can keep open.
const MIN_DATA_FILES: u64 = 48;
/// Maximum number of data files that all nodes together can keep open.
const MAX_DATA_FILES: u64 = 2048;
/// Minimum number of client connections per node.
const MIN_CONNECTIONS: u64 = 16;
/// Maximum number of client connections per node.
const MAX_CONNECTIONS: u64 = 1024;

/// Maximum number of open files for each purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shares {
    /// Number of data files for all nodes together.
    pub data_files: usize,
    /// Number of inbound connections for each node.
    pub connections: usize,
}

/// Error if the limit of open files is too low for the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this process may open {limit} files, but a cluster of {nodes} nodes needs {needed}")]
pub struct TooFew {
    /// Hard limit of the process.
    pub limit: u64,
    /// Number of nodes.
    pub nodes: usize,
    /// Required limit.
    pub needed: u64,
}

/// Raises the soft limit as far as a cluster of this size can use, and distributes it.
pub fn raise(nodes: usize) -> Result<Shares, TooFew> {
    share(raise_limit(wanted_limit(nodes)), nodes)
}

/// Returns the limit with which each share has its maximum, and the process can also be a client of its cluster.
fn wanted_limit(nodes: usize) -> u64 {
    let count = nodes as u64;
    FOR_CLIENTS + FIXED + MAX_DATA_FILES + files_of_nodes(count) + count * MAX_CONNECTIONS
}

/// Returns the number of files for listeners, event loops, locks and logs, and for the connections between the nodes.
fn files_of_nodes(count: u64) -> u64 {
    count.saturating_mul(12 + 4 * count)
}

fn share(limit: u64, nodes: usize) -> Result<Shares, TooFew> {
    let count = nodes as u64;
    let links = files_of_nodes(count);
    let needed = FIXED + MIN_DATA_FILES + links + count * MIN_CONNECTIONS;
    if limit < needed {
        return Err(TooFew { limit, nodes, needed });
    }
    let data_files = (limit / 4).clamp(MIN_DATA_FILES, MAX_DATA_FILES);
    let left = limit.saturating_sub(FIXED + data_files + links) / count.max(1);
    let connections = left.clamp(MIN_CONNECTIONS, MAX_CONNECTIONS);
    Ok(Shares { data_files: data_files as usize, connections: connections as usize + 4 * nodes })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_fit_the_limit() {
        for nodes in [1, 3, 5, 10] {
            for limit in [256, 512, 1024, 4096, 20_000, u64::MAX] {
                match share(limit, nodes) {
                    Ok(shares) => {
                        let all = FIXED + shares.data_files as u64 + (nodes * shares.connections) as u64;
                        assert!(all <= limit, "{nodes} nodes, {limit}: {shares:?}");
                    }
                    Err(error) => assert!(limit < error.needed && nodes > 3, "{error}"),
                }
            }
        }
    }

    #[test]
    fn wanted_limit_gives_the_same_shares_as_no_limit() {
        for nodes in [1, 3, 10, 100] {
            assert_eq!(share(wanted_limit(nodes), nodes), share(u64::MAX, nodes));
        }
    }

    #[test]
    fn three_nodes_run_under_256_but_not_under_128() {
        assert!(share(256, 3).is_ok());
        assert_eq!(share(128, 3), Err(TooFew { limit: 128, nodes: 3, needed: 232 }));
    }
}
