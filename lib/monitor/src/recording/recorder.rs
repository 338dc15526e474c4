//! Thread that records messages, writes them to a file, finds moments and plays recordings. It is the
//! only owner of the buffer, so neither a slow disk nor a search delays keys.
//!
//! If writing to the disk fails, only the file ends. Earlier moments can still be shown.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc as thread_channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use tokio::sync::mpsc;

use super::file::RecordingFile;
use super::keep::{FILE_BYTES, RecordingStore};
use super::playback::{RecorderUpdate, RecordingStatus};
use super::{RecordedState, RecordingBuffer, RecordingReader};
use crate::clock::system_time;
use crate::cluster_update::{ClusterUpdate, PastState};
use crate::recording::RecordedMessage;
use crate::recording::playback::{PlaybackPosition, PlaybackRequest, PlaybackState};
use crate::snapshot::Time;

/// Capacity of the thread's queue. If it is full, the thread is too slow and the recording ends.
const WAITING: usize = 8192;

/// Size of the buffer in memory; sufficient for hours of a large cluster or days of a small one.
const BUFFER_BYTES: usize = 24 * 1024 * 1024;

/// Size of the buffer for the time before the start.
const PAST_BYTES: usize = 16 * 1024 * 1024;

/// Maximum time until recorded data is written.
const FLUSH: Duration = Duration::from_secs(5);

/// Interval between steps of a replay.
const STEP: Duration = Duration::from_millis(100);

/// Minimum gap between messages that playback skips.
const SKIPPED_GAP: Duration = Duration::from_secs(5);

/// Size that stands for a missing file.
const NO_FILE: u64 = u64::MAX;

enum RecorderMessage {
    Record(Time, Box<RecordedMessage>),
    PlaybackRequest(PlaybackRequest),
}

/// Handle of the thread. Dropping it writes the remaining data.
#[derive(Debug)]
pub struct Recorder {
    orders: Option<thread_channel::SyncSender<RecorderMessage>>,
    bytes: Arc<AtomicU64>,
    thread: Option<JoinHandle<()>>,
}

impl Recorder {
    /// Starts a recording with the state `state`. With a store, it is also written to a file.
    pub fn record(
        state: RecordedState,
        store: Option<RecordingStore>,
        sender: mpsc::Sender<RecorderUpdate>,
    ) -> std::io::Result<Self> {
        Self::start(sender, move |mut work| {
            work.buffer = RecordingBuffer::new(BUFFER_BYTES, state);
            work.store = store;
            work.write_to_file(true);
            work
        })
    }

    /// Plays a recording from a moment on. `speed` is a multiple of real time.
    pub fn play(
        buffer: RecordingBuffer,
        from: Time,
        speed: f64,
        sender: mpsc::Sender<RecorderUpdate>,
    ) -> std::io::Result<Self> {
        Self::start(sender, move |mut work| {
            work.buffer = buffer;
            work.past = past_of(&work.buffer);
            work.speed = speed;
            work.shown = from;
            work.play();
            work
        })
    }

    fn start(
        sender: mpsc::Sender<RecorderUpdate>,
        prepare: impl FnOnce(RecorderThread) -> RecorderThread + Send + 'static,
    ) -> std::io::Result<Self> {
        let (orders, inbox) = thread_channel::sync_channel(WAITING);
        let bytes = Arc::new(AtomicU64::new(NO_FILE));
        let shown = Arc::clone(&bytes);
        let thread = std::thread::Builder::new().name("kr-tui-recorder".to_owned());
        let thread = thread.spawn(move || prepare(RecorderThread::new(sender, shown)).run(&inbox))?;
        Ok(Self { orders: Some(orders), bytes, thread: Some(thread) })
    }

    /// Records a message. Returns false if the thread is too slow. The recording then ends, because the meaning of
    /// later messages depends on the missing ones.
    pub fn record_message(&mut self, at: Time, msg: RecordedMessage) -> bool {
        let Some(orders) = &self.orders else { return true };
        if orders.try_send(RecorderMessage::Record(at, Box::new(msg))).is_ok() {
            return true;
        }
        self.orders = None;
        false
    }

    /// Sends a request to the thread.
    pub fn request(&self, request: PlaybackRequest) {
        // If the queue is full, the user has sent too many requests, so this one is dropped.
        if let Some(orders) = &self.orders {
            let _ = orders.try_send(RecorderMessage::PlaybackRequest(request));
        }
    }

    /// Returns the size of the file in bytes, or `None` if there is no file.
    pub fn bytes(&self) -> Option<u64> {
        let bytes = self.bytes.load(Ordering::Relaxed);
        self.orders.as_ref().map(|_| bytes).filter(|bytes| *bytes != NO_FILE)
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        self.orders = None;
        if let Some(thread) = self.thread.take() {
            // The thread ends when the channel is closed.
            let _ = thread.join();
        }
    }
}

