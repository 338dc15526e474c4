//! Tests of the pages of groups, from the observations of the poller to the screen.

use std::sync::Arc;

use kr_client::admin::{CommittedOffset, GroupDescription, GroupMember, GroupType, LogRange, Position};
use kr_client::{BatchFacts, ConsumedRecord, StartAt};
use kr_health::{GroupHistory, StuckRebalance};
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::poller::groups::report;
use kr_monitor::recording::playback::PlaybackPosition;
use kr_monitor::snapshot::{
    Broker, BrokerPulse, Cluster, Group, Observation, ObservedValue, Partition, Search, Source, Time,
    TopicColumns, Topics, UnknownReason,
};
use kr_records::search::{SearchProgress, SearchStart};
use kr_tui::model::msg::{Cmd, Msg, TaskCommand};
use kr_tui::model::records::{SearchState, SearchUpdate};
use kr_tui::theme::Palette;
use kr_wire::ids::{NodeId, Offset};

use crate::fixture::{NOW, Robot, topic_partition};

/// Screen that watches the group `billing`, while 10 records a second arrive in each partition of `orders`.
struct Watch {
    robot: Robot,
    history: GroupHistory,
    group_type: GroupType,
    /// Lag of each partition according to the broker, as for share groups.
    counted: Option<i64>,
    /// True if the screen also gets summaries, which old recordings lack.
    has_summaries: bool,
    /// Reports that were sent to the screen.
    reports: Vec<Msg>,
}

fn member(name: &str, partitions: &[i32]) -> GroupMember {
    GroupMember {
        id: format!("id-{name}"),
        client_id: name.to_owned(),
        host: "/10.0.0.1".to_owned(),
        assignment: Some(partitions.iter().map(|partition| topic_partition("orders", *partition)).collect()),
        ..GroupMember::default()
    }
}

fn time(second: i64) -> Time {
    Time(NOW.0 + second * 1_000)
}

impl Watch {
    fn new(columns: u16, rows: u16) -> Self {
        let robot = Robot::fresh(columns, rows, Palette::Mono);
        Self {
            robot,
            history: GroupHistory::default(),
            group_type: GroupType::Classic,
            counted: None,
            has_summaries: false,
            reports: Vec::new(),
        }
    }

    fn observe(&mut self, observation: Observation) {
        self.robot.send(Msg::Cluster(ClusterUpdate::Observed(observation)));
    }

    /// Advances the clock and lists the group.
    fn list(&mut self, second: i64, state: &str) {
        self.robot.send(Msg::Tick(time(second)));
        let (id, state) = ("billing".into(), Some(state.into()));
        let listed = vec![Group { id, group_type: None, state, coordinator: NodeId(1) }];
        self.observe(Observation::Groups(ObservedValue::new(
            (listed, Vec::new()),
            time(second),
            Source::Groups,
        )));
    }

    /// Polls the group. `committed` has, for each partition, the second up to which its records are committed.
    fn poll(&mut self, second: i64, state: &str, members: Vec<GroupMember>, committed: &[i64]) {
        self.list(second, state);
        let position = |(partition, committed): (i32, &i64)| {
            let (offset, end) = (Offset(1_000 + committed * 10), Some(Offset(1_000 + second * 10)));
            let committed =
                CommittedOffset { offset, leader_epoch: None, metadata: String::new(), lag: self.counted };
            let log = LogRange { start: Some(Offset(0)), end, stable_end: end };
            (topic_partition("orders", partition), Position { committed: Some(committed), log })
        };
        let (id, state, at) = ("billing".to_owned(), state.to_owned(), time(second));
        let group =
            GroupDescription { id, state, group_type: self.group_type, members, ..Default::default() };
        let positions = (0..).zip(committed).map(position).collect();
        let seen = self.history.observe(at.0, group, positions);
        let case = self.history.add(seen, &Arc::default());
        if self.has_summaries {
            let summaries = vec![self.history.summarize(&case)];
            self.observe(Observation::GroupSummaries(ObservedValue::new(summaries, at, Source::Groups)));
        }

        let reports = vec![report(case)];
        let seen = Observation::GroupReports(ObservedValue::new(reports, at, Source::Groups));
        self.reports.push(Msg::Cluster(ClusterUpdate::Observed(seen.clone())));
        self.observe(seen);
    }

