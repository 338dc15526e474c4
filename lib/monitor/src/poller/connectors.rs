//! Polls the workers of Kafka Connect. They are no brokers, so this runs beside the schedule and its budget.

use std::time::Duration;

use kr_client::Client;
use kr_connect::Connect;
use tokio::sync::mpsc;

use crate::cluster_update::ClusterUpdate;
use crate::snapshot::UnknownReason;
use crate::snapshot::external::ExternalObservation;

/// Pause between two polls.
const PAUSE: Duration = Duration::from_secs(10);

/// Reads the connectors once.
async fn read(connect: &Connect, client: &Client) -> ExternalObservation {
    let facts = kr_collect::connectors(connect, client).await;
    ExternalObservation::Connectors(facts.map_err(|unread| {
        let why = unread.error.to_string().into();
        if unread.are_workers_down { UnknownReason::Unreachable(why) } else { UnknownReason::Failed(why) }
    }))
}

/// Polls until the receiver is dropped.
pub(super) async fn run(connect: Connect, client: Client, sender: mpsc::Sender<ClusterUpdate>) {
    let mut seen = ExternalObservation::Connectors(Err(UnknownReason::NotAsked));
    if sender.send(ClusterUpdate::External(seen)).await.is_err() {
        return;
    }
    loop {
        seen = read(&connect, &client).await;
        if sender.send(ClusterUpdate::External(seen)).await.is_err() {
            return;
        }
        tokio::time::sleep(PAUSE).await;
    }
}
