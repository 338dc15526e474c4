//! Waits until brokers have applied the latest changes. The controller confirms a change before the brokers apply it,
//! so a request to a broker immediately after a change may return the old state.

use std::time::Duration;

use kr_wire::ids::Offset;
use tokio::time::{sleep, timeout};

use crate::Client;
use crate::routing::Route;

/// Maximum time to wait. Brokers usually receive new metadata within milliseconds, but never if they are disconnected
/// from the controller.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(2);

/// Interval between two requests.
const ASK_EVERY: Duration = Duration::from_millis(10);

impl Client {
    /// Waits until the brokers on these routes have applied all metadata that is committed now. Returns false if this
    /// cannot be confirmed: with ZooKeeper, without permission to describe the cluster, or after 2 s.
    pub async fn catch_up(&self, routes: &[Route<'_>]) -> bool {
        let confirm = async {
            let committed = self.describe_quorum_now(Route::Any).await.ok()?.high_watermark?;
            for route in routes {
                self.wait_for_metadata(*route, committed).await?;
            }
            Some(())
        };
        matches!(timeout(self.patience(CATCH_UP_WITHIN), confirm).await, Ok(Some(())))
    }

    /// Waits until a broker has applied the metadata below an offset. Returns `None` if the broker does not report its
    /// progress.
    async fn wait_for_metadata(&self, route: Route<'_>, committed: Offset) -> Option<()> {
        while self.node_versions_now(route).await.ok()?.finalized_epoch? < committed.0 - 1 {
            sleep(ASK_EVERY).await;
        }
        Some(())
    }
}
