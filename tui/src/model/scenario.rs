//! Scenario of the Lab that is playing, and the messages between the core and its player.

use std::sync::Arc;

use kr_monitor::lab::scenario::{ScenarioId, ScenarioProgress, StepProgress};

/// Name that the screen gives to the cluster of a scenario.
pub const TEMPORARY_CLUSTER: &str = "temporary cluster of the Lab";

/// Scenario from its start until its cluster is deleted and its error, if any, is closed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioRun {
    /// Scenario.
    pub id: ScenarioId,
    /// Phase.
    pub phase: ScenarioPhase,
    /// Index of the finished step to which the user has gone back; `None` while the current one is shown.
    pub earlier_step: Option<usize>,
}

/// Phase of a [`ScenarioRun`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScenarioPhase {
    /// Its cluster is starting.
    Preparing,
    /// It is at one of its steps.
    Playing(Arc<ScenarioProgress>),
    /// Its cluster is being deleted.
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

    /// Returns the index of the step on the page.
    pub fn shown_index(&self) -> Option<usize> {
        self.progress().map(|progress| self.earlier_step.unwrap_or(progress.current))
    }

    /// Returns the step on the page.
    pub fn shown_step(&self) -> Option<&StepProgress> {
        self.progress()?.steps.get(self.shown_index()?)
    }
}

/// Request to the player.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScenarioRequest {
    /// Starts a scenario.
    Start(ScenarioId),
    /// Begins the next step.
    NextStep,
    /// Ends the scenario, and deletes its cluster.
    Leave,
}

/// Message of the player.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScenarioUpdate {
    /// Current state.
    Progress(Arc<ScenarioProgress>),
    /// The cluster is deleted. The error says why the scenario has failed.
    Ended(Result<(), String>),
}
