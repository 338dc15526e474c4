//! Requests to the recorder, and its responses.

use std::sync::Arc;

use crate::snapshot::Time;
use crate::state::ClusterState;

/// Request to the recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlaybackRequest {
    /// Shows the state at this time. Playback pauses there.
    Show(PlaybackPosition),
    /// Continues playback from the displayed time.
    Play,
    /// Pauses playback.
    Hold,
    /// Starts or stops the recording of this session.
    Record(bool),
}

/// Time to show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlaybackPosition {
    /// Time.
    pub at: Time,
    /// Number of the last event to include, if several events have the same time.
    pub event: Option<u64>,
}

impl PlaybackPosition {
    /// Creates a moment without an event number.
    pub fn at(at: Time) -> Self {
        Self { at, event: None }
    }
}

/// Message from the recorder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecorderUpdate {
    /// State at a requested time, or the next state of a playing recording.
    Shown(PlaybackState),
    /// The file of this session started or ended.
    Recording(RecordingStatus),
}

/// State of the cluster at a requested time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlaybackState {
    /// Snapshot, whose clock shows that time.
    pub cluster_state: Arc<ClusterState>,
    /// Requested time; absent while a recording plays.
    pub wanted: Option<PlaybackPosition>,
}

/// State of the recording of this session.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecordingStatus {
    /// File; absent if nothing is recorded.
    pub path: Option<Arc<str>>,
    /// Error that ended the recording.
    pub error: Option<Arc<str>>,
}
