//! Tests that data which was not read, or cannot be trusted, is not drawn as a number.

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::requests::{Failure, Purpose};
use kr_monitor::snapshot::{
    BrokerPulse, HiddenLists, Observation, ObservedValue, Source, Time, TopicConfig, UnknownReason,
};
use kr_tui::model::msg::Msg;
use kr_tui::theme::Palette;
use kr_wire::ids::NodeId;

use crate::fixture::{NOW, Robot, script};

/// Returns a screen that has not received some of the test data.
fn without(is_unread: fn(&Observation) -> bool) -> Robot {
    let mut robot = Robot::fresh(160, 48, Palette::Mono);
    for msg in script() {
        if !matches!(&msg, Msg::Cluster(ClusterUpdate::Observed(seen)) if is_unread(seen)) {
            robot.send(msg);
        }
    }
    robot
}

fn observe<T>(robot: &mut Robot, kind: fn(ObservedValue<T>) -> Observation, value: T) {
    robot.send(Msg::Cluster(ClusterUpdate::Observed(kind(ObservedValue::new(value, NOW, Source::Metadata)))));
}

#[test]
fn unread_list_has_no_count() {
    let mut robot = without(|_| true);
    for (key, title) in (2..).zip(["Quorum", "Brokers", "Topics", "Partitions", "Groups"]) {
        robot.press(&key.to_string()).expect(&format!("{title}: ?"));
    }
}

#[test]
fn broker_has_no_counts_before_the_topics_are_read() {
    without(|seen| matches!(seen, Observation::Topics(_)))
        .press("3")
        .expect("leads ? (preferred leader of ?), ? replicas, ? of them")
        .expect("? partitions below min ISR and ? offline");
}

#[test]
fn unread_minimum_is_unknown_and_has_its_reason() {
    let mut robot = without(|seen| matches!(seen, Observation::Configs(_)));
    robot.press("3").expect("? partitions below min ISR and 0 offline").expect("14 partitions: loading");

    let denied = Err(UnknownReason::Denied("needs DescribeConfigs".into()));
    let configs = [("orders", Ok(2)), ("audit", denied)].map(|(topic, min_isr)| TopicConfig {
        topic: topic.into(),
        min_isr,
        overrides: Vec::new(),
    });
    observe(&mut robot, Observation::Configs, configs.into());
    robot.expect("at least 12 partitions below min ISR").expect("2 partitions: needs DescribeConfigs");
}

#[test]
fn hidden_topics_leave_lower_bounds() {
    let mut robot = Robot::new(160, 48, Palette::Mono);
    observe(
        &mut robot,
        Observation::Hidden,
        HiddenLists { topics: Some("topics may be hidden".into()), ..HiddenLists::default() },
    );
    robot.press("3").expect(" >14 ").expect("leads at least 5").expect("and ? offline");
}

#[test]
fn pages_agree_without_a_quorum() {
    let mut robot = Robot::new(160, 48, Palette::Mono);
    let silent = UnknownReason::Unreachable("refused".into());
    let pulse = BrokerPulse { id: NodeId(3), applied: Err(silent.clone()), round_trip: Err(silent) };
    observe(&mut robot, Observation::Pulses, vec![pulse]);
    let failure =
        Failure { at: NOW, purpose: Purpose::Quorum, node: None, error: "no answer".into(), is_total: false };
    robot.send(Msg::Cluster(ClusterUpdate::Failed(failure)));
    robot.send(Msg::Tick(Time(NOW.0 + 5_000)));

    robot.expect("13 under-replicated").press("A").expect("13 partitions under-replicated").press("esc");
    assert!(!robot.press("2").expect("last known high watermark").text().contains("/s)"));
    robot.press("3").expect("and ? offline").press("down down").expect("leads ? ").expect("11 offline");
}
