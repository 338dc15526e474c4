//! Tests that the topics of Kafka and its tools are never offered for deletion.

use super::Fixture;

const SYSTEM_TOPICS: [&str; 3] = ["__remote_log_metadata", "__provider_state", "_schemas"];

/// Starts a cluster whose brokers report none of these topics as internal.
fn with_system_topics() -> Fixture {
    let fixture = Fixture::with("");
    let mut state = fixture.cluster.state();
    state.config_defaults.insert("cleanup.policy".to_owned(), "delete".to_owned());
    for name in SYSTEM_TOPICS {
        state.add_topic(name, 1);
        state.topics.get_mut(name).unwrap().is_internal = false;
    }
    drop(state);
    fixture
}

#[test]
fn unused_topics_are_only_those_of_users() {
    let fixture = with_system_topics();
    for line in ["topic list --unused 1d -o name", "topic list --unused 1d -o name --include-internal"] {
        assert_eq!(fixture.line(line).stdout, "orders\n", "{line}");
    }
}

#[test]
fn pattern_deletes_only_the_topics_of_users() {
    let fixture = with_system_topics();

    let ran = fixture.line("topic delete --regex .* --yes");

    assert!(ran.code == 0 && !fixture.has("orders"), "{}", ran.page());
    assert!(SYSTEM_TOPICS.iter().all(|name| fixture.has(name)), "{}", ran.page());
    assert!(ran.stderr.contains("_schemas") && ran.stderr.contains("--include-internal"), "{}", ran.page());
}

#[test]
fn index_of_tiered_storage_is_an_internal_topic() {
    let fixture = with_system_topics();

    assert!(!fixture.line("topic list -o name").stdout.contains("__remote_log_metadata"));
    assert_eq!(fixture.line("topic delete __remote_log_metadata --yes").code, 6);
    assert_eq!(fixture.line("topic trim __remote_log_metadata --to end --yes").code, 6);
    assert_eq!(fixture.line("topic delete __remote_log_metadata --yes --include-internal").code, 0);
}

#[test]
fn topic_of_a_tool_is_deleted_with_a_warning_if_the_user_names_it() {
    for (names, topic) in [("_schemas", "_schemas"), ("--prefix __provider", "__provider_state")] {
        let fixture = with_system_topics();

        let ran = fixture.line(&format!("topic delete {names} --yes"));

        assert!(ran.stderr.contains("would lose its state") && !fixture.has(topic), "{}", ran.page());
    }
}
