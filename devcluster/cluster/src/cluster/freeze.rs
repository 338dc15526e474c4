//! Stops all nodes of a running cluster at one moment, so that another process can copy their files.
//!
//! The nodes continue when that process closes its connection, even if it is killed.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use kr_os::local_socket::LocalStream;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::cluster::Cluster;
use crate::cluster::control::{Remote, RemoteError, Request};
use crate::nodes::dispatcher::NodeSnapshot;

/// Maximum time for the nodes to stop or to continue.
const FREEZE_TIMEOUT: Duration = Duration::from_secs(60);

/// Bytes that follow [`Request::Freeze`] on its connection. The supervisor confirms the freeze, the other process
/// ends it, and the supervisor tells if a node was started in between.
const FROZEN: u8 = b'f';
const THAW: u8 = b't';
const UNCHANGED: u8 = b'u';
const CHANGED: u8 = b'c';

/// Cluster in another process whose nodes do not change their files. Dropping it lets them continue.
#[derive(Debug)]
pub struct FrozenCluster(LocalStream);

impl Remote {
    /// Stops all nodes between two events. No node is added or removed until they continue.
    pub async fn freeze(&self) -> Result<FrozenCluster, RemoteError> {
        let mut frozen = FrozenCluster(self.send(&Request::Freeze).await?);
        match frozen.read().await? {
            FROZEN => Ok(frozen),
            _ => Err(RemoteError::Refused {
                message: "the cluster was started by an older version of kr".to_owned(),
                hint: Some("stop it with `kr dev down` first".to_owned()),
            }),
        }
    }
}

impl FrozenCluster {
    /// Lets the nodes continue. Returns false if files may have changed, because a node was started in the meantime.
    pub async fn thaw(mut self) -> Result<bool, RemoteError> {
        self.0.write_u8(THAW).await?;
        Ok(self.read().await? == UNCHANGED)
    }

    async fn read(&mut self) -> Result<u8, RemoteError> {
        let byte = tokio::time::timeout(FREEZE_TIMEOUT, self.0.read_u8()).await;
        Ok(byte.map_err(|_| RemoteError::TimedOut(FREEZE_TIMEOUT))??)
    }
}

impl Cluster {
    /// Keeps the nodes frozen until the other process sends a byte or closes the connection.
    pub(crate) async fn serve_freeze(
        &self,
        mut read: impl AsyncReadExt + Unpin,
        mut write: impl AsyncWriteExt + Unpin,
    ) -> io::Result<()> {
        let _no_change = self.inner.reshaping.lock().await;
        let before = self.snapshots().await;
        let mut freezes: Vec<_> =
            before.iter().filter_map(|node| Some(node.handle.as_ref()?.freeze())).collect();
        for freeze in &mut freezes {
            let confirmed = tokio::time::timeout(FREEZE_TIMEOUT, freeze.confirmed()).await;
            confirmed.map_err(|_| io::ErrorKind::TimedOut)?;
        }
        write.write_u8(FROZEN).await?;
        read.read_u8().await?;
        let run = |node: &NodeSnapshot| node.handle.as_ref().map(Arc::as_ptr);
        let after = self.snapshots().await;
        let is_unchanged = before.iter().map(run).eq(after.iter().map(run));
        drop(freezes);
        write.write_u8(if is_unchanged { UNCHANGED } else { CHANGED }).await
    }
}
