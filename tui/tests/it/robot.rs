//! Tests of keys and the screens that they lead to. Every command must be reachable.

use std::collections::BTreeSet;

use kr_health::{BlockingTransaction, StuckRebalance};
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::{Change, Event, EventTime};
use kr_monitor::lab::scenario::StepState;
use kr_monitor::poller::{DataRequest, PollerCommand};
use kr_monitor::recording::input::{Mouse, MouseAction};
use kr_monitor::requests::{Failure, Purpose};
use kr_monitor::snapshot::{
    BrokerPulse, HiddenLists, Observation, ObservedValue, Search, Source, Time, Topics, UnknownReason,
};
use kr_ops::review::Risk;
use kr_test_support::sample::sample_by;
use kr_text::message::{Level, Message};
use kr_tui::change::{ChangeReview, CommandResult};
use kr_tui::commands::COMMANDS;
use kr_tui::model::msg::{Cmd, Msg, RunningCommand, TaskCommand};
use kr_tui::tables::Entity;
use kr_tui::theme::Palette;
use kr_wire::ids::NodeId;

use crate::fixture::{NOW, Robot, events, topic_partition};
use crate::record_browser::dead_letter;

/// Command, keys that run it, and a text that is on the screen afterwards.
const ROADS: &[(&str, &str, &str)] = &[
    ("open", "4 down enter", "Topics > orders"),
    ("back", "4 enter esc", "4 Topics"),
    ("pulse", "5 1", "leaders on"),
    ("quorum", "2", "Active controller 3, epoch 42"),
    ("brokers", "3", "down !"),
    ("topics", "4", "Topics: 3"),
    ("partitions", "5", "Partitions: 16"),
    ("groups", "6", "billing"),
    ("events", "7", "12 partitions"),
    ("lab", "8", "down !"),
    ("transactions", "9", "kr txn list"),
    ("acls", "0", "kr acl list"),
    ("describe-topic", "4 d", "Groups that read it"),
    ("create-topic", "n", "Create a topic"),
    ("add-partitions", "4 a", "Add partitions to audit"),
    ("edit-config", "5 =", "Edit a config of"),
    ("previous", "4 5 -", "Topics: 3"),
    ("down", "4 down enter", "Topics > orders"),
    ("up", "4 down up enter", "Topics > audit"),
    ("page-down", "4 pagedown enter", "Topics > pay.settled.v2"),
    ("page-up", "4 G ctrl-u enter", "Topics > audit"),
    ("first", "4 G g enter", "Topics > audit"),
    ("last", "4 G enter", "Topics > pay.settled.v2"),
    ("pane", "4 tab", "Topics: 3"),
    ("zoom", "4 tab z", "Configs set on this topic"),
    ("explain", "1 e", "Why?"),
    ("history", "1 h", "Leader epochs"),
    ("events-of", "3 down E", "Events of broker 2"),
    ("records", "5 enter r", "records"),
    ("next-partition", "6 r N", "billing"),
    ("older", "5 enter r o", "no records have been read yet"),
    ("newer", "4 r n", "no records have been read yet"),
    ("search", "4 r /", "Search records"),
    ("from", "4 r t", "Read from"),
    ("follow", "4 r f", "following"),
    ("copy-value", "4 r c", "no record is selected"),
    ("copy-record", "4 r J", "no record is selected"),
    ("all-partitions", "5 r a", "kr consume pay.settled.v2 --tail"),
    ("uncommitted", "4 r u", "with uncommitted"),
    ("raw", "4 r v", "as stored"),
    ("ctx", "ctrl-x", "Contexts"),
    ("pause", "space", "PAUSED at 12:04:31 (-0ms)"),
    ("earlier", "[", "PAUSED at"),
    ("later", "[ [ ]", "* LIVE"),
    ("event-before", "{", "PAUSED at"),
    ("next-event", "{ { }", "PAUSED at"),
    ("live", "[ end", "* LIVE"),
    ("moment", "7 enter down t", "PAUSED at"),
    ("bookmark", "b", "bookmark at 12:04:31"),
    ("recording", "w", "this session is not recorded"),
    ("refresh", "ctrl-r", "refreshing"),
    ("alarms", "A", "kr wait --for isr-full"),
    ("calls", "@", "no requests yet"),
    ("filter", "5 / p a y", "filter: pay"),
    ("sort", "5 s", "Sort by"),
    ("reverse", "5 S", "STATE ^"),
    ("columns", "5 c", "space shows or hides"),
    ("internal", "5 i", "Partitions: 16"),
    ("mark", "5 m", "1 marked"),
    ("mark-all", "5 M", "16 marked"),
    ("export", "5 x", "the screen as a picture"),
    ("elect-preferred", "5 / a u d i t enter g p", "elect --preferred audit-0"),
    ("act", "4 !", "delete topic audit"),
    ("play-leader", "8 p", "- A partition leader dies -"),
    ("play-controller", "8 c", "- The active controller dies -"),
    ("play-zombie", "8 z", "- The zombie controller -"),
    ("play-majority", "8 m", "- The quorum loses its majority -"),
    ("play-acks", "8 a", "- acks=1 against acks=all -"),
    ("play-disk", "8 d", "- A broker returns with an empty disk -"),
    ("play-topic", "8 t", "- A topic is created -"),
    ("play-consumer", "8 o", "- A consumer dies -"),
    ("play-segments", "8 s", "- A log is cleaned -"),
    ("next-step", "left left enter", "$ kr step 1"),
    ("step-back", "left", "$ kr step 1"),
    ("step-forward", "left right", "$ kr step 2"),
    ("leave", "esc", "esc leave  ? help"),
    ("kill", "8 K", "Nodes"),
    ("freeze", "8 P", "Nodes"),
    ("cut-off", "8 C", "Nodes"),
    ("shut-down", "8 O", "Nodes"),
    ("bring-back", "8 U", "Nodes"),
    ("heal", "8 H", "Nodes"),
    ("power-off", "8 X", "Nodes"),
    ("slow", "8 W", "Nodes"),
    ("fill-disk", "8 F", "Nodes"),
    ("fail-disk", "8 D", "Nodes"),
    ("rebalance", "8 R", "Nodes"),
    ("probe", "8 L", "probe started"),
    ("copy-name", "4 Y", "copied: audit"),
    ("copy-command", "5 y", "copied: kr partition list --include-internal"),
    ("palette", ":", "Go to"),
    ("help", "?", "This page"),
    ("theme", "T", "colors: dark"),
    ("suspend", "ctrl-z", "Overview"),
    ("quit", "q", "Overview"),
];

