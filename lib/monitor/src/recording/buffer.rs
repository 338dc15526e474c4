//! Recording in memory: compressed frames, of which the oldest are dropped when the buffer is full.
//!
//! All entries are written to a zstd stream that is flushed after each frame, so that data repeated every second needs
//! only a few bytes. From time to time the stream restarts with a base, which contains the complete state. This happens
//! when the data since the last base is at least as large as that base. It limits both the data that must be read to
//! show a moment and the size of the recording.

use std::collections::VecDeque;
use std::io::Write;
use std::sync::Arc;

use zstd::stream::write::Encoder;

use super::reader::RecordingReader;
use super::{RecordedEntry, RecordedState, RecordingError, stored};
use crate::lab::Lab;
use crate::recording::RecordedMessage;
use crate::recording::playback::{PlaybackPosition, PlaybackState};
use crate::snapshot::Time;
use crate::state::diagnosis::{Diagnosis, Watched};
use crate::state::migration::MigrationState;

/// Minimum size of the data between two bases.
const BASE_BYTES: usize = 64 * 1024;

/// Maximum time between base frames.
const BASE_MS: i64 = 30 * 60 * 1000;

/// Maximum time that a frame stays open, and thus the data that a crash can lose.
const FRAME_MS: i64 = 5000;

/// Uncompressed size of the entries after which a frame is closed.
const FRAME_BYTES: usize = 1024 * 1024;

/// Compression level of zstd. The state of 100,000 partitions needs 340 KB.
const LEVEL: i32 = 3;

/// Window size of zstd as a power of two: enough for repeated responses, with less memory than the default.
const WINDOW_LOG: u32 = 20;

/// Content of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FrameKind {
    /// Complete state, followed by messages. Reading can start here.
    Base,
    /// Messages since the previous frame.
    Entries,
}

/// Compressed entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// Content of the frame.
    pub kind: FrameKind,
    /// Time of the first entry.
    pub first: Time,
    /// Time of the last entry.
    pub last: Time,
    /// Number of events before the frame.
    pub events: u64,
    pub(super) bytes: Vec<u8>,
}

/// Size of the header: kind, first and last time, number of events.
const HEADER: usize = 25;

impl Frame {
    /// Returns the size in bytes.
    pub fn len(&self) -> usize {
        HEADER + self.bytes.len()
    }

    /// Returns true if there is no data.
    pub fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Serializes the frame for a file.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(self.len());
        out.push(u8::from(self.kind == FrameKind::Base));
        out.extend_from_slice(&self.first.0.to_le_bytes());
        out.extend_from_slice(&self.last.0.to_le_bytes());
        out.extend_from_slice(&self.events.to_le_bytes());
        out.extend_from_slice(&self.bytes);
        out
    }

    /// Parses the output of [`Frame::to_bytes`].
    pub fn of_bytes(bytes: &[u8]) -> Result<Self, RecordingError> {
        let (kind, rest) = bytes.split_first().ok_or(RecordingError::Bytes)?;
        let (first, rest) = rest.split_first_chunk::<8>().ok_or(RecordingError::Bytes)?;
        let (last, rest) = rest.split_first_chunk::<8>().ok_or(RecordingError::Bytes)?;
        let (events, rest) = rest.split_first_chunk::<8>().ok_or(RecordingError::Bytes)?;

        let kind = match kind {
            0 => FrameKind::Entries,
            1 => FrameKind::Base,
            _ => return Err(RecordingError::Bytes),
        };
        let first = Time(i64::from_le_bytes(*first));
        let last = Time(i64::from_le_bytes(*last));
        Ok(Self { kind, first, last, events: u64::from_le_bytes(*events), bytes: rest.to_vec() })
    }
}

/// Frame that is being written.
struct OpenFrame {
    kind: FrameKind,
    first: Time,
    events: u64,
    /// Uncompressed size of its entries.
    bytes: usize,
}

/// Recording in memory.
pub struct RecordingBuffer {
    cap_bytes: usize,
    frames: VecDeque<Frame>,
    /// Number of dropped frames, which is also the number of the first remaining frame.
    dropped: u64,
    bytes: usize,
    /// State at the end.
    state: RecordedState,
    packer: Option<Encoder<'static, Vec<u8>>>,
    open: Option<OpenFrame>,
    clock: Time,
    scratch: Vec<u8>,
    base_at: Time,
    /// Size of the last base, and of the data written since.
    base_bytes: usize,
    since_base: usize,
    /// Closed frames that have not been written to a file yet.
    fresh: Vec<Frame>,
    keeps_fresh: bool,
}

