//! Raises the limit of open files, and distributes it among the nodes of a cluster.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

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

/// Soft limit that macOS accepts. Its hard limit is usually unlimited, but it may reject that as a soft limit.
const OPEN_MAX: u64 = 10_240;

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

/// Raises the soft limit as far as possible and distributes it.
pub fn raise(nodes: usize) -> Result<Shares, TooFew> {
    let limits = getrlimit(Resource::Nofile);
    let set = |current| setrlimit(Resource::Nofile, Rlimit { current, ..limits }).is_ok();
    share(highest_accepted(limits, set).unwrap_or(u64::MAX), nodes)
}

/// Raises a low soft limit, such as the 256 of macOS, so that a client can connect to all brokers of a large cluster.
pub fn raise_low_file_limit() {
    let limits = getrlimit(Resource::Nofile);
    let wanted = limits.maximum.map_or(OPEN_MAX, |maximum| maximum.min(OPEN_MAX));
    if limits.current.is_some_and(|current| current < wanted) {
        // Most commands also work with the old limit.
        let _ = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), ..limits });
    }
}

/// Returns the highest soft limit that `set` accepts, or the current one. `None` is unlimited.
fn highest_accepted(limits: Rlimit, set: impl Fn(Option<u64>) -> bool) -> Option<u64> {
    if set(limits.maximum) {
        return limits.maximum;
    }
    let is_higher = limits.current.is_some_and(|current| current < OPEN_MAX);
    if is_higher && set(Some(OPEN_MAX)) { Some(OPEN_MAX) } else { limits.current }
}

fn share(limit: u64, nodes: usize) -> Result<Shares, TooFew> {
    let count = nodes as u64;
    // Each node needs files for listeners, event loop, lock and log, and for connections to and from every other node.
    let links = count.saturating_mul(12 + 4 * count);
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
    fn finite_limit_is_tried_if_an_unlimited_one_is_rejected() {
        let limits = |current| Rlimit { current: Some(current), maximum: None };
        assert_eq!(highest_accepted(limits(256), |_| true), None);
        assert_eq!(highest_accepted(limits(256), |limit| limit.is_some()), Some(10_240));
        assert_eq!(highest_accepted(limits(50_000), |limit| limit.is_some()), Some(50_000));
        assert_eq!(highest_accepted(limits(256), |_| false), Some(256));
    }

    #[test]
    fn three_nodes_run_under_256_but_not_under_128() {
        assert!(share(256, 3).is_ok());
        assert_eq!(share(128, 3), Err(TooFew { limit: 128, nodes: 3, needed: 232 }));
    }
}
