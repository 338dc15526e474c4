//! Tests of the page of a scenario, with scripted pictures at several sizes.

use std::sync::Arc;
use std::time::Duration;

use kr_client::produce::Acks;
use kr_monitor::lab::report::{Counts, Pause, Report};
use kr_monitor::lab::scenario::{
    Cue, Emphasis, FactTable, Gauge, Picture, PicturePane, ProbeView, ScenarioId, ScenarioProgress,
    StepProgress, StepState,
};
use kr_monitor::replicated_log::{LogReader, ReplicaLog, ReplicatedLog};
use kr_tui::model::msg::Msg;
use kr_tui::model::scenario::ScenarioUpdate;
use kr_tui::theme::{Glyphs, Palette};
use kr_wire::ids::{LeaderEpoch, Offset};

use crate::fixture::{NOW, Robot};

const SIZES: [(u16, u16); 3] = [(60, 15), (80, 24), (120, 35)];

/// Caption of the greatest usual length.
const CAPTION: &str = "The others heard nothing from it, and after 0.6s a majority elected controller 2 in epoch 2. \
                       Controller 1 missed the election, and has appended a change. No follower fetches from it, so \
                       the change can never be committed.";

/// Returns a replica with an end offset, and the first offsets of its epochs from epoch 1 on.
fn replica(node: &str, role: &'static str, end: i64, starts: &[i64]) -> ReplicaLog {
    ReplicaLog {
        node: node.to_owned(),
        role,
        is_leader: matches!(role, "active" | "leader"),
        offsets: Some(Offset(0)..Offset(end)),
        epochs: (1..).map(LeaderEpoch).zip(starts.iter().copied().map(Offset)).collect(),
        ..ReplicaLog::default()
    }
}

fn cut_off(replica: ReplicaLog) -> ReplicaLog {
    ReplicaLog { fault: Some("cut off"), ..replica }
}

fn log(name: &str, high_watermark: i64, replicas: Vec<ReplicaLog>) -> ReplicatedLog {
    let high_watermark = Some(Offset(high_watermark));
    ReplicatedLog { name: name.to_owned(), high_watermark, replicas, ..ReplicatedLog::default() }
}

fn healthy_partition(name: &str, end: i64) -> ReplicatedLog {
    let roles = [("broker 4", "leader"), ("broker 5", "in sync"), ("broker 6", "in sync")];
    log(name, end, roles.map(|(node, role)| replica(node, role, end, &[0])).into())
}

fn probe(acks: Acks, lost: u64, is_stopped: bool) -> ProbeView {
    let counts = Counts { acknowledged: 4_120, read: 4_120 - lost, lost, ..Counts::default() };
    let pause = Pause { since: NOW, span: Duration::from_secs(2), is_open: is_stopped };
    let report =
        Report { counts, write_pauses: vec![pause], longest_write: Some(pause), ..Report::default() };
    ProbeView { acks, is_stopped, report }
}

fn metadata_records() -> PicturePane {
    let row = |offset: i64| {
        let state = if offset < 112 { ("committed", Emphasis::Good) } else { ("diverged", Emphasis::Bad) };
        let cells = [(&*offset.to_string(), Emphasis::Plain), ("PartitionRecord", Emphasis::Plain), state];
        cells.map(|(text, emphasis)| (text.to_owned(), emphasis)).into()
    };
    PicturePane::Table(FactTable {
        title: "Newest records of controller 1".to_owned(),
        headings: vec!["OFFSET", "RECORD", "STATE"],
        rows: (103..115).map(row).collect(),
    })
}

fn diverged() -> Picture {
    let controllers = vec![
        cut_off(replica("controller 1", "active", 115, &[0])),
        replica("controller 2", "active", 141, &[0, 112]),
        replica("controller 3", "standby", 141, &[0, 112]),
    ];
    let panes = vec![
        PicturePane::Log(log("Metadata log", 141, controllers)),
        metadata_records(),
        PicturePane::Log(healthy_partition("kr-lab-0", 4_120)),
    ];
    let timer = Gauge::Timer { left: Duration::from_millis(800), length: Duration::from_secs(3) };
    let votes = Gauge::Votes(
        [(101, false), (102, true), (103, true)].map(|(id, vote)| (kr_wire::ids::NodeId(id), vote)).into(),
    );
    let cues = [
        ("controller 101", "active in epoch 1; resigns in", timer),
        ("controller 102", "active in epoch 2; votes", votes),
    ];
    let cues = cues.map(|(subject, text, gauge)| Cue {
        subject: subject.into(),
        text: text.into(),
        gauge: Some(gauge),
    });
    Picture { cues: cues.into(), panes, probes: vec![probe(Acks::All, 0, false)] }
}

fn uncommitted() -> Picture {
    let mut nodes = vec![cut_off(replica("controller 1", "active", 115, &[0]))];
    nodes.extend(["controller 2", "controller 3"].map(|node| replica(node, "standby", 112, &[0])));
    nodes.extend(["broker 4", "broker 5", "broker 6"].map(|node| replica(node, "observer", 112, &[0])));
    let panes = vec![PicturePane::Log(log("Metadata log", 112, nodes)), metadata_records()];
    Picture { cues: Vec::new(), panes, probes: Vec::new() }
}

