//! Plays every scenario on a real cluster, and compares the figures of its captions with the files of the nodes.
//!
//! `KR_TEST_SEEDS=0..20` plays each one 20 times in a row, and `KR_TEST_PROFILE=real` with Kafka's timeouts.

mod figures;
mod files;
mod player;
mod safety;

use kr_lab::{StepAction, scenario};
use kr_monitor::lab::scenario::{ScenarioId, StepState};

use crate::player::User;

/// Seconds for which a step without its action must keep waiting. With the action, the slowest takes about three.
const WATCHED_SECONDS: u64 = 5;

#[tokio::test]
async fn scenario_without_its_fault_does_not_complete() {
    let user = User::start().await;
    let wants_all = std::env::var("KR_TEST_CASES").is_ok_and(|cases| cases == "all");

    for id in ScenarioId::ALL {
        let steps = scenario(id).steps;
        let with_action = (1..steps.len()).filter(|index| steps[*index].action != StepAction::Watch);
        for index in with_action.take(if wants_all { steps.len() } else { 1 }) {
            let mut harmless = scenario(id);
            harmless.steps[index].action = StepAction::Prepare;

            let script = async |player: &mut player::Player| {
                player.play_steps(index).await;
                player.press_enter().await;
                player
                    .wait_for_state(|state| match state {
                        StepState::Waiting { waited, .. } => waited.as_secs() >= WATCHED_SECONDS,
                        other => panic!("{id:?}, step {index}: {other:?}"),
                    })
                    .await;
            };
            user.play(&harmless, script).await;
        }
    }
}
