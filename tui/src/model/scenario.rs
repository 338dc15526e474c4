//! Scenario of the Lab that is playing, and the messages between the core and its player.

use std::sync::Arc;

use kr_monitor::lab::scenario::{ScenarioId, ScenarioProgress};

/// Scenario from its start until it has cleaned up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioRun {
    /// Scenario.
    pub id: ScenarioId,
    /// Phase.
    pub phase: ScenarioPhase,
}

/// Phase of a [`ScenarioRun`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScenarioPhase {
    /// Its cluster is being checked or started.
    Preparing,
    /// It is at one of its steps.
    Playing(Arc<ScenarioProgress>),
    /// Its faults are being undone.
    Leaving,
    /// It has ended with this error, which stays until the user closes it.
    Failed(String),
}

impl ScenarioRun {
    /// Returns the progress while the scenario is at one of its steps.
    pub fn progress(&self) -> Option<&ScenarioProgress> {
        match &self.phase {
            ScenarioPhase::Playing(progress) => Some(progress),
            _ => None,
        }
    }
}

/// Request to the player.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScenarioRequest {
    /// Starts a scenario.
    Start(ScenarioId),
    /// Begins the next step.
    NextStep,
    /// Undoes the faults, and ends the scenario.
    Leave,
}

/// Message of the player.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScenarioUpdate {
    /// Current state.
    Progress(Arc<ScenarioProgress>),
    /// The scenario has cleaned up, or has failed with this message.
    Ended(Result<(), String>),
}
