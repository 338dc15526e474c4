//! Reports the status of a migration, which the caller of the poller provides.

use tokio::sync::{mpsc, watch};

use crate::clock::system_time;
use crate::cluster_update::ClusterUpdate;
use crate::event::migration::MigrationDetector;
use crate::event::{Change, Event, EventTime};
use crate::snapshot::migration::{MigrationObservation, MigrationStatus};
use crate::snapshot::{Known, Observation, ObservedValue, Source};

/// Latest status of a migration. Its sender replaces it every few seconds.
pub type MigrationSource = watch::Receiver<Known<MigrationStatus>>;

/// Reports each status with its events, until one of the channels is closed.
pub(super) async fn forward(mut source: MigrationSource, sender: mpsc::Sender<ClusterUpdate>) {
    let mut detector = MigrationDetector::default();
    for batch in 0.. {
        let status = source.borrow_and_update().clone();
        let now = system_time();
        let changes = status.as_ref().map(|status| detector.observe(status, now)).unwrap_or_default();

        let mut updates = vec![observed(MigrationObservation::Status(status), Source::Migration)];
        for (since, change) in changes {
            let when = EventTime::Between(since, now);
            let event = Event {
                when,
                source: Source::Migration,
                offset: None,
                batch,
                change: Change::Migration(change),
            };
            updates.push(ClusterUpdate::Events(vec![event]));
        }

        for update in updates {
            if sender.send(update).await.is_err() {
                return;
            }
        }
        if source.changed().await.is_err() {
            return;
        }
    }
}

pub(super) fn observed(seen: MigrationObservation, source: Source) -> ClusterUpdate {
    ClusterUpdate::Observed(Observation::Migration(ObservedValue::new(seen, system_time(), source)))
}
