//! Output of `kr reassign plan` for people, and the exclusions that it shares with other commands.

use super::Fixture;

const DRAIN: &str = "reassign plan drain 1 --to 2";

/// Returns a cluster whose partitions all have their only replica on broker 1.
fn on_one_broker(partitions: i32) -> Fixture {
    let fixture = Fixture::with("");
    let mut state = fixture.cluster.state();
    state.topics.clear();
    state.add_topic("orders", partitions);
    for index in 0..partitions {
        let partition = state.partition("orders", index);
        partition.replicas = vec![1];
        partition.isr = vec![1];
        partition.leader = 1;
    }
    drop(state);
    fixture
}

#[test]
fn plan_begins_with_the_brokers_and_has_bars_only_at_a_terminal() {
    let fixture = on_one_broker(2);

    let piped = fixture.line(DRAIN).stdout;
    let shown = fixture.at_terminal("", &DRAIN.split(' ').collect::<Vec<_>>()).stdout;

    assert!(piped.starts_with("BROKER  REPLICAS  LEADERS  DATA\n     1  2 -> 0    2 -> 0 "), "{piped}");
    assert!(shown.contains("2 -> 0 ----") && shown.contains("0 -> 2 ++++"), "{shown}");
    assert!(shown.lines().all(|line| line.len() <= 80), "{shown}");
}

#[test]
fn long_list_of_moves_appears_only_on_request() {
    let listed = |fixture: &Fixture, options: &str| {
        fixture
            .line(&format!("{DRAIN}{options}"))
            .stdout
            .lines()
            .filter(|line| line.starts_with("orders"))
            .count()
    };
    assert_eq!(listed(&on_one_broker(10), ""), 10);

    let long = on_one_broker(11);
    assert_eq!(listed(&long, ""), 0);
    for options in [" -o wide", " -o csv", " --columns topic,size"] {
        assert_eq!(listed(&long, options), 11, "{options}");
    }
}

#[test]
fn move_onto_an_empty_broker_needs_no_warning() {
    let fixture = on_one_broker(6);
    for command in ["reassign plan drain 1", "reassign plan rebalance", "topic set-rf orders 2 --dry-run"] {
        let ran = fixture.line(command);
        assert!(ran.code == 0 && !ran.stderr.contains("empty"), "{}", ran.page());
    }
}

#[test]
fn refused_drain_names_the_topics_to_exclude() {
    let fixture = on_one_broker(2);
    fixture.cluster.state().add_topic("wide", 1);
    fixture.cluster.state().partition("wide", 0).replicas = vec![1, 2, 3];

    let refused = fixture.line("reassign plan drain 1");
    assert!(refused.stderr.contains("add --exclude-topic wide to move the other"), "{}", refused.page());
    assert!(!fixture.line("reassign plan drain 1 -t wide").stderr.contains("--exclude-topic"));

    let ran = fixture.line("reassign plan drain 1 --exclude-topic wide");
    assert_eq!(ran.code, 0);
    assert!(ran.stderr.contains("broker 1 keeps 1 replica of excluded topics"), "{}", ran.page());
}

#[test]
fn typos_and_contradictions_in_exclusions_fail() {
    let fixture = on_one_broker(1);
    for (command, code, message) in [
        ("reassign plan racks --exclude-broker 9", 1, "there is no broker 9"),
        ("reassign plan racks --exclude-topic order", 1, "no topic matches the exclusion"),
        ("broker demote 1 --exclude-topic order", 1, "no topic matches the exclusion"),
        ("reassign plan add 2 --exclude-broker 2", 2, "is also excluded"),
        ("reassign plan drain 1 --to 2 --exclude-broker 2", 2, "is also excluded"),
        ("reassign plan leaders --exclude-broker 1-3", 2, "all brokers are excluded"),
        ("reassign plan leaders --to 2", 2, "--to has no effect"),
        ("reassign plan rebalance -t orders --exclude-topic o*", 2, "all selected topics are excluded"),
    ] {
        let ran = fixture.line(command);
        assert!(ran.code == code && ran.stderr.contains(message), "{command}: {}", ran.page());
    }
}

#[test]
fn demotion_leaves_out_excluded_brokers_and_topics() {
    let fixture = on_one_broker(1);
    fixture.cluster.state().partition("orders", 0).replicas = vec![1, 2, 3];
    fixture.cluster.state().partition("orders", 0).isr = vec![1, 2, 3];
    let demote = |options: &str| fixture.line(&format!("broker demote 1 --dry-run {options}"));

    assert!(demote("--exclude-broker 2").stdout.contains("3,2,1"));
    assert!(demote("--exclude-broker 2,3").stderr.contains("are on excluded brokers"));
    assert!(!demote("--exclude-topic orders").stdout.contains("orders"));
}
