//! Plays a scenario: begins a step when the user asks for it, and ends it when its caption can be written.

use std::path::Path;
use std::rc::Rc;
use std::time::{Duration, Instant};

use kr_devcluster::Cluster;
use kr_monitor::clock::system_time;
use kr_monitor::lab::scenario::{Picture, ScenarioProgress, StepProgress, StepState};
use kr_text::causes::with_causes;
use tokio::sync::mpsc;
use tokio::task::{JoinSet, LocalSet};

use crate::action::StepAction;
use crate::command_line::command_line;
use crate::feeds::Observer;
use crate::observed::{Log, Observation, Observed};
use crate::pictures::picture;
use crate::scenario::{Scenario, Step};
use crate::stage::{Stage, start_cluster};

/// Time after which an event is overdue. The slowest one follows two of Kafka's broker sessions of 9 s.
const PATIENCE: Duration = Duration::from_secs(30);
/// Time for which a step may stay. The probes would fill the disk under a forgotten scenario.
const IDLE_LIMIT: Duration = Duration::from_secs(3600);
/// Time in which an empty replica is to catch up.
const COPY_SECONDS: u64 = 8;
/// Bytes that a probe writes per second, rounded up.
const PROBE_RATE: u64 = 10_000;

/// Reason why a scenario has ended by itself.
#[derive(Debug, thiserror::Error)]
pub enum LabError {
    /// The scenario has not started.
    #[error("cannot start a temporary cluster: {0}")]
    Preparation(String),
    /// The user has not asked for a step for a long time.
    #[error("the scenario has ended after an hour without a step")]
    Forgotten,
    /// Another process has ended the cluster.
    #[error("the temporary cluster was stopped from outside")]
    Stopped,
}

/// Plays a scenario on a new cluster in `root` until the sender of `next_step` is dropped, and then deletes the cluster. A
/// message there begins the next step, unless the current one is not done. `report` is called several times per second,
/// and must not block.
///
/// # Errors
/// Fails if the scenario ends before the user has asked for that.
pub async fn play(
    scenario: &Scenario,
    root: &Path,
    next_step: mpsc::Receiver<()>,
    report: &dyn Fn(ScenarioProgress),
) -> Result<(), LabError> {
    let cluster = start_cluster(scenario, root).await.map_err(LabError::Preparation)?;
    // The end of the set is the end of the scenario's clients.
    let result = LocalSet::new().run_until(play_on(&cluster, scenario, next_step, report)).await;
    cluster.crash().await;
    result
}

async fn play_on(
    cluster: &Cluster,
    scenario: &Scenario,
    mut next_step: mpsc::Receiver<()>,
    report: &dyn Fn(ScenarioProgress),
) -> Result<(), LabError> {
    let (sender, mut observations) = mpsc::unbounded_channel();
    let stage = tokio::select! {
        stage = Stage::open(cluster.clone(), scenario, Observer(sender)) => stage,
        () = async { while next_step.recv().await.is_some() {} } => return Ok(()),
    };
    let stage = stage.map_err(|error| LabError::Preparation(with_causes(&*error)))?;
    let mut run = Run::start(scenario, Rc::new(stage));

    while run.began.elapsed() < IDLE_LIMIT {
        tokio::select! {
            request = next_step.recv() => match request {
                Some(()) => run.advance(),
                None => return Ok(()),
            },
            Some(Ok(result)) = run.action.join_next() => run.end_action(result),
            Some(observation) = observations.recv() => {
                // Pictures and captions are made only from files that have just been read.
                let is_look = matches!(observation, Observation::Nodes(..));
                run.observed.add(observation);
                if is_look {
                    run.update();
                    report(run.progress());
                }
            }
            _ = cluster.ended() => return Err(LabError::Stopped),
        }
    }
    Err(LabError::Forgotten)
}

/// Step that has begun.
struct Begun {
    command: String,
    caption: Option<String>,
    picture: Picture,
}

/// Scenario that is playing.
struct Run<'a> {
    steps: &'a [Step],
    stage: Rc<Stage>,
    observed: Observed,
    /// Steps that have begun. The last one is the current one.
    begun: Vec<Begun>,
    began: Instant,
    /// Action of the current step that runs, and those after it.
    action: JoinSet<Result<(), String>>,
    pending: &'a [StepAction],
}

