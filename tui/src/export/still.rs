//! Renders a page of a recording without a terminal, for pictures in documents and comparisons in tests.

use kr_monitor::format::Zone;
use kr_monitor::recording::input::Key;
use kr_monitor::recording::playback::{PlaybackPosition, PlaybackRequest, RecorderUpdate};
use kr_monitor::recording::{RecordedState, RecordingBuffer, RecordingError};
use kr_monitor::snapshot::Time;
use kr_monitor::state::ClusterState;

use crate::model::msg::{Cmd, Msg};
use crate::model::{Model, Settings};
use crate::theme::Theme;
use crate::update::update;

/// Options for a single exported frame.
#[derive(Clone, Debug)]
pub struct FrameOptions {
    /// Time to show.
    pub at: Time,
    /// Columns and rows; by default those of the recording.
    pub size: Option<(u16, u16)>,
    /// Keys to press at that time. `None` shows the screen as the user saw it.
    pub keys: Option<Vec<Key>>,
    /// Colours and symbols.
    pub theme: Theme,
    /// Time zone of displayed times.
    pub zone: Zone,
}

/// Returns the model of the screen at a time of the recording.
///
/// Returns an error if the recording is damaged before that time, or does not contain it.
pub fn model(buffer: &mut RecordingBuffer, still: &FrameOptions) -> Result<Model, RecordingError> {
    let still = &FrameOptions { at: within(buffer, still)?, ..still.clone() };
    match &still.keys {
        Some(keys) => {
            let recorded_state = buffer.reader_at(PlaybackPosition::at(still.at))?.state;
            let mut model = begin(recorded_state, still);
            for key in keys {
                press(&mut model, buffer, Msg::Key(*key))?;
            }
            Ok(model)
        }
        None => replay_until(buffer, still),
    }
}

/// Returns the time within the recording. A time in whole seconds matches any time of that second.
fn within(buffer: &RecordingBuffer, still: &FrameOptions) -> Result<Time, RecordingError> {
    let second = |time: Time| time.0.div_euclid(1_000);
    let Some((first, last)) = buffer.span() else { return Ok(still.at) };
    if (second(first)..=second(last)).contains(&second(still.at)) {
        return Ok(still.at.max(first));
    }
    let full = |time| still.zone.with_offset(time);
    Err(RecordingError::Missing { at: full(still.at), first: full(first), last: full(last) })
}

/// Replays all recorded messages up to the time.
fn replay_until(buffer: &mut RecordingBuffer, still: &FrameOptions) -> Result<Model, RecordingError> {
    // The last messages may still be in an open frame.
    buffer.close();
    let mut head = buffer.head();
    head.next_at(buffer)?;
    let mut model = begin(head.state.clone(), still);
    while head.next_at(buffer)?.is_some_and(|at| at <= still.at) {
        let Some((_, msg)) = head.read(buffer)? else { break };
        let msg = Msg::from(msg);
        if still.size.is_none() || !matches!(msg, Msg::Resize { .. }) {
            press(&mut model, buffer, msg)?;
        }
    }
    Ok(model)
}

fn begin(recorded_state: RecordedState, still: &FrameOptions) -> Model {
    let cluster = ClusterState { zone: still.zone.clone(), ..recorded_state.cluster_state };
    let now = cluster.now;
    let (columns, rows) = still.size.unwrap_or(recorded_state.size);
    let expectations = cluster.external.expectations.clone();
    let mut model =
        Model::new(Settings { expectations, ..recorded_state.settings.into() }, still.theme, cluster);
    model.replays_keys = true;
    // Lists are filtered and scrolled as after any other message.
    update(&mut model, Msg::Resize { columns, rows });
    model.clock = now;
    model
}

/// Sends a message to the core, and answers the playback requests that follow from it.
fn press(model: &mut Model, buffer: &mut RecordingBuffer, msg: Msg) -> Result<(), RecordingError> {
    for cmd in update(model, msg) {
        if let Cmd::Playback(PlaybackRequest::Show(moment)) = cmd {
            update(model, Msg::Recorder(RecorderUpdate::Shown(buffer.state_at(moment)?)));
        }
    }
    Ok(())
}
