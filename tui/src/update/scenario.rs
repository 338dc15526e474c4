//! Keys and messages of the Lab's scenarios. The player decides when a step is done; this only passes requests on.
//!
//! A scenario gets a new, read-only model for its temporary cluster. The model of the user's cluster waits inside it,
//! where no key reaches it, and returns when the scenario has ended.

use std::sync::Arc;

use kr_monitor::lab::scenario::{ScenarioId, StepState};
use kr_monitor::poller::displayed::DisplayedContent;
use kr_text::shell::option;

use super::action_menu::SHOWS_THE_PAST;
use crate::commands::ScenarioAction;
use crate::model::msg::Cmd;
use crate::model::scenario::{
    ScenarioPhase, ScenarioRequest, ScenarioRun, ScenarioUpdate, TEMPORARY_CLUSTER,
};
use crate::model::{Model, Page, Screen, Settings};

/// Starts a scenario.
pub fn start(model: &mut Model, id: ScenarioId) -> Vec<Cmd> {
    if model.playback.replay.is_some() {
        return model.notify("this is a recording: `kr tui` plays scenarios");
    }
    if model.frozen.is_some() {
        return model.notify(SHOWS_THE_PAST);
    }
    model.notice = None;

    // A recording goes on with the messages of the user's cluster.
    if !model.replays_keys {
        // The result of the change would never be shown.
        if model.under_way > 0 {
            return model.notify("a change is still running: wait for its result");
        }
        show_temporary_cluster(model);
    }
    model.scenario = Some(ScenarioRun { id, phase: ScenarioPhase::Preparing, earlier_step: None });
    vec![Cmd::Scenario(ScenarioRequest::Start(id))]
}

fn show_temporary_cluster(model: &mut Model) {
    let cluster = TEMPORARY_CLUSTER.to_owned();
    let settings = Settings { cluster, is_read_only: true, has_lab: true, ..Settings::default() };
    let mut temporary = model.for_other_cluster(settings);
    temporary.path = vec![Page::whole(Screen::Lab)];

    let user_model = std::mem::replace(model, temporary);
    model.user_model = Some(Arc::new(user_model));
}

/// Runs a command of the scenario that is playing.
pub fn run(model: &mut Model, action: ScenarioAction) -> Vec<Cmd> {
    let Some(run) = &mut model.scenario else { return Vec::new() };
    match action {
        ScenarioAction::Back => run.earlier_step = run.shown_index().and_then(|index| index.checked_sub(1)),
        ScenarioAction::NextStep if run.earlier_step.is_none() => return next_step(model),
        ScenarioAction::NextStep | ScenarioAction::Forward => {
            let current = run.progress().map_or(0, |progress| progress.current);
            run.earlier_step = run.earlier_step.map(|index| index + 1).filter(|index| *index < current);
        }
        ScenarioAction::Leave => return leave(model),
    }
    Vec::new()
}

/// Begins the next step, or leaves after the last one.
fn next_step(model: &mut Model) -> Vec<Cmd> {
    if model.frozen.is_some() {
        return model.notify(SHOWS_THE_PAST);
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
fn leave(model: &mut Model) -> Vec<Cmd> {
    let Some(run) = &mut model.scenario else { return Vec::new() };
    match run.phase {
        ScenarioPhase::Preparing | ScenarioPhase::Playing(_) => {
            run.phase = ScenarioPhase::Leaving;
            run.earlier_step = None;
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
        ScenarioUpdate::Progress(progress) => {
            if run.phase == ScenarioPhase::Preparing {
                model.settings.cli_options = option("-b", &progress.bootstrap);
                model.settings.dev_name.clone_from(&progress.cluster);
                // The poller starts only now, and has missed the requests of the page.
                model.focus = DisplayedContent::default();
            }
            run.phase = ScenarioPhase::Playing(progress);
        }
        ScenarioUpdate::Ended(result) => {
            let id = run.id;
            show_user_cluster(model);
            match result {
                Ok(()) => model.show_notice("the scenario has ended, and its cluster is deleted"),
                Err(error) => {
                    let phase = ScenarioPhase::Failed(error);
                    model.scenario = Some(ScenarioRun { id, phase, earlier_step: None });
                }
            }
        }
    }
}

fn show_user_cluster(model: &mut Model) {
    let Some(user_model) = model.user_model.take() else { return };
    let temporary = std::mem::replace(model, Arc::unwrap_or_clone(user_model));
    model.continue_from(&temporary);
}
