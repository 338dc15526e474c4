//! Tests of the pages for a topic, for transactions and for ACLs, and of the forms for changes.

use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{
    Acl, AclOperation, ConfigSource, PatternType, Permission, ResourceType, TransactionDescription,
    TransactionListing,
};
use kr_health::BlockingTransaction;
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::snapshot::throughput::{TopicMeasurement, Writes};
use kr_monitor::snapshot::unrecorded::{
    AclList, EffectiveConfig, EffectiveConfigs, Readers, TransactionList, UnrecordedObservation,
};
use kr_monitor::snapshot::{Known, Observation, ObservedValue, Search, Source, Time, UnknownReason};
use kr_tui::change::CommandResult;
use kr_tui::model::msg::{Cmd, Msg, RunningCommand, TaskCommand};
use kr_tui::theme::Palette;
use kr_wire::ids::NodeId;

use crate::fixture::{NOW, Robot, topic_partition};
use crate::robot::reviewed;

fn measured(topic: &str, records: u64, bytes: Known<u64>) -> UnrecordedObservation {
    UnrecordedObservation::Throughput(vec![TopicMeasurement {
        topic: topic.into(),
        valid_for: Duration::from_secs(15),
        records: Ok(9_412_871),
        size: Some(4_706_435_500),
        writes: Ok(Writes {
            span: Duration::from_secs(2),
            records,
            unmeasured: Vec::new(),
            by_partition: [records as u32 / 12; 12].into(),
            bytes,
        }),
    }])
}

fn configs() -> UnrecordedObservation {
    let configs = [
        ("retention.ms", "3600000", ConfigSource::Topic),
        ("cleanup.policy", "delete", ConfigSource::Default),
        ("delete.retention.ms", "86400000", ConfigSource::Default),
        ("segment.bytes", "1073741824", ConfigSource::Static),
    ];
    let config = |(name, value, source): (&str, &str, _)| EffectiveConfig {
        name: name.into(),
        value: Some(value.into()),
        source,
    };
    UnrecordedObservation::Configs(EffectiveConfigs {
        topic: "orders".into(),
        configs: Ok(configs.map(config).into()),
        last_write: kr_ops::topic::writes::LastWrite::At(NOW.0 - 1_000),
    })
}

fn transactions() -> UnrecordedObservation {
    let mut list = TransactionList::default();
    for (producer_id, id, state) in [(1, "audit-1", "CompleteCommit"), (2, "billing-7", "Ongoing")] {
        let (id, state) = (id.to_owned(), state.to_owned());
        let description = TransactionDescription {
            coordinator: Some(NodeId(1)),
            state: state.clone(),
            producer_id,
            producer_epoch: 3,
            timeout_ms: 900_000,
            started_ms: Some(NOW.0 - 250_000),
            partitions: (state == "Ongoing").then(|| topic_partition("orders", 4)).into_iter().collect(),
        };
        list.described.insert(id.clone(), description);
        list.listed.push(TransactionListing { id, producer_id, state, coordinator: NodeId(1) });
    }
    UnrecordedObservation::Transactions(Ok(list))
}

fn acls() -> UnrecordedObservation {
    let acl = |name: &str, pattern, principal: &str, permission| {
        Arc::new(Acl {
            resource_type: ResourceType::Topic,
            resource_name: name.to_owned(),
            pattern,
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission,
        })
    };
    let acls = vec![
        acl("orders*", PatternType::Literal, "User:shop", Permission::Allow),
        acl("pay.", PatternType::Prefixed, "User:billing", Permission::Allow),
        acl("pay.settled.v2", PatternType::Literal, "User:intern", Permission::Deny),
    ];
    UnrecordedObservation::Acls(Ok(AclList { acls, not_enforced: None }))
}