/// Like [`ROADS`], from an open dead letter.
const RECORD_ROADS: [(&str, &str, &str); 8] = [
    ("fold", "G enter", "+ Headers"),
    ("next-match", "/ d l t enter tab", "match 2 of 6"),
    ("match-before", "/ d l t enter backtab", "match 6 of 6"),
    ("copy-field", "G C", "copied kafka_dlt-original-offset"),
    ("schema", "s", "Loading"),
    ("original", "O", "Records of sales"),
    ("edit-record", "e", "Loading"),
    ("write-record", "W", "Loading"),
];

/// Returns a robot on the page where the road of a command begins.
fn robot_for(command: &str) -> Robot {
    if ["next-step", "step-back", "step-forward", "leave"].contains(&command) {
        return Robot::at_step(2, StepState::Done(String::new()));
    }
    if RECORD_ROADS.iter().all(|(name, ..)| *name != command) {
        return Robot::new(120, 40, Palette::Mono);
    }
    let mut robot = Robot::with_records(120, 40, vec![dead_letter()]);
    robot.press("enter");
    robot
}

#[test]
fn every_command_can_be_reached_by_its_keys() {
    for (name, keys, wanted) in ROADS.iter().chain(&RECORD_ROADS) {
        let mut robot = robot_for(name);
        robot.press(keys);
        let text = robot.text();
        assert!(text.contains(wanted), "{name}: {wanted:?} is not on the screen:\n{text}");
    }
    let reached: BTreeSet<&str> = ROADS.iter().chain(&RECORD_ROADS).map(|(name, ..)| *name).collect();
    let all: BTreeSet<&str> = COMMANDS.iter().map(|command| command.name).collect();
    assert_eq!(reached, all);
}

