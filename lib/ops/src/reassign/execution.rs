//! Options for running a plan. [`crate::send`] runs it.

use std::path::PathBuf;
use std::time::Duration;

/// Execution options of a plan.
#[derive(Clone, Debug)]
pub struct ExecutionOptions {
    /// Maximum rate per broker in bytes per second.
    pub throttle: Option<u64>,
    /// Maximum rate per broker in bytes per second for moves between its directories.
    pub directory_throttle: Option<u64>,
    /// Number of partitions per wave; by default all.
    pub wave: Option<u32>,
    /// True if each wave waits until all other partitions are in sync.
    pub pauses_on_urp: bool,
    /// True if the reassignment is only started, without waiting for it.
    pub only_starts: bool,
    /// Interval between checks.
    pub interval: Duration,
}

impl ExecutionOptions {
    /// Returns true if the user has asked for any throttle.
    pub fn is_throttled(&self) -> bool {
        self.throttle.is_some() || self.directory_throttle.is_some()
    }

    /// Moves all partitions at once. With a throttle it waits for them, because the throttle must be removed afterwards.
    pub fn with(throttle: Option<u64>) -> Self {
        Self {
            throttle,
            directory_throttle: None,
            wave: None,
            pauses_on_urp: false,
            only_starts: throttle.is_none(),
            interval: Duration::from_secs(1),
        }
    }
}

impl Default for ExecutionOptions {
    fn default() -> Self {
        Self::with(None)
    }
}

/// Files and safety rules of the process that runs a plan.
#[derive(Clone, Debug, Default)]
pub struct ExecutionEnvironment {
    /// File that keeps the previous throttles until they are restored.
    pub throttle_file: Option<PathBuf>,
    /// False if the safety rules allow no change of configs that the user has not confirmed.
    pub may_restore_throttles: bool,
}
