//! Checks that the pictures in `docs/pictures` show the current screen.
//!
//! `.ci/refresh` draws them again from a scripted incident.

use std::path::PathBuf;
use std::time::Duration;

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::format::Zone;
use kr_monitor::recording;
use kr_monitor::snapshot::throughput::{TopicMeasurement, Writes};
use kr_monitor::snapshot::unrecorded::UnrecordedObservation;
use kr_monitor::snapshot::{Observation, Time};
use kr_tui::commands::parse_key;
use kr_tui::export::{self, still};
use kr_tui::model::export_format::ExportFormat;
use kr_tui::model::msg::Msg;
use kr_tui::theme::{Glyphs, Palette};

use crate::fixture::{NOW, Robot, script, theme};
use crate::{groups, pages, records};

const REFRESH: &str = ".ci/refresh";

/// Pictures with their size and the keys that lead to them.
const PICTURES: [(&str, (u16, u16), &str); 8] = [
    ("pulse", (140, 38), "1"),
    ("partitions", (128, 30), "5 down down"),
    ("quorum", (128, 18), "2"),
    ("group", (144, 32), "6 e"),
    ("topic", (140, 36), "4 down d"),
    ("records", (144, 26), SEARCH),
    ("transactions", (128, 20), "9"),
    ("past", (80, 24), "["),
];

fn file(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../docs/pictures").join(name)
}

/// Returns the measurements of `orders` before its producers were interrupted.
fn earlier_writes() -> impl Iterator<Item = Msg> {
    (-90..-5_i64).map(|step| {
        let records = (2_300.0 + 350.0 * (step as f64 / 7.0).sin()) as u64;
        let writes = Writes {
            span: Duration::from_secs(2),
            records,
            unmeasured: Vec::new(),
            by_partition: [records as u32 / 12; 12].into(),
            bytes: Ok(records * 500),
        };
        let measurement = TopicMeasurement {
            topic: "orders".into(),
            valid_for: Duration::from_secs(15),
            records: Ok(9_400_000),
            size: None,
            writes: Ok(writes),
        };
        Msg::Cluster(ClusterUpdate::Unrecorded(
            Time(NOW.0 + step * 2_000),
            UnrecordedObservation::Throughput(vec![measurement]),
        ))
    })
}

/// Returns a screen on which a broker is fenced, a consumer has stopped and a transaction hangs.
pub fn incident(columns: u16, rows: u16) -> Robot {
    let mut robot = Robot::fresh(columns, rows, Palette::Dark);
    // The story of the group replaces its two polls in the script.
    let cluster = script()
        .into_iter()
        .filter(|msg| !matches!(msg, Msg::Cluster(ClusterUpdate::Observed(Observation::GroupDetails(_)))));
    let messages = cluster.chain(groups::story()).chain(earlier_writes()).chain(pages::script());
    messages.for_each(|msg| robot.send(msg));
    robot
}

/// Keys that stand for a search for records with its matches.
pub const SEARCH: &str = "search";

/// Opens a page of the incident.
pub fn open<'a>(robot: &'a mut Robot, keys: &str) -> &'a mut Robot {
    if keys == SEARCH {
        records::show_search(robot);
        return robot;
    }
    robot.press(keys)
}

#[test]
fn pictures_show_the_current_screen() {
    for (name, (columns, rows), keys) in PICTURES {
        let mut robot = incident(columns, rows);
        robot.model.theme.glyphs = Glyphs::Unicode;
        if name == "past" {
            (1..=12).for_each(|second| robot.send(Msg::Tick(Time(NOW.0 + second * 1_000))));
        }
        open(&mut robot, keys);
        let picture = export::page(&robot.model, ExportFormat::Svg).unwrap();
        let path = file(&format!("{name}.svg"));
        if std::env::var_os("UPDATE").is_some() {
            std::fs::write(&path, &picture).unwrap();
        }
        let found = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(found == picture, "docs/pictures/{name}.svg is outdated; update it with {REFRESH}");
    }
}

/// The file is never written again, so it also proves that old recordings can be read.
#[test]
fn sample_recording_shows_a_fenced_broker() {
    let mut buffer = recording::read(&file("fence.krs")).unwrap().buffer;
    let still = still::FrameOptions {
        at: buffer.span().unwrap().1,
        size: Some((120, 40)),
        keys: Some(vec![parse_key("1").unwrap()]),
        theme: theme(Palette::Mono),
        zone: Zone::default(),
    };
    let text = export::page(&still::model(&mut buffer, &still).unwrap(), ExportFormat::Text).unwrap();
    for wanted in ["down >11s", "node 3, epoch 42", "13 out of sync", "billing"] {
        assert!(text.contains(wanted), "{wanted:?} is not on the screen:\n{text}");
    }
}