#[test]
fn every_command_can_be_run_from_the_palette() {
    for command in sample_by("palette", 15, COMMANDS, |command| command.name.to_owned()) {
        // The keys of its road up to its own key lead to a page on which it is available.
        let (_, road, _) =
            ROADS.iter().chain(&RECORD_ROADS).find(|(name, ..)| *name == command.name).unwrap();
        let keys: Vec<&str> = road.split(' ').collect();
        let own = keys.iter().rposition(|key| command.keys.contains(key)).unwrap();
        let [mut by_key, mut by_name] = [(); 2].map(|()| robot_for(command.name));
        by_key.press(&keys[..=own].join(" "));
        by_name.press(&keys[..own].join(" ")).press(":").write(command.name).press("enter");
        assert_eq!(by_name.text(), by_key.text(), "{}", command.name);
    }
}

#[test]
fn hanging_transaction_and_stuck_rebalance_are_alarms_with_explanations() {
    let mut robot = Robot::new(160, 48, Palette::Mono);
    let transaction = BlockingTransaction {
        topic_partition: topic_partition("audit", 0),
        producer_id: 7,
        last_stable_offset: 4,
        held_back: 6,
        doubt: None,
    };
    let found = Search { found: vec![transaction], gap: None };
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Transactions(ObservedValue::new(
        found,
        NOW,
        Source::ListOffsets,
    )))));
    let state = robot.model.cluster_state().group_details["billing"].latest.value.state.to_string();
    let stuck =
        StuckRebalance { group: "billing".to_owned(), state, waits_for: vec!["frozen-pod".to_owned()] };
    let found = Search { found: vec![stuck], gap: None };
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Rebalances(ObservedValue::new(
        found,
        NOW,
        Source::Groups,
    )))));
    robot
        .expect("hanging transaction in audit-0")
        .press("A")
        .expect("stuck rebalance of group billing")
        .press("esc");
    robot.press(":").write("group billing").press("enter").expect("it waits for frozen-pod");
    robot.press(":").write("partition audit-0").press("enter").expect("kr txn hung --topic audit --abort");
}

#[test]
fn lists_name_the_right_that_they_lack() {
    let mut robot = Robot::new(160, 48, Palette::Mono);
    let hidden = HiddenLists {
        topics: Some("no topic right".into()),
        groups: Some("no group right".into()),
        sees_only_own_topics: false,
    };
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Hidden(ObservedValue::new(
        hidden,
        NOW,
        Source::Metadata,
    )))));
    robot.expect("no topic right").press("4").expect("no topic right");
    robot.press("6").expect("lag of visible topics only; no group right");
}

#[test]
fn cursor_stays_on_its_partition_when_the_order_changes() {
    let mut robot = Robot::new(100, 30, Palette::Mono);
    robot.press("5 / o r d e r s enter down down");
    let before = robot.model.list().cursor.clone();
    robot.press("S");
    assert_eq!(robot.model.list().cursor, before);
    robot.press("s down enter");
    assert_eq!(robot.model.list().cursor, before);
}

#[test]
fn cursor_takes_the_next_row_when_its_topic_is_deleted() {
    let mut robot = Robot::new(100, 30, Palette::Mono);
    robot.press("4 down");
    assert_eq!(robot.model.list().cursor, Some(Entity::Topic("orders".into())));
    let gone = Topics { is_complete: false, topics: Vec::new(), gone: vec!["orders".into()] };
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Topics(ObservedValue::new(
        gone,
        NOW,
        Source::Metadata,
    )))));
    assert_eq!(robot.model.list().cursor, Some(Entity::Topic("pay.settled.v2".into())));
}

