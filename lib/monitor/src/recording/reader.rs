//! Reader of a recording. It starts at a base, processes one message after another, and maintains the state at its
//! position.

use std::collections::VecDeque;
use std::io::{self, Write};

use zstd::stream::write::Decoder;

use super::{FrameKind, RecordedEntry, RecordedState, RecordingBuffer, RecordingError, TimedEntry, stored};
use crate::recording::RecordedMessage;
use crate::recording::playback::PlaybackPosition;
use crate::snapshot::Time;

/// Maximum uncompressed size of a frame.
const MOST_UNPACKED: usize = 256 * 1024 * 1024;

/// Collects uncompressed data up to a limit.
#[derive(Debug, Default)]
struct Sink(Vec<u8>);

impl Write for Sink {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > MOST_UNPACKED {
            return Err(io::Error::from(io::ErrorKind::FileTooLarge));
        }
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Reader with its position in a buffer.
pub struct RecordingReader {
    /// Number of the next frame.
    next: u64,
    unpacker: Option<Decoder<'static, Sink>>,
    /// Decoded messages that were not read yet.
    ahead: VecDeque<TimedEntry>,
    /// True if the first base was read.
    has_begun: bool,
    /// Time of the last processed message, or of the base.
    pub clock: Time,
    /// State at the current position.
    pub state: RecordedState,
}

impl std::fmt::Debug for RecordingReader {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RecordingReader").field("next", &self.next).field("clock", &self.clock).finish()
    }
}

impl RecordingReader {
    /// Creates a reader before a frame, which must start with a base.
    pub(super) fn new(next: u64) -> Self {
        Self {
            next,
            unpacker: None,
            ahead: VecDeque::new(),
            has_begun: false,
            clock: Time::default(),
            state: RecordedState::default(),
        }
    }

    /// Reads and processes the next message. Returns `None` at the end.
    pub fn read(
        &mut self,
        buffer: &RecordingBuffer,
    ) -> Result<Option<(Time, RecordedMessage)>, RecordingError> {
        let Some((at, msg)) = self.take(buffer)? else { return Ok(None) };
        self.state.fold(msg.clone());
        Ok(Some((at, msg)))
    }

    /// Processes all messages up to a moment. Returns true if there were any.
    pub fn advance(
        &mut self,
        buffer: &RecordingBuffer,
        to: PlaybackPosition,
    ) -> Result<bool, RecordingError> {
        let mut has_moved = false;
        while let Some(at) = self.next_at(buffer)? {
            let is_there = match to.event {
                Some(event) => self.state.cluster_state.events_seen > event,
                None => at > to.at,
            };
            if is_there {
                break;
            }
            if let Some((_, msg)) = self.take(buffer)? {
                self.state.fold(msg);
            }
            has_moved = true;
        }
        Ok(has_moved)
    }

    /// Returns the time of the next message without consuming it, or `None` at the end. Entries before it that hold state
    /// instead of a message are consumed.
    pub fn next_at(&mut self, buffer: &RecordingBuffer) -> Result<Option<Time>, RecordingError> {
        loop {
            let Some((at, entry)) = self.ahead.pop_front() else {
                let has_frame = self.unpack(buffer)?;
                if !has_frame {
                    return Ok(None);
                }
                continue;
            };

            match entry {
                // A later base only repeats the state that the messages before it have built.
                RecordedEntry::Base(_) if self.has_begun => {}
                RecordedEntry::Base(state) => {
                    self.has_begun = true;
                    self.clock = at;
                    self.state = *state;
                    // In a newer recording, the next entry replaces this.
                    self.state.cluster_state.external.is_missing = true;
                }
                // These parts of the state follow a base as entries of their own.
                RecordedEntry::ExternalState(external) => self.state.cluster_state.external = *external,
                RecordedEntry::Lab(lab) => self.state.cluster_state.lab = *lab,
                RecordedEntry::Diagnosis(diagnosis) => {
                    self.state.cluster_state.diagnosis = (*diagnosis).into()
                }
                RecordedEntry::Watched(watched) => self.state.cluster_state.watched = watched,
                RecordedEntry::LastAnswers(answers) => self.state.cluster_state.last_answers = answers,
                RecordedEntry::Migration(migration) => {
                    self.state.cluster_state.migration = (*migration).into()
                }
                RecordedEntry::GroupAnalyses(analyses) => {
                    self.state.cluster_state.restore_group_analyses(analyses)
                }
                message => {
                    self.ahead.push_front((at, message));
                    return Ok(Some(at));
                }
            }
        }
    }

    fn take(&mut self, buffer: &RecordingBuffer) -> Result<Option<(Time, RecordedMessage)>, RecordingError> {
        if self.next_at(buffer)?.is_none() {
            return Ok(None);
        }
        let Some((at, entry)) = self.ahead.pop_front() else { return Ok(None) };
        self.clock = at;
        Ok(entry.into_msg(&self.state.cluster_state).map(|msg| (at, msg)))
    }

    /// Decompresses the next frame, and queues its entries with their times. Returns false if there is none.
    fn unpack(&mut self, buffer: &RecordingBuffer) -> Result<bool, RecordingError> {
        let Some(frame) = buffer.frame(self.next) else { return Ok(false) };
        self.next += 1;

        // The compressed stream restarts at each base.
        if frame.kind == FrameKind::Base {
            self.unpacker = Some(Decoder::new(Sink::default()).map_err(|_| RecordingError::Bytes)?);
        }
        let unpacker = self.unpacker.as_mut().ok_or(RecordingError::Bytes)?;
        unpacker
            .write_all(&frame.bytes)
            .and_then(|()| unpacker.flush())
            .map_err(|_| RecordingError::Bytes)?;
        let bytes = std::mem::take(&mut unpacker.get_mut().0);

        let mut input = bytes.as_slice();
        let mut at = frame.first;
        let mut is_first = true;
        while !input.is_empty() {
            let (since_previous_ms, mut entry) = stored::read_entry(&mut input)?;
            if let RecordedEntry::Base(state) = &mut entry {
                // Events are found by their distance from this count.
                let cluster = &mut state.cluster_state;
                if !(cluster.events.len() as u64..u64::MAX / 2).contains(&cluster.events_seen) {
                    return Err(RecordingError::Bytes);
                }
                cluster.rebuild_event_groups();
            }

            // The first entry's time difference refers to the previous frame, so use the time of the frame instead.
            at = if is_first {
                frame.first
            } else {
                Time(at.0.checked_add(since_previous_ms).ok_or(RecordingError::Bytes)?)
            };
            is_first = false;
            self.ahead.push_back((at, entry));
        }
        Ok(true)
    }
}
