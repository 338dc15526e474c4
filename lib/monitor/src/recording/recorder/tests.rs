//! Tests of the recorder: messages go in, and the states of moments come out.

use super::*;
use crate::recording::input::{Key, KeyCode};
use crate::recording::playback::PlaybackPosition;
use crate::recording::{RecordedSettings, read};
use crate::snapshot::unrecorded::{Readers, UnrecordedObservation};

fn key(char: char) -> RecordedMessage {
    RecordedMessage::Key(Key { code: KeyCode::Char(char), ctrl: false, alt: false })
}

fn state() -> RecordedState {
    RecordedState {
        settings: RecordedSettings { cluster: "dev".to_owned(), ..RecordedSettings::default() },
        ..RecordedState::default()
    }
}

fn shown(receiver: &mut mpsc::Receiver<RecorderUpdate>) -> PlaybackState {
    loop {
        match receiver.blocking_recv().expect("the recorder is running") {
            RecorderUpdate::Shown(shown) => return shown,
            RecorderUpdate::Recording(_) => {}
        }
    }
}

#[test]
fn file_contains_all_messages_at_the_end() {
    let directory = tempfile::tempdir().unwrap();
    let store = RecordingStore { directory: directory.path().join("recordings") };
    let (sender, mut receiver) = mpsc::channel(16);
    let mut recorder = Recorder::record(state(), Some(store), sender).unwrap();
    let Some(RecorderUpdate::Recording(recording)) = receiver.blocking_recv() else {
        panic!("no path was reported")
    };
    for (at, char) in (0..).zip("hello".chars()) {
        assert!(recorder.record_message(Time(at), key(char)));
    }
    let readers = UnrecordedObservation::Readers(Readers::default());
    assert!(
        recorder
            .record_message(Time(9), RecordedMessage::Cluster(ClusterUpdate::Unrecorded(Time(9), readers)))
    );
    drop(recorder);
    let buffer = read(std::path::Path::new(&*recording.path.unwrap())).unwrap().buffer;
    let mut head = buffer.head();
    let msgs: Vec<RecordedMessage> =
        std::iter::from_fn(|| head.read(&buffer).unwrap()).map(|(_, msg)| msg).collect();
    assert_eq!(msgs, "hello".chars().map(key).collect::<Vec<_>>());
    assert_eq!(head.state.settings.cluster, "dev");
}

#[test]
fn restarted_recording_has_two_complete_files() {
    let directory = tempfile::tempdir().unwrap();
    let (sender, mut receiver) = mpsc::channel(16);
    let store = RecordingStore { directory: directory.path().to_owned() };
    let mut recorder = Recorder::record(state(), Some(store), sender).unwrap();
    let news = |receiver: &mut mpsc::Receiver<RecorderUpdate>| match receiver.blocking_recv() {
        Some(RecorderUpdate::Recording(recording)) => recording.path,
        other => panic!("{other:?}"),
    };
    let first = news(&mut receiver).unwrap();
    recorder.record_message(Time(1000), RecordedMessage::Tick(Time(1000)));
    recorder.request(PlaybackRequest::Record(false));
    assert_eq!(news(&mut receiver), None);
    assert_eq!(recorder.bytes(), None);
    recorder.record_message(Time(2000), RecordedMessage::Tick(Time(2000)));
    recorder.request(PlaybackRequest::Record(true));
    let second = news(&mut receiver).unwrap();
    recorder.record_message(Time(3000), RecordedMessage::Tick(Time(3000)));
    drop(recorder);
    let span = |path: &str| read(std::path::Path::new(path)).unwrap().buffer.span().unwrap();
    assert_eq!(span(&first), (Time(1000), Time(1000)));
    assert_eq!(span(&second), (Time(3000), Time(3000)));
}

#[test]
fn moments_are_available_if_the_file_cannot_be_written() {
    let (sender, mut receiver) = mpsc::channel(16);
    let store = RecordingStore { directory: "/proc/no/such".into() };
    let mut recorder = Recorder::record(state(), Some(store), sender).unwrap();
    let Some(RecorderUpdate::Recording(recording)) = receiver.blocking_recv() else {
        panic!("no error was reported")
    };
    assert!(recording.error.unwrap().starts_with("cannot record to /proc/no/such/dev-"));
    recorder.record_message(Time(1000), RecordedMessage::Tick(Time(1000)));
    recorder.record_message(Time(9000), RecordedMessage::Tick(Time(9000)));
    recorder.request(PlaybackRequest::Show(PlaybackPosition::at(Time(5000))));
    assert_eq!(shown(&mut receiver).cluster_state.now, Time(5000));
}

#[test]
fn moments_before_the_start_come_from_the_metadata_log() {
    let (sender, mut receiver) = mpsc::channel(16);
    let mut recorder = Recorder::record(state(), None, sender).unwrap();
    recorder.record_message(Time(100_000), RecordedMessage::Tick(Time(100_000)));
    let past = |at: i64| PastState { at: Time(at), seen: Vec::new(), events: Vec::new() };
    recorder.record_message(
        Time(100_001),
        RecordedMessage::Cluster(ClusterUpdate::Past(vec![past(20_000), past(50_000)])),
    );
    for (wanted, now) in [(30_000, 30_000), (60_000, 60_000), (100_001, 100_001), (10, 20_000)] {
        recorder.request(PlaybackRequest::Show(PlaybackPosition::at(Time(wanted))));
        assert_eq!(shown(&mut receiver).cluster_state.now, Time(now), "{wanted}");
    }
}

#[test]
fn playback_after_the_end_restarts_at_the_beginning() {
    let mut buffer = RecordingBuffer::new(usize::MAX, state());
    for second in [1, 2, 3, 400] {
        buffer.record(Time(second * 1000), &RecordedMessage::Tick(Time(second * 1000)));
    }
    buffer.close();
    let (sender, mut receiver) = mpsc::channel(16);
    let recorder = Recorder::play(buffer, Time(1000), 100.0, sender).unwrap();
    for _ in 0..2 {
        let mut clock = Vec::new();
        loop {
            let shown = shown(&mut receiver);
            clock.push(shown.cluster_state.now);
            if shown.wanted.is_some() {
                break;
            }
        }
        assert_eq!((clock[0], clock[clock.len() - 1]), (Time(1000), Time(400_000)));
        recorder.request(PlaybackRequest::Play);
    }
}
