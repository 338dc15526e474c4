//! State of a migration from ZooKeeper to KRaft.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};

use super::ClusterState;
use crate::event::migration::MigrationChange;
use crate::format;
use crate::snapshot::migration::{MigrationObservation, MigrationStatus};
use crate::snapshot::{Broker, Known, Mode, ObservedValue, Time, UnknownReason};

/// Time for which a status is current. A read takes several seconds while a node is down.
const STATUS_CURRENT: Duration = Duration::from_secs(30);

/// Latest observations of a migration. Recordings store it after a base frame.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MigrationState {
    modes: BTreeMap<NodeId, Mode>,
    /// True if the metadata log shows that the controllers also write to ZooKeeper.
    pub is_dual_write: bool,
    /// Latest status; `None` if the poller has no source for it.
    pub status: Option<ObservedValue<Known<MigrationStatus>>>,
    /// Latest handover, with the time at which it was noticed.
    pub handover: Option<(Time, MigrationChange)>,
}

impl MigrationState {
    pub(super) fn observe(&mut self, seen: ObservedValue<MigrationObservation>) {
        match seen.value {
            MigrationObservation::Broker(id, mode) => _ = self.modes.insert(id, mode),
            MigrationObservation::DualWrite(is_dual_write) => self.is_dual_write = is_dual_write,
            MigrationObservation::Status(status) => {
                self.status = Some(ObservedValue::new(status, seen.as_of, seen.source));
            }
        }
    }
}

impl ClusterState {
    /// Returns true if the brokers or the metadata log show that a migration is under way.
    pub fn is_migrating(&self) -> bool {
        let mut in_service = self.brokers().iter().filter(|broker| !broker.is_fenced);
        self.migration.is_dual_write
            || in_service.any(|broker| self.migration.modes.get(&broker.id) == Some(&Mode::Migration))
    }

    /// Returns the mode of a broker. It is unknown while the broker is out of service, because a restart may change it.
    pub fn broker_mode(&self, broker: &Broker) -> Option<Mode> {
        if broker.is_fenced || self.is_silent(broker.id) {
            return None;
        }
        self.migration.modes.get(&broker.id).copied()
    }

    /// Returns a gap if the KRaft controllers are in charge and none answers. Perhaps only this machine cannot reach them.
    pub(super) fn migration_gap(&self) -> Option<String> {
        let status = self.migration_status()?.ok()?;
        let is_silent =
            status.is_taken_over() && status.quorum_leader == Ok(None) && self.known_quorum().is_none();
        is_silent.then(|| "the controller quorum: no active controller answers".to_owned())
    }

    /// Returns the status of the migration, which is unknown if it is outdated. Returns `None` without a source for it.
    pub fn migration_status(&self) -> Option<Known<&MigrationStatus>> {
        let seen = self.migration.status.as_ref()?;
        Some(match (&seen.value, self.outdated(seen.as_of, STATUS_CURRENT)) {
            (Err(reason), _) => Err(reason.clone()),
            (Ok(_), Some(age)) => {
                Err(UnknownReason::Unreachable(format!("no answer for {}", format::span(age)).into()))
            }
            (Ok(status), None) => Ok(status),
        })
    }
}