impl std::fmt::Debug for RecordingBuffer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RecordingBuffer")
            .field("frames", &self.frames.len())
            .field("bytes", &self.bytes)
            .finish()
    }
}

impl RecordingBuffer {
    /// Creates a recording that starts with `state`. If it exceeds `cap_bytes`, the oldest frames are dropped.
    pub fn new(cap_bytes: usize, state: RecordedState) -> Self {
        Self {
            cap_bytes,
            frames: VecDeque::new(),
            dropped: 0,
            bytes: 0,
            clock: state.cluster_state.now,
            state,
            packer: None,
            open: None,
            scratch: Vec::new(),
            base_at: Time::default(),
            base_bytes: 0,
            since_base: 0,
            fresh: Vec::new(),
            keeps_fresh: false,
        }
    }

    /// Creates a recording from existing frames.
    pub fn of_frames(frames: Vec<Frame>) -> Self {
        let mut buffer = Self::new(usize::MAX, RecordedState::default());
        buffer.bytes = frames.iter().map(Frame::len).sum();
        buffer.frames = frames.into();
        buffer
    }

    /// Sets whether closed frames are kept for [`RecordingBuffer::take_fresh`]. The next frame starts with a base.
    pub fn keep_fresh(&mut self, keeps_fresh: bool) {
        self.close();
        self.keeps_fresh = keeps_fresh;
        self.fresh.clear();
        self.packer = None;
    }

    /// Returns the frames that were closed since the last call.
    pub fn take_fresh(&mut self) -> Vec<Frame> {
        std::mem::take(&mut self.fresh)
    }

    /// Returns the size in bytes.
    pub fn len(&self) -> usize {
        self.bytes
    }

    /// Returns true if nothing was recorded.
    pub fn is_empty(&self) -> bool {
        self.frames.is_empty() && self.open.is_none()
    }

    /// Returns the first and the last time that can be shown.
    pub fn span(&self) -> Option<(Time, Time)> {
        let open = self.open.as_ref().map(|open| open.first);
        let first = self.frames.front().map(|frame| frame.first).or(open)?;
        let last = open.map(|_| self.clock).or(self.frames.back().map(|frame| frame.last));
        Some((first, last?))
    }

    /// Records a message unless its type is not recorded. If the clock was set back, the previous time is used.
    pub fn record(&mut self, at: Time, msg: &RecordedMessage) {
        let Some(entry) = RecordedEntry::of(msg, &self.state.cluster_state) else { return };
        let at = at.max(self.clock);
        if self.open.as_ref().is_some_and(|open| at.0 - open.first.0 >= FRAME_MS || open.bytes > FRAME_BYTES)
        {
            self.close();
        }
        if self.open.is_none() {
            self.begin(at);
        }
        self.scratch.clear();
        stored::write_entry(at.0 - self.clock.0, entry, &mut self.scratch);
        self.clock = at;
        self.write();
        self.state.fold(msg.clone());
    }

    /// Starts a frame. If a base is due, restarts the compression and writes the complete state first.
    fn begin(&mut self, at: Time) {
        let has_outgrown_base = self.since_base >= self.base_bytes.max(BASE_BYTES);
        let is_base_old = at.0 - self.base_at.0 >= BASE_MS;
        let events = self.state.cluster_state.events_seen;
        if self.packer.is_some() && !has_outgrown_base && !is_base_old {
            self.open = Some(OpenFrame { kind: FrameKind::Entries, first: at, events, bytes: 0 });
            return;
        }

        self.open = Some(OpenFrame { kind: FrameKind::Base, first: at, events, bytes: 0 });
        self.packer = Some(packer());
        self.clock = at;
        self.scratch.clear();

        let cluster_state = &self.state.cluster_state;
        // Each entry starts with the time since the previous one, which is 0 within a base.
        let mut add = |entry: RecordedEntry| stored::write_entry(0, entry, &mut self.scratch);
        add(RecordedEntry::Base(Box::new(self.state.clone())));
        add(RecordedEntry::ExternalState(Box::new(cluster_state.external.clone())));
        if cluster_state.lab != Lab::default() {
            add(RecordedEntry::Lab(Box::new(cluster_state.lab.clone())));
        }
        if *cluster_state.diagnosis != Diagnosis::default() {
            add(RecordedEntry::Diagnosis(Box::new((*cluster_state.diagnosis).clone())));
        }
        if cluster_state.watched != Watched::default() {
            add(RecordedEntry::Watched(cluster_state.watched.clone()));
        }
        if *cluster_state.migration != MigrationState::default() {
            add(RecordedEntry::Migration(Box::new((*cluster_state.migration).clone())));
        }
        if !cluster_state.last_answers.is_empty() {
            add(RecordedEntry::LastAnswers(cluster_state.last_answers.clone()));
        }
        let analyses = cluster_state.group_analyses();
        if !analyses.is_empty() {
            add(RecordedEntry::GroupAnalyses(analyses));
        }

        self.write();
        self.flush();
        self.base_at = at;
        self.base_bytes = self.packer.as_ref().map_or(0, |packer| packer.get_ref().len());
        self.since_base = 0;
    }