fn hanging(doubt: Option<&str>) -> Msg {
    let found = vec![BlockingTransaction {
        topic_partition: topic_partition("audit", 0),
        producer_id: 777,
        last_stable_offset: 4_753,
        held_back: 63,
        doubt: doubt.map(str::to_owned),
    }];
    Msg::Cluster(ClusterUpdate::Observed(Observation::Transactions(ObservedValue::new(
        Search { found, gap: None },
        NOW,
        Source::ListOffsets,
    ))))
}

/// Returns the messages with the data of all these pages.
pub fn script() -> Vec<Msg> {
    let rates = [800, 1_500, 2_900, 2_400, 2_400, 2_400].into_iter().zip(-5..);
    let rate = |(records, step): (u64, i64)| {
        Msg::Cluster(ClusterUpdate::Unrecorded(
            Time(NOW.0 + step * 2_000),
            measured("orders", records, Ok(records * 500)),
        ))
    };
    let readers = Readers { by_topic: [("orders".into(), vec!["billing".into()])].into(), gap: None };
    let others = [UnrecordedObservation::Readers(readers), configs(), transactions(), acls()];
    rates
        .map(rate)
        .chain(others.map(|seen| Msg::Cluster(ClusterUpdate::Unrecorded(NOW, seen))))
        .chain([hanging(None)])
        .collect()
}

fn robot(columns: u16, rows: u16) -> Robot {
    let mut robot = Robot::new(columns, rows, Palette::Mono);
    script().into_iter().for_each(|msg| robot.send(msg));
    robot
}

fn sent(robot: &Robot) -> Vec<RunningCommand> {
    let command = |cmd: &Cmd| match cmd {
        Cmd::Task(TaskCommand::Act(command)) => Some(command.clone()),
        _ => None,
    };
    robot.wanted.iter().filter_map(command).collect()
}

/// Ends the last command. Returns its command line.
fn finish(robot: &mut Robot, code: u8, said: &str) -> String {
    end_command(robot, CommandResult { code, messages: crate::robot::messages(said), ..reviewed(None) })
}

/// Ends the last command with this result, in which only a dry run keeps the review. Returns its command line.
fn end_command(robot: &mut Robot, mut result: CommandResult) -> String {
    let command = sent(robot).pop().expect("a command was sent");
    let line = command.command.line("");
    result.review.take_if(|_| !command.is_trial);
    robot.send(Msg::CommandEnded(command, result));
    line
}

