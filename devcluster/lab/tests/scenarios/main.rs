//! Plays every scenario, and compares its bars and the figures of its captions with the files of the nodes.
//!
//! `KR_TEST_SEEDS=0..20` plays each one 20 times in a row.

mod bars;
mod figures;
mod files;
mod player;

use kr_lab::{LabError, scenario};
use kr_monitor::lab::scenario::{ScenarioId, StepState};
use kr_test_support::sample::sample;

use crate::player::{play, try_to_play};

/// Seconds for which a step without its actions must keep waiting. That is longer than the session of a broker.
const WATCHED_SECONDS: u64 = 12;

#[tokio::test]
async fn step_without_its_actions_does_not_complete() {
    let with_actions = |id| {
        let steps = scenario(id).steps.into_iter().enumerate().skip(1);
        steps.filter(|(_, step)| !step.actions.is_empty()).map(move |(index, _)| (id, index))
    };
    let cases = Vec::from_iter(ScenarioId::ALL.into_iter().flat_map(with_actions));

    for (id, index) in sample("steps", 2, cases) {
        let mut harmless = scenario(id);
        harmless.steps[index].actions = &[];

        play(&harmless, async |player| {
            player.play_steps(index).await;
            player.press_enter().await;
            let has_waited = |state: &StepState| match state {
                StepState::Waiting { waited, .. } => waited.as_secs() >= WATCHED_SECONDS,
                other => panic!("{id:?}, step {index}: {other:?}"),
            };
            player.wait_for_state(has_waited).await;
        })
        .await;
    }
}

#[tokio::test]
async fn step_completes_if_somebody_else_has_caused_its_event() {
    play(&scenario(ScenarioId::LeaderDies), async |player| {
        player.play_steps(2).await;
        player.supervisor().heal().await.unwrap();
        player.wait(|progress| bars::logs(&progress.steps[1].picture)[0].replicas[0].role == "in sync").await;

        player.press_enter().await;

        let state = player.wait_for_state(|state| !matches!(state, StepState::Waiting { .. })).await;
        assert!(
            matches!(&state, StepState::Done(caption) if caption.contains("rejoined the ISR")),
            "{state:?}"
        );
    })
    .await;
}

#[tokio::test]
async fn leaving_before_the_first_step_deletes_the_cluster() {
    play(&scenario(ScenarioId::Acks), async |_| {}).await;
}

#[tokio::test]
async fn scenario_ends_with_an_error_if_its_cluster_is_stopped() {
    let result = try_to_play(&scenario(ScenarioId::TopicCreated), async |player| {
        player.play_steps(1).await;
        player.supervisor().down().await.unwrap();
        player.wait_for_end().await;
    })
    .await;

    assert!(matches!(result, Err(LabError::Stopped)), "{result:?}");
}