#[test]
fn paused_screen_stays_and_counts_newer_events() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press("7 space");
    let before = robot.model.list().rows.len();
    robot.send(Msg::Cluster(ClusterUpdate::Events(events())));
    assert_eq!(robot.model.list().rows.len(), before);
    robot.expect("PAUSED at 12:04:31 (-0ms), 18 newer events");
    robot.press("space");
    assert!(robot.model.list().rows.len() > before);
}

#[test]
fn events_of_one_batch_are_combined_until_expanded() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press("7").expect("12 partitions").expect("broker 2 left these ISRs");
    robot.press("down enter").expect("orders-11");
}

#[test]
fn opening_a_partition_requests_its_details() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("5 / o r d e r s enter enter");
    let asks: Vec<&DataRequest> = robot
        .wanted
        .iter()
        .filter_map(|cmd| match cmd {
            Cmd::Poll(PollerCommand::Ask(ask)) => Some(ask),
            _ => None,
        })
        .collect();
    assert!(asks.iter().any(|ask| matches!(ask, DataRequest::Epochs(_))), "{asks:?}");
    assert!(asks.contains(&&DataRequest::Reach(kr_wire::ids::NodeId(2))), "{asks:?}");
}

#[test]
fn focus_contains_only_displayed_partitions() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("5 / p a y enter");
    assert_eq!(
        robot.model.focus.partitions,
        [topic_partition("pay.settled.v2", 0), topic_partition("pay.settled.v2", 1)]
    );
    robot.press("2");
    assert!(robot.model.focus.partitions.is_empty());
}

#[test]
fn election_is_sent_only_after_confirmation() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press("5 / a u d i t enter g p").gets_review(None).press("enter esc");
    assert!(errands(&robot).is_empty());
    robot.press("p").gets_review(None).press("y");
    let [command_run] = &errands(&robot)[..] else { panic!("exactly one command should be sent") };
    assert_eq!(command_run.command.line(""), "kr partition leaders elect --preferred audit-0");
    robot.send(Msg::CommandEnded(command_run.clone(), ran(0, "audit  0  elected", "")));
    robot.expect(" Done ").expect("audit  0  elected");
}

/// Returns the result of a dry run whose review requires this name.
pub fn reviewed(name: Option<&str>) -> CommandResult {
    let review = ChangeReview {
        action: "change something".to_owned(),
        place: "in context prod".to_owned(),
        required_name: name.map(str::to_owned),
        ..ChangeReview::default()
    };
    CommandResult { review: Some(Box::new(review)), ..CommandResult::default() }
}

impl Robot {
    /// Ends the last dry run with a review that requires this name.
    pub fn gets_review(&mut self, name: Option<&str>) -> &mut Self {
        let trial = errands(self).pop().filter(|run| run.is_trial).expect("a dry run was sent");
        self.wanted.retain(|cmd| !matches!(cmd, Cmd::Task(TaskCommand::Act(run)) if run.is_trial));
        self.send(Msg::CommandEnded(trial, reviewed(name)));
        self
    }
}

/// Returns the commands that were sent, including dry runs.
fn errands(robot: &Robot) -> Vec<RunningCommand> {
    let sent = robot.wanted.iter().filter_map(|cmd| match cmd {
        Cmd::Task(TaskCommand::Act(command_run)) => Some(command_run.clone()),
        _ => None,
    });
    sent.collect()
}

fn ran(code: u8, output: &str, said: &str) -> CommandResult {
    CommandResult { code, output: output.to_owned(), messages: messages(said), ..CommandResult::default() }
}

/// Returns a robot that has selected the deletion of topic `audit`, and the dry run that it sent.
fn deleting() -> (Robot, RunningCommand) {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press("4 ! G enter").expect("nothing is changed");
    let [trial] = &errands(&robot)[..] else { panic!("exactly one command should be sent") };
    assert_eq!(trial.command.line(""), "kr topic delete --dry-run audit");
    let trial = trial.clone();
    (robot, trial)
}

