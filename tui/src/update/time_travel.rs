//! Navigation in time: pause, move by columns, events and bookmarks, and return to the present. Pure: this module
//! determines the moment to show, and its state arrives later as a message from the recorder.

use std::sync::Arc;

use kr_monitor::format;
use kr_monitor::recording::playback::{PlaybackPosition, PlaybackRequest, PlaybackState};
use kr_monitor::snapshot::{Source, Time};
use kr_monitor::state::ClusterState;

use crate::layout;
use crate::model::Model;
use crate::model::msg::Cmd;
use crate::model::playback::Scale;

/// Pauses or resumes updates of the screen, or the playback of a recording.
pub fn toggle(model: &mut Model) -> Vec<Cmd> {
    if model.playback.replay.is_some() {
        model.playback.is_playing = !model.playback.is_playing;
        return vec![Cmd::Playback(if model.playback.is_playing {
            PlaybackRequest::Play
        } else {
            PlaybackRequest::Hold
        })];
    }
    match model.frozen {
        Some(_) => live(model),
        None => {
            pause(model);
            Vec::new()
        }
    }
}

/// Shows the newest state: the present, or the end of a recording.
pub fn live(model: &mut Model) -> Vec<Cmd> {
    if model.playback.replay.is_some() {
        return show(model, PlaybackPosition::at(model.live.now));
    }
    model.frozen = None;
    model.playback.moment = None;
    model.is_stale = true;
    Vec::new()
}

fn pause(model: &mut Model) {
    if model.frozen.is_none() {
        model.frozen = Some(model.live.clone());
        model.playback.moment = Some(PlaybackPosition::at(model.live.now));
        model.is_stale = true;
    }
}

fn displayed_position(model: &Model) -> PlaybackPosition {
    model.playback.moment.unwrap_or(PlaybackPosition::at(model.live.now))
}

fn show(model: &mut Model, moment: PlaybackPosition) -> Vec<Cmd> {
    pause(model);
    model.playback.is_playing = false;
    model.playback.moment = Some(moment);
    vec![Cmd::Playback(PlaybackRequest::Show(moment))]
}

/// Moves by columns of the timeline. Moving past the last one returns to the present.
pub fn step(model: &mut Model, columns: i64) -> Vec<Cmd> {
    let scale = Scale::of(model, layout::timeline_columns(model));
    let to = Time(displayed_position(model).at.0 + columns * scale.step_ms());
    if to >= model.live.now { live(model) } else { show(model, PlaybackPosition::at(to)) }
}

/// Moves to the next or previous event or bookmark. Events of one batch count as one.
pub fn to_event(model: &mut Model, is_forward: bool) -> Vec<Cmd> {
    let from = displayed_position(model);
    let event = if is_forward { event_after(&model.live, from) } else { event_before(&model.live, from) };
    let bookmarks = &model.playback.bookmarks;
    let bookmark = match is_forward {
        true => bookmarks.range(Time(from.at.0 + 1)..).next(),
        false => bookmarks.range(..from.at).next_back(),
    };
    let bookmark = bookmark.copied().map(PlaybackPosition::at);
    let is_nearer =
        |a: &PlaybackPosition, b: &PlaybackPosition| if is_forward { a.at <= b.at } else { a.at >= b.at };
    let found = match (event, bookmark) {
        (Some(event), Some(bookmark)) if is_nearer(&bookmark, &event) => Some(bookmark),
        (event, bookmark) => event.or(bookmark),
    };
    match found {
        Some(moment) => show(model, moment),
        None => {
            let side = if is_forward { "after" } else { "before" };
            model.notify(format!("no event or bookmark {side} this moment"))
        }
    }
}

/// Shows the moment of an event, including all changes of its batch.
pub fn to_moment_of(model: &mut Model, number: u64) -> Vec<Cmd> {
    match moment_of(&model.live, number) {
        Some(moment) => show(model, moment),
        None => model.notify("this moment is no longer kept: too old"),
    }
}

