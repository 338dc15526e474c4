//! Tests that `kr doctor`, `kr pulse` and the other commands with a verdict report the same problems, and never report
//! health that they could not see.

use kr_test_support::fake::{FakeCluster, batch};
use kr_wire::compression::Codec;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::*;
use serde_json::Value;

use super::acls::{cluster_with, request, respond};
use super::diff::diff;
use super::kr_on;
use super::partial_rights::{ALL, Rights, answer};

const HIDES_SECRET: Rights = Rights { describes_topic: |name| name != "secret", ..ALL };

/// Starts a broker with two records in the topic "orders", which the group "billing" has read. `more` overrides
/// responses.
fn cluster(rights: Rights, more: fn(&RequestKind) -> Option<ResponseKind>) -> FakeCluster {
    let cluster = cluster_with(&[29, 65, 66]);
    let mut state = cluster.state();
    state.add_topic("orders", 1);
    state.partition("orders", 0).append(&batch(&["a", "b"], Codec::None)).unwrap();
    state.groups.entry("billing".to_owned()).or_default().committed.insert(("orders".to_owned(), 0), 2);
    drop(state);
    cluster.script(move |seen, _| {
        let request = request(seen);
        Some(respond(seen, more(&request).or_else(|| answer(&request, rights))?))
    });
    cluster
}

/// Reports a last stable offset of 0.
fn open_transaction(request: &RequestKind) -> Option<ResponseKind> {
    use list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
    let RequestKind::ListOffsets(asked) = request else { return None };
    let topic = ListOffsetsTopicResponse::default()
        .with_name(asked.topics[0].name.clone())
        .with_partitions(vec![ListOffsetsPartitionResponse::default().with_offset(0)]);
    (asked.isolation_level == 1).then(|| ListOffsetsResponse::default().with_topics(vec![topic]).into())
}

/// Reports that the group waits for its members.
fn rebalance(request: &RequestKind) -> Option<ResponseKind> {
    let (id, state) =
        (GroupId(StrBytes::from_static_str("billing")), StrBytes::from_static_str("PreparingRebalance"));
    Some(match request {
        RequestKind::ListGroups(_) => {
            let group =
                list_groups_response::ListedGroup::default().with_group_id(id).with_group_state(state);
            ListGroupsResponse::default().with_groups(vec![group]).into()
        }
        RequestKind::DescribeGroups(_) => {
            let group = describe_groups_response::DescribedGroup::default().with_group_id(id);
            DescribeGroupsResponse::default().with_groups(vec![group.with_group_state(state)]).into()
        }
        _ => return None,
    })
}