/// State of playback.
struct PlayingState {
    head: RecordingReader,
    /// Moment that was shown at the time `since`.
    from: Time,
    since: Instant,
}

struct RecorderThread {
    buffer: RecordingBuffer,
    /// State before the buffer.
    past: Option<RecordingBuffer>,
    store: Option<RecordingStore>,
    file: Option<RecordingFile>,
    bytes: Arc<AtomicU64>,
    sender: mpsc::Sender<RecorderUpdate>,
    playing: Option<PlayingState>,
    speed: f64,
    /// Displayed moment while a recording is played.
    shown: Time,
}

impl RecorderThread {
    fn new(sender: mpsc::Sender<RecorderUpdate>, bytes: Arc<AtomicU64>) -> Self {
        let buffer = RecordingBuffer::new(0, RecordedState::default());
        Self {
            buffer,
            past: None,
            store: None,
            file: None,
            bytes,
            sender,
            playing: None,
            speed: 1.0,
            shown: Time::default(),
        }
    }

    fn run(mut self, inbox: &thread_channel::Receiver<RecorderMessage>) {
        loop {
            let patience = if self.playing.is_some() { STEP } else { FLUSH };
            let first = match inbox.recv_timeout(patience) {
                Ok(order) => Some(order),
                Err(thread_channel::RecvTimeoutError::Timeout) => None,
                Err(thread_channel::RecvTimeoutError::Disconnected) => break,
            };
            if first.is_none() {
                self.buffer.close();
            }
            // If several moments were requested, only the last one is needed.
            let mut wanted = None;
            for order in first.into_iter().chain(inbox.try_iter().take(WAITING)) {
                match order {
                    RecorderMessage::Record(at, msg) => self.record_message(at, &msg),
                    RecorderMessage::PlaybackRequest(PlaybackRequest::Show(moment)) => wanted = Some(moment),
                    RecorderMessage::PlaybackRequest(request) => self.handle(request),
                }
            }
            if let Some(moment) = wanted {
                self.playing = None;
                self.show(moment);
            }
            self.advance_playback();
            self.write();
        }
        self.buffer.close();
        self.write();
    }

    fn record_message(&mut self, at: Time, msg: &RecordedMessage) {
        if let RecordedMessage::Cluster(ClusterUpdate::Past(past)) = msg {
            let buffer = self.past.get_or_insert_with(|| past_buffer(self.buffer.state()));
            record_past(buffer, past);
        }
        self.buffer.record(at, msg);
    }

    fn handle(&mut self, request: PlaybackRequest) {
        match request {
            PlaybackRequest::Show(moment) => self.show(moment),
            PlaybackRequest::Play => self.play(),
            PlaybackRequest::Hold => self.playing = None,
            PlaybackRequest::Record(is_wanted) => self.write_to_file(is_wanted),
        }
    }

    /// Finds a moment and sends its state.
    fn show(&mut self, moment: PlaybackPosition) {
        let begins = self.buffer.span().map_or(Time::default(), |(first, _)| first);
        let shown = match self.past.as_mut().filter(|past| moment.at < begins && !past.is_empty()) {
            Some(past) => past.state_at(PlaybackPosition::at(moment.at)),
            None => self.buffer.state_at(moment),
        };
        let Ok(shown) = shown else { return self.report_damage() };
        self.shown = shown.cluster_state.now;
        let _ =
            self.sender.blocking_send(RecorderUpdate::Shown(PlaybackState { wanted: Some(moment), ..shown }));
    }

    fn send_playback_state(&mut self, head: &mut RecordingReader, wanted: Option<PlaybackPosition>) {
        head.state.cluster_state.settle();
        let cluster_state = Arc::new(head.state.cluster_state.clone());
        // Sending fails only if the terminal UI has ended.
        let _ = self.sender.blocking_send(RecorderUpdate::Shown(PlaybackState { cluster_state, wanted }));
    }

    /// Continues playback from the displayed moment, or from the beginning if that is the end.
    fn play(&mut self) {
        let Some((first, last)) = self.buffer.span() else { return };
        let from = if self.shown >= last || self.shown < first { first } else { self.shown };
        match self.buffer.reader_at(PlaybackPosition::at(from)) {
            Ok(mut head) => {
                self.send_playback_state(&mut head, None);
                self.playing = Some(PlayingState { head, from, since: Instant::now() });
            }
            Err(_) => self.report_damage(),
        }
    }

