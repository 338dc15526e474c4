//! Reports the signs of a migration that the cluster itself shows: the modes of the brokers, and dual write.

use kr_wire::ids::NodeId;

use super::Poller;
use super::migration::observed;
use super::requests::HealthyBrokers;
use super::schedule::PollTask;
use crate::snapshot::migration::MigrationObservation;
use crate::snapshot::{Mode, Source};

impl Poller {
    /// Reports the mode of a broker if it is new. Returns false if the receiver of the updates was dropped.
    pub(super) async fn report_mode(&mut self, id: NodeId, mode: Option<Mode>) -> bool {
        let Some(mode) = mode else { return true };
        let before = self.modes.insert(id, mode);
        if before == Some(mode) {
            return true;
        }

        let is_mixed = self.modes.values().any(|other| *other != mode);
        if before.is_some() || is_mixed {
            self.polls.ask_now(PollTask::Quorum);
            self.polls.ask_now(PollTask::Shape);
        }
        self.sender.send(observed(MigrationObservation::Broker(id, mode), Source::ApiVersions)).await.is_ok()
    }

    /// Reports the start and the end of dual write. Returns false if the receiver of the updates was dropped.
    pub(super) async fn report_dual_write(&mut self) -> bool {
        let is_dual_write = self.follows_log && self.from_log.as_ref().is_some_and(|log| log.is_dual_write);
        if std::mem::replace(&mut self.is_dual_write, is_dual_write) == is_dual_write {
            return true;
        }
        self.sender
            .send(observed(MigrationObservation::DualWrite(is_dual_write), Source::MetadataLog))
            .await
            .is_ok()
    }

    /// Returns the healthy brokers, first those in KRaft mode, because the others cannot describe the quorum.
    pub(super) fn brokers_for_quorum(&self) -> HealthyBrokers {
        let mut brokers: Vec<NodeId> = self.healthy.iter().copied().collect();
        brokers.sort_by_key(|id| self.modes.get(id) != Some(&Mode::KRaft));
        brokers.into()
    }
}
