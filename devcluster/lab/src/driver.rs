//! Plays a scenario: begins a step when the user asks for it, and ends it when its caption can be written.

use std::rc::Rc;
use std::time::{Duration, Instant};

use kr_monitor::clock::system_time;
use kr_monitor::lab::scenario::{ScenarioProgress, StepProgress, StepState};
use kr_monitor::snapshot::Time;
use tokio::sync::mpsc;
use tokio::task::{JoinSet, LocalSet};

use crate::feeds::Feeds;
use crate::observed::{Observed, Outcome};
use crate::scenario::{Scenario, Step, StepAction};
use crate::stage::{LabError, Stage, UserCluster};

/// Time after which an event is overdue. The slowest one follows two of Kafka's broker sessions of 9 s.
const PATIENCE: Duration = Duration::from_secs(30);

/// Plays a scenario until the sender of `next_step` is dropped, and then cleans up. A message there begins the next step,
/// unless the current one is not done. `report` is called several times per second, and must not block.
///
/// # Errors
/// Fails if no cluster can be prepared, or if a fault or the topic is left on the user's cluster.
pub async fn play(
    scenario: &Scenario,
    cluster: &UserCluster,
    next_step: mpsc::Receiver<()>,
    report: &dyn Fn(ScenarioProgress),
) -> Result<(), LabError> {
    LocalSet::new().run_until(play_locally(scenario, cluster, next_step, report)).await
}

async fn play_locally(
    scenario: &Scenario,
    cluster: &UserCluster,
    mut next_step: mpsc::Receiver<()>,
    report: &dyn Fn(ScenarioProgress),
) -> Result<(), LabError> {
    let stage = Rc::new(Stage::prepare(scenario, cluster).await?);
    let mut feeds = Feeds::start(&stage.supervisor, &stage.client, scenario.probes);
    let mut run = Run::start(scenario, Rc::clone(&stage));

    loop {
        run.update();
        report(run.progress());
        tokio::select! {
            request = next_step.recv() => match request {
                Some(()) => run.advance(),
                None => break,
            },
            Some(Ok((began, outcome))) = run.action.join_next() => run.observed.end_action(began, outcome),
            observation = feeds.next() => run.observed.add(observation),
        }
    }

    feeds.stop().await;
    // On the user's cluster, a fault must not arrive after its undo.
    if stage.temporary_because().is_some() {
        run.action.abort_all();
    }
    while run.action.join_next().await.is_some() {}
    stage.clean_up().await
}

/// Scenario that is playing.
struct Run<'a> {
    steps: &'a [Step],
    stage: Rc<Stage>,
    observed: Observed,
    /// Index of the last step that has begun, and its start.
    current: usize,
    began: Instant,
    /// Captions of the steps that are done.
    captions: Vec<String>,
    /// Action of the current step, while it runs. It returns the time at which it took place.
    action: JoinSet<(Time, Outcome)>,
}

impl<'a> Run<'a> {
    fn start(scenario: &'a Scenario, stage: Rc<Stage>) -> Self {
        let observed = Observed::new(stage.cast.clone(), scenario.probes);
        let mut run = Self {
            steps: &scenario.steps,
            stage,
            observed,
            current: 0,
            began: Instant::now(),
            captions: Vec::new(),
            action: JoinSet::new(),
        };
        run.begin_step();
        run
    }

    fn is_step_done(&self) -> bool {
        self.captions.len() > self.current
    }

    fn advance(&mut self) {
        if self.is_step_done() && self.current + 1 < self.steps.len() {
            self.current += 1;
            self.begin_step();
        }
    }

    fn begin_step(&mut self) {
        self.began = Instant::now();
        let action = self.steps[self.current].action;
        if action == StepAction::Watch {
            return;
        }

        self.observed.begin_action();
        let stage = Rc::clone(&self.stage);
        let cast = self.observed.cast.clone();
        self.action.spawn_local(async move {
            match stage.check_before(action).await {
                Ok(()) => (system_time(), stage.perform(action, &cast).await),
                Err(refusal) => (system_time(), Outcome::Failed(refusal)),
            }
        });
    }

    /// Ends the current step if its action has succeeded and its event has been observed.
    fn update(&mut self) {
        // The roles follow the cluster until the first fault.
        if self.current == 0 {
            self.observed.recast();
        }

        let has_acted = matches!(self.observed.outcome, Some(Outcome::Done | Outcome::TimedOut(_)));
        if has_acted && !self.is_step_done() {
            self.captions.extend((self.steps[self.current].caption)(&self.observed));
        }
    }

    fn progress(&self) -> ScenarioProgress {
        let cast = &self.observed.cast;
        let step_progress = |(index, step): (usize, &Step)| StepProgress {
            instruction: cast.fill(step.instruction),
            command: self.stage.command(step.action, cast),
            zookeeper: step.zookeeper,
            subject: step.subject,
            state: self.state_of(index),
        };

        ScenarioProgress {
            cluster: self.stage.name.clone(),
            temporary_because: self.stage.temporary_because().map(str::to_owned),
            steps: self.steps.iter().enumerate().map(step_progress).collect(),
            current: self.current,
            controllers: self.observed.controllers.clone(),
            partition: self.observed.partition_view(),
            probes: self.observed.probes.clone(),
        }
    }

    fn state_of(&self, index: usize) -> StepState {
        match (self.captions.get(index), &self.observed.outcome) {
            (Some(caption), _) => StepState::Done(caption.clone()),
            (None, _) if index > self.current => StepState::Pending,
            (None, Some(Outcome::Failed(error))) => StepState::Failed(error.clone()),
            (None, _) => StepState::Waiting {
                awaited: self.observed.cast.fill(self.steps[index].awaited),
                waited: self.began.elapsed(),
                is_overdue: self.began.elapsed() >= PATIENCE,
                hindrance: self.observed.hindrance(),
            },
        }
    }
}