    /// Shows the state after the messages since the last playback step.
    fn advance_playback(&mut self) {
        let Some(mut playing) = self.playing.take() else { return };
        let passed = playing.since.elapsed().mul_f64(self.speed);
        let mut now = Time(playing.from.0 + i64::try_from(passed.as_millis()).unwrap_or(i64::MAX / 2));
        let Ok(next) = playing.head.next_at(&self.buffer) else { return self.report_damage() };
        let Some(next) = next else {
            // The end is reached; its state remains on the screen.
            let moment = PlaybackPosition::at(playing.head.clock);
            self.shown = moment.at;
            return self.send_playback_state(&mut playing.head, Some(moment));
        };
        if next.since(now) > SKIPPED_GAP {
            (playing.from, playing.since, now) = (next, Instant::now(), next);
        }
        match playing.head.advance(&self.buffer, PlaybackPosition::at(now)) {
            Ok(true) => self.send_playback_state(&mut playing.head, None),
            Ok(false) => {}
            Err(_) => return self.report_damage(),
        }
        self.shown = now;
        self.playing = Some(playing);
    }

    fn report_damage(&mut self) {
        self.playing = None;
        let recording =
            RecordingStatus { path: None, error: Some("this part of the recording is damaged".into()) };
        let _ = self.sender.blocking_send(RecorderUpdate::Recording(recording));
    }

    /// Starts a file with the complete state, or ends it.
    fn write_to_file(&mut self, is_wanted: bool) {
        if is_wanted && self.file.is_some() {
            return;
        }
        if !is_wanted {
            self.buffer.close();
            self.write();
            self.file = None;
        } else if let Some(store) = &self.store {
            let path = store.path(&self.buffer.state().settings.cluster, system_time());
            match RecordingFile::create(&path, FILE_BYTES) {
                Ok(file) => {
                    self.file = Some(file);
                    store.tidy();
                }
                Err(error) => return self.file_failed(path, &error),
            }
        }
        self.buffer.keep_fresh(self.file.is_some());
        self.report_file(None);
    }

    fn write(&mut self) {
        let Some(file) = &mut self.file else { return };
        if let Err(error) = file.append(&self.buffer.take_fresh()) {
            let path = file.path().to_owned();
            self.file = None;
            self.buffer.keep_fresh(false);
            return self.file_failed(path, &error);
        }
        self.bytes.store(file.len(), Ordering::Relaxed);
    }

    fn file_failed(&mut self, path: PathBuf, error: &std::io::Error) {
        self.report_file(Some(format!("cannot record to {}: {error}", path.display()).into()));
    }

    fn report_file(&mut self, error: Option<Arc<str>>) {
        let path = self.file.as_ref().map(|file| file.path().display().to_string().into());
        self.bytes.store(self.file.as_ref().map_or(NO_FILE, RecordingFile::len), Ordering::Relaxed);
        let _ = self.sender.blocking_send(RecorderUpdate::Recording(RecordingStatus { path, error }));
    }
}

/// Creates the buffer for the time before the start. It takes only the settings and the expectations of a later state.
fn past_buffer(later: &RecordedState) -> RecordingBuffer {
    let mut state = RecordedState { settings: later.settings.clone(), ..RecordedState::default() };
    state.cluster_state.external.expectations = Arc::clone(&later.cluster_state.external.expectations);
    RecordingBuffer::new(PAST_BYTES, state)
}

/// Records the state before the start in a separate buffer, with its own clock.
fn record_past(buffer: &mut RecordingBuffer, past: &[PastState]) {
    for moment in past {
        buffer.record(moment.at, &RecordedMessage::Tick(moment.at));
        for seen in &moment.seen {
            buffer.record(moment.at, &RecordedMessage::Cluster(ClusterUpdate::Observed(seen.clone())));
        }
        if !moment.events.is_empty() {
            buffer.record(moment.at, &RecordedMessage::Cluster(ClusterUpdate::Events(moment.events.clone())));
        }
    }
}

/// Extracts the state before a buffer, which is near its start.
fn past_of(buffer: &RecordingBuffer) -> Option<RecordingBuffer> {
    /// Number of messages that are searched.
    const SEARCHED_MESSAGES: usize = 2_000;
    let mut past: Option<RecordingBuffer> = None;
    let mut head = buffer.head();
    for _ in 0..SEARCHED_MESSAGES {
        match head.read(buffer) {
            Ok(Some((_, RecordedMessage::Cluster(ClusterUpdate::Past(moments))))) => {
                record_past(past.get_or_insert_with(|| past_buffer(&head.state)), &moments);
            }
            Ok(Some(_)) => {}
            _ => break,
        }
    }
    past
}

#[cfg(test)]
mod tests;
