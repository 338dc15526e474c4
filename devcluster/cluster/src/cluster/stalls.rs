//! Logs the times at which the machine did not run the cluster, and keeps them from counting against the nodes.

use std::sync::Weak;
use std::time::Duration;

use kr_node::{FAILURE_TIMEOUTS, GroupAction, Level, Profile};
use kr_server::StallWatch;

use crate::cluster::{Cluster, Inner};
use crate::state_file::State;

/// Shortest stall that is logged.
const LOGGED_STALL: Duration = Duration::from_millis(500);

/// Starts to watch. The returned task ends with the cluster.
pub(crate) fn watch(state: &State, inner: Weak<Inner>) -> impl Future<Output = ()> + use<> {
    let skips = skips_stalls(state);
    let mut watch = StallWatch::new(skips);
    let consequence =
        if skips { "this time does not count for timeouts of nodes" } else { "timeouts may expire" };
    async move {
        loop {
            tokio::time::sleep(StallWatch::INTERVAL).await;
            let Some(cluster) = Cluster::upgrade(&inner) else { return };
            let Some(stall) = watch.poll().filter(|time| *time >= LOGGED_STALL) else { continue };
            cluster.log(
                Level::Warn,
                &format!("the machine stalled for {:.1} s; {consequence}", stall.as_secs_f64()),
            );
            if skips {
                // Waiting for the nodes here would look like another stall.
                tokio::spawn(
                    async move { cluster.force_on_groups(GroupAction::ShortenSessions(stall)).await },
                );
            }
        }
    }
}

/// Returns true unless the user has asked for Kafka's timers or for timeouts of their own.
fn skips_stalls(state: &State) -> bool {
    let mut settings = state.node_properties.values().chain([&state.properties]);
    state.profile == Profile::Fast
        && !settings.any(|properties| FAILURE_TIMEOUTS.iter().any(|name| properties.contains_key(*name)))
}