/// Returns the batch number and source of an event, which are equal for related events.
fn batch(cluster: &ClusterState, number: u64) -> Option<(u64, Source)> {
    cluster.event(number).map(|event| (event.batch, event.source))
}

/// Returns the last event of the batch.
fn last_of_batch(cluster: &ClusterState, number: u64) -> u64 {
    let key = batch(cluster, number);
    (number..cluster.events_seen).take_while(|number| batch(cluster, *number) == key).last().unwrap_or(number)
}

fn moment_of(cluster: &ClusterState, number: u64) -> Option<PlaybackPosition> {
    let number = last_of_batch(cluster, number);
    Some(PlaybackPosition { at: cluster.event(number)?.when.latest(), event: Some(number) })
}

fn event_after(cluster: &ClusterState, from: PlaybackPosition) -> Option<PlaybackPosition> {
    let next = match from.event {
        Some(number) => last_of_batch(cluster, number) + 1,
        None => (cluster.first_event()..cluster.events_seen)
            .find(|number| cluster.event(*number).is_some_and(|event| event.when.latest() > from.at))?,
    };
    moment_of(cluster, next)
}

fn event_before(cluster: &ClusterState, from: PlaybackPosition) -> Option<PlaybackPosition> {
    let numbers = || (cluster.first_event()..cluster.events_seen).rev();
    let before = match from.event {
        Some(number) => {
            let key = batch(cluster, number);
            numbers().find(|other| *other < number && batch(cluster, *other) != key)?
        }
        None => numbers()
            .find(|number| cluster.event(*number).is_some_and(|event| event.when.latest() <= from.at))?,
    };
    moment_of(cluster, before)
}

/// Sets or removes a bookmark at the displayed moment.
pub fn bookmark(model: &mut Model) -> Vec<Cmd> {
    let at = displayed_position(model).at;
    let clock = model.live.zone.moment(at, model.live.now);
    if model.playback.bookmarks.remove(&at) {
        model.notify(format!("bookmark at {clock} removed"))
    } else {
        model.playback.bookmarks.insert(at);
        model.notify(format!("bookmark at {clock} set: {{ and }} stop there"))
    }
}

/// Shows the state of a moment.
pub fn show_state(model: &mut Model, shown: PlaybackState) {
    let PlaybackState { mut cluster_state, wanted } = shown;
    match wanted {
        // This is the requested moment, or the end of a recording that was playing.
        Some(moment) if model.playback.is_playing || model.playback.moment == Some(moment) => {
            model.playback.is_playing = false;
            model.playback.moment =
                Some(if moment.event.is_some() { moment } else { PlaybackPosition::at(cluster_state.now) });
            notify_of_missing_data(model, &cluster_state, moment);
        }
        None if model.playback.is_playing => {
            model.playback.moment = Some(PlaybackPosition::at(cluster_state.now))
        }
        // The user has moved on since the request.
        _ => return,
    }

    let shown = Arc::make_mut(&mut cluster_state);
    shown.zone = model.live.zone.clone();
    model.frozen = Some(cluster_state);
    model.is_stale = true;
}

/// Returns true if all changes are known, because they come from the metadata log.
fn is_exact(cluster: &ClusterState) -> bool {
    cluster.topics.first().is_some_and(|topic| topic.source == Source::MetadataLog)
}

fn notify_of_missing_data(model: &mut Model, cluster: &ClusterState, wanted: PlaybackPosition) {
    let zone = &model.live.zone;
    let clock = zone.moment(cluster.now, model.live.now);
    if wanted.event.is_none() && cluster.now > wanted.at {
        model.show_notice(format!("nothing is recorded before {clock}"));
    } else if let Some(seen) = cluster.topics_as_of
        && !is_exact(cluster)
    {
        let age = format::span(cluster.now.since(seen));
        model.show_notice(format!("{clock}: the last poll was {age} earlier"));
    }
}
