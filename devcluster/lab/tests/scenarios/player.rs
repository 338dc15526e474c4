//! User with a dev cluster, who plays scenarios.

use std::path::PathBuf;
use std::time::Duration;

use kr_client::Options;
use kr_devcluster::{Cluster, ClusterDir, Profile, Spec, Up, up};
use kr_lab::{Scenario, UserCluster};
use kr_monitor::clock::system_time;
use kr_monitor::lab::scenario::{ScenarioProgress, StepState};
use tempfile::TempDir;
use tokio::sync::{mpsc, watch};

/// Deadline that only a hang can reach.
pub const TIMEOUT: Duration = Duration::from_secs(120);

pub struct User {
    pub cluster: Cluster,
    root: TempDir,
}

impl User {
    /// Starts a cluster with three combined nodes, as `kr dev up` does.
    pub async fn start() -> Self {
        Self::with(Spec::default()).await
    }

    pub async fn with(spec: Spec) -> Self {
        kr_test_support::machine::raise_file_limit();
        let is_real = std::env::var("KR_TEST_PROFILE").is_ok_and(|profile| profile == "real");
        let profile = is_real.then_some(Profile::Real);
        let spec = Spec { name: "mine".to_owned(), port: Some(0), profile, ..spec };

        let root = tempfile::tempdir().unwrap();
        let Up::Started(cluster) = up(root.path(), &spec).await.unwrap() else { panic!("it is new") };
        cluster.ready(TIMEOUT).await.unwrap();
        Self { cluster, root }
    }

    pub fn client_options(&self) -> Options {
        let mut options = Options::unguarded();
        options.set_bootstrap(&[self.cluster.bootstrap()]).unwrap();
        options
    }

    /// Runs a script while the scenario plays, and leaves it afterwards. No temporary cluster may remain.
    pub async fn play(&self, scenario: &Scenario, script: impl AsyncFnOnce(&mut Player)) {
        let directory = self.cluster.cluster_dir().clone();
        let cluster =
            UserCluster { directory, client: self.client_options(), cli_options: "-c mine".to_owned() };
        let (next_step, requests) = mpsc::channel(1);
        let (reports, progress) = watch::channel(None);

        let playing = async move {
            let report = |progress| drop(reports.send_replace(Some(progress)));
            kr_lab::play(scenario, &cluster, requests, &report).await.unwrap();
        };
        let root = self.root.path().to_owned();
        let watching = async move { script(&mut Player { next_step, progress, root, pressed_ms: 0 }).await };
        tokio::join!(playing, watching);

        let names: Vec<String> = ClusterDir::all(self.root.path()).iter().map(ClusterDir::name).collect();
        assert_eq!(names, ["mine"]);
    }
}

/// Step that is done.
#[derive(Debug)]
pub struct DoneStep {
    pub caption: String,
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

    /// Begins the next step.
    pub async fn press_enter(&mut self) {
        let before = self.progress().current;
        self.pressed_ms = system_time().0;
        self.next_step.send(()).await.unwrap();
        self.wait(|progress| progress.current > before).await;
    }

    /// Plays the first steps to their captions.
    pub async fn play_steps(&mut self, count: usize) -> Vec<DoneStep> {
        let mut steps = Vec::new();
        for index in 0..count {
            if index > 0 {
                self.press_enter().await;
            }
            let state = self.wait_for_state(|state| !matches!(state, StepState::Waiting { .. })).await;
            let StepState::Done(caption) = state else { panic!("{:#?}", self.progress()) };
            steps.push(DoneStep { caption, began_ms: self.pressed_ms, seen_ms: system_time().0 });
        }
        steps
    }

    /// Waits for a state of the current step, and returns it.
    pub async fn wait_for_state(&mut self, is_wanted: impl Fn(&StepState) -> bool) -> StepState {
        self.wait(|progress| is_wanted(&progress.current_step().state)).await;
        self.progress().current_step().state.clone()
    }

    async fn wait(&mut self, is_wanted: impl Fn(&ScenarioProgress) -> bool) {
        let wanted = self.progress.wait_for(|progress| progress.as_ref().is_some_and(&is_wanted));
        let has_come = matches!(tokio::time::timeout(TIMEOUT, wanted).await, Ok(Ok(_)));
        assert!(has_come, "{:#?}", self.progress.borrow());
    }
}