fn run(cluster: &FakeCluster, line: &str) -> (u8, Value) {
    let words: Vec<&str> = line.split(' ').chain(["-o", "json"]).collect();
    let ran = kr_on(cluster, &words);
    (ran.code, serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{}", ran.page())))
}

#[test]
fn doctor_pulse_and_explain_report_a_hanging_transaction() {
    let cluster = cluster(ALL, open_transaction);
    let hangs = "the transaction of producer 7 hangs: no coordinator will end it; \
                 read_committed consumers stop at offset 0, 2 records before the end";
    let (code, doctor) = run(&cluster, "doctor --only A06,A07");
    assert_eq!((code, &doctor["items"][0]["evidence"]), (3, &hangs.into()), "{doctor}");
    let pulse = &run(&cluster, "pulse").1["items"][0];
    assert_eq!(pulse["alarms"][0], "hanging transaction in orders-0", "{pulse}");
    assert_eq!(pulse["findings"][0]["finding"], hangs);
    assert_eq!(run(&cluster, "explain orders-0").1["summary"]["partitions"][0]["state"], "blocked");
}

#[test]
fn transaction_is_not_called_hanging_if_transactional_ids_are_hidden() {
    let cluster = cluster(Rights { describes_transactional_ids: false, ..ALL }, open_transaction);
    let found = run(&cluster, "doctor --only A06,A07").1["items"].clone();
    assert_eq!((found.as_array().unwrap().len(), &found[0]["check"]), (1, &"A07".into()), "{found}");
    assert!(found[0]["evidence"].as_str().unwrap().contains("Describe on all transactional ids"), "{found}");
}

#[test]
fn producers_are_not_requested_without_an_open_transaction() {
    let cluster = cluster(ALL, |_| None);
    assert_eq!(
        kr_on(&cluster, &["doctor", "--only", "A06"]).stdout,
        "No errors or warnings for the selected checks\n"
    );
    assert_eq!(cluster.count(61), 0);
}

#[test]
fn doctor_and_pulse_note_a_stuck_rebalance_without_lag() {
    let cluster = cluster(ALL, rebalance);
    let (doctor, pulse) = std::thread::scope(|scope| {
        let doctor = scope.spawn(|| run(&cluster, "doctor --only A04,A05").1);
        let pulse = run(&cluster, "pulse").1;
        (doctor.join().unwrap(), pulse)
    });
    let found = doctor["items"].as_array().unwrap();
    assert_eq!((found.len(), &found[0]["check"]), (1, &"A05".into()), "{doctor}");
    let cause = &pulse["items"][0]["causes"][0];
    assert_eq!(cause["title"], "stuck rebalance of group billing", "{pulse}");
    assert_eq!([&found[0]["severity"], &cause["severity"]], ["info", "info"]);
}

#[test]
fn doctor_names_the_skipped_checks_and_the_missing_right() {
    let denied = cluster(Rights { describes_configs: false, ..ALL }, |_| None);
    let hidden = cluster(HIDES_SECRET, |_| None);
    for (cluster, right, skipped) in
        [(&denied, "DescribeConfigs on the topic", "P02"), (&hidden, "Describe on all topics", "P01,P02")]
    {
        let ran = kr_on(cluster, &["doctor", "--only", "P01,P02,B01"]);
        assert!(ran.code == 5 && ran.stdout.starts_with("Health unknown"), "{}", ran.page());
        assert!(ran.stdout.contains("Not checked: topic") && !ran.stderr.contains(skipped), "{}", ran.page());
        let message = run(cluster, "doctor --only P01,P02,B01").1["errors"][0]["message"].to_string();
        assert!(
            message.contains(right) && message.ends_with(&format!("incomplete: {skipped}\"")),
            "{message}"
        );
    }
    assert_eq!(
        kr_on(&denied, &["doctor", "--only", "P01"]).stdout,
        "No errors or warnings for the selected checks\n"
    );
}

#[test]
fn hidden_topics_prevent_every_clean_verdict() {
    let (open, hidden) = (cluster(ALL, |_| None), cluster(HIDES_SECRET, |_| None));
    for line in ["wait --for isr-full", "wait --for lag=billing<1"] {
        let words: Vec<&str> = line.split(' ').collect();
        assert_eq!(kr_on(&open, &words).code, 0, "{line}");
        let ran = kr_on(&hidden, &words);
        assert_eq!((ran.code, ran.stdout.as_str()), (5, ""), "{line}");
        assert!(ran.stderr.contains("Describe on all topics"), "{}", ran.page());
    }
    assert_eq!(kr_on(&hidden, &["wait", "--for", "isr-full=orders"]).code, 0);
    let verdict =
        |cluster| run(cluster, "explain billing --interval 1ms").1["summary"]["group"]["verdict"].clone();
    assert_eq!([verdict(&open), verdict(&hidden)], ["empty", "unknown"]);
    let unchecked = |cluster| run(cluster, "pulse").1["items"][0]["unchecked"].to_string();
    assert_eq!(unchecked(&open), "[]");
    assert!(unchecked(&hidden).contains("Describe on all topics"));
}

#[test]
fn diff_does_not_call_a_hidden_topic_absent() {
    let (left, right) = (cluster(ALL, |_| None), cluster(HIDES_SECRET, |_| None));
    left.state().add_topic("secret", 1);
    let ran = diff(&left, &right, &["--section", "topics"]);
    assert_eq!(
        (ran.code, ran.stdout.as_str()),
        (5, "From left to right: not everything could be compared\n"),
        "{}",
        ran.page()
    );
    left.state().topics.remove("secret");
    left.state().add_topic("only-left", 1);
    assert_eq!(diff(&left, &right, &["--section", "topics", "-o", "name"]).stdout, "topics/only-left\n");
}

#[test]
fn filter_by_min_isr_fails_if_the_minimum_cannot_be_read() {
    let cluster = cluster(Rights { describes_configs: false, ..ALL }, |_| None);
    for noun in ["topic", "partition"] {
        let ran = kr_on(&cluster, &[noun, "list", "--under-min-isr"]);
        assert_eq!((ran.code, ran.stdout.as_str()), (5, ""), "{}", ran.page());
        assert!(ran.stderr.contains("DescribeConfigs on the topic"), "{}", ran.page());
    }
}

#[test]
fn verify_fails_if_a_replica_was_not_compared() {
    let cluster = cluster(ALL, |_| None);
    cluster.state().partition("orders", 0).replicas.push(2);
    let ran = kr_on(&cluster, &["partition", "verify", "orders-0"]);
    assert!(ran.code == 1 && ran.stdout.contains("not compared"), "{}", ran.page());
}

#[test]
fn move_that_ends_during_the_reading_is_no_alarm_but_a_lagging_replica_is() {
    const LIST_REASSIGNMENTS: i16 = 46;
    for (command, ends) in [("doctor", true), ("pulse", true), ("doctor", false), ("pulse", false)] {
        let cluster = FakeCluster::start(3);
        cluster.state().add_topic("orders", 1);
        cluster.state().partition("orders", 0).isr = vec![1, 2];
        cluster.script(move |seen, state| {
            if ends && seen.header.api_key == LIST_REASSIGNMENTS {
                let partition = state.partition("orders", 0);
                (partition.replicas, partition.isr) = (vec![1, 3], vec![1, 3]);
            }
            None
        });

        let ran = kr_on(&cluster, &[command, "--fail-on", "alarm"]);

        assert_eq!(ran.code == 3, !ends, "{}", ran.page());
    }
}
