//! Names and states of connectors, as several commands take and show them.

use kr_connect::{State, Summary};

use crate::commands::prelude::*;

/// Parses the name of a connector. An empty one would address the list of all.
pub(super) fn parse_name(text: &str) -> Result<String, String> {
    if text.trim().is_empty() { Err("the name is empty".to_owned()) } else { Ok(text.to_owned()) }
}

/// State of a connector.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub(super) struct StateFields {
    /// `running`, `failed`, `paused`, `stopped`, `unassigned`, `no-tasks` or `changing`.
    pub state: &'static str,
    /// Number of its tasks.
    pub tasks: usize,
    /// Number of those that run.
    pub running_tasks: usize,
    /// Ids of those that have failed.
    pub failed_tasks: Vec<i32>,
    /// First line of the root cause of the first failure.
    pub cause: Option<String>,
    #[serde(skip)]
    style: TextStyle,
}

impl StateFields {
    pub(super) fn of(summary: &Summary) -> Self {
        Self {
            state: summary.state.name(),
            tasks: summary.tasks,
            running_tasks: summary.running_tasks,
            failed_tasks: summary.failed_tasks.clone(),
            cause: summary.cause.clone(),
            style: match summary.state {
                State::Running => TextStyle::Good,
                State::Failed => TextStyle::Bad,
                State::Unassigned | State::NoTasks | State::Changing => TextStyle::Warning,
                State::Paused | State::Stopped => TextStyle::Plain,
            },
        }
    }

    pub(super) fn state_cell(&self) -> Cell {
        Cell::text(self.state).styled(self.style)
    }

    pub(super) fn tasks_cell(&self) -> Cell {
        Cell::text(format!("{}/{}", self.running_tasks, self.tasks))
    }
}