    /// Writes the serialized entries to the stream.
    fn write(&mut self) {
        if let Some(packer) = &mut self.packer {
            packer.write_all(&self.scratch).expect("writing to memory does not fail");
        }
        if let Some(open) = &mut self.open {
            open.bytes += self.scratch.len();
        }
        // Free the memory of a large base, which is rarely needed.
        self.scratch.clear();
        self.scratch.shrink_to(FRAME_BYTES);
    }

    fn flush(&mut self) {
        if let Some(packer) = &mut self.packer {
            packer.flush().expect("writing to memory does not fail");
        }
    }

    /// Closes the current frame.
    pub fn close(&mut self) {
        let Some(open) = self.open.take() else { return };
        self.flush();
        let mut bytes =
            self.packer.as_mut().map(|packer| std::mem::take(packer.get_mut())).unwrap_or_default();
        // The limit of the buffer counts only the used bytes.
        bytes.shrink_to_fit();
        let OpenFrame { kind, first, events, .. } = open;
        let frame = Frame { kind, first, last: self.clock, events, bytes };
        self.bytes += frame.len();
        self.since_base += if kind == FrameKind::Base { 0 } else { frame.len() };
        if self.keeps_fresh {
            self.fresh.push(frame.clone());
        }
        self.frames.push_back(frame);
        while self.bytes > self.cap_bytes && self.drop_oldest() {}
    }

    /// Drops all frames before the second base. Returns false if there is only one base.
    fn drop_oldest(&mut self) -> bool {
        let next = self.frames.iter().skip(1).position(|frame| frame.kind == FrameKind::Base);
        let Some(next) = next else { return false };
        for frame in self.frames.drain(..=next) {
            self.bytes -= frame.len();
            self.dropped += 1;
        }
        true
    }

    /// Returns a frame by its number. Numbers do not change when frames are dropped.
    pub(super) fn frame(&self, number: u64) -> Option<&Frame> {
        self.frames.get(usize::try_from(number.checked_sub(self.dropped)?).ok()?)
    }

    /// Returns a reader at the beginning.
    pub fn head(&self) -> RecordingReader {
        RecordingReader::new(self.dropped)
    }

    /// Returns a reader that has processed all messages up to and including a moment. Earlier moments than the
    /// beginning are treated as the beginning.
    pub fn reader_at(&mut self, moment: PlaybackPosition) -> Result<RecordingReader, RecordingError> {
        self.close();
        let is_before = |frame: &Frame| match moment.event {
            Some(event) => frame.events <= event,
            None => frame.first <= moment.at,
        };
        let base = self.frames.iter().rposition(|frame| frame.kind == FrameKind::Base && is_before(frame));
        let mut head = RecordingReader::new(self.dropped + base.unwrap_or(0) as u64);
        head.advance(self, moment)?;
        Ok(head)
    }

    /// Returns the state at a moment, with the clock set to it.
    pub fn state_at(&mut self, moment: PlaybackPosition) -> Result<PlaybackState, RecordingError> {
        let mut head = self.reader_at(moment)?;
        // An earlier moment shows the beginning. An event is recorded slightly after its time.
        head.state.cluster_state.now =
            if moment.event.is_some() { moment.at } else { moment.at.max(head.clock) };
        head.state.cluster_state.settle();
        Ok(PlaybackState { cluster_state: Arc::new(head.state.cluster_state), wanted: Some(moment) })
    }

    /// State at the end while the buffer is being recorded.
    pub fn state(&self) -> &RecordedState {
        &self.state
    }
}

fn packer() -> Encoder<'static, Vec<u8>> {
    let mut packer =
        Encoder::new(Vec::new(), LEVEL).expect("creating a zstd context fails only without memory");
    packer.window_log(WINDOW_LOG).expect("the window size is valid");
    packer
}

#[cfg(test)]
mod tests;
