//! Controller as a replicated state machine, which answers requests with records.
//!
//! ```text
//! standby --activate--> active: requests -> Outcome { records } -> appended -> replay
//!    ^                     |
//!    +------ resign -------+   (the driver installs the last committed image)
//! ```
//! Requests change only state that is not recorded: broker sessions, recoveries, deadlines and the random generator.
//! Replaying the records changes the image. The node waits for commits.

mod acls;
mod alter_configs;
mod alter_partition;
mod assign_directories;
mod assignment;
mod client_quotas;
mod create_partitions;
mod create_topics;
mod delegation_tokens;
mod delete_topics;
mod elect_leaders;
mod election;
mod heartbeat;
mod leadership;
mod lifecycle;
mod liveness;
mod outcome;
mod producer_ids;
mod reassignment;
mod recovery;
mod register_broker;
mod scram_credentials;
mod settings;
#[cfg(test)]
mod tests;
mod update_features;

use std::collections::BTreeMap;

use kr_wire::ids::{NodeId, Offset};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::time::Mono;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;

use crate::image::{Image, ReplayError};
use lifecycle::Schedule;
use liveness::Liveness;
use recovery::Recoveries;

pub use acls::AclFilter;
pub use outcome::{Call, MAX_RECORDS, MutationBudget, Outcome};
pub use settings::ControllerConfig;
#[cfg(feature = "mutants")]
pub use settings::Mutants;
pub use update_features::QuorumKind;

/// Controller of a node, active or inactive.
#[derive(Debug)]
pub struct Controller {
    config: ControllerConfig,
    image: Image,
    rng: ChaCha8Rng,
    liveness: Liveness,
    recoveries: Recoveries,
    /// Schedule of periodic tasks. `None` if the controller is inactive.
    schedule: Option<Schedule>,
    quorum_kind: QuorumKind,
    /// True if an accepted request upgrades `kraft.version`, and the node has yet to do that.
    upgrades_quorum: bool,
}

impl Controller {
    /// Creates an inactive controller with an empty image.
    pub fn new(config: ControllerConfig, seed: u64) -> Self {
        Self {
            config,
            image: Image::new(),
            rng: ChaCha8Rng::seed_from_u64(seed),
            liveness: Liveness::default(),
            recoveries: Recoveries::default(),
            schedule: None,
            quorum_kind: QuorumKind::Static { obstacle: None },
            upgrades_quorum: false,
        }
    }

    /// Returns the image. On an active controller, it includes records that are not committed yet.
    pub fn image(&self) -> &Image {
        &self.image
    }

    /// Returns the end of each broker's session. Only the active controller has sessions.
    pub fn session_ends(&self) -> BTreeMap<NodeId, Mono> {
        self.liveness.ends()
    }

    /// Replaces the image by a committed one. Called while the controller is inactive.
    pub fn install(&mut self, image: Image) {
        self.image = image;
    }

    /// Replays a record that the active controller has appended at `offset`.
    ///
    /// # Errors
    /// The record contradicts the image. This is a bug, and the node must stop.
    pub fn replay(&mut self, record: &MetadataRecord, offset: Offset) -> Result<(), ReplayError> {
        self.image.apply(record)?;
        self.recoveries.replay(record, &self.image);
        match record {
            MetadataRecord::RegisterBroker(r) => self.liveness.set_registered_at(r.broker_id, offset),
            MetadataRecord::UnregisterBroker(r) => self.liveness.remove(r.broker_id),
            _ => {}
        }
        Ok(())
    }
}
