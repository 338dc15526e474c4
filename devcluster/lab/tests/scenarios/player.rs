//! User who plays scenarios.

use std::path::PathBuf;
use std::time::Duration;

use kr_devcluster::{ClusterDir, Remote};
use kr_lab::{LabError, Scenario};
use kr_monitor::clock::system_time;
use kr_monitor::lab::scenario::{Picture, ScenarioProgress, StepState};
use tokio::sync::{mpsc, watch};

use crate::bars;

/// Deadline that only a hang can reach.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Runs a script while the scenario plays, and leaves it afterwards.
pub async fn play(scenario: &Scenario, script: impl AsyncFnOnce(&mut Player)) {
    try_to_play(scenario, script).await.unwrap();
}

/// Like [`play`], for a scenario that may fail. No cluster may remain.
pub async fn try_to_play(scenario: &Scenario, script: impl AsyncFnOnce(&mut Player)) -> Result<(), LabError> {
    kr_test_support::machine::raise_file_limit();
    let root = tempfile::tempdir().unwrap();
    let (next_step, requests) = mpsc::channel(1);
    let (reports, progress) = watch::channel(None);

    let playing = async {
        let report = move |progress| drop(reports.send_replace(Some(progress)));
        kr_lab::play(scenario, root.path(), requests, &report).await
    };
    let mut player = Player { next_step, progress, root: root.path().to_owned(), pressed_ms: 0 };
    let (result, ()) = tokio::join!(playing, async move { script(&mut player).await });

    assert!(ClusterDir::all(root.path()).is_empty());
    result
}

/// Step that is done.
#[derive(Debug)]
pub struct DoneStep {
    pub caption: String,
    /// Picture that has been compared with the files.
    pub picture: Picture,
    /// Times at which the user began it and saw its caption, in milliseconds since 1970.
    pub began_ms: i64,
    pub seen_ms: i64,
}

/// Keys and screen of a scenario.
pub struct Player {
    next_step: mpsc::Sender<()>,
    progress: watch::Receiver<Option<ScenarioProgress>>,
    root: PathBuf,
    pressed_ms: i64,
}

impl Player {
    /// Returns the latest progress.
    pub fn progress(&self) -> ScenarioProgress {
        self.progress.borrow().clone().expect("the scenario has started")
    }

    /// Returns the directory of the cluster on which the scenario runs.
    pub fn directory(&self) -> PathBuf {
        ClusterDir::of(&self.root, &self.progress().cluster).dir().to_owned()
    }

    /// Returns the connection that `kr dev` would use for that cluster.
    pub fn supervisor(&self) -> Remote {
        Remote::new(ClusterDir::of(&self.root, &self.progress().cluster).control_socket())
    }

    /// Begins the next step.
    pub async fn press_enter(&mut self) {
        let before = self.progress().current;
        self.pressed_ms = system_time().0;
        self.next_step.send(()).await.unwrap();
        self.wait(|progress| progress.current > before).await;
    }

    /// Plays the first steps to their captions, and checks their bars.
    pub async fn play_steps(&mut self, count: usize) -> Vec<DoneStep> {
        let mut steps = Vec::new();
        for index in 0..count {
            if index > 0 {
                self.press_enter().await;
            }
            let state = self.wait_for_state(|state| !matches!(state, StepState::Waiting { .. })).await;
            let StepState::Done(caption) = state else { panic!("{:#?}", self.progress()) };
            let seen_ms = system_time().0;
            let picture = self.checked_picture().await;
            steps.push(DoneStep { caption, picture, began_ms: self.pressed_ms, seen_ms });
        }
        steps
    }

    /// Returns a new picture, after comparing it with the files before and after it.
    async fn checked_picture(&mut self) -> Picture {
        let directory = self.directory();
        let before = bars::read(&directory, &self.progress().current_step().picture);
        self.progress.mark_unchanged();
        self.progress.changed().await.unwrap();

        let picture = self.progress().current_step().picture.clone();
        bars::check(&picture, &before, &bars::read(&directory, &picture));
        picture
    }

    /// Waits until the scenario has ended by itself.
    pub async fn wait_for_end(&self) {
        tokio::time::timeout(TIMEOUT, self.next_step.closed()).await.unwrap();
    }

    /// Waits for a state of the current step, and returns it.
    pub async fn wait_for_state(&mut self, is_wanted: impl Fn(&StepState) -> bool) -> StepState {
        self.wait(|progress| is_wanted(&progress.current_step().state)).await;
        self.progress().current_step().state.clone()
    }

    /// Waits for a state of the scenario.
    pub async fn wait(&mut self, is_wanted: impl Fn(&ScenarioProgress) -> bool) {
        let wanted = self.progress.wait_for(|progress| progress.as_ref().is_some_and(&is_wanted));
        let has_come = matches!(tokio::time::timeout(TIMEOUT, wanted).await, Ok(Ok(_)));
        assert!(has_come, "{:#?}", self.progress.borrow());
    }
}
