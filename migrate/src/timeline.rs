//! The phases that a cluster passes through during a migration, and the steps of the operator between them.
//!
//! [`crate::phase`] detects the current phase.

use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::Serialize;

/// The phases of a migration, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// A: brokers with ZooKeeper, and no migration.
    ZooKeeper,
    /// B: the controllers run and wait for the brokers.
    Controllers,
    /// C: brokers go into migration mode, one after the other.
    Brokers,
    /// D: the metadata is copied.
    Copy,
    /// E: a KRaft controller is active, and some brokers are in ZooKeeper mode. Changes are written to both sides.
    Hybrid,
    /// F: all brokers are KRaft brokers; everything is still written to ZooKeeper.
    DualWrite,
    /// G: ZooKeeper is no longer written to. There is no way back.
    Final,
}

impl Phase {
    /// All of them, in order.
    pub const ALL: [Self; 7] = [
        Self::ZooKeeper,
        Self::Controllers,
        Self::Brokers,
        Self::Copy,
        Self::Hybrid,
        Self::DualWrite,
        Self::Final,
    ];

    /// Its letter, `A` to `G`.
    pub fn letter(self) -> char {
        char::from(b'A' + self as u8)
    }

    /// Name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::ZooKeeper => "zookeeper",
            Self::Controllers => "controllers",
            Self::Brokers => "brokers",
            Self::Copy => "copy",
            Self::Hybrid => "hybrid",
            Self::DualWrite => "dual-write",
            Self::Final => "final",
        }
    }

    /// The last step that must still be possible in this phase; `None` when the migration is over.
    pub fn last_step(self) -> Option<Step> {
        match self {
            Self::ZooKeeper | Self::Controllers | Self::Brokers | Self::Copy | Self::Hybrid => {
                Some(Step::Kraft)
            }
            Self::DualWrite => Some(Step::Finalize),
            Self::Final => None,
        }
    }

    /// Description of the cluster in this phase.
    pub fn meaning(self) -> &'static str {
        match self {
            Self::ZooKeeper => "brokers with ZooKeeper, no migration",
            Self::Controllers => "the controllers run and wait for the brokers",
            Self::Brokers => "brokers restart in migration mode",
            Self::Copy => "the metadata is being copied",
            Self::Hybrid => "a KRaft controller is active; some brokers still use ZooKeeper mode",
            Self::DualWrite => "all brokers use KRaft mode; ZooKeeper still receives every change",
            Self::Final => "ZooKeeper is no longer used; no way back",
        }
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.letter(), self.name())
    }
}

impl FromStr for Phase {
    type Err = String;

    /// Reads a letter or a name, in any case.
    fn from_str(text: &str) -> Result<Self, String> {
        let is_meant = |phase: &Self| {
            text.eq_ignore_ascii_case(phase.name()) || text.eq_ignore_ascii_case(&phase.letter().to_string())
        };
        Self::ALL.into_iter().find(is_meant).ok_or_else(|| {
            let names = Self::ALL.map(|phase| format!("{}={}", phase.letter(), phase.name()));
            format!("unknown phase; use one of {}", names.join(", "))
        })
    }
}

/// Step of a migration that a check belongs to. It has the name of the phase that it leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Software, health and backup
    #[serde(rename = "zookeeper")]
    Prepare,
    /// Set up the controllers
    Controllers,
    /// Restart the brokers in migration mode; the metadata is copied
    #[serde(rename = "brokers")]
    Migrate,
    /// Restart the brokers in KRaft mode
    #[serde(rename = "dual-write")]
    Kraft,
    /// End the migration mode of the controllers; no way back after this step
    #[serde(rename = "final")]
    Finalize,
    /// Clean up after the migration
    Later,
}

impl Step {
    /// The phase before which a finding must be solved.
    pub fn phase(self) -> &'static str {
        match self {
            Self::Prepare => "zookeeper",
            Self::Controllers => "controllers",
            Self::Migrate => "brokers",
            Self::Kraft => "dual-write",
            Self::Finalize => "final",
            Self::Later => "later",
        }
    }
}
