//! Tests of recordings: a replay shows identical frames, and earlier moments can be shown.

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::format::Zone;
use kr_monitor::snapshot::Time;
use kr_test_support::sample::sample;
use kr_tui::export::{self, still};
use kr_tui::model::export_format::ExportFormat;
use kr_tui::model::msg::{Cmd, Msg};
use kr_tui::theme::Palette;
use kr_tui::update::update;

use crate::fixture::{NOW, Robot, events, script, theme};
use crate::noise::Noise;

fn still(at: Time) -> still::FrameOptions {
    still::FrameOptions { at, size: None, keys: None, theme: theme(Palette::Dark), zone: Zone::default() }
}

/// Records sessions with random keys, responses and sizes, and compares every frame with that of a replay.
#[test]
fn replay_shows_identical_frames() {
    // The nodes of a development cluster are not recorded, because they are not part of the Kafka cluster.
    let script: Vec<Msg> =
        script().into_iter().filter(|msg| !matches!(msg, Msg::Cluster(ClusterUpdate::Nodes(..)))).collect();
    for seed in sample("replayed sessions", 1, 1..=6_u64) {
        let mut noise = Noise(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let mut robot = Robot::fresh(100, 30, Palette::Dark);
        script.iter().for_each(|msg| robot.send(msg.clone()));
        let mut frames = Vec::new();
        for step in 1..=60_i64 {
            robot.send(Msg::Tick(Time(NOW.0 + step * 1000)));
            for _ in 0..3 {
                let msg = noise.msg(&script);
                // Scenarios are not recorded.
                let mut after = robot.model.clone();
                update(&mut after, msg.clone());
                if !after.is_temporary() {
                    robot.send(msg);
                }
            }
            // Notices about unrecorded messages and the log of requests are not part of a recording.
            robot.press("esc");
            robot.model.notice = None;
            frames.push((robot.clock, robot.text(), robot.styles()));
        }
        for (at, text, styles) in frames.into_iter().step_by(7) {
            let mut again = Robot::fresh(100, 30, Palette::Dark);
            again.model = still::model(&mut robot.buffer, &still(at)).unwrap();
            again.model.notice = None;
            assert_eq!(again.text(), text, "seed {seed}, {at:?}");
            assert_eq!(again.styles(), styles, "seed {seed}, {at:?}");
        }
    }
}

/// Observes a cluster for ten minutes, with changes in the third and the seventh minute.
fn watched() -> Robot {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    for second in 1..=600 {
        let now = Time(NOW.0 + second * 1000);
        robot.send(Msg::Tick(now));
        if second == 180 || second == 420 {
            let at = kr_monitor::event::EventTime::At(now);
            let batch = second.unsigned_abs();
            let events = events().split_off(1).into_iter();
            robot.send(Msg::Cluster(ClusterUpdate::Events(
                events.map(|event| kr_monitor::event::Event { when: at, batch, ..event }).collect(),
            )));
        }
    }
    robot
}

#[test]
fn missing_moment_is_rejected_with_the_recorded_period() {
    let mut robot = watched();
    let refused = |robot: &mut Robot, at| still::model(&mut robot.buffer, &still(Time(at))).unwrap_err();
    for outside in [NOW.0 - 60_000, NOW.0 + 900_000] {
        let receiver = refused(&mut robot, outside).to_string();
        assert!(
            receiver.ends_with("it covers 2026-11-21 12:04:31+00:00 to 2026-11-21 12:14:31+00:00"),
            "{receiver}"
        );
    }
}

#[test]
fn going_back_by_events_shows_the_moment_of_each() {
    let mut robot = watched();
    robot.press("{").expect("PAUSED at 12:11:31.000 (-3m)");
    robot.press("{").expect("PAUSED at 12:07:31.000 (-7m), 17 newer events");
    robot.press("}").expect("PAUSED at 12:11:31");
    robot.press("}").expect("no event or bookmark after this moment");
    robot.press("end");
    assert_eq!(robot.model.frozen, None);
}

#[test]
fn going_back_by_columns_stops_at_the_beginning_with_a_notice() {
    let mut robot = watched();
    robot.press("[ b").expect("bookmark at 12:14:2");
    let bookmarked = robot.model.playback.moment;
    robot.press("{ }");
    assert_eq!(robot.model.playback.moment, bookmarked);
    robot.press(&"[ ".repeat(120)).expect("nothing is recorded before 12:04:31");
    robot.press("]").expect("PAUSED at 12:04:");
    robot.press("space");
    assert_eq!(robot.model.frozen, None);
}

#[test]
fn polled_state_shows_the_time_of_the_last_poll() {
    let mut robot = watched();
    robot.press("[").expect("the last poll was");
}

#[test]
fn pages_can_be_exported_in_every_format() {
    for form in ExportFormat::ALL {
        let mut robot = Robot::new(100, 30, Palette::Dark);
        robot.press("5 x").press(&form.key().to_string());
        assert_eq!(robot.wanted.last(), Some(&Cmd::Export(form)));
        let (name, text) = export::file(&robot.model, form).expect("the page has a list");
        assert_eq!(name, format!("kr-partitions-1795262671.{}", form.ending()));
        assert!(text.contains("pay.settled.v2"), "{text}");
        match form {
            ExportFormat::Text => assert_eq!(text.lines().count(), 30),
            ExportFormat::Csv => assert_eq!(text.lines().count(), 17),
            ExportFormat::Json => assert!(text.contains(r#""isr":[3,1],"replicas":[3,1,2]"#), "{text}"),
            ExportFormat::Svg | ExportFormat::Html => assert!(text.contains("below min ISR !"), "{text}"),
        }
    }
}

#[test]
fn page_without_a_list_has_no_rows_to_export() {
    let mut robot = Robot::new(100, 30, Palette::Dark);
    robot.press("5 enter x").expect("the screen as text");
    assert!(!export::text(&kr_tui::view::render(&robot.model)).contains("JSON"));
    robot.press("c").expect("this page has no list");
    assert!(export::page(&robot.model, ExportFormat::Text).is_some());
}

#[test]
fn export_of_every_page_is_known_as_one() {
    let mut robot = Robot::new(100, 30, Palette::Dark);
    for key in ["1", "2", "3", "4", "5", "6", "7", "8", "9", "0"] {
        robot.press(key);
        for page in ExportFormat::ALL.into_iter().filter_map(|format| export::page(&robot.model, format)) {
            assert!(export::is_page(&page), "{page}");
        }
    }
    for other in ["notes\n", "name,price,count\r\na,1,2\r\n", "[\n1\n]\n", "<svg ></svg>", "<!doctype html>"]
    {
        assert!(!export::is_page(other), "{other}");
    }
}
