//! Everything that belongs to one cluster or recording on the screen: its recorder, its poller and their messages.
//!
//! `:ctx` replaces the whole session. Each one has its own channels, so that a late message about the old cluster
//! cannot reach the model of the new one.

use std::io;
use std::sync::Arc;

use tokio::sync::mpsc;

use crate::command_runner::{self, CommandRunner};
use crate::model::cluster_state::ClusterState;
use crate::model::contexts::ContextSummary;
use crate::model::playback::PlaybackPosition;
use crate::model::{Model, Settings};
use crate::msg::{Msg, PollerCommand};
use crate::poller::{self, PollOptions};
use crate::recording::{Recorder, RecordingBuffer, RecordingError, RecordingStore, ScreenState};
use crate::snapshot::Time;

/// Capacity of a queue of messages to the core. Senders wait while it is full.
pub(crate) const MESSAGES: usize = 1_024;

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
    pub messages: mpsc::Receiver<Msg>,
    /// Requests to the poller.
    pub intents: mpsc::UnboundedSender<PollerCommand>,
    /// Recorder or player.
    pub recorder: Recorder,
}

impl Session {
    /// Starts to observe a cluster. The poller has its own thread, so that large responses do not delay keys.
    pub fn live(model: &Model, access: ClusterAccess, store: Option<RecordingStore>) -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let (sender, messages) = mpsc::channel(MESSAGES);
        let (intents, wanted) = mpsc::unbounded_channel();
        let ClusterAccess { settings, client, runner } = access;
        let screen_state = ScreenState { settings, size: model.size, cluster_state: (*model.live).clone() };
        let recorder = Recorder::record(screen_state, store, sender.clone())?;
        let (runtime, options) = (runtime?, PollOptions::new(client.clone()));
        let poll = move |wanted, sender| poller::run(options, wanted, sender);
        let thread = std::thread::Builder::new().name("kr-tui-poll".to_owned());
        thread.spawn(move || runtime.block_on(command_runner::run(runner, client, wanted, sender, poll)))?;
        Ok(Self { messages, intents, recorder })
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
            let screen_state = buffer.reader_at(PlaybackPosition::at(at)).map_err(damaged)?.screen_state;
            let mut cluster = ClusterState { zone: zone.clone(), ..screen_state.cluster_state };
            cluster.settle();
            io::Result::Ok(Arc::new(cluster))
        };
        model.live = cluster_at(end)?;
        model.frozen = Some(cluster_at(from)?);
        model.playback.moment = Some(PlaybackPosition::at(from));
        model.playback.replay = Some(speed);
        model.playback.is_playing = true;
        let (sender, messages) = mpsc::channel(MESSAGES);
        // A replay has no poller.
        let (intents, _) = mpsc::unbounded_channel();
        Ok(Self { messages, intents, recorder: Recorder::play(buffer, from, speed, sender)? })
    }
}
