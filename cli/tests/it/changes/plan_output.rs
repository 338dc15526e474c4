//! Output of `kr reassign plan` for people.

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
