//! Login of a client that runs in the process of a dev cluster. No property sets it.

use std::fmt;

/// First frame of each connection, which proves that the sender belongs to the cluster. It has no response.
#[derive(Clone)]
pub struct NodeLogin(pub Vec<u8>);

/// Omits the frame, because it contains the secret of the nodes.
impl fmt::Debug for NodeLogin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NodeLogin")
    }
}
