//! Tests of incidents in which no node fails: only response times, last writes and last commits show them.

use serde_json::Value;

use super::denials::{run_with, start};
use super::diagnosis::{until, until_printed};
use super::{User, first_item, text, words};

fn first_line(user: &User, line: &str) -> String {
    text(&user.kr(&words(line)).stdout).lines().next().unwrap_or_default().to_owned()
}

fn summary(document: &[u8]) -> Value {
    serde_json::from_slice::<Value>(document).unwrap()["summary"].take()
}

#[test]
fn broker_is_slow_only_against_its_peers() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --topic orders:3"));
    let delay = |node| user.done(&words(&format!("dev fault add --node {node} --from kr --delay 1s")));

    delay(3);
    for command in ["doctor", "pulse", "explain 3", "explain orders"] {
        until("Not healthy: broker 3 answers in 1", || first_line(&user, command));
    }
    let explained = summary(&user.kr(&words("explain 3 -o json")).stdout);
    assert!(explained["response_ms"].as_f64() >= Some(1_000.0), "{explained}");
    let metrics = text(&user.kr(&words("pulse -o prometheus")).stdout);
    assert_eq!(metrics.matches("\nkr_pulse_broker_response_seconds{").count(), 3, "{metrics}");

    delay(1);
    delay(2);
    let pulse = first_item(&user.done(&words("pulse --timeout 2m -o json")));
    let brokers = pulse["brokers"].as_array().unwrap();
    assert!(brokers.iter().all(|broker| broker["response_ms"].as_f64() >= Some(1_000.0)), "{pulse}");
    assert_eq!(pulse["alarms"], Value::Array(Vec::new()));
}

#[test]
fn change_of_a_config_is_blamed_only_if_steady_writes_end_with_it() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic refused:1 --topic accepted:1 --topic idle:1"));
    for minutes in 60..65 {
        user.produce_with(&["idle", "-T", &format!("-{minutes}m")], 0..10);
    }
    for topic in ["refused", "accepted"] {
        user.produce_with(&[topic, "-T", "-20s"], 0..50);
    }
    // Records that are stamped ahead end with the change, however long the commands take.
    let soon = format!("@{}", jiff::Timestamp::now().as_millisecond() + 8_000);
    for topic in ["refused", "accepted"] {
        user.produce_with(&[topic, "-T", &soon], 0..1);
    }
    user.done(&words("topic config set refused accepted idle max.message.bytes=200 --yes"));

    let line = until("Brokers healthy: writes to refused stopped", || {
        user.produce("accepted", 0..1);
        first_line(&user, "doctor")
    });
    assert!(line.ends_with("when max.message.bytes was set to 200"), "{line}");
    assert!(until_printed(&user, "explain refused", "Config change").contains("Last write"));
    assert!(!user.done(&words("explain accepted")).contains("Config change"));

    user.produce("refused", 0..1);
    assert!(!first_line(&user, "doctor").contains("writes to refused"));
}

#[test]
fn last_commit_is_unknown_to_a_user_who_may_not_read_the_stored_offsets() {
    let user = User::new();
    let alice = start(&user, "-n 1 --topic orders:1");
    user.done(&words("acl add --allow alice --consumer -t orders -g billing --yes"));
    user.produce("orders", 0..10);
    let began_ms = jiff::Timestamp::now().as_millisecond();
    user.done(&words("consume orders -n 5 -g billing --commit"));

    let line = "explain --group billing -o json";
    let (of_admin, of_alice) = (user.kr(&words(line)), run_with(&user, &alice, line));
    let (of_admin, of_alice) = (summary(&of_admin.stdout), summary(&of_alice.stdout));
    for field in ["last_commit_ms", "last_member_left_ms"] {
        assert!(of_admin[field].as_i64() >= Some(began_ms), "{of_admin}");
        assert_eq!(of_alice.get(field), Some(&Value::Null), "{of_alice}");
    }
}
