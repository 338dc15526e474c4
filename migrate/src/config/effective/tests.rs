//! Precedence of settings in each mode. `tests/it/mutations.rs` compares the rules with the verdicts of Kafka.

use super::*;

const FILE: &str = "broker.id=1\nlisteners=PLAINTEXT://a:1\nlog.retention.hours=168\n";

fn effective(defaults: &[(&str, &str)], own: &[(&str, &str)], mode: NodeMode) -> EffectiveConfig {
    let config = |pairs: &[(&str, &str)]| {
        pairs.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect()
    };
    let dynamic = DynamicConfig { defaults: config(defaults), own: config(own) };
    EffectiveConfig::of(&Properties::parse("b", FILE.as_bytes()), &dynamic, mode)
}

fn retention(node: &Properties) -> Option<String> {
    value_of(node, "log.retention.ms")
}

#[test]
fn dynamic_configs_exist_at_start_only_in_zookeeper_mode() {
    let (defaults, own) = ([("log.retention.ms", "5")], [("log.retention.ms", "7")]);
    assert_eq!(retention(&effective(&defaults, &own, NodeMode::ZooKeeper).at_start).as_deref(), Some("7"));
    let kraft = effective(&defaults, &own, NodeMode::Kraft);
    assert_eq!(retention(&kraft.at_start).as_deref(), Some("604800000"));
    assert_eq!(retention(&kraft.running).as_deref(), Some("7"));
}

#[test]
fn rejected_listener_loses_the_cluster_defaults_in_kraft_mode() {
    let (defaults, own) = ([("log.retention.ms", "5")], [("listeners", "PLAINTEXT://a:1,SSL://a:2")]);
    assert_eq!(effective(&defaults, &own, NodeMode::ZooKeeper).rejected, []);
    let kraft = effective(&defaults, &own, NodeMode::Kraft);
    assert_eq!(
        kraft.rejected[0].to_string(),
        "listeners advertises SSL://a:2, which KRaft allows only in the file"
    );
    assert_eq!(retention(&kraft.running).as_deref(), Some("604800000"));
}

#[test]
fn unresolved_values_break_no_rule() {
    let text =
        "broker.id=${env:ID}\nlisteners=${env:L}\nnum.io.threads=${env:N}\ninter.broker.listener.name=IN\n";
    let file = Properties::parse("b", text.as_bytes());
    let own = [("num.io.threads".to_owned(), "64".to_owned())].into();
    let kraft =
        EffectiveConfig::of(&file, &DynamicConfig { own, ..DynamicConfig::default() }, NodeMode::Kraft);
    assert_eq!((violations(&file), kraft.rejected), (vec![], vec![]));
}
