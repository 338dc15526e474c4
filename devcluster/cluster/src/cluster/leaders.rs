//! Elects the preferred leaders after all brokers were down. One broker would otherwise lead nearly all partitions.
//!
//! The restart of a single broker moves no leaders, as in Kafka. An injected fault cancels the election.

use std::sync::Weak;
use std::time::{Duration, Instant};

use kr_node::{ControllerStatus, Level};
use tokio::sync::watch;

use crate::cluster::{Cluster, Inner, ask_all, running};
use crate::readiness::{self, Seen};

/// Maximum time without a change of the ISRs. Preferred leaders that are still out of sync are then left out.
const ISR_PATIENCE: Duration = Duration::from_secs(10);
const ELECTION_TIMEOUT: Duration = Duration::from_secs(30);
/// The pause between two checks is the time since the restart divided by this, within the following limits.
const POLL_DIVISOR: u32 = 10;
const POLL_MIN: Duration = Duration::from_millis(2);
const POLL_MAX: Duration = Duration::from_millis(500);

/// Balances the leaders after each restart, until the cluster ends.
pub(crate) async fn balance_after_restarts(
    mut restarts: watch::Receiver<Option<Instant>>,
    inner: Weak<Inner>,
) {
    while let Ok(Some(restart)) = restarts.wait_for(Option::is_some).await.map(|restart| *restart) {
        tokio::select! {
            biased;
            _ = restarts.changed() => {}
            () = balance(restart, &inner) => {}
        }
        if inner.strong_count() == 0 {
            return;
        }
    }
}

/// Waits until the preferred leaders are in sync, and elects them.
async fn balance(restart: Instant, inner: &Weak<Inner>) {
    let mut out_of_sync = 0;
    let mut last_progress = Instant::now();
    loop {
        tokio::time::sleep((restart.elapsed() / POLL_DIVISOR).clamp(POLL_MIN, POLL_MAX)).await;
        let Some(cluster) = Cluster::upgrade(inner) else { return };
        let Some(status) = cluster.settled_controller_status().await else { continue };

        if status.preferred_out_of_sync != out_of_sync {
            out_of_sync = status.preferred_out_of_sync;
            last_progress = Instant::now();
        }
        if out_of_sync > 0 && last_progress.elapsed() < ISR_PATIENCE {
            continue;
        }

        if status.imbalanced > out_of_sync {
            cluster.elect_preferred_leaders().await;
        }
        return cluster.finish_balancing(restart);
    }
}

impl Cluster {
    /// Returns true if a cluster that is otherwise ready must wait for its preferred leaders. Ends the balancing if it has
    /// nothing to do, so that it cannot undo later changes of the user.
    pub(super) fn awaits_preferred_leaders(&self, restart: Instant, seen: &[Seen]) -> bool {
        let imbalanced = readiness::controller_status(seen).map_or(0, |status| status.imbalanced);
        if imbalanced == 0 {
            self.finish_balancing(restart);
        }
        imbalanced > 0
    }

    fn finish_balancing(&self, restart: Instant) {
        self.inner
            .unbalanced_restart
            .send_if_modified(|latest| latest.take_if(|latest| *latest == restart).is_some());
    }

    /// Returns the status of the active controller if all running brokers are unfenced and no election is pending.
    async fn settled_controller_status(&self) -> Option<ControllerStatus> {
        let snapshots = self.snapshots().await;
        let own: Vec<i32> = snapshots.iter().map(|snapshot| snapshot.node.id).collect();
        let controllers: Vec<i32> = self.state().controllers().map(|node| node.id).collect();
        let seen =
            readiness::with_quorum(running(&snapshots, ask_all(&snapshots).await), &controllers).ok()?;

        if readiness::missing(&seen).is_some() || readiness::pending_elections(&seen, &own).is_some() {
            return None;
        }
        readiness::controller_status(&seen).cloned()
    }

    async fn elect_preferred_leaders(&self) {
        let brokers = self.brokers(&self.snapshots().await).await;
        if let Err(reason) = brokers.elect_preferred_leaders(ELECTION_TIMEOUT).await {
            self.log(Level::Warn, &format!("cannot elect the preferred leaders: {reason}"));
        }
    }
}