    /// Polls for 30 seconds, in which one of two members commits nothing.
    fn freeze(&mut self) {
        for second in (0..=30).step_by(5) {
            self.poll(
                second,
                "Stable",
                vec![member("frozen-pod", &[0]), member("healthy-pod", &[1])],
                &[0, second],
            );
        }
    }

    /// Returns the words of the last line that contains a text.
    fn line(&self, text: &str) -> String {
        let screen = self.robot.text();
        let line = screen.lines().rfind(|line| line.contains(text));
        let line = line.unwrap_or_else(|| panic!("{text:?} is not on the screen:\n{screen}"));
        line.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    fn expect_line(&self, text: &str, wanted: &str) {
        assert!(self.line(text).contains(wanted), "no {wanted:?} beside {text:?}:\n{}", self.robot.text());
    }
}

/// Returns the reports of the last 90 seconds about `billing`. One of its three members stopped a minute ago.
pub fn story() -> Vec<Msg> {
    let mut watch = Watch { group_type: GroupType::Consumer, ..Watch::new(80, 24) };
    for second in (-90..=0).step_by(5) {
        let members = match second {
            ..-75 => vec![member("billing-1", &[0, 1, 2]), member("billing-2", &[3, 4, 5])],
            _ => {
                vec![member("billing-1", &[0, 1]), member("billing-2", &[3, 4]), member("billing-3", &[2, 5])]
            }
        };
        let (well, stopped) = (second - 2, (second - 2).min(-60));
        watch.poll(second, "Stable", members, &[well, well, stopped, well, well, stopped]);
    }
    watch.reports
}

#[test]
fn members_that_cause_a_problem_are_listed_first() {
    let mut watch = Watch::new(200, 50);
    watch.list(0, "Stable");
    story().into_iter().for_each(|report| watch.robot.send(report));
    let text = watch.robot.press("6 e").expect("2 partitions: no progress").text();
    assert!(text.find("id-billing-3").unwrap() < text.find("id-billing-1").unwrap(), "{text}");
}

#[test]
fn partition_has_its_owner_the_time_since_the_assignment_and_its_lag() {
    for (columns, rows) in [(80, 24), (200, 50)] {
        let mut watch = Watch::new(columns, rows);
        watch.poll(0, "Stable", vec![member("old-pod", &[0, 1])], &[0, 0]);
        for second in (5..=30).step_by(5) {
            watch.poll(
                second,
                "Stable",
                vec![member("new-pod", &[1]), member("old-pod", &[0])],
                &[second - 3, second],
            );
        }
        watch.robot.press("6 enter").expect("lag 30 records, 2s behind").expect("Lag in records");
        watch.expect_line("orders-0", "orders-0 old-pod /10.0.0.1 at least 30s");
        watch.expect_line("orders-0", " 30 2s");
        watch.expect_line("orders-1", "orders-1 new-pod /10.0.0.1 25s");
    }
}

#[test]
fn explanation_names_the_member_that_does_not_commit() {
    let mut watch = Watch::new(80, 24);
    watch.freeze();
    watch.robot.press("6");
    watch.expect_line("billing", "stuck 2");
    watch.robot.press("e").expect("no progress").expect("rising").expect("kr explain --group billing");
    watch.expect_line("orders-0", "frozen-pod !");
    assert!(!watch.line("orders-1").contains('!'));
}

#[test]
fn stuck_rebalance_is_a_note_exactly_while_the_explanation_reports_it() {
    let mut watch = Watch::new(200, 50);
    watch.freeze();
    let waiting = || ["frozen-pod", "healthy-pod", "new-pod"].map(|name| member(name, &[])).to_vec();
    watch.poll(35, "PreparingRebalance", waiting(), &[0, 33]);
    watch.robot.press("6 e").expect("rebalance in progress");
    assert!(!watch.robot.text().contains("stuck"));
    watch.poll(45, "PreparingRebalance", waiting(), &[0, 33]);
    watch.robot.press("A").expect("note: stuck rebalance of group billing");
    watch.robot.press("esc").expect("frozen-pod at /10.0.0.1 stopped first");
    watch.expect_line("orders-1", "healthy-pod (former)");
    let state = "PreparingRebalance".to_owned();
    let found = vec![StuckRebalance { group: "billing".to_owned(), state, waits_for: Vec::new() }];
    watch.observe(Observation::Rebalances(ObservedValue::new(
        Search { found, gap: None },
        time(46),
        Source::Groups,
    )));
    watch.poll(50, "Stable", vec![member("healthy-pod", &[1]), member("new-pod", &[0])], &[50, 50]);
    assert!(!watch.robot.text().contains("stuck"), "{}", watch.robot.text());
}

#[test]
fn stuck_group_is_a_note_on_every_page_until_it_is_late() {
    let mut watch = Watch { has_summaries: true, ..Watch::new(200, 50) };
    let poll = |watch: &mut Watch, second| watch.poll(second, "Stable", vec![member("pod", &[0])], &[0]);

    (0..=715).step_by(5).for_each(|second| poll(&mut watch, second));
    for keys in ["1", "6", "e"] {
        let text = watch.robot.press(keys).expect("stuck").text();
        assert!(!text.contains("stuck !") && !text.contains("late !"), "{text}");
    }
    watch.robot.expect("note: 1 partition");

    (720..=740).step_by(5).for_each(|second| poll(&mut watch, second));
    watch.robot.expect("late !").expect("longer than the limit !").expect("note: 1 partition");
    watch.robot.press("1").expect("group billing is late").expect("late !");
    watch.robot.press("6 / l a t e enter").expect("late !");
    for (filter, rows) in [
        ("status=late", 1),
        ("status~late|lost", 1),
        ("status~stuck", 1),
        ("status!=late", 0),
        ("status=lost", 0),
    ] {
        kr_tui::update::set_filter(&mut watch.robot.model, &format!("billing {filter}")).unwrap();
        assert_eq!(watch.robot.model.list().rows.len(), rows, "{filter}");
    }
}

#[test]
fn advice_to_edit_a_context_does_not_get_the_options_of_the_screen() {
    let mut watch = Watch::new(200, 50);
    watch.robot.model.settings.cli_options = "-c prod -b tunnel:9092".to_owned();
    for second in (0..=60).step_by(5) {
        watch.poll(second, "Empty", Vec::new(), &[0]);
    }

    let text = watch.robot.press("6 e").expect("--max-lag").text();
    let (before, _) = text.split_once("--max-lag").unwrap();
    let (earlier_advice, options) = before.rsplit_once("`kr").unwrap();
    assert!(earlier_advice.contains("tunnel") && !options.contains("tunnel"), "{text}");
}

#[test]
fn explanation_names_the_cluster_if_it_may_reject_commits() {
    let mut watch = Watch::new(200, 50);
    watch.freeze();
    let (mut offsets, replicas) = (TopicColumns::new("__consumer_offsets", None, true), [1, 2].map(NodeId));
    offsets.push(Partition {
        leader: Some(NodeId(1)),
        epoch: None,
        replicas: &replicas,
        isr: &replicas,
        offline: &[],
    });
    let topics = Topics { is_complete: true, topics: vec![offsets.into()], gone: Vec::new() };
    watch.observe(Observation::Topics(ObservedValue::new(topics, time(30), Source::Metadata)));
    let brokers = replicas
        .map(|id| Broker { id, address: "b:1".into(), rack: None, is_fenced: false, epoch: None })
        .into();
    let cluster = Cluster {
        id: None,
        mode: None,
        release: None,
        metadata_version: None,
        zookeeper_controller: None,
        brokers,
    };
    watch.observe(Observation::Cluster(ObservedValue::new(cluster, time(30), Source::Cluster)));
    assert!(!watch.robot.press("6 e").text().contains("the cause is in the cluster"));
    let silent = UnknownReason::Unreachable("no answer".into());
    let pulse = BrokerPulse { id: NodeId(2), applied: Err(silent.clone()), round_trip: Err(silent) };
    watch.observe(Observation::Pulses(ObservedValue::new(vec![pulse], time(30), Source::ApiVersions)));
    watch.robot.expect("the cause is in the cluster");
}

#[test]
fn streams_group_has_a_steady_lag_between_its_commits() {
    let mut watch = Watch { group_type: GroupType::Streams, ..Watch::new(200, 50) };
    watch.robot.press("6");
    for second in (0..120).step_by(5) {
        watch.poll(second, "Stable", vec![member("app", &[0])], &[second / 30 * 30]);
        assert!(!watch.robot.text().contains("rising"), "{}", watch.robot.text());
    }
}

#[test]
fn share_group_has_the_lag_of_the_broker_and_several_owners() {
    let mut watch = Watch { group_type: GroupType::Share, counted: Some(7), ..Watch::new(200, 50) };
    watch.poll(20, "Stable", vec![member("a-pod", &[0]), member("b-pod", &[0])], &[0]);
    watch.robot.press("6 enter").expect("lag 7 records").expect("share, 2 members");
    watch.expect_line("orders-0", "a-pod and 1 more");
}

/// The list of groups stays current while the requests for the offsets fail.
#[test]
fn old_lag_has_its_age_on_every_page_and_in_the_past() {
    let mut watch = Watch::new(200, 50);
    watch.freeze();
    watch.list(254, "Stable");
    for page in ["1", "6"] {
        watch.robot.press(page).expect("300 (3m44s old)");
        assert!(!watch.robot.text().contains("stuck"));
    }
    let why = UnknownReason::Unreachable("its coordinator does not answer".into());
    let undescribed = ObservedValue::new(vec![("billing".into(), why)], time(254), Source::Groups);
    watch.observe(Observation::UndescribedGroups(undescribed));
    watch
        .robot
        .press("enter")
        .expect("3m44s old")
        .expect("state of 3m44s ago: its coordinator does not answer");
    watch.poll(300, "Stable", vec![member("healthy-pod", &[0, 1])], &[300, 300]);
    assert!(!watch.robot.press("6").text().contains(" old"));
    let past = watch.robot.buffer.state_at(PlaybackPosition::at(time(260))).unwrap();
    watch.robot.press("space");
    watch.robot.model.frozen = Some(past.cluster_state);
    watch.robot.expect("300 (3m50s old)");
}

#[test]
fn report_is_restored_from_a_later_base_of_the_recording() {
    let mut watch = Watch::new(80, 24);
    watch.freeze();
    watch.robot.buffer.keep_fresh(false);
    watch.list(31, "Stable");
    let past = watch.robot.buffer.state_at(PlaybackPosition::at(time(32))).unwrap().cluster_state;
    assert!(past.group_details["billing"].report().is_some());
    assert_eq!(past.group_details, watch.robot.model.live.group_details);
}

#[test]
fn last_of_many_partitions_and_the_members_can_be_reached() {
    for (columns, rows) in [(60, 15), (80, 24), (200, 50)] {
        let mut watch = Watch::new(columns, rows);
        watch.poll(0, "Stable", vec![member("pod", &Vec::from_iter(0..3_000))], &[0; 3_000]);
        watch.robot.press("6 enter G").expect("Members: 1");
        if rows > 15 {
            watch.robot.expect("orders-2999").expect("OWNED FOR");
        }
    }
}

/// Answers the last search with records at these offsets, and returns its partition and start.
fn answer_search(robot: &mut Robot, offsets: &[i64]) -> (i32, SearchStart) {
    let search = robot.wanted.iter().rev().find_map(|cmd| match cmd {
        Cmd::Task(TaskCommand::Search(serial, request)) => Some((*serial, request.clone())),
        _ => None,
    });
    let (serial, request) = search.unwrap_or_else(|| panic!("no search:\n{}", robot.text()));
    let partition = request.partition.unwrap();
    let record = |offset: &i64| ConsumedRecord {
        topic: request.topic.clone(),
        partition,
        offset: Offset(*offset),
        timestamp_ms: Some(NOW.0),
        batch: BatchFacts::default(),
        key: None,
        value: Some(format!("order-{offset}").into()),
        headers: Vec::new(),
    };
    let found = SearchProgress {
        records: offsets.iter().map(|offset| Arc::new(record(offset).into())).collect(),
        covered: [(partition, Offset(1_000)..Offset(2_000))].into(),
        ..SearchProgress::default()
    };
    robot.send(Msg::Records(SearchUpdate {
        serial,
        state: SearchState::Complete,
        found: Some(Arc::new(found)),
    }));
    (partition.0, request.start)
}

/// Returns the words of the last command that the screen has started.
fn last_command(robot: &Robot) -> String {
    let command = robot.wanted.iter().rev().find_map(|cmd| match cmd {
        Cmd::Task(TaskCommand::Act(running)) => Some(running.command.words.join(" ")),
        _ => None,
    });
    command.unwrap_or_else(|| panic!("no command:\n{}", robot.text()))
}

/// Opens the records of a group that is stuck in partition 1, is a little behind in 0, and has read all of 2.
fn open_blocking_record() -> Watch {
    let mut watch = Watch::new(100, 30);
    for second in (0..=30).step_by(5) {
        watch.poll(second, "Empty", Vec::new(), &[(second - 2).max(0), 0, second]);
    }
    watch.robot.press("6 enter r");
    // The committed offset has a transaction marker.
    let start = SearchStart::From(StartAt::Offset(Offset(1_000)));
    assert_eq!(answer_search(&mut watch.robot, &[1_001, 1_002, 1_010]), (1, start));
    watch
}

#[test]
fn records_of_a_group_start_at_its_offset_in_the_partition_that_is_furthest_behind() {
    let mut watch = open_blocking_record();
    watch.expect_line("order-1001", "next");
    assert_eq!(watch.robot.model.focus.groups, ["billing".into()]);
    watch.poll(35, "Empty", Vec::new(), &[33, 1, 35]);
    watch.expect_line("order-1002", "done");
    watch.expect_line("order-1010", "next");
    watch.robot.press("! enter").expect("the group has passed it");
    watch.robot.press("down");
    for (partition, offset) in [(0, 1_330), (1, 1_010)] {
        let start = SearchStart::From(StartAt::Offset(Offset(offset)));
        assert_eq!(answer_search(watch.robot.press("N"), &[]), (partition, start));
    }
}

#[test]
fn selected_record_can_be_skipped_in_its_partition_or_sent_again() {
    let mut watch = open_blocking_record();
    let robot = &mut watch.robot;
    robot.press("!").expect("let billing skip offset 1001 of orders-1");
    robot
        .press("esc down enter !")
        .expect("let billing skip offsets 1000 to 1002 of orders-1")
        .press("enter");
    assert_eq!(last_command(robot), "group reset --topic=orders:1 --to=offset:1003 --dry-run billing");
    robot.press("esc ! down enter");
    assert_eq!(last_command(robot), "resend --record 1:1002 --dry-run orders");
    robot.press("esc ! down down enter").write("parked").press("enter");
    assert_eq!(last_command(robot), "resend --to=parked --record 1:1002 --dry-run orders");
}

#[test]
fn group_without_unread_records_opens_no_list() {
    let mut watch = Watch::new(100, 30);
    watch.poll(0, "Empty", Vec::new(), &[0]);
    watch.robot.press("6 r").expect("billing has no unread records");
}

/// Opens the page of a stopped group with 40 partitions, of which 17 and 3 have lag.
fn open_wide_group() -> Watch {
    let mut watch = Watch::new(80, 24);
    let mut committed = [30; 40];
    (committed[17], committed[3]) = (0, 25);
    watch.poll(30, "Empty", Vec::new(), &committed);
    watch.robot.press("6 enter");
    watch
}

fn shown_partitions(watch: &Watch) -> Vec<String> {
    let screen = watch.robot.text();
    let rows = screen.lines().skip_while(|line| !line.contains("OWNER"));
    rows.filter_map(|row| row.split_whitespace().find_map(|word| word.strip_prefix("orders-")))
        .map(Into::into)
        .collect()
}

#[test]
fn page_of_a_group_starts_with_its_worst_partitions_and_sorts_and_filters_them() {
    let mut watch = open_wide_group();
    assert_eq!(shown_partitions(&watch)[..3], ["17", "3", "0"]);

    watch.robot.press("s enter").expect("PARTITION ^");
    assert_eq!(shown_partitions(&watch)[..3], ["0", "1", "2"]);
    watch.robot.press("S");
    assert_eq!(shown_partitions(&watch)[..3], ["39", "38", "37"]);

    watch.robot.press("/").write("lag>0").press("enter").expect("Partitions: 2 of 40  filter: lag>0");
    assert_eq!(shown_partitions(&watch), ["17", "3"]);
    watch.robot.press("esc").expect("Partitions: 40").press("esc").expect("billing");
    assert!(watch.robot.model.list().filter.is_empty());
}

#[test]
fn reset_of_a_group_can_name_a_topic() {
    let mut watch = open_wide_group();
    watch.robot.press("!").expect("reset the offsets of billing");
    watch.robot.write("reset").press("enter").write("latest").press("tab").write("orders:17").press("enter");

    assert_eq!(last_command(&watch.robot), "group reset --to=latest --topic=orders:17 --dry-run billing");
}
