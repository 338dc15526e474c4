//! Login of a node to another one in a secured cluster.
//!
//! The first frame of a link contains a secret that all nodes of the cluster share. It has no response. The link uses the
//! normal port without TLS, so that the cluster works with any certificate and before any credential is committed. This
//! is safe because the nodes run in one process, connect only over loopback, and keep the secret in memory.

use std::fmt;

use bytes::Bytes;
use kr_kafka::scram::is_same_secret;
use kr_wire::frame::{Frame, LENGTH_BYTES};

/// First bytes of a link that logs in: the length of the frame, then a negative API key and a version.
pub const NODE_LOGIN_PREFIX: [u8; 8] = [0, 0, 0, 36, 0xff, b'k', 0, 0];

/// Secret with which the nodes of a cluster log in to each other.
#[derive(Clone)]
pub struct NodeSecret([u8; 32]);

impl NodeSecret {
    /// Creates a secret from random bytes.
    pub fn new(random: [u8; 32]) -> Self {
        Self(random)
    }

    /// Returns the first frame of a link.
    pub fn frame(&self) -> Frame {
        vec![Bytes::from([&NODE_LOGIN_PREFIX[..], &self.0].concat())]
    }

    pub(crate) fn matches(&self, offered: &[u8]) -> bool {
        is_same_secret(&self.0, offered)
    }
}

impl fmt::Debug for NodeSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NodeSecret")
    }
}

/// Returns the secret in a frame, if the frame is the login of a node.
pub(crate) fn offered_secret(frame: &[u8]) -> Option<&[u8]> {
    frame.strip_prefix(&NODE_LOGIN_PREFIX[LENGTH_BYTES..])
}
