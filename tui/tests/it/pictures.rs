//! Checks that the pictures of the README match their recording.
//!
//! `UPDATE=1 cargo test -p kr-tui --test it pictures` writes the recording and the pictures again. A single picture can
//! also be created with a command: `kr tui --replay docs/pictures/fence.krs --press 2 --size 128x30 --export
//! quorum.svg`.

use std::path::PathBuf;

use kr_tui::commands::parse_key;
use kr_tui::export::format::ExportFormat;
use kr_tui::export::{self, still};
use kr_tui::model::clock::Zone;
use kr_tui::recording::file::RecordingFile;
use kr_tui::recording::{self, RecordingBuffer, ScreenState};
use kr_tui::snapshot::Time;
use kr_tui::theme::{Glyphs, Palette, Theme};

use crate::fixture::{NOW, Robot, script};

const SIZE: (u16, u16) = (128, 30);
const REFRESH: &str = "UPDATE=1 cargo test -p kr-tui --test it pictures";

/// Pictures with the keys that lead to them.
const PICTURES: [(&str, &str); 3] =
    [("pulse", "1"), ("partitions", "5 down down down down"), ("quorum", "2")];

fn file(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../docs/pictures").join(name)
}

/// Records the scripted cluster: a broker has just been fenced.
fn record() {
    let robot = Robot::fresh(SIZE.0, SIZE.1, Palette::Dark);
    let settings = robot.model.settings.clone();
    let mut buffer = RecordingBuffer::new(
        usize::MAX,
        ScreenState { settings, size: SIZE, cluster_state: (*robot.model.live).clone() },
    );
    buffer.keep_fresh(true);
    for (at, msg) in (NOW.0..).map(Time).zip(script()) {
        buffer.record(at, &msg);
    }
    buffer.close();
    let _ = std::fs::remove_file(file("fence.krs"));
    RecordingFile::create(&file("fence.krs"), u64::MAX).unwrap().append(&buffer.take_fresh()).unwrap();
}

#[test]
fn pictures_match_the_recording() {
    let is_update = std::env::var_os("UPDATE").is_some();
    if is_update {
        record();
    }
    let recording = recording::read(&file("fence.krs"));
    let mut buffer = recording.unwrap_or_else(|error| panic!("{error}; create it with {REFRESH}")).buffer;
    for (name, keys) in PICTURES {
        let still = still::FrameOptions {
            at: buffer.span().unwrap().1,
            size: Some(SIZE),
            keys: Some(keys.split_whitespace().map(|key| parse_key(key).unwrap()).collect()),
            theme: Theme { palette: Palette::Dark, glyphs: Glyphs::Unicode, has_256: true },
            zone: Zone::default(),
        };
        let model = still::model(&mut buffer, &still).unwrap();
        let picture = export::page(&model, ExportFormat::Svg).unwrap();
        let path = file(&format!("{name}.svg"));
        if is_update {
            std::fs::write(&path, &picture).unwrap();
        }
        let found = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(found == picture, "docs/pictures/{name}.svg is outdated; update it with {REFRESH}");
    }
}
