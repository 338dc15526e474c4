//! Events of a migration, from the differences between its statuses. Pure.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::snapshot::Time;
use crate::snapshot::migration::{MigrationStatus, RegisteredController};

/// Step of a migration or of its rollback.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MigrationChange {
    /// Another phase began.
    Phase {
        /// Previous phase.
        from: Arc<str>,
        /// New phase.
        to: Arc<str>,
    },
    /// A KRaft controller took over from a broker, or the reverse.
    Handover {
        /// Previous controller.
        from: RegisteredController,
        /// New controller.
        to: RegisteredController,
    },
}

impl fmt::Display for MigrationChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Phase { from, to } => write!(f, "phase {from} -> {to}"),
            Self::Handover { from, to } => write!(f, "handover from {} to {}", from.name(), to.name()),
        }
    }
}

/// Compares each status with the last known values, so that an unreadable status hides no change.
#[derive(Debug, Default)]
pub(crate) struct MigrationDetector {
    phase: Option<(Time, Arc<str>)>,
    controller: Option<(Time, RegisteredController)>,
}

impl MigrationDetector {
    /// Returns the changes, each with the time at which the previous value was last seen.
    pub(crate) fn observe(&mut self, status: &MigrationStatus, now: Time) -> Vec<(Time, MigrationChange)> {
        let mut changes = Vec::new();
        if let Some(to) = status.registered_controller()
            && let Some((since, from)) = self.controller.replace((now, to))
            && from.is_kraft != to.is_kraft
        {
            changes.push((since, MigrationChange::Handover { from, to }));
        }

        if let Ok(to) = &status.phase
            && let Some((since, from)) = self.phase.replace((now, Arc::clone(to)))
            && from != *to
        {
            changes.push((since, MigrationChange::Phase { from, to: Arc::clone(to) }));
        }
        changes
    }
}
