//! Everything that belongs to one cluster or recording on the screen: its recorder, its poller and their messages.
//!
//! `:ctx` replaces the whole session. Each one has its own channels, so that a late message about the old cluster
//! cannot reach the model of the new one. The temporary cluster of a scenario has a second session.

use std::io;
use std::sync::Arc;

use kr_monitor::poller::{PollOptions, PollerCommand};
use kr_monitor::recording::playback::PlaybackPosition;
use kr_monitor::recording::{Recorder, RecordingBuffer, RecordingError, RecordingStore};
use kr_monitor::snapshot::Time;
use kr_monitor::state::ClusterState;
use tokio::sync::mpsc;

use crate::app::command_runner::{self, CommandRunner};
use crate::app::inbox::{self, Inbox};
use crate::app::scenario_player::ScenarioPlayer;
use crate::model::contexts::ContextSummary;
use crate::model::msg::TaskCommand;
use crate::model::{Model, Settings};

/// Means to observe and change a cluster.
#[derive(Clone)]
pub struct ClusterAccess {
    /// Name and permissions.
    pub settings: Settings,
    /// Connection options and safety rules.
    pub client: kr_client::Options,
    /// Runner of the changes.
    pub runner: Arc<dyn CommandRunner>,
}

/// Contexts of the configuration. The caller provides them, because this crate does not read the configuration. Both
/// calls may take long and run in their own thread. Errors are messages for the user.
pub trait Contexts: Send + Sync + 'static {
    /// Returns all contexts.
    fn list(&self) -> Result<Vec<ContextSummary>, String>;

    /// Returns the access to the cluster of a context, after one of its brokers has answered.
    fn connect(&self, name: &str) -> Result<ClusterAccess, String>;
}

/// Threads of one cluster or recording. Dropping the session ends them.
pub(crate) struct Session {
    /// Messages of the threads. Dropped first, because the recorder may be waiting to send one.
    pub inbox: Inbox,
    /// Requests to the poller.
    pub polls: mpsc::UnboundedSender<PollerCommand>,
    /// Requests to the command runner.
    pub tasks: mpsc::UnboundedSender<TaskCommand>,
    /// Recorder or player.
    pub recorder: Recorder,
    /// Player of the Lab's scenarios; absent in a replay.
    pub scenarios: Option<ScenarioPlayer>,
}

impl Session {
    /// Starts to observe a cluster. The poller has its own thread, so that large responses do not delay keys.
    pub fn live(model: &Model, access: ClusterAccess, store: Option<RecordingStore>) -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (outbox, inbox) = inbox::queues();
        let (polls, wanted_polls) = mpsc::unbounded_channel();
        let (tasks, wanted_tasks) = mpsc::unbounded_channel();
        let recorder = Recorder::record(model.recorded_state(), store, outbox.recorder.clone())?;
        let scenarios = Some(ScenarioPlayer::new(Arc::clone(&access.runner), outbox.other.clone()));

        let options = PollOptions {
            adviser: access.runner.adviser(),
            connect: access.runner.connect(),
            migration: access.runner.migration().map(|migration| migration.status),
            expectations: access.settings.expectations.clone(),
            ..PollOptions::new(access.client)
        };
        let work = move || {
            runtime.block_on(command_runner::run(access.runner, options, wanted_polls, wanted_tasks, outbox))
        };
        std::thread::Builder::new().name("kr-tui-poll".to_owned()).spawn(work)?;
        Ok(Self { inbox, polls, tasks, recorder, scenarios })
    }

    /// Ends the session after the cluster of its scenario is deleted. The error says why the scenario has failed.
    pub fn end(self) -> Result<(), String> {
        drop(self.inbox);
        self.scenarios.map_or(Ok(()), ScenarioPlayer::finish)
    }

    /// Prepares the model for a recording, and starts to play it from a time on.
    pub fn replay(
        model: &mut Model,
        mut buffer: RecordingBuffer,
        from: Time,
        speed: f64,
    ) -> io::Result<Self> {
        let end = buffer.span().map_or(from, |(_, last)| last);
        let zone = model.live.zone.clone();
        let mut cluster_at = |at: Time| {
            let damaged = |error: RecordingError| io::Error::new(io::ErrorKind::InvalidData, error);
            let recorded_state = buffer.reader_at(PlaybackPosition::at(at)).map_err(damaged)?.state;
            let mut cluster = ClusterState { zone: zone.clone(), ..recorded_state.cluster_state };
            cluster.settle();
            io::Result::Ok(Arc::new(cluster))
        };

        model.live = cluster_at(end)?;
        model.frozen = Some(cluster_at(from)?);
        model.playback.moment = Some(PlaybackPosition::at(from));
        model.playback.replay = Some(speed);
        model.playback.is_playing = true;

        let (outbox, inbox) = inbox::queues();
        // A replay has no poller and runs no commands.
        let (polls, _) = mpsc::unbounded_channel();
        let (tasks, _) = mpsc::unbounded_channel();
        let recorder = Recorder::play(buffer, from, speed, outbox.recorder)?;
        Ok(Self { inbox, polls, tasks, recorder, scenarios: None })
    }
}
