//! Objects, columns and actions are reached by typing their names, or by a click.

use std::sync::Arc;

use kr_monitor::poller::{DataRequest, PollerCommand};
use kr_monitor::snapshot::{Observation, Partition, TopicColumns, Topics};
use kr_tui::model::msg::{Cmd, TaskCommand};
use kr_tui::theme::Palette;
use kr_wire::ids::NodeId;

use crate::fixture::Robot;
use crate::map::{Scene, click};

fn robot() -> Robot {
    Robot::new(120, 35, Palette::Mono)
}

/// Returns a screen with topics whose names look like those of partitions and commands.
fn with_confusing_names() -> Robot {
    let topic = |(name, partitions)| {
        let mut topic = TopicColumns::new(name, None, false);
        let replicas = [NodeId(1)];
        for _ in 0..partitions {
            topic.push(Partition {
                leader: Some(NodeId(1)),
                epoch: None,
                replicas: &replicas,
                isr: &replicas,
                offline: &[],
            });
        }
        Arc::new(topic)
    };
    let topics =
        [("Shard", 1), ("groups", 1), ("shard", 12), ("shard-7", 2), ("slow-orders", 1)].map(topic).into();

    let mut scene = Scene::small(1);
    scene.observe(Observation::Topics, Topics { is_complete: true, topics, gone: Vec::new() });
    scene.robot
}

#[test]
fn palette_opens_every_kind_of_object_by_its_name() {
    for (typed, path) in [
        ("ord", "Topics > orders"),
        ("ORDERS", "Topics > orders"),
        ("settled", "Topics > pay.settled.v2"),
        ("orders-1", "Partitions > orders-1 "),
        ("partition orders 7", "Partitions > orders-7"),
        ("bill", "Groups > billing"),
        ("group fr", "Groups > fraud-score"),
        ("2", "Brokers > broker 2"),
        ("broker 3", "Brokers > broker 3"),
        ("records aud", "Topics > records of audit"),
    ] {
        robot().press(":").write(typed).press("enter").expect(path);
    }
    robot()
        .press(":")
        .write("ord")
        .expect("orders topic, 12 partitions")
        .expect("orders-1 partition, leader 3");
    robot()
        .press(":")
        .write("orders-12")
        .press("enter")
        .expect("no command, topic, partition, group or broker");
}

#[test]
fn palette_lists_all_meanings_of_a_name_and_prefers_the_exact_one() {
    let mut robot = with_confusing_names();
    robot.press(":").write("shard-7").expect("shard-7 topic").expect("shard-7 partition").press("esc");
    robot.press(":").write("shard").press("enter").expect("Partitions: 12");
    robot.press(":").write("groups").press("enter").expect("Groups: 0");
    robot.press(":").write("groups").press("down enter").expect("Topics › groups");
}

#[test]
fn filters_accept_the_names_of_partitions_and_brokers() {
    for (page, typed, rows) in [
        ("5", "orders-7", 1),
        ("5", "orders-1", 3),
        ("5", "orders-", 12),
        ("5", "!orders-7", 15),
        ("5", "audit-7", 0),
        ("1", "orders-7", 1),
        ("4", "orders-7", 1),
        ("4", "orders-70", 0),
        ("3", "broker 2", 1),
    ] {
        let mut robot = robot();
        robot.press(page).press("/").write(typed).press("enter");
        assert_eq!(robot.model.list().rows.len(), rows, "{typed} on page {page}");
    }

    // Both partitions of the topic shard-7, and partition 7 of shard.
    with_confusing_names().press("5 /").write("shard-7").press("enter").expect("Partitions: 3 of");
}

#[test]
fn partition_that_was_found_shows_its_replicas_as_bars() {
    let mut robot = robot();
    let text = robot.press(":").write("orders-1").press("enter").expect("high watermark 9,415,279").text();

    let bar = |start| text.lines().find(|line| line.contains(start)).unwrap();
    assert!(
        bar("broker 3  leader").contains("9,415,279")
            && bar("broker 2  out of sync, down").contains("9,364,760")
    );
    assert!(
        robot.wanted.iter().any(|cmd| matches!(cmd, Cmd::Poll(PollerCommand::Ask(DataRequest::Epochs(_)))))
    );
}

#[test]
fn menus_follow_typing() {
    let mut robot = robot();
    robot.press("6 s").write("lag").expect("Sort by: lag").press("enter").expect("LAG v");
    assert!(!robot.press("c").write("memb").press("space esc").text().contains("MEMBERS"));
    robot.press("4 !").write("add").press("enter").expect("Add partitions to audit");
}

#[test]
fn click_on_a_heading_sorts_and_then_reverses() {
    for (page, heading, first) in
        [("5", "EPOCH", "v"), ("5", "TOPIC", "^"), ("3", "REPLICAS", "v"), ("5 m", "LEAD", "v")]
    {
        let mut robot = robot();
        click(robot.press(page), heading);
        robot.expect(&format!("{heading} {first}"));
        click(&mut robot, heading);
        robot.expect(&format!("{heading} {}", if first == "v" { "^" } else { "v" }));
    }
}

/// Returns the command lines of the injected faults.
fn faults(robot: &Robot) -> Vec<String> {
    let sent = robot.wanted.iter().filter_map(|cmd| match cmd {
        Cmd::Task(TaskCommand::Act(running)) => Some(running.command.line("")),
        _ => None,
    });
    sent.collect()
}

#[test]
fn palette_injects_a_fault_only_by_its_whole_name() {
    for typed in ["kil", "power", "fd"] {
        assert_eq!(faults(robot().press("8 :").write(typed).press("enter enter")), [""; 0], "{typed}");
    }
    assert_eq!(faults(robot().press("8 :").write("kill").press("enter")).len(), 1);

    let mut robot = with_confusing_names();
    robot.press("8 :").write("slow").press("enter").expect("Topics › slow-orders");
    assert_eq!(faults(&robot), [""; 0]);
}

#[test]
fn text_that_matches_no_column_sorts_nothing() {
    let mut robot = robot();
    let before = robot.press("6").model.list().sort;
    assert_eq!(robot.press("s").write("zzz").press("enter").model.list().sort, before);
}

#[test]
fn fault_must_be_selected_in_the_menu() {
    for keys in ["3 ! n o enter", "3 ! d i s k enter", "3 ! p backspace enter"] {
        assert_eq!(faults(robot().press(keys)), [""; 0], "{keys}");
    }
    for keys in ["3 ! enter enter", "1 tab ! enter", "2 ! enter", "6 ! enter", "3 ! down x y z enter"] {
        assert_eq!(faults(robot().press(keys)), [""; 0], "{keys}");
    }
    for (typed, verb) in [("kill", "kr dev kill"), ("pau", "kr dev pause"), ("j", "kr dev kill")] {
        let sent = faults(robot().press("3 !").write(typed).press("enter"));
        assert!(matches!(&sent[..], [line] if line.starts_with(verb)), "{typed}: {sent:?}");
    }
}