fn truncated() -> Picture {
    let truncated = Some(Offset(3_000)..Offset(3_535));
    let brokers = vec![
        ReplicaLog { truncated, ..replica("broker 1", "in sync", 3_410, &[0, 3_000]) },
        replica("broker 2", "leader", 3_412, &[0, 3_000]),
        replica("broker 3", "in sync", 3_412, &[0, 3_000]),
    ];
    let probes = vec![probe(Acks::Leader, 535, true), probe(Acks::All, 0, false)];
    Picture { cues: Vec::new(), panes: vec![PicturePane::Log(log("kr-lab-0", 3_410, brokers))], probes }
}

fn read_again() -> Picture {
    let reader = |name: &str, fault, start, end| LogReader {
        name: name.to_owned(),
        role: "reads",
        fault,
        read: Some(Offset(start)..Offset(end)),
    };
    let partition = ReplicatedLog {
        readers: vec![reader("consumer A", Some("dead"), 0, 830), reader("consumer B", None, 800, 1_200)],
        group_offset: Some(Offset(1_100)),
        ..healthy_partition("kr-lab-0", 1_200)
    };
    let panes = [partition, healthy_partition("__consumer_offsets-12", 14)];
    Picture { cues: Vec::new(), panes: panes.map(PicturePane::Log).into(), probes: Vec::new() }
}

fn done() -> StepState {
    StepState::Done(CAPTION.to_owned())
}

/// Returns a screen at the second of three steps, which has this state and this picture.
fn second_step((columns, rows): (u16, u16), state: StepState, picture: Picture) -> Robot {
    let step = |instruction: &str, state, picture| StepProgress {
        instruction: instruction.to_owned(),
        command: "kr dev partition 1".to_owned(),
        remark: Some("In ZooKeeper mode, there was no vote."),
        state,
        picture,
    };
    let steps = vec![
        step("Create the topic.", StepState::Done("Controller 1 is active.".to_owned()), uncommitted()),
        step("Cut controller 1 off.", state, picture),
        step("Connect it again.", StepState::Pending, Picture::default()),
    ];
    let progress = ScenarioProgress {
        cluster: "lab".to_owned(),
        bootstrap: "127.0.0.1:1".to_owned(),
        steps,
        current: 1,
    };

    let mut robot = Robot::new(columns, rows, Palette::Mono);
    robot.press("8 z").send(Msg::Scenario(ScenarioUpdate::Progress(Arc::new(progress))));
    robot
}

/// Returns the rows of the page, without the header and the footer.
fn page(robot: &Robot) -> String {
    let text = robot.text();
    let lines: Vec<&str> = text.split('\n').collect();
    lines[2..lines.len() - 2].join("\n")
}

#[test]
fn frames_of_the_list_and_of_pictures_in_ascii() {
    for (columns, rows) in SIZES {
        let mut frames = vec![page(Robot::new(columns, rows, Palette::Mono).press("8"))];
        for picture in [uncommitted(), diverged(), truncated(), read_again()] {
            frames.push(page(&second_step((columns, rows), done(), picture)));
        }

        assert!(frames.iter().all(|frame| frame.is_ascii()));
        insta::assert_snapshot!(format!("{columns}x{rows}"), frames.join("\n\n"));
    }
}

#[test]
fn frames_of_a_diverged_and_a_truncated_log_in_unicode() {
    let frames = [diverged(), truncated()].map(|picture| {
        let mut robot = second_step((80, 24), done(), picture);
        robot.model.theme.glyphs = Glyphs::Unicode;
        page(&robot)
    });

    insta::assert_snapshot!("unicode", frames.join("\n\n"));
}

#[test]
fn list_names_all_scenarios_at_80x24() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("8");

    for id in ScenarioId::ALL {
        robot.expect(&format!("{} {}", id.title(), id.question()));
    }
}

#[test]
fn picture_stays_in_place_when_the_caption_appears() {
    let waiting = StepState::Waiting {
        awaited: "an election".to_owned(),
        waited: Duration::from_secs(3),
        is_overdue: false,
        hindrance: None,
    };
    for size in [(80, 24), (120, 35)] {
        let [before, after] =
            [waiting.clone(), done()].map(|state| second_step(size, state, diverged()).text());

        let top = |text: &str| text.lines().position(|line| line.contains("Metadata log")).unwrap();
        assert_eq!(top(&before), top(&after));
        assert!(before.contains("Waiting for an election. 3s") && !before.contains("enter: "), "{before}");
    }
}

#[test]
fn earlier_step_is_marked_and_has_its_own_picture() {
    let mut robot = second_step((80, 24), done(), diverged());

    robot
        .press("left")
        .expect("earlier: step 1 of 3")
        .expect("Controller 1 is active.")
        .expect("3 not committed");

    assert!(!robot.text().contains("3 diverged"));
}

#[test]
fn caption_is_complete_and_the_tail_is_visible_at_every_size() {
    let mut robot = second_step((80, 24), done(), diverged());
    for (columns, rows) in (15..50).flat_map(|rows| [60, 69, 70, 100, 250].map(|columns| (columns, rows))) {
        robot.send(Msg::Resize { columns, rows });

        robot.expect("committed.").expect("XXX").expect("3 diverged").expect("enter: Connect it again.");
    }
}
