//! Steps that change connectors of Kafka Connect.

use kr_client::safety::Operation;
use kr_connect::{Difference, TargetState};
use kr_text::count::counted;
use kr_text::list::comma_separated;

use super::row::{ReviewRow, Sign, Subject};
use super::verdict::{Review, Step};
use crate::connectors::{ConnectorAction, ConnectorSteps};
use crate::finding::{Finding, Loss};

/// Describes the actions on connectors as one step. Reports what an undo cannot restore, and workers
/// that belong to another Kafka cluster.
pub(super) fn change(steps: &ConnectorSteps, review: &mut Review) -> Step {
    let mut step = Step { only_adds: true, ..Step::default() };
    let mut verbs = Vec::new();
    for (name, action) in &steps.actions {
        let verb = verb(action);
        if !verbs.contains(&verb) {
            verbs.push(verb);
        }
        step.only_adds &= matches!(
            action,
            ConnectorAction::Restart { is_only_failed: true, .. }
                | ConnectorAction::SetState { after: TargetState::Running, .. }
        );
        step.operations.push(action.operation());
        step.targets.push(name.clone());
        add_effects(name, action, &mut step);

        if let ConnectorAction::Restore(_, state @ (TargetState::Paused | TargetState::Stopped)) = action {
            step.operations.push(Operation::CONNECT_STATE);
            review.report([Finding::note(format!(
                "on workers before Kafka 3.7, connector \"{name}\" runs briefly before it is {}",
                state.name()
            ))]);
        }

        // An update loses nothing that the user has not replaced on purpose.
        let finding = |text| {
            if deletes_or_resets(action) {
                Finding::consequence(Loss::Undo, text).predicted()
            } else {
                Finding::note(text)
            }
        };
        review.report(lost_secrets(name, action).map(finding));
        review.report(limit_of_undo(name, action).map(finding));
    }
    step.action = format!("{} {}", verbs.join(" or "), counted(steps.actions.len(), "connector"));

    if !steps.actions.is_empty()
        && let Some(id) = &steps.other_cluster
    {
        let text = format!("the workers belong to Kafka cluster {id}, which is not the selected one");
        review.report([Finding::consequence(Loss::SideEffect, text).predicted()]);
    }
    if steps.actions.values().any(deletes_or_resets) { step.requested(review) } else { step }
}

fn deletes_or_resets(action: &ConnectorAction) -> bool {
    matches!(
        action,
        ConnectorAction::Delete(_) | ConnectorAction::ResetOffsets { .. } | ConnectorAction::SetOffsets(_)
    )
}

fn lost_secrets(name: &str, action: &ConnectorAction) -> Option<String> {
    let lost = action.lost_secrets();
    (!lost.is_empty()).then(|| {
        let keys = comma_separated(&lost);
        format!("an undo cannot restore connector \"{name}\" without --secret, because the journal keeps no secrets: {keys}")
    })
}

/// Describes the limit of an undo if the journal cannot keep the earlier state or offsets of a connector.
fn limit_of_undo(name: &str, action: &ConnectorAction) -> Option<String> {
    let unknown_state = || {
        format!("the worker does not show if connector \"{name}\" is meant to be running, paused or stopped")
    };
    match action {
        ConnectorAction::ResetOffsets { .. } if action.undo().is_none() => Some(format!(
            "an undo cannot restore the offsets of connector \"{name}\", because they may contain a secret, and the journal keeps no secrets"
        )),
        ConnectorAction::SetState { before: None, after } => {
            Some(format!("{}, so an undo leaves it {}", unknown_state(), after.name()))
        }
        ConnectorAction::Delete(current) if current.summary().is_target_unknown => {
            Some(format!("{}, so an undo creates it running", unknown_state()))
        }
        ConnectorAction::Delete(current) | ConnectorAction::Configure { current, .. } => {
            current.config.masking_warning()
        }
        _ => None,
    }
}

fn verb(action: &ConnectorAction) -> &'static str {
    match action {
        ConnectorAction::Create(..) | ConnectorAction::Restore(..) => "create",
        ConnectorAction::Configure { .. } => "update",
        ConnectorAction::Restart { .. } => "restart",
        ConnectorAction::SetState { after: TargetState::Running, .. } => "resume",
        ConnectorAction::SetState { after, .. } => after.verb(),
        ConnectorAction::Delete(_) => "delete",
        ConnectorAction::ResetOffsets { .. } => "reset the offsets of",
        ConnectorAction::SetOffsets(_) => "set the offsets of",
    }
}

/// Adds the effect of an action on the connector `name` to the step, and a row for each config that changes.
fn add_effects(name: &str, action: &ConnectorAction, step: &mut Step) {
    let effect = match action {
        ConnectorAction::Create(config, _) | ConnectorAction::Restore(config, _) => {
            format!("a new {}", config.class())
        }
        ConnectorAction::Configure { current, config } => {
            for Difference { key, before, after } in current.config.differences(config) {
                let [before, after] =
                    [before, after].map(|value| value.unwrap_or_else(|| "(not set)".to_owned()));
                let detail = format!("{key} {before} -> {after}");
                step.rows.push(ReviewRow::new(Sign::Change, Subject::new("connector", name), detail));
            }
            "its tasks restart with the new config".to_owned()
        }
        ConnectorAction::Restart { current, is_only_failed: true } => {
            format!("restarts {}", current.failed_parts())
        }
        ConnectorAction::Restart { current, .. } => {
            format!("restarts the connector and {}", counted(current.tasks, "task"))
        }
        ConnectorAction::SetState { before, after } => {
            format!("{} -> {}", before.map_or("unknown", TargetState::name), after.name())
        }
        ConnectorAction::Delete(_) => {
            "its offsets remain, and a new connector with this name continues at them".to_owned()
        }
        ConnectorAction::ResetOffsets { offsets, .. } => {
            format!(
                "loses {}, and starts like a new connector; it may copy everything again",
                counted(offsets.len(), "offset")
            )
        }
        ConnectorAction::SetOffsets(offsets) => format!("gets {}", counted(offsets.len(), "offset")),
    };

    step.effects.push(format!("{name}: {effect}"));
}