#[test]
fn deletion_requires_a_dry_run_and_the_typed_name() {
    let (mut robot, trial) = deleting();
    robot.write("audit").press("enter");
    assert_eq!(errands(&robot).len(), 1, "the change cannot be confirmed before the dry run is shown");
    robot.send(Msg::CommandEnded(trial, reviewed(Some("audit"))));
    robot.expect("type audit to confirm");
    robot.write("audi").press("enter");
    assert_eq!(errands(&robot).len(), 1);
    robot.write("t").press("enter");
    let sent = errands(&robot).pop().unwrap();
    assert_eq!((sent.command.line("").as_str(), sent.typed.as_str()), ("kr topic delete audit", "audit"));
    robot.send(Msg::CommandEnded(sent, ran(0, "deleted", "take it back with: kr undo 7")));
    robot.expect("kr undo 7").press("esc");
    assert_eq!(robot.model.overlay, None);
}

#[test]
fn dialog_shows_the_action_warnings_effects_and_command_in_this_order() {
    let (mut robot, trial) = deleting();
    let review = ChangeReview {
        action: "delete 1 topic".to_owned(),
        place: "in context prod".to_owned(),
        risk: Risk::Lossy,
        warnings: vec!["a producer writes to it".to_owned()],
        messages: messages("note: cannot read the groups"),
        effects: vec!["billing loses its offsets".to_owned()],
        table: "audit  12 records\n".to_owned(),
        required_name: Some("audit".to_owned()),
    };
    robot.send(Msg::CommandEnded(trial, CommandResult { review: Some(Box::new(review)), ..ran(0, "", "") }));

    let text = robot.text();
    let parts = [
        "Delete 1 topic in context prod?",
        "warning: a producer writes to it",
        "note: cannot read the groups",
        "billing loses its offsets",
        "audit  12 records",
        "topic delete audit",
        "type audit to confirm",
    ];
    assert!(parts.map(|part| text.find(part).expect(part)).is_sorted(), "{text}");
    assert!(!text.contains("dry"), "{text}");
}

#[test]
fn title_that_is_too_long_is_repeated_with_its_cluster() {
    let (mut robot, trial) = deleting();
    let mut result = reviewed(None);
    result.review.as_mut().unwrap().action = "x".repeat(130);
    robot.send(Msg::CommandEnded(trial, result));

    robot.expect("in context prod?");
}

#[test]
fn change_without_a_review_cannot_be_confirmed() {
    let (mut robot, trial) = deleting();
    robot.send(Msg::CommandEnded(trial, ran(0, "nothing to delete", "")));

    robot.expect("Nothing to change").press("y enter").write("audit").press("enter");
    assert_eq!(errands(&robot).len(), 1);
}

#[test]
fn pasted_text_does_not_confirm() {
    let (mut robot, trial) = deleting();
    robot.send(Msg::CommandEnded(trial, reviewed(Some("audit"))));
    robot.send(Msg::Paste("audit".to_owned()));
    robot.press("enter");
    assert_eq!(errands(&robot).len(), 1);
}

#[test]
fn failed_dry_run_ends_the_change_with_the_reason() {
    let (mut robot, trial) = deleting();
    // Permissions are checked after the review.
    let denied = ran(5, "", "error: may not delete topic audit\n");
    robot.send(Msg::CommandEnded(trial, CommandResult { review: reviewed(None).review, ..denied }));
    robot.expect("Cannot make this change").expect("may not delete topic audit").press("esc");
    assert_eq!((errands(&robot).len(), &robot.model.overlay), (1, &None));
}

#[test]
fn protected_context_may_require_a_different_name() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press("5 / a u d i t enter g p").gets_review(None).press("y");
    let sent = errands(&robot).pop().unwrap();
    let refused = ran(6, "", "error: did not elect: not confirmed\n");
    robot.send(Msg::CommandEnded(sent, CommandResult { wanted: Some("audit".to_owned()), ..refused }));
    robot.expect("type audit to confirm").write("audit").press("enter");
    assert_eq!(errands(&robot).pop().unwrap().typed, "audit");
}

