//! `kr dev run --chaos --restarts`: kills the command with all its processes, so that it can be started again.

use std::io;
use std::process::ExitStatus;

use kr_devcluster::{Cluster, GroupAction, kill_command, run_id};
use kr_os::process::was_killed;
use tokio::process::Child;

use crate::declaration::declare;

declare!("dev restart", selects: DevCluster, needs: []);

/// Kills the command. Returns its status if it had ended by itself before, in which case it must not start again.
pub(super) async fn kill(child: &mut Child, cluster: &Cluster) -> io::Result<Option<ExitStatus>> {
    if let (None, Some(pid)) = (child.try_wait()?, child.id()) {
        kill_command(pid, &run_id(&cluster.state())).await;
    }
    let status = child.wait().await?;
    if !was_killed(status) {
        return Ok(Some(status));
    }
    // The next start would otherwise wait a whole session timeout for the partitions of its predecessor.
    cluster.force_on_groups(GroupAction::ExpireSessions).await;
    Ok(None)
}
