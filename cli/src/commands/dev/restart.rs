//! `kr dev run --chaos --restarts`: kills the command with all its processes, so that it can be started again.

use std::io;
use std::process::ExitStatus;

use kr_devcluster::{Cluster, GroupAction};
use kr_os::process::was_killed;
use kr_os::process_tree::ProcessTree;
use tokio::process::Child;

use crate::declaration::declare;

declare!("dev restart", selects: DevCluster, needs: []);

/// Kills the command. Returns its status if it had ended by itself before, in which case it must not start again.
pub(super) async fn kill(
    child: &mut Child,
    tree: &ProcessTree,
    cluster: &Cluster,
) -> io::Result<Option<ExitStatus>> {
    if let (None, Some(pid)) = (child.try_wait()?, child.id()) {
        tree.kill(pid).await;
    }
    let status = child.wait().await?;
    if !was_killed(status) {
        return Ok(Some(status));
    }
    // The next start would otherwise wait a whole session timeout for the partitions of its predecessor.
    cluster.force_on_groups(GroupAction::ExpireSessions).await;
    Ok(None)
}
