//! Thread that plays a scenario of the Lab. The program does not end before the cluster of the scenario is deleted.

use std::sync::Arc;
use std::thread::JoinHandle;

use kr_monitor::lab::scenario::ScenarioId;
use tokio::sync::mpsc;

use crate::app::command_runner::CommandRunner;
use crate::model::msg::Msg;
use crate::model::scenario::{ScenarioRequest, ScenarioUpdate};

/// Player of a session. It plays one scenario at a time.
pub(crate) struct ScenarioPlayer {
    runner: Arc<dyn CommandRunner>,
    updates: mpsc::Sender<Msg>,
    /// Ends the scenario when dropped.
    next_step: Option<mpsc::Sender<()>>,
    /// Returns the result of the scenario if the core has not got it.
    thread: Option<JoinHandle<Result<(), String>>>,
}

impl ScenarioPlayer {
    /// Creates a player that reports to `updates`.
    pub fn new(runner: Arc<dyn CommandRunner>, updates: mpsc::Sender<Msg>) -> Self {
        Self { runner, updates, next_step: None, thread: None }
    }

    /// Carries out a request without waiting.
    pub fn request(&mut self, request: ScenarioRequest) {
        match request {
            ScenarioRequest::Start(id) => self.start(id),
            // If the queue is full, the step is about to begin anyway.
            ScenarioRequest::NextStep => self.next_step.iter().for_each(|sender| _ = sender.try_send(())),
            ScenarioRequest::Leave => self.next_step = None,
        }
    }

    fn start(&mut self, id: ScenarioId) {
        let (next_step, requests) = mpsc::channel(1);
        let runner = Arc::clone(&self.runner);
        let updates = self.updates.clone();

        self.next_step = Some(next_step);
        self.thread = Some(std::thread::spawn(move || {
            // If the queue is full, the next report replaces this one.
            let report =
                |progress| _ = updates.try_send(Msg::Scenario(ScenarioUpdate::Progress(Arc::new(progress))));
            let result = runner.play(id, requests, &report);

            let is_delivered =
                updates.blocking_send(Msg::Scenario(ScenarioUpdate::Ended(result.clone()))).is_ok();
            if is_delivered { Ok(()) } else { result }
        }));
    }

    /// Ends the scenario and waits until its cluster is deleted. The receiver of the updates must have been dropped.
    pub fn finish(self) -> Result<(), String> {
        drop(self.next_step);
        let Some(thread) = self.thread else { return Ok(()) };
        thread.join().unwrap_or_else(|_| Err("the scenario has ended unexpectedly".to_owned()))
    }
}