impl<'a> Run<'a> {
    fn start(scenario: &'a Scenario, stage: Rc<Stage>) -> Self {
        let cluster = &stage.cluster;
        let observed = Observed::new(cluster.cluster_dir().dir(), &cluster.state(), scenario.probes);
        let mut run = Self {
            steps: &scenario.steps,
            stage,
            observed,
            begun: Vec::new(),
            began: Instant::now(),
            action: JoinSet::new(),
            pending: &[],
        };
        run.advance();
        run
    }

    fn current(&self) -> usize {
        self.begun.len() - 1
    }

    /// Begins the next step if the current one is done.
    fn advance(&mut self) {
        let is_done = self.begun.last().is_none_or(|step| step.caption.is_some());
        let Some(step) = self.steps.get(self.begun.len()).filter(|_| is_done) else { return };

        let command = command_line(&self.stage, step.actions, self.observed.cast, self.copy_rate());
        self.begun.push(Begun { command, caption: None, picture: Picture::default() });
        self.began = Instant::now();
        self.observed.step_began = system_time();
        self.observed.step_began_at = self.observed.history.end;
        self.pending = step.actions;
        self.begin_action();
    }

    fn begin_action(&mut self) {
        let Some((&action, rest)) = self.pending.split_first() else { return };
        self.pending = rest;

        let (stage, cast, copy_rate) = (Rc::clone(&self.stage), self.observed.cast, self.copy_rate());
        self.action.spawn_local(async move {
            stage.perform(action, cast, copy_rate).await.map_err(|error| with_causes(&*error))
        });
    }

    fn end_action(&mut self, result: Result<(), String>) {
        // The next action may truncate records that have not been seen yet.
        self.observed.read_files();
        match result {
            Ok(()) => self.begin_action(),
            Err(error) => self.observed.failure = Some(error),
        }
    }

    /// Returns the throttle with which a replica copies the partition in a few seconds, in bytes per second.
    fn copy_rate(&self) -> u64 {
        let newest = self.observed.newest(Log::Partition);
        newest.map_or(0, |node| self.observed.files(Log::Partition, node).bytes()) / COPY_SECONDS + PROBE_RATE
    }

    /// Draws the current step, and ends it if its actions have succeeded and its event has been observed.
    fn update(&mut self) {
        let current = self.current();
        if current == 0 {
            self.observed.recast();
        }

        let (step, begun) = (&self.steps[current], &mut self.begun[current]);
        begun.picture = picture(&self.observed, step.subjects);
        if begun.caption.is_none() && self.action.is_empty() && self.observed.failure.is_none() {
            begun.caption = (step.caption)(&self.observed);
        }
    }

    fn progress(&self) -> ScenarioProgress {
        let step_progress = |(index, step): (usize, &Step)| {
            let begun = self.begun.get(index);
            StepProgress {
                instruction: self.observed.cast.fill(step.instruction),
                command: begun.map(|begun| begun.command.clone()).unwrap_or_default(),
                remark: step.remark,
                state: begun.map_or(StepState::Pending, |begun| self.state_of(step, begun)),
                picture: begun.map(|begun| begun.picture.clone()).unwrap_or_default(),
            }
        };

        ScenarioProgress {
            cluster: self.stage.cluster.state().name.clone(),
            bootstrap: self.stage.cluster.bootstrap(),
            steps: self.steps.iter().enumerate().map(step_progress).collect(),
            current: self.current(),
        }
    }

    fn state_of(&self, step: &Step, begun: &Begun) -> StepState {
        match (&begun.caption, &self.observed.failure) {
            (Some(caption), _) => StepState::Done(caption.clone()),
            (None, Some(error)) => StepState::Failed(error.clone()),
            (None, None) => StepState::Waiting {
                awaited: self.observed.cast.fill(step.awaited),
                waited: self.began.elapsed(),
                is_overdue: self.began.elapsed() >= PATIENCE,
                hindrance: self.observed.hindrance.clone(),
            },
        }
    }
}