/// Returns the first line with a text, with single blanks between its words.
fn line_with(robot: &Robot, text: &str) -> String {
    let screen = robot.text();
    let line =
        screen.lines().find(|line| line.contains(text)).unwrap_or_else(|| panic!("no {text}:\n{screen}"));
    line.trim_matches(['|', '>', ' ']).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn topic_list_shows_counts_and_rates_until_they_are_outdated() {
    let mut robot = robot(80, 24);
    robot.press("4");
    assert!(line_with(&robot, "orders").ends_with("9,412,871 1,200 586 KiB"), "{}", robot.text());
    robot.send(Msg::Tick(Time(NOW.0 + 12_000)));
    robot.expect("1,200 (12s old)").send(Msg::Tick(Time(NOW.0 + 16_000)));
    assert!(line_with(&robot, "orders").ends_with("- - -"), "{}", robot.text());
}

#[test]
fn only_displayed_topics_are_measured_unless_the_list_is_ordered_by_a_rate() {
    let mut robot = robot(80, 24);
    assert!(robot.press("3").model.focus.measured.is_empty());
    robot.press("4 /").write("ord").press("enter");
    let focus = &robot.model.focus;
    assert_eq!(
        (&focus.measured[..], focus.measures_all, focus.readers),
        (&["orders".into()][..], false, false)
    );
    robot.press("esc /").write("rate>9").press("enter");
    assert!(robot.model.focus.measures_all);
    robot.press("d");
    assert_eq!(
        (robot.model.focus.measures_all, &robot.model.focus.groups[..]),
        (false, &["billing".into()][..])
    );
}

#[test]
fn topic_page_shows_rates_groups_and_configs() {
    for (columns, rows) in [(80, 24), (200, 50)] {
        let mut robot = robot(columns, rows);
        robot
            .press("4 down d")
            .expect("Records/s 1,200")
            .expect("Bytes/s 586 KiB")
            .expect("records 9,412,871");
        assert!(line_with(&robot, "billing").starts_with("billing Stable 1 3,000"), "{}", robot.text());
        robot.expect("1h").expect("cleanup.policy").press("enter").expect("Partitions: 12");
    }
}

#[test]
fn denied_sizes_name_the_right_and_keep_the_record_rate() {
    let mut robot = robot(80, 24);
    robot.send(Msg::Cluster(ClusterUpdate::Unrecorded(
        NOW,
        measured("audit", 1, Err(UnknownReason::Denied("no right".into()))),
    )));
    robot.press("4").expect("BYTES/S needs Describe on the cluster");
    assert!(line_with(&robot, "audit").ends_with("0.5 ?"), "{}", robot.text());
}

#[test]
fn past_shows_unrecorded_data_as_not_recorded() {
    for (keys, present) in
        [("4", "1,200"), ("4 down d", "Records/s 1,200"), ("9", "billing-7"), ("0", "User:shop")]
    {
        let mut robot = robot(80, 24);
        (1..=12).for_each(|second| robot.send(Msg::Tick(Time(NOW.0 + second * 1_000))));
        robot.press(keys).expect(present).press("[").expect("not recorded");
        assert!(!robot.text().contains(present), "{}", robot.text());
    }
}

#[test]
fn topic_is_created_after_a_dry_run() {
    let mut robot = robot(80, 24);
    robot.press("n").write("-x").press("tab").write("six").press("enter").expect("\"six\" is not a number");
    robot.press("ctrl-u").write("6").press("tab tab").write("retention.ms=7d").press("enter y");
    assert_eq!(finish(&mut robot, 0, ""), "kr topic create -p 6 -C retention.ms=7d --dry-run -- -x");
    assert_eq!(sent(&robot).len(), 1, "a y before the preview confirms nothing");
    robot.press("y");
    assert_eq!(finish(&mut robot, 0, "kr undo 7"), "kr topic create -p 6 -C retention.ms=7d -- -x");
    robot.expect("kr undo 7");
}

#[test]
fn refused_change_keeps_the_typed_text() {
    let mut robot = robot(80, 24);
    robot.press("n").write("events").press("tab tab").write("9").press("enter");
    finish(&mut robot, 1, "error: only 3 brokers\nhint: use fewer replicas\n");
    robot.expect("only 3 brokers").expect("use fewer replicas").press("backspace").write("3").press("enter");
    assert_eq!(finish(&mut robot, 0, ""), "kr topic create -r 3 --dry-run events");
    robot.press("y");
    finish(&mut robot, 5, "error: not allowed\n");
    robot.expect("not allowed").press("enter");
    assert_eq!(finish(&mut robot, 0, ""), "kr topic create -r 3 --dry-run events");
    robot.press("tab").expect("Create a topic").expect("events");
}

#[test]
fn partitions_are_added_as_a_total_or_a_difference() {
    let mut robot = robot(80, 24);
    robot.press("4 down a").write("3").press("enter").expect("orders already has 12 partitions");
    robot.press("ctrl-u").write("+3").press("enter");
    assert_eq!(
        end_command(&mut robot, reviewed(Some("orders"))),
        "kr topic add-partitions --dry-run orders 15"
    );
    robot.write("orders").press("enter");
    assert_eq!(finish(&mut robot, 0, ""), "kr topic add-partitions orders 15");
}

#[test]
fn config_is_chosen_by_a_part_of_its_name_and_set_or_removed() {
    let line = |type_in: fn(&mut Robot)| {
        let mut robot = robot(80, 24);
        robot.press("4 down =");
        type_in(&mut robot);
        robot.press("enter");
        finish(&mut robot, 0, "")
    };
    let set = "kr topic config set --dry-run orders retention.ms=7d";
    assert_eq!(
        line(|robot| _ = robot.write("ret").press("enter").expect("1h, source: topic").write("7d")),
        set
    );
    assert_eq!(line(|robot| _ = robot.write("retention.ms=7d")), set);
    let paste = |robot: &mut Robot| {
        robot.send(Msg::Paste("retention.ms=7d\r\n".to_owned()));
        robot.press("enter");
    };
    assert_eq!(line(paste), set);
    let unset = "kr topic config unset --dry-run orders delete.retention.ms";
    assert_eq!(line(|robot| _ = robot.write("ret").press("down tab")), unset);
}

#[test]
fn hanging_and_long_transactions_come_first_and_can_be_filtered() {
    let mut robot = robot(80, 24);
    let text = robot.press("9").text();
    let order = ["HANGING", "billing-7", "audit-1"].map(|row| text.find(row).expect("the row is shown"));
    assert!(order.is_sorted(), "{text}");
    assert!(line_with(&robot, "billing-7").starts_with("billing-7 Ongoing 4m10s"), "{text}");
    robot.press("/").write("open>1m").press("enter").expect("1 of 3").press("enter").expect("orders-4");
    robot.press("! enter");
    assert_eq!(finish(&mut robot, 0, ""), "kr txn terminate --dry-run billing-7");
}

#[test]
fn hanging_transaction_is_explained_with_the_last_stable_offset_and_aborted() {
    let mut robot = robot(120, 50);
    robot.expect("hanging transaction in audit-0").press("9 e").expect("producer 777").expect("offset 4753");
    assert!(!robot.text().contains("no problems"));
    robot.press("esc ! enter");
    assert_eq!(
        end_command(&mut robot, reviewed(Some("audit-0"))),
        "kr txn abort --start-offset 4753 --dry-run audit-0"
    );
    robot.write("audit-0").press("enter");
    assert_eq!(finish(&mut robot, 0, ""), "kr txn abort --start-offset 4753 audit-0");
}

#[test]
fn transaction_that_may_be_alive_is_not_aborted() {
    let mut robot = robot(120, 40);
    robot.send(hanging(Some("no right")));
    robot.press("9").expect("MAY HANG").press("! enter").expect("it may be alive: no right");
    assert!(sent(&robot).is_empty());
}

#[test]
fn acl_shows_its_meaning_its_mistakes_and_related_acls() {
    let mut robot = robot(80, 24);
    robot.press("0").expect("ACLs: 3").press("enter").expect("* is a wildcard only as a whole");
    robot.press("esc /").write("pattern=prefixed").press("enter enter").expect("read, describe");
    robot.expect("Matching topics: 1");
    assert!(line_with(&robot, "User:intern").contains("deny read topic pay.settled.v2"));
}

#[test]
fn unknown_list_is_not_shown_as_empty() {
    let denied = || UnknownReason::Denied("this user needs Describe".into());
    let hidden =
        TransactionList { gap: Some("this user needs Describe".into()), ..TransactionList::default() };
    for (key, seen) in [
        ("0", UnrecordedObservation::Acls(Err(denied()))),
        ("9", UnrecordedObservation::Transactions(Err(denied()))),
        ("9", UnrecordedObservation::Transactions(Ok(hidden))),
    ] {
        let mut robot = Robot::new(80, 24, Palette::Mono);
        robot.press(key).expect("loading").send(Msg::Cluster(ClusterUpdate::Unrecorded(NOW, seen)));
        let text = robot.expect("this user needs Describe").text();
        assert!(
            !text.contains("no ACLs") && !text.contains("no transactional") && !text.contains("ACLs: 0"),
            "{text}"
        );
    }
}

#[test]
fn pages_and_forms_fit_every_size() {
    for size in [(60, 15), (61, 19), (100, 15), (140, 40), (250, 80)] {
        for keys in ["4 down", "4 down d", "4 down =", "n enter", "9", "9 down enter", "0", "0 enter"] {
            let text = robot(size.0, size.1).press(keys).text();
            assert!(text.is_ascii() && !text.contains("too small"), "{keys}:\n{text}");
        }
    }
}