#[test]
fn deletion_needs_a_context_that_allows_it() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.model.settings.may_delete = false;
    robot.press("4 !").expect("--tui-deletes").press("G enter");
    assert!(errands(&robot).is_empty());
}

#[test]
fn invalid_replicas_are_rejected_while_typing() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press("5 / o r d e r s enter ! down").press("enter").expect("the preferred leader first");
    robot.write(",1").press("enter").expect("is listed twice");
    robot.press("ctrl-u").write("3,1").press("enter");
    let trial = errands(&robot).pop().unwrap();
    assert!(trial.command.line("").ends_with(" orders-1=3,1"), "{trial:?}");
    assert!(trial.is_trial);
}

#[test]
fn fault_is_injected_at_once_and_its_effects_are_shown() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press("8 down K");
    assert_eq!(errands(&robot).pop().unwrap().command.line(""), "kr dev kill 2 --name dev");
    crate::fixture::lab_story().into_iter().for_each(|msg| robot.send(msg));
    robot.expect("After: kill node 2").expect("FENCE").expect("broker 2: fenced");
    // A probe that was not started from this screen is not shown.
    assert_eq!(robot.model.live.lab.probe, None);
}

#[test]
fn menu_offers_to_kill_a_node_of_unknown_state() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press(": b r o k e r space 3 enter !").expect("kill node 3");
}

#[test]
fn quitting_during_a_change_requires_a_second_key() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press("8 K q").expect("a change is still running");
    assert!(!robot.wanted.contains(&Cmd::Quit));
    robot.press("q");
    assert!(robot.wanted.contains(&Cmd::Quit));
}

/// Two of three voters do not respond, so earlier data may be outdated.
#[test]
fn lost_quorum_is_shown_with_the_age_of_other_data() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    let silent = UnknownReason::Unreachable("refused".into());
    let pulse = BrokerPulse { id: NodeId(3), applied: Err(silent.clone()), round_trip: Err(silent) };
    let pulses = ObservedValue::new(vec![pulse], NOW, Source::ApiVersions);
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Pulses(pulses))));
    robot.send(Msg::Tick(Time(NOW.0 + 50_000)));
    let (at, purpose, error) = (Time(NOW.0 + 49_000), Purpose::Quorum, "no answer".into());
    robot.send(Msg::Cluster(ClusterUpdate::Failed(Failure {
        at,
        purpose,
        node: None,
        error,
        is_total: false,
    })));
    robot.expect("NO QUORUM for 51.").expect("ISRs may be outdated").expect("11 partitions offline");
    robot
        .press("2")
        .expect("1 of 3 in sync, without nodes 2,3: no majority !")
        .expect("Active controller none ! (was 3, epoch 42)");
    robot.press("5").expect("3? 12 3,1?");
    robot.press("3").expect("no answer !");
}

#[test]
fn every_screen_shows_the_equivalent_command() {
    for (keys, line) in [
        ("1", "kr pulse"),
        ("2", "kr quorum status"),
        ("3 E", "kr watch --since-start --broker 1"),
        ("4 E", "kr watch --since-start --topic audit"),
        ("5 / a u d i t enter E", "kr watch --since-start --topic audit -p 0"),
        ("4", "kr topic list --include-internal"),
        ("4 / o r d enter", "kr topic list --include-internal --regex '(?i).*ord.*'"),
        ("4 / u r p enter", "kr topic list --include-internal --under-replicated"),
        ("5 / t o p i c = p a y enter", "kr partition list --include-internal --regex '(?i)pay'"),
        (
            "5 / t o p i c ! = p a y enter",
            "kr partition list --include-internal  # without the filter topic!=pay",
        ),
        (
            "5 / l e a d e r = 3 space p a r t = 1 enter",
            "kr partition list --include-internal --leader 3  # without the filter part=1",
        ),
        (
            "5 / l e a d e r = 1 2 space l e a d e r = 1 enter",
            "kr partition list --include-internal --leader 12  # without the filter leader=1",
        ),
        (
            "5 / i s r ~ 3 space m o v e d enter",
            "kr partition list --include-internal  # without the filter isr~3 moved",
        ),
        ("4 enter / o r d enter", "kr partition list --include-internal audit  # without the filter ord"),
        ("6 / b i l l enter", "kr group list  # without the filter bill"),
        ("7", "kr watch --since-start"),
        ("8", "kr dev status"),
    ] {
        Robot::new(120, 40, Palette::Mono).press(keys).expect(&format!("$ {line}"));
    }
}

