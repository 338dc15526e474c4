//! Keys and messages of the Lab's scenarios. The player decides when a step is done; this only passes requests on.

use kr_monitor::lab::scenario::{ScenarioId, StepState};

use super::action_menu;
use crate::change::RiskLevel;
use crate::model::Model;
use crate::model::msg::Cmd;
use crate::model::scenario::{ScenarioPhase, ScenarioRequest, ScenarioRun, ScenarioUpdate};

/// Starts a scenario, if faults are allowed.
pub fn start(model: &mut Model, id: ScenarioId) -> Vec<Cmd> {
    if let Some(obstacle) = action_menu::forbidden(model, RiskLevel::Lab) {
        return model.notify(obstacle);
    }
    model.notice = None;
    model.scenario = Some(ScenarioRun { id, phase: ScenarioPhase::Preparing });
    vec![Cmd::Scenario(ScenarioRequest::Start(id))]
}

/// Begins the next step, or leaves after the last one.
pub fn next_step(model: &mut Model) -> Vec<Cmd> {
    if let Some(obstacle) = action_menu::forbidden(model, RiskLevel::Lab) {
        return model.notify(obstacle);
    }
    let Some(progress) = model.scenario.as_ref().and_then(ScenarioRun::progress) else { return Vec::new() };

    match (&progress.current_step().state, progress.next_step()) {
        (StepState::Done(_), Some(_)) => vec![Cmd::Scenario(ScenarioRequest::NextStep)],
        (StepState::Done(_), None) => leave(model),
        // The page says what the step is waiting for.
        _ => Vec::new(),
    }
}

/// Ends the scenario, or closes its error.
pub fn leave(model: &mut Model) -> Vec<Cmd> {
    let Some(run) = &mut model.scenario else { return Vec::new() };
    match run.phase {
        ScenarioPhase::Preparing | ScenarioPhase::Playing(_) => {
            run.phase = ScenarioPhase::Leaving;
            return vec![Cmd::Scenario(ScenarioRequest::Leave)];
        }
        ScenarioPhase::Leaving => {}
        ScenarioPhase::Failed(_) => model.scenario = None,
    }
    Vec::new()
}

/// Applies a message of the player.
pub fn apply_update(model: &mut Model, update: ScenarioUpdate) {
    let Some(run) = &mut model.scenario else { return };
    match update {
        // Reports are still on their way when the user leaves.
        ScenarioUpdate::Progress(_) if run.phase == ScenarioPhase::Leaving => {}
        ScenarioUpdate::Progress(progress) => run.phase = ScenarioPhase::Playing(progress),
        ScenarioUpdate::Ended(Err(error)) => run.phase = ScenarioPhase::Failed(error),
        ScenarioUpdate::Ended(Ok(())) => {
            model.scenario = None;
            model.show_notice("the scenario has ended: its faults are undone, and its topic is deleted");
        }
    }
}