#[test]
fn past_cannot_be_changed() {
    for keys in ["space 4 !", "space 5 / a u d i t enter g p", "[ 8 K", "space 8 H"] {
        let mut robot = Robot::new(120, 40, Palette::Mono);
        robot.press(keys).expect("you are looking at the past");
        assert!(errands(&robot).is_empty(), "{keys}");
        assert_eq!(robot.model.overlay, None, "{keys}");
    }
}

#[test]
fn event_is_shown_completely_and_opens_its_object() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    let value = "a".repeat(90);
    let change = Change::Config {
        resource: "topic orders".into(),
        key: "follower.replication.throttled.replicas".into(),
        value: Some(value.as_str().into()),
    };
    let event =
        Event { when: EventTime::At(NOW), source: Source::MetadataLog, offset: None, batch: 99, change };
    robot.send(Msg::Cluster(ClusterUpdate::Events(vec![event])));
    robot.press("7 enter");
    let letters: usize = robot.text().matches('a').count();
    assert!(letters >= 90, "{}", robot.text());
    robot.press("enter").expect("orders").expect("Partitions: 12");
}

#[test]
fn read_only_cluster_has_no_election() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.model.settings.is_read_only = true;
    robot.press("5 / a u d i t enter g p");
    assert_eq!(robot.model.overlay, None);
    robot.expect("read-only");
}

#[test]
fn fenced_broker_is_explained_with_evidence() {
    let mut robot = Robot::new(120, 60, Palette::Mono);
    robot.press("5 /").write("topic=orders");
    robot.press("enter");
    robot.press("enter");
    robot.expect("Why? (certain)");
    robot.expect("the controller fenced broker 2");
    robot.expect("refused (the host answers, the port is closed)");
    robot.expect("this removed it from 12 ISRs");
    robot.expect("its process is down");
}

#[test]
fn invalid_filter_is_reported_and_keeps_the_list() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("5 /").write("lag>3");
    robot.expect("no field \"lag\"");
    robot.press("enter").expect("no field \"lag\"");
    robot.press("esc").expect("Partitions: 16");
}

#[test]
fn mouse_opens_screens_and_moves_the_cursor() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    let press = |column, row| Msg::Mouse(Mouse { what: MouseAction::Press, column, row });
    let tab = robot.text().lines().nth(1).unwrap().find("Part").unwrap() as u16;
    robot.send(press(tab, 1));
    robot.expect("Partitions: 16");
    robot.send(press(10, 6));
    assert_eq!(robot.model.list().position, 2);
    robot.send(Msg::Mouse(Mouse { what: MouseAction::WheelDown, column: 10, row: 6 }));
    assert_eq!(robot.model.list().position, 5);
}

#[test]
fn palette_opens_objects_by_name() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press(":").write("topic orders");
    robot.press("enter").expect("Topics > orders");
    robot.press(":").write("partition orders-7");
    robot.press("enter").expect("orders-7");
    robot.press(":").write("broker 2");
    robot.press("enter").expect("broker 2");
}

/// Returns the messages that a command would print as these lines.
pub fn messages(lines: &str) -> Vec<Message> {
    let message = |line: &str| {
        let levels = [Level::Error, Level::Warning, Level::Note, Level::Hint, Level::Statement];
        levels
            .into_iter()
            .find_map(|level| Some(level.message(line.strip_prefix(&level.message("").to_string())?)))
    };
    lines.lines().filter_map(message).collect()
}
